package incremental

import (
	"slices"

	"github.com/musterdb/muster/engine/incremental/internal/eventcache"
	"github.com/musterdb/muster/engine/incremental/internal/rowset"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/tile"
)

// cause is why a row is touched: some inputs may change, or it gets a new event.
type cause struct {
	inputs []int32
	event  eventcache.Arrival
}

// touch marks a row for evaluation. It ignores a row without a contact, which has no previous state.
func (s *step) touch(row uint32, by cause) {
	if s.alive(row) {
		s.touches = append(s.touches, uint64(row)<<32|uint64(len(s.causes)))
		s.causes = append(s.causes, by)
	}
}

// alive is like View.Alive, but avoids reading the bitmap of a chunk without deletions.
func (s *step) alive(row uint32) bool {
	v := s.view
	chunk := int(row >> 16)
	return int(row) < v.Rows() && v.ChunkLive(chunk) == v.ChunkLen(chunk) || v.Alive(row)
}

// touchAll touches what a change is about to write, and calls begin.
func (s *step) touchAll(e *storage.Effects, clock int64) {
	s.clock = clock
	s.index.Use(s.net.layout, clock) // the preceding clock step left the cache at its start time
	for _, w := range e.Written {
		var inputs []int32
		for _, attr := range w.Attrs {
			if pos := slices.Index(s.net.attrs, attr); pos >= 0 {
				inputs = append(inputs, s.net.attrInput(pos))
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
		for pos := range e.Appended[i].Len() {
			to.Add(e.Appended[i].Row(pos))
		}
	}
}

func (s *step) touchEach(rows []uint32, inputs []int32) {
	for i := 0; i < len(rows) && len(inputs) > 0; i++ {
		s.touch(rows[i], cause{inputs: inputs})
	}
}

// eachArrival calls f with each new event of a type that the network reads, after creating the type's routes.
func (s *step) eachArrival(appended []tile.Appended, f func(eventcache.Arrival)) {
	for i := range appended {
		slot, ok := s.net.layout.Slot(appended[i].Event())
		if !ok {
			continue
		}
		if s.routes[slot] == nil {
			s.routes[slot] = s.net.routesOf(slot)
		}
		for pos := range appended[i].Len() {
			f(eventcache.Arrival{Events: &appended[i], Place: pos, Slot: slot})
		}
	}
}

// follow returns the inputs that an event can affect through a route.
func (s *step) follow(r *route, event eventcache.Arrival) []int32 {
	if r.delay > 0 && event.Events.Time(event.Place) > s.clock-r.delay {
		return nil
	}
	inputs, uncached := r.inputs(s.net, event)
	s.uncached = s.uncached || uncached
	return inputs
}

// learn caches the routes for the new texts of committed events.
func (s *step) learn(appended []tile.Appended) {
	if !s.uncached {
		return
	}
	b := s.batch()
	defer b.release()
	s.eachArrival(appended, func(event eventcache.Arrival) {
		for _, r := range s.routes[event.Slot] {
			r.learn(b, event)
		}
	})
	s.uncached = false
}

// begin sorts the touched rows, and loads their current events into the cache.
func (s *step) begin(clock int64) {
	s.clock = clock
	s.rows = s.rows[:0]
	s.ends = s.ends[:0]
	s.readings = s.readings[:0]
	slices.Sort(s.touches)
	for _, touch := range s.touches {
		s.rows = append(s.rows, uint32(touch>>32))
	}
	s.rows = slices.Compact(s.rows)
	s.index.Load(s.rows)
}

// clearTouches also drops the references to the change.
func (s *step) clearTouches() {
	clear(s.causes)
	s.touches = s.touches[:0]
	s.causes = s.causes[:0]
}
