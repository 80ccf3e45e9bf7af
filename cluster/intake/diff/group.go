package diff

import (
	"cmp"
	"context"
	"math/bits"
	"slices"

	"github.com/musterdb/muster/engine/reserve"
)

// keyPartitions is the fan-out of the hash partitioning. One partition is in memory at a time.
const keyPartitions = 256

// eachGroup groups entries by their join key (contact, at) and calls f for each group. Entries are ordered by kind and then by
// insertion. f may reorder them.
func eachGroup(ctx context.Context, s *spill, memory *reserve.Budget, f func(group []entry) error) error {
	var entries, group []entry
	var slots, next []int32 // a hash table of the first entry of each group, and the chains from there
	for number := range s.partitions {
		n := s.partitions[number].entries
		if n == 0 {
			continue
		}
		// One contact may have nearly all entries at one instant, so a group may be as large as the partition.
		needed := n * (2*entryMemory + 5*4)
		if err := cmp.Or(ctx.Err(), memory.Take(needed)); err != nil {
			return err
		}
		var err error
		entries, err = s.read(entries[:0], number)
		if err != nil {
			return err
		}

		const none = -1
		// The table is less than half full, so linear probing always finds a free slot.
		size := 2 << bits.Len(uint(n))
		slots = slices.Grow(slots[:0], size)[:size]
		next = slices.Grow(next[:0], n)[:n]
		for i := range slots {
			slots[i] = none
		}
		for i := n - 1; i >= 0; i-- { // backwards, so that each chain runs forwards
			e := &entries[i]
			hash := e.hash()
			at := int(hash^hash>>29) & (size - 1)
			for slots[at] != none && (entries[slots[at]].contact != e.contact || entries[slots[at]].at != e.at) {
				at = (at + 1) & (size - 1)
			}
			next[i] = slots[at]
			slots[at] = int32(i)
		}

		for _, first := range slots {
			if first == none {
				continue
			}
			if next[first] == none { // the common case needs no copy or sort
				if err := f(entries[first : first+1 : first+1]); err != nil {
					return err
				}
				continue
			}
			group = group[:0]
			for i := first; i != none; i = next[i] {
				group = append(group, entries[i])
			}
			slices.SortStableFunc(group, func(a, b entry) int { return cmp.Compare(a.kind, b.kind) })
			if err := f(group); err != nil {
				return err
			}
		}
		memory.Give(needed)
	}
	return nil
}

// splitGroup splits a group into stored events and rows.
func splitGroup(group []entry) (stored, rows []entry) {
	n := 0
	for n < len(group) && group[n].kind == storedEvent {
		n++
	}
	return group[:n], group[n:]
}
