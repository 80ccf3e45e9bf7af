package answer

import (
	"cmp"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/gather"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// GroupRow is a group as expressions see it. Values and totals are made when they are asked for.
type GroupRow struct {
	scalar.NoRow
	Table *aggregate.Table
	Slot  int32
	Err   error // the first that one of them gave, which was null then
}

var _ scalar.FinishedRow = (*GroupRow)(nil)

// Group returns a value of the group.
func (r *GroupRow) Group(i int) scalar.Value { return r.note(r.Table.Value(i, r.Slot)) }

// Total returns a total.
func (r *GroupRow) Total(i int) scalar.Value { return r.note(r.Table.Result(i, r.Slot)) }

// ExactTotal is part of scalar.FinishedRow.
func (r *GroupRow) ExactTotal(i int, into *exact.Unreduced) bool {
	return r.Table.ExactResult(i, r.Slot, into)
}

func (r *GroupRow) note(v scalar.Value, err error) scalar.Value {
	if err != nil {
		r.Err = cmp.Or(r.Err, err)
		return scalar.Value{}
	}
	return v
}

// groupColumn is a column with a cell for each group: an expression, a term or a total as it is, or ranks.
type groupColumn struct {
	typ     plan.Type
	expr    *scalar.Expr
	vector  *vector.Expr // the same for many groups at once; nil if it has no vector path
	term    int          // −1: none
	total   int          // −1: none
	ranks   []int64      // by slot
	mayFail bool         // making a cell may overflow
}

func (f *finisher) newColumn(x plan.Expr, env scalar.Env) (c groupColumn, err error) {
	c = groupColumn{typ: x.Type(), term: -1, total: -1}
	if !c.typ.Quotient { // which its column rounds
		switch x := x.(type) {
		case *plan.GroupRef:
			c.term = x.Index
			return c, nil
		case *plan.TotalRef:
			c.total, c.mayFail = x.Index, c.typ.Kind == schema.KindFloat || c.typ.Kind == schema.KindDuration
			return c, nil
		}
	}
	c.expr, err = scalar.Compile(x, env)
	c.vector = f.vectors.compile(x, env)
	c.mayFail = true
	return c, err
}

// isTextTerm says whether the cells are texts that the table has.
func (c *groupColumn) isTextTerm() bool { return c.term >= 0 && c.typ.Kind == schema.KindText }

// cell returns the cell of a group, of an expression, a term or a total.
func (c *groupColumn) cell(r *GroupRow) (scalar.Value, error) {
	switch {
	case c.term >= 0:
		return r.Table.Value(c.term, r.Slot)
	case c.total >= 0:
		return r.Table.Result(c.total, r.Slot)
	}
	v, err := c.expr.Value(r)
	if err != nil || r.Err != nil {
		return v, cmp.Or(r.Err, err)
	}
	return CellOf(v, c.typ)
}

// add adds the cells of a stride of slots to column k of a batch, and returns how many it took.
func (c *groupColumn) add(b *gather.Batch, k int, r *GroupRow, slots []int32, vectors *groupVectors) (int, error) {
	if c.isTextTerm() {
		if ids := r.Table.IntegerIDs(vectors.ids[:0], c.term, slots); ids != nil {
			vectors.ids = ids
			b.IntegerIDs(k, ids)
			return len(slots), nil
		}
		return b.TextSlices(k, vectors.textsOf(c.term, slots)), nil
	}
	if c.typ.Kind == schema.KindText {
		if taken, ok := vectors.addTexts(b, k, c, slots); ok {
			return taken, nil
		}
	}
	if words := vectors.words(c, slots); words != nil {
		b.Words(k, words.Words, words.Nulls)
		return len(slots), nil
	}
	for i, slot := range slots {
		r.Slot = slot
		v, err := c.cell(r)
		if err != nil {
			return 0, err
		}
		if full, err := b.Cell(k, &v); full || err != nil {
			return i + 1, err
		}
	}
	return len(slots), nil
}
