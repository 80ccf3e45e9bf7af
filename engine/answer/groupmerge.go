package answer

import (
	"container/heap"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine/group"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
)

// GroupMerger makes the answer of a grouped statement of the groups of many shards, the same whatever the
// order in which they come in. It is used by one goroutine at a time, as Merger is; what it holds is bounded by
// the budget, beyond which Add and Done return a diag.Limit.
type GroupMerger struct {
	query  *plan.Query
	emit   func(arrow.Record) error
	table  *group.Table
	left   int // parts that are not done
	budget int64
	known  []*scalar.Value

	account reserve.Account
	sorted  *finisher // after Sort
}

// NewGroupMerger returns a merger of so many parts. The answer's records, of AnswerSchema, go to emit, which
// must Retain what it keeps.
func NewGroupMerger(q *plan.Query, parts int, emit func(arrow.Record) error) *GroupMerger {
	return &GroupMerger{query: q, emit: emit, table: group.New(q, BudgetOf(q)), left: parts, budget: BudgetOf(q)}
}

// SetBudget changes the bytes that may be held. Call it before the first Add.
func (m *GroupMerger) SetBudget(bytes int64) { m.table, m.budget = group.New(m.query, bytes), bytes }

// ReserveFrom has the merger reserve what it holds from an account. Call it before the first Add.
func (m *GroupMerger) ReserveFrom(a reserve.Account) {
	m.account = a
	m.table.ReserveFrom(a)
}

// Know says what relatives of the statement came to that have one value for all rows (Known.Overall). Call it
// before the first Done.
func (m *GroupMerger) Know(overall []*scalar.Value) { m.known = overall }

// Add adds a record of group.Schema of a part, and keeps nothing of it.
func (m *GroupMerger) Add(_ int, rec arrow.Record) error { return Failure(m.table.Merge(rec)) }

// Join adds the groups of a table of the same plan, which must not be used afterwards.
func (m *GroupMerger) Join(t *group.Table) error {
	if m.table.Len() == 0 {
		m.table = t
		return nil
	}
	return Failure(m.table.Join(t))
}

// Done says that a part is complete; the last call sends off the answer: groups that satisfy HAVING, in
// order, up to the limit. A base without shards, which has no parts, is Done once.
func (m *GroupMerger) Done(int) error {
	if m.left--; m.left > 0 {
		return nil
	}
	if err := m.Sort(); err != nil {
		return err
	}
	return Failure(m.send())
}

// Close lets go of what is held; further calls do nothing.
func (m *GroupMerger) Close() { m.table, m.sorted = nil, nil }

// Sort does all that takes memory ahead of the last Done, which then only sends. Nothing may be added afterwards.
func (m *GroupMerger) Sort() error {
	if m.sorted != nil {
		return nil
	}
	if err := m.table.Seed(); err != nil {
		return Failure(err)
	}
	f, err := newFinisher(m.query, m.known, m.budget)
	if err != nil {
		return Failure(err)
	}
	f.lease.Account = m.account
	for slot := 0; slot < m.table.Len() && m.query.Limit != 0; slot++ {
		if err := f.offer(m.table, slot); err != nil {
			return Failure(err)
		}
	}
	f.sort()
	m.sorted = f
	return nil
}

func (m *GroupMerger) send() error {
	f := m.sorted
	b := NewBatcher(AnswerSchema(m.query), m.emit)
	defer b.Release()
	for _, r := range f.rows {
		if err := f.append(b, r); err != nil {
			return err
		}
	}
	return b.Flush()
}

// finisher evaluates what stands above the groups, and keeps the first limit rows of the order.
type finisher struct {
	query    *plan.Query
	having   *scalar.Expr
	items    []finalItem
	computed int         // items whose cells have a place of their own
	rows     []*groupRow // a heap whose root is the last row, once there is a limit to keep
	slab     []groupRow
	spare    *groupRow // a row that was not kept
	used     int64
	budget   int64
	lease    reserve.Lease
}

func newFinisher(q *plan.Query, known []*scalar.Value, budget int64) (*finisher, error) {
	zone, err := calendar.OfBase(q.Zone)
	if err != nil {
		return nil, err
	}
	env := scalar.Env{Clock: q.Clock, Zone: zone, Overall: known}
	f := &finisher{query: q, budget: budget, items: make([]finalItem, len(q.Items))}
	for i, it := range q.Items {
		if f.items[i], err = newFinalItem(it.X, env); err != nil {
			return nil, err
		}
		if f.items[i].computed() {
			f.computed++
		}
	}
	if q.Having != nil {
		f.having, err = scalar.Compile(q.Having, env)
	}
	return f, err
}

// finalItem is an item of the select list: mostly a value of the group or a total as it is, whose cell needs no
// expression and no place of its own.
type finalItem struct {
	typ   plan.Type
	expr  *scalar.Expr
	group int // −1: not a value of the group as it is
	total int // −1: not a total as it is
}

func newFinalItem(x plan.Expr, env scalar.Env) (it finalItem, err error) {
	it = finalItem{typ: x.Type(), group: -1, total: -1}
	if !it.typ.Quotient { // which its column rounds
		switch x := x.(type) {
		case *plan.GroupRef:
			it.group = x.Index
		case *plan.TotalRef:
			it.total = x.Index
		}
	}
	it.expr, err = scalar.Compile(x, env)
	return it, err
}

// computed says whether the cell has a place of its own.
func (it *finalItem) computed() bool { return it.group < 0 && it.total < 0 }

// set sets the cell of a row.
func (it *finalItem) set(cell *scalar.Value, r *groupRow) error {
	if !it.computed() {
		return nil
	}
	v, err := it.expr.Value(r)
	if err == nil {
		*cell, err = CellOf(v, it.typ)
	}
	return err
}

// groupRow is a group as expressions see it, and its cells.
type groupRow struct {
	NoRow
	group.Row
	cells []*scalar.Value // some of them values or totals
	rank  uint64          // ordered as the first value of the order is, equal only where that must be looked at
	known bool            // there is a rank
}

// newRow returns a row of the slab, which is made for many rows at once.
func (f *finisher) newRow() *groupRow {
	q := f.query
	if len(f.slab) == 0 {
		f.slab = make([]groupRow, slabRows)
		values := make([]scalar.Value, slabRows*(len(q.Group)+len(q.Totals)+f.computed))
		cells := make([]*scalar.Value, slabRows*len(f.items))
		cut := func(n int) []scalar.Value {
			part := values[:n:n]
			values = values[n:]
			return part
		}
		for i := range f.slab {
			r := &f.slab[i]
			r.Values, r.Totals = cut(len(q.Group)), cut(len(q.Totals))
			r.cells, cells = cells[:len(f.items):len(f.items)], cells[len(f.items):]
			r.point(f.items, cut(f.computed))
		}
	}
	r := &f.slab[0]
	f.slab = f.slab[1:]
	return r
}

// point sets the cells, of which own are the computed ones.
func (r *groupRow) point(items []finalItem, own []scalar.Value) {
	for i := range items {
		switch it := &items[i]; {
		case it.group >= 0:
			r.cells[i] = &r.Values[it.group]
		case it.total >= 0:
			r.cells[i] = &r.Totals[it.total]
		default:
			r.cells[i], own = &own[0], own[1:]
		}
	}
}

// slabRows is the number of rows that are made at once.
const slabRows = 64

var _ scalar.GroupRow = (*groupRow)(nil)

// Group returns a value of the group.
func (r *groupRow) Group(i int) scalar.Value { return r.Values[i] }

// Total returns a total.
func (r *groupRow) Total(i int) scalar.Value { return r.Totals[i] }

// offer adds the group of a slot to the answer if it belongs there.
func (f *finisher) offer(t *group.Table, slot int) error {
	row := f.spare
	if f.spare = nil; row == nil {
		row = f.newRow()
	}
	if err := t.Row(slot, &row.Row); err != nil {
		return err
	}
	if f.having != nil {
		if truth, err := f.having.Test(row); err != nil || truth != scalar.True {
			f.spare = row
			return err
		}
	}
	for i := range f.items {
		if err := f.items[i].set(row.cells[i], row); err != nil {
			return err
		}
	}
	f.rankRow(row, 0)
	return f.keep(row)
}

// keep adds a row, or puts it in the place of the last one once the limit is reached.
func (f *finisher) keep(row *groupRow) error {
	if f.query.Limit >= 0 && int64(len(f.rows)) >= f.query.Limit {
		if f.spare = row; f.compare(row, f.rows[0]) < 0 {
			f.spare, f.rows[0] = f.rows[0], row
			heap.Fix(f, 0)
		}
		return nil
	}
	if f.used += row.bytes(); f.used > f.budget {
		return diag.New(diag.Limit, diag.Span{}, "too many groups: the answer needs more than %d MiB to be put in order", f.budget>>20).
			WithHint("add a LIMIT, or group by something with fewer values")
	}
	if err := f.lease.Cover(f.used); err != nil {
		return err
	}
	if f.query.Limit < 0 {
		f.rows = append(f.rows, row)
		return nil
	}
	heap.Push(f, row)
	return nil
}

func (r *groupRow) bytes() int64 {
	n := int64(RankedBytes)
	for i := range r.Values {
		n += ScalarBytes + int64(CellBytes(&r.Values[i]))
	}
	for i := range r.Totals {
		n += ScalarBytes + int64(CellBytes(&r.Totals[i]))
	}
	for _, c := range r.cells {
		n += ScalarBytes + int64(CellBytes(c)) // more than it takes where it is one of those
	}
	return n
}

func (f *finisher) append(b *Batcher, r *groupRow) error {
	size := 0
	cells := r.cells[:f.query.Visible]
	for _, c := range cells {
		size += CellBytes(c)
	}
	if err := b.Room(1, size); err != nil {
		return err
	}
	for i, c := range cells {
		if err := AppendCell(b.Build.Field(i), c, f.items[i].typ); err != nil {
			return err
		}
	}
	return nil
}
