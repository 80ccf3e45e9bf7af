package lookup

import (
	"bytes"
	"math"
	"math/bits"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// Index finds the row of a key, which is 0 if there is none. It is safe for concurrent use.
type Index struct {
	numbers []uint32 // of the rows, in the source's order
	keys    *Column
	hashes  hashTable // of the keys as texts

	// Keys that are integers are in one of these.
	dense  rankTable
	sparse hashTable // its words are there in both cases

	mappings mappings
}

// indexBytesPerRow is the most that a row takes while the index is built, without its key.
const indexBytesPerRow = 192

// newIndex numbers the rows of a source. It returns nil if that takes too much memory.
func newIndex(source Source, lease *reserve.Lease) *Index {
	n := source.Len()
	need := int64(n) * indexBytesPerRow
	if lease.Cover(need) != nil {
		return nil
	}
	keys, integers := make([]string, 0, n), make([]int64, 0, n)
	source.Scan(KeyColumn, func(key schema.Value) {
		keys = append(keys, key.S)
		need += int64(len(key.S))
		if integer, ok := plan.IntegerKey(key.S); ok {
			integers = append(integers, integer)
		}
	})
	if need > math.MaxInt32 || lease.Cover(need) != nil {
		return nil
	}

	x := &Index{numbers: make([]uint32, n), hashes: newHashTable(n), dense: newRankTable(integers)}
	last := uint32(len(integers)) // the ranks of dense integers are the first rows
	if x.dense.entries == nil {
		x.sparse = newHashTable(n)
		last = 0
	} else {
		x.sparse.words = make([]int64, len(integers)+1)
	}
	byRow := make([]string, n)
	for i, key := range keys {
		integer, isInteger := plan.IntegerKey(key)
		if isInteger && x.dense.entries != nil {
			findRanks(&x.dense, x.numbers[i:], []int64{integer}, 0)
			x.sparse.words[x.numbers[i]] = integer
		} else {
			last++
			x.numbers[i] = last
			if isInteger {
				x.sparse.add(integer, last)
			}
		}
		x.hashes.add(int64(xxh3.HashString(key)), x.numbers[i])
		byRow[x.numbers[i]-1] = key
	}
	x.keys = newKeyColumn(byRow)
	return x
}

// Word is an integer as columns store it.
type Word interface {
	uint8 | uint16 | uint32 | int64
}

// FindIntegers sets rows[i] to the row of the INT base + keys[i].
func FindIntegers[W Word](x *Index, rows []uint32, keys []W, base int64) {
	if x.dense.entries != nil {
		findRanks(&x.dense, rows, keys, base)
	} else {
		findWords(&x.sparse, rows, keys, base)
	}
}

// Integer returns the INT that points to a row, or 0 if none does.
func (x *Index) Integer(row int) int64 {
	if row >= len(x.sparse.words) {
		return 0
	}
	return x.sparse.words[row]
}

// FindHashes sets rows[i] to the row of the KEY hashes[i].
func (x *Index) FindHashes(rows []uint32, hashes []int64) { findWords(&x.hashes, rows, hashes, 0) }

// FindText returns the row of a TEXT.
func (x *Index) FindText(key []byte) uint32 {
	h, hash := &x.hashes, int64(xxh3.Hash(key))
	for slot := h.home(hash); ; slot = h.next(slot) {
		row := h.slots[slot]
		if row == 0 || h.words[row] == hash && bytes.Equal(x.keys.Texts.Value(int(row-1)), key) {
			return row
		}
	}
}

func (x *Index) bytes() int64 {
	return int64(4*len(x.numbers)+8*len(x.dense.entries)) + x.keys.bytes() + x.hashes.bytes() + x.sparse.bytes() + x.mappings.bytes()
}

// rankTable numbers a set of integers from 1 in their order, with one read of memory for each. An entry stands for 32 neighbouring
// integers. Its low half has a bit for each that is in the set, and its high half the number of those before the entry.
type rankTable struct {
	lo      int64
	entries []uint64
}

// maxSpanPerKey bounds a rankTable to 64 bytes for each key.
const maxSpanPerKey = 256

// newRankTable returns the table of distinct integers. It has no entries if they lie too far apart.
func newRankTable(integers []int64) rankTable {
	if len(integers) == 0 {
		return rankTable{entries: []uint64{}}
	}
	lo, hi := kernel.Bounds(integers)
	if uint64(hi-lo) >= maxSpanPerKey*uint64(len(integers)) {
		return rankTable{}
	}
	entries := make([]uint64, (hi-lo)>>5+1)
	for _, integer := range integers {
		entries[(integer-lo)>>5] |= 1 << ((integer - lo) & 31)
	}
	before := 0
	for i, entry := range entries {
		entries[i] |= uint64(before) << 32
		before += bits.OnesCount64(entry)
	}
	return rankTable{lo, entries}
}

func findRanks[W Word](t *rankTable, rows []uint32, keys []W, base int64) {
	entries, offset := t.entries, base-t.lo
	rows = rows[:len(keys)]
	for i, key := range keys {
		at := uint64(int64(key) + offset)
		if at>>5 >= uint64(len(entries)) {
			rows[i] = 0
			continue
		}
		entry := entries[at>>5]
		upTo := uint32(entry) << (^at & 31) // the key's own bit is the highest
		rows[i] = (uint32(entry>>32) + uint32(bits.OnesCount32(upTo))) & uint32(int32(upTo)>>31)
	}
}

// hashTable finds rows by a word of each, with linear probing. At most a quarter of its slots are used, so that the first nearly
// always decides.
type hashTable struct {
	slots []uint32 // rows; 0 is an empty slot
	words []int64  // by row
}

// newHashTable returns a table for the rows from 1 to n.
func newHashTable(n int) hashTable {
	return hashTable{slots: make([]uint32, 4<<bits.Len(uint(n))), words: make([]int64, n+1)}
}

func (h *hashTable) home(word int64) int {
	const golden = 0x9e3779b97f4a7c15
	mixed := uint64(word) * golden
	return int((mixed^mixed>>32)*golden>>32) & (len(h.slots) - 1)
}

func (h *hashTable) next(slot int) int { return (slot + 1) & (len(h.slots) - 1) }

func (h *hashTable) add(word int64, row uint32) {
	slot := h.home(word)
	for h.slots[slot] != 0 {
		slot = h.next(slot)
	}
	h.slots[slot] = row
	h.words[row] = word
}

// findWords reads the first slots in a loop of their own, in which the processor waits for many at once.
func findWords[W Word](h *hashTable, rows []uint32, keys []W, base int64) {
	rows = rows[:len(keys)]
	for i, key := range keys {
		rows[i] = h.slots[h.home(int64(key)+base)]
	}
	for i, row := range rows {
		word := int64(keys[i]) + base
		if h.words[row] == word || row == 0 {
			continue
		}
		for slot := h.home(word); row != 0 && h.words[row] != word; row = h.slots[slot] {
			slot = h.next(slot)
		}
		rows[i] = row
	}
}

func (h *hashTable) bytes() int64 { return int64(4*len(h.slots) + 8*len(h.words)) }
