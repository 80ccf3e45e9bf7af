package aggregate

import (
	"bytes"
	"encoding/binary"
	"math/bits"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/engine/exec/internal/hashtable"
)

// TextBatch holds texts that are interned together. The zero value is empty.
type TextBatch struct {
	// Bytes has the texts one after the other. A text may be appended to it directly, and is complete with End.
	Bytes []byte
	ends  [ProbeBatch + 1]int // ends[0] is 0
	n     int
}

// batchBytes is the length at which a batch is full. It bounds by how much a table can pass its budget.
const batchBytes = 64 << 10

// Add appends a text. The batch must not be full.
func (b *TextBatch) Add(text []byte) {
	b.Bytes = append(b.Bytes, text...)
	b.End()
}

// End completes the text that was appended to Bytes.
func (b *TextBatch) End() {
	b.n++
	b.ends[b.n] = len(b.Bytes)
}

// Len returns the number of texts.
func (b *TextBatch) Len() int { return b.n }

// Full reports whether the batch takes no more texts.
func (b *TextBatch) Full() bool { return b.n == ProbeBatch || len(b.Bytes) >= batchBytes }

// Reset makes the batch empty.
func (b *TextBatch) Reset() {
	b.Bytes = b.Bytes[:0]
	b.n = 0
}

func (b *TextBatch) text(i int) []byte { return b.Bytes[b.ends[i]:b.ends[i+1]] }

// textTable interns byte strings: it assigns ordinals from 0 in order of first appearance. It is a hash table with linear
// probing. The zero value is empty.
type textTable struct {
	pages     [][]byte // texts with uvarint length prefixes; pages never move
	pageBytes int64    // the capacity of all pages
	positions []uint32 // by ordinal: page<<pageBits | offset

	// An entry is hash<<32 | ordinal+1, or 0 if free. The hash's top bits select the bucket, so rehashing reads no text. The
	// length is a power of two.
	index        []uint64
	indexed      int    // how many texts the index has
	prefetchSink uint64 // keeps the compiler from removing the prefetching loads
}

// Page sizes double from firstPage to 2^pageBits bytes, and a longer text gets its own page. A position can address 4,096
// pages, which is more than maxBudget allows.
const (
	firstPage = 256
	pageBits  = 20
)

func hashText(text []byte) uint32 { return uint32(xxh3.Hash(text) >> 32) }

func (t *textTable) len() int { return len(t.positions) }

func (t *textTable) shift() uint { return uint(bits.LeadingZeros32(uint32(len(t.index)))+1) & 31 }

func (t *textTable) bytes() int64 {
	return t.pageBytes + 4*int64(cap(t.positions)) + 8*int64(len(t.index))
}

// text returns the bytes of an ordinal. They are read only.
func (t *textTable) text(ordinal int32) []byte { return t.textAt(t.positions[ordinal]) }

// textsOf sets texts[i] to the bytes of ordinals[i], of which there are at most ProbeBatch. It goes step by step for all of them, so
// that their cache misses overlap. No text is nil.
func (t *textTable) textsOf(texts [][]byte, ordinals []int32) {
	var buf [ProbeBatch]uint32
	positions := buf[:len(ordinals)]
	for i, ordinal := range ordinals {
		positions[i] = t.positions[ordinal]
	}
	if t.len() > cachedEntries {
		t.prefetchTexts(positions)
	}
	pages := t.pages
	for i, position := range positions {
		// This is the first case of textAt, which the compiler does not inline.
		stored := pages[position>>pageBits][position&(1<<pageBits-1):]
		if length := int(stored[0]); length < 0x80 {
			texts[i] = stored[1 : 1+length]
		} else {
			texts[i] = t.textAt(position)
		}
	}
}

func (t *textTable) textAt(position uint32) []byte {
	stored := t.pages[position>>pageBits][position&(1<<pageBits-1):]
	if length := int(stored[0]); length < 0x80 {
		return stored[1 : 1+length]
	}
	length, used := binary.Uvarint(stored)
	return stored[used:][:length]
}

// growth returns the bytes that interning n texts may allocate, excluding a new page.
func (t *textTable) growth(n int) int64 {
	growth := 8 * int64(max(0, indexLength(t.indexed, n)-len(t.index)))
	if need := len(t.positions) + n; need > cap(t.positions) {
		growth += 4 * int64(hashtable.CapacityFor(need)-cap(t.positions))
	}
	return growth
}

// grow makes room for n more texts.
func (t *textTable) grow(n int) {
	t.positions = withCapacity(t.positions, len(t.positions)+n)
	length := indexLength(t.indexed, n)
	if length <= len(t.index) {
		return
	}
	old := t.index
	t.index = make([]uint64, length)
	index := t.index
	shift := t.shift()
	mask := uint32(length - 1)
	// Which entries are free is unpredictable, so the others are first moved together without a branch.
	used := 0
	for _, entry := range old {
		old[used] = entry
		used += int(min(entry, 1))
	}
	for _, entry := range old[:used] {
		at := uint32(entry>>32) >> shift
		for index[at] != 0 {
			at = (at + 1) & mask
		}
		index[at] = entry
	}
}

// intern sets ordinals[i] to the ordinal of text i of a batch.
func (t *textTable) intern(ordinals []int32, batch *TextBatch) {
	t.grow(batch.Len())
	var buf [ProbeBatch]uint32
	hashes := buf[:batch.Len()]
	for i := range hashes {
		hashes[i] = hashText(batch.text(i))
	}
	if len(t.index) >= cachedEntries {
		t.prefetch(hashes)
	}
	for i, hash := range hashes {
		ordinals[i] = t.probe(hash, batch.text(i))
	}
}

// storeAll assigns ordinals without indexing. The texts must be new, and cannot be looked up later.
func (t *textTable) storeAll(ordinals []int32, batch *TextBatch) {
	t.grow(batch.Len())
	// Fast path for short texts such as ids: if all fit the current page, each is a fixed-size copy without branches.
	last := len(t.pages) - 1
	need := len(batch.Bytes) + batch.Len() + shortText
	if last < 0 || cap(t.pages[last])-len(t.pages[last]) < need || !batch.allShort() {
		for i := range batch.Len() {
			ordinals[i] = t.store(batch.text(i))
		}
		return
	}
	page := t.pages[last][:cap(t.pages[last])]
	used := len(t.pages[last])
	texts := batch.Bytes[:len(batch.Bytes)+shortText]
	first := len(t.positions)
	t.positions = t.positions[:first+batch.Len()]
	for i := range batch.Len() {
		length := batch.ends[i+1] - batch.ends[i]
		ordinals[i] = int32(first + i)
		t.positions[first+i] = uint32(last<<pageBits | used)
		page[used] = byte(length)
		*(*[shortText]byte)(page[used+1:]) = [shortText]byte(texts[batch.ends[i]:])
		used += 1 + length
	}
	t.pages[last] = page[:used]
}

// adopt takes over the pages of another table, as storeAll would its texts, and returns the number that the first of them has now.
// It returns false if the pages are too many.
func (t *textTable) adopt(other *textTable) (first int32, ok bool) {
	const maxPages = 1 << (32 - pageBits) / 4 // the full pages that the budget allows may still come
	if len(t.pages)+len(other.pages) > maxPages {
		return 0, false
	}
	first = int32(t.len())
	moved := uint32(len(t.pages)) << pageBits
	t.positions = extended(t.positions, t.len()+other.len())
	for ordinal, position := range other.positions {
		t.positions[int(first)+ordinal] = position + moved
	}
	t.pages = append(t.pages, other.pages...)
	t.pageBytes += other.pageBytes
	return first, true
}

// shortText is the length up to which a text is copied by one fixed-size move, including the bytes after it.
const shortText = 16

// allShort reports whether a fixed copy of shortText bytes covers each text and stays within the buffer.
func (b *TextBatch) allShort() bool {
	longest := 0
	for i := range b.n {
		longest = max(longest, b.ends[i+1]-b.ends[i])
	}
	return longest <= shortText && cap(b.Bytes)-len(b.Bytes) >= shortText
}

// prefetch loads what the lookups of some hashes will need: their entries, then the offsets of the likely matches, then
// these texts. Within each step no branch depends on a load, so the processor waits for many at once.
func (t *textTable) prefetch(hashes []uint32) {
	var buf [ProbeBatch]uint32
	index := t.index
	shift := t.shift()
	mask := uint32(len(t.index) - 1)
	n := 0
	for _, hash := range hashes {
		// Many texts are one entry past their home bucket.
		entry := index[hash>>shift]
		if next := index[(hash>>shift+1)&mask]; uint32(entry>>32) != hash {
			entry = next
		}
		buf[n%ProbeBatch] = uint32(entry)
		matches := 0
		if (entry-1)>>32 == uint64(hash) && hash != 1<<32-1 { // a free entry wraps around to that hash
			matches = 1
		}
		n += matches
	}
	found := buf[:n]
	for i, ordinal := range found {
		found[i] = t.positions[ordinal-1]
	}
	t.prefetchTexts(found)
}

// prefetchTexts loads the beginnings of some texts.
func (t *textTable) prefetchTexts(positions []uint32) {
	prefetchSink := uint64(0)
	for _, position := range positions {
		page := t.pages[position>>pageBits]
		offset := int(position & (1<<pageBits - 1))
		const cacheLine = 64
		prefetchSink += uint64(page[offset]) + uint64(page[min(offset+cacheLine, len(page)-1)])
	}
	t.prefetchSink = prefetchSink
}

// internOne returns the ordinal of one text, and whether it is new.
func (t *textTable) internOne(text []byte) (ordinal int32, isNew bool) {
	t.grow(1)
	before := t.len()
	ordinal = t.probe(hashText(text), text)
	return ordinal, t.len() > before
}

// probe finds or adds a text, for which there is room.
func (t *textTable) probe(hash uint32, text []byte) int32 {
	index := t.index
	mask := uint32(len(t.index) - 1)
	for at := hash >> t.shift(); ; at = (at + 1) & mask {
		entry := index[at]
		if entry == 0 {
			ordinal := t.store(text)
			index[at] = uint64(hash)<<32 | uint64(ordinal+1)
			t.indexed++
			return ordinal
		}
		if ordinal := int32(entry) - 1; uint32(entry>>32) == hash && bytes.Equal(t.text(ordinal), text) {
			return ordinal
		}
	}
}

// store appends a text and returns its ordinal, without indexing it.
func (t *textTable) store(text []byte) int32 {
	need := binary.MaxVarintLen32 + len(text)
	last := len(t.pages) - 1
	if last < 0 || cap(t.pages[last])-len(t.pages[last]) < need {
		last++
		size := max(need, min(firstPage<<min(last, pageBits), 1<<pageBits))
		t.pages = append(t.pages, make([]byte, 0, size))
		t.pageBytes += int64(size)
	}
	page := &t.pages[last]
	t.positions = append(t.positions, uint32(last<<pageBits|len(*page)))
	free := (*page)[len(*page):cap(*page)]
	used := binary.PutUvarint(free, uint64(len(text)))
	used += copy(free[used:], text)
	*page = (*page)[:len(*page)+used]
	return int32(len(t.positions) - 1)
}
