package hashtable

import (
	"math/bits"

	"github.com/musterdb/muster/engine/internal/recycle"
	"github.com/musterdb/muster/storage/kernel"
)

// In an index that has outgrown the cache, each new key waits for memory, and again whenever the index grows. Where most keys are new, it
// is cheaper to Append them all and to find the equal ones at the end: dealt into radix partitions by their hashes, of which each fits the
// cache.

const (
	partitionBits = 8
	partitions    = 1 << partitionBits
)

// MissesCache reports whether the index is too large for the processor's cache.
func (t *Table[T]) MissesCache() bool { return t.index.len > 1<<16 }

// Deduplicate keeps the first of all equal keys, and numbers these anew in their order. It calls use with the new ordinal of each old one.
// Afterwards the keys of Append are found too.
func (t *Table[T]) Deduplicate(m Memory, use func(ordinals []int32) error) error {
	scratchBytes := bytesOf[int32](t.len)
	if err := m.charge(scratchBytes - t.index.Bytes() - bytesOf[int32](cap(t.array))); err != nil {
		return err
	}
	t.index.free()
	recycle.Free(&t.array)
	ordinals := recycle.Make[int32](t.len)
	defer recycle.Free(&ordinals)
	if err := t.findRepeats(m, ordinals); err != nil {
		return err
	}
	t.dropRepeats(ordinals)
	t.unindexed = t.unindexed[:0]
	t.isStale = true
	if err := use(ordinals); err != nil {
		return err
	}
	return m.charge(-scratchBytes)
}

// eachBatch calls use with the table's own keys, whose ordinals begin at first.
func (t *Table[T]) eachBatch(use func(b *batch, first int)) {
	b := newBatch(len(t.columns))
	defer b.release()
	for first := 0; first < t.len; first += batchRows {
		loadRange(b, t.columns, first, min(first+batchRows, t.len))
		use(b, first)
	}
}

// measureRanges sets the ranges by all keys.
func (t *Table[T]) measureRanges() {
	clear(t.ranges)
	t.eachBatch(func(b *batch, _ int) { t.includeInRanges(b) })
}

// partition fills entries with those that an Index would have for all keys, and returns where each partition ends. Within one, they are in
// the order of their ordinals.
func (t *Table[T]) partition(entries []uint64, ordinalMask uint64) (ends [partitions]int) {
	t.eachBatch(func(b *batch, _ int) {
		t.hash(b, allRows[:b.len])
		for _, hash := range b.hashes[:b.len] {
			ends[hash>>(64-partitionBits)]++
		}
	})
	start := 0
	for p, count := range ends {
		ends[p] = start
		start += count
	}
	t.eachBatch(func(b *batch, first int) {
		t.hash(b, allRows[:b.len])
		for row, hash := range b.hashes[:b.len] {
			end := &ends[hash>>(64-partitionBits)]
			entries[*end] = hash&^ordinalMask | uint64(first+row+1)
			*end++
		}
	})
	return ends
}

// findRepeats sets, for each key that repeats an earlier one, the ordinal of the first plus 1.
func (t *Table[T]) findRepeats(m Memory, firsts []int32) error {
	t.measureRanges()
	t.setLayout(t.hashedLayout())
	ordinalMask := uint64(1)<<bits.Len(uint(t.len)) - 1
	isWhole := t.layout.kind == packed && t.hashMask&ordinalMask == 0
	if err := m.charge(bytesOf[uint64](t.len)); err != nil {
		return err
	}
	entries := recycle.Dirty[uint64](t.len)
	defer recycle.Free(&entries)
	var index []uint64
	defer recycle.Free(&index)
	start := 0
	for _, end := range t.partition(entries, ordinalMask) {
		length := 2 << bits.Len(uint(end-start))
		if err := enlarge(m, &index, length); err != nil {
			return err
		}
		clear(index[:length])
		for _, pair := range t.pairRepeats(index[:length], entries[start:end], ordinalMask, isWhole) {
			firsts[pair>>32-1] = int32(pair)
		}
		start = end
	}
	return m.charge(-bytesOf[uint64](len(entries) + cap(index)))
}

// pairRepeats puts one partition into an empty index. In the place of the entries it returns a word for each repeated key, whose halves are
// its own ordinal and that of the first, both plus 1.
func (t *Table[T]) pairRepeats(index, entries []uint64, ordinalMask uint64, isWhole bool) []uint64 {
	shift := uint(bits.LeadingZeros64(uint64(len(index)))+1) & 63
	repeats := uint64(0)
	for _, entry := range entries {
		at := entry &^ ordinalMask << partitionBits >> shift
		var first uint64
		// Whether a key is new is unpredictable, so a free place is made to look like a match.
		for {
			first = index[at]
			first |= entry & -kernel.Bit(first == 0)
			if first^entry <= ordinalMask && (isWhole || first == entry || t.areEqual(first&ordinalMask-1, entry&ordinalMask-1)) {
				break
			}
			at = (at + 1) & uint64(len(index)-1)
		}
		index[at] = first
		entries[repeats] = entry&ordinalMask<<32 | first&ordinalMask
		repeats += kernel.Bit(first != entry)
	}
	return entries[:repeats]
}

func (t *Table[T]) areEqual(x, y uint64) bool {
	for _, values := range t.columns {
		if values[x] != values[y] {
			return false
		}
	}
	return true
}

// dropRepeats takes the result of findRepeats, and turns it into the new ordinals.
func (t *Table[T]) dropRepeats(firsts []int32) {
	for i, values := range t.columns {
		kept := uint64(0)
		for ordinal, first := range firsts {
			values[kept] = values[ordinal]
			kept += kernel.Bit(first == 0)
		}
		t.columns[i] = values[:kept]
	}
	next := int32(0)
	for ordinal, first := range firsts {
		isFirst := int32(kernel.Bit(first == 0))
		firsts[ordinal] = next
		firsts[ordinal] = firsts[first-1+isFirst*int32(ordinal+1)]
		next += isFirst
	}
	t.len = int(next)
}
