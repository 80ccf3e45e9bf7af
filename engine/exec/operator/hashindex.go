package operator

import (
	"math/bits"

	"github.com/musterdb/muster/storage/kernel"
)

// hashIndex finds numbers by hashes, with linear probing. Its owner has the keys, and compares them.
type hashIndex struct {
	entries []uint64 // the high half of a hash, and the number plus 1; 0 is free. The length is a power of two
	len     int
	// filter has 8 bits for each entry, of which each hash sets one. It is empty until the first search after a change.
	filter []uint64
	loaded uint64 // keeps the compiler from dropping the loads of prefetch
}

func (h *hashIndex) bytes() int64 { return 8 * int64(cap(h.entries)+cap(h.filter)) }

func (h *hashIndex) clear() {
	if h.len > 0 {
		clear(h.entries)
	}
	h.len = 0
}

// makeRoom must come before so many calls of set. It keeps the index at most half full.
func (h *hashIndex) makeRoom(held *holding, more int) error {
	h.filter = h.filter[:0]
	if 2*(h.len+more) <= len(h.entries) {
		return nil
	}
	length := 2 << bits.Len(uint(max(h.len+more, 4)))
	if err := held.add(8 * int64(length-len(h.entries))); err != nil {
		return err
	}
	longer := make([]uint64, length)
	mask := uint64(length - 1)
	for _, entry := range h.entries {
		if entry == 0 {
			continue
		}
		at := entry >> 32 & mask
		for longer[at] != 0 {
			at = (at + 1) & mask
		}
		longer[at] = entry
	}
	h.entries = longer
	return nil
}

// set fills a free entry.
func (h *hashIndex) set(entry *uint64, hash uint64, number int) {
	*entry = hash>>32<<32 | uint64(number+1)
	h.len++
}

// numberOf returns the number in an entry, or notFound if that is free.
func numberOf(entry uint64) int32 { return int32(uint32(entry)) - 1 }

// prefetch brings the first entries of some rows into the cache. The loop has no branch to mispredict, so its waits overlap.
func (h *hashIndex) prefetch(hashes []uint64, rows []uint32) {
	const cachedEntries = 1 << 13
	if len(h.entries) <= cachedEntries {
		return
	}
	var loaded uint64
	entries, mask := h.entries, uint64(len(h.entries)-1)
	for _, row := range rows {
		loaded += entries[hashes[row]>>32&mask]
	}
	h.loaded = loaded
}

// candidates returns those of some rows whose hashes the index may have, and prefetches them. Of the others at most 1 in 16 remains.
func (h *hashIndex) candidates(held *holding, hashes []uint64, rows []uint32) ([]uint32, error) {
	if h.len == 0 {
		return nil, nil
	}
	mask := uint64(8*len(h.entries) - 1)
	if len(h.filter) == 0 {
		if err := extend(held, &h.filter, len(h.entries)/8); err != nil {
			return nil, err
		}
		for _, entry := range h.entries {
			bit := entry >> 32 & mask
			h.filter[bit>>6] |= kernel.Bit(entry != 0) << (bit & 63)
		}
	}
	kept, count := held.e.rowList(len(rows))[:len(rows)], uint64(0)
	filter := h.filter
	for _, row := range rows {
		bit := hashes[row] >> 32 & mask
		kept[count] = row
		count += filter[bit>>6] >> (bit & 63) & 1
	}
	h.prefetch(hashes, kept[:count])
	return kept[:count], nil
}
