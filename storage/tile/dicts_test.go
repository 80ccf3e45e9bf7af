package tile

import (
	"bytes"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
	"github.com/musterdb/muster/storage/testseed"
	"github.com/musterdb/muster/storage/testtext"
)

const (
	propKey  = schema.FirstPropID
	propTags = schema.FirstPropID + 1
	firstDay = 19_000 * day
)

var textType = schema.Type{Kind: schema.KindText}

// newTextWorld has three types, each with the TEXT property "key" and the SET property "tags".
func newTextWorld(t *testing.T, seed uint64) *world {
	w := newWorld(t, seed)
	w.sc.Events = nil
	for id := range schema.EventID(3) {
		w.sc.Events = append(w.sc.Events, schema.EventType{ID: 10 + id, Props: []schema.Property{
			{ID: propKey, Name: "key", Type: textType}, {ID: propTags, Name: "tags", Type: schema.Type{Kind: schema.KindSet}},
		}})
	}
	w.do(w.setSchema)
	return w
}

// keyed makes events of one day whose keys are text(i); a tenth of them is null, and a tenth also has the key as a tag.
func (w *world) keyed(e *schema.EventType, n int, on int64, text func(i int) string) *Batch {
	b := &Batch{Event: e.ID}
	keys := change.Column{ID: uint32(e.Props[0].ID), Type: textType}
	tags := change.Column{ID: uint32(propTags), Type: e.Props[1].Type, SetOff: []uint32{0}}
	for i := range n {
		b.Rows = append(b.Rows, w.rng.Uint32N(50)+w.rng.Uint32N(2)<<16)
		b.Times = append(b.Times, on+w.rng.Int64N(day))
		key := text(i)
		keys.Texts.AppendString(key)
		keys.Ops = append(keys.Ops, change.OpSet)
		switch w.rng.IntN(10) {
		case 0:
			keys.Ops[i] = change.OpNull
		case 1:
			tags.Texts.AppendString(key[:min(len(key), 100)])
		}
		tags.SetOff = append(tags.SetOff, uint32(tags.Texts.Len()))
	}
	b.Props = []change.Column{keys, tags}
	return b
}

func (w *world) appendKeyed(e *schema.EventType, n int, on int64, text func(i int) string) {
	w.do(func(tx *Tx) { w.append(tx, e, w.keyed(e, n, on, text)) })
	w.share()
}

// share does what the owner of a shard does after each change.
func (w *world) share() {
	if w.s.NeedsSharing() {
		w.do((*Tx).Share)
	}
}

func (w *world) keys(e int) *column.Dict {
	return w.s.Texts(w.sc.Events[e].ID, w.sc.Events[e].Props[0].ID)
}

// expire removes the events that are older than their KEEP.
func (w *world) expire(stamp int64) {
	for left := true; left; {
		w.do(func(tx *Tx) { left = tx.Maintain(stamp, 3000) })
		w.share()
	}
	for _, e := range w.sc.Events {
		w.events[e.ID] = slices.DeleteFunc(w.events[e.ID], func(ev event) bool { return e.Keep > 0 && ev.ms <= stamp-e.Keep.Milliseconds() })
	}
}

// erase removes the events of a row, and what is left of them.
func (w *world) erase(row uint32) {
	dead := make([]uint64, chunkRows/64)
	dead[row&0xffff>>6] = 1 << (row & 63)
	w.do(func(tx *Tx) { tx.Sweep(int(row>>16), dead, Cursor{}, 1<<30) })
	w.do((*Tx).Forget)
	w.share()
	for id, evs := range w.events {
		w.events[id] = slices.DeleteFunc(evs, func(e event) bool { return e.row == row })
	}
}

// checkOnlyUsed holds that the dictionaries of keys have the texts of their events and no others.
func (w *world) checkOnlyUsed() {
	w.t.Helper()
	want := map[*column.Dict]map[string]bool{}
	for i, e := range w.sc.Events {
		if want[w.keys(i)] == nil {
			want[w.keys(i)] = map[string]bool{}
		}
		for _, ev := range w.events[e.ID] {
			want[w.keys(i)][ev.props[e.Props[0].ID]] = true
		}
	}
	for d, texts := range want {
		for code := range uint32(d.Len()) {
			if text := d.Text(code); text != "" && !texts["="+text] {
				w.t.Fatalf("code %d is still %.100q, which no event has", code, text)
			}
		}
	}
}

func (w *world) free() {
	w.t.Helper()
	w.s.Free()
	if used, _ := w.arena.Used(); used != 0 {
		w.t.Fatalf("%d bytes are left after Free", used)
	}
}

// TestTextModel changes events with many texts of all shapes at random, and goes through images.
func TestTextModel(t *testing.T) {
	w := newTextWorld(t, testseed.Draw(t))
	w.sc.Events[0].Keep = 4 * 24 * time.Hour
	w.do(w.setSchema)
	shapes := slices.Concat(testtext.Shapes, testtext.Binary)
	for step := range int64(12) {
		held := pin{w.arena.Pin(), w.s.Pin(), w.sc.Clone(), w.freeze()}
		heldImage := image(t, held.view)
		today := firstDay + step*day
		shape, spread := shapes[w.rng.IntN(len(shapes))], []int{100, 5000, 1 << 30}[w.rng.IntN(3)]
		text := func(int) string { return shape.Text(w.rng.IntN(spread)) }
		w.appendKeyed(&w.sc.Events[w.rng.IntN(3)], []int{200, 3000}[w.rng.IntN(2)], today, text)
		w.changeTexts(today, text)
		check(t, held.view, held.sc, held.want)
		if !bytes.Equal(heldImage, image(t, held.view)) {
			t.Fatalf("step %d: the image of a pin has changed", step)
		}
		w.arena.Release(held.epoch)

		if old := w; step%2 == 1 {
			w = old.restored()
			w.do(w.setSchema)
			old.free()
		}
	}
	check(t, &w.s.View, w.sc, w.freeze())
	w.free()
}

// changeTexts does one of the things that free texts.
func (w *world) changeTexts(today int64, text func(int) string) {
	i := w.rng.IntN(3)
	switch w.rng.IntN(6) {
	case 0, 1:
		w.expire(today)
	case 2:
		w.erase(w.rng.Uint32N(50))
		w.checkOnlyUsed()
	case 3: // a property is replaced by a new one of its name
		w.sc = w.sc.Clone()
		w.sc.NextProp++
		w.sc.Events[i].Props[0].ID = 1000 + w.sc.NextProp
		w.do(w.setSchema)
	case 4: // sweeps that are aborted
		was, sc := w.freeze(), w.sc
		tx := w.s.Begin()
		w.append(tx, &w.sc.Events[i], w.keyed(&w.sc.Events[i], 300, today, text))
		tx.Maintain(today+2*day, 1<<30)
		w.sc = w.sc.Clone()
		w.sc.Events = slices.Delete(w.sc.Events, i, i+1)
		w.setSchema(tx)
		tx.Abort()
		w.events, w.sc = was, sc
	}
}

func from(first int, shape string) func(int) string {
	return func(i int) string { return testtext.Named(shape).Text(first + i) }
}

func TestPropertiesOfOneNameShare(t *testing.T) {
	w := newTextWorld(t, 1)
	w.appendKeyed(&w.sc.Events[0], 7000, firstDay, from(0, "uuid"))
	w.appendKeyed(&w.sc.Events[1], 200, firstDay, from(0, "uuid"))
	w.appendKeyed(&w.sc.Events[2], 200, firstDay, from(0, "url"))
	if w.keys(1) == w.keys(0) {
		t.Error("a property with few texts has lost its own dictionary")
	}
	w.appendKeyed(&w.sc.Events[1], 200, firstDay, from(200, "uuid"))
	for name, w := range map[string]*world{"": w, "an image": w.restored()} {
		if w.keys(1) != w.keys(0) || w.keys(2) == w.keys(0) || w.keys(0).Len() > 7000 {
			t.Errorf("after %q the dictionaries have %d, %d and %d texts", name, w.keys(0).Len(), w.keys(1).Len(), w.keys(2).Len())
		}
		check(t, &w.s.View, w.sc, w.freeze())
	}

	// The types divide the shared bytes, and a type that is dropped takes its texts along.
	sum := int64(0)
	for _, size := range w.s.BytesByType() {
		sum += size
	}
	if used, _ := w.arena.Used(); sum < used || sum > used+used/10 {
		t.Errorf("the types have %d bytes, and the arena %d", sum, used)
	}
	w.sc = w.sc.Clone()
	w.sc.Events = w.sc.Events[1:]
	w.do(w.setSchema)
	w.checkOnlyUsed()
	check(t, &w.s.View, w.sc, w.freeze())
	w.free()
}

func TestEmptyTypeSharesBeforeItsFirstEvents(t *testing.T) {
	w := newTextWorld(t, 1)
	w.appendKeyed(&w.sc.Events[0], 400, firstDay, from(0, "uuid"))
	for different, typ := range map[int]int{maxOwnTexts + 1: 1, maxOwnTexts: 2} {
		e := &w.sc.Events[typ]
		w.do(func(tx *Tx) {
			w.append(tx, e, w.keyed(e, 1000, firstDay, func(i int) string { return fmt.Sprint(i % different) }))
		})
		if shares := w.keys(typ) == w.keys(0); shares != (different > maxOwnTexts) || w.s.NeedsSharing() {
			t.Errorf("with %d texts, the type shares: %t, or is yet to: %t", different, shares, w.s.NeedsSharing())
		}
	}
	check(t, &w.s.View, w.sc, w.freeze())
	w.free()
}

func TestLargeTypeKeepsItsDictionary(t *testing.T) {
	w := newTextWorld(t, 1)
	w.appendKeyed(&w.sc.Events[0], 400, firstDay, from(0, "uuid"))
	e := &w.sc.Events[1]
	w.appendKeyed(e, 1, firstDay, func(int) string { return "0" })
	w.do(func(tx *Tx) {
		w.append(tx, e, w.keyed(e, 1000, firstDay, func(i int) string { return fmt.Sprint(i % 400) }))
	})
	w.do(func(tx *Tx) { tx.shareType(e.ID, 999) })
	if w.keys(1) == w.keys(0) {
		t.Error("more events were moved than the bound allows")
	}
}

// TestRetentionFreesTexts: with new ids each day and KEEP, memory and codes level off.
func TestRetentionFreesTexts(t *testing.T) {
	w := newTextWorld(t, 1)
	w.sc.Events[0].Keep = 3 * 24 * time.Hour
	w.do(w.setSchema)
	var sizes []int64
	for i := range 20 {
		w.appendKeyed(&w.sc.Events[0], 2500, firstDay+int64(i)*day, from(2500*i, "uuid"))
		w.expire(firstDay + int64(i)*day)
		sizes = append(sizes, w.keys(0).Bytes())
	}
	if early, late := slices.Max(sizes[3:7]), slices.Max(sizes[12:]); late > early+early/8 {
		t.Errorf("the dictionary has %d bytes, day by day", sizes)
	}
	if codes := w.keys(0).Len(); codes > 30_000 {
		t.Errorf("the dictionary has %d codes for %d texts", codes, w.keys(0).Held())
	}
	check(t, &w.s.View, w.sc, w.freeze())

	// Too few removals for a sweep are remembered by an image.
	w.expire(firstDay + 19*day + day/20)
	twin := w.restored()
	if len(w.s.released) == 0 || twin.s.released[twin.keys(0)] != w.s.released[w.keys(0)] {
		t.Errorf("removed events: %v, and after an image %v", w.s.released, twin.s.released)
	}
	w.expire(firstDay + 100*day)
	if size := w.keys(0).Bytes(); size > 64<<10 {
		t.Errorf("without events the dictionary has %d bytes", size)
	}
	w.free()
}

// TestDictionarySections changes the sections of shared dictionaries under checksums that fit.
func TestDictionarySections(t *testing.T) {
	w := newTextWorld(t, testseed.Draw(t))
	for i := range 2 {
		w.appendKeyed(&w.sc.Events[i], 320, firstDay, from(0, "octal"))
	}
	good := sections(image(t, &w.s.View))
	var starts []int
	for at := 0; at < len(good); at += 3 + int(good[at+1]) + int(good[at+2])<<8 {
		starts = append(starts, at)
	}
	for range 150 {
		bad := slices.Clone(good)
		bad[starts[w.rng.IntN(len(starts))]+w.rng.IntN(11)] = byte(w.rng.IntN(14))
		alloc := slab.New()
		s, err := Read(bytes.NewReader(resealTypes(bad, 3)), slab.NewArena(alloc))
		if err == nil {
			image(t, &s.View)
			tx := s.Begin()
			tx.Forget()
			tx.Commit()
			s.Free()
		}
		if used := alloc.Stats().Used; used != 0 {
			t.Fatalf("%d bytes left", used)
		}
	}
}
