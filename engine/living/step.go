package living

import (
	"slices"

	"github.com/musterdb/muster/engine/past"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scan"
	"github.com/musterdb/muster/engine/transition"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/tile"
)

// step finds transitions by rows: touch names what may change, before evaluates it, and after evaluates it again.
type step struct {
	site
	sink transition.Sink

	causes  [][]int32 // lists of terms
	touches []uint64  // a row in the high half, and a place in causes
	rows    []uint32  // that were evaluated before, ascending
	ends    []int     // of the part of former that each has
	former  []former
	clock   int64 // of before

	changes      int      // terms that changed for the contact at hand
	changedGates []*gate  // that have one of them, and so say nothing of before
	suspects     []uint64 // bits of the segments that have a term that changed
	places       []uint32 // of the suspects that the gates leave
	moved        transition.Contact
	fetcher      column.Fetcher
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
}

// touch says that terms may change for a row. A row without a contact has no value before.
func (s *step) touch(row uint32, terms []int32) {
	if len(terms) > 0 && s.view.Alive(row) {
		s.touches = append(s.touches, uint64(row)<<32|uint64(len(s.causes)))
		s.causes = append(s.causes, terms)
	}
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
				terms = append(terms, sel.terms...)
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
	var codes []uint32 // of the text that was read last
	text := lacking
	for _, sel := range s.net.byType[slot] {
		t := sel.typeAt(slot)
		if t.text != lacking && t.text != text {
			text, codes = t.text, slices.Grow(codes[:0], a.Len())
			for i := range a.Len() {
				bits, valid := a.Cell(s.net.layout[slot].Props[text], i)
				codes = append(codes, codeOf(past.Cell{Bits: bits, Valid: valid}))
			}
		}
		for i := range a.Len() {
			if t.text == lacking || s.recall(t.table, codes[i]) != truthOf(scalar.False) {
				s.touch(a.Row(i), sel.terms)
			}
		}
	}
}

// together is how many contacts are brought from memory at once.
const together = 16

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
			s.fetch(s.rows[i:min(i+together, len(s.rows))])
		}
		formers := s.former[from:s.ends[i]]
		if from = s.ends[i]; !s.view.Alive(row) {
			continue
		}
		c.moveTo(row, clock)
		s.changes, s.changedGates = 0, s.changedGates[:0]
		for k := range formers {
			s.compare(c, &formers[k])
		}
		if s.changes > 0 {
			s.testSuspects(c, but)
			s.give(c, false)
		}
	}
}

// fetch brings the ids of rows, and what gates read of them, from memory.
func (s *step) fetch(rows []uint32) {
	for _, g := range s.net.gates {
		for _, row := range rows {
			s.fetcher.Add(s.view.Column(s.net.attrs[g.attr], int(row>>16)), int(row&0xffff))
		}
	}
	for _, row := range rows {
		s.fetcher.Add(s.view.IDColumn(int(row>>16)).Chunk(), int(row&0xffff))
	}
	s.fetcher.Fetch()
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
	rungs := s.net.rungs[^f.term]
	for i := range rungs {
		r := &rungs[i]
		now := r.of(v, c.clock)
		if !decides {
			now = c.evaluate(r.term) & anyTruth
		}
		if then := r.of(&was, s.clock); then != now {
			s.suspect(c, r.term, then, now)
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
	for _, place := range t.users {
		s.suspects[place>>6] |= 1 << (place & 63)
	}
}

func (s *step) testSuspects(c *contact, but []schema.SegmentID) {
	c.passGates(s.suspects, s.changedGates)
	s.places = kernel.AppendRowsFrom(s.places[:0], s.suspects, 0)
	for _, place := range s.places {
		f := &s.net.formulas[place]
		from := f.rest
		if len(s.changedGates) > 0 {
			from = f.first
		}
		if in, was := c.isAndWas(from); in != was && !slices.Contains(but, f.id) {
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
	for _, row := range rows {
		c.moveTo(row, clock)
		kernel.Fill(s.suspects, len(s.net.formulas))
		c.passGates(s.suspects, nil)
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
