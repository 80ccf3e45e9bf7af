package answer

import (
	"cmp"
	"context"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/gather"
	"github.com/musterdb/muster/engine/exec/order"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// finisher makes the answer of a complete table of groups, in two steps. First it sorts the slots that satisfy HAVING, by ORDER BY
// and then by the values of their terms. Then it makes the select list of the first ones.
type finisher struct {
	ctx    context.Context // a long select list over many groups takes time, so it is asked for each group
	query  *plan.Query
	row    groupRow
	having *scalar.Expr // HAVING, and once the window functions are computed QUALIFY
	left   []bool       // by slot: what HAVING left for the window functions; nil before
	items  []groupColumn
	words  aggregate.Column // scratch

	budget int64
	held   int64 // beside the sorter
	lease  reserve.Lease
}

func newFinisher(ctx context.Context, q *plan.Query, t *aggregate.Table, known []*scalar.Value, budget int64, account reserve.Account) (*finisher, error) {
	zone, err := calendar.OfBase(q.Zone)
	if err != nil {
		return nil, err
	}
	env := scalar.Env{Clock: q.Clock, Zone: zone, Overall: known}
	f := &finisher{ctx: ctx, query: q, budget: budget, row: groupRow{table: t}, items: make([]groupColumn, len(q.Items))}
	for i, it := range q.Items {
		if f.items[i], err = newGroupColumn(it.X, env); err != nil {
			return nil, err
		}
	}
	if q.Having != nil {
		if f.having, err = scalar.Compile(q.Having, env); err != nil {
			return nil, err
		}
	}
	f.lease.Account = account
	return f, f.computeOvers(env)
}

// hold accounts for what is held, and a sorter's bytes beside it.
func (f *finisher) hold(more int64) error {
	if f.held+more > f.budget {
		return diag.New(diag.Limit, diag.Span{}, "too many groups: the answer needs more than %d MiB to be put in order", f.budget>>20).
			WithHint("add a LIMIT, or group by something with fewer values")
	}
	return f.lease.Cover(f.held + more)
}

// answer returns the records of the answer.
func (f *finisher) answer() (records []arrow.Record, err error) {
	if f.query.Limit == 0 {
		return nil, nil
	}
	slots, err := f.sortedSlots()
	if err != nil {
		return nil, err
	}
	if f.query.Stacked > 0 {
		return f.stacked(slots)
	}
	b := gather.New(AnswerSchema(f.query), MaxBatchRows, MaxBatchBytes)
	for len(slots) > 0 {
		stride := slots[:min(len(slots), gather.Stride, b.Room())]
		kept, err := f.add(b, f.items[:f.query.Visible], stride)
		if err != nil {
			return nil, err
		}
		if slots = slots[kept:]; kept < len(stride) || b.Room() == 0 || len(slots) == 0 {
			f.held += int64(b.Bytes())
			if err := f.hold(0); err != nil {
				return nil, err
			}
			records = append(records, b.Take())
		}
	}
	return records, nil
}

// sortedSlots returns the slots of the answer's rows.
func (f *finisher) sortedSlots() (sorted []int32, err error) {
	if f.row.table.Len() == 1 { // as most totals are
		return f.passing([]int32{0})
	}
	columns, terms, err := f.sortColumns()
	if err != nil {
		return nil, err
	}
	fields := make([]arrow.Field, len(columns))
	for k, c := range columns {
		fields[k] = arrow.Field{Type: ArrowType(c.typ), Nullable: true}
	}
	sorter := order.NewSorter(arrow.NewSchema(fields, nil), terms, f.query.Limit, nil)
	defer sorter.Close()
	stride := make([]int32, 0, min(f.row.table.Len(), gather.Stride))
	for slot := range int32(f.row.table.Len()) {
		if stride = append(stride, slot); len(stride) == cap(stride) || int(slot) == f.row.table.Len()-1 {
			if err := f.offer(sorter, columns, stride); err != nil {
				return nil, err
			}
			stride = stride[:0]
		}
	}
	err = sorter.Send(f.ctx, OutputOf(arrow.NewSchema(fields[:1], nil), func(rec arrow.Record) error {
		for _, slot := range gather.Arrays(rec)[0].Words {
			sorted = append(sorted, int32(slot))
		}
		return nil
	}))
	return sorted, err
}

// offer adds the slots that satisfy HAVING to a sorter.
func (f *finisher) offer(sorter *order.Sorter, columns []groupColumn, slots []int32) error {
	slots, err := f.passing(slots)
	for len(slots) > 0 && err == nil {
		var kept int
		if kept, err = f.add(sorter.Rows(), columns, slots); err != nil {
			return err
		}
		slots = slots[kept:]
		if err = sorter.Trim(f.ctx); err == nil {
			err = f.hold(sorter.Bytes())
		}
	}
	return err
}

// passing keeps the slots that satisfy HAVING. What fails for a group fails the statement, whether or not the group is within the
// limit. So what may fail is tried here, unless it is sure to be answered.
func (f *finisher) passing(slots []int32) ([]int32, error) {
	kept := slots[:0]
	for _, slot := range slots {
		if ok, err := f.satisfies(slot); err != nil {
			return nil, err
		} else if !ok {
			continue
		}
		for i := range f.items {
			if it := &f.items[i]; it.mayFail && (f.query.Limit >= 0 || i >= f.query.Visible) {
				if _, err := it.cell(&f.row); err != nil {
					return nil, err
				}
			}
		}
		kept = append(kept, slot)
	}
	return kept, nil
}

// satisfies moves to a group, and says whether it belongs into the answer.
func (f *finisher) satisfies(slot int32) (bool, error) {
	if f.row.slot = slot; f.left != nil && !f.left[slot] {
		return false, nil
	}
	if f.having == nil {
		return true, f.ctx.Err()
	}
	truth, err := f.having.Test(&f.row)
	return truth == scalar.True, cmp.Or(f.row.err, err, f.ctx.Err())
}

// sortColumns returns the columns that groups are sorted with, the first of which is the slot, and the terms of their order.
func (f *finisher) sortColumns() (columns []groupColumn, terms []order.Term, err error) {
	columns = []groupColumn{{typ: plan.Of(schema.KindInt), term: -1, total: -1}}
	sortBy := func(c groupColumn, desc bool) {
		if c.typ.Kind == schema.KindInt && c.expr == nil {
			c.typ.Kind = schema.KindDecimal // whose column holds 128 bits: only rows of the answer must fit into 64
		}
		columns, terms = append(columns, c), append(terms, order.Term{Column: len(columns), Desc: desc})
	}
	for _, t := range OrderTerms(f.query) {
		sortBy(f.items[t.Column], t.Desc)
	}
	for term, x := range f.query.Group {
		c := groupColumn{typ: x.Type(), term: term, total: -1}
		if slices.ContainsFunc(columns, func(by groupColumn) bool { return by.term == term }) {
			continue
		}
		if c.typ.Quotient && c.typ.Numeric() {
			if c, err = f.ranks(term); err != nil {
				return nil, nil, err
			}
		}
		sortBy(c, false)
	}
	return columns, terms, nil
}

// ranks returns a column that is ordered as the values of a term of quotients are. Their cells would not do, since they are rounded.
func (f *finisher) ranks(term int) (groupColumn, error) {
	type quotient struct {
		x    exact.Number
		slot int32
	}
	const quotientBytes = 64 + 8
	t := f.row.table
	f.held += quotientBytes * int64(t.Len())
	if err := f.hold(0); err != nil {
		return groupColumn{}, err
	}
	ranks, all := make([]int64, t.Len()), make([]quotient, 0, t.Len())
	for slot := range int32(t.Len()) {
		v, err := t.Value(term, slot)
		if err != nil {
			return groupColumn{}, err
		}
		if ranks[slot] = int64(t.Len()); !v.Null() {
			all = append(all, quotient{v.Num, slot})
		}
	}
	slices.SortFunc(all, func(a, b quotient) int { return exact.Cmp(a.x, b.x) })
	for i, q := range all {
		if ranks[q.slot] = int64(i); i > 0 && exact.Cmp(all[i-1].x, q.x) == 0 {
			ranks[q.slot] = ranks[all[i-1].slot]
		}
	}
	return groupColumn{typ: plan.Of(schema.KindInt), term: -1, total: -1, ranks: ranks}, nil
}

// add adds a stride of slots to a batch of some columns, and returns how many it kept.
func (f *finisher) add(b *gather.Batch, columns []groupColumn, slots []int32) (int, error) {
	slots, texts := slots[:min(len(slots), b.StrideRows())], 0
	for k := range columns {
		taken, err := columns[k].add(b, k, &f.row, slots, &f.words)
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
