package feed

import (
	"bytes"
	"errors"
	"math"
	"os"
	"slices"
	"testing"

	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/storage/schema"
)

// TestRecordsOf holds that the filters hide no record, while blocks are added, and that they spare most blocks.
func TestRecordsOf(t *testing.T) {
	rng := random(t)
	for _, dir := range []string{"", t.TempDir()} {
		f, all := must(Open(Config{Dir: dir, Keep: 128 << 10}, nil)), someContacts(rng, 3000)
		for have := 500; have <= len(all); have += 500 {
			add(f, all[have-500:have])
			for range 50 {
				id := all[rng.IntN(have)].ID
				var got []transition.Contact
				if err := f.RecordsOf(t.Context(), id, math.MinInt64, func(r *Record) {
					got = append(got, transition.Contact{Stamp: r.Stamp, Moves: slices.Clone(r.Moves)})
				}); err != nil {
					t.Fatal(err)
				}
				want := slices.DeleteFunc(slices.Clone(all[:have]), func(c transition.Contact) bool {
					return !bytes.Equal(c.ID, id) || len(c.Moves) == 0 && !c.Deleted
				})
				if !slices.EqualFunc(got, want, func(a, b transition.Contact) bool { return a.Stamp == b.Stamp && slices.Equal(a.Moves, b.Moves) }) {
					t.Fatalf("%s has %v, want %v", id, got, want)
				}
			}
		}
		if blocks := must(f.blocksOf(probeOf([]byte("nobody")), func(*block, uint64) bool { return true })); len(f.blocks) < 5 || len(blocks) > 3 {
			t.Errorf("%d of %d blocks are read for an id that none has", len(blocks), len(f.blocks))
		}
		if dir == "" {
			continue
		}
		if err := os.Remove(f.path(f.blocks[0].file)); err != nil {
			t.Fatal(err)
		}
		first := all[slices.IndexFunc(all, func(c transition.Contact) bool { return len(c.Moves) > 0 })]
		if err := f.RecordsOf(t.Context(), first.ID, math.MinInt64, func(*Record) {}); !errors.Is(err, ErrExpired) || f.First() == 0 {
			t.Errorf("without the first file: %v, and the feed begins at %d", err, f.First())
		}
	}
}

// TestHasMoved compares with the list of all transitions, in whole and in thinned blocks, directly before and after each.
func TestHasMoved(t *testing.T) {
	rng := random(t)
	f, contacts := thinning(Config{Keep: 64 << 10}, nil), unevenContacts(rng, 12_000)
	addInSteps(f, contacts)
	all := flatten(contacts)
	for _, s := range []schema.SegmentID{busy, quiet, alsoBusy} {
		kept := ofSegment(all, s, f.First(s))
		for range 60 {
			m := kept[rng.IntN(len(kept))]
			from := m.number + rng.Uint64N(2)
			want := slices.ContainsFunc(kept, func(other moved) bool { return other.id == m.id && other.number >= from })
			if got, err := f.HasMoved(t.Context(), []byte(m.id), s, from); err != nil || got != want {
				t.Fatalf("%s in segment %d from %d: %t, %v; want %t", m.id, s, from, got, err, want)
			}
		}
	}
	if _, err := f.HasMoved(t.Context(), []byte("nobody"), busy, 0); !errors.Is(err, ErrExpired) {
		t.Errorf("from before what is kept: %v; want ErrExpired", err)
	}
}
