package column

import (
	"bytes"
	"unsafe"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/storage/slab"
)

// endings is the domains of the e-mail addresses in a Plain chunk. They repeat where the addresses do not, so a row has a
// code for its ending, and only its head is in the heap.
//
// A text has an ending if it has one @ only, with something before it, and the table has the ending or room for it. The
// ending begins with the @. All other texts have code 0, whose ending is empty, and are their own head. Images have
// whole texts.
type endings struct {
	codes  []uint8 // by row; 0 for null
	memory []byte  // of table
	table  *endingTable
	n      int // codes given out, with 0
}

type endingTable struct {
	texts [256]ending
	index [1024]uint8 // codes by the hash of their texts; 0 is free
}

// ending has a fixed size, so that it is copied without a branch on its length.
type ending struct {
	text [maxEnding]byte
	size uint8
}

const maxEnding = 31

func (e *ending) bytes() []byte { return e.text[:e.size:e.size] }

func newEndings(a *slab.Arena, rows int) *endings {
	e := &endings{codes: whole(growTo[uint8](a, nil, rows)), n: 1}
	e.setMemory(a.Allocate(int(unsafe.Sizeof(endingTable{}))))
	return e
}

func (e *endings) setMemory(b []byte) { e.memory, e.table = b, (*endingTable)(unsafe.Pointer(&b[0])) }

// codeOf returns the code of an ending, and gives it one if it can; else 0.
func (e *endings) codeOf(text []byte) uint8 {
	t := e.table
	at := xxh3.Hash(text) % uint64(len(t.index))
	for ; t.index[at] != 0; at = (at + 1) % uint64(len(t.index)) {
		if code := t.index[at]; string(t.texts[code].bytes()) == string(text) {
			return code
		}
	}
	if e.n == len(t.texts) || bytes.IndexByte(text[1:], '@') >= 0 {
		return 0
	}
	code := uint8(e.n)
	e.n++
	t.index[at] = code
	t.texts[code].size = uint8(copy(t.texts[code].text[:], text))
	return code
}

func (e *endings) clone(a *slab.Arena) *endings {
	if e == nil {
		return nil
	}
	d := &endings{codes: slab.Clone(a, e.codes), n: e.n}
	d.setMemory(slab.Clone(a, e.memory))
	return d
}

// free leaves e as it is, since pins may still read it.
func (e *endings) free(a *slab.Arena) {
	if e != nil {
		slab.Release(a, e.codes)
		a.Free(e.memory)
	}
}

func (e *endings) bytes() int64 {
	if e == nil {
		return 0
	}
	return int64(cap(e.codes) + cap(e.memory))
}

// cutEnding notes the ending of row i, and returns the head of its text. A chunk without a dictionary holds ids, which
// stay whole because the index compares them at each write.
func (c *Chunk) cutEnding(i int, text []byte) []byte {
	at := bytes.IndexByte(text, '@')
	if at < 1 || len(text)-at > maxEnding || c.dict == nil {
		return text
	}
	if c.endings == nil {
		c.endings = newEndings(c.alloc, len(c.prints)) // reserve keeps both long enough
	}
	if c.endings.codes[i] = c.endings.codeOf(text[at:]); c.endings.codes[i] == 0 {
		return text
	}
	return text[:at]
}

// EndingCodes returns the code of each row's ending in a Plain chunk, and the number of codes; nil if no text has an ending. A text
// is its Head and then its Ending. Unless the code is 0, the head is not empty, and the ending begins with the text's only @.
func (c *Chunk) EndingCodes() (codes []uint8, n int) {
	if c.endings == nil {
		return nil, 0
	}
	return c.endings.codes[:c.n], c.endings.n
}

// Ending returns the text of one of EndingCodes, which is empty for 0. It aliases memory and is read only.
func (c *Chunk) Ending(code uint8) []byte { return c.endings.table.texts[code].bytes() }

// Head returns the text of row i of a Plain chunk without its ending. It aliases memory and is read only; the row must not be null.
func (c *Chunk) Head(i int) []byte { return c.heap.get(c.refs()[i]) }
