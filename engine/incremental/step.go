package incremental

import (
	"slices"

	"github.com/musterdb/muster/engine/incremental/internal/eventcache"
	"github.com/musterdb/muster/engine/incremental/transition"
)

// step finds transitions by rows: touch names the inputs that may change, before evaluates their terms, and after evaluates them
// again. Where a change only adds events, added does both for one batch after the other.
type step struct {
	site
	sink transition.Sink

	routes   [][]*route // by slot; nil before its first event
	unlearnt bool       // a route has met a new text
	causes   []cause
	touches  []uint64 // a row in the high half, and a place in causes
	rows     []uint32 // that are touched, ascending
	clock    int64    // before the step
	readings []reading
	ends     []batchEnd
	arrivals []eventcache.Arrival
	passed   []passing
	moved    transition.Contact
}

// batchEnd says how many of the rows and readings a batch has.
type batchEnd struct{ rows, readings int }

func (s *step) use(here site) {
	s.site, s.routes = here, make([][]*route, len(here.net.layout))
}

// read appends the readings of a batch, whose touches come first, and returns the other touches.
func (s *step) read(b *batch, touches []uint64, attrsStay bool) []uint64 {
	for i, row := range b.rows {
		for ; len(touches) > 0 && uint32(touches[0]>>32) == row; touches = touches[1:] {
			by := &s.causes[uint32(touches[0])]
			if by.event.Events == nil {
				b.finder.touch(by.inputs, i)
				continue
			}
			for _, r := range s.routes[by.event.Slot] {
				b.finder.touch(s.follow(r, by.event), i)
			}
		}
	}
	s.readings = b.read(s.readings, attrsStay)
	return touches
}

// before evaluates the terms that were touched.
func (s *step) before() {
	if len(s.rows) == 0 {
		return
	}
	b, touches := s.batch(), s.touches
	defer b.release()
	b.fetchTables(len(s.rows), s.clock)
	for rows := s.rows; len(rows) > 0; rows = rows[len(b.rows):] {
		from := len(s.readings)
		b.take(rows, s.clock)
		touches = s.read(b, touches, false)
		s.ends = append(s.ends, batchEnd{len(b.rows), len(s.readings) - from})
	}
	s.forgetTouches()
}

// after evaluates them again and gives the transitions.
func (s *step) after() {
	if len(s.rows) == 0 {
		return
	}
	s.index.Load(s.rows)
	b, rows, readings := s.batch(), s.rows, s.readings
	defer b.release()
	for _, end := range s.ends {
		b.moveTo(rows[:end.rows], s.clock)
		for i, row := range b.rows {
			b.all &^= mask(oneIf(!s.alive(row))) << i
		}
		b.compare(readings[:end.readings])
		b.testSuspects(nil)
		b.give(s.sink, &s.moved, false)
		rows, readings = rows[end.rows:], readings[end.readings:]
	}
}

// added gives the transitions of a change that has only added events, before the cache follows it. It decodes each history once.
func (s *step) added() {
	if len(s.rows) == 0 {
		return
	}
	b, touches := s.batch(), s.touches
	defer b.release()
	b.fetchTables(len(s.rows), s.clock)
	for rows := s.rows; len(rows) > 0; rows = rows[len(b.rows):] {
		b.take(rows, s.clock)
		s.readings = s.readings[:0]
		s.read(b, touches, true)
		touches = s.receive(b, touches)
		b.compare(s.readings)
		b.testSuspects(nil)
		b.give(s.sink, &s.moved, false)
	}
	s.forgetTouches()
}

// receive adds the new events to the histories of a batch, whose touches come first, and returns the other touches. It lacks those
// that no route leads on, which no term looks at.
func (s *step) receive(b *batch, touches []uint64) []uint64 {
	b.decode(b.all)
	for i, row := range b.rows {
		for s.arrivals = s.arrivals[:0]; len(touches) > 0 && uint32(touches[0]>>32) == row; touches = touches[1:] {
			s.arrivals = append(s.arrivals, s.causes[uint32(touches[0])].event)
		}
		s.index.ReadMore(s.arrivals, &b.histories[i])
		clear(s.arrivals) // they alias the change
	}
	b.forgetEvents(s.readings)
	return touches
}

// whole has contacts that were created enter all their segments, or those that are about to be deleted leave them.
func (s *step) whole(rows []uint32, clock int64, created bool) {
	if len(rows) == 0 {
		return
	}
	rows = slices.DeleteFunc(slices.Sorted(slices.Values(rows)), func(row uint32) bool { return !s.view.Alive(row) })
	s.index.Load(rows)
	b := s.batch()
	defer b.release()
	for ; len(rows) > 0; rows = rows[len(b.rows):] {
		b.take(rows, clock)
		b.testAll(created)
		b.give(s.sink, &s.moved, !created)
	}
}
