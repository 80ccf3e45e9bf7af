package incremental

import (
	"slices"

	"github.com/musterdb/muster/engine/incremental/internal/eventcache"
	"github.com/musterdb/muster/engine/incremental/internal/rowset"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/tile"
)

// cause is inputs that may change, or else a new event.
type cause struct {
	inputs []int32
	event  eventcache.Arrival
}

// touch says that inputs may change for a row. A row without a contact has no value before.
func (s *step) touch(row uint32, by cause) {
	if s.alive(row) {
		s.touches = append(s.touches, uint64(row)<<32|uint64(len(s.causes)))
		s.causes = append(s.causes, by)
	}
}

// alive is View.Alive without a read from memory where nobody of the chunk was deleted.
func (s *step) alive(row uint32) bool {
	v, chunk := s.view, int(row>>16)
	return int(row) < v.Rows() && v.ChunkLive(chunk) == v.ChunkLen(chunk) || v.Alive(row)
}

// touchAll touches what a change is about to write, and calls begin.
func (s *step) touchAll(e *storage.Effects, clock int64) {
	s.clock = clock
	s.index.Use(s.net.layout, clock) // the step of the clock before it has left the cache at its beginning
	for _, w := range e.Written {
		var inputs []int32
		for _, attr := range w.Attrs {
			if place := slices.Index(s.net.attrs, attr); place >= 0 {
				inputs = append(inputs, s.net.attrInput(place))
			}
		}
		s.touchEach(w.Rows, inputs)
	}
	for _, edited := range e.Edited {
		var inputs []int32
		if slot, ok := s.net.layout.Slot(edited.Event); ok {
			for _, sel := range s.net.byType[slot] {
				inputs = append(inputs, s.net.selectorInput(sel))
			}
		}
		s.touchEach(edited.Rows, inputs)
	}
	s.eachArrival(e.Appended, func(event eventcache.Arrival) {
		if slices.ContainsFunc(s.routes[event.Slot], func(r *route) bool { return len(s.follow(r, event)) > 0 }) {
			s.touch(event.Events.Row(event.Place), cause{event: event})
		}
	})
	s.begin(clock)
}

// addTouched adds the rows that a change creates or writes to.
func addTouched(to rowset.Set, e *storage.Effects) {
	add := func(rows []uint32) {
		for _, row := range rows {
			to.Add(row)
		}
	}
	add(e.Created)
	for _, w := range e.Written {
		add(w.Rows)
	}
	for _, edited := range e.Edited {
		add(edited.Rows)
	}
	for i := range e.Appended {
		for place := range e.Appended[i].Len() {
			to.Add(e.Appended[i].Row(place))
		}
	}
}

func (s *step) touchEach(rows []uint32, inputs []int32) {
	for i := 0; i < len(rows) && len(inputs) > 0; i++ {
		s.touch(rows[i], cause{inputs: inputs})
	}
}

// eachArrival calls f with the events of the types that are read, which have their routes then.
func (s *step) eachArrival(appended []tile.Appended, f func(eventcache.Arrival)) {
	for i := range appended {
		slot, ok := s.net.layout.Slot(appended[i].Event())
		if !ok {
			continue
		}
		if s.routes[slot] == nil {
			s.routes[slot] = s.net.routesOf(slot)
		}
		for place := range appended[i].Len() {
			f(eventcache.Arrival{Events: &appended[i], Place: place, Slot: slot})
		}
	}
}

// follow returns the inputs to which a route leads an event.
func (s *step) follow(r *route, event eventcache.Arrival) []int32 {
	if r.delay > 0 && event.Events.Time(event.Place) > s.clock-r.delay {
		return nil
	}
	inputs, unlearnt := r.inputs(s.net, event)
	s.unlearnt = s.unlearnt || unlearnt
	return inputs
}

// learn has the routes learn the new texts of events that are committed.
func (s *step) learn(appended []tile.Appended) {
	if !s.unlearnt {
		return
	}
	b := s.batch()
	defer b.release()
	s.eachArrival(appended, func(event eventcache.Arrival) {
		for _, r := range s.routes[event.Slot] {
			r.learn(b, event)
		}
	})
	s.unlearnt = false
}

// begin lists the rows that were touched, and has the cache hold their events as they are now.
func (s *step) begin(clock int64) {
	s.clock, s.rows, s.ends, s.readings = clock, s.rows[:0], s.ends[:0], s.readings[:0]
	slices.Sort(s.touches)
	for _, touch := range s.touches {
		s.rows = append(s.rows, uint32(touch>>32))
	}
	s.rows = slices.Compact(s.rows)
	s.index.Load(s.rows)
}

// forgetTouches also lets go of the change, which causes alias.
func (s *step) forgetTouches() {
	clear(s.causes)
	s.touches, s.causes = s.touches[:0], s.causes[:0]
}
