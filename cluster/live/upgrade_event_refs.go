package live

import (
	"slices"

	"github.com/musterdb/muster/cluster/live/eventref"
	"github.com/musterdb/muster/cluster/live/guard"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/tile"
)

// References from before derivationOfSerials describe their events by hashes. A ledger migrates those that wait at the upgrade, and
// those that arrive later: the reference gets a serial, and so does the event that fits it best.

// migratedRef is a reference that has just got a serial.
type migratedRef struct {
	eventPlace
	ref eventref.Ref
}

// eventPlace is what the events have in common that a reference may be of.
type eventPlace struct {
	event schema.EventID
	row   uint32
	time  int64
}

// Migrated implements guard.Shard.
func (s guardedShard) Migrated(feed schema.SegmentID, t *guard.Transition) {
	event, _ := feed.Event()
	ref := eventref.Ref(t.Event)
	s.migrated = append(s.migrated, migratedRef{eventPlace{event, t.Row, ref.Time()}, ref})
}

// migrateEvents gives their serials to the events of the references that a command of the ledger has migrated.
func (s *Shard) migrateEvents() {
	byPlace := map[eventPlace][]eventref.Ref{}
	for _, m := range s.migrated {
		byPlace[m.eventPlace] = append(byPlace[m.eventPlace], m.ref)
	}
	s.migrated = nil
	var serials []tile.NewSerial
	for place, refs := range byPlace {
		serials = append(serials, place.pair(s.data.OwnView(), refs)...)
	}
	s.data.SetSerials(serials)
}

// pair finds the events of some references, the best fits first. Both are in the order of arrival, which decides among equal fits.
func (p eventPlace) pair(view *storage.View, refs []eventref.Ref) (serials []tile.NewSerial) {
	ev, ok := view.Schema().EventByID(p.event)
	if !ok {
		return nil
	}
	places := slices.Collect(view.Events.EventsOf(p.event, p.row, p.time, p.time))
	events := make([]eventref.Event, len(places))
	given := map[uint64]bool{} // another trigger may have migrated the same reference
	for i, at := range places {
		events[i] = storedEvent(at, ev)
		given[events[i].Serial] = true
	}
	for least := eventref.Equal; least > eventref.Unlike; least-- {
		for _, ref := range refs {
			serial := ref.Serial()
			for i := 0; i < len(events) && !given[serial]; i++ {
				if events[i].Serial == 0 && ref.Likeness(&events[i], ev) >= least {
					events[i].Serial = serial
					given[serial] = true
					serials = append(serials, tile.NewSerial{Row: p.row, Event: places[i], Serial: serial})
				}
			}
		}
	}
	return serials
}

// valuesByHashes returns the properties of the event that a reference with hashes is of, or nil.
func valuesByHashes(view *storage.View, ev *schema.EventType, row uint32, ref eventref.Ref) (values []schema.Value) {
	for found := range view.Events.EventsOf(ev.ID, row, ref.Time(), ref.Time()) {
		stored := storedEvent(found, ev)
		likeness := ref.Likeness(&stored, ev)
		if likeness == eventref.Equal {
			return stored.Values
		}
		// Older releases took the first that is similar, and a replay of their logs must choose the same.
		if values == nil && likeness >= eventref.Similar {
			values = stored.Values
		}
	}
	return values
}

// appendValues appends the properties of appended event i.
func appendValues(dst []schema.Value, view *storage.View, ev *schema.EventType, events *tile.Appended, i int) []schema.Value {
	for _, p := range ev.Props {
		var value schema.Value
		if cell, known := events.Cell(p.ID, i); known {
			cells := view.Events.Cells(ev.ID, p.ID)
			value = cells.Value(cell)
		}
		dst = append(dst, value)
	}
	return dst
}
