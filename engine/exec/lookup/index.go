package lookup

import (
	"math/bits"
	"slices"
	"strconv"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// Index finds the row of a key, which is 0 if there is none. It is safe for concurrent use.
type Index struct {
	order []uint32 // the rows, in the order in which their keys were given

	// Keys that an INT finds are also in one of the two tables.
	integers *Column
	dense    rankTable
	sparse   hashTable

	// If all keys are integers, their texts are spelled only once something needs them.
	allIntegers bool
	texts       lazy[textKeys]

	mappings mappings
}

// textKeys has all keys as texts.
type textKeys struct {
	column *Column
	hashes hashTable
}

// indexBytesPerRow is the most that a row takes while the index is built, without its key.
const indexBytesPerRow = 160

// newIndex numbers distinct keys.
func newIndex(keys []string) *Index {
	n := len(keys)
	integers, isInteger := make([]int64, 0, n), make([]bool, n)
	hasDecimals := slices.ContainsFunc(keys, plan.IsDecimalKey)
	var sorted []string
	if hasDecimals {
		sorted = slices.Sorted(slices.Values(keys))
	}
	has := func(key string) bool {
		_, found := slices.BinarySearch(sorted, key)
		return found
	}
	for i, key := range keys {
		if integer, ok := plan.JoinedInteger(key, has); ok {
			integers = append(integers, integer)
			isInteger[i] = true
		}
	}
	x := &Index{order: make([]uint32, n), dense: newRankTable(integers), allIntegers: len(integers) == n && !hasDecimals}
	var ranks []uint32 // those of dense integers are the first rows
	if x.dense.entries == nil {
		x.sparse = newHashTable(n)
	} else {
		ranks = make([]uint32, len(integers))
		rankOffsets(&x.dense, ranks, integers, -x.dense.lo)
	}
	words, valid := make([]int64, n+1), make([]uint64, kernel.Words(n+1))
	last, met := uint32(len(ranks)), 0
	for i := range keys {
		if isInteger[i] && ranks != nil {
			x.order[i] = ranks[met]
		} else {
			last++
			x.order[i] = last
		}
		if !isInteger[i] {
			continue
		}
		row := x.order[i]
		words[row] = integers[met]
		valid[row>>6] |= 1 << (row & 63)
		met++
		if ranks == nil {
			x.sparse.add(words[row], row)
		}
	}
	x.integers = newColumn(schema.Type{Kind: schema.KindInt}, words, valid)
	if !x.allIntegers {
		x.texts.built.Store(x.newTextKeys(func(i int) string { return keys[i] }))
	}
	return x
}

func (x *Index) newTextKeys(keyAt func(i int) string) *textKeys {
	byRow, hashes := make([]string, len(x.order)), newHashTable(len(x.order))
	for i, row := range x.order {
		byRow[row-1] = keyAt(i)
		hashes.add(int64(xxh3.HashString(byRow[row-1])), row)
	}
	return &textKeys{newKeyColumn(byRow), hashes}
}

// textKeys is nil in the same cases as Table.Index.
func (x *Index) textKeys(d Demand) *textKeys {
	return x.texts.get(len(x.order), d, func(memory *Budget) *textKeys {
		if !memory.Take(len(x.order) * indexBytesPerRow) {
			return nil
		}
		return x.newTextKeys(func(i int) string { return x.Key(x.order[i]) })
	})
}

// Order returns the rows in the order in which their keys were given. It is read only.
func (x *Index) Order() []uint32 { return x.order }

// Key returns that of a row.
func (x *Index) Key(row uint32) string {
	if texts := x.texts.built.Load(); texts != nil {
		return texts.column.Texts.ValueString(int(row - 1))
	}
	return strconv.FormatInt(x.integers.word(row), 10)
}

// Word is an integer as columns store it.
type Word interface {
	uint8 | uint16 | uint32 | int64
}

// FindIntegers sets rows[i] to the row of the INT base + keys[i]. One that is not between lo and hi gets any row.
func FindIntegers[W Word](x *Index, rows []uint32, keys []W, base, lo, hi int64) {
	if x.dense.entries != nil {
		findRanks(&x.dense, rows, keys, base, lo, hi)
	} else {
		findWords(&x.sparse, rows, keys, base)
	}
}

// Integer returns the INT that points to a row, or 0 if none does.
func (x *Index) Integer(row int) int64 {
	if x.integers.isNull(uint32(row)) {
		return 0
	}
	return x.integers.word(uint32(row))
}

// FindHashes sets rows[i] to the row of the KEY hashes[i].
func (x *Index) FindHashes(rows []uint32, hashes []int64) {
	findWords(&x.textKeys(Always).hashes, rows, hashes, 0)
}

// FindText returns the row of a TEXT.
func (x *Index) FindText(key string) uint32 {
	if x.allIntegers {
		var row [1]uint32
		if integer, ok := plan.IntegerKey(key); ok {
			FindIntegers(x, row[:], []int64{integer}, 0, integer, integer)
		}
		return row[0]
	}
	h, hash := &x.texts.built.Load().hashes, int64(xxh3.HashString(key))
	for slot := h.home(hash); ; slot = h.next(slot) {
		row := h.slots[slot]
		if row == 0 || h.words[row] == hash && x.Key(row) == key {
			return row
		}
	}
}

func (x *Index) bytes() int64 {
	total := int64(4*len(x.order)+8*len(x.dense.pages)+8*len(x.dense.entries)) + x.integers.bytes() + x.sparse.bytes() + x.mappings.bytes()
	if texts := x.texts.built.Load(); texts != nil {
		total += texts.column.bytes() + texts.hashes.bytes()
	}
	return total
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
