package groupby

import (
	"context"
	"math/bits"
	"slices"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/storage/column"
)

// hashList has an entry for each of some texts of one shard: a word whose high bits are those of the text's hash.
// The entries are partitioned by their highest byte, so that the same partition of all shards fits into the processor's cache.
// Texts with different hashes are different. Equal hashes are taken for equal texts only where that is on the safe side.
type hashList struct {
	entries []uint64
	codes   []uint32 // or the numbers of codes: one for each entry
	starts  [hashPartitions + 1]int
}

const hashPartitions = 256

// hashedBytes is about how many bytes of texts are decoded at once.
const hashedBytes = 8 << 10

// roomForHashes returns an empty slice of the scratch with room for so many hashes.
func (g *grouper) roomForHashes(n int) ([]uint64, error) {
	if err := g.reserve(8 * int64(n)); err != nil {
		return nil, err
	}
	g.hashes = slices.Grow(g.hashes[:0], n)
	return g.hashes, nil
}

// hashTexts returns the hashes of the texts of some codes. It stops when the statement ends.
func (g *grouper) hashTexts(d *column.Dict, codes []uint32) ([]uint64, error) {
	hashes, err := g.roomForHashes(len(codes))
	if err != nil {
		return nil, err
	}
	var room [column.FetchCodes]int32
	for len(hashes) < len(codes) {
		some := codes[len(hashes):min(len(hashes)+len(room), len(codes))]
		d.Fetch(some)
		// A text that was just written is slow to read, so several are decoded before the first is hashed.
		texts, ends := d.AppendTexts(g.key[:0], room[:0], some, hashedBytes)
		g.key = texts
		from := int32(0)
		for _, end := range ends {
			hashes = append(hashes, scalar.HashKey(texts[from:end]))
			from = end
		}
		if err := g.w.Check(); err != nil {
			return nil, err
		}
	}
	return hashes, nil
}

func newHashList(entries []uint64, codes []uint32) *hashList {
	l := &hashList{entries: make([]uint64, len(entries)), codes: make([]uint32, len(entries))}
	var next [hashPartitions]int
	for _, entry := range entries {
		next[entry>>56]++
	}
	for p, n := range next {
		next[p] = l.starts[p]
		l.starts[p+1] = l.starts[p] + n
	}
	for i, entry := range entries {
		at := next[entry>>56]
		next[entry>>56]++
		l.entries[at] = entry
		l.codes[at] = codes[i]
	}
	return l
}

func (l *hashList) bytes() int64 { return (8+4)*int64(len(l.entries)) + 8*hashPartitions }

// eachPassing calls f with the code of each entry that passes a filter.
func (l *hashList) eachPassing(filter *hashFilter, f func(code uint32)) {
	for i, entry := range l.entries {
		if filter.has(entry) {
			f(l.codes[i])
		}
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
	sizeBits := min(bits.Len(uint(len(entries)))+10, maxBits)
	f := &hashFilter{bits: make([]uint64, 1<<sizeBits/64), shift: uint(64 - sizeBits)}
	for _, entry := range entries {
		at := entry >> f.shift
		f.bits[at>>6] |= 1 << (at & 63)
	}
	return f
}

func (f *hashFilter) has(entry uint64) bool {
	at := entry >> (f.shift & 63)
	return f.bits[at>>6]>>(at&63)&1 != 0
}

// mergeEqual makes one entry of those of some lists that are equal in the bits of a mask, which has at least the highest 32. For
// the second and each further one it calls merge with what the earlier ones came to. It calls use, unless that is nil, with the
// results of each partition.
func mergeEqual(ctx context.Context, lists []*hashList, mask uint64, merge func(earlier, entry uint64) uint64, use func(merged []uint64)) error {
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
