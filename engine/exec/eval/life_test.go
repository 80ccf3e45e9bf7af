package eval

import (
	"math/rand/v2"
	"testing"

	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
	"github.com/musterdb/muster/storage/tile"
)

// TestSetByDenseLife begins windows at the last events of rows: in units with few rows, in one with very many, and before
// all units.
func TestSetByDenseLife(t *testing.T) {
	const n, now, day = 50_001, 1_700_000_000_000, 86_400_000
	r := rand.New(rand.NewPCG(1, 0))
	for _, step := range []int64{1000, 1} {
		for _, older := range []int64{20 * day, 900 * day} {
			batch, last := &tile.Batch{Event: 1}, map[int]int64{}
			for row := range n {
				if back := []int64{0, 40_000, 170*day + older}[r.IntN(3)]; back > 0 {
					last[row] = now - r.Int64N(back)/step*step
					batch.Rows, batch.Times = append(batch.Rows, uint32(row)), append(batch.Times, last[row])
				}
			}
			life, w, alive := lifeOf(t, batch), &Worker{scratch: new(scratch)}, make([]uint64, kernel.Words(n))
			kernel.NotOf(alive, alive, n)
			froms := []int64{-1, 0, 1, now, now + 1, now + 100*day}
			for _, ms := range batch.Times[:20] {
				froms = append(froms, ms, ms+1)
			}
			for _, from := range froms {
				var got [kernel.RowWords]uint64
				setByLife(w, life, from, alive, n, &got)
				for row := range n {
					if ms, some := last[row]; got[row>>6]>>(row&63)&1 != 0 != (some && ms >= from) {
						t.Fatalf("row %d, whose last event is at %d (%v), is judged wrongly since %d", row, ms, some, from)
					}
				}
			}
		}
	}
}

func lifeOf(t *testing.T, batch *tile.Batch) *tile.Life {
	t.Helper()
	store := tile.New(slab.NewArena(slab.New()))
	t.Cleanup(store.Free)
	tx := store.Begin()
	if err := tx.SetSchema(&schema.Schema{Events: []schema.EventType{{ID: batch.Event}}}); err != nil {
		t.Fatal(err)
	}
	if _, err := tx.Append(batch); err != nil {
		t.Fatal(err)
	}
	tx.Commit()
	return store.Tile(batch.Event, 0).Life()
}
