package groupby

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

// TestChooseBuckets compares with adding weights up in a map. Some hashes stand out, by one weight or by many, or none does.
func TestChooseBuckets(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	for round := range 24 {
		standOut, tie := round%3 > 0, round%3 == 2
		top := &topGroups{limit: 10, isTight: true}
		if round%2 == 0 {
			top = &topGroups{floor: []int64{3, 900, 900}[round%3]}
		}
		lists, weights := make([]*hashList, 1+rng.IntN(4)), map[uint64]int64{}
		heavy := make([]uint64, 40)
		for i := range heavy {
			heavy[i] = rng.Uint64() & weightedHash
		}
		for k := range lists {
			lists[k] = &hashList{}
			add := func(hash uint64, weight int64) {
				lists[k].entries = append(lists[k].entries, hash|packWeight(weight))
				weights[hash] += weight
			}
			for range 30_000 {
				add(rng.Uint64()&weightedHash, 1+rng.Int64N(2))
			}
			for i := 0; standOut && i < len(heavy); i++ {
				add(heavy[i], []int64{20_000 / int64(i+1), 1000}[round%3-1])
			}
		}
		forced := rng.Uint64()
		chosen, bound := top.chooseBuckets(lists, []uint64{forced})
		if (chosen != nil) != standOut {
			t.Fatalf("round %d: buckets are chosen: %t", round, chosen != nil)
		}
		if chosen == nil {
			continue
		}
		var kept []int64
		for hash, weight := range weights {
			if chosen.has(hash) {
				kept = append(kept, weight)
			} else if weight > bound {
				t.Fatalf("round %d: a hash of weight %d is dropped, and the bound is %d", round, weight, bound)
			}
		}
		slices.Sort(kept)
		needed := top.floor
		if top.limit > 0 {
			needed = kept[len(kept)-top.limit]
		}
		if bound >= needed || len(kept) > 1000 || !chosen.has(forced) {
			t.Errorf("round %d, ties %t: bound %d of %d, %d hashes kept, or not the forced one", round, tie, bound, needed, len(kept))
		}
	}
}

func TestBucketsDoNotOverflow(t *testing.T) {
	var buckets [1 << bucketBits]int64
	addToBuckets(&buckets, slices.Repeat([]uint64{packWeight(maxWeight)}, math.MaxInt64/maxWeight+1))
	if buckets[0] != maxWeight {
		t.Errorf("the bucket weighs %d", buckets[0])
	}
}
