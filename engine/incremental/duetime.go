package incremental

import (
	"cmp"
	"context"
	"slices"
	"sort"

	"github.com/musterdb/muster/storage/schema"
)

// The clock advances in steps, and after downtime in one long step. This file finds the exact time, within a step, at which
// each transition became due. Membership can change only when a contact crosses an edge or the segment's template changes.
// The due time is the last such instant just before which the transition had not happened.

// assignDueTimes dates the buffered transitions of a clock step that started at from. passed includes all edge crossings of
// their contacts. swept lists the segments whose templates changed during the step.
func (t *Tracker) assignDueTimes(from int64, passed []crossing, swept []schema.SegmentID) {
	r := &t.recorder
	t.cancelOpposites()
	slices.SortFunc(passed, func(a, b crossing) int { return cmp.Compare(a.row, b.row) })
	earlier := &pastTemplates{t: t, from: from, begins: map[schema.SegmentID][]int64{}, members: map[pastChunk][]uint64{}}
	var instants []int64
	for i := range r.moves {
		g := &r.moves[i]
		for len(passed) > 0 && passed[0].row < g.row {
			passed = passed[1:]
		}
		id := g.move.Segment()
		pos, _ := t.program.rules.indexOf(id)
		instants = t.program.instantsFor(instants[:0], pos, g.row, passed)
		// In a step longer than lookAhead, a template may have changed and changed back.
		sameTemplate := t.clock-from <= lookAhead && !slices.Contains(swept, id)
		if sameTemplate && len(instants) > 0 {
			g.due = t.dueAmong(g, pos, instants[0], instants[1:])
			continue
		}
		// Search under the current template first, and under earlier ones only if the transition predates it.
		begin := earlier.begin(id, 0)
		later, _ := slices.BinarySearch(instants, begin+1)
		g.due = t.dueAmong(g, pos, begin, instants[later:])
		if g.due == begin && begin-from > shortStep {
			g.due = earlier.due(g, instants[:later])
		}
	}
}

const (
	// shortStep is the imprecision, in ms, that is accepted to avoid a sweep.
	shortStep = 1000
	// After days of downtime a segment has had many templates. These limit the templates examined, and the extra chunk
	// sweeps between their changes. Beyond the limits a due time is later than the true one, which redateLeap corrects.
	maxPastTemplates = 128
	maxPastSweeps    = 128
)

// pastTemplates dates transitions that became due under an earlier template. No network exists for those, so it uses sweeps.
type pastTemplates struct {
	t       *Tracker
	from    int64
	begins  map[schema.SegmentID][]int64 // the start of each template, newest first
	members map[pastChunk][]uint64
	sweeps  int
}

type pastChunk struct {
	segment schema.SegmentID
	chunk   int
	clock   int64
}

// begin returns the start of the template that is back changes before the current one, but at least from + 1. back must grow
// by one at a time.
func (p *pastTemplates) begin(id schema.SegmentID, back int) int64 {
	if known := p.begins[id]; back == len(known) {
		end := p.t.clock
		if back > 0 {
			end = known[back-1] - 1
		}
		pos, _ := p.t.program.rules.indexOf(id)
		p.begins[id] = append(known, p.t.program.rules.segments[pos].templateBegin(p.from, end))
	}
	return p.begins[id][back]
}

// happenedAt reports whether the contact's membership at clock already reflects the transition.
func (p *pastTemplates) happenedAt(g *bufferedMove, clock int64) bool {
	key := pastChunk{g.move.Segment(), int(g.row >> 16), clock}
	if p.members[key] == nil {
		p.members[key] = p.t.snapshot(p.t.view, clock).evaluate(context.Background(), key.segment, key.chunk).certain
	}
	isMember := p.members[key][g.row&0xffff>>6]>>(g.row&63)&1 != 0
	return isMember == g.move.Entered()
}

// due dates a transition that predates the current template. instants are the contact's earlier edge crossings.
func (p *pastTemplates) due(g *bufferedMove, instants []int64) int64 {
	id := g.move.Segment()
	due := p.begin(id, 0)
	for back := 1; back <= maxPastTemplates && due > p.from+1 && p.happenedAt(g, due-1); back++ {
		begin := p.begin(id, back)
		for _, at := range slices.Backward(instants) {
			if at <= begin || at >= due {
				continue
			}
			p.sweeps++
			probe := at - 1
			if p.sweeps > maxPastSweeps {
				probe = begin // all contacts of the chunk share this sweep
			}
			if !p.happenedAt(g, probe) {
				return at
			}
		}
		due = begin
	}
	return due
}

// instantsFor appends, in ascending order, the times at which a row crossed edges of the segment with index pos. The row's
// crossings must be at the front of passed.
func (n *network) instantsFor(instants []int64, pos int, row uint32, passed []crossing) []int64 {
	for ; len(passed) > 0 && passed[0].row == row; passed = passed[1:] {
		_, has := slices.BinarySearch(n.edgeDeps[passed[0].edge].segmentIndexes, int32(pos))
		if has {
			instants = append(instants, passed[0].at)
		}
	}
	slices.Sort(instants)
	return slices.Compact(instants)
}

// lastInstants is the number of latest instants that are tried one by one. Earlier ones are bisected, which may find a
// change other than the last.
const lastInstants = 64

// dueAmong returns the last of instants just before which the transition had not happened, or first if there is none.
func (t *Tracker) dueAmong(g *bufferedMove, pos int, first int64, instants []int64) int64 {
	if len(instants) == 0 {
		return first
	}
	rows := []uint32{g.row}
	t.index.Load(rows)
	b := t.step.batch()
	defer b.release()
	happenedBefore := func(i int) bool {
		b.load(rows, instants[i]-1)
		return (b.members(&t.program.formulas[pos], 1).is != 0) == g.move.Entered()
	}
	left := len(instants)
	for ; left > max(0, len(instants)-lastInstants); left-- {
		if !happenedBefore(left - 1) {
			return instants[left-1]
		}
	}
	if i := sort.Search(left, happenedBefore); i > 0 {
		return instants[i-1]
	}
	return first
}

// appendCrossings appends the crossings of the contacts that have buffered transitions, for chunks that were swept and so
// have none listed.
func (t *Tracker) appendCrossings(passed []crossing, chunks []int, from int64) []crossing {
	if len(chunks) == 0 {
		return passed
	}
	moved := make([]bool, t.view.Rows())
	for _, g := range t.recorder.moves {
		moved[g.row] = true
	}
	for _, chunk := range chunks {
		t.due.each(chunk, from, t.clock, func(p crossing) bool {
			if moved[p.row] {
				passed = append(passed, p)
			}
			return true
		})
	}
	return passed
}

// templateBegin returns the first clock after from with the template that the segment has at to.
func (s *Segment) templateBegin(from, to int64) int64 {
	_, key := s.abstract(to)
	same := func(clock int64) bool {
		_, then := s.abstract(clock)
		return then == key
	}
	for back := int64(lookAhead); to-back > from; back *= 2 { // search backwards, because templates recur, as one for an hour of the day does
		if !same(to - back) {
			from = to - back
			break
		}
	}
	return from + 1 + int64(sort.Search(int(to-from-1), func(i int) bool { return same(from + 1 + int64(i)) }))
}
