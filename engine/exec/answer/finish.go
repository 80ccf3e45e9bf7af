package answer

import (
	"cmp"
	"context"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/gather"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
)

// finisher makes the answer of a complete table of groups, in two steps. First it sorts the slots that satisfy HAVING, by ORDER BY
// and then by the values of their terms. Then it makes the select list of the first ones.
type finisher struct {
	ctx     context.Context // a long select list over many groups takes time, so it is asked for each group
	query   *plan.Query
	row     GroupRow
	having  *groupColumn // nil: none
	items   []groupColumn
	vectors groupVectors

	budget int64
	held   int64 // until the statement ends
	lease  reserve.Lease
}

func newFinisher(ctx context.Context, q *plan.Query, t *aggregate.Table, env scalar.Env, budget int64, account reserve.Account) (*finisher, error) {
	// Window functions see all groups that satisfy HAVING. What follows them is left to Windows.
	if q.HasWindows() {
		q = &plan.Query{Grouped: true, Group: q.Group, Totals: q.Totals, Having: q.Having, Limit: -1, InAnyOrder: !q.SortsGroupsFirst()}
	}
	f := &finisher{ctx: ctx, query: q, budget: budget, row: GroupRow{Table: t}, items: make([]groupColumn, len(q.Items))}
	f.vectors = groupVectors{ctx: ctx, table: t}
	f.lease.Account = account
	for i, it := range q.Items {
		var err error
		if f.items[i], err = f.newColumn(it.X, env); err != nil {
			return nil, err
		}
	}
	if q.Having == nil {
		return f, nil
	}
	e, err := scalar.Compile(q.Having, env)
	f.having = &groupColumn{typ: q.Having.Type(), expr: e, vector: f.vectors.compile(q.Having, env), term: -1, total: -1}
	return f, err
}

// hold accounts for what is held, and for more bytes beside it.
func (f *finisher) hold(more int64) error {
	if f.held+more > f.budget {
		return diag.New(diag.Limit, diag.Span{}, "too many groups: the answer needs more than %d MiB to be put in order", f.budget>>20).
			WithHint("add a LIMIT, or group by something with fewer values")
	}
	return f.lease.Cover(f.held + more)
}

// records returns the records of the answer, which has the groups of some slots.
func (f *finisher) records(slots []int32) (records []arrow.Record, err error) {
	if f.query.Stacked > 0 {
		return f.stacked(slots)
	}
	err = f.eachBatch(slots, MaxBatchRows, func(b *gather.Batch) error {
		f.held += int64(b.Bytes())
		records = append(records, b.Take())
		return f.hold(0)
	})
	return records, err
}

// eachBatch makes the rows of some slots, and has each batch of at most so many emptied.
func (f *finisher) eachBatch(slots []int32, rows int, empty func(*gather.Batch) error) error {
	b := gather.New(AnswerSchema(f.query), rows, MaxBatchBytes)
	b.Expect(len(slots))
	for len(slots) > 0 {
		stride := slots[:min(len(slots), b.StrideRows(), b.Room())]
		kept, err := f.add(b, f.items[:f.query.Visible], stride)
		if err != nil {
			return err
		}
		if slots = slots[kept:]; kept < len(stride) || b.Room() == 0 || len(slots) == 0 {
			if err := empty(b); err != nil {
				return err
			}
		}
	}
	return nil
}

// canLend says whether an answer of so many rows may be made while it is sent. No cell may be an error then, since an error must come
// before the first row. All groups are tried for that, in the order of their memory, which pays only if most are in the answer.
func (f *finisher) canLend(rows int) (bool, error) {
	if f.query.Stacked > 0 || rows <= lentRows || rows < f.row.Table.Len()/2 {
		return false, nil
	}
	allSucceed := true
	err := f.eachStride(func(slots []int32) error {
		for i := 0; i < f.query.Visible && allSucceed; i++ {
			allSucceed = f.items[i].isTextTerm() || f.vectors.succeeds(&f.items[i], slots)
		}
		return nil
	})
	return allSucceed, err
}

// eachStride calls use with all slots of the table, a stride at a time. use may change them.
func (f *finisher) eachStride(use func(slots []int32) error) error {
	groups := f.row.Table.Len()
	stride := make([]int32, min(groups, gather.Stride))
	for first := 0; first < groups; first += len(stride) {
		slots := stride[:min(len(stride), groups-first)]
		for i := range slots {
			slots[i] = int32(first + i)
		}
		if err := cmp.Or(use(slots), f.ctx.Err()); err != nil {
			return err
		}
	}
	return nil
}

// allSatisfying returns the slots that satisfy the condition.
func (f *finisher) allSatisfying() (all []int32, err error) {
	if f.having == nil {
		all = make([]int32, 0, f.row.Table.Len())
	}
	err = f.eachStride(func(slots []int32) error {
		slots, err := f.satisfying(slots)
		if err != nil {
			return err
		}
		all = append(all, slots...)
		return f.hold(4 * int64(cap(all)))
	})
	return all, err
}

// satisfying keeps those of a stride of slots that satisfy the condition.
func (f *finisher) satisfying(slots []int32) ([]int32, error) {
	if f.having == nil || len(slots) == 0 {
		return slots, nil
	}
	if kept, ok := f.vectors.filter(f.having.vector, slots); ok {
		return kept, nil
	}
	kept := slots[:0]
	for _, slot := range slots {
		f.row.Slot = slot
		truth, err := f.having.expr.Test(&f.row)
		if err = cmp.Or(f.row.Err, err, f.ctx.Err()); err != nil {
			return nil, err
		}
		if truth == scalar.True {
			kept = append(kept, slot)
		}
	}
	return kept, nil
}

// passing keeps those of a stride of slots that satisfy the condition. What fails for such a group fails the statement, whether or
// not the group is within the limit. So what may fail is tried here, unless it is sure to be answered.
func (f *finisher) passing(slots []int32) ([]int32, error) {
	slots, err := f.satisfying(slots)
	if err != nil {
		return nil, err
	}
	for i := range f.items {
		it := &f.items[i]
		isAnswered := f.query.Limit < 0 && i < f.query.Visible
		if !it.mayFail || isAnswered || f.vectors.succeeds(it, slots) {
			continue
		}
		for _, slot := range slots {
			f.row.Slot = slot
			if _, err := it.cell(&f.row); err != nil {
				return nil, err
			}
			if err := f.ctx.Err(); err != nil {
				return nil, err
			}
		}
	}
	return slots, nil
}

// add adds a stride of slots to a batch of some columns, and returns how many it kept.
func (f *finisher) add(b *gather.Batch, columns []groupColumn, slots []int32) (int, error) {
	slots, texts := slots[:min(len(slots), b.StrideRows())], 0
	for k := range columns {
		taken, err := columns[k].add(b, k, &f.row, slots, &f.vectors)
		if err != nil {
			return 0, err
		}
		slots, texts = slots[:taken], texts+b.Added(k)
		if err := cmp.Or(CheckStride(f.query, texts), f.ctx.Err()); err != nil {
			return 0, err
		}
	}
	return b.End(len(slots)), nil
}
