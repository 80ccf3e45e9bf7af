package aggregate

import (
	"math"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
)

// This file updates an aggregate for a whole batch. slots and the value slices are indexed by row. rows is the selection
// vector: it lists the rows to add, in ascending order.

// Counts returns the counters of aggregate i, which must be a count, indexed by slot. The caller may update them.
func (t *Table) Counts(i int) []uint64 { return t.aggregators[i].(*count).n }

// AddRows counts each row in its slot. Aggregate i must be a count.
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

// AddWords adds words[row] to aggregate i of slots[row]. A word is the 64-bit form of a BOOL, DATE, TIMESTAMP, DURATION or
// KEY, or of an INT or DECIMAL at the scale of its type. Quotients have no such form.
func (t *Table) AddWords(i int, slots []int32, words []int64, rows []uint32) error {
	growth := int64(0)
	switch y := t.aggregators[i].(type) {
	case *count:
		t.AddRows(i, slots, rows)
	case *sum:
		y.addWords(slots, words, rows)
	case *wordMinMax:
		y.addWords(slots, words, rows)
	case *wordDistinct, *computedDistinct:
		growth = wordLogOf(y).addWords(slots, words, rows)
	default:
		if m, ok := y.(*percentile); ok && m.isWordType && !m.sharesInput {
			return t.addPercentileWords(i, slots, words, rows)
		}
		for _, row := range rows {
			growth += y.add(slots[row], wordValue(words[row], t.query.Totals[i].X.Type()))
		}
	}
	return t.chargeAggregate(i, growth)
}

// AddFloats is like AddWords for FLOATs, which must not be NaN. scratch needs one element per row.
func (t *Table) AddFloats(i int, slots []int32, floats []float64, rows []uint32, scratch []int64) error {
	growth := int64(0)
	switch y := t.aggregators[i].(type) {
	case *count:
		t.AddRows(i, slots, rows)
	case *floatSum:
		growth = y.addFloats(slots, floats, rows)
	case *percentile:
		for _, row := range rows {
			scratch[row] = exact.RankFloat(floats[row])
		}
		if !y.sharesInput {
			return t.addPercentileWords(i, slots, scratch, rows)
		}
	case *wordDistinct, *computedDistinct:
		for _, row := range rows {
			scratch[row] = int64(math.Float64bits(floats[row] + 0)) // -0 + 0 is 0
		}
		growth = wordLogOf(y).addWords(slots, scratch, rows)
	case *minMax:
		for _, row := range rows {
			best := &y.best[slots[row]]
			f := floats[row]
			if best.Null() || (f-best.Num.Float64())*float64(y.sign) > 0 {
				*best = scalar.Number(exact.FromFloat(f))
			}
		}
	default:
		for _, row := range rows {
			growth += y.add(slots[row], scalar.Number(exact.FromFloat(floats[row])))
		}
	}
	return t.chargeAggregate(i, growth)
}
