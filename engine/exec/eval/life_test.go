package eval

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/musterdb/muster/engine/enginetest/evaltest"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
	"github.com/musterdb/muster/storage/testseed"
	"github.com/musterdb/muster/storage/tile"
)

// TestSetByDenseLife begins windows at the last events of rows: in units with few rows, in one with very many, and before
// all units.
func TestSetByDenseLife(t *testing.T) {
	const n, now, day = 50_001, 1_700_000_000_000, 86_400_000
	r := rand.New(rand.NewPCG(testseed.Draw(t), 0))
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
				setByLifetime(w, life, from, alive, n, &got)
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

// TestCountsByLife compares counts over all history with the events, for listed and dense columns of each width. Events after
// the clock must not count.
func TestCountsByLife(t *testing.T) {
	rng := evaltest.Rand(t)
	for _, c := range []struct{ contacts, most int }{{300, 9}, {300, 400}, {20_000, 9}, {20_000, 70_000}} {
		s := storage.New(slab.New(), evaltest.Schema())
		t.Cleanup(s.Free)
		counts := make([]int, c.contacts)
		track := func(contact int, at int64, tr *change.Track) {
			tr.IDs.AppendString(strconv.Itoa(contact))
			tr.Times = append(tr.Times, at)
		}
		views, others := &change.Track{Stamp: evaltest.Clock, Event: evaltest.EventView}, &change.Track{Stamp: evaltest.Clock, Event: evaltest.EventRare}
		for contact := range counts {
			counts[contact] = rng.IntN(8)
			if contact == 0 {
				counts[contact] = c.most
			}
			for range counts[contact] {
				track(contact, evaltest.Clock-rng.Int64N(50*evaltest.Day), views)
			}
			track(contact, evaltest.Clock, others)
		}
		evaltest.Apply(t, s, others)
		evaltest.Apply(t, s, views)
		check := func() {
			for _, n := range []int{0, 3, c.most, c.most + 1} {
				want := len(slices.DeleteFunc(slices.Clone(counts), func(count int) bool { return count != n }))
				for _, form := range []string{"COUNT count(view) = %d", "COUNT count(view) + count(rare) = %d + 1"} {
					if got := countOf(t, s, fmt.Sprintf(form, n)); got != want {
						t.Errorf("%+v: "+form+" is %d, want %d", c, n, got, want)
					}
				}
			}
		}
		check()
		later := &change.Track{Stamp: evaltest.Clock + 1, Event: evaltest.EventView}
		track(0, evaltest.Clock+1, later)
		evaltest.Apply(t, s, later)
		check()
	}
}
