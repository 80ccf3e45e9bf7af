package lookup

import (
	"math"
	"math/bits"
	"slices"

	"github.com/musterdb/muster/storage/kernel"
)

// rankTable numbers a set of integers from 1 in their order, by tables of kernel.Rank. Where there are wide gaps, as between the ids of
// products, only the pages of 32 neighbours that have a member get an entry. The table then stays in the processor's cache.
type rankTable struct {
	lo      int64
	pages   []uint64 // the ranks of these pages; nil if all have an entry
	entries []uint64
}

const (
	pageBits          = 5
	maxSpan           = 1 << 30
	maxSpanPerKey     = 256
	unpagedSpanPerKey = 16
)

// newRankTable returns the table of distinct integers. It has no entries if they lie too far apart.
func newRankTable(integers []int64) rankTable {
	if len(integers) == 0 {
		return rankTable{entries: []uint64{0}}
	}
	lo, hi := kernel.Bounds(integers)
	span, count := uint64(hi-lo), uint64(len(integers))
	if span >= min(maxSpanPerKey*count, maxSpan) {
		return rankTable{}
	}
	t := rankTable{lo: lo}
	members := make([]uint32, count)
	for i, integer := range integers {
		members[i] = uint32(integer - lo)
	}
	if span >= unpagedSpanPerKey*count {
		t.pages = ranksOf(members, pageBits)
		kernel.Rank(members, t.pages, members, 0, pageBits)
	}
	t.entries = ranksOf(members, 0)
	return t
}

// ranksOf returns the table of some values without their lowest bits.
func ranksOf(values []uint32, lowest int) []uint64 {
	entries := make([]uint64, slices.Max(values)>>lowest>>5+2)
	for _, value := range values {
		member := value >> lowest
		entries[member>>5] |= 1 << (member & 31)
	}
	before := 0
	for i, entry := range entries {
		entries[i] |= uint64(before) << 32
		before += bits.OnesCount64(entry)
	}
	return entries
}

// findRanks is FindIntegers.
func findRanks[W Word](t *rankTable, rows []uint32, keys []W, base, lo, hi int64) {
	// The kernel sees 32 bits of a key's distance from the first member, which must not make a distant key look like a near one.
	if uint64(hi-lo) < maxSpan && uint64(lo-t.lo+maxSpan) < 2*maxSpan {
		rankOffsets(t, rows, keys, base-t.lo)
		return
	}
	for i, key := range keys {
		rows[i] = uint32(min(uint64(int64(key)+base-t.lo), math.MaxUint32))
	}
	rankOffsets(t, rows, rows[:len(keys)], 0)
}

func rankOffsets[W Word](t *rankTable, rows []uint32, keys []W, offset int64) {
	if t.pages == nil {
		kernel.Rank(rows, t.entries, keys, offset, 0)
		return
	}
	kernel.Rank(rows, t.pages, keys, offset, pageBits)
	kernel.Rank(rows, t.entries, rows[:len(keys)], 0, 0)
}
