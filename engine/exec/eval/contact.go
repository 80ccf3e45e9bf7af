package eval

import (
	"cmp"
	"slices"
	"strings"

	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/tile"
)

// Contact is all that a view holds of one contact up to an instant.
type Contact struct {
	Attrs   []ContactAttr  // that are not null, in the schema's order, the system's first
	Lists   []ContactAttr  // the hidden attributes of the static segments that the contact is in
	Objects []ContactEvent // whatever the clock: by type, then by id; the first property is the id
	Events  []ContactEvent // the newest first
	More    int            // older events that were left out

	Written    map[schema.AttrID]int64 // when attributes were written or cleared, ms, as far as the shard has noted it
	Positions  map[schema.AttrID]int64 // of the messages that did so, if they had any
	MessageIDs []uint64                // of its last messages, the oldest first

	Hash          uint64 // of all that the shard has of the contact, for change.Delete
	SchemaVersion uint64 // of the shard; under an older one, something may have been left out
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
	ID    uint64        // the hash of its id; 0 is none
	Props []ContactProp // that are not null, in the schema's order
}

// ContactProp is a property's value.
type ContactProp struct {
	Name  string
	Value schema.Value
}

// ReadContact reads a contact with its newest events, at most a number of them, none later than the clock. ok
// is false if the view does not hold it. An error is a CONFLICT, as that of Compile.
func ReadContact(v *storage.View, sch *schema.Schema, id []byte, clock int64, limit int) (c Contact, ok bool, err error) {
	row, ok := v.Lookup(id)
	if !ok {
		return c, false, nil
	}
	if err := CheckShown(sch, v.Schema()); err != nil {
		return c, false, err
	}
	c.Hash, c.SchemaVersion = v.ContactHash(row), v.Schema().Version
	chunk, at := int(row>>16), int(row&(schema.ChunkRows-1))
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
	}
	c.MessageIDs = v.MessageIDs(row)
	for i := range sch.Segments {
		if seg := &sch.Segments[i]; seg.Static() && !seg.Building {
			if val := attrAt(v, seg.Attr, chunk, at); !val.Null() {
				c.Lists = append(c.Lists, ContactAttr{seg.Attr, val})
			}
		}
	}
	c.timeline(c.objects(v.Events.Timeline(nil, row), sch), sch, clock, limit)
	return c, true, nil
}

// objects takes the objects out of what a contact has and returns the rest.
func (c *Contact) objects(refs []tile.Ref, sch *schema.Schema) []tile.Ref {
	rest := refs[:0]
	for _, r := range refs {
		ev, ok := sch.EventByID(r.Event)
		if !ok || !ev.Object {
			rest = append(rest, r)
			continue
		}
		c.Objects = append(c.Objects, contactEvent(r, ev))
	}
	slices.SortFunc(c.Objects, func(a, b ContactEvent) int {
		return cmp.Or(cmp.Compare(a.Event, b.Event), strings.Compare(a.Props[0].Value.S, b.Props[0].Value.S))
	})
	return rest
}

// timeline keeps the newest of the events, which are in order.
func (c *Contact) timeline(refs []tile.Ref, sch *schema.Schema, clock int64, limit int) {
	for len(refs) > 0 && refs[len(refs)-1].Time > clock {
		refs = refs[:len(refs)-1]
	}
	c.More = max(0, len(refs)-limit)
	refs = refs[c.More:]
	for i := len(refs) - 1; i >= 0; i-- {
		if ev, ok := sch.EventByID(refs[i].Event); ok {
			c.Events = append(c.Events, contactEvent(refs[i], ev))
		}
	}
}

func contactEvent(r tile.Ref, ev *schema.EventType) ContactEvent {
	out := ContactEvent{Event: r.Event, Time: r.Time}
	if ids := r.Block.IDs(); ids != nil {
		out.ID = ids[r.Index]
	}
	for _, p := range ev.Props {
		if val := valueAt(r.Block.Prop(p.ID), r.Index); !val.Null() {
			out.Props = append(out.Props, ContactProp{p.Name, val})
		}
	}
	return out
}
