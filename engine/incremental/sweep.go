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

// Snapshot is the members of a shard's live segments at one moment: what the transitions up to then add up to. It is used by one
// goroutine at a time.
type Snapshot struct {
	alloc    *slab.Allocator
	rules    *Rules
	view     *storage.View
	clock    int64
	held     *held.Moves
	logs     membership.Logs
	release  func()
	compiled map[schema.SegmentID]*eval.Program // nil where it goes by rows
}

// View returns the shard as it was.
func (s *Snapshot) View() *storage.View { return s.view }

// Clock returns the shard's clock as it was, ms.
func (s *Snapshot) Clock() int64 { return s.clock }

// Release lets the shard's state go.
func (s *Snapshot) Release() { s.release() }

// Has says whether a segment was live in the shard.
func (s *Snapshot) Has(id schema.SegmentID) bool { return s.rules.Has(id) }

// Members returns the bits of the rows of a chunk that are in a segment.
func (s *Snapshot) Members(ctx context.Context, id schema.SegmentID, chunk int) ([]uint64, error) {
	if !s.rules.Has(id) {
		return nil, diag.New(diag.Conflict, diag.Span{}, "the segment was dropped or replaced just now").WithHint("ask again")
	}
	return s.recorded(ctx, id, chunk), ctx.Err()
}

// recorded returns the members without the transitions that are held back.
func (s *Snapshot) recorded(ctx context.Context, id schema.SegmentID, chunk int) []uint64 {
	rows := s.members(ctx, id, chunk)
	s.held.Flip(id, chunk, rows)
	return rows
}

func (s *Snapshot) members(ctx context.Context, id schema.SegmentID, chunk int) []uint64 {
	place, _ := s.rules.place(id)
	out := make([]uint64, kernel.Words(s.view.ChunkLen(chunk)))
	if p := s.program(s.rules.segments[place]); (p == nil || p.Bits(ctx, chunk, out) != nil) && ctx.Err() == nil {
		s.membersByRows(place, chunk, out)
	}
	return out
}

func (s *Snapshot) program(seg *Segment) *eval.Program {
	p, ok := s.compiled[seg.ID]
	if !ok {
		sch := s.rules.schema
		q := &plan.Query{Base: sch.Base, Schema: s.view.Schema().Version, Clock: s.clock, Zone: seg.Zone.Name(), Where: seg.planAt(s.clock), Count: true, Limit: -1}
		budgeted := false // engine/exec/eval would answer for contacts for which steps give up
		plan.Walk(q.Where, func(x plan.Expr) { budgeted = budgeted || triesPairs(x) })
		if !budgeted {
			known := s.answerHistory(q)
			p, _ = eval.CompileKnowing(q, sch, s.view, known)
		}
		if s.compiled == nil {
			s.compiled = map[schema.SegmentID]*eval.Program{}
		}
		s.compiled[seg.ID] = p
	}
	return p
}

// membersByRows answers where a statement would end with an error because of some contact: here its term is unknown.
func (s *Snapshot) membersByRows(place, chunk int, out []uint64) {
	net, index := s.rules.at(s.clock).network, eventcache.New(s.alloc, s.view)
	defer index.Free()
	index.Use(net.layout, s.clock)
	rows := kernel.AppendRowsFrom(nil, s.view.Live(chunk)[:len(out)], uint32(chunk)<<16)
	index.Load(rows)
	clear(out)
	here := newSite(net, s.view, index, s.logs)
	b := here.batch()
	defer b.release()
	for ; len(rows) > 0; rows = rows[len(b.rows):] {
		b.take(rows, s.clock)
		for i := range scan.BitsOf(b.members(&net.formulas[place], b.all).is) {
			out[rows[i]&0xffff>>6] |= 1 << (rows[i] & 63)
		}
	}
}

// sweep gives the differences of segments, which ascend, in one chunk of two snapshots that have the same contacts.
func sweep(chunk int, segments []schema.SegmentID, before, after *Snapshot, sink transition.Sink) {
	type difference struct {
		id      schema.SegmentID
		was, is []uint64
	}
	var all []difference
	for _, id := range segments {
		d := difference{id, before.members(context.Background(), id, chunk), after.members(context.Background(), id, chunk)}
		if !slices.Equal(d.was, d.is) {
			all = append(all, d)
		}
	}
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
			moved.Row, moved.Moves, moves[i] = uint32(chunk<<16|w<<6|i), moves[i], moves[i][:0]
			moved.ID = after.view.AppendID(moved.ID[:0], moved.Row)
			sink.Add(&moved)
		}
	}
}
