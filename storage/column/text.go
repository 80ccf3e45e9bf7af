package column

import (
	"runtime"
	"unsafe"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
)

// Print returns the byte of a hash that a Plain chunk keeps of a text: equal texts have equal ones.
func Print(text []byte) uint8 { return uint8(xxh3.Hash(text)) }

// Prints returns the Print of each row of a Plain chunk; those of null rows are 0 and mean nothing.
func (c *Chunk) Prints() []uint8 { return c.prints[:c.n] }

// Code returns the dictionary code of row i of a TEXT chunk that is not Plain.
func (c *Chunk) Code(i int) uint32 {
	if c.enc == Const {
		return uint32(c.base)
	}
	return uint32(c.raw(i))
}

// Text returns the text of row i of a TEXT chunk. It may alias memory and is read only; it is meaningless
// for a null row. A text that has an ending or is packed is put together in new memory, which TextIn avoids.
func (c *Chunk) Text(i int) []byte { return c.joined(nil, i) }

// TextBuffer has room for any e-mail address of a usual length.
type TextBuffer [96]byte

// TextIn is Text for loops: the result may lie in buf, and is then valid until buf is used again.
func (c *Chunk) TextIn(buf *TextBuffer, i int) []byte { return c.joined(buf[:0], i) }

// joined returns the text of row i, in buf if it is not stored in one piece and fits.
func (c *Chunk) joined(buf []byte, i int) []byte {
	switch c.enc {
	case Const, Codes:
		if buf == nil {
			return stringAsBytes(c.dict.Text(c.Code(i)))
		}
		text, _ := c.dict.read(buf, c.Code(i))
		return text
	case Plain:
		head := c.Head(i)
		if c.endings == nil || c.endings.codes[i] == 0 {
			return head
		}
		ending := c.Ending(c.endings.codes[i])
		if size := len(head) + len(ending); size > cap(buf) {
			buf = make([]byte, 0, size)
		}
		return append(append(buf, head...), ending...)
	}
	return nil
}

// AppendTexts appends the texts of rows of a Plain chunk to dst, and where each ends to ends, but stops when dst is
// longer than most. Null rows have no text. It is fastest where dst has room for them.
func (c *Chunk) AppendTexts(dst []byte, ends []int32, rows []uint32, most int) ([]byte, []int32) {
	refs, valid := c.refs(), c.valid
	for i, retry := 0, 0; i < len(rows); i++ {
		if i >= retry {
			room, free := dst[:min(cap(dst), most)], ends[len(ends):cap(ends)]
			var taken, size int
			if valid == nil && c.endings == nil {
				taken, size = c.heap.copyShort(room, len(dst), free, refs, rows[i:])
			} else {
				taken, size = c.copyParts(room, len(dst), free, rows[i:])
			}
			dst, ends = dst[:size], ends[:len(ends)+taken]
			if i += taken; i == len(rows) {
				break
			}
			if taken == 0 { // not after every long text, since a column of those would pay for each try
				retry = i + 16
			}
		}
		row := rows[i]
		if valid == nil || valid[row>>6]>>(row&63)&1 != 0 {
			dst = c.heap.appendTo(dst, refs[row])
		}
		if c.endings != nil {
			dst = append(dst, c.Ending(c.endings.codes[row])...)
		}
		ends = append(ends, int32(len(dst)))
		if len(dst) > most {
			break
		}
	}
	return dst, ends
}

// partSize is how many bytes copyParts copies for a head or an ending, whatever its length.
const partSize = 32

// nullEntry stands for the entry of a null row.
var nullEntry [1 + partSize]byte

// partRows is how many rows copyParts finds before it copies one.
const partRows = 128

// rowParts is where the texts of some rows lie.
type rowParts struct {
	entries [partRows]*[1 + partSize]byte // of the heads, with whatever follows them
	sizes   [partRows]uint8               // of the heads
	endings [partRows]uint8
}

// find finds the parts of rows, up to the first whose head is long or ends its page, and returns how many these are. Each step has a
// short loop of its own, since only there do many misses of the cache overlap.
func (p *rowParts) find(c *Chunk, rows []uint32) int {
	var refs [partRows]uint32
	all := c.refs()
	for i, row := range rows {
		refs[i%partRows] = all[row]
	}
	if c.endings != nil {
		codes := c.endings.codes
		for i, row := range rows {
			p.endings[i%partRows] = codes[row]
		}
	}
	valid, pages := c.valid, c.heap.pages
	for i, row := range rows {
		page, at := int(refs[i%partRows]>>16), int(refs[i%partRows]&0xffff)
		if valid != nil && valid[row>>6]>>(row&63)&1 == 0 {
			p.entries[i%partRows] = &nullEntry
			continue
		}
		if page >= len(pages) || at+partSize >= len(pages[page]) {
			rows = rows[:i]
			break
		}
		p.entries[i%partRows] = (*[1 + partSize]byte)(unsafe.Pointer(&pages[page][at]))
	}
	var read uint8
	for i, entry := range p.entries[:len(rows)] {
		p.sizes[i] = entry[0]
		read += entry[partSize] // it may lie in the next line of the cache
	}
	runtime.KeepAlive(read)
	for i, size := range p.sizes[:len(rows)] {
		if size > partSize {
			return i
		}
	}
	return len(rows)
}

// noEndings stands for the endings of a chunk that has none.
var noEndings endingTable

// copyParts is heap.copyShort for a chunk with nulls or endings, and heads of up to partSize bytes.
func (c *Chunk) copyParts(dst []byte, at int, ends []int32, rows []uint32) (taken, end int) {
	var parts rowParts
	table := &noEndings
	if c.endings != nil {
		table = c.endings.table
	}
	rows = rows[:min(len(rows), len(ends))]
	// The first rows are few, since what is found behind a long head is found in vain.
	for most := partRows / 8; ; most = partRows {
		some := rows[taken:min(len(rows), taken+most, taken+max(len(dst)-at, 0)/(2*partSize))]
		n := parts.find(c, some)
		at = parts.copyTo(dst, at, ends[taken:][:n], table)
		if taken += n; n < most {
			return taken, at
		}
	}
}

// copyTo copies a text for each of ends to dst[at:], which has room for two parts of each, and returns where the last one ends.
func (p *rowParts) copyTo(dst []byte, at int, ends []int32, table *endingTable) int {
	base, first := unsafe.Pointer(unsafe.SliceData(dst)), at
	for i := range ends {
		at += int(p.sizes[i%partRows]) + int(table.texts[p.endings[i%partRows]].size)
		ends[i] = int32(at)
	}
	for i, end := range ends {
		copyPart(unsafe.Add(base, first), unsafe.Pointer(&p.entries[i%partRows][1]))
		copyPart(unsafe.Add(base, first+int(p.sizes[i%partRows])), unsafe.Pointer(&table.texts[p.endings[i%partRows]]))
		first = int(end)
	}
	return at
}

// copyPart copies partSize bytes, in halves because those take one instruction.
func copyPart(dst, part unsafe.Pointer) {
	from, to := (*[2][16]byte)(part), (*[2][16]byte)(dst)
	to[0] = from[0]
	to[1] = from[1]
}

func (c *Chunk) refs() []uint32 { return view[uint32](c.data, len(c.data)/4) }

// SetText stores a text; i may be at or beyond Len, rows between are null. A text that a full dictionary
// does not hold makes the chunk Plain for good.
func (c *Chunk) SetText(i int, text []byte) {
	if c.enc == Plain {
		c.setPlain(i, text)
		return
	}
	code, ok := c.dict.Code(text)
	if !ok {
		if c.dict.Full() {
			c.toPlain()
			c.setPlain(i, text)
			return
		}
		code = c.dict.Add(text)
	}
	c.setInt(i, int64(code))
}

// AppendText adds a text.
func (c *Chunk) AppendText(text []byte) { c.SetText(c.n, text) }

// SetTextCode stores the text of a dictionary code in a TEXT chunk.
func (c *Chunk) SetTextCode(i int, code uint32) {
	if c.enc == Plain {
		c.setPlain(i, stringAsBytes(c.dict.Text(code)))
		return
	}
	c.setInt(i, int64(code))
}

// toPlain writes codes out as texts: one chunk, never the whole column.
func (c *Chunk) toPlain() {
	if c.typ.Kind != schema.KindText {
		panic("column: toPlain of " + c.typ.String())
	}
	old := *c
	c.enc, c.width, c.base, c.zone = Plain, 4, 0, false
	c.data, c.hist = nil, nil
	c.array = nil
	if old.enc == AllNull && c.n > 0 {
		c.valid = growTo[uint64](c.alloc, nil, (c.n+63)/64)
	}
	c.prints = growTo[uint8](c.alloc, nil, max(c.n, 1))
	c.reserve(c.n)
	for i := range c.n {
		if !old.Null(i) {
			c.putText(i, old.Text(i))
		}
	}
	slab.Release(c.alloc, old.data)
	slab.Release(c.alloc, old.hist)
}

func (c *Chunk) setPlain(i int, text []byte) {
	if c.place(i) {
		// Loads often write a row as it is. It then keeps its place among its neighbours, where searches are fastest.
		var buf TextBuffer
		if c.prints[i] == Print(text) && string(c.TextIn(&buf, i)) == string(text) {
			return
		}
		c.dropText(i)
	}
	if c.heap.dirty() {
		c.compactTexts(i)
	}
	c.putText(i, text)
}

// putText stores the text of a row that has none.
func (c *Chunk) putText(i int, text []byte) {
	c.refs()[i] = c.heap.put(c.alloc, c.cutEnding(i, text))
	c.prints[i] = Print(text)
}

func (c *Chunk) dropText(i int) {
	c.heap.drop(c.alloc, c.refs()[i])
	c.refs()[i], c.prints[i] = 0, 0
	if c.endings != nil {
		c.endings.codes[i] = 0
	}
}

// compactTexts writes the entries of all rows but one, which is about to be written, into a new heap. -1 leaves none out.
func (c *Chunk) compactTexts(but int) {
	old := c.heap
	c.heap = heap{}
	refs := c.refs()
	for i := range c.n {
		if i != but && !c.Null(i) {
			refs[i] = old.moveTo(c.alloc, &c.heap, refs[i])
		}
	}
	old.free(c.alloc)
}

// NewPlain returns an empty TEXT chunk that is Plain from the start and needs no dictionary.
func NewPlain(a *slab.Arena) *Chunk {
	c := &Chunk{alloc: a, typ: schema.Type{Kind: schema.KindText}, born: a.Epoch(), enc: Plain, width: 4}
	c.prints = growTo[uint8](a, nil, 1)
	return c
}
