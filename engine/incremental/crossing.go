package incremental

import (
	"slices"

	"github.com/musterdb/muster/engine/incremental/internal/eventcache"
	"github.com/musterdb/muster/storage/schema"
)

// This file handles clock steps. In the steady state each event crosses one edge for each window length of its type, so a
// clock step touches many more contacts than a write. It decodes each history once, and evaluates only terms whose filter
// matches the crossing event.

// edgeDependents lists what can change when an instant crosses an edge.
type edgeDependents struct {
	slot           int     // the layout slot of the edge's event type, if there are gates
	terms          []int32 // the terms that any crossing affects
	gates          []gate
	segmentIndexes []int32 // the segments that use any of the terms, ascending
}

// gate lists terms that read an event type only through one selector with a text filter. An event that the filter rejects
// cannot affect them.
type gate struct {
	sel       *selector
	eventType *selectedType
	terms     []int32
}

// findEdgeDependents divides each edge's terms into gated and ungated ones. findUsers must have run.
func (n *network) findEdgeDependents() {
	gateOf := n.soleSelectors()
	n.edgeDeps = make([]edgeDependents, len(n.edges))
	for i, e := range n.edges {
		x := &n.edgeDeps[i]
		slot, timed := n.layout.Slot(e.event)
		x.slot = slot
		timed = timed && e.prop == schema.PropTime
		for _, term := range n.termsByEdge[e] {
			x.segmentIndexes = append(x.segmentIndexes, n.usersOf(term)...)
			sel := gateOf[slotTerm{slot, term}]
			if !timed || sel == nil || sel.typeAt(slot).text == absent {
				x.terms = append(x.terms, term)
				continue
			}
			k := slices.IndexFunc(x.gates, func(g gate) bool { return g.sel == sel })
			if k < 0 {
				k = len(x.gates)
				x.gates = append(x.gates, gate{sel: sel, eventType: sel.typeAt(slot)})
			}
			x.gates[k].terms = append(x.gates[k].terms, term)
		}
		slices.Sort(x.segmentIndexes)
		x.segmentIndexes = slices.Compact(x.segmentIndexes)
	}
}

type slotTerm struct {
	slot int
	term int32
}

// soleSelectors returns the selector through which a term sees a type, or nil where it has several.
func (n *network) soleSelectors() map[slotTerm]*selector {
	sole := map[slotTerm]*selector{}
	for slot, selectors := range n.byType {
		for _, sel := range selectors {
			for _, term := range n.termsBySelector[sel.number] {
				key := slotTerm{slot, term}
				if _, several := sole[key]; several {
					sole[key] = nil
				} else {
					sole[key] = sel
				}
			}
		}
	}
	return sole
}

// manyCrossings is the number of crossings that fills batches well enough to be processed at once.
const manyCrossings = 4096

// elapse emits the transitions that result from crossings as the clock moves, for all segments but those in except. It sorts
// passed by row.
func (s *step) elapse(passed []crossing, from, to int64, except []schema.SegmentID) {
	for i, p := range passed {
		s.touches = append(s.touches, uint64(p.row)<<32|uint64(i))
	}
	slices.Sort(s.touches)
	s.passed = append(s.passed[:0], passed...)
	s.rows = s.rows[:0]
	for i, touch := range s.touches {
		passed[i] = s.passed[uint32(touch)]
		if row := passed[i].row; (i == 0 || row != passed[i-1].row) && s.alive(row) {
			s.rows = append(s.rows, row)
		}
	}
	s.clearTouches()
	if len(s.rows) == 0 {
		return
	}
	s.index.Load(s.rows)
	b := s.batch()
	defer b.release()
	b.prefetchTables(len(s.rows), from)
	for rows := s.rows; len(rows) > 0; rows = rows[len(b.rows):] {
		b.load(rows, from)
		for i, row := range b.rows {
			for ; len(passed) > 0 && passed[0].row <= row; passed = passed[1:] {
				if passed[0].row == row {
					b.cross(i, passed[0])
				}
			}
		}
		// Evaluate the affected terms at the old clock, and then at the new one.
		s.readings = b.read(s.readings[:0], false)
		b.setClock(to)
		b.compare(s.readings)
		b.testDirty(except)
		b.emit(s.sink, &s.moved, false)
	}
}

// cross touches the terms that may change as contact i crosses an edge.
func (b *batch) cross(i int, p crossing) {
	x := &b.net.edgeDeps[p.edge]
	b.finder.touchTerms(x.terms, i)
	if len(x.gates) == 0 {
		return
	}
	b.decode(1 << i)
	c := b.contact(i)
	time := p.at - b.net.edges[p.edge].after
	events := between(c.history.Of(x.slot), time, time)
	for k := range x.gates {
		g := &x.gates[k]
		if len(events) > maxLinearSearch || slices.ContainsFunc(events, func(e eventcache.Event) bool { return c.mayMatch(g.sel, g.eventType, e) }) {
			b.finder.touchTerms(g.terms, i)
		}
	}
}
