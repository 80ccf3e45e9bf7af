package eval

import (
	"errors"

	"github.com/musterdb/muster/engine/exec/eventindex"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// errNeedsSort means that the groups of a chunk cannot be aggregated in one pass.
var errNeedsSort = errors.New("the bundles need an index")

// canAggregateDirectly reports whether an eventindex.DirectGroups supports all that the expression needs.
func (m *summary) canAggregateDirectly() bool {
	for _, t := range m.aggregates {
		var of schema.Type
		if t.column >= 0 {
			of = m.columns[t.column].typ
		}
		if !eventindex.CanAggregateDirectly(t.Agg, of) {
			return false
		}
	}
	return m.scalar == nil || m.expr != nil
}

// leadingDirectly sets the bit of the first event of each passing group. It aggregates the selected events in one pass
// without sorting, or returns errNeedsSort.
func (m *summary) leadingDirectly(w *Worker, x *chunkIndex, chunk int, leading []uint64) error {
	events := kernel.Count(x.taken)
	bytes := eventindex.DirectGroupsBytes(events, len(m.aggregates))
	if !m.canAggregateDirectly() || !w.hasRoomFor(bytes) || !fastpath.On(fastpath.DirectPer) {
		return errNeedsSort
	}
	x.entryBytes = bytes
	if err := x.chargeMemory(w); err != nil {
		return err
	}
	aggregates := make([]*plan.Agg, len(m.aggregates))
	for k, total := range m.aggregates {
		aggregates[k] = total.Agg
	}
	t := eventindex.NewDirectGroups(events, aggregates)
	defer t.Close()
	x.keys[0].KeptIn(&t.Keys)
	defer func() { x.keys = codersOf(m.keys) }() // the sorting fallback needs fresh coders

	s := w.pushSource()
	defer w.popSource()
	for i, b := range x.blocks {
		*s = x.sourceAt(chunk, i)
		if err := m.aggregateBlock(w, x, t, s, b); err != nil {
			return err
		}
	}
	for from := 0; from < t.Len(); from += groupBatchEvents {
		if err := m.markLeading(w, directBatch{x, t, chunk, from, min(from+groupBatchEvents, t.Len())}, leading); err != nil {
			return err
		}
	}
	return nil
}

func (m *summary) aggregateBlock(w *Worker, x *chunkIndex, t *eventindex.DirectGroups, s *Source, b numberedBlock) error {
	defer w.Release(w.Mark())
	keys, err := x.readKeys(w, s, x.takenOf(b), m.keys)
	if err != nil {
		return err
	}
	batch := w.batchOf(b, keys)
	if !t.Add(&batch) {
		return errNeedsSort
	}
	x.read = x.read[:0]
	for k, column := range m.columns {
		values, err := column.read(w, s, keys.valid, x.columns[k])
		if err != nil {
			return err
		}
		x.read = append(x.read, values)
	}
	for k, total := range m.aggregates {
		values := wordColumn{valid: keys.valid}
		if total.column >= 0 {
			values = x.read[total.column]
		}
		if !t.AddValues(k, batch.Events, values.values, values.valid) {
			return errNeedsSort
		}
	}
	if err := w.Err(); err != nil {
		return err
	}
	return x.chargeMemory(w)
}

// directBatch is the groups [from, to) of an eventindex.DirectGroups.
type directBatch struct {
	index           *chunkIndex
	groups          *eventindex.DirectGroups
	chunk, from, to int
}

func (m *summary) markLeading(w *Worker, b directBatch, leading []uint64) error {
	defer w.Release(w.Mark())
	passing := w.Words(b.to - b.from)
	kernel.Fill(passing, b.to-b.from)
	if m.scalar != nil {
		v := m.values(w, b.chunk, b.groups.Contacts[b.from:b.to], b)
		if v == nil {
			return errNeedsSort
		}
		passing = w.trueOf(v, passing)
	}
	for i := range scan.RowsOf(passing) {
		number := b.groups.FirstRefs[b.from+i]
		leading[number>>6] |= 1 << (number & 63)
	}
	return w.Err()
}

func (b directBatch) keyVector(w *Worker, all []uint64) *vector.Vector {
	keys := append(vector.Buffer[int64](&w.Scratch, b.to-b.from)[:0], b.groups.Keys[b.from:b.to]...)
	return b.index.keys[0].Vector(&w.Scratch, keys, all)
}

func (b directBatch) aggregateVector(w *Worker, k int, t groupAggregate) *vector.Vector {
	out := b.groups.Results(&w.Scratch, k, b.from, b.to)
	return out.Vector(&w.Scratch, b.index.coderOf(t))
}
