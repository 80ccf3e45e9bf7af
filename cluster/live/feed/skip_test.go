package feed

import (
	"slices"
	"testing"

	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/storage/schema"
)

func hasSegment(moves []transition.Move, segment schema.SegmentID) bool {
	return slices.ContainsFunc(moves, func(m transition.Move) bool { return m.Segment() == segment })
}

// numbersOf reads what there is, and returns the numbers of the records that have a segment.
func numbersOf(r *Reader, segment schema.SegmentID) (numbers []uint64) {
	for record := must(r.Next()); record != nil; record = must(r.Next()) {
		if hasSegment(record.Moves, segment) {
			numbers = append(numbers, record.Number)
		}
	}
	return numbers
}

func TestSkippingLosesNothing(t *testing.T) {
	const segment = 900
	rng, f := random(t), must(Open(Config{Dir: t.TempDir(), Keep: 16 << 10}, nil))
	all, skipping, wake := f.ReadNew(), f.ReadNew(), make(chan struct{}, 1)
	skipping.Notify(wake)
	skipping.Skip([]schema.SegmentID{segment})
	for range 1000 {
		contacts := someContacts(rng, 1+rng.IntN(3))
		add(f, contacts)
		want := numbersOf(all, segment)
		if woken := len(wake) > 0; woken != (len(want) > 0) {
			t.Fatalf("woken: %v, for the records %v", woken, want)
		} else if woken {
			<-wake
		}
		if skipped := skipping.Skip([]schema.SegmentID{segment}); skipped != (len(want) == 0) {
			t.Fatalf("skipped: %v, with the records %v ahead", skipped, want)
		}
		if got := numbersOf(skipping, segment); !slices.Equal(got, want) || skipping.Number() != all.Number() || skipping.Hash() != all.Hash() {
			t.Fatalf("it reads %v up to %d, want %v up to %d, and the same hash", got, skipping.Number(), want, all.Number())
		}
	}
	if err := f.Close(); err != nil || len(wake) == 0 {
		t.Errorf("closing wakes nobody: %v", err)
	}
}

func TestNothingFromBeforeARestartIsSkipped(t *testing.T) {
	cfg := Config{Dir: t.TempDir()}
	f := must(Open(cfg, nil))
	add(f, someContacts(random(t), 100))
	f = must(Open(cfg, f.Checkpoint().State()))
	if must(f.Read(0)).Skip([]schema.SegmentID{900}) {
		t.Error("it skips the transitions of the segment")
	}
}
