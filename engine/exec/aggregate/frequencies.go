package aggregate

import (
	"slices"
	"sort"

	"github.com/musterdb/muster/engine/scalar"
)

// Frequencies summarises the distribution of a column's values.
type Frequencies struct {
	Rows     uint64 // the non-null rows
	Distinct int64
	Min, Max scalar.Value // null without values
	Top      []Frequent   // by descending frequency, then by ascending value
}

// Frequent is a value and how many rows have it.
type Frequent struct {
	Value scalar.Value
	Rows  uint64
}

// MedianFrequencies returns the distribution that aggregate i has collected for a slot, with at most top frequent values.
// The aggregate must be a median of a stored numeric or time column, because computed values may have no 64-bit form.
func (t *Table) MedianFrequencies(i int, slot int32, top int) (f Frequencies, _ error) {
	m := t.aggregators[i].(*percentile)
	if err := t.chargeAggregate(i, m.flushHistogram(slot)); err != nil {
		return f, err
	}
	m.multisets[slot].sort(&m.scratch)
	entries := m.multisets[slot].entries
	if len(entries) == 0 {
		return f, nil
	}
	f.Distinct = int64(len(entries))
	f.Min = m.fromWord(entries[0].value)
	f.Max = m.fromWord(entries[len(entries)-1].value)
	for _, x := range entries {
		f.Rows += x.count
		if len(f.Top) < top || top > 0 && x.count > f.Top[top-1].Rows {
			at := sort.Search(len(f.Top), func(k int) bool { return f.Top[k].Rows < x.count })
			f.Top = slices.Insert(f.Top, at, Frequent{m.fromWord(x.value), x.count})
			f.Top = f.Top[:min(top, len(f.Top))]
		}
	}
	return f, nil
}
