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

// When a segment begins to ask for the history of another, that history is in the feeds alone. They are no input of the derivation,
// since replicas may keep different parts of them. So it comes through the log: AwaitHistory begins a membership log, the leader
// reads its feed after that, and Seed brings what it has found. Then Redefine brings the segment that asks.

// Lacks says whether a live segment's history has to be seeded for a reach.
func (t *Tracker) Lacks(r Reach) bool {
	log := t.logs[r.Segment]
	return t.program.rules.Has(r.Segment) && (log == nil || r.From < log.Since || r.WholeFrom < log.WholeSince)
}

// Recorded returns a bit for each row, set where a question about history is true. The tracker must not lack its reach.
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

// Seed adds to the history of a segment what a feed had of some contacts at any moment since AwaitHistory. If whole is not nil,
// these are the last ones, and the history has that reach now.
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
		log.Since, log.WholeSince = min(log.Since, whole.From), min(log.WholeSince, whole.WholeFrom)
	}
}

// beginLog begins that of a segment with the members that a snapshot has recorded.
func (t *Tracker) beginLog(id schema.SegmentID, s *Snapshot, since int64) {
	log := membership.New(since)
	for chunk := range s.view.Chunks() {
		log.SetMembers(chunk, s.recorded(context.Background(), id, chunk))
	}
	t.logs[id] = log
}

// beginLogs begins those that the rules need and the shard lacks. was is the shard under the rules before, or nil. The members of a
// new segment may depend on the logs of shallower ones.
func (t *Tracker) beginLogs(was *Snapshot) {
	p := t.program
	for _, id := range slices.SortedFunc(maps.Keys(p.questions), func(a, b schema.SegmentID) int { return cmp.Compare(p.depths[a], p.depths[b]) }) {
		switch {
		case t.logs[id] != nil || !p.rules.Has(id):
		case was != nil && was.Has(id):
			t.beginLog(id, was, t.clock)
		default:
			t.beginLog(id, t.snapshot(t.view, t.clock), math.MinInt64)
		}
	}
}

// endLogs drops those that the rules do not need, and ends the wait for seeds.
func (t *Tracker) endLogs() {
	for id, log := range t.logs {
		if log.Deleted = nil; t.program.questions[id] == nil || !t.program.rules.Has(id) {
			delete(t.logs, id)
		}
	}
}
