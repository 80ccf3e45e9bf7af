package column

import (
	"bytes"
	"unicode/utf8"

	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
)

// readTexts reads the texts of a Plain chunk. The references to them take more memory than a hostile image has bytes only
// if nearly all rows are null, and then at most a chunk's.
func (c *Chunk) readTexts(d *section.Decoder) {
	c.prints = growTo[uint8](c.alloc, nil, max(c.n, 1))
	c.data = growTo[uint8](c.alloc, nil, max(4*c.n, 4))
	refs := c.refs()
	for i := 0; i < c.n && d.Err() == nil; i++ {
		if i = c.readRun(d, refs, i); i == c.n || c.Null(i) {
			continue
		}
		b := d.Bytes(schema.MaxTextBytes)
		if !utf8.Valid(b) {
			d.Fail("row %d: a text that is not UTF-8", i)
		}
		if d.Err() != nil {
			return
		}
		c.putText(i, b)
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
	rest := d.Peek(min(room, longestRun))
	if c.dict != nil {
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
		c.prints[i] = Print(rest[at+1 : end])
		at = end
	}
	run := d.Raw(at)
	// The lengths between the texts are ASCII, so no character reaches from one text into the next.
	if !utf8.Valid(run) {
		d.Fail("rows %d to %d: a text that is not UTF-8", from, i-1)
		return c.n
	}
	c.heap.putRun(c.alloc, run)
	return i
}
