package hashtable

import (
	"math/bits"
	"slices"

	"github.com/musterdb/muster/engine/internal/recycle"
	"github.com/musterdb/muster/storage/kernel"
)

// NotFound is the ordinal of a key that is not there.
const NotFound = -1

// Index finds ordinals by hashes, with linear probing. Its owner has the keys. The zero value is empty.
//
// The top bits of a hash choose its place. So each radix partition of the hashes is one stretch of the array, and growing reads and writes
// one partition after the other.
type Index struct {
	// An entry has the ordinal plus 1 in the bits of ordinalMask, and the hash in the others. 0 is free. The length is a power of two.
	entries     []uint64
	ordinalMask uint64
	len         int

	filter   []uint64 // 8 bits for each entry, of which each hash sets one
	filtered int      // how many hashes the filter has
	loaded   uint64   // keeps the compiler from dropping the loads of Prefetch
}

// cachedEntries is the length up to which an index is expected to stay in the processor's cache.
const cachedEntries = 1 << 14

// Len returns the number of hashes.
func (x *Index) Len() int { return x.len }

// Bytes returns the memory that has been charged.
func (x *Index) Bytes() int64 { return 8 * int64(cap(x.entries)+cap(x.filter)) }

func (x *Index) shift() uint { return uint(bits.LeadingZeros64(uint64(len(x.entries)))+1) & 63 }

func (x *Index) clear() {
	if x.len > 0 {
		clear(x.entries)
	}
	x.len = 0
	x.filtered = 0
}

func (x *Index) free() {
	recycle.Free(&x.entries)
	recycle.Free(&x.filter)
	*x = Index{}
}

// Reserve must come before so many more calls of Set, whose ordinals are below a bound.
func (x *Index) Reserve(m Memory, more, bound int) error {
	// A small index is kept sparse, because there a second probe costs more than the memory does.
	length := max(min(8*x.len, cachedEntries), 2*(x.len+more), 8)
	if 16*int64(length) > m.Spare {
		length = max((x.len+more)*4/3+1, 8)
	}
	if length <= len(x.entries) && uint64(bound) <= x.ordinalMask {
		return nil
	}
	length = max(1<<bits.Len(uint(length-1)), len(x.entries))
	if err := m.charge(8 * int64(length-len(x.entries))); err != nil {
		return err
	}
	x.grow(length, x.ordinalMask|uint64(length-1)|(1<<bits.Len(uint(bound))-1))
	return nil
}

func (x *Index) grow(length int, ordinalMask uint64) {
	old := x.entries
	defer recycle.Free(&old)
	lost := ordinalMask &^ x.ordinalMask
	x.entries = recycle.Make[uint64](length)
	x.ordinalMask = ordinalMask
	x.filtered = 0
	// Which entries are free is unpredictable, so the others are first moved together without a branch.
	used := uint64(0)
	for _, entry := range old {
		old[used] = entry &^ lost
		used += kernel.Bit(entry != 0)
	}
	entries, shift := x.entries, x.shift()
	for _, entry := range old[:used] {
		at := entry >> shift
		for entries[at] != 0 {
			at = (at + 1) & uint64(length-1)
		}
		entries[at] = entry
	}
}

// Probe returns the place and the ordinal of a hash for which isKey is true, or else a free place and NotFound.
func (x *Index) Probe(hash uint64, isKey func(ordinal int32) bool) (place uint64, ordinal int32) {
	for at := hash >> x.shift(); ; at = (at + 1) & uint64(len(x.entries)-1) {
		entry := x.entries[at]
		ordinal := int32(entry&x.ordinalMask) - 1
		if entry == 0 || entry^hash <= x.ordinalMask && isKey(ordinal) {
			return at, ordinal
		}
	}
}

// Set fills a free place.
func (x *Index) Set(place, hash uint64, ordinal int32) {
	x.entries[place] = hash&^x.ordinalMask | uint64(ordinal+1)
	x.len++
}

// Prefetch brings the first places of some rows into the cache.
//
//go:noinline
func (x *Index) Prefetch(hashes []uint64, rows []uint32) {
	if len(x.entries) <= cachedEntries {
		return
	}
	var loaded uint64
	entries, shift := x.entries, x.shift()
	for _, row := range rows {
		loaded += entries[hashes[row]>>shift]
	}
	x.loaded = loaded
}

// guess sets the ordinals of the rows whose hashes are at their first or second place, and NotFound for the others.
//
//go:noinline
func (x *Index) guess(ordinals []int32, hashes []uint64, rows []uint32) {
	entries, shift, mask := x.entries, x.shift(), x.ordinalMask
	for _, row := range rows {
		hash := hashes[row]
		at := hash >> shift
		hash &^= mask
		found := min(entries[at]^hash, entries[(at+1)&uint64(len(entries)-1)]^hash)
		if found > mask {
			found = 0
		}
		ordinals[row] = int32(found) - 1
	}
}

// internHashes finds or adds some rows whose hashes are whole keys. It appends the new ones to newRows, and numbers them from next on.
func (x *Index) internHashes(ordinals []int32, hashes []uint64, rows, newRows []uint32, next int) []uint32 {
	entries, shift, mask := x.entries, x.shift(), x.ordinalMask
	for _, row := range rows {
		hash := hashes[row]
		at := hash >> shift
		for entries[at] != 0 && entries[at]^hash > mask {
			at = (at + 1) & uint64(len(entries)-1)
		}
		if entries[at] == 0 {
			newRows = append(newRows, row)
			next++
			entries[at] = hash | uint64(next)
			x.len++
		}
		ordinals[row] = int32(entries[at]^hash) - 1
	}
	return newRows
}

// Candidates returns, in room, those of some rows whose hashes the index may have. Of the others about 1 in 16 remains.
func (x *Index) Candidates(m Memory, room []uint32, hashes []uint64, rows []uint32) ([]uint32, error) {
	if x.len == 0 {
		return nil, nil
	}
	shift := max(x.shift()-3, 32) & 63
	if x.filtered != x.len {
		if err := replace(m, &x.filter, len(x.entries)/8); err != nil {
			return nil, err
		}
		for _, entry := range x.entries {
			bit := entry >> shift
			x.filter[bit>>6] |= kernel.Bit(entry != 0) << (bit & 63)
		}
		x.filtered = x.len
	}
	kept := room[:0]
	b := newBatch(0)
	defer b.release()
	for some := range slices.Chunk(rows, batchRows) {
		b.len = len(some)
		places := b.pending[:b.len]
		for i, row := range some {
			places[i] = uint32(hashes[row] >> shift)
		}
		kernel.In32(b.bitmap(), places, x.filter)
		for _, i := range kernel.AppendRowsFrom(places[:0], b.bitmap(), 0) {
			kept = append(kept, some[i])
		}
	}
	return kept, nil
}
