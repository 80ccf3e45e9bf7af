package incremental

import (
	"slices"

	"github.com/musterdb/muster/engine/incremental/internal/eventcache"
	"github.com/musterdb/muster/engine/incremental/transition"
)

// step derives transitions for individual rows. touch marks the inputs that may change, before evaluates their terms, and
// after evaluates them again. For a change that only adds events, added does both, a batch at a time.
type step struct {
	shardContext
	sink transition.Sink

	routes   [][]*route // by slot; nil before its first event
	uncached bool       // a route has seen a new text
	causes   []cause
	touches  []uint64 // row<<32 | an index into causes
	rows     []uint32 // the touched rows, ascending
	clock    int64    // before the step
	readings []reading
	ends     []batchEnd
	arrivals []eventcache.Arrival
	passed   []crossing
	moved    transition.Contact
}

// batchEnd says how many of the rows and readings a batch has.
type batchEnd struct{ rows, readings int }

func (s *step) use(here shardContext) {
	s.shardContext = here
	s.routes = make([][]*route, len(here.net.layout))
}

// read appends the readings of a batch. It consumes the batch's touches from the front, and returns the rest.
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
	b := s.batch()
	touches := s.touches
	defer b.release()
	b.prefetchTables(len(s.rows), s.clock)
	for rows := s.rows; len(rows) > 0; rows = rows[len(b.rows):] {
		from := len(s.readings)
		b.load(rows, s.clock)
		touches = s.read(b, touches, false)
		s.ends = append(s.ends, batchEnd{len(b.rows), len(s.readings) - from})
	}
	s.clearTouches()
}

// after evaluates the same terms again, and emits the transitions.
func (s *step) after() {
	if len(s.rows) == 0 {
		return
	}
	s.index.Load(s.rows)
	b := s.batch()
	rows := s.rows
	readings := s.readings
	defer b.release()
	for _, end := range s.ends {
		b.moveTo(rows[:end.rows], s.clock)
		for i, row := range b.rows {
			b.all &^= mask(oneIf(!s.alive(row))) << i
		}
		b.compare(readings[:end.readings])
		b.testDirty(nil)
		b.emit(s.sink, &s.moved, false)
		rows = rows[end.rows:]
		readings = readings[end.readings:]
	}
}

// added emits the transitions of a change that only added events. It must run before the event cache is updated, and decodes
// each history once.
func (s *step) added() {
	if len(s.rows) == 0 {
		return
	}
	b := s.batch()
	touches := s.touches
	defer b.release()
	b.prefetchTables(len(s.rows), s.clock)
	for rows := s.rows; len(rows) > 0; rows = rows[len(b.rows):] {
		b.load(rows, s.clock)
		s.readings = s.readings[:0]
		s.read(b, touches, true)
		touches = s.receive(b, touches)
		b.compare(s.readings)
		b.testDirty(nil)
		b.emit(s.sink, &s.moved, false)
	}
	s.clearTouches()
}

// receive adds the new events to the batch's decoded histories, and returns the remaining touches. Events that no selector
// matches are left out.
func (s *step) receive(b *batch, touches []uint64) []uint64 {
	b.decode(b.all)
	for i, row := range b.rows {
		for s.arrivals = s.arrivals[:0]; len(touches) > 0 && uint32(touches[0]>>32) == row; touches = touches[1:] {
			s.arrivals = append(s.arrivals, s.causes[uint32(touches[0])].event)
		}
		s.index.ReadMore(s.arrivals, &b.histories[i])
		clear(s.arrivals) // they alias the change
	}
	b.invalidateEvents(s.readings)
	return touches
}

// enterOrLeaveAll makes new contacts enter their segments, or contacts that are about to be deleted leave them.
func (s *step) enterOrLeaveAll(rows []uint32, clock int64, created bool) {
	if len(rows) == 0 {
		return
	}
	rows = slices.DeleteFunc(slices.Sorted(slices.Values(rows)), func(row uint32) bool { return !s.view.Alive(row) })
	s.index.Load(rows)
	b := s.batch()
	defer b.release()
	for ; len(rows) > 0; rows = rows[len(b.rows):] {
		b.load(rows, clock)
		b.testAll(created)
		b.emit(s.sink, &s.moved, !created)
	}
}
