package tile

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/musterdb/muster/storage/slab"
	"github.com/musterdb/muster/storage/testseed"
)

// idWorld is a store of one type with an ID beside a map of what it holds.
type idWorld struct {
	t     *testing.T
	rng   *rand.Rand
	s     *Store
	arena *slab.Arena
	held  map[idKey]int64 // times by row and id
	sent  []*Batch
	rows  uint32
	ids   uint64
	now   int64
}

type idKey struct {
	row uint32
	id  uint64
}

func newIDWorld(t *testing.T, seed uint64) *idWorld {
	w := &idWorld{t: t, rng: rand.New(rand.NewPCG(seed, 3)), arena: slab.NewArena(slab.New()), held: map[idKey]int64{}, now: 1_700_000_000_000}
	w.s = New(w.arena)
	w.rows = []uint32{20, 2000, 70_000}[w.rng.IntN(3)]
	w.ids = []uint64{5, 100, 1 << 40}[w.rng.IntN(3)]
	tx := w.s.Begin()
	sc := benchSchema(true)
	sc.Events[0].Keep = 400 * 24 * 3600 * 1e9
	if err := tx.SetSchema(sc); err != nil {
		t.Fatal(err)
	}
	tx.Commit()
	return w
}

// batch makes events, or sends a batch again as it was or with other times.
func (w *idWorld) batch() *Batch {
	if len(w.sent) > 0 && w.rng.IntN(3) == 0 {
		old := w.sent[w.rng.IntN(len(w.sent))]
		b := &Batch{Event: 1, Rows: old.Rows, Times: slices.Clone(old.Times), IDs: old.IDs}
		for i := range b.Times {
			if w.rng.IntN(4) == 0 {
				b.Times[i] = w.time()
			}
		}
		return b
	}
	b := &Batch{Event: 1}
	for range 1 + w.rng.IntN([]int{2, 100, 5000}[w.rng.IntN(3)]) {
		b.Rows, b.IDs, b.Times = append(b.Rows, w.rng.Uint32N(w.rows)), append(b.IDs, 1+w.rng.Uint64N(w.ids)), append(b.Times, w.time())
	}
	w.sent = append(w.sent, b)
	return b
}

// time draws one of today, or a late or early one.
func (w *idWorld) time() int64 {
	return w.now - w.rng.Int64N([]int64{1000, day, 390 * day}[w.rng.IntN(3)])
}

// append adds a batch in a change, which may be given up, and compares what was dropped.
func (w *idWorld) append(tx *Tx, keep bool) {
	b, want, held := w.batch(), 0, w.held
	if !keep {
		held = map[idKey]int64{}
		for k, ms := range w.held {
			held[k] = ms
		}
	}
	for i := range b.Rows {
		k := idKey{b.Rows[i], b.IDs[i]}
		if _, twice := held[k]; twice {
			want++
			continue
		}
		held[k] = b.Times[i]
	}
	if got, err := tx.Append(b); err != nil || got != want {
		w.t.Fatalf("%d of %d events dropped, want %d: %v", got, len(b.Rows), want, err)
	}
}

// sweep deletes contacts of the first chunk, whose rows others get.
func (w *idWorld) sweep(tx *Tx, keep bool) {
	dead := make([]uint64, chunkRows/64)
	for i := range dead {
		dead[i] = w.rng.Uint64() & w.rng.Uint64()
	}
	if _, left := tx.Sweep(0, dead, Cursor{}, 1<<30); left {
		w.t.Fatal("the sweep is not done")
	}
	for k := range w.held {
		if keep && k.row < chunkRows && dead[k.row/64]>>(k.row%64)&1 != 0 {
			delete(w.held, k)
		}
	}
}

func (w *idWorld) expire() {
	w.now += w.rng.Int64N(60 * day)
	tx := w.s.Begin()
	tx.Maintain(w.now, 1<<30)
	tx.Commit()
	for k, ms := range w.held {
		if ms <= w.now-400*day {
			delete(w.held, k)
		}
	}
}

// restore goes on with the store that the image holds.
func (w *idWorld) restore() {
	s, err := Read(bytes.NewReader(image(w.t, &w.s.View)), w.arena)
	if err != nil {
		w.t.Fatal(err)
	}
	w.s.Free()
	w.s = s
}

func (w *idWorld) step() {
	switch w.rng.IntN(12) {
	case 0:
		w.expire()
	case 1:
		w.restore()
	case 2: // a change that removes, adds, and is given up
		tx := w.s.Begin()
		w.sweep(tx, false)
		_, _ = tx.Append(w.batch())
		tx.Abort()
	case 3:
		tx := w.s.Begin()
		w.append(tx, false)
		tx.Abort()
	case 4:
		tx := w.s.Begin()
		w.sweep(tx, true)
		w.append(tx, true)
		tx.Commit()
	default:
		tx := w.s.Begin()
		w.append(tx, true)
		tx.Commit()
	}
}

// check compares all events with the map, and the tables with what they may take.
func (w *idWorld) check() {
	n := 0
	for c := range w.s.Chunks(1) {
		tile := w.s.Tile(1, c)
		if tile == nil {
			continue
		}
		for _, b := range tile.Blocks() {
			for i, row := range b.Rows() {
				k := idKey{uint32(c)<<16 | uint32(row), b.IDs()[i]}
				if ms, ok := w.held[k]; !ok || ms != b.Time(i) {
					w.t.Fatalf("event %v of %d: the map has %d, %v", k, b.Time(i), ms, ok)
				}
				n++
			}
		}
		if most := int64(4 * 8 * max(tile.Len(), 2*tableFrom)); tile.idBytes > most {
			w.t.Fatalf("%d events have a table of %d bytes", tile.Len(), tile.idBytes)
		}
	}
	if n != len(w.held) {
		w.t.Fatalf("%d events, want %d", n, len(w.held))
	}
}

// TestIDsCountOnce holds a type with an ID to a map: events that come late, early, again as they were or with another
// time, after their contact was deleted and its row given to another, after KEEP removed them, after changes that
// were given up and from an image.
func TestIDsCountOnce(t *testing.T) {
	seed := testseed.Draw(t)
	for i := range uint64(testseed.Rounds(20)) {
		w := newIDWorld(t, seed+i)
		for range 60 {
			w.step()
		}
		w.check()
		w.s.Free()
		if used, _ := w.arena.Used(); used != 0 {
			t.Fatalf("seed %d: %d bytes left", seed+i, used)
		}
	}
}
