package incremental

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"

	"github.com/musterdb/muster/engine/incremental/internal/membership"
	"github.com/musterdb/muster/engine/incremental/internal/rowset"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// When a segment starts to depend on another's history, that history exists only in the feeds. Replicas may retain different
// parts of a feed, so the derivation cannot read it directly. It arrives through the Raft log instead:
//  1. AwaitHistory starts a membership log.
//  2. The leader reads its feed, and Seed applies what it found.
//  3. Redefine adds the dependent segment.

// Lacks reports whether a live segment's history must be seeded to cover r.
func (t *Tracker) Lacks(r Reach) bool {
	log := t.logs[r.Segment]
	return t.program.rules.Has(r.Segment) && (log == nil || r.From < log.Since || r.WholeFrom < log.WholeSince)
}

// Recorded returns a bitmap of the rows that satisfy a history condition. Lacks must be false for its reach.
func (t *Tracker) Recorded(x *plan.History) []uint64 {
	rows := make([]uint64, kernel.Words(t.view.Rows()))
	for chunk := range t.view.Chunks() {
		t.logs[x.Segment].Rows(chunk, x.Fn, x.From, x.To, rows[chunk*schema.ChunkRows/64:][:kernel.Words(t.view.ChunkLen(chunk))])
	}
	return rows
}

// AwaitHistory keeps the history of a live segment from now on, and is ready for Seed until the rules change.
func (t *Tracker) AwaitHistory(id schema.SegmentID) {
	if !t.program.rules.Has(id) {
		return
	}
	if t.logs[id] == nil {
		t.beginLog(id, t.snapshot(t.view, t.clock), t.clock)
	}
	if log := t.logs[id]; log.Deleted == nil {
		log.Deleted = rowset.Set{}
	}
}

// Past is the recorded transitions of one contact in a segment, the oldest first.
type Past struct {
	Row         uint32
	Transitions []membership.Transition
}

// PastTransition is one of Past.
type PastTransition = membership.Transition

// Seed adds to a segment's history what a feed held for the given contacts at any time since AwaitHistory. The last call passes
// whole, the reach that the history now covers.
func (t *Tracker) Seed(id schema.SegmentID, contacts []Past, whole *Reach) {
	log := t.logs[id]
	if log == nil || log.Deleted == nil {
		return
	}
	contacts = slices.DeleteFunc(contacts, func(c Past) bool { return !t.view.Alive(c.Row) })
	for _, c := range contacts {
		t.touchHistory(id, c.Row)
	}
	t.editLogs(func() {
		for _, c := range contacts {
			log.Learn(c.Row, c.Transitions)
			for _, known := range c.Transitions {
				t.due.followHistory(id, c.Row, known.Stamp, t.clock)
			}
		}
	})
	t.record()
	if whole != nil {
		log.Since = min(log.Since, whole.From)
		log.WholeSince = min(log.WholeSince, whole.WholeFrom)
	}
}

// beginLog starts a segment's membership log with the recorded members of a snapshot.
func (t *Tracker) beginLog(id schema.SegmentID, s *Snapshot, since int64) {
	log := membership.New(since)
	for chunk := range s.view.Chunks() {
		log.SetMembers(chunk, s.recorded(context.Background(), id, chunk))
	}
	t.logs[id] = log
}

// beginLogs starts the missing logs that the rules need. was is the shard under the previous rules, or nil. It goes by
// depth, because a new segment's members may depend on shallower logs.
func (t *Tracker) beginLogs(was *Snapshot) {
	p := t.program
	for _, id := range slices.SortedFunc(maps.Keys(p.conditions), func(a, b schema.SegmentID) int { return cmp.Compare(p.depths[a], p.depths[b]) }) {
		switch {
		case t.logs[id] != nil || !p.rules.Has(id):
		case was != nil && was.Has(id):
			t.beginLog(id, was, t.clock)
		default:
			t.beginLog(id, t.snapshot(t.view, t.clock), math.MinInt64)
		}
	}
}

// endLogs drops the logs that the rules do not need, and stops waiting for seeds.
func (t *Tracker) endLogs() {
	for id, log := range t.logs {
		log.Deleted = nil
		if t.program.conditions[id] == nil || !t.program.rules.Has(id) {
			delete(t.logs, id)
		}
	}
}
