package aggregate

import (
	"maps"
	"testing"
)

// TestPairLog holds the counts and the members of slots against maps, with slots that stay in the log and slots that get sets.
func TestPairLog(t *testing.T) {
	rng := seeded(t)
	const slots = 300
	log, counts := pairLog{sets: make([]*intSet, slots)}, make([]uint64, slots)
	want := make([]map[uint64]bool, slots)
	for slot := range want {
		want[slot] = map[uint64]bool{}
	}
	for most := 500; most <= 5000; most += 500 {
		for range 4000 {
			p := slotOrdinal{rng.Int32N(1 + rng.Int32N(1+rng.Int32N(slots))), rng.Int32N(1 + rng.Int32N(int32(most)))}
			log.pairs = append(log.pairs, p)
			want[p.slot][uint64(p.ordinal)] = true
		}
		log.compact(counts, most)
	}
	if log.sets[0] == nil || len(log.pairs) == 0 {
		t.Fatalf("the test does not reach both forms: %d pairs are in the log", len(log.pairs))
	}
	for _, slot := range rng.Perm(slots) {
		got, n := map[uint64]bool{}, int(counts[slot])
		for _, piece := range []int{n / 2, n - n/2} {
			log.take(int32(slot), piece, func(number uint64) { got[number] = true })
		}
		if n != len(want[slot]) || !maps.Equal(got, want[slot]) {
			t.Fatalf("slot %d counts %d and has %d numbers, want %d", slot, n, len(got), len(want[slot]))
		}
	}
}
