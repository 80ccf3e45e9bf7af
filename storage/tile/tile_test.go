package tile

import (
	"os"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// times draws instants in a random manner: dense, spread over years, whole seconds, equal.
func (w *world) times() func() int64 {
	now := int64(1_700_000_000_000) + w.rng.Int64N(100*day)
	whole := w.rng.IntN(3) == 0
	span := []int64{1, 1000, day, 30 * day, 1000 * day, 15000 * day}[w.rng.IntN(6)]
	return func() int64 {
		ms := max(0, now-w.rng.Int64N(span))
		if whole {
			ms -= ms % 1000
		}
		return ms
	}
}

func TestModel(t *testing.T) {
	seed := testseed.Draw(t)
	worlds := uint64(testseed.Rounds(4))
	if n, err := strconv.Atoi(os.Getenv("TILE_WORLDS")); err == nil {
		worlds = uint64(n)
	}
	for i := range worlds {
		w := newWorld(t, seed+i)
		w.run(40)
		w.s.Free()
		if used, buried := w.arena.Used(); used != 0 || buried != 0 {
			t.Fatalf("seed %d: %d bytes left, %d of them buried, after Free", seed+i, used, buried)
		}
		if st := w.alloc.Stats(); st.Used != 0 {
			t.Fatalf("seed %d: %d bytes left in the allocator", seed+i, st.Used)
		}
	}
}

// pin is a pinned view beside what it must hold until its release.
type pin struct {
	epoch uint64
	view  *View
	sc    *schema.Schema
	want  frozen
}

// run does random changes and checks the store, and all pins held, after each.
func (w *world) run(steps int) {
	var pins []pin
	for range steps {
		if w.rng.IntN(4) == 0 {
			pins = append(pins, pin{w.arena.Pin(), w.s.Pin(), w.sc.Clone(), w.freeze()})
		}
		w.change()
		check(w.t, &w.s.View, w.sc, w.freeze())
		if len(pins) > 0 && w.rng.IntN(3) == 0 {
			i := w.rng.IntN(len(pins))
			check(w.t, pins[i].view, w.common(pins[i].sc), pins[i].want)
			w.arena.Release(pins[i].epoch)
			pins = append(pins[:i], pins[i+1:]...)
		}
	}
	for _, p := range pins {
		check(w.t, p.view, w.common(p.sc), p.want)
		w.arena.Release(p.epoch)
	}
}

// common returns a pinned schema without the properties that were dropped since, which answer no more.
func (w *world) common(sc *schema.Schema) *schema.Schema {
	out := sc.Clone()
	for i := range out.Events {
		e := &out.Events[i]
		now, ok := w.sc.EventByID(e.ID)
		e.Props = slices.DeleteFunc(e.Props, func(p schema.Property) bool {
			return !ok || !slices.Contains(now.Props, p)
		})
	}
	return out
}

// change does one random change.
// changeKinds has each kind of change, with how often it is drawn.
var changeKinds = []struct {
	name   string
	weight int
	apply  func(*world)
}{
	{"sweep", 4, (*world).sweep},
	{"drop a property", 1, changeOfSchema((*world).dropProperty)},
	{"add a property", 1, changeOfSchema((*world).addProperty)},
	{"replace a type", 1, changeOfSchema((*world).replaceType)},
	{"change KEEP", 1, changeOfSchema((*world).changeKeep)},
	{"maintain", 4, (*world).maintain},
	{"abort", 4, (*world).abort},
	{"settle", 12, (*world).settle},
	{"append", 32, func(w *world) { w.do(w.appendSome) }},
}

func (w *world) change() {
	var drawn []func(*world)
	for _, kind := range changeKinds {
		drawn = append(drawn, slices.Repeat([]func(*world){kind.apply}, kind.weight)...)
	}
	drawn[w.rng.IntN(len(drawn))](w)
}

func changeOfSchema(edit func(*world, *schema.EventType)) func(*world) {
	return func(w *world) { w.do(func(tx *Tx) { w.editType(tx, edit) }) }
}

// abort prepares a change and forgets it; the model stays as it was.
func (w *world) abort() {
	was, sc := w.freeze(), w.sc.Clone()
	tx := w.s.Begin()
	w.appendSome(tx)
	if w.rng.IntN(2) == 0 {
		w.changeSchema(tx)
		w.appendSome(tx)
		tx.Maintain(2_000_000_000_000, 1000)
		tx.Settle(2_000_000_000_000, testSettling, 1000)
	}
	tx.Abort()
	w.events, w.sc = was, sc
}

// sweep removes the events of random rows of a chunk, in slices with appends to other rows between.
func (w *world) sweep() {
	chunk := w.rng.IntN(3)
	var dead [chunkRows / 64]uint64
	for range 1 + w.rng.IntN(2000) {
		r := w.rng.Uint32N(chunkRows)
		dead[r>>6] |= 1 << (r & 63)
	}
	isDead := func(row uint32) bool {
		return int(row>>16) == chunk && dead[row>>6&1023]>>(row&63)&1 != 0
	}
	var at Cursor
	for left := true; left; {
		w.do(func(tx *Tx) { at, left = tx.Sweep(chunk, dead[:], at, 1+w.rng.IntN(2000)) })
		if w.rng.IntN(4) == 0 {
			e := &w.sc.Events[w.rng.IntN(len(w.sc.Events))]
			b := w.batch(e, 100, 1<<18, w.times())
			for i := range b.Rows {
				for isDead(b.Rows[i]) {
					b.Rows[i] = w.rng.Uint32N(1 << 18)
				}
			}
			w.do(func(tx *Tx) { w.append(tx, e, b) })
		}
	}
	for id, evs := range w.events {
		w.events[id] = slices.DeleteFunc(evs, func(e event) bool { return isDead(e.row) })
	}
}

func (w *world) maintain() {
	stamp := int64(1_700_000_000_000) + w.rng.Int64N(500*day)
	needed, before := w.s.NeedsMaintain(stamp), w.blocks()
	excused := w.s.indexed || len(w.s.doomed) > 0 // these are no blocks of a tile
	defer func() {
		if changed := !slices.Equal(before, w.blocks()); changed != needed && !excused {
			w.t.Fatalf("Maintain was needed: %v, and changed blocks: %v", needed, changed)
		}
	}()
	for left, rounds := true, 0; left; rounds++ {
		w.do(func(tx *Tx) { left = tx.Maintain(stamp, 1+w.rng.IntN(3000)) })
		if rounds > 100_000 {
			w.t.Fatal("Maintain comes to no end")
		}
	}
	for i := range w.sc.Events {
		if e := &w.sc.Events[i]; e.Keep > 0 {
			w.events[e.ID] = slices.DeleteFunc(w.events[e.ID], func(ev event) bool { return ev.ms <= stamp-e.Keep.Milliseconds() })
		}
	}
}

// blocks returns the blocks of all tiles.
func (w *world) blocks() (all []Block) {
	for i := range w.s.types {
		for _, tile := range w.s.types[i].tiles {
			if tile != nil {
				all = append(all, tile.blocks...)
			}
		}
	}
	return all
}

// changeSchema drops or adds a property or a type, or changes a retention.
func (w *world) dropProperty(e *schema.EventType) {
	if len(e.Props) > 0 {
		j := w.rng.IntN(len(e.Props))
		e.Props = slices.Delete(e.Props, j, j+1)
	}
}

func (w *world) addProperty(e *schema.EventType) {
	k := schema.KindBool + schema.Kind(w.rng.IntN(int(schema.KindDuration-schema.KindBool)))
	e.Props = append(e.Props, schema.Property{ID: 1000 + w.sc.NextProp, Type: schema.Type{Kind: k}})
	w.sc.NextProp++
}

func (w *world) replaceType(e *schema.EventType) {
	delete(w.events, e.ID)
	w.sc.NextEvent++
	*e = schema.EventType{ID: 100 + w.sc.NextEvent, HasID: w.rng.IntN(2) == 0, Props: e.Props}
	slices.SortFunc(w.sc.Events, func(a, b schema.EventType) int { return int(a.ID) - int(b.ID) })
}

func (w *world) changeKeep(e *schema.EventType) {
	e.Keep = time.Duration(w.rng.IntN(3)*w.rng.IntN(1000)) * 24 * time.Hour
}

func (w *world) changeSchema(tx *Tx) {
	edits := []func(*world, *schema.EventType){(*world).dropProperty, (*world).addProperty, (*world).replaceType, (*world).changeKeep}
	w.editType(tx, edits[w.rng.IntN(len(edits))])
}

func (w *world) editType(tx *Tx, edit func(*world, *schema.EventType)) {
	w.sc = w.sc.Clone()
	edit(w, &w.sc.Events[w.rng.IntN(len(w.sc.Events))])
	w.setSchema(tx)
	if w.rng.IntN(2) == 0 {
		w.appendSome(tx)
	}
}

func (w *world) appendSome(tx *Tx) {
	for range 1 + w.rng.IntN(3) {
		e := &w.sc.Events[w.rng.IntN(len(w.sc.Events))]
		rows := []uint32{1, 10, 1000, 3 << 16}[w.rng.IntN(4)]
		n := []int{0, 1, 2, 63, 64, 65, 300, 1000}[w.rng.IntN(8)]
		w.append(tx, e, w.batch(e, n, rows, w.times()))
	}
}
