package column

import (
	"unsafe"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
)

// Print returns the byte of a hash that a Plain chunk keeps of a text: equal texts have equal ones.
func Print(text []byte) uint8 { return uint8(xxh3.Hash(text)) }

// Prints returns the Print of each row of a Plain chunk; those of null rows are 0 and mean nothing.
func (c *Chunk) Prints() []uint8 { return c.prints[:c.n] }

// Fingerprint returns 16 bits of a text's hash.
//
// Deprecated: chunks keep a Print.
func Fingerprint(text []byte) uint16 { return uint16(xxh3.Hash(text)) }

// Fingerprints computes the Fingerprint of each row of a Plain chunk; those of null rows are 0 and mean nothing.
//
// Deprecated: use Prints, which are stored.
func (c *Chunk) Fingerprints() []uint16 {
	out := make([]uint16, c.n)
	var buf TextBuffer
	for i := range out {
		if !c.Null(i) {
			out[i] = Fingerprint(c.TextIn(&buf, i))
		}
	}
	return out
}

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

// entryWithRoom returns the entry of a row, behind its length and with whatever follows it; nil if it is long or ends its page.
func (c *Chunk) entryWithRoom(refs []uint32, row uint32) *[1 + partSize]byte {
	if c.valid != nil && c.valid[row>>6]>>(row&63)&1 == 0 {
		return &nullEntry
	}
	if page, at := int(refs[row]>>16), int(refs[row]&0xffff); page < len(c.heap.pages) {
		if p := c.heap.pages[page]; at+partSize < len(p) && p[at] <= partSize {
			return (*[1 + partSize]byte)(unsafe.Pointer(&p[at]))
		}
	}
	return nil
}

// copyParts is heap.copyShort for a chunk with nulls or endings, and heads of up to partSize bytes. For the same reason it finds
// some rows before it copies one.
func (c *Chunk) copyParts(dst []byte, at int, ends []int32, rows []uint32) (taken, end int) {
	var entries [32]*[1 + partSize]byte
	var endings [len(entries)]uint8
	refs := c.refs()
	for rows = rows[:min(len(rows), len(ends))]; ; {
		some := rows[taken:min(len(rows), taken+len(entries), taken+max(len(dst)-at, 0)/(2*partSize))]
		for i, row := range some {
			if entries[i] = c.entryWithRoom(refs, row); entries[i] == nil {
				some = some[:i]
				break
			}
		}
		if e := c.endings; e != nil { // these misses of the cache overlap too only in a loop of their own
			for i, row := range some {
				endings[i] = e.codes[row]
			}
		}
		for i := range some {
			copyPart(dst, at, unsafe.Pointer(&entries[i][1]))
			at += int(entries[i][0])
			if e := c.endings; e != nil {
				ending := &e.table.texts[endings[i]]
				copyPart(dst, at, unsafe.Pointer(ending))
				at += int(ending.size)
			}
			ends[taken+i] = int32(at)
		}
		if taken += len(some); len(some) < len(entries) {
			return taken, at
		}
	}
}

// copyPart copies partSize bytes to dst[at:], which has room for them, in halves because those take one instruction.
func copyPart(dst []byte, at int, part unsafe.Pointer) {
	from, to := (*[2][16]byte)(part), (*[2][16]byte)(unsafe.Pointer(&dst[at]))
	to[0], to[1] = from[0], from[1]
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

// compactTexts writes the entries of all rows but one, which is about to be written, into a new heap.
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
