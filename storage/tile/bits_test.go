package tile

import (
	"bytes"
	"testing"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
	"github.com/musterdb/muster/storage/testseed"
)

func TestLargeBlockTakesNullsAndBooleansInPlace(t *testing.T) {
	w := newWorld(t, testseed.Draw(t))
	flag := schema.Property{ID: 16, Type: schema.Type{Kind: schema.KindBool}}
	w.sc.Events = []schema.EventType{{ID: 1, Props: []schema.Property{flag}}}
	w.do(w.setSchema)
	event := &w.sc.Events[0]
	batch := func(n int) *Batch {
		b := &Batch{Event: event.ID, Props: []change.Column{{ID: uint32(flag.ID), Type: flag.Type}}}
		for i := range n {
			b.Rows = append(b.Rows, uint32(i))
			b.Times = append(b.Times, 1_700_000_000_000)
			b.Props[0].Ints = append(b.Props[0].Ints, int64(1-i%2))
			b.Props[0].Ops = append(b.Props[0].Ops, []change.Op{change.OpSet, change.OpNull}[i%2])
		}
		return b
	}
	add := func(n int) { w.do(func(tx *Tx) { w.append(tx, event, batch(n)) }) }
	image := func(v *View) []byte {
		var b bytes.Buffer
		if err := section.WriteParts(&b, v.ImageParts()); err != nil {
			t.Fatal(err)
		}
		return b.Bytes()
	}
	add(splitShortAt + 1)
	add(1)
	epoch := w.arena.Pin()
	defer w.arena.Release(epoch)
	pinned, want := w.s.Pin(), w.freeze()
	before := image(pinned)

	aborted := w.s.Begin()
	if _, err := aborted.Append(batch(9)); err != nil {
		t.Fatal(err)
	}
	aborted.Abort()
	copies := 0
	for range 200 {
		was := w.s.Tile(event.ID, 0).blocks[0].h.mem
		add(1)
		if w.s.Tile(event.ID, 0).blocks[0].h.mem != was {
			copies++
		}
	}
	if copies > 1 {
		t.Errorf("200 events have copied their block %d times", copies)
	}
	if !bytes.Equal(image(pinned), before) {
		t.Error("the image of a pin has bits of later events")
	}
	check(t, pinned, w.sc, want)
	check(t, &w.s.View, w.sc, w.freeze())
}
