package groupby

import (
	"maps"
	"math/rand/v2"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

// TestMergeEqual compares with adding entries up in a map. Few, some or most hashes are in several lists.
func TestMergeEqual(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	for round := range 30 {
		var lists []*hashList
		var hashes []uint64 // by code
		want, repeats := map[uint64]uint64{}, []float64{0, 0.01, 0.9}[round%3]
		for range 1 + rng.IntN(5) {
			l := &hashList{}
			for range rng.IntN(1 + rng.IntN(8000)) {
				hash := rng.Uint64() & weightedHash
				if len(hashes) > 0 && rng.Float64() < repeats {
					hash = hashes[rng.IntN(len(hashes))]
				}
				l.entries, l.codes = append(l.entries, hash|1), append(l.codes, uint32(len(hashes)))
				hashes = append(hashes, hash)
				want[hash]++
			}
			lists = append(lists, l)
		}
		got := map[uint64]uint64{}
		err := mergeEqual(t.Context(), lists, weightedHash, func(earlier, _ uint64) uint64 { return earlier + 1 }, func(merged []uint64) {
			for _, entry := range merged {
				got[entry&weightedHash] = entry &^ weightedHash
			}
		})
		if err != nil || !maps.Equal(got, want) {
			t.Fatalf("%d hashes, want %d, or their counts differ (%v)", len(got), len(want), err)
		}
		partitioned := 0
		for _, l := range lists {
			partitioned += l.starts[hashPartitions]
			for i, code := range l.codes {
				if l.entries[i] != hashes[code]|1 {
					t.Fatal("an entry has lost its code")
				}
			}
		}
		if repeats == 0 && partitioned > len(hashes)/4+16 {
			t.Errorf("%d of %d different hashes were partitioned", partitioned, len(hashes))
		}
	}
}
