package eval

import (
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// A mostly empty attribute has sparse chunks (column.AttrChunk). Leaves test only their cells, and copies of rows read only the cells
// of those rows. Every other reader gets the chunk expanded, and cannot tell it from a dense one.

// sparseChunk returns the chunk of a column if it is sparse, and the source is all of its contacts.
func (w *Worker) sparseChunk(s *Source, r *Column) (column.AttrChunk, bool) {
	if r.Props != nil || s.rows != nil || s.cells != nil {
		return column.AttrChunk{}, false
	}
	c := w.view.AttrChunk(r.Attr, s.chunk)
	return c, c.Sparse()
}

// testCells implements evalUnmasked for a leaf on a sparse attribute. It evaluates the leaf on the stored cells, and maps
// the results to rows.
func (w *Worker) testCells(leaf unmaskedNode, c column.AttrChunk, s *Source, alive, out []uint64) error {
	defer w.Release(w.Mark())
	rows := c.Rows()
	positions := w.pushSource()
	defer w.popSource()
	*positions = Source{n: len(rows), chunk: s.chunk, cells: c.Values()}

	// Mapping alive to cells pays only if it saves many tests, which can be slow for texts.
	pending := w.Words(len(rows))
	passed := w.Words(len(rows))
	if 2*kernel.Count(alive) < s.n {
		gatherBits(pending, alive, rows)
		pending[0] |= 1
	} else {
		kernel.Fill(pending, len(rows))
	}
	if err := leaf.evalUnmasked(w, positions, pending, passed); err != nil {
		return err
	}

	// Cell 0 is null, and represents all rows without a cell. Only rows with a different result are visited.
	if passed[0]&1 == 0 {
		clear(out)
	} else {
		kernel.Fill(out, s.n)
		kernel.NotOf(passed, passed, len(rows))
	}
	for position := range scan.RowsOf(passed) {
		row := rows[position]
		out[row>>6] ^= 1 << (row & 63)
	}
	return nil
}

// Cells returns a chunk with the values of r for the given rows of s, and the position of each row in it: rows itself, or a prefix of buf,
// which must be as long. The chunk is nil if all are null. It is valid as long as a result of Column.
func (w *Worker) Cells(s *Source, r *Column, rows, buf []uint32) (values *column.Chunk, positions []uint32) {
	if c, ok := w.sparseChunk(s, r); ok {
		return c.Values(), column.Places(c, buf, rows)
	}
	return w.Column(s, r), rows
}

// denseChunk returns the values of an attribute with a cell for each contact of a chunk, or nil if all are null. They are valid until the
// attribute is read in another chunk, or the worker begins again.
func (w *Worker) denseChunk(attr schema.AttrID, chunk int) *column.Chunk {
	c := w.view.AttrChunk(attr, chunk)
	if !c.Sparse() {
		return c.Values()
	}
	e := w.expanded.of(attr)
	if e.dense == nil || e.chunk != chunk {
		e.chunk = chunk
		e.dense = c.Dense(w.view.ChunkLen(chunk), &e.memory)
	}
	return e.dense
}

// expandedChunks has the sparse chunk of each attribute that a worker has expanded last.
type expandedChunks struct {
	byAttr map[schema.AttrID]*expandedChunk
	spare  []*expandedChunk
}

type expandedChunk struct {
	chunk  int
	dense  *column.Chunk // nil means none
	memory column.Expansion
}

// maxSpareExpansions bounds the memory that a worker keeps for its next program. One takes up to half a megabyte.
const maxSpareExpansions = 16

func (x *expandedChunks) of(attr schema.AttrID) *expandedChunk {
	e := x.byAttr[attr]
	if e != nil {
		return e
	}
	if last := len(x.spare) - 1; last >= 0 {
		e = x.spare[last]
		x.spare = x.spare[:last]
	} else {
		e = new(expandedChunk)
	}
	if x.byAttr == nil {
		x.byAttr = map[schema.AttrID]*expandedChunk{}
	}
	x.byAttr[attr] = e
	return e
}

// forget drops the chunks, which alias a view that may change.
func (x *expandedChunks) forget() {
	for _, e := range x.byAttr {
		e.dense = nil
	}
}

// release is forget at the end of a program, after which other attributes will be read.
func (x *expandedChunks) release() {
	x.forget()
	for _, e := range x.byAttr {
		if len(x.spare) < maxSpareExpansions {
			x.spare = append(x.spare, e)
		}
	}
	clear(x.byAttr)
}
