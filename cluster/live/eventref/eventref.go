// Package eventref implements references to stored events. A trigger on events keeps one for each event that waits, and finds the event
// again when it is due. So feeds and ledgers hold no values of waiting events, and an event that is deleted meanwhile fires nothing.
//
// A [Ref] identifies its event by the serial (schema.PropSerial). It also has the time that the event had when it fired, which says
// where to look first, and what the key of its mail is made of. References from before there were serials are in hashed.go.
//
// docs/contributing/format-feed.md has the bytes.
package eventref

import (
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
)

// Ref is an encoded reference. The empty one refers to nothing.
type Ref string

// Owned is a Ref with the id of its event's contact.
type Owned struct {
	Contact string
	Ref     Ref
	Row     uint32 // where the contact is likely to be in its shard. A wrong one only costs time
}

// The bits of the first byte.
const (
	flagUnique = 1 << iota
	flagID
	flagSerial
	flagMigrated // hashes follow the serial, instead of an origin
)

// Event is what a Ref is made of.
type Event struct {
	Time   int64  // ms
	ID     uint64 // the hash of its id; 0 is none
	Unique bool   // no other event of its contact and type has that id
	Serial uint64
	Origin []byte // see schema.PropOrigin

	Values []schema.Value // for AppendHashed: one for each property of its type, in their order
}

// Append appends the Ref of an event.
func (e *Event) Append(dst []byte) []byte { return append(e.appendHead(dst, flagSerial), e.Origin...) }

func (e *Event) appendHead(dst []byte, flags byte) []byte {
	if e.ID != 0 {
		flags |= flagID
	}
	if e.ID != 0 && e.Unique {
		flags |= flagUnique
	}
	out := section.Encoder{B: append(dst, flags)}
	out.Int(e.Time)
	if e.ID != 0 {
		out.Fixed64(e.ID)
	}
	if flags&flagSerial != 0 {
		out.Fixed64(e.Serial)
	}
	return out.B
}

// head decodes all before the origin or the hashes. What is damaged reads as zero.
func (r Ref) head() (e Event, rest string) {
	d := section.NewDecoder([]byte(r))
	flags := d.Byte()
	e.Time = d.Int()
	e.Unique = flags&flagUnique != 0
	if flags&flagID != 0 {
		e.ID = d.Fixed64()
	}
	if flags&flagSerial != 0 {
		e.Serial = d.Fixed64()
	}
	return e, string(r[len(r)-d.Left():])
}

// Time returns the time that the event had when it fired, ms.
func (r Ref) Time() int64 {
	e, _ := r.head()
	return e.Time
}

// Serial returns that of the event, or 0 if the Ref is not migrated yet.
func (r Ref) Serial() uint64 {
	e, _ := r.head()
	return e.Serial
}

// UniqueID returns the hash of the event's id, and whether that alone identifies it among those of its contact and type.
func (r Ref) UniqueID() (uint64, bool) {
	e, _ := r.head()
	return e.ID, e.Unique
}

// Origin returns the visitor who made an event that went to a user, or "".
func (r Ref) Origin() string {
	if r.HasHashes() {
		return ""
	}
	_, origin := r.head()
	return origin
}

// WithoutOrigin returns the Ref without the id of a contact in it. Only the key needs that.
func (r Ref) WithoutOrigin() Ref { return r[:len(r)-len(r.Origin())] }
