package living

import (
	"math/bits"
	"slices"

	"github.com/musterdb/muster/engine/past"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/transition"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/tile"
)

// step finds transitions by rows: touch names what may change, before evaluates it, and after evaluates it again.
type step struct {
	*contact
	sink transition.Sink

	causes  [][]int32 // lists of terms
	touches []uint64  // a row in the high half, and a place in causes
	rows    []uint32  // that were evaluated before, ascending
	ends    []int     // of the part of former that each has
	former  []formerTruth

	suspects []uint64 // bits of the segments that have a term that changed
	moved    transition.Contact
}

type formerTruth struct {
	term  int32
	truth truth
}

func (s *step) use(c *contact) {
	s.contact, s.suspects = c, make([]uint64, kernel.Words(len(c.net.formulas)))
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
	s.rows, s.ends, s.former = s.rows[:0], s.ends[:0], s.former[:0]
	slices.Sort(s.touches)
	for _, touch := range s.touches {
		s.rows = append(s.rows, uint32(touch>>32))
	}
	s.rows = slices.Compact(s.rows)
	s.index.Load(s.rows)
	touches := s.touches
	for i, row := range s.rows {
		if i%together == 0 {
			s.index.Fetch(s.rows[i:min(i+together, len(s.rows))])
		}
		s.moveTo(row, clock)
		for ; len(touches) > 0 && uint32(touches[0]>>32) == row; touches = touches[1:] {
			for _, term := range s.causes[uint32(touches[0])] {
				if s.truths[term] == 0 {
					s.former = append(s.former, formerTruth{term, s.evaluate(term)})
				}
			}
		}
		s.ends = append(s.ends, len(s.former))
	}
	s.touches, s.causes = s.touches[:0], s.causes[:0]
}

// after evaluates them again and gives the transitions, but for those of some segments, which ascend.
func (s *step) after(clock int64, but []schema.SegmentID) {
	s.index.Load(s.rows)
	from := 0
	for i, row := range s.rows {
		former := s.former[from:s.ends[i]]
		if from = s.ends[i]; !s.view.Alive(row) {
			continue
		}
		s.moveTo(row, clock)
		s.fetch()
		for _, f := range former {
			if now := s.evaluate(f.term); now != f.truth {
				s.truths[f.term] = now&anyTruth | f.truth&^anyTruth
				for _, place := range s.net.users[f.term] {
					s.suspects[place>>6] |= 1 << (place & 63)
				}
			}
		}
		s.testSuspects(but)
		s.give(false)
	}
}

func (s *step) testSuspects(but []schema.SegmentID) {
	for w, word := range s.suspects {
		for s.suspects[w] = 0; word != 0; word &= word - 1 {
			f := s.net.formulas[w<<6+bits.TrailingZeros64(word)]
			if in := s.isMember(f, 0); in != s.isMember(f, formerly) && !slices.Contains(but, f.id) {
				s.moved.Moves = append(s.moved.Moves, transition.MoveOf(f.id, in))
			}
		}
	}
}

// whole has contacts that were created enter all their segments, or those that are about to be deleted leave them.
func (s *step) whole(rows []uint32, clock int64, created bool) {
	if len(rows) == 0 {
		return
	}
	rows = slices.DeleteFunc(slices.Sorted(slices.Values(rows)), func(row uint32) bool { return !s.view.Alive(row) })
	s.index.Load(rows)
	for _, row := range rows {
		s.moveTo(row, clock)
		for _, f := range s.net.formulas {
			if s.isMember(f, 0) {
				s.moved.Moves = append(s.moved.Moves, transition.MoveOf(f.id, created))
			}
		}
		s.give(!created)
	}
}

// give passes the moves of the contact at hand on.
func (s *step) give(deleted bool) {
	if m := &s.moved; len(m.Moves) > 0 || deleted {
		m.Stamp, m.Row, m.ID, m.Deleted = s.clock, s.row, s.ID(), deleted
		s.sink.Add(m)
		m.Moves = m.Moves[:0]
	}
}
