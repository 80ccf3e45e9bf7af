package aggregate

import (
	"math"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
)

// The totals of many rows at once. Slots and values have a place for each row of a source, and rows are those that count, each once.

// Counts returns total i of all slots, which must be a count, to be added to.
func (t *Table) Counts(i int) []uint64 { return t.tallies[i].(*count).n }

// AddRows adds each row to total i of its slot, which must be a count.
func (t *Table) AddRows(i int, slots []int32, rows []uint32) {
	n := t.Counts(i)
	if len(rows) == len(slots) {
		for _, slot := range slots {
			n[slot]++
		}
		return
	}
	for _, row := range rows {
		n[slots[row]]++
	}
}

// AddWords adds the word of each row to total i of its slot. A word is a value of the total's expression, which is no quotient: an
// INT or DECIMAL at the scale of its type, a BOOL, DATE, TIMESTAMP, DURATION or KEY.
func (t *Table) AddWords(i int, slots []int32, words []int64, rows []uint32) error {
	grew := int64(0)
	switch y := t.tallies[i].(type) {
	case *count:
		t.AddRows(i, slots, rows)
	case *sum:
		y.addWords(slots, words, rows)
	case *wordExtreme:
		y.addWords(slots, words, rows)
	case *wordSets:
		grew = y.addWords(slots, words, rows)
	case *distinct:
		var key [9]byte
		for _, row := range rows {
			grew += y.addKey(slots[row], AppendWord(key[:0], words[row]))
		}
	default:
		if m, ok := y.(*median); ok && m.words && !m.follows {
			return t.added(i, m.addWords(slots, words, rows))
		}
		for _, row := range rows {
			grew += y.add(slots[row], wordValue(words[row], t.query.Totals[i].X.Type()))
		}
	}
	return t.added(i, grew)
}

func (d *wordSets) addWords(slots []int32, words []int64, rows []uint32) (grew int64) {
	for _, row := range rows {
		if w := uint64(words[row]); !d.sets[slots[row]].has(w) {
			grew += d.addWord(slots[row], w)
		}
	}
	return grew
}

// AddFloats is AddWords of FLOATs, none of which is NaN. scratch has a place for each row.
func (t *Table) AddFloats(i int, slots []int32, floats []float64, rows []uint32, scratch []int64) error {
	grew := int64(0)
	switch y := t.tallies[i].(type) {
	case *count:
		t.AddRows(i, slots, rows)
	case *floatSum:
		for _, row := range rows {
			grew += y.addFloat(slots[row], floats[row])
		}
	case *median:
		for _, row := range rows {
			scratch[row] = exact.RankFloat(floats[row])
		}
		if !y.follows {
			grew = y.addWords(slots, scratch, rows)
		}
	case *wordSets:
		for _, row := range rows {
			scratch[row] = int64(math.Float64bits(floats[row] + 0)) // −0 + 0 is 0
		}
		grew = y.addWords(slots, scratch, rows)
	case *extreme:
		for _, row := range rows {
			if best, f := &y.best[slots[row]], floats[row]; best.Null() || (f-best.Num.Float64())*float64(y.sign) > 0 {
				*best = scalar.Number(exact.FromFloat(f))
			}
		}
	default:
		for _, row := range rows {
			grew += y.add(slots[row], scalar.Number(exact.FromFloat(floats[row])))
		}
	}
	return t.added(i, grew)
}
