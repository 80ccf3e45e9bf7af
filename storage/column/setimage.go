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

func (c *Chunk) appendSetEntries(e *section.Encoder) {
	var codes []uint32
	var entry []byte
	for i := range c.n {
		if !c.Null(i) {
			codes = c.AppendSet(codes[:0], i)
			entry = appendEntry(entry[:0], codes)
			e.Bytes(entry)
		}
	}
}

// setScratch is the sets of a chunk while it is read.
type setScratch struct {
	setRun
	rows []uint16 // of all codes, by code
}

var setScratches = sync.Pool{New: func() any { return new(setScratch) }}

// readSets reads the sets of an indexed Sets chunk, and refuses entries that appendEntry would not write.
func (c *Chunk) readSets(d *section.Decoder) {
	m := setScratches.Get().(*setScratch)
	defer setScratches.Put(m)
	m.codes, m.off = m.codes[:0], append(m.off[:0], 0)
	for i := range c.n {
		ok := true
		if !c.Null(i) {
			m.codes, ok = c.decodeEntry(m.codes, d.Bytes(1+4*schema.MaxSetValues))
		}
		if !ok {
			d.Fail("row %d: not a set", i)
		}
		if d.Err() != nil {
			return
		}
		m.off = append(m.off, uint32(len(m.codes)))
	}
	c.width = 1
	c.reserve(max(c.n, 1))
	c.store.appendRun(c.alloc, c.data, 0, &m.setRun)
	c.makePostings(m)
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
	for i := range m.len() {
		for _, code := range m.at(i) {
			m.rows[ends[code]] = uint16(i)
			ends[code]++
		}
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
