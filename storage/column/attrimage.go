package column

import (
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
	"github.com/musterdb/muster/storage/slab"
)

// AppendImage appends a chunk that has values to an image: the rows of its places, none if it is dense, and then its cells.
func (a AttrChunk) AppendImage(e *section.Encoder) {
	if a.index == nil {
		e.Uint(0)
	} else {
		e.Uint(uint64(len(a.index.rows)))
		section.Array(e, a.index.rows)
	}
	a.values.AppendImage(e)
}

// ReadAttrChunk reads a chunk of n rows that AttrChunk.AppendImage wrote. It returns the zero value if the bytes are not right; the
// decoder knows why then, and memory made until then is given back.
func ReadAttrChunk(d *section.Decoder, alloc *slab.Arena, t schema.Type, dict *Dict, n int) AttrChunk {
	places := d.Count(n/2 + 1)
	if places == 0 {
		return DenseChunk(ReadChunk(d, alloc, t, dict, n))
	}
	index := &rowIndex{rows: section.Slice[uint16](d, alloc, places)}
	values := ReadChunk(d, alloc, t, dict, places)
	if values == nil {
		index.free(alloc)
		return AttrChunk{}
	}
	a := AttrChunk{values, index}
	switch {
	case t.Kind == schema.KindSet:
		d.Fail("a sparse column of %v", t)
	case !values.Null(0) || index.rows[0] != 0:
		d.Fail("the first cell of a sparse column belongs to a row")
	case a.Count() == 0:
		d.Fail("a sparse column without a value")
	case !index.sort(alloc):
		d.Fail("a row has two cells in a sparse column")
	case index.end() > n:
		d.Fail("a cell of row %d in a sparse column of %d rows", index.end()-1, n)
	default:
		return a
	}
	a.Free()
	return AttrChunk{}
}
