package answer

import (
	"context"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/gather"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/plan"
)

// GroupMerger makes the answer of a grouped statement of the groups of many shards, the same whatever the
// order in which they come in. It is used by one goroutine at a time, as Merger is; what it holds is bounded by
// the budget, beyond which Add and Done return a diag.Limit.
type GroupMerger struct {
	query   *plan.Query
	emit    func(arrow.Record) error
	table   *aggregate.Table
	left    int // parts that are not done
	budget  int64
	known   []*scalar.Value
	windows Windows

	account reserve.Account
	sorted  bool
	answer  []arrow.Record // once it is sorted; the memory is the collector's, and needs no Release

	lending context.Context // of Lend; else nil
	unsent  *finisher       // in place of answer: what will make the rows of slots
	slots   []int32
}

// NewGroupMerger returns a merger of so many parts. The answer's records, of AnswerSchema, go to emit, which
// must Retain what it keeps.
func NewGroupMerger(q *plan.Query, parts int, emit func(arrow.Record) error) *GroupMerger {
	return &GroupMerger{query: q, emit: emit, table: aggregate.New(q, GroupBudgetOf(q)), left: parts, budget: GroupBudgetOf(q)}
}

// SetBudget changes the bytes that may be held. Call it before the first Add.
func (m *GroupMerger) SetBudget(bytes int64) {
	m.table, m.budget = aggregate.New(m.query, bytes), bytes
}

// ReserveFrom has the merger reserve what it holds from an account. Call it before the first Add.
func (m *GroupMerger) ReserveFrom(a reserve.Account) {
	m.account = a
	m.table.ReserveFrom(a)
}

// Lend says that emit keeps nothing of a record, not even by Retain. A long answer is then never held whole: its records are made as
// they are sent, in the same memory, until the context ends.
func (m *GroupMerger) Lend(ctx context.Context) { m.lending = ctx }

// Know says what relatives of the statement came to that have one value for all rows (Known.Overall). Call it
// before the first Done.
func (m *GroupMerger) Know(overall []*scalar.Value) { m.known = overall }

// Add adds a record of aggregate.Schema of a part, and keeps nothing of it.
func (m *GroupMerger) Add(_ int, rec arrow.Record) error { return Failure(m.table.Merge(rec)) }

// Join adds the groups of a table of the same plan, which must not be used afterwards.
func (m *GroupMerger) Join(t *aggregate.Table) error {
	if m.table.Len() == 0 {
		m.table = t
		return nil
	}
	return Failure(m.table.MergeTable(t))
}

// Done says that a part is complete; the last call sends off the answer: groups that satisfy HAVING, in
// order, up to the limit. A base without shards, which has no parts, is Done once.
func (m *GroupMerger) Done(int) error {
	if m.left--; m.left > 0 {
		return nil
	}
	if err := m.Sort(context.Background()); err != nil {
		return err
	}
	return Failure(m.send())
}

// Close lets go of what is held; further calls do nothing.
func (m *GroupMerger) Close() { m.table, m.answer, m.unsent = nil, nil, nil }

// Inspect calls use with the groups as they are, for a caller who wants more of their states than the answer has.
func (m *GroupMerger) Inspect(use func(*aggregate.Table) error) error {
	if err := m.table.Seed(); err != nil {
		return Failure(err)
	}
	return Failure(use(m.table))
}

// Sort does all that takes memory or may fail ahead of the last Done, which then only sends. Nothing may be added afterwards.
func (m *GroupMerger) Sort(ctx context.Context) error {
	if m.sorted {
		return nil
	}
	if err := m.table.Seed(); err != nil {
		return Failure(err)
	}
	if err := m.table.Complete(); err != nil {
		return Failure(err)
	}
	zone, err := calendar.OfBase(m.query.Zone)
	if err != nil {
		return Failure(err)
	}
	env := scalar.Env{Clock: m.query.Clock, Zone: zone, Overall: m.known}
	prepare := m.prepareRows
	if m.query.HasWindows() {
		prepare = m.prepareWindows
	}
	if m.query.Limit != 0 {
		if err := prepare(ctx, env); err != nil {
			return Failure(err)
		}
	}
	m.sorted = true
	if m.unsent == nil {
		m.table.Recycle() // the answer has copies
	}
	return nil
}

// prepareRows sets either answer or unsent.
func (m *GroupMerger) prepareRows(ctx context.Context, env scalar.Env) error {
	f, err := newFinisher(ctx, m.query, m.table, env, m.budget, m.account)
	if err != nil {
		return err
	}
	slots, err := f.sortedSlots()
	if err != nil {
		return err
	}
	lends := false
	if m.lending != nil {
		if lends, err = f.canLend(len(slots)); err != nil {
			return err
		}
	}
	if !lends {
		m.answer, err = f.records(slots)
		return err
	}
	f.ctx, f.vectors.ctx = m.lending, m.lending // that of Sort may end with it
	m.unsent, m.slots = f, slots
	return f.hold(MaxBatchBytes)
}

func (m *GroupMerger) send() error {
	if f := m.unsent; f != nil {
		m.unsent = nil
		defer m.table.Recycle()
		return f.eachBatch(m.slots, lentRows, func(b *gather.Batch) error { return b.Lend(m.emit) })
	}
	for _, rec := range m.answer {
		if err := m.emit(rec); err != nil {
			return err
		}
	}
	return nil
}
