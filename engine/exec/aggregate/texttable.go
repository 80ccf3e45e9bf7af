package aggregate

import (
	"bytes"
	"encoding/binary"
	"math/bits"

	"github.com/zeebo/xxh3"
)

// TextBatch is texts that are looked up together. The zero value is empty.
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

// End makes a text of what was appended to Bytes since the last one.
func (b *TextBatch) End() {
	b.n++
	b.ends[b.n] = len(b.Bytes)
}

// Len returns the number of texts.
func (b *TextBatch) Len() int { return b.n }

// Full says whether the batch takes no more texts.
func (b *TextBatch) Full() bool { return b.n == ProbeBatch || len(b.Bytes) >= batchBytes }

// Reset makes the batch empty.
func (b *TextBatch) Reset() {
	b.Bytes = b.Bytes[:0]
	b.n = 0
}

func (b *TextBatch) text(i int) []byte { return b.Bytes[b.ends[i]:b.ends[i+1]] }

// textTable numbers byte strings from 0, in the order in which they are first seen. It is a hash table with linear probing.
// The zero value is empty.
type textTable struct {
	pages     [][]byte // each text after its length, a uvarint; pages never move
	pageBytes int64    // the capacity of all pages
	places    []uint32 // by number: page<<pageBits | offset

	// An entry of the index is hash<<32 | number+1, or 0 if it is free. Its home follows from the highest bits of the hash, so
	// the index grows without reading a text. The length is a power of two.
	index   []uint64
	indexed int    // how many texts the index has
	loaded  uint64 // takes the loads of prefetch, which the compiler would drop otherwise
}

// Pages double from firstPage bytes to 2^pageBits. A longer text has a page of its own. Places have room for 4,096 pages, which
// is more than maxBudget allows.
const (
	firstPage = 256
	pageBits  = 20
)

func hashText(text []byte) uint32 { return uint32(xxh3.Hash(text) >> 32) }

func (t *textTable) len() int { return len(t.places) }

func (t *textTable) shift() uint { return uint(bits.LeadingZeros32(uint32(len(t.index)))+1) & 31 }

func (t *textTable) bytes() int64 {
	return t.pageBytes + 4*int64(cap(t.places)) + 8*int64(len(t.index))
}

// text returns the bytes of a number. They are read only.
func (t *textTable) text(number int32) []byte { return t.textAt(t.places[number]) }

// textsOf sets texts[i] to the bytes of numbers[i], of which there are at most ProbeBatch. It goes step by step for all of them, so
// that their cache misses overlap. No text is nil.
func (t *textTable) textsOf(texts [][]byte, numbers []int32) {
	var room [ProbeBatch]uint32
	places := room[:len(numbers)]
	for i, number := range numbers {
		places[i] = t.places[number]
	}
	if t.len() > cachedEntries {
		t.prefetchTexts(places)
	}
	pages := t.pages
	for i, place := range places {
		// This is the first case of textAt, which the compiler does not inline.
		stored := pages[place>>pageBits][place&(1<<pageBits-1):]
		if length := int(stored[0]); length < 0x80 {
			texts[i] = stored[1 : 1+length]
		} else {
			texts[i] = t.textAt(place)
		}
	}
}

func (t *textTable) textAt(place uint32) []byte {
	stored := t.pages[place>>pageBits][place&(1<<pageBits-1):]
	if length := int(stored[0]); length < 0x80 {
		return stored[1 : 1+length]
	}
	length, used := binary.Uvarint(stored)
	return stored[used:][:length]
}

// growth returns how many bytes the table allocates when it is asked for n texts, without those of a new page.
func (t *textTable) growth(n int) int64 {
	growth := 8 * int64(max(0, indexLength(t.indexed, n)-len(t.index)))
	if need := len(t.places) + n; need > cap(t.places) {
		growth += 4 * int64(capacityFor(need)-cap(t.places))
	}
	return growth
}

// grow makes room for n more texts.
func (t *textTable) grow(n int) {
	t.places = withCapacity(t.places, len(t.places)+n)
	length := indexLength(t.indexed, n)
	if length <= len(t.index) {
		return
	}
	old := t.index
	t.index = make([]uint64, length)
	index, shift, mask := t.index, t.shift(), uint32(length-1)
	// Which entries are free cannot be predicted, so the others are first moved together without a branch.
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

// number sets numbers[i] to the number of text i of a batch.
func (t *textTable) number(numbers []int32, batch *TextBatch) {
	t.grow(batch.Len())
	var room [ProbeBatch]uint32
	hashes := room[:batch.Len()]
	for i := range hashes {
		hashes[i] = hashText(batch.text(i))
	}
	if len(t.index) >= cachedEntries {
		t.prefetch(hashes)
	}
	for i, hash := range hashes {
		numbers[i] = t.probe(hash, batch.text(i))
	}
}

// storeAll is number of texts that the table has not, and that will not be looked for.
func (t *textTable) storeAll(numbers []int32, batch *TextBatch) {
	t.grow(batch.Len())
	// Where the page has room for all and each length takes one byte, as with ids, nothing is decided for each text.
	last := len(t.pages) - 1
	need := len(batch.Bytes) + batch.Len() + shortText
	if last < 0 || cap(t.pages[last])-len(t.pages[last]) < need || !batch.allShort() {
		for i := range batch.Len() {
			numbers[i] = t.store(batch.text(i))
		}
		return
	}
	page, used := t.pages[last][:cap(t.pages[last])], len(t.pages[last])
	texts := batch.Bytes[:len(batch.Bytes)+shortText]
	first := len(t.places)
	t.places = t.places[:first+batch.Len()]
	for i := range batch.Len() {
		length := batch.ends[i+1] - batch.ends[i]
		numbers[i] = int32(first + i)
		t.places[first+i] = uint32(last<<pageBits | used)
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
	t.places = grown(t.places, t.len()+other.len())
	for number, place := range other.places {
		t.places[int(first)+number] = place + moved
	}
	t.pages = append(t.pages, other.pages...)
	t.pageBytes += other.pageBytes
	return first, true
}

// shortText is the length up to which a text is copied as one fixed piece, with whatever follows it.
const shortText = 16

// allShort says whether each text can be read as such a piece, which then has all of it.
func (b *TextBatch) allShort() bool {
	longest := 0
	for i := range b.n {
		longest = max(longest, b.ends[i+1]-b.ends[i])
	}
	return longest <= shortText && cap(b.Bytes)-len(b.Bytes) >= shortText
}

// prefetch loads what the lookups of some hashes will need: their entries, then the places of the texts that probably match, then
// these texts. Within each step no branch depends on a load, so the processor waits for many at once.
func (t *textTable) prefetch(hashes []uint32) {
	var room [ProbeBatch]uint32
	index, shift, mask := t.index, t.shift(), uint32(len(t.index)-1)
	n := 0
	for _, hash := range hashes {
		// Many texts lie one entry after their home.
		entry := index[hash>>shift]
		if next := index[(hash>>shift+1)&mask]; uint32(entry>>32) != hash {
			entry = next
		}
		room[n%ProbeBatch] = uint32(entry)
		matches := 0
		if (entry-1)>>32 == uint64(hash) && hash != 1<<32-1 { // a free entry wraps round to that hash
			matches = 1
		}
		n += matches
	}
	found := room[:n]
	for i, number := range found {
		found[i] = t.places[number-1]
	}
	t.prefetchTexts(found)
}

// prefetchTexts loads the beginnings of some texts.
func (t *textTable) prefetchTexts(places []uint32) {
	loaded := uint64(0)
	for _, place := range places {
		page := t.pages[place>>pageBits]
		offset := int(place & (1<<pageBits - 1))
		const cacheLine = 64
		loaded += uint64(page[offset]) + uint64(page[min(offset+cacheLine, len(page)-1)])
	}
	t.loaded = loaded
}

// numberOf returns the number of one text, and whether it is new.
func (t *textTable) numberOf(text []byte) (number int32, fresh bool) {
	t.grow(1)
	before := t.len()
	number = t.probe(hashText(text), text)
	return number, t.len() > before
}

// probe finds or adds a text, for which there is room.
func (t *textTable) probe(hash uint32, text []byte) int32 {
	index, mask := t.index, uint32(len(t.index)-1)
	for at := hash >> t.shift(); ; at = (at + 1) & mask {
		entry := index[at]
		if entry == 0 {
			number := t.store(text)
			index[at] = uint64(hash)<<32 | uint64(number+1)
			t.indexed++
			return number
		}
		if number := int32(entry) - 1; uint32(entry>>32) == hash && bytes.Equal(t.text(number), text) {
			return number
		}
	}
}

// store gives out the next number for a text, and leaves the index as it is.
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
	t.places = append(t.places, uint32(last<<pageBits|len(*page)))
	free := (*page)[len(*page):cap(*page)]
	used := binary.PutUvarint(free, uint64(len(text)))
	used += copy(free[used:], text)
	*page = (*page)[:len(*page)+used]
	return int32(len(t.places) - 1)
}
