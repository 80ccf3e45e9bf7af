package eval

import (
	"errors"

	"github.com/musterdb/muster/engine/exec/eventindex"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// errNeedsIndex says that the bundles of a chunk cannot be tallied, and must be sorted.
var errNeedsIndex = errors.New("the bundles need an index")

// canTally says whether an eventindex.Tally has all that the expression needs.
func (m *summary) canTally() bool {
	for _, t := range m.totals {
		var of schema.Type
		if t.column >= 0 {
			of = m.columns[t.column].typ
		}
		if !eventindex.CanTally(t.Agg, of) {
			return false
		}
	}
	return m.scalar == nil || m.expr != nil
}

// leadingByTally sets the bit of the first event of each bundle of which the expression is true, among the events that x has chosen.
func (m *summary) leadingByTally(w *Worker, x *chunkIndex, chunk int, leading []uint64) error {
	events := kernel.Count(x.taken)
	bytes := eventindex.TallyBytes(events, len(m.totals))
	if !m.canTally() || !w.hasRoomFor(bytes) {
		return errNeedsIndex
	}
	x.entries = bytes
	if err := x.account(w); err != nil {
		return err
	}
	aggregates := make([]*plan.Agg, len(m.totals))
	for k, total := range m.totals {
		aggregates[k] = total.Agg
	}
	t := eventindex.NewTally(events, aggregates)
	defer t.Close()
	x.keys[0].KeptIn(&t.Keys)
	defer func() { x.keys = codersOf(m.keys) }() // for an index, which begins anew

	s := w.source()
	defer w.endSource()
	for i, b := range x.blocks {
		*s = x.sourceAt(chunk, i)
		if err := m.tallyBlock(w, x, t, s, b); err != nil {
			return err
		}
	}
	for from := 0; from < t.Len(); from += bundleBatch {
		if err := m.markLeading(w, talliedBundles{x, t, chunk, from, min(from+bundleBatch, t.Len())}, leading); err != nil {
			return err
		}
	}
	return nil
}

func (m *summary) tallyBlock(w *Worker, x *chunkIndex, t *eventindex.Tally, s *Source, b numberedBlock) error {
	defer w.Release(w.Mark())
	keys, err := x.readKeys(w, s, x.takenOf(b), m.keys)
	if err != nil {
		return err
	}
	batch := w.batchOf(b, keys)
	if !t.Add(&batch) {
		return errNeedsIndex
	}
	x.read = x.read[:0]
	for k, column := range m.columns {
		values, err := column.read(w, s, keys.valid, x.columns[k])
		if err != nil {
			return err
		}
		x.read = append(x.read, values)
	}
	for k, total := range m.totals {
		values := words{valid: keys.valid}
		if total.column >= 0 {
			values = x.read[total.column]
		}
		if !t.AddValues(k, batch.Events, values.of, values.valid) {
			return errNeedsIndex
		}
	}
	if err := w.Err(); err != nil {
		return err
	}
	return x.account(w)
}

// talliedBundles are the bundles of a tally from one number up to another.
type talliedBundles struct {
	index           *chunkIndex
	tally           *eventindex.Tally
	chunk, from, to int
}

func (m *summary) markLeading(w *Worker, b talliedBundles, leading []uint64) error {
	defer w.Release(w.Mark())
	holding := w.Words(b.to - b.from)
	kernel.Fill(holding, b.to-b.from)
	if m.scalar != nil {
		v := m.values(w, b.chunk, b.tally.Contacts[b.from:b.to], b)
		if v == nil {
			return errNeedsIndex
		}
		holding = w.trueOf(v, holding)
	}
	for i := range scan.RowsOf(holding) {
		number := b.tally.FirstRefs[b.from+i]
		leading[number>>6] |= 1 << (number & 63)
	}
	return w.Err()
}

func (b talliedBundles) keyVector(w *Worker, all []uint64) *vector.Vector {
	keys := append(vector.Buffer[int64](&w.Scratch, b.to-b.from)[:0], b.tally.Keys[b.from:b.to]...)
	return b.index.keys[0].Vector(&w.Scratch, keys, all)
}

func (b talliedBundles) totalVector(w *Worker, k int, t bundleTotal) *vector.Vector {
	out := b.tally.Results(&w.Scratch, k, b.from, b.to)
	return out.Vector(&w.Scratch, b.index.coderOf(t))
}
