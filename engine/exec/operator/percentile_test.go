package operator

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

func TestSelectionFindsWhatSortingDoes(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	for range 2000 {
		words := make([]int64, 1+rng.IntN(1<<rng.IntN(12)))
		// Words of all sizes leave gaps between the digits, and narrow ones repeat.
		narrowest, spread := rng.IntN(64), 1+rng.IntN(64)
		for i := range words {
			words[i] = int64(rng.Uint64()) >> min(narrowest+rng.IntN(spread), 63)
		}
		want := append(slices.Sorted(slices.Values(words)), math.MaxInt64)
		for _, place := range []int{0, rng.IntN(len(words)), len(words) - 1} {
			if at, next := selectNeighbours(words, place); at != want[place] || next != want[place+1] {
				t.Fatalf("at %d of %v: got %d and %d", place, want, at, next)
			}
		}
	}
}
