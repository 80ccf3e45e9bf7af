package eval

import (
	"slices"

	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/tile"
)

// propReaders has a reader for each property in use, so that reading several in turn unpacks each once for a block.
type propReaders struct {
	ids     []schema.PropID
	readers []*tile.PropReader // of ids, then spare ones
}

func (p *propReaders) of(id schema.PropID) *tile.PropReader {
	i := slices.Index(p.ids, id)
	if i < 0 {
		i = len(p.ids)
		p.ids = append(p.ids, id)
	}
	if i == len(p.readers) {
		p.readers = append(p.readers, new(tile.PropReader))
	}
	return p.readers[i]
}

// all returns a property's values in a block, or nil. They are valid until the property is read again.
func (p *propReaders) all(b tile.Block, id schema.PropID) *column.Chunk { return p.of(id).All(b, id) }

// reset drops every pointer into the view.
func (p *propReaders) reset() {
	for _, r := range p.readers[:len(p.ids)] {
		r.Reset()
	}
	p.ids = p.ids[:0]
}

// ColumnOnStack is like Column, but the values of a property last until the worker's stack is released. The chunk that describes
// them is valid until the next call.
func (w *Worker) ColumnOnStack(s *Source, r *Column) *column.Chunk {
	if s.cells != nil || r.Props == nil {
		return w.Column(s, r)
	}
	p, ok := r.Props[s.event]
	if !ok || !w.propOnStack(s.block, p, &w.leaf) {
		return nil
	}
	s.prefetch(p)
	return &w.leaf
}

// propOnStack is tile.Block.PropInto, and unpacks to the worker's stack.
func (w *Worker) propOnStack(b tile.Block, p schema.PropID, c *column.Chunk) bool {
	return b.PropIn(p, c, func(words int) []uint64 { return vector.Buffer[uint64](&w.Scratch, words) })
}

// prefetch starts loading a property of the next block, which will probably be needed too.
func (s *Source) prefetch(p schema.PropID) {
	if s.ahead != (tile.Block{}) {
		s.ahead.FetchValues(p)
	}
}

// isOutside reports whether a block's zone map shows, without unpacking, that no value of an integer column is in a span.
func (s *Source) isOutside(r *Column, span scan.Span) bool {
	if s.cells != nil || r.Props == nil {
		return false
	}
	lo, hi, ok := s.block.PropBounds(r.Props[s.event])
	return ok && (hi < span.Lo || lo > span.Hi)
}
