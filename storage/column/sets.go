package column

import (
	"encoding/binary"
	"slices"

	"github.com/musterdb/muster/storage/schema"
)

// A set's entry is its elements' codes, ascending: one byte 1, 2 or 4, the width, then the codes in little
// endian of that width. Images and the dictionaries of events' sets hold entries; an attribute has a setStore.

// SetLen returns the number of elements of row i of a SET chunk; 0 for a null row and the empty set.
func (c *Chunk) SetLen(i int) int { return c.setAt(i).len() }

// SetCode returns the dictionary code of element j of row i of a SET chunk; codes ascend.
func (c *Chunk) SetCode(i, j int) uint32 { return c.setAt(i).at(j) }

func (c *Chunk) setAt(i int) codeList {
	switch {
	case c.enc != Sets:
		return codeList{}
	case c.sets == nil:
		return c.store.get(c.data, i) // a null row has no codes
	case c.Null(i):
		return codeList{}
	}
	return listOf(stringAsBytes(c.sets.Text(uint32(c.raw(i)))))
}

func entryCode(e []byte, j int) uint32 { return listOf(e).at(j) }

// AppendSet appends the codes of row i of a SET chunk to dst, ascending.
func (c *Chunk) AppendSet(dst []uint32, i int) []uint32 {
	codes := c.setAt(i)
	for j := range codes.len() {
		dst = append(dst, codes.at(j))
	}
	return dst
}

// SetCodes stores a set; i may be at or beyond Len, rows between are null. codes are dictionary codes,
// ascending and without repetition.
func (c *Chunk) SetCodes(i int, codes []uint32) {
	if c.enc != Sets {
		c.startSets()
	}
	var old codeList
	if c.place(i) {
		old = c.setAt(i)
	}
	c.repost(i, old, codes)
	c.store.set(c.alloc, c.data, i, codes)
}

// AppendSets adds sets; that of element i is codes[off[i]:off[i+1]].
func (c *Chunk) AppendSets(codes, off []uint32, present Present) {
	run, first := &setRun{codes, off, present}, c.n
	if c.enc != Sets {
		c.startSets()
	}
	c.reserve(first + run.len())
	c.store.appendRun(c.alloc, c.data, first, run)
	c.grown(run.len(), 0, present)
	if c.index {
		c.postAll(first, run)
	}
	if c.n == schema.ChunkRows {
		c.post.trim(c.alloc)
	}
}

// postAll makes the values of sets that were added from row first on know their rows.
func (c *Chunk) postAll(first int, run *setRun) {
	for i := range run.len() {
		row := uint32(first + i)
		for _, code := range run.at(i) {
			p := c.post.of(code)
			if p.words == nil {
				p.add(c.alloc, row)
				continue
			}
			if int(row>>6) >= len(p.words) { // room for all rows at once
				p.words = growTo(c.alloc, p.words, (c.n+63)/64)
			}
			p.words[row>>6] |= 1 << (row & 63) // a new row, so its bit is not set
			p.n++
		}
	}
}

func (c *Chunk) startSets() {
	c.enc, c.width = Sets, 1
	if c.n > 0 {
		c.valid = growTo[uint64](c.alloc, nil, (c.n+63)/64)
	}
	c.reserve(max(c.n, 1))
}

// entryWidth returns the width of an entry whose greatest code is last.
func entryWidth(last uint32) byte {
	switch {
	case last <= 0xff:
		return 1
	case last <= 0xffff:
		return 2
	}
	return 4
}

func appendEntry(dst []byte, codes []uint32) []byte {
	if len(codes) == 0 {
		return dst
	}
	width := entryWidth(codes[len(codes)-1])
	dst = append(dst, width)
	switch width {
	case 1:
		for _, k := range codes {
			dst = append(dst, byte(k))
		}
	case 2:
		for _, k := range codes {
			dst = binary.LittleEndian.AppendUint16(dst, uint16(k))
		}
	default:
		for _, k := range codes {
			dst = binary.LittleEndian.AppendUint32(dst, k)
		}
	}
	return dst
}

func (c *Chunk) dropSet(i int) {
	c.repost(i, c.setAt(i), nil)
	c.store.set(c.alloc, c.data, i, nil)
}

// repost moves row i from the postings of its old codes to those of its new ones. Both ascend. The postings of the codes that stay are
// not touched, so adding one value to a large set costs little.
func (c *Chunk) repost(i int, old codeList, codes []uint32) {
	if !c.index {
		return
	}
	for j := range old.len() {
		code := old.at(j)
		for ; len(codes) > 0 && codes[0] < code; codes = codes[1:] {
			c.post.of(codes[0]).add(c.alloc, uint32(i))
		}
		if len(codes) > 0 && codes[0] == code {
			codes = codes[1:]
			continue
		}
		p := c.post.find(code)
		p.remove(c.alloc, uint32(i))
		if p.n == 0 {
			p.free(c.alloc)
			c.post.forget(code)
		}
	}
	for _, code := range codes {
		c.post.of(code).add(c.alloc, uint32(i))
	}
}

// Indexed says whether SetRows answers: an indexed SET chunk.
func (c *Chunk) Indexed() bool { return c.index }

// SetRows returns the rows whose set holds a code: as bits (ceil(Len/64) words or fewer, the rest being
// 0) if they are many, else as ascending row numbers. Both are nil if there is none. Read only.
func (c *Chunk) SetRows(code uint32) (words []uint64, rows []uint16) {
	p := c.post.find(code)
	if p == nil {
		return nil, nil
	}
	return p.words, p.rows
}

// SetCount returns the number of rows whose set holds a code.
func (c *Chunk) SetCount(code uint32) int {
	if p := c.post.find(code); p != nil {
		return p.n
	}
	return 0
}

// SetValues returns the codes that some row of an indexed chunk holds, ascending.
func (c *Chunk) SetValues() []uint32 {
	var codes []uint32
	for code := range c.post.all() {
		codes = append(codes, code)
	}
	slices.Sort(codes)
	return codes
}
