package groupby

import (
	"context"
	"math/bits"
	"slices"

	"github.com/musterdb/muster/engine/internal/recycle"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
)

// hashList has a 64-bit entry for each of one shard's texts, whose high bits are the text's hash. Callers treat equal hashes
// as equal texts only where a collision cannot make the result wrong.
type hashList struct {
	entries []uint64
	codes   []uint32 // the dictionary code or ordinal of each entry

	// mergeEqual moves the entries that may be equal to another to the front, and partitions them by their highest byte. The same
	// partition of all shards fits into the CPU cache.
	starts [hashPartitions + 1]int
}

const hashPartitions = 256

// newHashList returns a list of the given codes, whose entries are still to be set.
func (g *grouper) newHashList(codes []uint32) (*hashList, error) {
	// Charge also for the Bloom filters of repeatedHashes, and for the one list at a time that partitioning copies.
	const entryBytes, filterBytes = 8 + 4, 2
	bytes := entryBytes * int64(len(codes))
	bytes += bytes/int64(len(g.speculation.shards)) + filterBytes*int64(len(codes)) + 8*hashPartitions
	if err := g.speculation.chargeRetained(g, bytes); err != nil {
		return nil, err
	}
	list := dirtyHashList(len(codes))
	copy(list.codes, codes)
	return list, nil
}

func dirtyHashList(n int) *hashList {
	return &hashList{entries: recycle.Dirty[uint64](n), codes: recycle.Dirty[uint32](n)}
}

// hashTexts sets hashes[i] to the hash of the text of codes[i]. It stops when the statement ends.
func (g *grouper) hashTexts(hashes []uint64, d *column.Dict, codes []uint32) error {
	for from := 0; from < len(codes); from += column.FetchCodes {
		to := min(from+column.FetchCodes, len(codes))
		g.reader.Fingerprints(hashes[from:to], d, codes[from:to])
		if err := g.w.Check(); err != nil {
			return err
		}
	}
	return nil
}

// bloomFilter is a blocked Bloom filter. The top 44 bits of a hash select two bits in one word.
type bloomFilter []uint64

func newBloomFilter(words int) bloomFilter { return recycle.Make[uint64](1 << bits.Len(uint(words))) }

func (f *bloomFilter) recycle() { recycle.Free((*[]uint64)(f)) }

// bloomPatterns are ways to choose two bits of a word. Looking one up is faster than two shifts.
var bloomPatterns = func() (patterns [1024]uint64) {
	for i := range patterns {
		patterns[i] = 1<<(i&31) | 1<<(32+i>>5)
	}
	return patterns
}()

// add adds at most 64 hashes, and returns a bit for each that the filter had already.
//
//go:noinline
func (f bloomFilter) add(hashes []uint64) (had uint64) {
	mask := uint64(len(f) - 1)
	for i := len(hashes) - 1; i >= 0; i-- {
		word := &f[hashes[i]>>32&mask]
		pattern := bloomPatterns[hashes[i]>>20&1023]
		had += had + kernel.Bit(pattern&^*word == 0)
		*word |= pattern
	}
	return had
}

// has takes at most 64 hashes, and returns a bit for each that the filter has.
//
//go:noinline
func (f bloomFilter) has(hashes []uint64) (has uint64) {
	mask := uint64(len(f) - 1)
	for i := len(hashes) - 1; i >= 0; i-- {
		has += has + kernel.Bit(bloomPatterns[hashes[i]>>20&1023]&^f[hashes[i]>>32&mask] == 0)
	}
	return has
}

// repeatedHashes returns a filter that has each hash which occurs more than once in some lists, and about one in twenty of the others.
func repeatedHashes(lists []*hashList) bloomFilter {
	all := 0
	for _, list := range lists {
		all += len(list.entries)
	}
	seen := newBloomFilter(all / 16)
	repeated := newBloomFilter(all / 64)
	defer seen.recycle()
	var buf [64]uint64
	for _, list := range lists {
		for subset := range slices.Chunk(list.entries, len(buf)) {
			repeated.add(scan.AppendChosen(buf[:0], subset, seen.add(subset)))
		}
	}
	return repeated
}

// partitionRepeats moves the entries that may be duplicates to the front, partitions them by their top byte, and sets
// starts. It returns the rest, which are certainly unique.
func (list *hashList) partitionRepeats(repeated bloomFilter) (unique []uint64) {
	n := 0
	for from := 0; from < len(list.entries); from += 64 {
		for i := range scan.BitsOf(repeated.has(list.entries[from:min(from+64, len(list.entries))])) {
			list.entries[n], list.entries[from+i] = list.entries[from+i], list.entries[n]
			list.codes[n], list.codes[from+i] = list.codes[from+i], list.codes[n]
			n++
		}
	}
	var next [hashPartitions]int
	for _, entry := range list.entries[:n] {
		next[entry>>56]++
	}
	for p, count := range next {
		next[p] = list.starts[p]
		list.starts[p+1] = list.starts[p] + count
	}
	from := dirtyHashList(n)
	defer from.recycle()
	copy(from.entries, list.entries)
	copy(from.codes, list.codes)
	for i, entry := range from.entries {
		at := next[entry>>56]
		next[entry>>56]++
		list.entries[at] = entry
		list.codes[at] = from.codes[i]
	}
	return list.entries[n:]
}

// recycle hands the arrays of a list, which may be nil, to later statements.
func (list *hashList) recycle() {
	if list != nil {
		recycle.Free(&list.entries)
		recycle.Free(&list.codes)
	}
}

// eachPassing calls f with the code of each entry that passes a filter.
func (list *hashList) eachPassing(filter *hashFilter, f func(code uint32)) {
	for i := filter.nextPassing(list.entries, 0); i < len(list.entries); i = filter.nextPassing(list.entries, i+1) {
		f(list.codes[i])
	}
}

// hashFilter is a bitmap indexed by the top bits of a hash. It has false positives, but they are the same in all shards.
type hashFilter struct {
	bits  []uint64
	shift uint
}

// newHashFilter returns a filter of the entries with a false-positive rate of about 0.1 %.
func newHashFilter(entries []uint64) *hashFilter {
	const maxBits = 26
	sizeBits := min(bits.Len(uint(len(entries)))+10, maxBits)
	f := &hashFilter{bits: make([]uint64, 1<<sizeBits/64), shift: uint(64 - sizeBits)}
	for _, entry := range entries {
		f.add(entry)
	}
	return f
}

func (f hashFilter) add(entry uint64) {
	at := entry >> f.shift
	f.bits[at>>6] |= 1 << (at & 63)
}

func (f hashFilter) has(entry uint64) bool {
	at := entry >> (f.shift & 63)
	return f.bits[at>>6]>>(at&63)&1 != 0
}

// nextPassing returns the index of the first passing entry at or after from, or len(entries).
//
//go:noinline
func (f hashFilter) nextPassing(entries []uint64, from int) int {
	for i, entry := range entries[from:] {
		if f.has(entry) {
			return from + i
		}
	}
	return len(entries)
}

// mergeEqual combines the entries of all lists that are equal under mask, which must include the top 44 bits. merge folds
// each duplicate into the running result. use, if not nil, receives all results in batches. The lists are reordered.
func mergeEqual(ctx context.Context, lists []*hashList, mask uint64, merge func(earlier, entry uint64) uint64, use func(merged []uint64)) error {
	repeated := repeatedHashes(lists)
	defer repeated.recycle()
	for _, list := range lists {
		if unique := list.partitionRepeats(repeated); use != nil {
			use(unique)
		}
		if err := ctx.Err(); err != nil {
			return err
		}
	}
	return mergePartitions(ctx, lists, mask, merge, use)
}

// mergePartitions merges the possible duplicates, with a small hash table for each partition.
func mergePartitions(ctx context.Context, lists []*hashList, mask uint64, merge func(earlier, entry uint64) uint64, use func(merged []uint64)) error {
	var index []int32 // positions in merged, plus 1
	var merged []uint64
	for p := range hashPartitions {
		n := 0
		for _, list := range lists {
			n += list.starts[p+1] - list.starts[p]
		}
		// An index that is mostly empty seldom needs a second probe, whose branch is unpredictable.
		sizeBits := bits.Len(uint(4 * n))
		size := 1 << sizeBits
		index = slices.Grow(index[:0], size)[:size]
		clear(index)
		merged = slices.Grow(merged[:0], n)
		for _, list := range lists {
			for _, entry := range list.entries[list.starts[p]:list.starts[p+1]] {
				at := int((entry & mask) << 8 >> (64 - sizeBits))
				for index[at] != 0 && (merged[index[at]-1]^entry)&mask != 0 {
					at = (at + 1) & (size - 1)
				}
				if position := index[at]; position != 0 {
					merged[position-1] = merge(merged[position-1], entry)
					continue
				}
				merged = append(merged, entry)
				index[at] = int32(len(merged))
			}
		}
		if use != nil {
			use(merged)
		}
		if err := ctx.Err(); err != nil {
			return err
		}
	}
	return nil
}
