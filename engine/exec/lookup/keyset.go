package lookup

import (
	"iter"
	"math/bits"
	"slices"

	"github.com/musterdb/muster/storage/kernel"
)

// KeySet is a set of keys that are hashes, none of them 0. It is made for searches of which most find nothing.
type KeySet struct {
	filter []uint32 // a Bloom filter with 8 bits for each slot, which answers most searches from the processor's cache
	slots  []int64  // an open hash table, at most two thirds full
	// flipped has the keys for which the above give the wrong answer. It is nil in a set that was built from all its keys.
	flipped *KeySet
	count   int // of the keys in slots
}

// Mark sets the bit of each of some keys that is in the set.
func (s *KeySet) Mark(found []uint64, keys []int64) {
	mask := int64(len(s.filter) - 1)
	for w := 0; w*64 < len(keys); w++ {
		some := keys[w*64 : min(w*64+64, len(keys))]
		// This loop has no branch, so the processor waits for many reads at once.
		var candidates, hits uint64
		for i, key := range some {
			candidates |= kernel.Bit(filterBits(key)&^s.filter[key&mask] == 0) << (i & 63)
		}
		for ; candidates != 0; candidates &= candidates - 1 {
			i := bits.TrailingZeros64(candidates)
			hits |= kernel.Bit(*s.slotOf(some[i]) != 0) << i
		}
		if s.flipped != nil {
			var flips [1]uint64
			s.flipped.Mark(flips[:], some)
			hits ^= flips[0]
		}
		found[w] |= hits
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

func slotsFor(keys int) int { return 1 << bits.Len(uint(keys*3/2)) }

func newKeySet(slots int, keys iter.Seq[int64]) *KeySet {
	s := &KeySet{filter: make([]uint32, max(1, slots/4)), slots: make([]int64, slots)}
	for key := range keys {
		s.filter[key&int64(len(s.filter)-1)] |= filterBits(key)
		*s.slotOf(key) = key
		s.count++
	}
	return s
}

// Each Flipped copies the keys that were flipped before. So beyond some number, a set is better built again.
const (
	flipsOfAnySet = 256
	keysPerFlip   = 256
)

// Flipped returns a set that differs in some distinct keys, and shares most of the memory. It is nil if too many differ by now.
func (s *KeySet) Flipped(keys []int64) *KeySet {
	if len(keys) == 0 {
		return s
	}
	all := slices.Clone(keys)
	if s.flipped != nil {
		again := newKeySet(slotsFor(len(keys)), slices.Values(keys))
		all = slices.DeleteFunc(all, func(key int64) bool { return *s.flipped.slotOf(key) != 0 })
		for _, key := range s.flipped.slots {
			if key != 0 && *again.slotOf(key) == 0 {
				all = append(all, key)
			}
		}
	}
	if len(all) > flipsOfAnySet+s.count/keysPerFlip {
		return nil
	}
	next := *s
	next.flipped = newKeySet(slotsFor(len(all)), slices.Values(all))
	return &next
}

// KeySet returns the set of some of the table's keys, which must be the same in each call, and whether this call has made it. derive may
// return the set, if it can make that without reading all keys. Otherwise the set is nil in the same cases as Index.
func (t *Table) KeySet(d Demand, derive func() *KeySet, keys iter.Seq[int64]) (set *KeySet, isNew bool) {
	if set := t.keySet.built.Load(); set != nil {
		return set, false
	}
	if set := derive(); set != nil {
		return set, t.keySet.built.CompareAndSwap(nil, set)
	}
	set = t.keySet.get(t.Rows(), d, func(memory *Budget) *KeySet {
		slots := slotsFor(t.Rows())
		if !memory.Take(slots * keySetBytesPerSlot) {
			return nil
		}
		isNew = true
		return newKeySet(slots, keys)
	})
	return set, isNew
}
