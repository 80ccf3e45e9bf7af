// Package schema owns the names, types and ids that every other package speaks of: bases, attributes,
// event types, properties, single values and the limits of a base. It is pure data: it does not store
// rows (package storage) and does not parse statements (package query).
//
// Ids are given once and never reused, and an id has one type for ever. A dropped name that is created again, and a
// name that changes its type (Conversion), get a new id, so that old data can never be read under a new meaning.
package schema

import (
	"fmt"
	"slices"
	"sort"
	"strings"
	"time"
)

// Kind is the kind of a value. The zero Kind is KindNull, the kind of a value that is not known.
type Kind uint8

// The kinds, in the order in which they are written to disk: append only.
const (
	KindNull      Kind = iota
	KindBool           // true or false
	KindInt            // 64-bit signed integer
	KindFloat          // IEEE 754 binary64, never NaN (a NaN is stored as null)
	KindDecimal        // 64-bit signed integer scaled by 10^Scale
	KindText           // UTF-8 text
	KindDate           // a day, not an instant: days since 1970-01-01
	KindTimestamp      // an instant: milliseconds since 1970-01-01T00:00:00Z
	KindSet            // a set of texts, without order or repetition
	KindKey            // a 64-bit xxh3 hash of a text: equality and correlation only
	KindDuration       // milliseconds; the type of expressions (recency, differences), never stored
)

var kindNames = [...]string{"NULL", "BOOL", "INT", "FLOAT", "DECIMAL", "TEXT", "DATE", "TIMESTAMP", "SET", "KEY", "DURATION"}

// String returns the kind's name as the language writes it.
func (k Kind) String() string {
	if int(k) < len(kindNames) {
		return kindNames[k]
	}
	return fmt.Sprintf("KIND(%d)", uint8(k))
}

// MaxScale is the largest number of decimals that a DECIMAL may have.
const MaxScale = 18

// Type is a kind with, for DECIMAL, its number of decimals (0 for every other kind).
type Type struct {
	Kind  Kind
	Scale uint8
}

// String returns the type as the language writes it, such as DECIMAL(2).
func (t Type) String() string {
	if t.Kind == KindDecimal {
		return fmt.Sprintf("DECIMAL(%d)", t.Scale)
	}
	return t.Kind.String()
}

// Storable says whether an attribute or a property may have this type.
func (t Type) Storable() bool {
	return t.Kind > KindNull && t.Kind < KindDuration && (t.Scale == 0 || t.Kind == KindDecimal && t.Scale <= MaxScale)
}

// Identifies says whether a property of the type can be the ID of events.
func (t Type) Identifies() bool { return t.Kind == KindText || t.Kind == KindKey || t.Kind == KindInt }

// Numeric says whether the type takes part in arithmetic with numbers.
func (t Type) Numeric() bool {
	return t.Kind == KindInt || t.Kind == KindFloat || t.Kind == KindDecimal
}

// Value is one value of any kind: the form in which single values travel (defaults, literals, rows of
// an answer, the oracle's cells). Columns never hold Values. The zero Value is null.
type Value struct {
	Kind  Kind
	Scale uint8    // of a DECIMAL
	I     int64    // BOOL 0/1, INT, DECIMAL unscaled, DATE days, TIMESTAMP ms, DURATION ms, KEY hash as bits
	F     float64  // FLOAT
	S     string   // TEXT
	Set   []string // SET, sorted bytewise, without repetition
}

// Null says whether the value is not known.
func (v Value) Null() bool { return v.Kind == KindNull }

// Clone returns the value with memory of its own.
func (v Value) Clone() Value {
	v.S = strings.Clone(v.S)
	set := v.Set
	v.Set = nil
	for _, s := range set {
		v.Set = append(v.Set, strings.Clone(s))
	}
	return v
}

// Type returns the value's own type.
func (v Value) Type() Type { return Type{v.Kind, v.Scale} }

// AttrID is the id of an attribute within its base. Ids below FirstAttrID are the system's.
type AttrID uint32

// The system attributes, which every contact has.
const (
	AttrIDOf      AttrID = 1  // id TEXT
	AttrCreatedAt AttrID = 2  // created_at TIMESTAMP, never null
	FirstAttrID   AttrID = 16 // the first id given to a declared attribute
)

// EventID is the id of an event type within its base; 0 is none. Ids rise in creation order, which is
// the order of types at equal times.
type EventID uint32

// PropID is the id of a property within its event type. Ids below FirstPropID are the system's.
type PropID uint32

// The pseudo-properties, which every event has.
const (
	PropTime    PropID = 1 // time TIMESTAMP
	PropEventID PropID = 2 // event_id KEY; null for a type without ID unless TRACK … ID set it
	PropContact PropID = 3 // contact TEXT, the contact's id
	FirstPropID PropID = 16
)

// The hidden properties, which no statement can name.
const (
	// PropSerial is a KEY by which a waiting mail finds its event. An event gets one when it fires a trigger, and keeps it through
	// corrections, changes of its type and merges. It is null in all other events, and takes no memory there.
	PropSerial PropID = 4
	// PropOrigin is a TEXT that a change may have and no shard stores: the id of the visitor who made an event that goes to a user.
	PropOrigin PropID = 5
)

// Attribute is one attribute of a base's contacts.
type Attribute struct {
	ID       AttrID
	Name     string
	Type     Type
	Personal bool // PERSONAL: erased first, masked where roles say so
	Inferred bool `json:",omitempty"` // made by an open schema: the type widens when a value needs it (Widen)
	// Published says that an administrator has declared it NOT PERSONAL, so that it may be computed from attributes that are.
	Published bool `json:",omitempty"`
	Form      Form `json:",omitzero"`
	// History is the event type that records the changes of its values, or 0; see history.go.
	History EventID `json:",omitempty"`
	// DisplayName is what people are shown in place of Name. Statements do not know it, and shards are not told.
	DisplayName string `json:",omitempty"`
}

// Property is one property of an event type.
type Property struct {
	ID       PropID
	Name     string
	Type     Type
	Inferred bool `json:",omitempty"` // as an attribute's
	Form     Form `json:",omitzero"`

	DisplayName string `json:",omitempty"` // as an attribute's
}

// EventType is one type of event of a base.
type EventType struct {
	ID     EventID
	Name   string
	Props  []Property    // in creation order
	IDProp PropID        // the property named by ID; 0 if the type has no ID, or that is event_id
	HasID  bool          // the type drops an event whose id its contact already holds (ID clause)
	Keep   time.Duration // retention (KEEP); 0 keeps for ever
	// Object makes it a type of objects, things that contacts have: an object is an event at time 0 whose first
	// property, ObjectID, and event_id are its id, one of each id and contact. It has no time, history or retention,
	// and a contact has at most MaxObjects of them.
	Object   bool `json:",omitempty"`
	TimeForm Form `json:",omitzero"` // of the events' time
	// IDAdded says that IDProp became the ID when the type existed already. Shards then take each id from the property
	// themselves, because events that are stored or on their way were made without one.
	IDAdded bool `json:",omitempty"`
	// Repeats matters only without HasID.
	Repeats RepeatRule `json:",omitempty"`
	// Feed is given while the type has triggers. Shards learn of it with the definitions of live segments.
	Feed EventFeed `json:",omitzero"`

	DisplayName string `json:",omitempty"` // as an attribute's

	// Copy is what COPY assumes where its statement says nothing. Shards are not told.
	Copy CopyDefaults `json:",omitzero"`
	// Meaning is for reports. Shards are not told.
	Meaning Meaning `json:",omitzero"`
	// History is zero unless the type is the history of an attribute.
	History HistoryReach `json:",omitzero"`
}

// RepeatRule says what a type without a declared ID does with a row whose event_id its contact already holds.
type RepeatRule uint8

// The rules. All but the first need version 15 of the cluster.
const (
	RepeatsUnexamined RepeatRule = iota // the type is older than the rules, and its stored events will decide
	RepeatsChecked                      // the row is a duplicate or, with other values, rejected
	RepeatsKept                         // the row is stored
)

// ChecksIDs says whether the type is known to store an id once for each contact.
func (e *EventType) ChecksIDs() bool { return e.HasID || e.Repeats == RepeatsChecked }

// CopyDefaults are what an event type declares about its loads. The lists are never changed in place.
type CopyDefaults struct {
	Rows string   `json:",omitempty"` // empty for auto
	Key  []string `json:",omitempty"` // names of properties, or time

	// These name properties that a load fills from a constant or a folder's name. No property is in both. They need version 13 of
	// the cluster.
	BatchLabels []string `json:",omitempty"` // a row matches stored events whatever their value
	Sources     []string `json:",omitempty"` // a row matches only stored events with its own value
}

// IsZero says whether nothing is declared.
func (c CopyDefaults) IsZero() bool { return c.Equal(CopyDefaults{}) }

// Equal says whether both declare the same.
func (c CopyDefaults) Equal(other CopyDefaults) bool {
	return c.Rows == other.Rows &&
		slices.Equal(c.Key, other.Key) &&
		slices.Equal(c.BatchLabels, other.BatchLabels) &&
		slices.Equal(c.Sources, other.Sources)
}

// ObjectID is the name of the first property of a type of objects, a TEXT.
const ObjectID = "id"

// Prop returns the property with that name.
func (e *EventType) Prop(name string) (Property, bool) {
	for _, p := range e.Props {
		if p.Name == name {
			return p, true
		}
	}
	return Property{}, false
}

// PropByID returns the property with that id, the pseudo-properties included.
func (e *EventType) PropByID(id PropID) (Property, bool) {
	if id < FirstPropID {
		return PseudoProp(id)
	}
	for _, p := range e.Props {
		if p.ID == id {
			return p, true
		}
	}
	return Property{}, false
}

// PseudoProp returns the pseudo-property with that id.
func PseudoProp(id PropID) (Property, bool) {
	switch id {
	case PropTime:
		return Property{ID: PropTime, Name: "time", Type: Type{Kind: KindTimestamp}}, true
	case PropEventID:
		return Property{ID: PropEventID, Name: "event_id", Type: Type{Kind: KindKey}}, true
	case PropSerial:
		return Property{ID: PropSerial, Type: Type{Kind: KindKey}}, true
	case PropContact:
		return Property{ID: PropContact, Name: "contact", Type: Type{Kind: KindText}}, true
	}
	return Property{}, false
}

// SegmentID is the id of a segment within its base; 0 is none.
type SegmentID uint32

// Segment is a stored condition, or a stored list of contacts if Attr is not 0.
type Segment struct {
	ID   SegmentID
	Name string
	// Text is the canonical condition: of a plain segment what it means, of a static one where its members
	// came from, for people only unless it Refreshes; empty for a list of ids.
	Text string `json:",omitempty"`
	// Value marks a named value, which is among Schema.Values and no segment. Its Text is an expression of any type.
	Value bool `json:",omitempty"`
	// Address makes it a channel (channel.go), and names the attribute or the named value that has a contact's address.
	Address string `json:",omitempty"`
	// ConsentOfContact says that a channel has ContactScope.
	ConsentOfContact bool `json:",omitempty"`
	// ForGuards marks a named value that is the zone or the cap of a trigger. Guards decide in the groups, which therefore get it as they get
	// live segments.
	ForGuards bool `json:",omitempty"`
	// Type is that of a named value in a schema that is shown, where Text may be hidden or cut. The catalog does not keep it, since it
	// follows from what the value reads.
	Type Type `json:",omitzero"`
	// Attr is the hidden attribute of type TIMESTAMP in which the members of a static segment, and nobody
	// else, have a value: the instant of adding. It is taken from Schema.NextAttr and never reused.
	Attr AttrID `json:",omitempty"`
	// Building marks a static segment that is being filled and takes the place of the one called Name once it
	// is complete. It cannot be named until then.
	Building bool  `json:",omitempty"`
	Created  int64 // ms
	// Attrs, Events and Uses are the ids that Text needs, ascending: they cannot be dropped under it.
	// Props are the properties among them.
	Attrs  []AttrID    `json:",omitempty"`
	Events []EventID   `json:",omitempty"`
	Props  []PropID    `json:",omitempty"`
	Uses   []SegmentID `json:",omitempty"`
	Tables []TableID   `json:",omitempty"` // look-ups and lists
	// Parts make it a waterfall, which has no Text: a contact is in the first part whose condition is true.
	Parts []Part `json:",omitempty"`
	// LiveSince makes it a live segment: who enters and who leaves is recorded from this instant on, ms. It stays when
	// the condition is replaced by another live one.
	LiveSince int64 `json:",omitempty"`
	// Refresh is how often the boundaries of a live segment's ranks and populations are renewed, or a static one is filled again, ms.
	Refresh int64 `json:",omitempty"`
	// Refreshed is when a segment that Refreshes was last filled, ms. Failure says why a later attempt has failed. Masked says that its
	// author lacked the role personal, and so does each refresh. Personal says that its members follow from PERSONAL values.
	Refreshed int64  `json:",omitempty"`
	Failure   string `json:",omitempty"`
	Masked    bool   `json:",omitempty"`
	Personal  bool   `json:",omitempty"`
	// FirstAttr is the Attr that it had before its first refresh. Each gives it another one, but no other version.
	FirstAttr AttrID `json:",omitempty"`
	// Views are those that its conditions name. Text and Parts are then derived from Written, which has one text for each, unless the
	// segment is static. Both need version 15 of the cluster.
	Views   []ViewUse `json:",omitempty"`
	Written []string  `json:",omitempty"`
	// LocalTimes says that its conditions write an instant as a text in the base's zone, and count epoch of a DATE to midnight in UTC.
	// Segments from before data format 12 do it the other way around. It is set only where that matters.
	LocalTimes bool `json:",omitempty"`
	// AnyKeys says that its conditions have lookup[key].column, which programs before data format 12 cannot bind.
	AnyKeys bool `json:",omitempty"`
	// Description and Labels are for people. They are no part of a version, and outlast a replacement. Labels are sorted.
	Description string   `json:",omitempty"`
	Labels      []string `json:",omitempty"`
	// DisplayName is that of a named value.
	DisplayName string `json:",omitempty"`
	// Author is the token or user that has stored this version; empty if there was no login.
	Author string `json:",omitempty"`
	// Rewrites counts how often this definition was renamed, or has followed a rename or a change of type. It needs version 15 of the cluster.
	Rewrites int `json:",omitempty"`
}

// IsRewriteOf says whether a definition is an earlier one in other words, and so has its meaning.
func (s *Segment) IsRewriteOf(earlier *Segment) bool {
	return s.ID == earlier.ID && s.Created == earlier.Created && s.Rewrites > earlier.Rewrites
}

// Live says whether the transitions of the segment are recorded.
func (s *Segment) Live() bool { return s.LiveSince != 0 }

// Part is a part of a waterfall.
type Part struct {
	Name string
	Text string `json:",omitempty"` // the canonical condition; empty for the rest, which is the last part
}

// Waterfall says whether the segment is a waterfall, of which only the parts are sets of contacts.
func (s *Segment) Waterfall() bool { return len(s.Parts) > 0 }

// Static says whether the segment is a list of contacts.
func (s *Segment) Static() bool { return s.Attr != 0 }

// MemberType is the type of the hidden attribute of a static segment.
var MemberType = Type{Kind: KindTimestamp}

// Segment returns the segment with that name, not one that is still being built. The pointer is into the
// schema and is read only.
func (s *Schema) Segment(name string) (*Segment, bool) {
	for i := range s.Segments {
		if s.Segments[i].Name == name && !s.Segments[i].Building {
			return &s.Segments[i], true
		}
	}
	return nil, false
}

// Mode says what happens to names that nobody declared.
type Mode uint8

// The modes of a base.
const (
	Open   Mode = iota // undeclared attributes, event types and properties are inferred and created
	Strict             // undeclared names are rejected by row
)

// String returns the mode as CREATE BASE writes it.
func (m Mode) String() string {
	if m == Strict {
		return "strict"
	}
	return "open"
}

// BaseID is the id of a base within the cluster; 0 is none.
type BaseID uint32

// BaseOptions are what CREATE BASE … WITH sets.
type BaseOptions struct {
	TimeZone string // IANA name or fixed offset such as -05:00; default UTC
	Mode     Mode   // default Open
	Spread   int    // groups that hold the base: 1, 4 or 16; default 16
	// First is the first of these groups, a multiple of Spread. The node that makes the base chooses it.
	First int `json:",omitempty"`
	// KeepKinds keeps even leading zeros from making a TEXT of an inferred INT. It is widen_to_text = false.
	// Shards are not told.
	KeepKinds bool `json:",omitempty"`
	// Quota is how many bytes of memory the base's data may take; 0 is no limit. Shards are not told.
	Quota int64 `json:",omitempty"`
	// Frozen makes the base read-only.
	Frozen bool `json:",omitempty"`
	// Lineage is zero unless the base was restored into a running cluster. Shards are not told.
	Lineage Lineage `json:",omitzero"`
	Changes Changes `json:",omitzero"`
}

// Schema is one version of one base's names and types. A published Schema is never changed: a change
// makes a Clone, edits it and publishes that with Version + 1.
type Schema struct {
	Base    BaseID
	Name    string
	Options BaseOptions
	Version uint64 // rises by one with every change
	Attrs   []Attribute
	Events  []EventType
	// CreatedForm is the Form of the contacts' created_at; since version 15 of the cluster.
	CreatedForm Form `json:",omitzero"`
	// Segments are in creation order. The catalog holds them whole; a shard is told of the static ones only,
	// by their Attr, since it stores their members.
	Segments []Segment `json:",omitempty"`
	// Values are the named values, in creation order; see value.go.
	Values []Segment `json:",omitempty"`
	// Channels are in creation order; see channel.go.
	Channels []Segment `json:",omitempty"`
	// Tables are look-ups and lists, in creation order. Shards are not told of them.
	Tables []Table `json:",omitempty"`
	// Views are in creation order. NextView is 0 until there was one, which means 1.
	Views    []View `json:",omitempty"`
	NextView ViewID `json:",omitempty"`
	// NextTable is 0 in schemas of before there were tables, which means 1.
	NextTable TableID `json:",omitempty"`
	// Conversions are changes of types, in their order.
	Conversions []Conversion `json:",omitempty"`
	// PersonalNames are those that a PERSONAL attribute had until it was renamed or dropped, oldest first. Programs go on sending its
	// values under that name, so the next attribute that takes it is PERSONAL too. The slice is never changed in place.
	PersonalNames []string `json:",omitempty"`
	// FormerNames are oldest first, and need version 15 of the cluster. The slice is never changed in place.
	FormerNames []FormerName `json:",omitempty"`
	// Originals need version 15 of the cluster. The slice is never changed in place.
	Originals []Original `json:",omitempty"`
	// NextAttr, NextEvent and NextProp are the ids to be given next; they only rise.
	NextAttr  AttrID
	NextEvent EventID
	NextProp  PropID
	// NextSegment is 0 in schemas of before there were segments, which means 1.
	NextSegment SegmentID `json:",omitempty"`
}

// New returns the first version of a base's schema.
func New(id BaseID, name string, opt BaseOptions) *Schema {
	return &Schema{
		Base: id, Name: name, Options: opt, Version: 1,
		NextAttr: FirstAttrID, NextEvent: 1, NextProp: FirstPropID,
	}
}

// Clone returns a deep copy that may be edited.
func (s *Schema) Clone() *Schema {
	c := *s
	c.Attrs = append([]Attribute(nil), s.Attrs...)
	c.Events = append([]EventType(nil), s.Events...)
	c.Segments = append([]Segment(nil), s.Segments...) // what a segment holds is never changed in place
	c.Values = append([]Segment(nil), s.Values...)
	c.Channels = append([]Segment(nil), s.Channels...)
	c.Tables = append([]Table(nil), s.Tables...)
	c.Views = append([]View(nil), s.Views...)
	c.Conversions = append([]Conversion(nil), s.Conversions...)
	for i := range c.Events {
		c.Events[i].Props = append([]Property(nil), s.Events[i].Props...)
	}
	return &c
}

// SystemAttributes returns the attributes that every contact has.
func SystemAttributes() []Attribute {
	return []Attribute{
		{ID: AttrIDOf, Name: "id", Type: Type{Kind: KindText}},
		{ID: AttrCreatedAt, Name: "created_at", Type: Type{Kind: KindTimestamp}},
	}
}

// Attr returns the attribute with that name, the system attributes included.
func (s *Schema) Attr(name string) (Attribute, bool) {
	for _, a := range SystemAttributes() {
		if a.Name == name {
			return a, true
		}
	}
	for _, a := range s.Attrs {
		if a.Name == name {
			return a, true
		}
	}
	return Attribute{}, false
}

// AttrByID returns the attribute with that id, the system attributes and the hidden ones of static segments,
// which have no name, included.
func (s *Schema) AttrByID(id AttrID) (Attribute, bool) {
	for _, a := range SystemAttributes() {
		if a.ID == id {
			return a, true
		}
	}
	// Ids rise in creation order, except after a change of type. A change of a schema looks each of them up.
	if i := sort.Search(len(s.Attrs), func(i int) bool { return s.Attrs[i].ID >= id }); i < len(s.Attrs) && s.Attrs[i].ID == id {
		return s.Attrs[i], true
	}
	for i := range s.Attrs {
		if s.Attrs[i].ID == id {
			return s.Attrs[i], true
		}
	}
	if s.HidesMembers(id) {
		return Attribute{ID: id, Type: MemberType}, true
	}
	return Attribute{}, false
}

// Event returns the event type with that name. The pointer is into the schema and is read only.
func (s *Schema) Event(name string) (*EventType, bool) {
	for i := range s.Events {
		if s.Events[i].Name == name {
			return &s.Events[i], true
		}
	}
	return nil, false
}

// EventByID returns the event type with that id. The pointer is into the schema and is read only.
func (s *Schema) EventByID(id EventID) (*EventType, bool) {
	// Ids rise in creation order, which is the order here: a base may have thousands of types, and changes of a schema
	// look each of them up. Until one is dropped, an id is its position plus one.
	if i := int(id) - 1; i >= 0 && i < len(s.Events) && s.Events[i].ID == id {
		return &s.Events[i], true
	}
	if i := sort.Search(len(s.Events), func(i int) bool { return s.Events[i].ID >= id }); i < len(s.Events) && s.Events[i].ID == id {
		return &s.Events[i], true
	}
	for i := range s.Events {
		if s.Events[i].ID == id {
			return &s.Events[i], true
		}
	}
	return nil, false
}

// HidesMembers says whether an attribute is the hidden one of one of the MemberSets.
func (s *Schema) HidesMembers(id AttrID) bool {
	for _, attr := range s.MemberSets() {
		if attr == id {
			return true
		}
	}
	return false
}

// ParseType reads a type as CREATE ATTRIBUTE writes it: BOOL, INT, FLOAT, DECIMAL(2), DECIMAL(18,2),
// TEXT, DATE, TIMESTAMP, SET, KEY. The name is case-insensitive; args are the numbers in brackets.
func ParseType(name string, args []int) (Type, error) {
	up := strings.ToUpper(name)
	for k := KindBool; k < KindDuration; k++ {
		if kindNames[k] != up {
			continue
		}
		if k != KindDecimal {
			if len(args) != 0 {
				return Type{}, fmt.Errorf("%s takes no numbers in brackets", up)
			}
			return Type{Kind: k}, nil
		}
		return decimalType(args)
	}
	return Type{}, fmt.Errorf("there is no type %q; the types are BOOL, INT, FLOAT, DECIMAL(n), TEXT, DATE, TIMESTAMP, SET and KEY", name)
}

func decimalType(args []int) (Type, error) {
	switch {
	case len(args) == 1 && args[0] >= 0 && args[0] <= MaxScale:
		return Type{KindDecimal, uint8(args[0])}, nil
	case len(args) == 2 && args[0] == MaxScale && args[1] >= 0 && args[1] <= MaxScale:
		return Type{KindDecimal, uint8(args[1])}, nil
	}
	return Type{}, fmt.Errorf("write DECIMAL(n) with n from 0 to %d decimals, for example DECIMAL(2)", MaxScale)
}
