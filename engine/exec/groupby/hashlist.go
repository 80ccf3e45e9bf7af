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

// hashList has an entry for each of some texts of one shard: a word whose high bits are those of the text's hash.
// Texts with different hashes are different. Equal hashes are taken for equal texts only where that is on the safe side.
type hashList struct {
	entries []uint64
	codes   []uint32 // or the numbers of codes: one for each entry

	// mergeEqual moves the entries that may be equal to another to the front, and partitions them by their highest byte. The same
	// partition of all shards fits into the processor's cache.
	starts [hashPartitions + 1]int
}

const hashPartitions = 256

// newHashList returns a list of some codes, whose entries are still to be set.
func (g *grouper) newHashList(codes []uint32) (*hashList, error) {
	// An entry has a part of the filters of repeatedHashes, and one list at a time is copied to be partitioned.
	const entryBytes, filterBytes = 8 + 4, 2
	bytes := entryBytes * int64(len(codes))
	bytes += bytes/int64(len(g.speculation.shards)) + filterBytes*int64(len(codes)) + 8*hashPartitions
	if err := g.speculation.keep(g, bytes); err != nil {
		return nil, err
	}
	l := dirtyHashList(len(codes))
	copy(l.codes, codes)
	return l, nil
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

// bloomFilter is a set of hashes that has some more than were added. A hash sets two bits of one word, by its highest 44 bits.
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
		word, pattern := &f[hashes[i]>>32&mask], bloomPatterns[hashes[i]>>20&1023]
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
	for _, l := range lists {
		all += len(l.entries)
	}
	seen, repeated := newBloomFilter(all/16), newBloomFilter(all/64)
	defer seen.recycle()
	var room [64]uint64
	for _, l := range lists {
		for some := range slices.Chunk(l.entries, len(room)) {
			repeated.add(scan.AppendChosen(room[:0], some, seen.add(some)))
		}
	}
	return repeated
}

// partitionRepeats sets starts, and returns the entries that are equal to no other.
func (l *hashList) partitionRepeats(repeated bloomFilter) (unique []uint64) {
	n := 0
	for from := 0; from < len(l.entries); from += 64 {
		for i := range scan.BitsOf(repeated.has(l.entries[from:min(from+64, len(l.entries))])) {
			l.entries[n], l.entries[from+i] = l.entries[from+i], l.entries[n]
			l.codes[n], l.codes[from+i] = l.codes[from+i], l.codes[n]
			n++
		}
	}
	var next [hashPartitions]int
	for _, entry := range l.entries[:n] {
		next[entry>>56]++
	}
	for p, count := range next {
		next[p] = l.starts[p]
		l.starts[p+1] = l.starts[p] + count
	}
	from := dirtyHashList(n)
	defer from.recycle()
	copy(from.entries, l.entries)
	copy(from.codes, l.codes)
	for i, entry := range from.entries {
		at := next[entry>>56]
		next[entry>>56]++
		l.entries[at] = entry
		l.codes[at] = from.codes[i]
	}
	return l.entries[n:]
}

// recycle hands the arrays of a list, which may be nil, to later statements.
func (l *hashList) recycle() {
	if l != nil {
		recycle.Free(&l.entries)
		recycle.Free(&l.codes)
	}
}

// eachPassing calls f with the code of each entry that passes a filter.
func (l *hashList) eachPassing(filter *hashFilter, f func(code uint32)) {
	for i := filter.nextPassing(l.entries, 0); i < len(l.entries); i = filter.nextPassing(l.entries, i+1) {
		f(l.codes[i])
	}
}

// hashFilter is a set of hashes that has some more than were added: all with the same highest bits. So it decides alike for a text
// in all shards.
type hashFilter struct {
	bits  []uint64
	shift uint
}

// newHashFilter returns the filter of some entries, which about one other hash in a thousand passes.
func newHashFilter(entries []uint64) *hashFilter {
	const maxBits = 26
	f := emptyHashFilter(min(bits.Len(uint(len(entries)))+10, maxBits))
	for _, entry := range entries {
		f.add(entry)
	}
	return f
}

// emptyHashFilter returns a filter that goes by so many of the highest bits.
func emptyHashFilter(sizeBits int) *hashFilter {
	return &hashFilter{bits: make([]uint64, 1<<sizeBits/64), shift: uint(64 - sizeBits)}
}

func (f hashFilter) add(entry uint64) {
	at := entry >> f.shift
	f.bits[at>>6] |= 1 << (at & 63)
}

func (f hashFilter) has(entry uint64) bool {
	at := entry >> (f.shift & 63)
	return f.bits[at>>6]>>(at&63)&1 != 0
}

// nextPassing returns the place of the first entry from one on that the filter has, or the number of entries.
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

// mergeEqual makes one entry of those of some lists that are equal in the bits of a mask, which has at least the highest 44. For
// the second and each further one it calls merge with what the earlier ones came to. It calls use, unless that is nil, with all
// results, some at a time. It reorders the lists.
func mergeEqual(ctx context.Context, lists []*hashList, mask uint64, merge func(earlier, entry uint64) uint64, use func(merged []uint64)) error {
	repeated := repeatedHashes(lists)
	defer repeated.recycle()
	for _, l := range lists {
		if unique := l.partitionRepeats(repeated); use != nil {
			use(unique)
		}
		if err := ctx.Err(); err != nil {
			return err
		}
	}
	return mergePartitions(ctx, lists, mask, merge, use)
}

// mergePartitions is mergeEqual of the entries that are in partitions.
func mergePartitions(ctx context.Context, lists []*hashList, mask uint64, merge func(earlier, entry uint64) uint64, use func(merged []uint64)) error {
	var index []int32 // places in merged, plus 1
	var merged []uint64
	for p := range hashPartitions {
		n := 0
		for _, l := range lists {
			n += l.starts[p+1] - l.starts[p]
		}
		// An index that is mostly empty seldom needs a second probe, whose branch cannot be predicted.
		sizeBits := bits.Len(uint(4 * n))
		size := 1 << sizeBits
		index = slices.Grow(index[:0], size)[:size]
		clear(index)
		merged = slices.Grow(merged[:0], n)
		for _, l := range lists {
			for _, entry := range l.entries[l.starts[p]:l.starts[p+1]] {
				at := int((entry & mask) << 8 >> (64 - sizeBits))
				for index[at] != 0 && (merged[index[at]-1]^entry)&mask != 0 {
					at = (at + 1) & (size - 1)
				}
				if place := index[at]; place != 0 {
					merged[place-1] = merge(merged[place-1], entry)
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
