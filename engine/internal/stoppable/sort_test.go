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
	for name, sort := range map[string]func(<-chan struct{}, []int, func(a, b int) int) bool{"Sort": Sort[int], "SortStable": SortStable[int]} {
		numbers := rand.New(rand.NewPCG(seed, 2)).Perm(10 * short)
		done, comparisons := make(chan struct{}), 0
		if s := slices.Clone(numbers); !sort(done, s, cmp.Compare[int]) || !slices.IsSorted(s) {
			t.Errorf("%s does not sort while its statement runs", name)
		}
		const closedAt = 1000
		finished := sort(done, numbers, func(a, b int) int {
			comparisons++
			if comparisons == closedAt {
				close(done)
			}
			return cmp.Compare(a, b)
		})
		if finished || comparisons > closedAt+comparisonsPerCheck {
			t.Errorf("%s has finished: %v, after %d comparisons; want it to stop soon after %d", name, finished, comparisons, closedAt)
		}
	}
}
