package storage

import (
	"bytes"
	"hash/maphash"

	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
)

// ValueIndex finds the contacts of a shard that have a text in an attribute, whatever its case and the blanks around it.
type ValueIndex struct {
	RowIndex
	attr schema.AttrID
	seed maphash.Seed
	buf  []byte
}

// NewValueIndex returns an empty index of a TEXT attribute.
func NewValueIndex(attr schema.AttrID) *ValueIndex {
	x := &ValueIndex{attr: attr, seed: maphash.MakeSeed()}
	var buf column.TextBuffer
	x.RowIndex = *NewRowIndex([]schema.AttrID{attr}, func(dst []uint32, v *View, row uint32) []uint32 {
		if text := textAt(v.AttrChunks(attr), &buf, row); len(text) > 0 {
			dst = append(dst, x.hash(text))
		}
		return dst
	})
	return x
}

// valueBlanks are what people paste around an address.
const valueBlanks = " \t\r\n\u00a0\u200b\ufeff"

// folded returns a text as it is compared. It is valid until the next call.
func (x *ValueIndex) folded(text []byte) []byte {
	if isFolded(text) {
		return text
	}
	x.buf = append(x.buf[:0], bytes.Trim(text, valueBlanks)...)
	for i, c := range x.buf {
		switch {
		case c >= 0x80:
			return bytes.ToLower(x.buf)
		case c >= 'A' && c <= 'Z':
			x.buf[i] = c + ('a' - 'A')
		}
	}
	return x.buf
}

// isFolded says whether a text is ASCII without blanks and capitals, as nearly all addresses are.
func isFolded(text []byte) bool {
	for _, c := range text {
		if c <= ' ' || c >= 0x80 || c >= 'A' && c <= 'Z' {
			return false
		}
	}
	return true
}

func (x *ValueIndex) hash(text []byte) uint32 { return uint32(maphash.Bytes(x.seed, x.folded(text))) }

// Find calls each with the row and the stored text of every contact that has a value, as far as the index is up to date. complete is
// false if so many have had the value that the index may lack some. The text is valid during the call.
func (x *ValueIndex) Find(v *View, value []byte, each func(row uint32, text []byte)) (complete bool) {
	sought := bytes.Clone(x.folded(value))
	chunks := v.AttrChunks(x.attr)
	var buf column.TextBuffer
	return x.Candidates(x.hash(value), func(row uint32) {
		if text := textAt(chunks, &buf, row); len(text) > 0 && bytes.Equal(x.folded(text), sought) {
			each(row, text)
		}
	})
}
