package tile

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

// TestCensus holds that the lifetime columns of a tile that is read whole are those that adding up its events gives.
func TestCensus(t *testing.T) {
	r := rand.New(rand.NewPCG(testseed.Draw(t), 2))
	for _, n := range []int{1, 63, 1023, denseAt - 1, denseAt, 200_000} {
		for _, step := range []int64{1000, 1} {
			for _, rows := range []int{1, 300, chunkRows} {
				w := newWorld(t, 1)
				e := &w.sc.Events[0]
				b := &Batch{Event: e.ID}
				for range n {
					b.Rows = append(b.Rows, uint32(r.IntN(rows)))
					b.Times = append(b.Times, r.Int64N(MaxTime)/step*step)
				}
				w.do(func(tx *Tx) { w.append(tx, e, b) })
				tile := w.s.Tile(e.ID, 0)
				tx := w.s.Begin()
				counted, times := new(census), []int64(nil)
				for _, b := range tile.blocks {
					if first, last := counted.add(b.h.rows(), b.h.times(&times)); first != b.h.min || last != b.h.max {
						t.Errorf("a block from %d to %d, want %d to %d", first, last, b.h.min, b.h.max)
					}
				}
				got, want := tile.lifeOf(tx, counted), tile.sumLife(tx)
				got.mem, want.mem = nil, nil
				if !reflect.DeepEqual(got, want) {
					t.Errorf("%s", fmt.Sprintf("%d events of %d rows, times of %d ms: %d rows with events, want %d", n, rows, step, got.n, want.n))
				}
				tx.Abort()
			}
		}
	}
}
