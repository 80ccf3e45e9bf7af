package stoppable

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

func TestSortsStop(t *testing.T) {
	seed := testseed.Draw(t)
	numbers := rand.New(rand.NewPCG(seed, 2)).Perm(10 * short)
	done, comparisons := make(chan struct{}), 0
	if s := slices.Clone(numbers); !Sort(done, s, cmp.Compare[int]) || !slices.IsSorted(s) {
		t.Error("Sort does not sort while its statement runs")
	}
	const closedAt = 1000
	finished := Sort(done, numbers, func(a, b int) int {
		comparisons++
		if comparisons == closedAt {
			close(done)
		}
		return cmp.Compare(a, b)
	})
	if finished || comparisons > closedAt+comparisonsPerCheck {
		t.Errorf("Sort has finished: %v, after %d comparisons; want it to stop soon after %d", finished, comparisons, closedAt)
	}
}
