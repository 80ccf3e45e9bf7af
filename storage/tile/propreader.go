package tile

import (
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
)

// PropReader reads properties of blocks, and keeps the last one that it has unpacked. A result is valid until the next call.
// The zero value is ready.
type PropReader struct {
	block  *header
	id     schema.PropID
	vector *vector // nil if all values are null
	prop   *propInfo

	chunk   column.Chunk
	isWhole bool // chunk has all values of the vector
	singles int  // values that were read one by one
	memory  buffer
}

// singleCost is the number of values that can be unpacked together in the time of one alone.
const singleCost = 256

// All returns a property's values, one for each event, or nil if all are null. The property must be as for PropInto.
func (r *PropReader) All(b Block, p schema.PropID) *column.Chunk {
	if !r.moveTo(b.h, p) {
		return nil
	}
	return r.whole()
}

// At returns a chunk that has the value of event i, and its position there. The chunk is nil if the value is null.
func (r *PropReader) At(b Block, p schema.PropID, i int) (*column.Chunk, int) {
	if !r.moveTo(b.h, p) {
		return nil, 0
	}
	return r.at(i)
}

// Reset drops what the reader holds of a view, and keeps its memory.
func (r *PropReader) Reset() { *r = PropReader{memory: r.memory} }

// moveTo reports whether the block has values of the property.
func (r *PropReader) moveTo(h *header, p schema.PropID) bool {
	if r.block != h || r.id != p {
		r.open(h, h.vectorOf(p), h.info)
		r.id = p
	}
	return r.vector != nil
}

func (r *PropReader) open(h *header, l *vector, info *typeInfo) {
	r.block = h
	r.vector = l
	r.isWhole = false
	r.singles = 0
	if l != nil {
		r.prop = &info.props[l.slot]
	}
}

func (r *PropReader) whole() *column.Chunk {
	if !r.isWhole {
		r.block.alias(r.vector, r.prop, &r.chunk, r.memory.allocate)
		r.isWhole = true
	}
	return &r.chunk
}

// readsSingly reports whether reading n values one by one costs less than unpacking all.
func (r *PropReader) readsSingly(n int) bool {
	return r.vector.packed > 0 && n <= 2+int(r.block.n)/singleCost
}

func (r *PropReader) at(i int) (*column.Chunk, int) {
	h, l := r.block, r.vector
	switch {
	case h.isNull(l, i):
		return nil, 0
	case r.isWhole:
		return &r.chunk, i
	case !r.readsSingly(r.singles):
		return r.whole(), i
	}
	r.singles++
	value := r.memory.allocate(1)
	value[0] = h.packedArray(l).At(i)
	if r.singles == 1 { // later values take the same word
		l.alias(r.prop, &r.chunk, 1, value, nil)
	}
	return &r.chunk, 0
}
