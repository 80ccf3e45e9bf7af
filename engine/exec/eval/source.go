package eval

import (
	"context"
	"iter"

	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/tile"
)

// Source is a batch of rows to evaluate: a chunk of contacts, a selection vector over a chunk, or a block of a chunk's
// events.
type Source struct {
	n       int // rows or events
	chunk   int
	rows    []uint16 // the selection vector, of length n; nil for all rows
	isBlock bool
	event   schema.EventID // of the block
	block   tile.Block
	ahead   tile.Block    // the next block, for prefetching; may be zero
	walk    blockScan     // the scan that the block belongs to
	cells   *column.Chunk // set if the rows are the cells of a sparse chunk; see testCells
}

// Len returns the number of rows or events.
func (s *Source) Len() int { return s.n }

// Chunk returns the chunk of the contacts.
func (s *Source) Chunk() int { return s.chunk }

// IsBlock reports whether the rows are events.
func (s *Source) IsBlock() bool { return s.isBlock }

// Block returns the events of a source that IsBlock.
func (s *Source) Block() tile.Block { return s.block }

// Contacts returns all rows of a chunk as a source.
func (w *Worker) Contacts(chunk int) Source { return Source{n: w.view.ChunkLen(chunk), chunk: chunk} }

// SourceCursor iterates over a statement's sources in one chunk: the chunk itself, or its event blocks up to the clock.
type SourceCursor struct {
	w      *Worker
	src    *Source
	done   bool
	events cursor
	every  selector
}

// Sources returns a cursor before the first source of a chunk. A worker has only one.
func (w *Worker) Sources(chunk int) *SourceCursor {
	c := &w.sourceCursor
	*c = SourceCursor{w: w, src: &w.root}
	w.root = Source{n: w.view.ChunkLen(chunk), chunk: chunk}
	if w.prog.query.From != 0 {
		if w.prog.scanRange.visits(chunk) {
			c.every = selector{events: w.prog.from[:]}
		}
		c.events = w.cursor(&c.every, w.prog.scanRange.win, chunk)
	}
	return c
}

// Next moves to the next source. It returns false if there is none.
func (c *SourceCursor) Next() bool {
	if c.w.prog.query.From == 0 {
		first := !c.done
		c.done = true
		return first
	}
	if !c.events.advance() {
		return false
	}
	*c.src = c.events.source()
	return true
}

// alive returns the rows of the source that exist: live contacts, or events up to the clock of live ones.
func (c *SourceCursor) alive() ([]uint64, error) {
	if !c.src.isBlock {
		return c.w.alive(c.src.chunk), nil
	}
	taken, err := c.events.events()
	if err != nil {
		return nil, err
	}
	if c.w.view.ChunkLive(c.src.chunk) == c.w.view.ChunkLen(c.src.chunk) {
		return taken, nil
	}
	live := c.w.RowBits()
	copy(live[:], c.w.alive(c.src.chunk))
	of := c.w.Words(c.src.n)
	kernel.GatherBits(of, live, c.src.block.Rows())
	kernel.And(taken, of)
	return taken, nil
}

// Source returns the current source, which Next overwrites.
func (c *SourceCursor) Source() *Source { return c.src }

// Matching returns the rows of the current source that satisfy the condition. They are on the worker's stack, which the
// caller marks and releases.
func (c *SourceCursor) Matching() ([]uint64, error) {
	alive, err := c.alive()
	if err != nil {
		return nil, err
	}
	out := c.w.Words(c.src.n)
	return out, c.w.prog.where.eval(c.w, c.src, alive, out)
}

// MatchingAmong is Matching for some live contacts of a chunk.
func (c *SourceCursor) MatchingAmong(contacts []uint64) ([]uint64, error) {
	where := c.w.prog.where
	// The cache would evaluate all contacts, while each term of a conjunction reads only those that are left.
	if cached, ok := where.(*cachedNode); ok {
		if terms, ok := cached.node.(*andNode); ok {
			where = terms
		}
	}
	out := c.w.Words(c.src.n)
	return out, evaluateAmong(where, c.w, c.src, contacts, out)
}

// EachSource calls f with the rows of every source that satisfy the condition, until f says stop.
func (w *Worker) EachSource(ctx context.Context, f func(s *Source, rows []uint64) (stop bool, err error)) error {
	return w.EachSourceIn(ctx, w.prog.AllChunks, f)
}

// AllChunks yields the number of each chunk.
func (p *Program) AllChunks(yield func(chunk int) bool) {
	for chunk := range p.Chunks() {
		if !yield(chunk) {
			return
		}
	}
}

// EachSourceIn is EachSource for some chunks.
func (w *Worker) EachSourceIn(ctx context.Context, chunks iter.Seq[int], f func(s *Source, rows []uint64) (stop bool, err error)) error {
	for chunk := range chunks {
		if err := w.Begin(ctx); err != nil {
			return err
		}
		for c := w.Sources(chunk); c.Next(); {
			stop, err := w.oneSource(c, f)
			if stop || err != nil {
				return err
			}
		}
	}
	return nil
}

func (w *Worker) oneSource(c *SourceCursor, f func(*Source, []uint64) (bool, error)) (bool, error) {
	defer w.Release(w.Mark())
	rows, err := c.Matching()
	if err != nil || !kernel.Any(rows) {
		return false, err
	}
	return f(c.src, rows)
}

// Matches holds the events of one block that satisfy a statement's condition.
type Matches struct {
	Chunk int
	Block tile.Block
	Bits  []uint64 // bit i is event i; valid during the call
}

// Matches calls f with the events that satisfy the condition of a statement over an event type, block by
// block; blocks without such events are left out. f's error ends it and is returned.
func (p *Program) Matches(ctx context.Context, f func(Matches) error) error {
	if p.query.From == 0 {
		return diag.New(diag.Internal, diag.Span{}, "events were asked of a statement over contacts")
	}
	w := p.Worker()
	defer w.Close()
	return answer.Failure(w.EachSource(ctx, func(s *Source, rows []uint64) (bool, error) {
		return false, f(Matches{s.chunk, s.block, rows})
	}))
}
