package order

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

func TestRunsAreSortedStably(t *testing.T) {
	random := rand.New(rand.NewPCG(testseed.Draw(t), 1))
	byWord := func(a, b entry) int { return cmp.Compare(a.word, b.word) }
	for runs := 1; runs <= maxRuns+2; runs++ {
		var entries []entry
		for range runs {
			run := make([]entry, 2+random.IntN(2*minMergedEntries))
			run[1].word = math.MaxUint64 // so that no two runs are one
			for i := 2; i < len(run); i++ {
				run[i].word = random.Uint64N(500) << (8 * (runs % 8))
			}
			slices.SortFunc(run, byWord)
			entries = append(entries, run...)
		}
		for i := range entries {
			entries[i].row = uint32(i)
		}
		want, spare := slices.Clone(entries), make([]entry, len(entries))
		slices.SortStableFunc(want, byWord)
		if merged := mergeRuns(slices.Clone(entries), spare); merged != (runs <= maxRuns) {
			t.Errorf("%d runs are merged: %v", runs, merged)
		}
		if sortAllWords(entries, spare, len(entries)); !slices.Equal(entries, want) {
			t.Fatalf("%d runs are not in order", runs)
		}
	}
}
