package answer

import (
	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine/exec/gather"
	"github.com/musterdb/muster/engine/exec/order"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
)

// Merger makes one answer of the partial answers of many shards, the same whatever the order in which
// they come in. Parts are numbered; each part's records are added in the part's own order, and Done is
// called once it is complete. A Merger is used by one goroutine at a time.
//
// An unordered answer is the parts one after the other, up to the limit; records of a part are held back
// until those before it are complete. An ordered one is merged when the last part is done. What is held
// is bounded by the budget, beyond which Add returns a diag.Limit.
type Merger struct {
	query  *plan.Query
	emit   func(arrow.Record) error
	total  uint64
	parts  []part
	next   int   // parts before it are complete and sent off
	left   int64 // rows to be sent off; −1: no limit
	held   int64
	budget int64
	lease  reserve.Lease
	lends  bool
}

type part struct {
	records []arrow.Record
	done    bool
}

// NewMerger returns a merger of so many parts. The answer's records, of AnswerSchema, go to emit, which
// must Retain what it keeps; emit may be nil for a Count.
func NewMerger(q *plan.Query, parts int, emit func(arrow.Record) error) *Merger {
	return &Merger{query: q, emit: emit, parts: make([]part, parts), left: q.Limit, budget: BudgetOf(q)}
}

// SetBudget changes the bytes that may be held.
func (m *Merger) SetBudget(bytes int64) { m.budget = bytes }

// ReserveFrom has the merger reserve what it holds from an account.
func (m *Merger) ReserveFrom(a reserve.Account) { m.lease.Account = a }

// Lend says that emit keeps nothing of a record, not even by Retain. Those of an ordered answer are then made one after the other in
// the same memory.
func (m *Merger) Lend() { m.lends = true }

// lentRows is the most rows of a record that is lent. They are still in the processor's cache when they are encoded.
const lentRows = 4096

// AddCount adds a part's count.
func (m *Merger) AddCount(n uint64) { m.total += n }

// Total returns the sum of the counts.
func (m *Merger) Total() uint64 { return m.total }

// Full says whether the answer is complete although parts are not: the rest need not be evaluated.
func (m *Merger) Full() bool { return m.left == 0 }

// Add takes a record of a part. The merger retains it as long as it needs it.
func (m *Merger) Add(p int, rec arrow.Record) error {
	switch {
	case m.Full():
		return nil
	case len(m.query.Order) == 0 && p == m.next:
		return m.send(rec)
	}
	if m.held += recordBytes(rec); m.held > m.budget {
		return diag.New(diag.Limit, diag.Span{}, "the answer needs more than %d MiB to be put in order", m.budget>>20).
			WithHint("add a LIMIT, or leave out ORDER BY")
	}
	if err := m.lease.Cover(m.held); err != nil {
		return err
	}
	rec.Retain()
	m.parts[p].records = append(m.parts[p].records, rec)
	return nil
}

// recordBytes is the memory of a record's buffers.
func recordBytes(rec arrow.Record) int64 {
	n := int64(0)
	for _, c := range rec.Columns() {
		n += int64(c.Data().SizeInBytes())
	}
	return n
}

// Done says that a part is complete; the last call sends off what is left of the answer.
func (m *Merger) Done(p int) error {
	m.parts[p].done = true
	if len(m.query.Order) > 0 {
		for i := range m.parts {
			if !m.parts[i].done {
				return nil
			}
		}
		return m.mergeOrdered()
	}
	for m.next < len(m.parts) && m.parts[m.next].done {
		m.next++
		if m.next == len(m.parts) {
			return nil
		}
		if err := m.sendHeld(m.next); err != nil {
			return err
		}
	}
	return nil
}

// sendHeld sends off what came of a part before its turn.
func (m *Merger) sendHeld(p int) error {
	for _, rec := range m.parts[p].records {
		m.held -= recordBytes(rec)
		err := m.send(rec)
		rec.Release()
		if err != nil {
			m.parts[p].records = nil
			return err
		}
	}
	m.parts[p].records = nil
	return nil
}

// send passes a record on, cut at the limit.
func (m *Merger) send(rec arrow.Record) error {
	if m.left < 0 {
		return m.emit(rec)
	}
	if m.left == 0 {
		return nil
	}
	n := min(m.left, rec.NumRows())
	m.left -= n
	cut := rec.NewSlice(0, n)
	defer cut.Release()
	return m.emit(cut)
}

// Close releases what is held; further calls do nothing.
func (m *Merger) Close() {
	for i := range m.parts {
		for _, rec := range m.parts[i].records {
			rec.Release()
		}
		m.parts[i].records = nil
	}
}

// mergeOrdered merges the parts, each sorted in itself. A contact is in one part only, so its id decides between parts.
func (m *Merger) mergeOrdered() error {
	defer m.Close()
	runs := make([][]arrow.Record, len(m.parts))
	for i := range m.parts {
		runs[i] = m.parts[i].records
	}
	terms := append(OrderTerms(m.query), order.Term{Column: len(m.query.Items)})
	out := OutputOf(AnswerSchema(m.query), m.emit)
	if m.lends {
		out.Batch, out.Lends = gather.New(AnswerSchema(m.query), lentRows, MaxBatchBytes), true
	}
	return order.Merge(runs, terms, m.query.Limit, out)
}

// OrderTerms returns the terms of ORDER BY, for rows that have a column for each item.
func OrderTerms(q *plan.Query) []order.Term {
	var terms []order.Term
	for _, o := range q.Order {
		terms = order.Then(terms, order.Term{Column: o.Item, Desc: o.Desc})
	}
	return terms
}

// OutputOf returns an output that makes records of a schema of the first columns of sorted rows.
func OutputOf(s *arrow.Schema, emit func(arrow.Record) error) *order.Output {
	out := &order.Output{Batch: gather.New(s, MaxBatchRows, MaxBatchBytes), Columns: make([]int, s.NumFields()), Emit: emit}
	for k := range out.Columns {
		out.Columns[k] = k
	}
	return out
}
