package eval

import (
	"cmp"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/tile"
)

// Contact is all that a view holds of one contact up to an instant.
type Contact struct {
	Attrs   []ContactAttr  // the non-null ones in schema order, system attributes first
	Lists   []ContactAttr  // the hidden attributes of the static segments that the contact is in
	Objects []ContactEvent // sorted by type and id, regardless of the clock; the first property is the id
	Events  []ContactEvent // the newest first
	More    int            // older events that were left out

	Written    map[schema.AttrID]int64     // when each attribute was last written or cleared, in ms, where the shard tracks that
	Positions  map[schema.AttrID]int64     // the source positions of those writes, if they had any
	Groups     map[schema.AttrID]GroupNote // for the attributes that a change of group has touched
	MessageIDs []uint64                    // of its last messages, the oldest first
	Nulls      []storage.DatedNull

	FormerAddresses []change.FormerAddress

	OrderedSince int64 // as storage.View.OrderedSince

	Hash          uint64 // covers everything that the shard stores for the contact; for change.Delete
	SchemaVersion uint64 // the shard's version; reading with an older schema may omit data
}

// GroupNote is what a shard has noted about the attribute that names a contact's group, or about a trait of that group.
type GroupNote struct {
	Former    int64 // as storage.View.FormerGroupTime; 0 if there is none
	IsCleared bool  // as storage.View.ClearedByGroup
}

// ContactAttr is an attribute's value.
type ContactAttr struct {
	ID    schema.AttrID
	Value schema.Value
}

// ContactEvent is one event of a contact.
type ContactEvent struct {
	Event schema.EventID
	Time  int64         // ms
	ID    uint64        // the hash of its id, or 0
	Props []ContactProp // the non-null ones in schema order

	Serial uint64 // see schema.PropSerial; 0 if unset
}

// ContactProp is a property's value.
type ContactProp struct {
	Name  string
	Value schema.Value
}

// ReadContact reads a contact with its newest limit events up to the clock. ok is false if the view lacks the contact. It
// fails with a CONFLICT if columns of sch have been dropped since.
func ReadContact(v *storage.View, sch *schema.Schema, id []byte, clock int64, limit int) (c Contact, ok bool, err error) {
	row, ok := v.Lookup(id)
	if !ok {
		return c, false, nil
	}
	if err := CheckShown(sch, v.Schema()); err != nil {
		return c, false, err
	}
	c.Hash = v.ContactHash(row)
	c.SchemaVersion = v.Schema().Version
	chunk := int(row >> 16)
	at := int(row & (schema.ChunkRows - 1))

	// Attributes, each with the time and position of its last write where those are recorded.
	for _, a := range append(schema.SystemAttributes(), sch.Attrs...) {
		if val := attrAt(v, a.ID, chunk, at); !val.Null() {
			c.Attrs = append(c.Attrs, ContactAttr{a.ID, val})
		}
		if time, noted := v.WriteTime(a.ID, row); noted {
			if c.Written == nil {
				c.Written = map[schema.AttrID]int64{}
			}
			c.Written[a.ID] = time
		}
		if position := v.WritePosition(a.ID, row); position != 0 {
			if c.Positions == nil {
				c.Positions = map[schema.AttrID]int64{}
			}
			c.Positions[a.ID] = position
		}
		c.FormerAddresses = append(c.FormerAddresses, v.FormerAddresses(a.ID, row)...)
		former, _ := v.FormerGroupTime(a.ID, row)
		if note := (GroupNote{former, v.ClearedByGroup(a.ID, row)}); note != (GroupNote{}) {
			if c.Groups == nil {
				c.Groups = map[schema.AttrID]GroupNote{}
			}
			c.Groups[a.ID] = note
		}
	}
	c.OrderedSince = v.OrderedSince()
	c.MessageIDs = v.MessageIDs(row)
	c.Nulls = v.Nulls(row)

	// Membership of a static segment is stored as an attribute.
	for i := range sch.Segments {
		if seg := &sch.Segments[i]; seg.Static() && !seg.Building {
			if val := attrAt(v, seg.Attr, chunk, at); !val.Null() {
				c.Lists = append(c.Lists, ContactAttr{seg.Attr, val})
			}
		}
	}
	c.addNewestEvents(c.extractObjects(v.Events.Timeline(nil, row), sch), sch, clock, limit)
	return c, true, nil
}

// extractObjects moves the objects among refs to c.Objects, and returns the events.
func (c *Contact) extractObjects(refs []tile.Ref, sch *schema.Schema) []tile.Ref {
	rest := refs[:0]
	var readers propReaders
	for _, r := range refs {
		ev, ok := sch.EventByID(r.Event)
		if !ok || !ev.Object {
			rest = append(rest, r)
			continue
		}
		c.Objects = append(c.Objects, readers.contactEvent(r, ev))
	}
	slices.SortFunc(c.Objects, func(a, b ContactEvent) int {
		return cmp.Or(cmp.Compare(a.Event, b.Event), strings.Compare(a.Props[0].Value.S, b.Props[0].Value.S))
	})
	return rest
}

// addNewestEvents adds the newest limit events up to the clock. refs must be in time order.
func (c *Contact) addNewestEvents(refs []tile.Ref, sch *schema.Schema, clock int64, limit int) {
	for len(refs) > 0 && refs[len(refs)-1].Time > clock {
		refs = refs[:len(refs)-1]
	}
	c.More = max(0, len(refs)-limit)
	refs = refs[c.More:]
	var readers propReaders
	for i := len(refs) - 1; i >= 0; i-- {
		if ev, ok := sch.EventByID(refs[i].Event); ok {
			c.Events = append(c.Events, readers.contactEvent(refs[i], ev))
		}
	}
}

func (p *propReaders) contactEvent(r tile.Ref, ev *schema.EventType) ContactEvent {
	out := ContactEvent{Event: r.Event, Time: r.Time, Serial: r.Block.Serial(r.Index)}
	if ids := r.Block.IDs(); ids != nil {
		out.ID = ids[r.Index]
	}
	values := make([]ContactProp, 0, 16) // on the stack, so that the result is allocated once
	for _, prop := range ev.Props {
		if val := valueAt(p.of(prop.ID).At(r.Block, prop.ID, r.Index)); !val.Null() {
			values = append(values, ContactProp{prop.Name, val})
		}
	}
	out.Props = append(out.Props, values...)
	return out
}

// IdentifiedEvents is some events of one contact and type, the oldest first.
type IdentifiedEvents struct {
	Events []ContactEvent
	Hashes []uint64 // of the content of each, for change.DeleteEvents
}

// ReadEvents reads the events of a contact that have one of some ids. An error is a CONFLICT: the schema lacks some of their values.
func ReadEvents(v *storage.View, sch *schema.Schema, contact []byte, event schema.EventID, ids []uint64) (found IdentifiedEvents, _ error) {
	row, exists := v.Lookup(contact)
	ev, known := sch.EventByID(event)
	if !exists || !known {
		return found, nil
	}
	var refs []tile.Ref
	for r := range v.Events.EventsOf(event, row, 0, tile.MaxTime) {
		var id uint64
		if all := r.Block.IDs(); all != nil {
			id = all[r.Index]
		}
		if slices.Contains(ids, id) {
			refs = append(refs, r)
		}
	}
	slices.SortStableFunc(refs, func(a, b tile.Ref) int { return cmp.Compare(a.Time, b.Time) })
	var readers propReaders
	for _, r := range refs {
		now, _ := v.Schema().EventByID(event)
		if sch.Version < v.Schema().Version && !slices.EqualFunc(ev.Props, now.Props, func(a, b schema.Property) bool { return a.ID == b.ID }) {
			return found, diag.New(diag.Conflict, diag.Span{}, "the event type was changed just now").WithHint("try again")
		}
		found.Events = append(found.Events, readers.contactEvent(r, ev))
		found.Hashes = v.Events.ContentHashesOf(found.Hashes, r.Block, []uint32{uint32(r.Index)})
	}
	return found, nil
}
