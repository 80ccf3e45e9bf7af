package tile

import (
	"bytes"
	"math"
	"slices"
	"strconv"
	"testing"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// shuffledHistory has events with ids and many ties, which arrive in no order.
func shuffledHistory(t *testing.T, seed uint64) (*world, *Batch) {
	w := newWorld(t, seed)
	e := &w.sc.Events[slices.IndexFunc(w.sc.Events, func(e schema.EventType) bool { return e.HasID })]
	b := orderLines(e, 3000)
	w.rng.Shuffle(len(b.Times), func(i, k int) { b.Times[i], b.Times[k] = b.Times[k], b.Times[i] })
	b.Props = nil
	for i := range b.Rows {
		b.IDs = append(b.IDs, uint64(i+1))
	}
	w.do(func(tx *Tx) { w.append(tx, e, b) })
	return w, b
}

func TestSettleSortsBlocks(t *testing.T) {
	for _, packFrom := range []uint16{1, math.MaxUint16} {
		w, b := shuffledHistory(t, testseed.Draw(t))
		e, _ := w.sc.EventByID(b.Event)
		repeat := func(tx *Tx) { w.append(tx, e, b) }
		w.do(repeat) // the writer now knows the places of the ids
		sums := hashes(&w.s.View)
		w.settleBy(historyEnd+1000*day, change.Settling{PackFrom: packFrom})
		if slices.ContainsFunc(w.blocks(), func(b Block) bool { return !b.InTimeOrder() && b.Len() >= sortFrom }) {
			t.Error("a settled block is not in order")
		}
		w.do(repeat)
		check(t, &w.s.View, w.sc, w.freeze())
		if !slices.Equal(sums, hashes(&w.s.View)) {
			t.Error("the hashes have changed")
		}
	}
}

// TestOrderDoesNotChangeLayout settles a replica with sorted blocks beside one whose blocks an older program has packed.
func TestOrderDoesNotChangeLayout(t *testing.T) {
	const stamp = historyEnd + 1000*day
	seed := testseed.Draw(t)
	older, _ := shuffledHistory(t, seed)
	newer, _ := shuffledHistory(t, seed)
	for _, b := range older.blocks() {
		b.h.flags |= flagPacked
	}
	newer.settleBy(stamp, change.Settling{PackFrom: 1})
	for _, w := range []*world{older, newer} { // work that must not wait for the sorting before it
		w.blocks()[len(w.blocks())-1].h.flags &^= flagPacked
	}
	alike := func(a, b Block) bool {
		return a.Start() == b.Start() && a.End() == b.End() && a.h.flags&storedFlags == b.h.flags&storedFlags
	}
	for older.s.NeedsSettle(stamp, testSettling) {
		for _, w := range []*world{older, newer} {
			w.do(func(tx *Tx) { tx.Settle(stamp, testSettling, 100) })
		}
		if !slices.EqualFunc(older.blocks(), newer.blocks(), alike) {
			t.Fatal("the replicas have different blocks")
		}
	}
	check(t, &older.s.View, older.sc, older.freeze())
}

func TestLeastCodesAreDerived(t *testing.T) {
	w := newWorld(t, testseed.Draw(t))
	e := &w.sc.Events[0]
	prop := schema.FirstPropID + schema.PropID(schema.KindText)
	b := orderLines(e, 2000)
	b.Props[0] = change.Column{ID: uint32(prop), Type: schema.Type{Kind: schema.KindText}}
	for i := range b.Rows {
		b.Props[0].Texts.AppendString(strconv.Itoa(i))
	}
	w.do(func(tx *Tx) { w.append(tx, e, b) })
	restored := w.restored()
	known := image(t, &restored.s.View)
	for _, b := range restored.blocks() {
		if lo, _, _ := b.PropBounds(prop); lo != int64(b.Prop(prop).Code(0)) {
			t.Errorf("the least code is %d, want %d", lo, b.Prop(prop).Code(0))
		}
		b.h.vectorOf(prop).min = 0
	}
	if !bytes.Equal(known, image(t, &restored.s.View)) {
		t.Error("an image has least codes, which an older program would not keep right")
	}
}
