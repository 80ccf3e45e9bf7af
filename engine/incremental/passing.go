package incremental

import (
	"slices"

	"github.com/musterdb/muster/engine/incremental/internal/eventcache"
	"github.com/musterdb/muster/storage/schema"
)

// In the steady state each event passes as many edges as its type has lengths of windows, so a step of the clock has many times the
// contacts of a write. It decodes each history once, and reads only the terms whose filters take the event that passes.

// crossing is what can change where an instant passes an edge.
type crossing struct {
	slot   int     // of the type whose times pass it, where it has gates
	terms  []int32 // whatever the instant is of
	gates  []gate
	places []int32 // of the segments that have any of these terms, ascending
}

// gate has the terms that see a type of events through one selector alone, which filters by a text.
type gate struct {
	sel   *selector
	of    *selectedType
	terms []int32
}

// findCrossings sorts the terms of each edge. It needs their users.
func (n *network) findCrossings() {
	gateOf := n.soleSelectors()
	n.crossings = make([]crossing, len(n.edges))
	for i, e := range n.edges {
		x := &n.crossings[i]
		slot, timed := n.layout.Slot(e.event)
		x.slot, timed = slot, timed && e.prop == schema.PropTime
		for _, term := range n.termsByEdge[e] {
			x.places = append(x.places, n.usersOf(term)...)
			sel := gateOf[slotTerm{slot, term}]
			if !timed || sel == nil || sel.typeAt(slot).text == lacking {
				x.terms = append(x.terms, term)
				continue
			}
			k := slices.IndexFunc(x.gates, func(g gate) bool { return g.sel == sel })
			if k < 0 {
				k, x.gates = len(x.gates), append(x.gates, gate{sel: sel, of: sel.typeAt(slot)})
			}
			x.gates[k].terms = append(x.gates[k].terms, term)
		}
		slices.Sort(x.places)
		x.places = slices.Compact(x.places)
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

// manyPassings fill their batches well enough to be a step of their own.
const manyPassings = 4096

// elapse gives the transitions of those who pass edges as the clock moves, but for those of some segments. It sorts them by row.
func (s *step) elapse(passed []passing, from, to int64, but []schema.SegmentID) {
	for i, p := range passed {
		s.touches = append(s.touches, uint64(p.row)<<32|uint64(i))
	}
	slices.Sort(s.touches)
	s.passed, s.rows = append(s.passed[:0], passed...), s.rows[:0]
	for i, touch := range s.touches {
		passed[i] = s.passed[uint32(touch)]
		if row := passed[i].row; (i == 0 || row != passed[i-1].row) && s.alive(row) {
			s.rows = append(s.rows, row)
		}
	}
	if s.forgetTouches(); len(s.rows) == 0 {
		return
	}
	s.index.Load(s.rows)
	b := s.batch()
	defer b.release()
	b.fetchTables(len(s.rows), from)
	for rows := s.rows; len(rows) > 0; rows = rows[len(b.rows):] {
		b.take(rows, from)
		for i, row := range b.rows {
			for ; len(passed) > 0 && passed[0].row <= row; passed = passed[1:] {
				if passed[0].row == row {
					b.cross(i, passed[0])
				}
			}
		}
		s.readings = b.read(s.readings[:0], false)
		b.setClock(to)
		b.compare(s.readings)
		b.testSuspects(but)
		b.give(s.sink, &s.moved, false)
	}
}

// cross touches the terms that may change as contact i passes an edge.
func (b *batch) cross(i int, p passing) {
	x := &b.net.crossings[p.edge]
	if b.finder.touchTerms(x.terms, i); len(x.gates) == 0 {
		return
	}
	b.decode(1 << i)
	c, time := b.contact(i), p.at-b.net.edges[p.edge].after
	events := between(c.history.Of(x.slot), time, time)
	for k := range x.gates {
		g := &x.gates[k]
		if len(events) > fewEvents || slices.ContainsFunc(events, func(e eventcache.Event) bool { return c.mayTake(g.sel, g.of, e) }) {
			b.finder.touchTerms(g.terms, i)
		}
	}
}
