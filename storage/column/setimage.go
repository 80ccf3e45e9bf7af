package column

import (
	"slices"
	"sync"

	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
	"github.com/musterdb/muster/storage/slab"
)

// setsImageWidth is the width that the head of a Sets chunk has in an image. The entries of the rows that are not null follow.
const setsImageWidth = 4

// appendBulkSets appends the number of each row's codes, and then all codes.
func (c *Chunk) appendBulkSets(e *section.Encoder) {
	m := setScratches.Get().(*setScratch)
	defer setScratches.Put(m)
	m.codes, m.lengths = m.codes[:0], m.lengths[:0]
	for i := range c.n {
		before := len(m.codes)
		if !c.Null(i) {
			m.codes = c.AppendSet(m.codes, i)
		}
		m.lengths = append(m.lengths, uint32(len(m.codes)-before))
	}
	appendNarrowed(e, m.lengths)
	appendNarrowed(e, m.codes)
}

// appendNarrowed appends a width of 1, 2 or 4 bytes, and numbers of that width.
func appendNarrowed(e *section.Encoder, numbers []uint32) {
	width := entryWidth(unionOf(numbers))
	e.Byte(width)
	from := len(e.B)
	e.B = append(e.B, make([]byte, len(numbers)*int(width))...)
	codeList{e.B[from:], width >> 1}.put(0, numbers)
}

// unionOf returns a number that is as wide as the widest.
func unionOf(numbers []uint32) (union uint32) {
	for _, number := range numbers {
		union |= number
	}
	return union
}

// readNarrowed reads n numbers of appendNarrowed into the memory of dst. It returns none after an error.
func readNarrowed(d *section.Decoder, dst []uint32, n int) []uint32 {
	width := d.Byte()
	if width != 1 && width != 2 && width != 4 {
		d.Fail("numbers of %d bytes", width)
		return dst[:0]
	}
	list := codeList{d.Raw(n * int(width)), width >> 1}
	dst = slices.Grow(dst[:0], list.len())[:list.len()]
	for j := range dst {
		dst[j] = list.at(j)
	}
	return dst
}

// setScratch is the sets of a chunk while it is read or written.
type setScratch struct {
	setRun
	lengths []uint32 // by row
	owners  []uint16 // the row of each of codes
	rows    []uint16 // of all codes, by code
}

var setScratches = sync.Pool{New: func() any { return new(setScratch) }}

// readSets reads the sets of an indexed Sets chunk. Its loops run over all codes, since the end of a short set cannot be predicted.
func (c *Chunk) readSets(d *section.Decoder, isBulk bool) {
	m := setScratches.Get().(*setScratch)
	defer setScratches.Put(m)
	m.codes, m.off = m.codes[:0], append(m.off[:0], 0)
	if isBulk {
		c.readBulkSets(d, m)
	} else {
		c.readSetEntries(d, m)
	}
	if d.Err() != nil {
		return
	}
	if !m.findOwners(uint32(c.dict.Len())) {
		d.Fail("the codes of a set do not ascend, or are not in the dictionary")
		return
	}
	c.width = 1
	c.reserve(max(c.n, 1))
	c.store.appendRun(c.alloc, c.data, 0, &m.setRun)
	c.makePostings(m)
}

// readSetEntries refuses entries that appendEntry would not write.
func (c *Chunk) readSetEntries(d *section.Decoder, m *setScratch) {
	for i := 0; i < c.n && d.Err() == nil; i++ {
		ok := true
		if !c.Null(i) {
			m.codes, ok = c.decodeEntry(m.codes, d.Bytes(1+4*schema.MaxSetValues))
		}
		if !ok {
			d.Fail("row %d: not a set", i)
		}
		m.off = append(m.off, uint32(len(m.codes)))
	}
}

func (c *Chunk) readBulkSets(d *section.Decoder, m *setScratch) {
	m.lengths = readNarrowed(d, m.lengths, c.n)
	total := uint32(0)
	for i, length := range m.lengths {
		if length > 4*schema.MaxSetValues || c.Null(i) && length > 0 {
			d.Fail("row %d: not a set", i)
			return
		}
		total += length
		m.off = append(m.off, total)
	}
	m.codes = readNarrowed(d, m.codes, int(total))
}

// findOwners sets m.owners, and says whether each row's codes ascend and are below a limit.
func (m *setScratch) findOwners(limit uint32) bool {
	owners := slices.Grow(m.owners[:0], len(m.codes)+1)[:len(m.codes)+1]
	m.owners = owners
	clear(owners)
	for row, first := range m.off[:m.len()] {
		owners[first] = uint16(row) // the next row replaces an empty one
	}
	owner, before := int64(0), int64(-1)
	for j, code := range m.codes {
		owner = max(owner, int64(owners[j]))
		owners[j] = uint16(owner)
		key := owner<<32 | int64(code)
		if key <= before || code >= limit {
			return false
		}
		before = key
	}
	return true
}

// makePostings sorts the rows of all sets by code, so that each posting is made at once and in its final size.
func (c *Chunk) makePostings(m *setScratch) {
	ends := make([]uint32, c.dict.Len()+1) // first how many rows the code before has, then where a code's rows end
	for _, code := range m.codes {
		ends[code+1]++
	}
	for code := range c.dict.Len() {
		ends[code+1] += ends[code]
	}
	m.rows = slices.Grow(m.rows[:0], len(m.codes))[:len(m.codes)]
	for j, code := range m.codes {
		m.rows[ends[code]] = m.owners[j]
		ends[code]++
	}
	from := uint32(0)
	for code, end := range ends[:c.dict.Len()] {
		if end > from {
			*c.post.of(uint32(code)) = postingOf(c.alloc, m.rows[from:end])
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
