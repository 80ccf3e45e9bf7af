package api

import (
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/cluster/internal/writeback"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// updatePart returns the change for a batch of contacts, whose first column is the id. It works column by column. The change may
// alias the batch, and is valid as long as that is.
func updatePart(p *write.UpdatePlan, consts []constantAssignment, precondition *scanCheck, rec arrow.Record, misfits *writeback.Misfits) (*change.Upsert, error) {
	n := int(rec.NumRows())
	part := &change.Upsert{Existing: true, Cols: constantColumns(consts, n)}
	if ids, ok := rec.Column(0).(*array.Int64); ok {
		part.IntegerIDs = ids.Int64Values()
	} else if err := writeback.ReadIDs(&part.IDs, rec); err != nil {
		return nil, err
	}
	part.Precondition = precondition.of(part, rec)
	refused := writeback.Refused{Misfits: misfits}
	for _, set := range p.RowSets {
		column := writeback.Column(uint32(set.Attr.ID), set.Attr.Type, rec.Column(set.Item), refused.Add)
		if set.Increments {
			column = asIncrements(column, writeback.Column(column.ID, set.Attr.Type, rec.Column(set.Item+1), refused.Add), n)
		}
		part.Cols = append(part.Cols, column)
	}
	part, _ = refused.TakeFrom(part, n).(*change.Upsert)
	return part, nil
}

// asIncrements turns the sums of some rows into what the shard must add to get them. next is as for write.KeyedSet.Adds.
func asIncrements(sums, next change.Column, rows int) change.Column {
	out := sums
	out.Ops = make([]change.Op, rows)
	out.Ints = slices.Clone(sums.Ints)
	out.Floats = next.Floats
	for row := range rows {
		out.Ops[row] = sums.Op(row)
		switch {
		case out.Ops[row] != change.OpSet:
		case sums.Type.Kind == schema.KindFloat:
			out.Ops[row] = change.OpAdd
		case differenceFits(sums.Ints[row], next.Ints[row]):
			out.Ops[row] = change.OpAdd
			out.Ints[row] -= next.Ints[row]
		}
	}
	return out
}

func differenceFits(a, b int64) bool { return (a-b < a) == (b > 0) }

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
