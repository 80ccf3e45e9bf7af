package match

import (
	"math"
	"slices"

	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// A load compares its rows and writes them later, so another write may come in between. The shard therefore confirms each
// change.EventCheck when it applies the log:
//
//   - A replacement whose old event is there stands.
//   - Any other row with a key meets the event that has that key now, if there is one. A key needs no other row of the file to decide,
//     so any number of loads get through in one attempt each.
//   - A replacement without a key is left out, and its load compares again.
//
// Every replica must come to the same result, so nothing here depends on the order of blocks or on free memory.

// Revision is what remains of a change whose rows another write has overtaken.
type Revision struct {
	Change  *change.Change
	LeftOut change.Result
}

// Revise returns nil if all checks of a change hold. view must be the shard's own, and unreplaced is storage.Prepared.Unreplaced.
func (f *KeyFilters) Revise(view *storage.View, ch *change.Change, unreplaced map[*change.Track][]uint32) *Revision {
	var revision *Revision
	for i, part := range ch.Parts {
		track, isTrack := part.(*change.Track)
		var r *revisedTrack
		if isTrack && track.Check != nil {
			r = f.check(view, track, removalBefore(ch.Parts, i), unreplaced[track])
		}
		if r != nil && revision == nil {
			revision = &Revision{Change: &change.Change{Header: ch.Header, Parts: slices.Clone(ch.Parts[:i])}}
		}
		switch {
		case r != nil:
			revision.add(r, i)
		case revision != nil:
			revision.Change.Parts = append(revision.Change.Parts, part)
		}
	}
	return revision
}

// removalBefore returns the events that the rows of a part replace, or nil if the rows are new.
func removalBefore(parts []change.Part, i int) *change.DeleteEvents {
	if i == 0 {
		return nil
	}
	if removal, removes := parts[i-1].(*change.DeleteEvents); removes && removal.IsReplacedBy(parts[i]) {
		return removal
	}
	return nil
}

// revisedTrack is a part with rows of which the load's finding no longer holds.
type revisedTrack struct {
	*change.Track
	removal  *change.DeleteEvents
	outcomes map[uint32]outcome // of those rows
}

// outcome is what becomes of a row. time and hash name the event that it replaces.
type outcome struct {
	action action
	time   int64
	hash   uint64
}

type action uint8

const (
	addRow action = iota
	replaceEvent
	leaveRowOut
	rejectRow
)

// check returns nil if all rows of a part stand.
func (f *KeyFilters) check(view *storage.View, track *change.Track, removal *change.DeleteEvents, unreplaced []uint32) *revisedTrack {
	if removal != nil && len(unreplaced) == 0 {
		return nil
	}
	keys := keysOf(view, track)
	outcomes := map[uint32]outcome{}
	for _, row := range unreplaced {
		outcomes[row] = outcome{action: leaveRowOut}
		if track.Check.HasKey() {
			outcomes[row] = outcome{action: addRow}
		}
	}
	if keys != nil {
		sought := unreplaced
		if removal == nil {
			sought = f.of(keys, track.Rows()).matches(keys.digests(track))
		}
		keys.decide(track, sought, outcomes)
	}
	if len(outcomes) == 0 {
		return nil
	}
	return &revisedTrack{track, removal, outcomes}
}

// add appends the parts that take the place of part number i, and of its removal.
func (v *Revision) add(r *revisedTrack, i int) {
	parts := v.Change.Parts
	leftOut := &v.LeftOut.Skipped
	if r.removal != nil {
		parts = parts[:len(parts)-1]
		leftOut = &v.LeftOut.Outdated
	}
	removal := &change.DeleteEvents{Event: r.Event}
	var replacing, added []uint32
	for row := range uint32(r.Rows()) {
		o, isRevised := r.outcomes[row]
		if !isRevised && r.removal != nil {
			o = outcome{replaceEvent, r.removal.Times[row], r.removal.Hashes[row]}
		}
		switch o.action {
		case addRow:
			added = append(added, row)
		case replaceEvent:
			replacing = append(replacing, row)
			removal.IDs.Append(r.Contact(int(row)))
			removal.Times = append(removal.Times, o.time)
			removal.Hashes = append(removal.Hashes, o.hash)
		case leaveRowOut:
			*leftOut++
		case rejectRow:
			const reason = "other writes have stored several events with the row's key during the load; delete all but one, and run the COPY again"
			v.LeftOut.Rejected = append(v.LeftOut.Rejected, change.Rejection{Part: i, Row: int(row), Reason: reason})
		}
	}
	if replacing != nil {
		parts = append(parts, removal, change.Pick(r.Track, replacing))
	}
	if added != nil {
		parts = append(parts, change.Pick(r.Track, added))
	}
	v.Change.Parts = parts
}

// StandTogether says whether some parts of new events of one type would all stand if they were applied one after the other. It may
// say no even then.
func (f *KeyFilters) StandTogether(view *storage.View, parts []change.Part) bool {
	if !slices.ContainsFunc(parts, func(p change.Part) bool { return p.(*change.Track).Check.HasKey() }) {
		return true
	}
	first := parts[0].(*change.Track)
	keys := keysOf(view, first)
	if keys == nil {
		return false
	}
	rows := change.RowCount(&change.Change{Parts: parts})
	filter := f.of(keys, rows)
	distinct := newKeyTable(0, rows)
	var sought []*change.Track
	for _, part := range parts {
		track := part.(*change.Track)
		if !track.Check.HasKeyOf(first.Check) || !keys.hasTypesOf(track) {
			return false
		}
		digests := keys.digests(track)
		for _, digest := range digests {
			distinct.add(key{at: digest})
		}
		sought = append(sought, keys.compared(track, filter.matches(digests)))
	}
	return int(distinct.end()) == rows && len(keys.find(sought).hits) == 0
}

// eventKeys reads the keys of one event type under a shard's current schema.
type eventKeys struct {
	Shard
	spec  Spec // has all properties
	check *change.EventCheck
}

// keysOf returns nil if a part has no key, or if the type or a property of the key was dropped since the part was made.
func keysOf(view *storage.View, track *change.Track) *eventKeys {
	event, exists := view.Schema().EventByID(track.Event)
	if !exists || !track.Check.HasKey() {
		return nil
	}
	zone, err := calendar.OfBase(view.Schema().Options.TimeZone)
	if err != nil {
		zone = calendar.UTC // a base's zone was checked, and every node has the same tables
	}
	k := &eventKeys{Shard: Shard{view, zone, &reserve.Budget{Limit: math.MaxInt64}}, check: track.Check}
	k.spec = Spec{Event: event.ID, Hashes: true, CompareIDs: true, Lookup: Lookup{ByKey: true, TimeInKey: track.Check.TimeInKey, Within: Always}}
	for _, prop := range event.Props {
		k.spec.Columns = append(k.spec.Columns, Column{ID: uint32(prop.ID), Type: prop.Type})
	}
	for _, id := range track.Check.Key {
		c := k.columnOf(uint32(id))
		if c < 0 {
			return nil
		}
		k.spec.Columns[c].Key = true
	}
	return k
}

// columnOf returns the index of a property, which may have got another type and id since, or -1.
func (k *eventKeys) columnOf(id uint32) int {
	if c := slices.IndexFunc(k.spec.Columns, func(c Column) bool { return c.ID == id }); c >= 0 {
		return c
	}
	if conversion, isConverted := k.View.Schema().Conversion(k.spec.Event, id); isConverted {
		return k.columnOf(conversion.To)
	}
	return -1
}

// hasTypesOf says whether the keys of a part are stored as they are, without a conversion.
func (k *eventKeys) hasTypesOf(track *change.Track) bool {
	return !slices.ContainsFunc(track.Props, func(prop change.Column) bool {
		c := k.columnOf(prop.ID)
		return c >= 0 && k.spec.Columns[c].Key && k.spec.Columns[c].ID != prop.ID
	})
}

// compared returns some rising rows of a part in the form that a Spec takes.
func (k *eventKeys) compared(track *change.Track, rows []uint32) *change.Track {
	if len(rows) == 0 {
		return &change.Track{}
	}
	if len(rows) < track.Rows() {
		track = change.Pick(track, rows).(*change.Track)
	}
	compared := *track
	compared.Props = nil
	for _, prop := range track.Props {
		if c := k.columnOf(prop.ID); c >= 0 {
			prop.ID = uint32(c)
			compared.Props = append(compared.Props, prop)
		}
	}
	return &compared
}

// find looks for the stored events that have the keys of some compared rows.
func (k *eventKeys) find(parts []*change.Track) *matcher {
	var contacts []uint32
	spec := k.spec
	if spec.TimeInKey {
		spec.Within = Span{}
	}
	for _, part := range parts {
		for row, ms := range part.Times {
			contact, exists := k.View.Lookup(part.Contact(row))
			if !exists || !k.hasEvents(contact) {
				contact = NoContact
			}
			contacts = append(contacts, contact)
			spec.Within = spec.Within.Union(Span{ms, ms + 1})
		}
	}
	if !slices.ContainsFunc(contacts, func(contact uint32) bool { return contact != NoContact }) {
		return &matcher{}
	}
	m, _ := k.match(&spec, parts, contacts) // only the memory can fail, which has no limit
	return m
}

func (k *eventKeys) hasEvents(contact uint32) bool {
	t := k.View.Tile(k.spec.Event, int(contact/schema.ChunkRows))
	return t != nil && t.Life().Count(uint16(contact)) > 0
}

// decide gives an outcome to each of some rising rows whose key is stored.
func (k *eventKeys) decide(track *change.Track, rows []uint32, outcomes map[uint32]outcome) {
	m := k.find([]*change.Track{k.compared(track, rows)})
	if len(m.hits) == 0 {
		return
	}
	hashes := m.contentHashes()
	hitsOf := groupByKey(m.keys, len(m.hits), func(i int) int32 { return m.hits[i].key })
	for i, row := range rows {
		if m.keyOfRow[i] == noKey {
			continue
		}
		hits := hitsOf.at(m.keyOfRow[i])
		ms := track.Times[row]
		isEqual := func(h int32) bool { return m.timeOf(h) == ms && slices.Equal(m.stored.of(int(h)), m.rows.of(i)) }
		isReplaced := func(h int32) bool { return k.check.ReplacesAt(ms) || k.check.ReplacesAt(m.timeOf(h)) }
		switch {
		case len(hits) == 0:
		case slices.ContainsFunc(hits, isEqual), !slices.ContainsFunc(hits, isReplaced):
			outcomes[row] = outcome{action: leaveRowOut}
		case len(hits) == 1:
			outcomes[row] = outcome{replaceEvent, m.timeOf(hits[0]), hashes[hits[0]]}
		default:
			outcomes[row] = outcome{action: rejectRow}
		}
	}
}
