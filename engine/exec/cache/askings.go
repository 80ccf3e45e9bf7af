package cache

import "sync/atomic"

// askings counts how often the predicates without an entry were evaluated, for all shards of a node. Its size is fixed, so others take
// the place of a predicate that is not asked again within a while. It has room for some thousand terms in each shard of a base: if the
// terms of a platform's saved segments displaced each other, none of them would ever get an entry.
//
// Calls that race may lose a count, which only delays an entry.
type askings [askingBuckets]askingBucket

// askingBucket has 0 in a free place.
type askingBucket [placesInBucket]atomic.Uint32

const (
	askingBuckets  = 1 << 14
	placesInBucket = 8
	countMask      = 0xff // of a place; the other bits are from the hash of its predicate
)

// reaches counts an asking, and says whether there have been so many. The count then begins again.
func (a *askings) reaches(hash uint64, enough int) bool {
	bucket, tag := &a[hash%askingBuckets], uint32(hash>>32)&^countMask
	place, count := bucket.placeOf(tag)
	if int(count)+1 < enough {
		place.Store(tag | (count + 1))
		return false
	}
	place.Store(0)
	return true
}

// placeOf returns the place that has a tag, or else a free one. In a full bucket the choice depends on all that it holds, so that two
// predicates do not keep taking the same place from each other.
func (b *askingBucket) placeOf(tag uint32) (place *atomic.Uint32, count uint32) {
	mixed := tag
	for i := range b {
		switch held := b[i].Load(); {
		case held == 0:
			place = &b[i]
		case held&^countMask == tag:
			return &b[i], held & countMask
		default:
			mixed = mixed*31 + held
		}
	}
	if place == nil {
		place = &b[mixed>>16%placesInBucket]
	}
	return place, 0
}
