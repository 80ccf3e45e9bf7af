package operator

import (
	"fmt"
	"slices"
	"testing"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/storage/kernel"
)

// A hash table places a key by the high bits of its hash.
func TestTheKeysOfARangeSpreadOverAHashTable(t *testing.T) {
	const keys, ranges, parts = 1 << 16, 16, 16
	buckets := hashBuckets{count: 4096}
	for name, wordAndHash := range map[string]func(i uint64) (word, hash uint64){
		"texts": func(i uint64) (uint64, uint64) {
			hash := xxh3.HashString(fmt.Sprint("u", i, "@example.com"))
			return hash, hash
		},
		"integers":   func(i uint64) (uint64, uint64) { return i, kernel.Mix(i) },
		"timestamps": func(i uint64) (uint64, uint64) { return i * 60_000, kernel.Mix(i * 60_000) },
	} {
		var counts [ranges * parts]int
		for i := range uint64(keys) {
			word, hash := wordAndHash(i)
			counts[int(buckets.bucketOf(word))*ranges/buckets.count*parts+int(hash>>60)]++
		}
		if most, even := slices.Max(counts[:]), keys/len(counts); most > 3*even/2 {
			t.Errorf("%s: one part of a range's table gets %d keys, and its share is %d", name, most, even)
		}
	}
}
