package living

import (
	"math/bits"
	"slices"

	"github.com/musterdb/muster/engine/past"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scan"
	"github.com/musterdb/muster/engine/transition"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/tile"
)

// step finds transitions by rows: touch names what may change, before evaluates it, and after evaluates it again.
type step struct {
	site
	sink transition.Sink

	routes  [][]*route // by slot; nil before its first event
	causes  [][]int32  // lists of terms
	touches []uint64   // a row in the high half, and a place in causes
	rows    []uint32   // that were evaluated before, ascending
	ends    []int      // of the part of former that each has
	former  []former
	clock   int64 // of before

	changes      int      // terms that changed for the contact at hand
	changedGates []*gate  // that have one of them, and so say nothing of before
	suspects     []uint64 // bits of the segments that have a term that changed
	places       []uint32 // of the suspects that the gates leave
	moved        transition.Contact
	classifier   classifier
}

// former is the truth of a term before the step, or the value of measure ^term.
type former struct {
	value int64
	term  int32
	truth truth
	state measuredState
}

func (s *step) use(here site) {
	s.site, s.suspects = here, make([]uint64, kernel.Words(len(here.net.formulas)))
	s.routes = make([][]*route, len(here.net.layout))
}

// touch says that terms may change for a row. A row without a contact has no value before.
func (s *step) touch(row uint32, terms []int32) {
	if len(terms) > 0 && s.alive(row) {
		s.touches = append(s.touches, uint64(row)<<32|uint64(len(s.causes)))
		s.causes = append(s.causes, terms)
	}
}

// alive is View.Alive without a read from memory where nobody of the chunk was deleted.
func (s *step) alive(row uint32) bool {
	v, chunk := s.view, int(row>>16)
	return int(row) < v.Rows() && v.ChunkLive(chunk) == v.ChunkLen(chunk) || v.Alive(row)
}

func (s *step) touchAll(e *storage.Effects) {
	for _, w := range e.Written {
		var terms []int32
		for _, attr := range w.Attrs {
			if place := slices.Index(s.net.attrs, attr); place >= 0 {
				terms = append(terms, s.net.byAttr[place]...)
			}
		}
		s.touchEach(w.Rows, terms)
	}
	for _, edited := range e.Edited {
		var terms []int32
		if slot, ok := s.net.layout.Slot(edited.Event); ok {
			for _, sel := range s.net.byType[slot] {
				terms = append(terms, s.net.bySelector[sel.number]...)
			}
		}
		s.touchEach(edited.Rows, terms)
	}
	for i := range e.Appended {
		if slot, ok := s.net.layout.Slot(e.Appended[i].Event()); ok {
			s.touchAppended(&e.Appended[i], slot)
		}
	}
}

func (s *step) touchEach(rows []uint32, terms []int32) {
	for _, row := range rows {
		s.touch(row, terms)
	}
}

// touchAppended leaves out the selectors that are known not to take an event.
func (s *step) touchAppended(a *tile.Appended, slot int) {
	if s.routes[slot] == nil {
		s.routes[slot] = s.net.routesOf(slot)
	}
	for _, r := range s.routes[slot] {
		for i := range a.Len() {
			var cell past.Cell
			if r.text != lacking {
				cell.Bits, cell.Valid = a.Cell(s.net.layout[slot].Props[r.text], i)
			}
			r.touch(s, a.Row(i), codeOf(cell))
		}
	}
}

// together is how many contacts are brought from memory at once.
const together = 32

// before evaluates the terms that were touched.
func (s *step) before(clock int64) {
	s.clock, s.rows, s.ends, s.former = clock, s.rows[:0], s.ends[:0], s.former[:0]
	if len(s.touches) == 0 {
		return
	}
	slices.Sort(s.touches)
	for _, touch := range s.touches {
		s.rows = append(s.rows, uint32(touch>>32))
	}
	s.rows = slices.Compact(s.rows)
	s.index.Load(s.rows)
	c, touches := s.contact(), s.touches
	defer c.release()
	c.fetchTables(len(s.rows), clock)
	for i, row := range s.rows {
		if i%together == 0 {
			s.index.Fetch(s.rows[i:min(i+together, len(s.rows))])
		}
		c.moveTo(row, clock)
		for ; len(touches) > 0 && uint32(touches[0]>>32) == row; touches = touches[1:] {
			for _, term := range s.causes[uint32(touches[0])] {
				s.note(c, term)
			}
		}
		s.ends = append(s.ends, len(s.former))
	}
	s.touches, s.causes = s.touches[:0], s.causes[:0]
}

// note keeps the value of a term or a measure, once for a contact.
func (s *step) note(c *contact, term int32) {
	if term >= 0 {
		if c.truths[term] == 0 {
			s.former = append(s.former, former{term: term, truth: c.evaluate(term)})
		}
		return
	}
	if c.noted[^term] == c.visit {
		return
	}
	c.noted[^term] = c.visit
	if v, decides := c.decisive(^term); decides {
		s.former = append(s.former, former{term: term, value: v.value, state: v.state})
		return
	}
	for _, r := range s.net.rungs[^term] {
		s.note(c, r.term)
	}
}

// decisive returns a measure, and whether its thresholds follow from it: it fits and met no error.
func (c *contact) decisive(measure int32) (v *measured, ok bool) {
	v = c.measure(measure)
	ok, c.failed = v.state != tooLarge && !c.failed, false
	return v, ok
}

// after evaluates them again and gives the transitions, but for those of some segments.
func (s *step) after(clock int64, but []schema.SegmentID) {
	if len(s.rows) == 0 {
		return
	}
	s.index.Load(s.rows)
	c, from := s.contact(), 0
	defer c.release()
	for i, row := range s.rows {
		if i%together == 0 {
			s.classifier.classify(&s.site, s.rows[i:min(i+together, len(s.rows))], clock)
		}
		formers := s.former[from:s.ends[i]]
		if from = s.ends[i]; !s.alive(row) {
			continue
		}
		c.moveTo(row, clock)
		s.changes, s.changedGates = 0, s.changedGates[:0]
		for k := range formers {
			s.compare(c, &formers[k])
		}
		if s.changes > 0 {
			c.passGates(s.suspects, s.classifier.of(i%together), s.changedGates)
			s.testSuspects(c, but)
			s.give(c, false)
		}
	}
}

func (s *step) compare(c *contact, f *former) {
	if f.term >= 0 {
		if now := c.evaluate(f.term); now != f.truth {
			s.suspect(c, f.term, f.truth&anyTruth, now&anyTruth)
		}
		return
	}
	was := measured{value: f.value, state: f.state}
	v, decides := c.decisive(^f.term)
	if decides && v.value == was.value && v.state == was.state && c.clock == s.clock {
		return
	}
	if l := &s.net.ladders[^f.term]; decides && l.knows(v) && l.knows(&was) {
		now := l.truths[v.value]
		for crossed := now ^ l.truths[was.value]; crossed != 0; crossed &= crossed - 1 {
			i := bits.TrailingZeros16(crossed)
			is := scalar.Truth(now>>i&1 != 0)
			s.suspect(c, s.net.rungs[^f.term][i].term, truthOf(is.Not()), truthOf(is))
		}
		return
	}
	s.compareRungs(c, ^f.term, &was, v, decides)
}

// compareRungs finds the thresholds that a measure has crossed.
func (s *step) compareRungs(c *contact, measure int32, was, v *measured, decides bool) {
	for rungs := s.net.rungs[measure]; len(rungs) > 0; rungs = rungs[min(64, len(rungs)):] {
		crossed := uint64(0) // collected without a branch, which could not be predicted
		for i := range rungs[:min(64, len(rungs))] {
			r := &rungs[i]
			crossed |= uint64(oneIf(!decides)|oneIf(r.of(v, c.clock) != r.of(was, s.clock))) << (i & 63)
		}
		for ; crossed != 0; crossed &= crossed - 1 {
			r := &rungs[bits.TrailingZeros64(crossed)]
			now := r.of(v, c.clock)
			if !decides {
				now = c.evaluate(r.term) & anyTruth
			}
			if then := r.of(was, s.clock); then != now {
				s.suspect(c, r.term, then, now)
			}
		}
	}
}

// suspect marks the segments of a term that has changed.
func (s *step) suspect(c *contact, term int32, was, now truth) {
	c.truths[term] = now | was<<formerly
	s.changes++
	t := &s.net.terms[term]
	if t.gate != nil && !slices.Contains(s.changedGates, t.gate) {
		s.changedGates = append(s.changedGates, t.gate)
	}
	s.net.addUsers(s.suspects, t)
}

func (s *step) testSuspects(c *contact, but []schema.SegmentID) {
	s.places = kernel.AppendRowsFrom(s.places[:0], s.suspects, 0)
	for _, place := range s.places {
		f := &s.net.formulas[place]
		var in, was bool
		switch {
		case len(s.changedGates) > 0:
			in, was = c.isAndWas(f.first)
		case f.accepts != 0: // its sole term is the one that has changed
			t := c.truths[f.sole]
			in, was = t&f.accepts != 0, t>>formerly&f.accepts != 0
		default:
			in, was = c.isAndWas(f.rest)
		}
		if in != was && !slices.Contains(but, f.id) {
			s.moved.Moves = append(s.moved.Moves, transition.MoveOf(f.id, in))
		}
	}
	clear(s.suspects)
}

// whole has contacts that were created enter all their segments, or those that are about to be deleted leave them.
func (s *step) whole(rows []uint32, clock int64, created bool) {
	if len(rows) == 0 {
		return
	}
	rows = slices.DeleteFunc(slices.Sorted(slices.Values(rows)), func(row uint32) bool { return !s.view.Alive(row) })
	s.index.Load(rows)
	c := s.contact()
	defer c.release()
	for i, row := range rows {
		if i%together == 0 {
			s.classifier.classify(&s.site, rows[i:min(i+together, len(rows))], clock)
		}
		c.moveTo(row, clock)
		kernel.Fill(s.suspects, len(s.net.formulas))
		c.passGates(s.suspects, s.classifier.of(i%together), nil)
		for place := range scan.RowsOf(s.suspects) {
			if f := &s.net.formulas[place]; c.isMember(f.rest, 0) {
				s.moved.Moves = append(s.moved.Moves, transition.MoveOf(f.id, created))
			}
		}
		s.give(c, !created)
	}
	clear(s.suspects)
}

// give passes the moves of a contact on.
func (s *step) give(c *contact, deleted bool) {
	if m := &s.moved; len(m.Moves) > 0 || deleted {
		m.Stamp, m.Row, m.ID, m.Deleted = c.clock, c.row, c.ID(), deleted
		s.sink.Add(m)
		m.Moves = m.Moves[:0]
	}
}
