package storage

import (
	"bytes"
	"hash/maphash"
	"math/bits"

	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
)

// ValueIndex finds the contacts of a shard that have a text in an attribute, whatever its case and the blanks around it.
//
// It is no part of the shard's state, and writes do not maintain it. Its reader brings it up to date from the shard's journal, a chunk
// at a time. So it may have entries of values that are gone, and each hit is compared with the stored value. It is used by one
// goroutine at a time, with views of one shard.
type ValueIndex struct {
	attr schema.AttrID
	seed maphash.Seed
	// slots is an open hash table of 32 bits of a hash, and below them the row + 1. An empty slot is 0.
	slots []uint64
	used  int
	read  []uint64 // for each chunk, 1 + the commit up to which it is in the table; 0 if it is not
	buf   []byte
}

// NewValueIndex returns an empty index of a TEXT attribute.
func NewValueIndex(attr schema.AttrID) *ValueIndex {
	return &ValueIndex{attr: attr, seed: maphash.MakeSeed()}
}

// Bytes returns how much of the Go heap the index takes.
func (x *ValueIndex) Bytes() int64 { return 8 * int64(len(x.slots)+len(x.read)) }

// valueBlanks are what people paste around an address.
const valueBlanks = " \t\r\n\u00a0\u200b\ufeff"

// folded returns a text as it is compared. It is valid until the next call.
func (x *ValueIndex) folded(text []byte) []byte {
	x.buf = append(x.buf[:0], bytes.Trim(text, valueBlanks)...)
	for i, c := range x.buf {
		switch {
		case c >= 0x80:
			return bytes.ToLower(x.buf)
		case c >= 'A' && c <= 'Z':
			x.buf[i] = c + ('a' - 'A')
		}
	}
	return x.buf
}

func (x *ValueIndex) hash(text []byte) uint32 { return uint32(maphash.Bytes(x.seed, x.folded(text))) }

// Refresh brings the index up to date with the first chunk from c on that has changed, and returns the chunk after that one. It
// returns false if there is none. One call takes a few ms at most, so writers can be let in between two.
func (x *ValueIndex) Refresh(v *View, c int) (next int, more bool) {
	if c == 0 && x.used > 2*v.alive+schema.ChunkRows { // most entries are of values that are gone
		*x = *NewValueIndex(x.attr)
	}
	for len(x.read) < v.Chunks() {
		x.read = append(x.read, 0)
	}
	k, has := v.findColumn(x.attr)
	for ; has && c < v.Chunks(); c++ {
		if x.read[c] <= markAt(v.cols[k].changed, c) {
			x.readChunk(v, c)
			return c + 1, true
		}
	}
	return c, false
}

// readChunk adds the values of the rows of a chunk that were touched since it was last read, or else of all.
func (x *ValueIndex) readChunk(v *View, c int) {
	rows := make([]uint64, len(v.Live(c)))
	if x.read[c] == 0 || !v.Touched(c, x.read[c]-1, rows) {
		rows = v.Live(c)
	}
	chunks := v.AttrChunks(x.attr)
	var buf column.TextBuffer
	for w, word := range rows {
		for ; word != 0; word &= word - 1 {
			row := uint32(c<<16 | w<<6 | bits.TrailingZeros64(word))
			if text := textAt(chunks, &buf, row); len(text) > 0 {
				x.add(uint64(x.hash(text))<<32 | uint64(row+1))
			}
		}
	}
	x.read[c] = v.commit + 1
}

// maxEqualEntries is how many contacts with one value the index holds at most. Whoever asks needs to know only that there are
// several, and a value that millions share would make each insertion pass them all.
const maxEqualEntries = 64

func (x *ValueIndex) add(entry uint64) {
	if 4*(x.used+1) > 3*len(x.slots) {
		x.grow()
	}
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

func (x *ValueIndex) grow() {
	old := x.slots
	x.slots = make([]uint64, max(64, 2*len(old)))
	x.used = 0
	for _, entry := range old {
		if entry != 0 {
			x.add(entry)
		}
	}
}

// Find calls each with the row and the stored text of every contact that has a value, as far as the index is up to date. complete is
// false if so many have had the value that the index may lack some. The text is valid during the call.
func (x *ValueIndex) Find(v *View, value []byte, each func(row uint32, text []byte)) (complete bool) {
	if len(x.slots) == 0 {
		return true
	}
	sought := bytes.Clone(x.folded(value))
	hash, mask := uint64(x.hash(value)), uint64(len(x.slots)-1)
	chunks := v.AttrChunks(x.attr)
	var buf column.TextBuffer
	equal := 0
	for at := hash & mask; x.slots[at] != 0; at = (at + 1) & mask {
		if x.slots[at]>>32 != hash {
			continue
		}
		equal++
		row := uint32(x.slots[at]) - 1
		if text := textAt(chunks, &buf, row); len(text) > 0 && bytes.Equal(x.folded(text), sought) {
			each(row, text)
		}
	}
	return equal < maxEqualEntries
}
