package column

import (
	"bytes"
	"slices"
	"sync"
	"unicode/utf8"

	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
	"github.com/musterdb/muster/storage/slab"
)

// readTexts reads the texts of a Plain chunk.
func (c *Chunk) readTexts(d *section.Decoder) {
	c.prints = growTo[uint8](c.alloc, nil, max(c.n, 1))
	c.readEntries(d, schema.MaxTextBytes)
}

// readSets reads the sets of an indexed Sets chunk, and lists the rows of each value.
func (c *Chunk) readSets(d *section.Decoder) {
	c.readEntries(d, 1+4*schema.MaxSetValues)
	if d.Err() == nil {
		c.postEntries(d)
	}
}

// readEntries reads the byte strings of all rows that are not null, of which none is longer than most. The references to
// them take more memory than a hostile image has bytes only if nearly all rows are null, and then at most a chunk's.
func (c *Chunk) readEntries(d *section.Decoder, most int) {
	c.data = growTo[uint8](c.alloc, nil, max(4*c.n, 4))
	refs := c.refs()
	for i := 0; i < c.n && d.Err() == nil; i++ {
		if i = c.readRun(d, refs, i); i == c.n || c.Null(i) {
			continue
		}
		b := d.Bytes(most)
		if c.prints != nil && !utf8.Valid(b) {
			d.Fail("row %d: a text that is not UTF-8", i)
		}
		if d.Err() != nil {
			return
		}
		if c.prints != nil {
			c.putText(i, b)
		} else {
			refs[i] = c.heap.put(c.alloc, b)
		}
	}
}

// longestRun bounds the bytes that are searched for an @ before a run, which may end after its first entry.
const longestRun = 2 << 10

// readRun reads entries from row i on as long as their lengths take one byte and the last page of the heap has room for
// them, and returns the first row that it did not read. An image has them as the page has, so they are copied together.
// That does not hold of texts with endings, which are read one by one.
func (c *Chunk) readRun(d *section.Decoder, refs []uint32, i int) int {
	page := len(c.heap.pages) - 1
	if page < 0 || c.endings != nil {
		return i
	}
	first, room := uint32(page)<<16|uint32(len(c.heap.pages[page])), heapPage-len(c.heap.pages[page])
	rest := d.Rest()
	rest = rest[:min(len(rest), room, longestRun)]
	if c.prints != nil && c.dict != nil {
		if at := bytes.IndexByte(rest, '@'); at >= 0 { // its text may have an ending
			rest = rest[:at]
		}
	}
	from, at := i, 0
	for ; i < c.n; i++ {
		if c.Null(i) {
			continue
		}
		if at == len(rest) || rest[at] >= utf8.RuneSelf || at+int(rest[at]) >= len(rest) {
			break
		}
		refs[i] = first + uint32(at)
		end := at + 1 + int(rest[at])
		if c.prints != nil {
			c.prints[i] = Print(rest[at+1 : end])
		}
		at = end
	}
	run := d.Raw(at)
	// The lengths between the texts are ASCII, so no character reaches from one text into the next.
	if c.prints != nil && !utf8.Valid(run) {
		d.Fail("rows %d to %d: a text that is not UTF-8", from, i-1)
		return c.n
	}
	c.heap.putRun(c.alloc, run)
	return i
}

// postScratch is the values of a chunk's sets while its postings are made.
type postScratch struct {
	codes        []uint32
	rows, sorted []uint16
}

var postScratches = sync.Pool{New: func() any { return new(postScratch) }}

// postEntries makes the postings of a Sets chunk that has none, and refuses entries that appendEntry would not write.
func (c *Chunk) postEntries(d *section.Decoder) {
	m := postScratches.Get().(*postScratch)
	defer postScratches.Put(m)
	m.codes, m.rows = m.codes[:0], m.rows[:0]
	ends := make([]uint32, c.dict.Len()+1) // first how many rows the code before has, then where a code's rows end
	for i, ref := range c.refs()[:c.n] {
		if c.Null(i) {
			continue
		}
		from := len(m.codes)
		codes, ok := c.decodeEntry(m.codes, c.heap.get(ref))
		if !ok {
			d.Fail("row %d: not a set", i)
			return
		}
		m.codes = codes
		for _, code := range m.codes[from:] {
			ends[code+1]++
			m.rows = append(m.rows, uint16(i))
		}
	}
	for code := range c.dict.Len() {
		ends[code+1] += ends[code]
	}
	m.sorted = slices.Grow(m.sorted[:0], len(m.rows))[:len(m.rows)]
	for i, code := range m.codes {
		m.sorted[ends[code]] = m.rows[i]
		ends[code]++
	}
	c.post = postings{}
	from := uint32(0)
	for code, end := range ends[:c.dict.Len()] {
		if end > from {
			*c.post.of(uint32(code)) = postingOf(c.alloc, m.sorted[from:end])
		}
		from = end
	}
}

// decodeEntry appends the codes of a set's entry, which must be as appendEntry writes it.
func (c *Chunk) decodeEntry(dst []uint32, e []byte) ([]uint32, bool) {
	if len(e) == 0 {
		return dst, true
	}
	n, ok := SetEntryLen(e)
	if !ok {
		return dst, false
	}
	last := int64(-1)
	for j := range n {
		code := int64(entryCode(e, j))
		if code <= last {
			return dst, false
		}
		dst, last = append(dst, uint32(code)), code
	}
	return dst, last < int64(c.dict.Len()) && e[0] == entryWidth(uint32(last)) // the only spelling
}

// postingOf returns the posting of some rows, which ascend.
func postingOf(a *slab.Arena, rows []uint16) posting {
	p := posting{n: len(rows)}
	if len(rows) < denseRows {
		p.rows = slab.Make[uint16](a, len(rows))
		copy(p.rows, rows)
		return p
	}
	p.words = slab.Make[uint64](a, int(rows[len(rows)-1]>>6)+1)
	for _, r := range rows {
		p.words[r>>6] |= 1 << (r & 63)
	}
	return p
}
