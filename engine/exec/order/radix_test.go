package order

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

// The words differ in few or many bits, which lie together or apart, and a few may be far from all others.
func TestWordsAreSortedStably(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 1))
	sizes := []int{minPairedEntries - 1, minPairedEntries, 700, 3000, maxPairedEntries, maxPairedEntries + 1}
	for round := range testseed.Rounds(120) {
		masks := []uint64{math.MaxUint64 >> rng.IntN(64), 0x0f0f0f0f0f0f0f0f >> rng.IntN(60), rng.Uint64() & rng.Uint64() & rng.Uint64()}
		mask, base := masks[rng.IntN(3)]<<rng.IntN(8), rng.Uint64()
		entries := make([]entry, sizes[round%len(sizes)])
		for i := range entries {
			entries[i] = entry{word: base ^ rng.Uint64()&mask>>(rng.IntN(2)*rng.IntN(30)), row: uint32(i)}
		}
		for range rng.IntN(3) {
			entries[rng.IntN(len(entries))].word = nullDigit
		}
		want := slices.Clone(entries)
		slices.SortStableFunc(want, func(a, b entry) int { return cmp.Compare(a.word, b.word) })
		if sortWords(entries, make([]entry, len(entries)), len(entries)); !slices.Equal(entries, want) {
			t.Fatalf("%d words that differ in %x are not in order", len(entries), mask)
		}
	}
}
