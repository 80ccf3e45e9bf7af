package eval

import (
	"errors"

	"github.com/musterdb/muster/engine/exec/eventindex"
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
			of = m.columns[t.column].typ.Type
		}
		if !eventindex.CanAggregateDirectly(t.Agg, of) {
			return false
		}
	}
	return m.scalar == nil || m.expr != nil
}

// eachDirectly is each without sorting the events. It returns errNeedsSort if that is not possible.
func (m *summary) eachDirectly(w *Worker, x *chunkIndex, chunk int, f func(*groupBatch) error) error {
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

	s := w.pushSource()
	defer w.popSource()
	for i, b := range x.blocks {
		*s = x.sourceAt(chunk, i)
		if err := m.aggregateBlock(w, x, t, s, b); err != nil {
			return err
		}
	}
	t.Finish(w.view.ChunkLen(chunk), m.minEvents)
	if m.fields.ByContact {
		t.SortByContact(w.view.ChunkLen(chunk))
	}
	return m.inBatches(w, &groupBatch{chunkIndex: x, chunk: chunk, direct: t}, t.Contacts, t.Keys, f)
}

func (m *summary) aggregateBlock(w *Worker, x *chunkIndex, t *eventindex.DirectGroups, s *Source, b numberedBlock) error {
	defer w.Release(w.Mark())
	keys, err := x.readKeys(w, s, x.takenOf(b), m.keys)
	if err != nil {
		return err
	}
	batch := w.batchOf(b, keys, m.fields.Times)
	t.Add(&batch)
	x.read = x.read[:0]
	for k, column := range m.columns {
		values, err := column.read(w, s, keys.valid, x.columns[k])
		if err != nil {
			return err
		}
		x.read = append(x.read, values)
	}
	for k, total := range m.aggregates {
		if total.column < 0 {
			continue
		}
		if values := x.read[total.column]; !t.AddValues(k, &batch, values.values, values.valid) {
			return errNeedsSort
		}
	}
	if err := w.Err(); err != nil {
		return err
	}
	return x.chargeMemory(w)
}
