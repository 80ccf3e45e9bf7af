package live

import (
	"encoding/binary"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/live/eventref"
	"github.com/musterdb/muster/cluster/live/guard"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/tile"
)

// New events of a type that has triggers go into the feed, as transitions do. Each is a record of its own, with one move into the
// type's schema.EventID.FeedID and a reference to the event. Positions, retention, erasure and the senders then treat them alike.
//
// For the tracker such a type is a live segment that nobody is in. So a shard has a tracker even if its base has no live segment, and
// with it the records of deletions, which an erasure needs, and the operations, for whose end a trigger waits.

// derivationOfSerials is the first derivation under which recorded events have serials, and corrections are not recorded.
const derivationOfSerials = 5

// eventRecorder is what a Shard needs to record events. None of it is a part of the replicated state.
type eventRecorder struct {
	op       Operation       // of the command at hand
	appended []tile.Appended // by the change that is being committed
	ofMails  bool            // these events are mails, whose ids are their keys
	// counts has how many events each open operation has recorded. It is only reported, and lacks those from before an image.
	counts map[uint64]Moved
}

// under says to which operation the next events belong.
func (r *eventRecorder) under(op Operation) {
	r.op = op
	if op.History {
		r.op.Cause = transition.Load
	}
}

// observer implements engine.Observer for a shard that has a tracker.
type observer struct{ *Shard }

func (s observer) Before(e *storage.Effects) {
	s.beforeChanges(e)
	if s.Definitions().Tracks() {
		s.tracker.Before(e)
		s.events.appended = e.Appended
	}
}

// After records the events. Only now do new contacts have their ids, and new texts their codes. Repeated events that an ID has dropped
// are not among them.
func (s observer) After() {
	if s.Definitions().Tracks() {
		s.tracker.After()
	}
	for i := range s.events.appended {
		if events := &s.events.appended[i]; s.recordsEvents(events.Event()) {
			s.recordEvents(events)
		}
	}
	s.events.appended = nil
	s.afterChanges()
}

// recordsEvents says whether some trigger wants the events of a type that the command at hand brings. A load of a year's history must
// not push out of the feed what triggers have yet to read.
func (s *Shard) recordsEvents(event schema.EventID) bool {
	ev, ok := s.Definitions().items[key{kind: namesKind}].names.EventByID(event)
	if !ok || !ev.Feed.Given() {
		return false
	}
	switch s.events.op.Cause {
	case transition.Load:
		return ev.Feed.Loads
	case transition.Merge:
		return ev.Feed.Merges
	}
	return true
}

// serialSeed implements storage.SerialSeeds. Each event that gets a serial moves the feed on, so no seed serves twice.
func (s *Shard) serialSeed(event schema.EventID) (seed uint64, wanted bool) {
	if s.tracker == nil || s.events.op.Silent || !s.recordsEvents(event) || s.Definitions().Derivation() < derivationOfSerials {
		return 0, false
	}
	var position [16]byte
	binary.LittleEndian.PutUint64(position[:], uint64(s.tracker.Clock()))
	binary.LittleEndian.PutUint64(position[8:], guardedShard{Shard: s}.NextNumber())
	return xxh3.Hash(position[:]), true
}

func (s *Shard) recordEvents(events *tile.Appended) {
	view, op := s.data.OwnView(), s.events.op
	ev, ok := view.Schema().EventByID(events.Event())
	if !ok {
		return
	}
	hasSerials := s.Definitions().Derivation() >= derivationOfSerials
	event := eventref.Event{Unique: ev.HasID || s.events.ofMails}
	record := transition.Contact{Stamp: s.tracker.Clock(), Cause: op.Cause, Moves: []transition.Move{transition.MoveOf(ev.ID.FeedID(), true)}}
	fired := 0
	for i := range events.Len() {
		lineage := events.Lineage(i)
		if hasSerials && lineage.Corrects {
			continue
		}
		fired++
		record.Row = events.Row(i)
		if op.Silent || !view.Alive(record.Row) { // a later part of the change may have deleted the contact
			continue
		}
		id, _ := events.Cell(schema.PropEventID, i)
		serial, _ := events.Cell(schema.PropSerial, i)
		event.ID = uint64(id)
		event.Serial = uint64(serial)
		event.Time = events.Time(i)
		event.Origin = lineage.Origin
		if hasSerials {
			record.Event = event.Append(record.Event[:0])
		} else {
			event.Values = appendValues(event.Values[:0], view, ev, events, i)
			record.Event = event.AppendHashed(record.Event[:0], ev.Props)
		}
		record.ID = view.AppendID(record.ID[:0], record.Row)
		s.Feed().Add(&record)
	}
	s.countEvents(op.ID, ev.ID, fired)
}

// HasEvent implements guard.Shard.
func (s guardedShard) HasEvent(row uint32, feed schema.SegmentID, ref string) bool {
	event, _ := feed.Event()
	_, found := findEvent(s.data.OwnView(), event, row, eventref.Ref(ref))
	return found
}

// findEvent returns the event of a row that has the serial of a reference.
func findEvent(view *storage.View, event schema.EventID, row uint32, ref eventref.Ref) (tile.Ref, bool) {
	serial := ref.Serial()
	// Few corrections change the time, so most searches read one block.
	for _, times := range [][2]int64{{ref.Time(), ref.Time()}, {0, tile.MaxTime}} {
		for found := range view.Events.EventsOf(event, row, times[0], times[1]) {
			if serial != 0 && found.Block.Serial(found.Index) == serial {
				return found, true
			}
		}
	}
	return tile.Ref{}, false
}

// Repeats implements guard.Shard.
func (s guardedShard) Repeats(row uint32, feed schema.SegmentID, ref string) bool {
	event, _ := feed.Event()
	view := s.data.OwnView()
	ev, ok := view.Schema().EventByID(event)
	id, _ := eventref.Ref(ref).UniqueID()
	return ok && ev.HasID && id != 0 && hasEvent(view, event, row, 0, id)
}

// WakeSender implements guard.Shard.
func (s guardedShard) WakeSender(feed schema.SegmentID, t guard.Transition) {
	if s.tracker == nil {
		return
	}
	s.Feed().Add(&transition.Contact{
		Stamp: s.tracker.Clock(), Row: t.Row, ID: []byte(t.Contact), Cause: transition.Merge, Silent: true,
		Moves: []transition.Move{transition.MoveOf(feed, true)}, Event: []byte(t.Event),
	})
}

// countEvents notes events for the report of an operation.
func (s *Shard) countEvents(operation uint64, event schema.EventID, n int) {
	if operation == 0 || n == 0 {
		return
	}
	if s.events.counts == nil {
		s.events.counts = map[uint64]Moved{}
	}
	if s.events.counts[operation] == nil {
		s.events.counts[operation] = Moved{}
	}
	s.events.counts[operation].Add(Moved{event.FeedID(): {Entered: uint64(n)}})
}
