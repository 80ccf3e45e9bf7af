package aggregate

import (
	"math/rand/v2"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

// TestPairTable compares with a map while the halves grow, so that the grid is made, made anew, given up and made again.
func TestPairTable(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	var p pairTable
	want := map[int64]int32{}
	for _, phase := range []struct {
		firsts, seconds, batches int
		grid                     bool
	}{{8, 300, 10, false}, {16, 2048, 150, true}, {17, 2048, 5, true}, {17, 2049, 5, true}, {256, 4096, 5, false}, {256, 4096, 80, true}, {257, 4096, 5, false}} {
		for range phase.batches {
			pairs, numbers := make([]int64, ProbeBatch-rng.IntN(2)), make([]int32, ProbeBatch)
			for i := range pairs {
				pairs[i] = packPair(rng.Int32N(int32(phase.firsts)), rng.Int32N(int32(phase.seconds)))
			}
			pairs[9] = pairs[3]
			p.fit(phase.firsts, phase.seconds, 1<<30)
			if p.grid != nil {
				p.numberByGrid(numbers, pairs)
			} else {
				p.Number(numbers, pairs, firstRows[:len(pairs)])
			}
			for i, pair := range pairs {
				if _, known := want[pair]; !known {
					want[pair] = int32(len(want))
				}
				if numbers[i] != want[pair] || p.words[numbers[i]] != pair {
					t.Fatalf("%+v: pair %x has the number %d, want %d", phase, pair, numbers[i], want[pair])
				}
			}
		}
		if (p.grid != nil) != phase.grid {
			t.Errorf("%+v: the other way is taken, with %d pairs", phase, p.Len())
		}
	}
}
