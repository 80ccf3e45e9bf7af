package aggregate

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/storage/schema"
)

// Frequencies is what a median's count of each value tells beside the median.
type Frequencies struct {
	Distinct int64
	Min, Max scalar.Value // null without values
	Top      []Frequent   // the most frequent first, and of equally frequent ones the least
}

// Frequent is a value and how many rows have it.
type Frequent struct {
	Value scalar.Value
	Rows  uint64
}

// Frequencies returns those of total i of a slot, a median of a stored column, with at most top frequent values.
func (t *Table) Frequencies(i int, slot int32, top int) (Frequencies, error) {
	m := t.tallies[i].(*median)
	if err := t.added(i, m.settle(slot)); err != nil {
		return Frequencies{}, err
	}
	b := &m.bags[slot]
	if b.sort(&m.scratch); len(b.all) == 0 {
		return Frequencies{}, nil
	}
	byValue := m.compareTimes()
	byRows := func(x, y times) int {
		if x.n != y.n {
			return cmp.Compare(y.n, x.n)
		}
		return byValue(x, y)
	}
	first := make([]times, 0, top+1)
	for _, x := range b.all {
		if len(first) < top || top > 0 && x.n >= first[top-1].n && byRows(x, first[top-1]) < 0 {
			at, _ := slices.BinarySearchFunc(first, x, byRows)
			first = slices.Insert(first, at, x)[:min(top, len(first)+1)]
		}
	}
	least, greatest := b.all[0], b.all[len(b.all)-1]
	if !m.words {
		least, greatest = slices.MinFunc(b.all, byValue), slices.MaxFunc(b.all, byValue)
	}
	f := Frequencies{Distinct: int64(len(b.all)), Min: m.valueOf(held{least, m.words}), Max: m.valueOf(held{greatest, m.words})}
	for _, x := range first {
		f.Top = append(f.Top, Frequent{m.valueOf(held{x, m.words}), x.n})
	}
	return f, nil
}

// compareTimes returns what orders the members of a slot's own bag by their values.
func (m *median) compareTimes() func(x, y times) int {
	switch {
	case m.words:
		return func(x, y times) int { return cmp.Compare(x.w, y.w) }
	case m.of.Kind == schema.KindText:
		return func(x, y times) int { return bytes.Compare(m.text(held{times: x}), m.text(held{times: y})) }
	}
	return func(x, y times) int { return scalar.Compare(m.valueOf(held{times: x}), m.valueOf(held{times: y})) }
}
