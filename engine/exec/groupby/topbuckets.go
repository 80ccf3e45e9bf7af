package groupby

import (
	"github.com/musterdb/muster/engine/internal/recycle"
	"github.com/musterdb/muster/storage/kernel"
)

// Where the first groups stand far out, as the best pages of a site do, hashes need not be told apart. All that have the same highest
// bits add up in one bucket, which weighs at least as much as each. That takes a fraction of the time of finding equal hashes.

const (
	bucketBits = 15 // the buckets stay in the second-level cache
	// standsOut is how many times the weight of an average bucket the last group of the answer must have. What others add to a bucket
	// then hardly changes which ones are the heaviest.
	standsOut = 32
)

// chooseBuckets is chooseHashes that keeps whole buckets. The filter is nil if the groups of the answer do not stand out enough.
func (top *topGroups) chooseBuckets(lists []*hashList, forced []uint64) (chosen *hashFilter, bound int64) {
	buckets := recycle.Make[int64](1 << bucketBits)
	defer recycle.Free(&buckets)
	// Contacts are spread evenly, so the first shard tells whether the others are worth adding.
	addToBuckets((*[1 << bucketBits]int64)(buckets), lists[0].entries)
	if top.leastBucket(buckets, len(lists)) == 0 {
		return nil, 0
	}
	for _, l := range lists[1:] {
		addToBuckets((*[1 << bucketBits]int64)(buckets), l.entries)
	}
	least := top.leastBucket(buckets, 1)
	if least == 0 {
		return nil, 0
	}

	chosen = emptyHashFilter(bucketBits)
	kernel.RangeI64(chosen.bits, buckets, least, maxWeight)
	for _, hash := range forced {
		chosen.add(hash)
	}
	return chosen, least - 1
}

func addToBuckets(buckets *[1 << bucketBits]int64, entries []uint64) {
	for _, entry := range entries {
		bucket := &buckets[entry>>(64-bucketBits)]
		*bucket = min(*bucket+unpackWeight(entry), maxWeight)
	}
}

// leastBucket returns the weight from which on buckets are kept; 0 if it is too near that of an average one. The buckets have the
// weights of one of so many equal parts.
func (top *topGroups) leastBucket(buckets []int64, parts int) int64 {
	average := 0.0
	for _, weight := range buckets {
		average += float64(weight) / (1 << bucketBits)
	}
	last, least := top.floor/int64(parts), top.floor
	if top.limit > 0 {
		heaviest := greatest{n: top.groupsKept()}
		heaviest.add(buckets)
		last = heaviest.nth(top.limit)
		// The groups that tie with the last one within the limit may all be in the answer, whatever else their buckets hold.
		least = min(heaviest.nth(heaviest.n)+1, last-last/4)
	}
	if float64(last) < standsOut*max(average, 1/float64(parts)) {
		return 0
	}
	return least
}
