// Package change owns the typed columnar changes that travel through the log, and their bytes. A change
// is all that a write does to one shard (one base's part in one group). It holds values and ids only:
// names, expressions and clocks were resolved before it was made, so applying it is a pure function of
// the shard's state and the change. It does not apply itself (package engine).
//
// Lifetime: a decoded Change aliases the bytes it was decoded from; whoever keeps a text must copy it.
package change

import (
	"slices"
	"strconv"

	"github.com/musterdb/muster/storage/schema"
)

// Change is one write to one shard: parts in order, applied all or none.
type Change struct {
	Parts []Part
	// Header is for one shard, so Split and Cut do not hand it on.
	Header Header
}

// Part is one of *Schema, *Upsert, *Track, *Objects, *Delete, *DeleteEvents, *DropBase, *Maintain, *Forget, *Tombstones, *KeepOrder
// and *SetHashKey.
type Part interface{ part() }

// Schema brings the shard to a version of the base's schema: it always holds the whole of it, so a
// shard that missed versions needs no other. Attributes, events, properties and static segments that are
// gone are dropped with their data. Of the segments the bytes hold the ids and attributes of the static ones
// only: names and conditions are the catalog's.
type Schema struct {
	To *schema.Schema
}

// DropBase removes the shard and all it holds.
type DropBase struct{}

// Op says what a column does to one row's value.
type Op uint8

// The operations. Values of OpSet and OpFill are in the column's data; OpAdd and OpRemove need a number
// (OpAdd only; the operand may be negative) or a set.
const (
	OpSkip   Op = iota // leave the value as it is
	OpSet              // store the value
	OpNull             // store null
	OpAdd              // number: old + value, null counts as 0; set: old ∪ value, null counts as empty
	OpRemove           // set: old \ value; null stays null
	OpFill             // store the value where there is none; a contact that the row creates has none
)

// Sets says whether the operation may store the row's own value as it is.
func (op Op) Sets() bool { return op == OpSet || op == OpFill }

// Strings is a list of texts as one buffer: text i is Bytes[Off[i]:Off[i+1]]; len(Off) = n + 1, or 0.
type Strings struct {
	Off   []uint32
	Bytes []byte
}

// Len returns the number of texts.
func (s *Strings) Len() int { return max(0, len(s.Off)-1) }

// At returns text i; it aliases Bytes.
func (s *Strings) At(i int) []byte { return s.Bytes[s.Off[i]:s.Off[i+1]] }

// AppendTo appends all texts to a list. They share one copy of Bytes.
func (s *Strings) AppendTo(list []string) []string {
	all := string(s.Bytes)
	list = slices.Grow(list, s.Len())
	for i := range s.Len() {
		list = append(list, all[s.Off[i]:s.Off[i+1]])
	}
	return list
}

// Append adds a text.
func (s *Strings) Append(text []byte) {
	if len(s.Off) == 0 {
		s.Off = append(s.Off, 0)
	}
	s.Bytes = append(s.Bytes, text...)
	s.Off = append(s.Off, uint32(len(s.Bytes)))
}

// AppendString adds a text.
func (s *Strings) AppendString(text string) {
	if len(s.Off) == 0 {
		s.Off = append(s.Off, 0)
	}
	s.Bytes = append(s.Bytes, text...)
	s.Off = append(s.Off, uint32(len(s.Bytes)))
}

// Column is the values of one attribute or property for the rows of a part. Its arrays are as long as
// the part has rows, whatever Ops says; the cells of rows that set nothing are zero.
//
//	BOOL INT DECIMAL DATE TIMESTAMP KEY   Ints (0/1, value, unscaled, days, ms, hash)
//	FLOAT                                 Floats (never NaN)
//	TEXT                                  Texts, or Texts as a dictionary and Codes per row
//	SET                                   SetOff (rows + 1) into the texts: row i holds elements
//	                                      SetOff[i] … SetOff[i+1]-1, where element j is Texts.At(j), or
//	                                      Texts.At(Codes[j]) if Codes is not nil; order and repetition
//	                                      do not matter
type Column struct {
	ID     uint32 // schema.AttrID or schema.PropID
	Type   schema.Type
	Ops    []Op // nil: OpSet for every row
	Ints   []int64
	Floats []float64
	Texts  Strings
	Codes  []uint32
	SetOff []uint32
}

// Op returns what the column does to row i.
func (c *Column) Op(i int) Op {
	if c.Ops == nil {
		return OpSet
	}
	return c.Ops[i]
}

// Text returns the text of row i of a TEXT column; it aliases the column.
func (c *Column) Text(i int) []byte {
	if c.Codes != nil {
		i = int(c.Codes[i])
	}
	return c.Texts.At(i)
}

// SetLen returns the number of elements given for row i of a SET column.
func (c *Column) SetLen(i int) int { return int(c.SetOff[i+1] - c.SetOff[i]) }

// SetElem returns element j of row i of a SET column; it aliases the column.
func (c *Column) SetElem(i, j int) []byte {
	e := int(c.SetOff[i]) + j
	if c.Codes != nil {
		e = int(c.Codes[e])
	}
	return c.Texts.At(e)
}

// Stored returns the value that row i has where nothing was before: null unless it sets one.
func (c *Column) Stored(i int) schema.Value {
	if c.Op(i) != OpSet {
		return schema.Value{}
	}
	return c.Value(i)
}

// Value returns the value, or the operand, of row i, with texts of its own.
func (c *Column) Value(i int) schema.Value {
	v := schema.Value{Kind: c.Type.Kind, Scale: c.Type.Scale}
	switch c.Type.Kind {
	case schema.KindFloat:
		v.F = c.Floats[i]
	case schema.KindText:
		v.S = string(c.Text(i))
	case schema.KindSet:
		for j := range c.SetLen(i) {
			v.Set = append(v.Set, string(c.SetElem(i, j)))
		}
		slices.Sort(v.Set)
		v.Set = slices.Compact(v.Set)
	default:
		v.I = c.Ints[i]
	}
	return v
}

// Upsert creates or changes contacts. Rows apply in order, so the last row of an id wins. A contact
// that is new gets created_at = the column AttrCreatedAt if the part has it and the row sets it, else
// Stamp. Attributes without a column stay as they are.
type Upsert struct {
	Stamp int64 // ms: the time of writing
	// Existing creates nobody: rows whose contact does not exist do nothing and are counted as Missing.
	Existing bool
	// OnlyNew changes nobody: rows whose contact exists, be it by an earlier row, do nothing and are counted as Skipped. It excludes Existing.
	OnlyNew bool
	IDs     Strings
	// IntegerIDs, unless it is nil, takes the place of IDs: row i's contact has the id that is IntegerIDs[i] in decimal digits. It needs
	// Existing, and no Messages. An UPDATE has them, so that ids which shards keep as integers are neither printed nor parsed.
	IntegerIDs   []int64
	Cols         []Column
	Messages     Messages
	Precondition *Precondition // needs Existing or OnlyNew; may be nil
}

// Rows returns the number of rows.
func (u *Upsert) Rows() int { return u.IDs.Len() + len(u.IntegerIDs) }

// textIDs returns the ids of the rows' contacts as texts.
func (u *Upsert) textIDs() *Strings {
	if u.IntegerIDs == nil {
		return &u.IDs
	}
	texts := &Strings{Off: make([]uint32, 1, len(u.IntegerIDs)+1)}
	for _, id := range u.IntegerIDs {
		texts.Bytes = strconv.AppendInt(texts.Bytes, id, 10)
		texts.Off = append(texts.Off, uint32(len(texts.Bytes)))
	}
	return texts
}

// Track adds events of one type. A contact that does not exist is created with created_at = Stamp.
// Rows arrive in order, which is the order of events at equal times. For a type with an ID a row whose
// id its contact already holds is dropped and counted as a duplicate.
type Track struct {
	Stamp    int64
	Event    schema.EventID
	IDs      Strings  // contact ids
	Codes    []uint32 // if not nil, row i's contact is IDs.At(Codes[i])
	Times    []int64  // ms; checked to lie in [0, Stamp + schema.MaxAheadOfClock] before
	EventIDs []uint64 // xxh3 of the event id; 0 is none; nil if no row has one
	NearIDs  bool     // an id repeats only one at most schema.NearIDs away: so programs before format 4 took their changes
	// Existing creates nobody: rows whose contact does not exist do nothing and are counted as Missing. It excludes NearIDs.
	Existing bool
	// Corrects has each row take the place of its contact's event with the same id, whatever time that has. The event keeps its
	// serial, and nothing else. Of several rows with one id the last counts. A row whose id is not stored is a new event.
	Corrects bool
	// Urgent is for events that a shard makes itself, and that cannot wait for the end of a change of types. It is never encoded.
	Urgent   bool
	Props    []Column // schema.PropSerial and schema.PropOrigin may be among them
	Messages Messages // only Earliest and Resent count
	// Check may be nil. It excludes Existing, Corrects and Messages.
	Check *EventCheck
	// IDCheck may be nil. With it, a row whose id its contact holds is dropped only if it has the same values, whatever the type declares.
	IDCheck *schema.IDCheck
}

// Rows returns the number of events.
func (t *Track) Rows() int { return len(t.Times) }

// Contact returns the contact id of row i; it aliases the part.
func (t *Track) Contact(i int) []byte { return contact(&t.IDs, t.Codes, i) }

func contact(ids *Strings, codes []uint32, i int) []byte {
	if codes != nil {
		i = int(codes[i])
	}
	return ids.At(i)
}

// DeleteEvents removes events of one type. Each row removes one event of its contact with its time and
// content (tile.View.ContentHashesOf), the first to arrive of those that are equal; a row that finds none is
// counted as Missing. An event whose type lost a property after the hash was taken may not be found.
//
// If the next part is a Track of the same type with the same contacts row by row, each of its rows corrects the event that is removed.
type DeleteEvents struct {
	Event  schema.EventID
	IDs    Strings  // contact ids
	Codes  []uint32 // if not nil, row i's contact is IDs.At(Codes[i])
	Times  []int64  // ms
	Hashes []uint64
}

// Rows returns the number of events to remove.
func (d *DeleteEvents) Rows() int { return len(d.Times) }

// Contact returns the contact id of row i; it aliases the part.
func (d *DeleteEvents) Contact(i int) []byte { return contact(&d.IDs, d.Codes, i) }

// Objects creates, changes or deletes objects of one type, which storage keeps as events at time 0
// (schema.EventType.Object). A contact that does not exist is created with created_at = Stamp, unless Delete. Rows
// apply in order, so the last row of an id wins; properties without a column, and those that are skipped, stay.
type Objects struct {
	Stamp        int64 // ms: the time of writing
	Event        schema.EventID
	Delete       bool     // the rows' objects are removed; what is not there is counted as Missing; Props is empty
	IDs          Strings  // contact ids
	Codes        []uint32 // if not nil, row i's contact is IDs.At(Codes[i])
	Objects      Strings  // the object's id of each row
	Props        []Column // without the property schema.ObjectID; Ops are OpSkip, OpSet, OpNull, and with MustExist OpAdd and OpRemove
	Messages     Messages
	If           Condition     // on each row's object; not with Delete
	Precondition *Precondition // needs If or Delete; may be nil
}

// Rows returns the number of objects.
func (o *Objects) Rows() int { return o.Objects.Len() }

// Contact returns the contact id of row i; it aliases the part.
func (o *Objects) Contact(i int) []byte { return contact(&o.IDs, o.Codes, i) }

// Delete removes contacts with all they have. Ids that do not exist are counted, not errors.
type Delete struct {
	IDs Strings
	// IfHash, unless 0, has the whole change refused if a contact is missing or had another hash before the change
	// (storage.View.ContactHash).
	IfHash uint64
	// Tombstone says whether each id leaves one. Its time is Stamp, or that of Times if the deletions come from messages.
	Tombstone Tombstone
	Stamp     int64   // ms: the time of writing
	Times     []int64 // ms; nil, or one for each id
	Positions []int64 // as those of Messages, and only with a Tombstone; nil, or one for each id
	// MergedIDs are ids of messages and events that each of the contacts may have had before it was merged into another. A lasting
	// tombstone knows them as it knows the contact's own.
	MergedIDs    []uint64
	Precondition *Precondition // may be nil
}

// Maintain does one bounded slice of the shard's own housekeeping at an instant: sweeps of deleted rows'
// events and of events past their retention, merging and sealing of blocks, encoding switches.
type Maintain struct {
	Stamp int64 // ms: retention is measured from here
	// Settling, unless it is zero, also has old blocks of events merged into large ones and packed.
	Settling Settling
}

// Settling says which blocks of events are merged and packed. It is in the log because replicas must agree on their blocks, also
// if their programs would choose other limits.
type Settling struct {
	MergeBelow  uint16 // a merged block has fewer events
	MaxSpanLog2 uint8  // and spans at most 2^MaxSpanLog2 seconds
	PackFrom    uint16 // blocks with fewer events are not packed
	Only        bool   // the Maintain does nothing else, and so removes no event
}

// Forget takes what no contact and no event refers to any more out of the shard's dictionaries and bounds, so
// that images written from then on do not tell of those who were deleted. It stands alone in its change.
type Forget struct{}

func (*Schema) part()       {}
func (*DropBase) part()     {}
func (*Upsert) part()       {}
func (*Track) part()        {}
func (*Delete) part()       {}
func (*DeleteEvents) part() {}
func (*Objects) part()      {}
func (*Maintain) part()     {}
func (*Forget) part()       {}

// Result is what applying a change did, summed over its parts.
type Result struct {
	Created    uint64 // contacts that did not exist before
	Updated    uint64 // upsert rows whose contact existed
	Events     uint64 // events stored
	Duplicates uint64 // events, and rows of messages, dropped by their id
	Deleted    uint64 // contacts deleted
	Objects    uint64 // rows that created or changed an object, or left it as it was
	Removed    uint64 // events or objects deleted one by one
	Missing    uint64 // rows for contacts, or events or objects to delete, that did not exist
	Skipped    uint64 // rows for contacts that existed, and were only to be created
	Outdated   uint64 // rows of messages that left a value, or an object, as a later write had made it
	Erased     uint64 // rows of messages that were dropped because their contact was deleted later
	Pending    bool   // housekeeping is left to do: propose Maintain
	Rejected   []Rejection
	Stale      []RowKey  // the rows that their Precondition has ruled out; Missing and Skipped count some of them too
	Misfits    []Misfits // of changes of types that made values null
}

// Misfits are the values of living contacts that do not fit the new type of an attribute or a property.
type Misfits struct {
	Event schema.EventID // of a property; 0 of an attribute
	To    uint32         // the id under which the values would stand
	N     uint64
	Shown []Misfit // the first of them, MaxMisfits at most
}

// MaxMisfits is how many of the values that do not fit are told.
const MaxMisfits = 3

// Misfit is a value that does not fit.
type Misfit struct {
	Contact string
	Value   schema.Value
}

// Add counts a value.
func (m *Misfits) Add(contact []byte, v schema.Value) {
	m.N++
	if len(m.Shown) < MaxMisfits {
		m.Shown = append(m.Shown, Misfit{string(contact), v.Clone()})
	}
}

// addMisfits adds those of another shard.
func addMisfits(all []Misfits, by *Misfits) []Misfits {
	i := slices.IndexFunc(all, func(m Misfits) bool { return m.Event == by.Event && m.To == by.To })
	if i < 0 {
		return append(all, *by)
	}
	all[i].N += by.N
	all[i].Shown = slices.Concat(all[i].Shown, by.Shown)
	all[i].Shown = all[i].Shown[:min(len(all[i].Shown), MaxMisfits)]
	return all
}

// Rejection is a row that could not be applied although it was well formed, such as a sum that does not
// fit the attribute's type. The other rows of its part were applied.
type Rejection struct {
	Part, Row int
	Reason    string
	// Suppressed says that the row has an id or a value that an erasure has suppressed. Such rows reach no shard.
	Suppressed bool

	// These identify a row that an IDCheck has rejected, for Track.IDConflicts. They are zero for all other rows.
	Event   schema.EventID
	Contact string
	RowHash uint64
}

// Add adds what another change did.
func (r *Result) Add(by *Result) {
	r.Created += by.Created
	r.Updated += by.Updated
	r.Events += by.Events
	r.Duplicates += by.Duplicates
	r.Deleted += by.Deleted
	r.Objects += by.Objects
	r.Removed += by.Removed
	r.Missing += by.Missing
	r.Skipped += by.Skipped
	r.Outdated += by.Outdated
	r.Erased += by.Erased
	r.Pending = r.Pending || by.Pending
	r.Stale = append(r.Stale, by.Stale...)
	r.Rejected = append(r.Rejected, by.Rejected...)
	for i := range by.Misfits {
		r.Misfits = addMisfits(r.Misfits, &by.Misfits[i])
	}
}
