package tile

import (
	"slices"
	"testing"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// settle merges and packs blocks within random limits, in slices.
func (w *world) settle() {
	stamp := int64(1_700_000_000_000) + w.rng.Int64N(500*day)
	w.settleBy(stamp, change.Settling{MergeBelow: 1000 << w.rng.IntN(4), MaxSpanLog2: uint8(20 + w.rng.IntN(8)), PackFrom: 1 << w.rng.IntN(7)})
}

func (w *world) settleBy(stamp int64, how change.Settling) {
	needed, before := w.s.NeedsSettle(stamp, how), w.blocks()
	for left := true; left; {
		w.do(func(tx *Tx) { left = tx.Settle(stamp, how, 1+w.rng.IntN(3000)) })
	}
	if changed := !slices.Equal(before, w.blocks()); changed != needed || w.s.NeedsSettle(stamp, how) {
		w.t.Fatalf("Settle was needed: %v, changed blocks: %v, and is still needed: %v", needed, changed, w.s.NeedsSettle(stamp, how))
	}
}

const historyEnd = int64(1_700_000_000_000)

var testSettling = change.Settling{MergeBelow: 8192, MaxSpanLog2: 22, PackFrom: 1}

// orderLines makes n events of the 200 days before historyEnd, in orders of ten.
func orderLines(e *schema.EventType, n int) *Batch {
	order := change.Column{ID: uint32(schema.FirstPropID) + uint32(schema.KindInt), Type: schema.Type{Kind: schema.KindInt}}
	b := &Batch{Event: e.ID}
	for i := range int64(n) {
		b.Rows = append(b.Rows, uint32(i/10%50))
		b.Times = append(b.Times, historyEnd-200*day+i/10*2000*day/int64(n)+1)
		order.Ints = append(order.Ints, i/10<<40)
	}
	b.Props = []change.Column{order}
	return b
}

func TestSettledHistory(t *testing.T) {
	w := newWorld(t, testseed.Draw(t))
	e := &w.sc.Events[0]
	w.do(func(tx *Tx) { w.append(tx, e, orderLines(e, 10_000)) })
	blocks, size, sums := len(w.blocks()), w.s.Bytes(e.ID), hashes(&w.s.View)
	w.settleBy(historyEnd+1000*day, testSettling)
	if 3*len(w.blocks()) > 2*blocks || 3*w.s.Bytes(e.ID) > 2*size || !slices.Equal(sums, hashes(&w.s.View)) {
		t.Fatalf("%d blocks of %d bytes became %d of %d, or their hashes changed", blocks, size, len(w.blocks()), w.s.Bytes(e.ID))
	}
	for _, b := range w.blocks() {
		if b.h.has(flagMerged) && b.End()-b.Start() > historyEnd-b.End() {
			t.Errorf("a block is wider than it is old: %+v", b.h)
		}
		if about := w.s.Tile(e.ID, 0).About(b.MinTime(), b.MaxTime()); about != b.Len() {
			t.Errorf("a block of %d events is estimated at %d", b.Len(), about)
		}
	}

	// Late events copy only their block, also after a restart, until it is too large.
	w = w.restored()
	before := w.blocks()
	late := func() int64 { return before[1].Start() + w.rng.Int64N(before[1].End()-before[1].Start()) }
	for range 2 {
		w.do(func(tx *Tx) { w.append(tx, e, w.batch(e, 5, 100, late)) })
	}
	if before[1].Len() < splitAt || !slices.Equal(before[2:], w.blocks()[2:]) {
		t.Fatalf("late events in a block of %d changed other blocks", before[1].Len())
	}
	w.sweep()
	w.settleBy(historyEnd, testSettling)
	check(t, &w.s.View, w.sc, w.freeze())
	w.do(func(tx *Tx) { w.append(tx, e, w.batch(e, splitMergedAt, 100, late)) })
	if len(w.blocks()) <= len(before) {
		t.Fatal("a merged block grows without limit")
	}
}

func TestRemovalLeavesBlocksPacked(t *testing.T) {
	w := newWorld(t, testseed.Draw(t))
	e := &w.sc.Events[0]
	w.do(func(tx *Tx) { w.append(tx, e, orderLines(e, 10_000)) })
	w.settleBy(historyEnd+1000*day, testSettling)
	dead := make([]uint64, chunkRows/64)
	dead[0] = 1
	w.do(func(tx *Tx) { tx.Sweep(0, dead, Cursor{}, 1<<30) })
	if slices.ContainsFunc(w.blocks(), func(b Block) bool { return !b.h.has(flagPacked) }) {
		t.Error("a removal has unpacked a block")
	}
}
