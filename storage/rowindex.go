package storage

import (
	"math/bits"
	"runtime"

	"github.com/musterdb/muster/storage/schema"
)

// RowIndex finds the contacts of a shard by hashes that are computed from their attributes.
//
// It is no part of the shard's state, and writes do not maintain it. Its reader brings it up to date from the shard's journal, a chunk
// at a time. So it may have entries of values that are gone, and each hit must be compared with the stored value. All indexes of a shard
// are used by one goroutine at a time, with views of that shard.
type RowIndex struct {
	attrs        []schema.AttrID
	appendHashes func(dst []uint32, v *View, row uint32) []uint32
	// slots is an open hash table of 32 bits of a hash, and below them the row + 1. An empty slot is 0.
	slots []uint64
	used  int
	read  []uint64 // for each chunk, 1 + the commit up to which it is in the table; 0 if it is not
}

// NewRowIndex returns an empty index. appendHashes gives a contact at most two hashes, which depend on its id and on attrs alone.
func NewRowIndex(attrs []schema.AttrID, appendHashes func(dst []uint32, v *View, row uint32) []uint32) *RowIndex {
	return &RowIndex{attrs: attrs, appendHashes: appendHashes}
}

// Bytes returns how much of the Go heap the index takes.
func (x *RowIndex) Bytes() int64 { return 8 * int64(len(x.slots)+len(x.read)) }

// Refresh brings the index up to date with the first chunk from c on that has changed, and returns the chunk after that one. It
// returns false if there is none. One call takes a few ms at most, so writers can be let in between two.
func (x *RowIndex) Refresh(v *View, c int) (next int, more bool) {
	if c == 0 && x.used > 2*v.alive+schema.ChunkRows { // many entries are of values that are gone
		*x = *NewRowIndex(x.attrs, x.appendHashes)
	}
	for len(x.read) < v.Chunks() {
		x.read = append(x.read, 0)
	}
	for ; c < v.Chunks(); c++ {
		if x.read[c] <= v.Changed(c, x.attrs, nil) {
			x.readChunk(v, c)
			return c + 1, true
		}
	}
	return c, false
}

// readChunk adds the rows of a chunk that were touched since it was last read, or else all.
func (x *RowIndex) readChunk(v *View, c int) {
	live := v.Live(c)
	rows := make([]uint64, len(live))
	if x.read[c] == 0 || !v.touchedInBulk(c, x.read[c]-1, rows) {
		rows = live
	}
	// The entries are collected first, so that the table grows once, and the cache misses of their insertions overlap.
	count := 0
	for w := range rows {
		count += bits.OnesCount64(rows[w] & live[w])
	}
	entries := make([]uint64, 0, count)
	var hashes []uint32
	for w := range rows {
		for word := rows[w] & live[w]; word != 0; word &= word - 1 {
			row := uint32(c<<16 | w<<6 | bits.TrailingZeros64(word))
			hashes = x.appendHashes(hashes[:0], v, row)
			for _, hash := range hashes {
				entries = append(entries, uint64(hash)<<32|uint64(row+1))
			}
		}
	}
	if x.read[c] == 0 { // otherwise the table has most of them already
		x.reserve(len(entries))
	}
	for _, entry := range entries {
		x.add(entry)
	}
	x.read[c] = v.commit + 1
}

// touchedInBulk is Touched for attributes, and for any number of rows of a large chunk.
func (v *View) touchedInBulk(c int, since uint64, rows []uint64) bool {
	const fewRows = 4096 // reading them all is not worth the memory of stamps
	return v.Touched(c, since, rows) || v.ChunkLen(c) > fewRows && c < len(v.journals) && v.journals[c].stampedSince(since, v.commit, rows)
}

// maxEqualEntries is how many contacts with one value the index holds at most. Whoever asks needs to know only that there are
// several, and a value that millions share would make each insertion pass them all.
const maxEqualEntries = 64

func (x *RowIndex) add(entry uint64) {
	x.reserve(1)
	mask := uint64(len(x.slots) - 1)
	at, equal := entry>>32&mask, 0
	for ; x.slots[at] != 0; at = (at + 1) & mask {
		if x.slots[at]>>32 == entry>>32 {
			equal++
		}
		if x.slots[at] == entry || equal == maxEqualEntries {
			return
		}
	}
	x.slots[at] = entry
	x.used++
}

// reserve makes room for so many more entries. A quarter of the slots stays empty.
func (x *RowIndex) reserve(more int) {
	if 4*(x.used+more) > 3*len(x.slots) {
		x.grow(x.used + more)
	}
}

func (x *RowIndex) grow(entries int) {
	old := x.slots
	x.slots = make([]uint64, max(64, 1<<bits.Len(uint(4*entries/3))))
	x.used = 0
	for _, entry := range old {
		if entry != 0 {
			x.add(entry)
		}
	}
}

// Fetch brings into the processor's cache what Candidates reads first for some keys, whose low halves are their hashes.
func (x *RowIndex) Fetch(keys []int64) {
	if len(x.slots) == 0 {
		return
	}
	var read uint64
	for _, key := range keys {
		read += x.slots[int(uint32(key))&(len(x.slots)-1)]
	}
	runtime.KeepAlive(read)
}

// Candidates calls each with every row that has or had a hash, as far as the index is up to date. complete is false if so many have
// had it that the index may lack some.
func (x *RowIndex) Candidates(hash uint32, each func(row uint32)) (complete bool) {
	if len(x.slots) == 0 {
		return true
	}
	mask := uint64(len(x.slots) - 1)
	equal := 0
	for at := uint64(hash) & mask; x.slots[at] != 0; at = (at + 1) & mask {
		if uint32(x.slots[at]>>32) == hash {
			equal++
			each(uint32(x.slots[at]) - 1)
		}
	}
	return equal < maxEqualEntries
}
