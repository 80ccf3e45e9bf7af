package live

import (
	"bytes"
	"math/bits"
	"slices"

	"github.com/musterdb/muster/cluster/live/changes"
	"github.com/musterdb/muster/cluster/live/feed"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
	"github.com/musterdb/muster/storage/tile"
)

// In a base with schema.Changes, the rows that a write changes go into the feed, as the events of triggers do (events.go). Package
// changes describes the records.

// changeRecorder is the memory that a Shard needs to record the changes of one commit. None of it is a part of the replicated state.
type changeRecorder struct {
	effects      *storage.Effects // nil unless changes are recorded
	hasDeletions bool
	updated      []uint32 // the contacts that existed, and get another value
	edited       map[changedRows]bool
	// recent has events that the commit has recorded, at the places of their hashes. It saves most repetitions, and costs less than a map.
	recent []changedRows
	cause  transition.Cause
	batch  feed.Changes // that have yet to be added
	text   column.TextBuffer
}

// changedRows is the events of a contact at one time, or its objects at the time 0.
type changedRows struct {
	table schema.EventID
	row   uint32
	time  int64
}

// Changes returns how the base records its changes.
func (d *Definitions) Changes() schema.Changes {
	if names := d.names(); names != nil {
		return names.Options.Changes
	}
	return schema.Changes{}
}

// Tracks says whether the tracker hears of writes. Where only changes are recorded it just keeps the clock and the operations, and is
// replaced when that begins or ends.
func (d *Definitions) Tracks() bool { return d != nil && d.tracks }

func (all items) hasOnlyChanges() bool {
	for k := range all {
		if k.kind == segmentKind && k.id != uint32(schema.DeletionsFeed) {
			return false
		}
	}
	return all[key{segmentKind, uint32(schema.DeletionsFeed)}] != nil
}

// LiveSince returns that of a segment, or 0 if it is not live.
func (d *Definitions) LiveSince(id schema.SegmentID) int64 {
	if id.OfChanges() {
		id = schema.DeletionsFeed
	}
	if it := d.orNone().items[key{segmentKind, uint32(id)}]; it != nil {
		return it.segment.LiveSince
	}
	return 0
}

// beforeChanges records the deletions of a commit, and finds the contacts that it updates. It must precede the tracker's records of these
// deletions, because an erasure reaches only the records before those.
func (s *Shard) beforeChanges(e *storage.Effects) {
	recorded := s.Definitions().Changes()
	if !recorded.Given() {
		return
	}
	r, view := &s.changed, s.data.OwnView()
	r.effects = e
	r.cause = s.events.op.Cause
	r.updated = r.updated[:0]
	for i := range e.Written {
		r.findUpdated(view, &e.Written[i])
	}
	kind := changes.Deleted
	if s.events.op.Cause == transition.Merge {
		kind = changes.Merged
	}
	for _, row := range e.Deleted {
		if !view.Alive(row) { // the same commit creates it
			continue
		}
		id := view.ID(row)
		s.recordEnd(row, id, changes.Ref{Kind: kind, Key: changes.KeyOf(&recorded, id)})
		if !s.Definitions().Tracks() { // else the tracker does it
			s.Feed().Add(&transition.Contact{Stamp: s.tracker.Clock(), Row: row, ID: id, Deleted: true, Cause: transition.Delete})
		}
	}
}

func (r *changeRecorder) findUpdated(view *storage.View, w *storage.Written) {
	var attrs []int
	for k, id := range w.Attrs {
		if !view.Schema().HidesMembers(id) {
			attrs = append(attrs, k)
		}
	}
	for i, row := range w.Rows {
		if view.Alive(row) && slices.ContainsFunc(attrs, func(k int) bool { return r.mayChange(view, row, w.Attrs[k], w.Columns[k], i) }) {
			r.updated = append(r.updated, row)
		}
	}
}

// mayChange says whether cell i of a column can give a contact another value. So a nightly reload records only what differs.
func (r *changeRecorder) mayChange(view *storage.View, row uint32, attr schema.AttrID, written *change.Column, i int) bool {
	op := written.Op(i)
	if op == change.OpSkip {
		return false
	}
	stored, place := view.Cell(attr, row)
	switch {
	case stored == nil:
		return op != change.OpNull
	case op != change.OpSet:
		return op != change.OpFill
	}
	switch written.Type.Kind {
	case schema.KindText:
		return !bytes.Equal(stored.TextIn(&r.text, place), written.Text(i))
	case schema.KindFloat:
		return stored.Float(place) != written.Floats[i]
	case schema.KindSet:
		return !slices.Equal(stored.Value(place).Set, written.Value(i).Set)
	}
	return stored.Int(place) != written.Ints[i]
}

// afterChanges records the rows that a commit has stored, updated or removed. A reader may see a record at once, so this comes after it.
func (s *Shard) afterChanges() {
	r, e := &s.changed, s.changed.effects
	if e == nil {
		return
	}
	r.hasDeletions = len(e.Deleted) > 0
	r.effects = nil
	defer s.addChanges()
	contacts := schema.ContactsTable.ChangesID()
	for _, row := range e.Created {
		s.recordRows(contacts, row, changes.Ref{Kind: changes.Stored})
	}
	slices.Sort(r.updated)
	for _, row := range slices.Compact(r.updated) {
		s.recordRows(contacts, row, changes.Ref{Kind: changes.Updated})
	}
	r.edited = nil
	for _, edit := range e.Edited {
		s.recordEdit(edit)
	}
	for i := range e.Appended {
		s.recordAppended(&e.Appended[i])
	}
}

func (s *Shard) recordEdit(edit storage.Edited) {
	r := &s.changed
	isTimed := edit.Times != nil
	if isTimed && len(edit.Times) == 0 {
		return
	}
	if r.edited == nil {
		r.edited = map[changedRows]bool{}
	}
	for i, row := range edit.Rows {
		rows := changedRows{table: edit.Event, row: row}
		if isTimed {
			rows.time = edit.Times[i]
		}
		if !r.edited[rows] {
			r.edited[rows] = true
			s.recordRows(edit.Event.ChangesID(), row, changes.Ref{Kind: changes.Updated, Timed: isTimed, Time: rows.time})
		}
	}
}

func (s *Shard) recordAppended(events *tile.Appended) {
	const mostRecent = 1024
	r := &s.changed
	if ev, exists := s.data.OwnView().Schema().EventByID(events.Event()); !exists || ev.Object { // objects are among the edits
		return
	}
	places := min(1<<bits.Len(uint(events.Len())), mostRecent)
	r.recent = slices.Grow(r.recent[:0], places)[:places]
	clear(r.recent)
	for i := range events.Len() {
		rows := changedRows{events.Event(), events.Row(i), events.Time(i)}
		recent := &r.recent[(rows.row*31+uint32(rows.time))&uint32(places-1)]
		if *recent != rows && (r.edited == nil || !r.edited[rows]) {
			*recent = rows
			s.recordRows(rows.table.ChangesID(), rows.row, changes.Ref{Kind: changes.Stored, Timed: true, Time: rows.time})
		}
	}
}

// recordRows records some rows of a contact, unless a later part of the commit has deleted it.
func (s *Shard) recordRows(table schema.SegmentID, row uint32, ref changes.Ref) {
	batch := &s.changed.batch
	if s.changed.hasDeletions && !s.data.OwnView().Alive(row) {
		return
	}
	if batch.Table != table || len(batch.Rows) == mostInBatch {
		s.addChanges()
		batch.Table = table
	}
	batch.Rows = append(batch.Rows, row)
	batch.Refs = ref.Append(batch.Refs)
	batch.Ends = append(batch.Ends, len(batch.Refs))
}

// mostInBatch bounds the memory of a shard's recorder, and the time for which it locks the feed.
const mostInBatch = 1024

// addChanges adds what recordRows has gathered to the feed.
func (s *Shard) addChanges() {
	batch := &s.changed.batch
	s.Feed().AddChanges(batch, s.tracker.Clock(), s.changed.cause)
	*batch = feed.Changes{Rows: batch.Rows[:0], Refs: batch.Refs[:0], Ends: batch.Ends[:0]}
}

// recordEnd records that a contact is gone.
func (s *Shard) recordEnd(row uint32, id []byte, ref changes.Ref) {
	moves := []transition.Move{transition.MoveOf(schema.DeletionsFeed, true)}
	s.Feed().Add(&transition.Contact{Stamp: s.tracker.Clock(), Row: row, ID: id, Cause: s.changed.cause, Moves: moves, Event: ref.Append(nil)})
}

// NoteErased returns the command that tells the consumers of changes of an erasure. It has the ids, as the command that deleted the contacts
// had, so it must precede the purge of the log.
func NoteErased(ids [][]byte) []byte {
	e := section.Encoder{B: []byte{opNoteErased}}
	e.Uint(uint64(len(ids)))
	for _, id := range ids {
		e.Bytes(id)
	}
	return e.B
}

func (s *Shard) noteErased(d *section.Decoder) error {
	ids := make([][]byte, d.Count(d.Left()))
	for i := range ids {
		ids[i] = d.Bytes(schema.MaxIDBytes)
	}
	recorded := s.Definitions().Changes()
	if err := d.End(); err != nil || !recorded.Given() {
		return err
	}
	s.changed.cause = transition.Write
	for _, id := range ids {
		// The row 0 is among those that a listing has passed, as soon as it has sent anything of this shard.
		s.recordEnd(0, nil, changes.Ref{Kind: changes.Erased, Key: changes.KeyOf(&recorded, id)})
		if row, isTaken := s.data.OwnView().Lookup(id); isTaken {
			s.recordAgain(row)
		}
	}
	return nil
}

// recordAgain records all rows of a contact who has got an id between its deletion and its erasure. Consumers drop them with the key.
func (s *Shard) recordAgain(row uint32) {
	s.recordRows(schema.ContactsTable.ChangesID(), row, changes.Ref{Kind: changes.Stored})
	for _, ev := range s.data.OwnView().Schema().Events {
		s.recordRows(ev.ID.ChangesID(), row, changes.Ref{Kind: changes.Stored})
	}
	s.addChanges()
}
