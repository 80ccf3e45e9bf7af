package aggregate

import (
	"bytes"
	"cmp"
	"math"
	"slices"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/storage/schema"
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
// The aggregate must be a median of a stored numeric or time column.
func (t *Table) MedianFrequencies(i int, slot int32, top int) (Frequencies, error) {
	m := t.aggregators[i].(*percentile)
	if err := t.chargeAggregate(i, m.flushHistogram(slot)); err != nil {
		return Frequencies{}, err
	}
	b := &m.multisets[slot]
	b.sort(&m.scratch)
	c := frequencyCounter{top: top, compare: cmp.Compare[int64]}
	for _, x := range b.entries {
		c.add(x)
	}
	return c.result(func(w int64) (scalar.Value, error) { return m.fromWord(w), nil })
}

// GroupFrequencies returns the distribution of the table's only term, with at most top frequent values. The term must be a
// stored column other than a SET, and aggregate i must count the rows.
func (t *Table) GroupFrequencies(i, top int) (Frequencies, error) {
	values := &t.terms[0]
	c := frequencyCounter{top: top, compare: values.comparer()}
	for slot, n := range t.Counts(i) {
		if int32(slot) != values.null {
			c.add(valueCount{int64(slot), n})
		}
	}
	return c.result(func(slot int64) (scalar.Value, error) { return values.result(int32(slot)) })
}

// comparer returns a function that compares two ordinals by their values, which must be neither null nor boxed.
func (v *termValues) comparer() func(x, agg int64) int {
	words := v.words.words
	switch v.typ.Kind {
	case schema.KindText:
		return func(x, agg int64) int { return bytes.Compare(v.texts().text(int32(x)), v.texts().text(int32(agg))) }
	case schema.KindFloat:
		return func(x, agg int64) int {
			return cmp.Compare(math.Float64frombits(uint64(words[x])), math.Float64frombits(uint64(words[agg])))
		}
	case schema.KindKey:
		return func(x, agg int64) int { return cmp.Compare(uint64(words[x]), uint64(words[agg])) }
	}
	return func(x, agg int64) int { return cmp.Compare(words[x], words[agg]) }
}

// frequencyCounter finds Frequencies in one pass over different values. A value is an integer that compare can order.
type frequencyCounter struct {
	top     int
	compare func(x, agg int64) int

	rows            uint64
	distinct        int64
	least, greatest int64
	frequent        []valueCount // in the order of Frequencies.Top
}

func (c *frequencyCounter) add(x valueCount) {
	c.rows += x.count
	c.distinct++
	switch {
	case c.distinct == 1:
		c.least, c.greatest = x.value, x.value
	case c.compare(x.value, c.greatest) > 0:
		c.greatest = x.value
	case c.compare(x.value, c.least) < 0:
		c.least = x.value
	}
	if len(c.frequent) < c.top || c.top > 0 && c.byRows(x, c.frequent[c.top-1]) < 0 {
		at, _ := slices.BinarySearchFunc(c.frequent, x, c.byRows)
		c.frequent = slices.Insert(c.frequent, at, x)
		c.frequent = c.frequent[:min(c.top, len(c.frequent))]
	}
}

func (c *frequencyCounter) byRows(x, agg valueCount) int {
	if x.count != agg.count {
		return cmp.Compare(agg.count, x.count)
	}
	return c.compare(x.value, agg.value)
}

func (c *frequencyCounter) result(valueOf func(int64) (scalar.Value, error)) (f Frequencies, err error) {
	if c.distinct == 0 {
		return f, nil
	}
	f.Rows = c.rows
	f.Distinct = c.distinct
	f.Min, err = valueOf(c.least)
	if err != nil {
		return f, err
	}
	f.Max, err = valueOf(c.greatest)
	if err != nil {
		return f, err
	}
	for _, x := range c.frequent {
		v, err := valueOf(x.value)
		if err != nil {
			return f, err
		}
		f.Top = append(f.Top, Frequent{v, x.count})
	}
	return f, nil
}
