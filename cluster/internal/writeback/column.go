// Package writeback turns the Arrow batches that a statement has read into the columns of a change, for statements that write what they
// select, such as UPDATE and TRACK FOR contacts. It neither reads nor writes a shard.
package writeback

import (
	"fmt"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// ReadIDs sets to the ids that are the first column of a record. They alias it.
func ReadIDs(to *change.Strings, rec arrow.Record) error {
	ids, ok := rec.Column(0).(*array.String)
	if !ok {
		return fmt.Errorf("the ids of contacts came as %s", rec.Column(0).DataType())
	}
	*to = aliasTexts(ids)
	return nil
}

// Column converts an Arrow array to the column that stores it in an attribute or a property. It calls misfit for each value that is
// too large.
func Column(id uint32, typ schema.Type, values arrow.Array, misfit func(row int, why error)) change.Column {
	c := change.Column{ID: id, Type: typ}
	switch a := values.(type) {
	case *array.Int64:
		c.Ints = a.Int64Values()
	case *array.Timestamp:
		c.Ints = toInt64s(a.TimestampValues())
	case *array.Date32:
		c.Ints = toInt64s(a.Date32Values())
	case *array.Uint64:
		c.Ints = toInt64s(a.Uint64Values())
	case *array.Float64:
		c.Floats = a.Float64Values()
	case *array.Boolean:
		c.Ints = make([]int64, a.Len())
		for i := range c.Ints {
			if a.Value(i) {
				c.Ints[i] = 1
			}
		}
	case *array.Decimal128:
		c.Ints = make([]int64, a.Len())
		for i, v := range a.Values() {
			c.Ints[i] = int64(v.LowBits())
			// A DECIMAL is stored in 64 bits, so the high word must be only the sign extension of the low one.
			if v.HighBits() != c.Ints[i]>>63 && a.IsValid(i) {
				_, why := answer.ValueAt(a, i, typ)
				misfit(i, why)
			}
		}
	case *array.String:
		c.Texts = aliasTexts(a)
	default:
		return columnByRows(id, typ, values, misfit)
	}
	markNulls(&c, values)
	return c
}

func toInt64s[T ~int32 | ~int64 | ~uint64](values []T) []int64 {
	out := make([]int64, len(values))
	for i, v := range values {
		out[i] = int64(v)
	}
	return out
}

// aliasTexts returns the texts of an array, whose bytes they alias.
func aliasTexts(texts *array.String) change.Strings {
	if texts.Len() == 0 {
		return change.Strings{}
	}
	offsets := texts.ValueOffsets()
	first := offsets[0]
	off := make([]uint32, len(offsets))
	for i, end := range offsets {
		off[i] = uint32(end - first)
	}
	return change.Strings{Off: off, Bytes: slices.Clip(texts.ValueBytes())}
}

// markNulls marks the null rows of a column. It also zeroes what the array holds under its nulls, which would otherwise go into the log.
func markNulls(c *change.Column, values arrow.Array) {
	if values.NullN() == 0 {
		return
	}
	c.Ints = slices.Clone(c.Ints) // they may be the array's
	c.Floats = slices.Clone(c.Floats)
	c.Ops = slices.Repeat([]change.Op{change.OpSet}, values.Len())
	for i := range c.Ops {
		if values.IsValid(i) {
			continue
		}
		c.Ops[i] = change.OpNull
		if c.Ints != nil {
			c.Ints[i] = 0
		} else if c.Floats != nil {
			c.Floats[i] = 0
		}
	}
}

// columnByRows is the slow, general form of Column.
func columnByRows(id uint32, typ schema.Type, values arrow.Array, misfit func(row int, why error)) change.Column {
	var rows change.Rows
	for i := range values.Len() {
		v, err := answer.ValueAt(values, i, typ)
		if err != nil {
			misfit(i, err)
			v = schema.Value{}
		}
		rows.Begin()
		rows.Put(id, typ, change.OpSet, v)
	}
	return rows.Columns()[0]
}
