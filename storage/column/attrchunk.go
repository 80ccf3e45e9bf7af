package column

import (
	"iter"

	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
)

// AttrChunk is the values of one attribute in one chunk of contacts. The zero value has none.
//
// It is dense or sparse. A dense one is a Chunk with a cell for each row. A sparse one has a Chunk with cells only for the rows
// that were given a value, and an index of these rows. The position of a row's cell is its place. Place 0 of a sparse
// chunk is always null, and is the place of every row without a cell.
//
// No Chunk is ever sparse itself, so code that reads a Chunk needs to know nothing of this. It reads the cells at some places
// (Cell, Places), tests all cells and maps the result to rows (Values, Rows), or takes a copy with a cell for each row (Dense).
type AttrChunk struct {
	values *Chunk
	index  *rowIndex // nil if dense; shared with pins exactly as long as values is
}

// A chunk becomes sparse when at most one row in sparseFrom has a value, and dense again when more than one in denseFrom has
// a cell. The gap keeps writes from converting it back and forth. A cell costs 4 bytes of index, so where a dense row costs
// only bits, values must be bitsFactor times as rare.
const (
	sparseFrom = 8
	denseFrom  = 6
	bitsFactor = 4
)

// DenseChunk returns a chunk with a cell for each row as an AttrChunk. c may be nil.
func DenseChunk(c *Chunk) AttrChunk { return AttrChunk{values: c} }

// Sparse says whether only some rows have a cell.
func (a AttrChunk) Sparse() bool { return a.index != nil }

// Values returns the cells by place, or nil if there are none. Their encoding, bounds and dictionary are those of Dense.
func (a AttrChunk) Values() *Chunk { return a.values }

// Rows returns the row of each place of a sparse chunk. That of place 0 means nothing. The slice is read only.
func (a AttrChunk) Rows() []uint16 { return a.index.rows }

// Cell returns where the value of a row lies, or nil if the row is null.
func (a AttrChunk) Cell(row int) (c *Chunk, place int) {
	place = a.Place(row)
	if a.values == nil || place >= a.values.n || a.values.Null(place) {
		return nil, 0
	}
	return a.values, place
}

// Place returns the place of a row in Values, without reading its cell.
func (a AttrChunk) Place(row int) int {
	if a.index == nil {
		return row
	}
	return a.index.place(row)
}

// Places returns the place in Values of each of some rows: rows itself, or a prefix of buf, which must be as long.
// Rows may come in any order, and are found fastest if they ascend.
func Places[R uint16 | uint32](a AttrChunk, buf, rows []R) []R {
	if a.index == nil {
		return rows
	}
	return placesOf(a.index, buf[:len(rows)], rows)
}

// Each yields the row and the place of every value, in the order of the rows.
func (a AttrChunk) Each() iter.Seq2[int, int] {
	return func(yield func(row, place int) bool) {
		switch {
		case a.values == nil:
		case a.index == nil:
			a.values.eachValid(func(row int) bool { return yield(row, row) })
		default:
			for _, place := range a.index.byRow {
				if !a.values.Null(int(place)) && !yield(int(a.index.rows[place]), int(place)) {
					return
				}
			}
		}
	}
}

// Count returns the number of rows that are not null.
func (a AttrChunk) Count() int {
	if a.values == nil {
		return 0
	}
	return a.values.n - a.values.nulls
}

// Bytes returns the memory that the chunk's buffers take, without the dictionary.
func (a AttrChunk) Bytes() int64 {
	if a.values == nil {
		return 0
	}
	return a.values.Bytes() + a.index.bytes()
}

// End returns the first row from which on none has a cell.
func (a AttrChunk) End() int {
	switch {
	case a.values == nil:
		return 0
	case a.index == nil:
		return a.values.n
	}
	return a.index.end()
}

// Writable returns the chunk that may be changed, as Chunk.Writable does. a must have values.
func (a AttrChunk) Writable() AttrChunk {
	values := a.values.Writable()
	if values == a.values || a.index == nil {
		return AttrChunk{values, a.index}
	}
	index := a.index.clone(values.alloc)
	a.index.free(values.alloc)
	return AttrChunk{values, index}
}

// Clone returns a deep copy with memory of its own; the dictionary is shared.
func (a AttrChunk) Clone() AttrChunk {
	if a.values == nil {
		return a
	}
	out := AttrChunk{values: a.values.Clone()}
	if a.index != nil {
		out.index = a.index.clone(a.values.alloc)
	}
	return out
}

// CellToWrite returns where the value of a row is to be stored, in a writable chunk of n rows. A sparse chunk gets a cell for the
// row if it has none, and becomes dense if it would have too many.
func (a *AttrChunk) CellToWrite(row, n int) (c *Chunk, place int) {
	if a.index == nil {
		return a.values, row
	}
	return a.sparseCellToWrite(row, n)
}

func (a *AttrChunk) sparseCellToWrite(row, n int) (*Chunk, int) {
	at, found := a.index.find(row)
	if found {
		return a.values, int(a.index.byRow[at])
	}
	if (len(a.index.byRow)+1)*denseFrom*a.rarity() > n {
		a.replace(a.denseCopy())
		return a.values, row
	}
	place := a.index.insert(a.values.alloc, at, row)
	a.values.ExtendNull(place + 1)
	return a.values, place
}

// rarity returns by how much rarer than others the values of the chunk's type must be for a sparse layout.
func (a AttrChunk) rarity() int {
	if a.values.typ.Kind == schema.KindBool {
		return bitsFactor
	}
	return 1
}

// Settle gives a writable chunk of n rows the layout that suits its values, after some were written or rows were added.
// A dense chunk has n cells afterwards. A SET stays dense, because its postings hold rows.
func (a *AttrChunk) Settle(n int) {
	switch count := a.Count(); {
	case a.values == nil:
	case count == 0:
		a.replace(AttrChunk{})
	case a.index != nil:
		// A row that became null keeps its cell until most cells are null.
		if 2*count < len(a.index.byRow) {
			a.replace(a.sparseCopy())
		}
	case a.values.typ.Kind == schema.KindSet || !a.isRare(count, n):
		a.values.ExtendNull(n)
		a.values.Settle()
	default:
		a.replace(a.sparseCopy())
	}
}

// isRare says whether a dense chunk of n rows has so few values that it should be sparse.
func (a AttrChunk) isRare(count, n int) bool {
	if a.values.enc == Const {
		return count*sparseFrom*bitsFactor <= n
	}
	return count*sparseFrom*a.rarity() <= n
}

// Tight is Chunk.Tight. A copy of a sparse chunk has no cells of rows that became null either. The result shares no memory
// with a, unless it is a itself.
func (a AttrChunk) Tight() AttrChunk {
	switch {
	case a.values == nil:
		return a
	case a.index == nil:
		return DenseChunk(a.values.Tight())
	case a.Count() < len(a.index.byRow) || a.values.hasLooseBounds():
		return a.sparseCopy()
	}
	return a
}

// sparseCopy returns a sparse chunk of the same values, with places in the order of the rows.
func (a AttrChunk) sparseCopy() AttrChunk {
	alloc, count := a.values.alloc, a.Count()
	index := &rowIndex{rows: slab.Make[uint16](alloc, count+1), byRow: slab.Make[uint16](alloc, count)}
	values := a.values.emptyLike()
	values.AppendNull()
	for row, place := range a.Each() {
		index.rows[values.n] = uint16(row)
		index.byRow[values.n-1] = uint16(values.n)
		values.AppendFrom(a.values, place)
	}
	return AttrChunk{values, index}
}

// denseCopy returns a dense chunk of the same values. It ends with the last of them.
func (a AttrChunk) denseCopy() AttrChunk {
	values := a.values.emptyLike()
	for row, place := range a.Each() {
		values.ExtendNull(row)
		values.AppendFrom(a.values, place)
	}
	return DenseChunk(values)
}

// emptyLike returns an empty chunk to which AppendFrom can add c's values without changing the dictionary.
func (c *Chunk) emptyLike() *Chunk {
	empty := New(c.alloc, c.typ, c.dict)
	if c.enc == Plain {
		empty.toPlain()
	}
	return empty
}

func (a *AttrChunk) replace(by AttrChunk) {
	a.Free()
	*a = by
}

// Free gives the chunk's memory back when no pin needs it. It leaves the headers as they are, since pins may hold them.
func (a AttrChunk) Free() {
	if a.values == nil {
		return
	}
	a.index.free(a.values.alloc)
	header := *a.values
	header.Free()
}
