package incremental

import (
	"math"
	"slices"

	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// ENTERED, LEFT and FOR are represented as a DID of a synthetic event type, whose id encodes the function and the segment.
// Their windows therefore follow the clock and get edges like any other. They are evaluated on the shard's membership logs.
const historyBit = 1 << 31

// History returns the term that a Tracker uses for a history condition on a segment that has been live since liveSince.
func History(x *plan.History, liveSince int64) plan.Expr {
	event := schema.EventID(historyBit | uint32(x.Segment)<<2 | uint32(x.Fn))
	did := &plan.Did{Sel: &plan.Selector{Events: []schema.EventID{event}}, Window: plan.Window{From: x.From, To: x.To}, Min: 1, Max: math.MaxUint64}
	if x.Fn != plan.Stayed {
		return did
	}
	oldEnough := &plan.Cmp{Op: plan.Gt, X: plan.IntConst(schema.KindTimestamp, x.From), Y: plan.IntConst(schema.KindTimestamp, liveSince)}
	return &plan.And{Terms: []plan.Expr{oldEnough, did}}
}

// segmentOfEvent returns the segment whose history a type of events represents, or 0.
func segmentOfEvent(event schema.EventID) schema.SegmentID {
	if event&historyBit == 0 {
		return 0
	}
	return schema.SegmentID(event &^ historyBit >> 2)
}

// asHistory is the reverse of History for one node.
func asHistory(x plan.Expr) (_ plan.History, ok bool) {
	did, ok := x.(*plan.Did)
	if !ok || len(did.Sel.Events) != 1 || segmentOfEvent(did.Sel.Events[0]) == 0 {
		return plan.History{}, false
	}
	event := did.Sel.Events[0]
	return plan.History{Fn: plan.HistoryFn(event & 3), Segment: segmentOfEvent(event), From: did.Window.From, To: did.Window.To}, true
}

func isHistory(x plan.Expr) bool {
	_, ok := asHistory(x)
	return ok
}

// historyAttr returns the pseudo-attribute that represents a segment's history among the network's inputs.
func historyAttr(id schema.SegmentID) schema.AttrID { return schema.AttrID(historyBit | id) }

func (l *linker) history(x plan.History) test {
	l.attr(historyAttr(x.Segment))
	return func(c *contact) scalar.Tri {
		return scalar.Truth(c.logs[x.Segment].Holds(c.row(), x.Fn, resolve(x.From, c.clock), resolve(x.To, c.clock)))
	}
}

// histories describes how segments depend on each other's history.
type histories struct {
	conditions map[schema.SegmentID][]plan.History // by the segment that they read, with template instants
	// depths is a topological order: a segment's transitions can affect only deeper segments. Most have depth 0.
	depths map[schema.SegmentID]int
}

func historiesOf(segments []*Segment, templates []*template) histories {
	h := histories{map[schema.SegmentID][]plan.History{}, map[schema.SegmentID]int{}}
	reads := map[schema.SegmentID][]plan.History{}
	for i, t := range templates {
		for _, x := range t.history {
			h.conditions[x.Segment] = append(h.conditions[x.Segment], x)
			reads[segments[i].ID] = t.history
		}
	}
	var depth func(schema.SegmentID) int
	depth = func(id schema.SegmentID) int {
		if _, known := h.depths[id]; !known && reads[id] != nil {
			h.depths[id] = 0 // the catalog rejects cycles
			for _, x := range reads[id] {
				h.depths[id] = max(h.depths[id], depth(x.Segment)+1)
			}
		}
		return h.depths[id]
	}
	for _, s := range segments {
		depth(s.ID)
	}
	return h
}

func historyConditions(cond plan.Expr) (all []plan.History) {
	plan.Walk(cond, func(x plan.Expr) {
		if h, ok := asHistory(x); ok && !slices.Contains(all, h) {
			all = append(all, h)
		}
	})
	return all
}

// Reach is how much of a segment's history is needed.
type Reach struct {
	Segment schema.SegmentID
	// Each contact's last entry and exit are needed since From. All transitions are needed since WholeFrom, because some
	// window ends in the past. Both are in ms.
	From, WholeFrom int64
	Fn              plan.HistoryFn // the function that reaches back furthest
}

func (h *histories) reach(id schema.SegmentID, clock int64) Reach {
	r := Reach{Segment: id, From: clock, WholeFrom: math.MaxInt64}
	for _, x := range h.conditions[id] {
		from := resolve(x.From, clock)
		if from < r.From {
			r.From = from
			r.Fn = x.Fn
		}
		if resolve(x.To, clock) < clock {
			r.WholeFrom = min(r.WholeFrom, from)
		}
	}
	return r
}

// Reaches returns the history that the rules need at a clock, in ascending order of segments.
func (r *Rules) Reaches(clock int64) (all []Reach) {
	p := r.at(clock)
	for _, s := range r.segments {
		if p.conditions[s.ID] != nil {
			all = append(all, p.reach(s.ID, clock))
		}
	}
	return all
}

// precomputeHistory replaces a plan's history terms by relatives, and returns their bitmaps for package eval.
func (s *Snapshot) precomputeHistory(q *plan.Query) (known eval.Known) {
	plan.Rewrite(&q.Where, func(x plan.Expr) plan.Expr {
		h, ok := asHistory(x)
		if !ok {
			return x
		}
		rows := make([][]uint64, s.view.Chunks())
		for chunk := range rows {
			rows[chunk] = make([]uint64, kernel.Words(s.view.ChunkLen(chunk)))
			s.logs[h.Segment].Rows(chunk, h.Fn, h.From, h.To, rows[chunk])
		}
		known = append(known, eval.Relative{Bits: rows})
		q.Relatives = append(q.Relatives, &h)
		return &plan.RelRef{Index: len(known) - 1, T: x.Type()}
	})
	return known
}
