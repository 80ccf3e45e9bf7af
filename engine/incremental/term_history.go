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

// ENTERED, LEFT and FOR are a DID of a type of events that no schema has, whose id names the question and the segment. So their
// windows follow the clock and have edges as all others do. They are answered from the shard's membership logs.
const historyBit = 1 << 31

// History returns the term by which a Tracker answers a question about a segment that has been live since an instant.
func History(x *plan.History, liveSince int64) plan.Expr {
	event := schema.EventID(historyBit | uint32(x.Segment)<<2 | uint32(x.Fn))
	did := &plan.Did{Sel: &plan.Selector{Events: []schema.EventID{event}}, Window: plan.Window{From: x.From, To: x.To}, Min: 1, Max: math.MaxUint64}
	if x.Fn != plan.Stayed {
		return did
	}
	oldEnough := &plan.Cmp{Op: plan.Gt, X: plan.IntConst(schema.KindTimestamp, x.From), Y: plan.IntConst(schema.KindTimestamp, liveSince)}
	return &plan.And{Terms: []plan.Expr{oldEnough, did}}
}

// segmentOfEvent returns the segment whose history a type of events stands for, or 0.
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

// historyAttr is the attribute that a segment's history counts as among the inputs of a network.
func historyAttr(id schema.SegmentID) schema.AttrID { return schema.AttrID(historyBit | id) }

func (l *linker) history(x plan.History) test {
	l.attr(historyAttr(x.Segment))
	return func(c *contact) scalar.Tri {
		return scalar.Truth(c.logs[x.Segment].Holds(c.row(), x.Fn, at(x.From, c.clock), at(x.To, c.clock)))
	}
}

// histories is what the segments of a network ask of each other's history.
type histories struct {
	questions map[schema.SegmentID][]plan.History // by the segment that is asked about, with the instants of templates
	// depths say in which order the transitions of a step become final: those of a segment can change only deeper ones. Most have 0.
	depths map[schema.SegmentID]int
}

func historiesOf(segments []*Segment, templates []*template) histories {
	h := histories{map[schema.SegmentID][]plan.History{}, map[schema.SegmentID]int{}}
	asks := map[schema.SegmentID][]plan.History{}
	for i, t := range templates {
		for _, x := range t.history {
			h.questions[x.Segment], asks[segments[i].ID] = append(h.questions[x.Segment], x), t.history
		}
	}
	var depth func(schema.SegmentID) int
	depth = func(id schema.SegmentID) int {
		if _, known := h.depths[id]; !known && asks[id] != nil {
			h.depths[id] = 0 // the catalog refuses circles
			for _, x := range asks[id] {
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

func questionsIn(cond plan.Expr) (all []plan.History) {
	plan.Walk(cond, func(x plan.Expr) {
		if h, ok := asHistory(x); ok && !slices.Contains(all, h) {
			all = append(all, h)
		}
	})
	return all
}

// Reach is how much of a segment's history is asked for.
type Reach struct {
	Segment schema.SegmentID
	// From is the instant from which on each contact's last entry and last exit count, and WholeFrom that from which on all do,
	// because a window ends in the past, ms.
	From, WholeFrom int64
	Fn              plan.HistoryFn // of the question that reaches furthest
}

func (h *histories) reach(id schema.SegmentID, clock int64) Reach {
	r := Reach{Segment: id, From: clock, WholeFrom: math.MaxInt64}
	for _, x := range h.questions[id] {
		from := at(x.From, clock)
		if from < r.From {
			r.From, r.Fn = from, x.Fn
		}
		if at(x.To, clock) < clock {
			r.WholeFrom = min(r.WholeFrom, from)
		}
	}
	return r
}

// Reaches returns what the rules ask of the history of segments at a clock, ascending by segment.
func (r *Rules) Reaches(clock int64) (all []Reach) {
	p := r.at(clock)
	for _, s := range r.segments {
		if p.questions[s.ID] != nil {
			all = append(all, p.reach(s.ID, clock))
		}
	}
	return all
}

// answerHistory puts relatives in the place of a plan's history terms, and returns their values.
func (s *Snapshot) answerHistory(q *plan.Query) (known eval.Known) {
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
		known, q.Relatives = append(known, eval.Relative{Bits: rows}), append(q.Relatives, &h)
		return &plan.RelRef{Index: len(known) - 1, T: x.Type()}
	})
	return known
}
