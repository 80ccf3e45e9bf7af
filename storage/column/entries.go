package column

import (
	"bytes"
	"unicode/utf8"

	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
)

// appendBulkTexts appends the prints, the endings and the heads of a Plain chunk. Endings are numbered by their first rows, so
// that none of a deleted text is left.
func (c *Chunk) appendBulkTexts(e *section.Encoder) {
	section.Array(e, c.Prints())
	codes, _ := c.EndingCodes()
	var renumbered [256]uint8
	var used []uint8
	for _, code := range codes {
		if code != 0 && renumbered[code] == 0 {
			used = append(used, code)
			renumbered[code] = uint8(len(used))
		}
	}
	e.Byte(byte(len(used)))
	for _, code := range used {
		e.Bytes(c.Ending(code))
	}
	for i := 0; i < len(codes) && len(used) > 0; i++ {
		e.Byte(renumbered[codes[i]])
	}
	c.eachValid(func(row int) bool {
		e.Bytes(c.Head(row))
		return true
	})
}

// readEndings reads the table of endings, and each row's code if there are any.
func (c *Chunk) readEndings(d *section.Decoder) {
	n := d.Byte()
	if n == 0 {
		return
	}
	c.endings = newEndings(c.alloc, len(c.prints))
	for i := range n {
		text := d.Bytes(maxEnding)
		if c.dict == nil || len(text) == 0 || text[0] != '@' || !utf8.Valid(text) || c.endings.codeOf(text) != i+1 {
			d.Fail("ending %d is none, or is there twice", i+1)
			return
		}
	}
	copy(c.endings.codes, d.Raw(c.n))
	for row, code := range c.endings.codes[:c.n] {
		if code > n || code != 0 && c.Null(row) {
			d.Fail("row %d has the ending %d of %d", row, code, n)
			return
		}
	}
}

// readTexts reads the texts of a Plain chunk. The references to them take more memory than a hostile image has bytes only
// if nearly all rows are null, and then at most a chunk's. That the prints of the bulk form fit their texts is left to the checksum.
func (c *Chunk) readTexts(d *section.Decoder, isBulk bool) {
	c.prints = growTo[uint8](c.alloc, nil, max(c.n, 1))
	c.data = growTo[uint8](c.alloc, nil, max(4*c.n, 4))
	if isBulk {
		copy(c.prints, d.Raw(c.n))
		c.readEndings(d)
	}
	refs := c.refs()
	for i := 0; i < c.n && d.Err() == nil; i++ {
		if i = c.readRun(d, refs, i, isBulk); i == c.n || c.Null(i) {
			continue
		}
		b := d.Bytes(schema.MaxTextBytes)
		if !utf8.Valid(b) {
			d.Fail("row %d: a text that is not UTF-8", i)
		}
		if d.Err() != nil {
			return
		}
		if isBulk {
			refs[i] = c.heap.put(c.alloc, b)
		} else {
			c.putText(i, b)
		}
	}
}

// longestRun bounds the bytes that are searched for an @ before a run, which may end after its first entry.
const longestRun = 2 << 10

// readRun reads entries from row i on as long as their lengths take one byte and the last page of the heap has room for
// them, and returns the first row that it did not read. An image has them as the page has, so they are copied together.
// Of texts with endings that holds only in the bulk form.
func (c *Chunk) readRun(d *section.Decoder, refs []uint32, i int, isBulk bool) int {
	page := len(c.heap.pages) - 1
	if page < 0 || c.endings != nil && !isBulk {
		return i
	}
	first, room := uint32(page)<<16|uint32(len(c.heap.pages[page])), heapPage-len(c.heap.pages[page])
	rest := d.Peek(min(room, longestRun))
	if c.dict != nil && !isBulk {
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
		if !isBulk {
			c.prints[i] = Print(rest[at+1 : end])
		}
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
