package incremental

import (
	"cmp"
	"context"
	"slices"
	"sort"

	"github.com/musterdb/muster/storage/schema"
)

// The clock moves in steps, and after a stop in a long one. A contact's membership can change only where it passes an edge or where
// the segment's template changes, so the instant at which a transition came true is the last of these before which it was not.

// dateAll sets the due instants of the gathered transitions, which the clock has brought since from. passed has at least what their
// contacts have passed. The templates of the swept segments have changed on the way.
func (t *Tracker) dateAll(from int64, passed []passing, swept []schema.SegmentID) {
	r := &t.recorder
	t.net()
	slices.SortFunc(passed, func(a, b passing) int { return cmp.Compare(a.row, b.row) })
	earlier := &pastTemplates{t: t, from: from, begins: map[schema.SegmentID][]int64{}, members: map[pastChunk][]uint64{}}
	var instants []int64
	for i := range r.moves {
		g := &r.moves[i]
		for len(passed) > 0 && passed[0].row < g.row {
			passed = passed[1:]
		}
		id := g.move.Segment()
		place, _ := t.program.rules.place(id)
		instants = t.program.instantsFor(instants[:0], place, g.row, passed)
		if t.clock-from <= lookAhead && !slices.Contains(swept, id) && len(instants) > 0 { // in a longer step a template may have come back
			g.due = t.dueAmong(g, place, instants[0], instants[1:])
			continue
		}
		begin := earlier.begin(id, 0)
		later, _ := slices.BinarySearch(instants, begin+1)
		if g.due = t.dueAmong(g, place, begin, instants[later:]); g.due == begin && begin-from > shortStep {
			g.due = earlier.due(g, instants[:later])
		}
	}
}

const (
	// shortStep is the time within which a due instant is not worth a sweep, ms.
	shortStep = 1000
	// After a stop of days a segment has had many templates. So many are looked at, and so many more sweeps of a chunk are spent on
	// instants between their changes. Beyond these a due instant is later than the true one.
	maxPastTemplates = 128
	maxPastSweeps    = 128
)

// pastTemplates dates what came true under an earlier template than that of now. No network is linked for those, so it sweeps.
type pastTemplates struct {
	t       *Tracker
	from    int64
	begins  map[schema.SegmentID][]int64 // the newest first
	members map[pastChunk][]uint64
	sweeps  int
}

type pastChunk struct {
	segment schema.SegmentID
	chunk   int
	clock   int64
}

// begin returns the first clock of the template of a segment that lies so many before that of now; from + 1 at the earliest.
func (p *pastTemplates) begin(id schema.SegmentID, back int) int64 {
	if known := p.begins[id]; back == len(known) {
		end := p.t.clock
		if back > 0 {
			end = known[back-1] - 1
		}
		place, _ := p.t.program.rules.place(id)
		p.begins[id] = append(known, p.t.program.rules.segments[place].templateBegin(p.from, end))
	}
	return p.begins[id][back]
}

func (p *pastTemplates) happenedAt(g *gathered, clock int64) bool {
	key := pastChunk{g.move.Segment(), int(g.row >> 16), clock}
	if p.members[key] == nil {
		p.members[key] = p.t.snapshot(p.t.view, clock).evaluate(context.Background(), key.segment, key.chunk).sure
	}
	return p.members[key][g.row&0xffff>>6]>>(g.row&63)&1 != 0 == g.move.Entered()
}

// due returns the instant of a transition that had happened when the template of now began, given what its contact has passed before.
func (p *pastTemplates) due(g *gathered, instants []int64) int64 {
	id := g.move.Segment()
	due := p.begin(id, 0)
	for back := 1; back <= maxPastTemplates && due > p.from+1 && p.happenedAt(g, due-1); back++ {
		begin := p.begin(id, back)
		for _, at := range slices.Backward(instants) {
			if at <= begin || at >= due {
				continue
			}
			if p.sweeps++; p.sweeps > maxPastSweeps && !p.happenedAt(g, begin) || p.sweeps <= maxPastSweeps && !p.happenedAt(g, at-1) {
				return at
			}
		}
		due = begin
	}
	return due
}

// instantsFor appends, ascending, when a row has passed the edges of the segment at a place. Its passings come first.
func (n *network) instantsFor(instants []int64, place int, row uint32, passed []passing) []int64 {
	for ; len(passed) > 0 && passed[0].row == row; passed = passed[1:] {
		if _, has := slices.BinarySearch(n.crossings[passed[0].edge].places, int32(place)); has {
			instants = append(instants, passed[0].at)
		}
	}
	slices.Sort(instants)
	return slices.Compact(instants)
}

// lastInstants is how many instants are tried one by one. Among earlier ones the search halves, and may find another change than the last.
const lastInstants = 64

// dueAmong returns the last of some instants just before which a transition had not happened, or else first.
func (t *Tracker) dueAmong(g *gathered, place int, first int64, instants []int64) int64 {
	if len(instants) == 0 {
		return first
	}
	rows := []uint32{g.row}
	t.index.Load(rows)
	b := t.step.batch()
	defer b.release()
	happenedBefore := func(i int) bool {
		b.take(rows, instants[i]-1)
		return (b.members(&t.program.formulas[place], 1).is != 0) == g.move.Entered()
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

// passedBy appends what the contacts with gathered transitions have passed in some chunks, in which too many have for a queue.
func (t *Tracker) passedBy(passed []passing, chunks []int, from int64) []passing {
	if len(chunks) == 0 {
		return passed
	}
	moved := make([]bool, t.view.Rows())
	for _, g := range t.recorder.moves {
		moved[g.row] = true
	}
	for _, chunk := range chunks {
		t.due.each(chunk, from, t.clock, func(p passing) bool {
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
	for back := int64(lookAhead); to-back > from; back *= 2 { // a template may come back, as that of an hour does each day
		if !same(to - back) {
			from = to - back
			break
		}
	}
	return from + 1 + int64(sort.Search(int(to-from-1), func(i int) bool { return same(from + 1 + int64(i)) }))
}
