package lookup

import (
	"iter"
	"math/bits"

	"github.com/musterdb/muster/storage/kernel"
)

// KeySet is a set of keys that are hashes, none of them 0. It is made for searches of which most find nothing.
type KeySet struct {
	filter []uint32 // a Bloom filter with 8 bits for each slot, which answers most searches from the processor's cache
	slots  []int64  // an open hash table, at most two thirds full
}

// Mark sets the bit of each of some keys that is in the set.
func (s *KeySet) Mark(found []uint64, keys []int64) {
	mask := int64(len(s.filter) - 1)
	for w := 0; w*64 < len(keys); w++ {
		some := keys[w*64 : min(w*64+64, len(keys))]
		// This loop has no branch, so the processor waits for many reads at once.
		var candidates uint64
		for i, key := range some {
			candidates |= kernel.Bit(filterBits(key)&^s.filter[key&mask] == 0) << (i & 63)
		}
		for ; candidates != 0; candidates &= candidates - 1 {
			i := bits.TrailingZeros64(candidates)
			found[w] |= kernel.Bit(*s.slotOf(some[i]) != 0) << i
		}
	}
}

func filterBits(key int64) uint32 { return 1<<(key>>40&31) | 1<<(key>>45&31) | 1<<(key>>50&31) }

// slotOf returns the slot that has a key, or the empty one where it belongs.
func (s *KeySet) slotOf(key int64) *int64 {
	mask := int64(len(s.slots) - 1)
	at := key & mask
	for s.slots[at] != 0 && s.slots[at] != key {
		at = (at + 1) & mask
	}
	return &s.slots[at]
}

const keySetBytesPerSlot = 9

// KeySet returns the set of some of the table's keys, which must be the same in each call. It is nil in the same cases as Index.
func (t *Table) KeySet(d Demand, keys iter.Seq[int64]) *KeySet {
	return t.keySet.get(t.Rows(), d, func(memory *Budget) *KeySet {
		slots := 1 << bits.Len(uint(t.Rows()*3/2))
		if !memory.Take(slots * keySetBytesPerSlot) {
			return nil
		}
		s := &KeySet{filter: make([]uint32, max(1, slots/4)), slots: make([]int64, slots)}
		for key := range keys {
			s.filter[key&int64(len(s.filter)-1)] |= filterBits(key)
			*s.slotOf(key) = key
		}
		return s
	})
}
