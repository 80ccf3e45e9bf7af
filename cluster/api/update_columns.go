package api

import (
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// updatePart returns the change for a batch of contacts, whose first column is the id. It works column by column. The change may
// alias the batch, and is valid as long as that is.
func updatePart(p *write.UpdatePlan, consts []constantAssignment, rec arrow.Record, misfits *misfits) (*change.Upsert, error) {
	n := int(rec.NumRows())
	part := &change.Upsert{Existing: true, Cols: constantColumns(consts, n)}
	if ids, ok := rec.Column(0).(*array.Int64); ok {
		part.IntegerIDs = ids.Int64Values()
	} else if err := readIDs(&part.IDs, rec); err != nil {
		return nil, err
	}
	refused := refusedRows{misfits: misfits}
	for _, set := range p.RowSets {
		column := storedColumn(uint32(set.Attr.ID), set.Attr.Type, rec.Column(set.Item), refused.add)
		if set.Adds {
			column.Ops = additions(rec.Column(set.Item))
		}
		part.Cols = append(part.Cols, column)
	}
	part, _ = refused.takeFrom(part, n).(*change.Upsert)
	return part, nil
}

// additions returns the operations that add some values, and skip the nulls among them.
func additions(values arrow.Array) []change.Op {
	ops := slices.Repeat([]change.Op{change.OpAdd}, values.Len())
	for i := range ops {
		if values.IsNull(i) {
			ops[i] = change.OpSkip
		}
	}
	return ops
}

// refusedRows are the rows of a batch that have a value which does not fit. Such a contact gets none of the new values.
type refusedRows struct {
	rows    map[int]bool
	misfits *misfits // counts each row once
}

func (r *refusedRows) add(row int, why error) {
	if r.rows[row] {
		return
	}
	if r.rows == nil {
		r.rows = map[int]bool{}
	}
	r.rows[row] = true
	r.misfits.add(why)
}

// takeFrom returns a part of n rows without the refused ones, or nil if none is left.
func (r *refusedRows) takeFrom(part change.Part, n int) change.Part {
	switch len(r.rows) {
	case n:
		return nil
	case 0:
		return part
	}
	fitting := make([]uint32, 0, n-len(r.rows))
	for row := range n {
		if !r.rows[row] {
			fitting = append(fitting, uint32(row))
		}
	}
	return change.Pick(part, fitting)
}

// constantColumns returns the columns that make the same assignments to n contacts.
func constantColumns(consts []constantAssignment, n int) []change.Column {
	if len(consts) == 0 {
		return nil
	}
	var row change.Rows
	row.Begin()
	for _, c := range consts {
		row.Put(uint32(c.attr.ID), c.attr.Type, c.op, c.v)
	}
	// Build one row, and pick it n times.
	one := &change.Upsert{Cols: row.Columns()}
	one.IDs.AppendString("")
	return change.Pick(one, make([]uint32, n)).(*change.Upsert).Cols
}

// storedColumn converts an Arrow array to the column that stores it in an attribute or a property. It calls misfit for each value that is
// too large.
func storedColumn(id uint32, typ schema.Type, values arrow.Array, misfit func(row int, why error)) change.Column {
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
		return storedByRows(id, typ, values, misfit)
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

// storedByRows is the slow, general form of storedColumn.
func storedByRows(id uint32, typ schema.Type, values arrow.Array, misfit func(row int, why error)) change.Column {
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
