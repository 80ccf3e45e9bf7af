package incremental

import (
	"context"
	"slices"

	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/incremental/internal/eventcache"
	"github.com/musterdb/muster/engine/incremental/internal/held"
	"github.com/musterdb/muster/engine/incremental/internal/membership"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
)

// Snapshot gives the members of a shard's live segments at one moment, consistent with the transitions up to then. It is not
// safe for concurrent use.
type Snapshot struct {
	alloc    *slab.Allocator
	rules    *Rules
	view     *storage.View
	clock    int64
	held     *held.Moves
	logs     membership.Logs
	release  func()
	compiled map[schema.SegmentID]compiled

	// among has, by chunk, the only rows that a sweep evaluates. nil stands for all.
	among map[int][]uint64

	undecided *undecided
	censuses  map[schema.SegmentID]census
}

// View returns the shard as it was.
func (s *Snapshot) View() *storage.View { return s.view }

// Clock returns the shard's clock as it was, ms.
func (s *Snapshot) Clock() int64 { return s.clock }

// Release releases the pinned view.
func (s *Snapshot) Release() { s.release() }

// Has reports whether a segment was live in the shard.
func (s *Snapshot) Has(id schema.SegmentID) bool { return s.rules.Has(id) }

// Members returns the bits of the rows of a chunk that are in a segment.
func (s *Snapshot) Members(ctx context.Context, id schema.SegmentID, chunk int) ([]uint64, error) {
	if !s.rules.Has(id) {
		return nil, diag.New(diag.Conflict, diag.Span{}, "the segment was dropped or replaced just now").WithHint("ask again")
	}
	found := s.evaluate(ctx, id, chunk)
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	s.count(id, chunk, found.undecided)
	return s.recordedOf(found, id, chunk), nil
}

// recorded returns the members without the transitions that are held back.
func (s *Snapshot) recorded(ctx context.Context, id schema.SegmentID, chunk int) []uint64 {
	return s.recordedOf(s.evaluate(ctx, id, chunk), id, chunk)
}

func (s *Snapshot) recordedOf(found chunkMembers, id schema.SegmentID, chunk int) []uint64 {
	rows := found.certain
	s.undecided.kept.addTo(rows, id, chunk)
	s.held.Flip(id, chunk, rows)
	return rows
}

// chunkMembers has bitmaps of a chunk's certain members and its undecided contacts. The latter may be nil.
type chunkMembers struct{ certain, undecided []uint64 }

func (s *Snapshot) evaluate(ctx context.Context, id schema.SegmentID, chunk int) chunkMembers {
	pos, _ := s.rules.indexOf(id)
	seg := s.rules.segments[pos]
	out := chunkMembers{certain: make([]uint64, kernel.Words(s.view.ChunkLen(chunk)))}
	switch p := s.program(seg); {
	case p.unbindable:
		out.undecided = slices.Clone(s.rowsOf(chunk)[:len(out.certain)])
	case (p.Program == nil || p.Bits(ctx, chunk, out.certain) != nil) && ctx.Err() == nil:
		return s.evaluateByRows(pos, chunk)
	}
	return out
}

// rowsOf returns the bits of the rows of a chunk that are evaluated.
func (s *Snapshot) rowsOf(chunk int) []uint64 {
	if s.among != nil {
		return s.among[chunk]
	}
	return s.view.Live(chunk)
}

// compiled is how a snapshot evaluates a segment.
type compiled struct {
	*eval.Program      // nil if the network must evaluate it
	unbindable    bool // all contacts are undecided
}

func (s *Snapshot) program(seg *Segment) compiled {
	p, ok := s.compiled[seg.ID]
	if !ok {
		sch := s.rules.schema
		q := &plan.Query{
			Base:   sch.Base,
			Schema: s.view.Schema().Version,
			Clock:  s.clock,
			Zone:   seg.Zone.Name(),
			Where:  seg.planAt(s.clock),
			Count:  true,
			Limit:  -1,
		}
		budgeted := false // eval has a larger budget, and would disagree with steps that give up
		plan.Walk(q.Where, func(x plan.Expr) { budgeted = budgeted || triesPairs(x) })
		p.unbindable = q.Where == unbindable && seg.Derivation >= DerivationOfCauses
		if !budgeted && s.among == nil {
			known := s.precomputeHistory(q)
			p.Program, _ = eval.CompileWithRelatives(q, sch, s.view, known)
		}
		if s.compiled == nil {
			s.compiled = map[schema.SegmentID]compiled{}
		}
		s.compiled[seg.ID] = p
	}
	return p
}

// evaluateByRows evaluates a chunk with the network. Unlike package eval, it confines an error to the contact that causes
// it.
func (s *Snapshot) evaluateByRows(pos, chunk int) chunkMembers {
	words := kernel.Words(s.view.ChunkLen(chunk))
	out := chunkMembers{make([]uint64, words), make([]uint64, words)}
	net := s.rules.at(s.clock).network
	index := eventcache.New(s.alloc, s.view)
	defer index.Free()
	index.Use(net.layout, s.clock)
	rows := kernel.AppendRowsFrom(nil, s.rowsOf(chunk)[:words], uint32(chunk)<<16)
	index.Load(rows)
	here := newShardContext(net, s.view, index, s.logs)
	b := here.batch()
	defer b.release()
	for ; len(rows) > 0; rows = rows[len(b.rows):] {
		b.load(rows, s.clock)
		sure := b.members(&net.formulas[pos], b.all)
		open := b.findUndecided(&net.formulas[pos], b.all, sure)
		for i := range scan.BitsOf(sure.is | open.is) {
			out.certain[rows[i]&0xffff>>6] |= sure.is >> i & 1 << (rows[i] & 63)
			out.undecided[rows[i]&0xffff>>6] |= open.is >> i & 1 << (rows[i] & 63)
		}
	}
	return out
}

// sweep emits the differences between two snapshots of the same contacts, for one chunk. segments must be ascending.
func sweep(chunk int, segments []schema.SegmentID, before, after *Snapshot, sink transition.Sink) {
	type difference struct {
		id      schema.SegmentID
		was, is []uint64
	}
	var all []difference
	for _, id := range segments {
		was := before.evaluate(context.Background(), id, chunk)
		is := after.evaluate(context.Background(), id, chunk)
		after.undecided.kept.addTo(was.certain, id, chunk)
		d := difference{id, was.certain, after.undecided.resolveChunk(id, chunk, was.certain, was, is)}
		if !slices.Equal(d.was, d.is) {
			all = append(all, d)
		}
	}

	// Transpose 64 rows at a time, so that transitions are ordered by row and then by segment.
	var moves [64][]transition.Move
	moved := transition.Contact{Stamp: after.clock}
	for w := 0; len(all) > 0 && w < len(all[0].is); w++ {
		rows := uint64(0)
		for _, d := range all {
			rows |= d.was[w] ^ d.is[w]
			for i := range scan.BitsOf(d.was[w] ^ d.is[w]) {
				moves[i] = append(moves[i], transition.MoveOf(d.id, d.is[w]>>i&1 != 0))
			}
		}
		for i := range scan.BitsOf(rows) {
			moved.Row = uint32(chunk<<16 | w<<6 | i)
			moved.Moves = moves[i]
			moves[i] = moves[i][:0]
			moved.ID = after.view.AppendID(moved.ID[:0], moved.Row)
			sink.Add(&moved)
		}
	}
}
