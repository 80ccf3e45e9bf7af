package lookup

import (
	"iter"
	"math/bits"

	"github.com/musterdb/muster/engine/reserve"
)

// KeySet is a set of keys that are hashes, none of them 0. It is made for searches of which most find nothing.
type KeySet struct {
	// filter has 8 bits for each slot. It answers most searches from the processor's cache.
	filter []uint8
	slots  []int64 // an open hash table, at most two thirds full
}

// Has says whether a key is in the set.
func (s *KeySet) Has(key int64) bool {
	mask := int64(len(s.slots) - 1)
	if s.filter[key&mask]&filterBit(key) == 0 {
		return false
	}
	for at := key & mask; s.slots[at] != 0; at = (at + 1) & mask {
		if s.slots[at] == key {
			return true
		}
	}
	return false
}

func filterBit(key int64) uint8 { return 1 << (key >> 40 & 7) }

func (s *KeySet) add(key int64) {
	mask := int64(len(s.slots) - 1)
	at := key & mask
	s.filter[at] |= filterBit(key)
	for s.slots[at] != 0 {
		at = (at + 1) & mask
	}
	s.slots[at] = key
}

const keySetBytesPerSlot = 9

// KeySet returns the set of some of the table's keys, which must be the same in each call. It is nil in the same cases as Index.
func (t *Table) KeySet(d Demand, keys iter.Seq[int64]) *KeySet {
	return t.keySet.get(t.Rows(), d, func(lease *reserve.Lease) *KeySet {
		slots := 1 << bits.Len(uint(t.Rows()*3/2))
		if lease.Cover(int64(slots)*keySetBytesPerSlot) != nil {
			return nil
		}
		s := &KeySet{filter: make([]uint8, slots), slots: make([]int64, slots)}
		for key := range keys {
			s.add(key)
		}
		return s
	})
}
