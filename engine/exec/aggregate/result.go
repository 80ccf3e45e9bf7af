package aggregate

import (
	"encoding/binary"
	"math/big"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/storage/schema"
)

// Total returns total i of a slot; exact.ErrOverflow if it does not fit.
func (t *Table) Total(i int, slot int32) (scalar.Value, error) { return t.tallies[i].value(slot) }

// ExactTotal returns total i of a slot, a count or a sum, before it is rounded; nil if a term was infinite.
func (t *Table) ExactTotal(i int, slot int32) *big.Rat {
	switch y := t.tallies[i].(type) {
	case *count:
		return new(big.Rat).SetUint64(y.n[slot])
	case *sum:
		return y.all(slot).Rat()
	case *floatSum:
		if y.sums[slot] != nil {
			return y.sums[slot].Rat()
		}
	}
	return new(big.Rat)
}

// Value returns the value of a term of a slot.
func (t *Table) Value(term int, slot int32) (scalar.Value, error) {
	key, err := t.termKey(term, slot)
	if err != nil {
		return scalar.Value{}, err
	}
	v, _, err := readValue(key, t.query.Group[term].Type())
	return v, err
}

// termKey returns the part of a slot's key that is the value of a term.
func (t *Table) termKey(term int, slot int32) (value []byte, err error) {
	rest := t.keys.key(int(slot))
	for _, x := range t.query.Group[:term+1] {
		if value, rest, err = splitValue(rest, x.Type()); err != nil {
			return nil, err
		}
	}
	return value, nil
}

// ValueText returns the value of a term of TEXT; false for null, and for what is no text. It is read only.
func (t *Table) ValueText(term int, slot int32) ([]byte, bool) {
	key, err := t.termKey(term, slot)
	if err != nil || key[0] != tagText {
		return nil, false
	}
	_, used := binary.Uvarint(key[1:])
	return key[1+used:], true
}

// Column is the values or totals of some slots as words, as AddWords takes them.
type Column struct {
	Words []int64
	Nulls []uint32 // the places in Words that stand for null
}

func (c *Column) add(w int64, null bool) {
	if null {
		c.Nulls = append(c.Nulls, uint32(len(c.Words)))
	}
	c.Words = append(c.Words, w)
}

// ValueWords sets out to the values of a term of the slots; false if one of them is no word.
func (t *Table) ValueWords(term int, slots []int32, out *Column) bool {
	out.Words, out.Nulls = out.Words[:0], out.Nulls[:0]
	for _, slot := range slots {
		switch key, err := t.termKey(term, slot); {
		case err != nil:
			return false
		case key[0] == tagNull:
			out.add(0, true)
		case key[0] == tagWord:
			out.add(int64(binary.LittleEndian.Uint64(key[1:])), false)
		default:
			return false
		}
	}
	return true
}

// TotalWords sets out to total i of the slots; false if one of them is no word of the total's type, or is not kept as one.
func (t *Table) TotalWords(i int, slots []int32, out *Column) bool {
	out.Words, out.Nulls = out.Words[:0], out.Nulls[:0]
	total := &t.query.Totals[i]
	if y, ok := t.tallies[i].(*count); ok {
		for _, slot := range slots {
			out.add(int64(y.n[slot]), false)
		}
		return total.T.Kind == schema.KindInt
	}
	if !inWords(total.T) || total.T.Scale != total.X.Type().Scale {
		return false
	}
	switch y := t.tallies[i].(type) {
	case *sum:
		for _, slot := range slots {
			w, fits := y.whole[slot].Int64()
			if !fits {
				return false
			}
			out.add(w, y.n[slot] == 0)
		}
		return !y.avg && len(y.more) == 0
	case *wordExtreme:
		for _, slot := range slots {
			out.add(y.words[slot], !y.has[slot])
		}
		return len(y.wide) == 0
	}
	return false
}
