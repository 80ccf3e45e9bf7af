package change

import (
	"encoding/binary"
	"fmt"
	"iter"
	"slices"

	"github.com/zeebo/xxh3"
)

// Messages describes, row by row, the messages that the rows of an Upsert, a Track or an Objects come from. Messages come late,
// twice and out of order, and a shard decides by these arrays which rows still count. Each array is nil, or as long as the part
// has rows. The rows of statements and files have none: they count as written at the stamp of their command.
type Messages struct {
	// Times are when the messages were made, in ms. A row leaves the attributes, or the object, that were written later as they are.
	Times []int64
	// Earliest are when they were made at the earliest, in ms, whatever the sender's clock was. A row is dropped if its contact was
	// deleted with a tombstone at that instant or later.
	Earliest []int64
	// IDs are hashes of the ids of the messages; 0 is none. A row of an Upsert does nothing if its contact remembers the id.
	IDs []uint64
	// Positions are the places of the messages in their streams (see Position). Against an attribute or a tombstone from the same
	// stream, a later position wins whatever the times are.
	Positions []int64
	// Resent says that the rows of a Track take the place of the stored events that have their contacts, times and event ids, and
	// that those of an Upsert may come after later ones of their stream, or be dated before they joined their group.
	Resent bool
	// MayRepeat has a row of an Upsert count even if its contact remembers its id. The ids then serve only an erasure.
	MayRepeat bool
	// Groups is nil unless rows of an Upsert join groups.
	Groups *Groups
	// Nulls is empty, or has for each row of an Upsert the attributes that its message clears and that the schema lacks, as AppendNull
	// writes them. If such an attribute is created, the row keeps older values out of it. It counts only with Times.
	Nulls Strings
	// Nested has those attributes of an Upsert that were flattened from objects without a dot in their names. An entry of Nulls for such an
	// object keeps their older values out too. It is for the whole part, and counts only with Times.
	Nested []NestedAttr
	// AreVersions says that the Times of an Upsert come from a column of the rows, which earlier writes may have stored in VersionAttr
	// without naming it. That attribute then dates the values which were written with it. It is 0 if there is none.
	AreVersions bool
	VersionAttr uint32
	// FormerAddresses are those that the contacts of an Upsert get from a merge. It is for the whole part.
	FormerAddresses []FormerAddress
}

// NestedAttr says that an attribute lies within the object that has the first ObjectBytes of its name.
type NestedAttr struct{ Attr, ObjectBytes uint32 }

// NullKeysOf returns the NullKey of an attribute, and of each object that it lies within.
func (m *Messages) NullKeysOf(id uint32, name string) []uint64 {
	keys := []uint64{NullKey(name)}
	for i := range len(name) {
		if name[i] == '.' || slices.Contains(m.Nested, NestedAttr{id, uint32(i)}) {
			keys = append(keys, NullKey(name[:i]))
		}
	}
	return keys
}

// MaxNulls is how many attributes a row of Messages.Nulls may have.
const MaxNulls = 256

// MaxNested bounds Messages.Nested.
const MaxNested = 1024

// nullBytes is the length of each hash in Messages.Nulls.
const nullBytes = 8

// NullKey returns a hash of 49 bits of the name of an attribute. Logs and images hold it, so the way to compute it must never change.
func NullKey(attribute string) uint64 {
	return xxh3.HashStringSeed(attribute, 0x6e756c6c) & (1<<49 - 1)
}

// AppendNull adds an attribute to a row of Messages.Nulls.
func AppendNull(nulls []byte, attribute string) []byte {
	return AppendNullKey(nulls, NullKey(attribute))
}

// AppendNullKey is AppendNull for the NullKey of an attribute.
func AppendNullKey(nulls []byte, key uint64) []byte {
	return binary.LittleEndian.AppendUint64(nulls, key)
}

// NullsAt yields the NullKey of each attribute in a row of Nulls, which must not be empty.
func (m *Messages) NullsAt(row int) iter.Seq[uint64] {
	return func(yield func(uint64) bool) {
		for rest := m.Nulls.At(row); len(rest) >= nullBytes; rest = rest[nullBytes:] {
			if !yield(binary.LittleEndian.Uint64(rest)) {
				return
			}
		}
	}
}

// Any says whether the rows come from messages.
func (m *Messages) Any() bool {
	return m.Times != nil || m.Earliest != nil || m.IDs != nil || m.Positions != nil || m.Resent || m.Groups != nil || m.Nulls.Len() > 0 || m.Nested != nil ||
		m.AreVersions || m.FormerAddresses != nil
}

// MessagesOf returns the messages of a part, or nil for a kind of part that has none.
func MessagesOf(p Part) *Messages {
	switch p := p.(type) {
	case *Upsert:
		return &p.Messages
	case *Track:
		return &p.Messages
	case *Objects:
		return &p.Messages
	}
	return nil
}

// MessageAt returns the contact of a row, when its message was made at the earliest, and the id by which a repetition of it is known,
// or 0. The part must have Messages.Earliest.
func MessageAt(p Part, row int) (contactID []byte, earliest int64, id uint64) {
	messages := MessagesOf(p)
	ids := messages.IDs
	if events, ok := p.(*Track); ok {
		ids = events.EventIDs
	}
	if ids != nil {
		id = ids[row]
	}
	who, _ := contactsOf(p)
	return contact(who.ids, who.codes, row), messages.Earliest[row], id
}

// Tombstone says for how long a shard remembers that a contact was deleted, so that no older message brings it back.
type Tombstone uint8

// The kinds of tombstones.
const (
	NoTombstone       Tombstone = iota // the contact was merged into another, or has expired
	ExpiringTombstone                  // for storage.WatermarkLife
	LastingTombstone                   // for ever
)

// TombstoneKey returns the hash by which the tombstone of a contact is found. Images hold it under a HashKey, and the ledgers of
// backups under their salt, so the way to compute it must never change.
func TombstoneKey(id []byte) uint64 { return xxh3.HashSeed(id, 0x746f6d62) }

// Tombstones leaves lasting tombstones of contacts whose ids are not known. It repeats erasures in a restored backup.
type Tombstones struct {
	Keys  []uint64 // TombstoneKey of each id
	Times []int64  // of the erasures, ms
}

// KeepOrder has the shard note from now on when each attribute of each contact is written, unless it does already.
type KeepOrder struct {
	Stamp int64 // ms: the time of writing
}

func (*Tombstones) part() {}
func (*KeepOrder) part()  {}

// NeedsOrder says whether a part is unknown to the programs from before there were messages and tombstones.
func NeedsOrder(p Part) bool {
	switch p := p.(type) {
	case *Tombstones, *KeepOrder, *SetHashKey:
		return true
	case *Delete:
		return p.Tombstone != NoTombstone
	}
	m := MessagesOf(p)
	return m != nil && m.Any()
}

func (m *Messages) pick(mem *Memory, rows []uint32) Messages {
	picked := Messages{
		Times: pickSlice(mem, m.Times, rows), Earliest: pickSlice(mem, m.Earliest, rows), IDs: pickSlice(mem, m.IDs, rows),
		Positions: pickSlice(mem, m.Positions, rows), Resent: m.Resent, MayRepeat: m.MayRepeat, Groups: m.Groups.pick(mem, rows), Nested: m.Nested,
		AreVersions: m.AreVersions, VersionAttr: m.VersionAttr, FormerAddresses: m.FormerAddresses,
	}
	if m.Nulls.Len() > 0 {
		picked.Nulls = pickStrings(mem, &m.Nulls, rows)
	}
	return picked
}

func (m *Messages) size() int {
	size := 8*(len(m.Times)+len(m.Earliest)+len(m.IDs)+len(m.Positions)) + m.Groups.size() + 4*m.Nulls.Len() + len(m.Nulls.Bytes) + 8*len(m.Nested)
	if m.FormerAddresses != nil {
		size += len(EncodeFormerAddresses(m.FormerAddresses))
	}
	return size
}

func (m *Messages) check(rows int) error {
	if m.Times != nil && len(m.Times) != rows || m.Earliest != nil && len(m.Earliest) != rows || m.IDs != nil && len(m.IDs) != rows {
		return fmt.Errorf("%d times, %d earliest times and %d ids of messages for %d rows", len(m.Times), len(m.Earliest), len(m.IDs), rows)
	}
	if m.Positions != nil && len(m.Positions) != rows {
		return fmt.Errorf("%d positions of messages for %d rows", len(m.Positions), rows)
	}
	if m.Nulls.Len() != 0 && m.Nulls.Len() != rows {
		return fmt.Errorf("the nulls of %d messages for %d rows", m.Nulls.Len(), rows)
	}
	if err := m.Nulls.check(MaxNulls * nullBytes); err != nil {
		return err
	}
	return m.Groups.check(rows)
}

// repeatableIDs takes the place of the flag for IDs if the messages MayRepeat. It needs data format 16.
const repeatableIDs = 2

// The bits of the byte that follows the ids.
const (
	resentFlag   = 1 << iota
	groupsFlag   // needs data format 17
	nullsFlag    // needs data format 19
	nestedFlag   // needs data format 19
	versionsFlag // needs data format 19
	formerFlag   // needs data format 19
	messageFlagsEnd
)

// messages writes what stands before a part whose rows come from messages.
func (e *encoder) messages(m *Messages, rows int) {
	e.positions(m.Positions)
	e.byte(kindMessages)
	e.uint(uint64(rows))
	e.optionalInts(m.Times)
	e.optionalInts(m.Earliest)
	if m.IDs != nil && m.MayRepeat {
		e.byte(repeatableIDs)
	} else {
		e.bool(m.IDs != nil)
	}
	e.hashes(m.IDs)
	var flags byte
	if m.Resent {
		flags = resentFlag
	}
	if m.Groups != nil {
		flags |= groupsFlag
	}
	if m.Nulls.Len() > 0 {
		flags |= nullsFlag
	}
	if m.Nested != nil {
		flags |= nestedFlag
	}
	if m.AreVersions {
		flags |= versionsFlag
	}
	if m.FormerAddresses != nil {
		flags |= formerFlag
	}
	e.byte(flags)
	if m.AreVersions {
		e.uint(uint64(m.VersionAttr))
	}
	if m.Groups != nil {
		e.groups(m.Groups)
	}
	if m.Nulls.Len() > 0 {
		e.strings(&m.Nulls)
	}
	if m.Nested != nil {
		e.uint(uint64(len(m.Nested)))
		for _, n := range m.Nested {
			e.uint(uint64(n.Attr))
			e.uint(uint64(n.ObjectBytes))
		}
	}
	if m.FormerAddresses != nil {
		var text Strings
		text.Append(EncodeFormerAddresses(m.FormerAddresses))
		e.strings(&text)
	}
}

// optionalInts writes an array that may be nil. The reader knows how long it is otherwise.
func (e *encoder) optionalInts(v []int64) {
	e.bool(v != nil)
	e.ints(v)
}

// partOfMessages reads the messages, and the part that follows them.
func (d *decoder) partOfMessages() Part {
	rows := d.count(MaxRows, "rows")
	var m Messages
	m.Times = d.optionalInts(rows)
	m.Earliest = d.optionalInts(rows)
	ids := d.byteBelow(repeatableIDs+1, "kind of ids")
	if ids != 0 {
		m.IDs = d.hashes(rows)
		m.MayRepeat = ids == repeatableIDs && rows > 0
	}
	flags := d.byteBelow(messageFlagsEnd, "flags of messages")
	m.Resent = flags&resentFlag != 0
	m.AreVersions = flags&versionsFlag != 0
	if m.AreVersions {
		m.VersionAttr = d.uint32()
	}
	if flags&groupsFlag != 0 {
		m.Groups = d.groups(rows)
	}
	if flags&nullsFlag != 0 {
		m.Nulls = d.strings(rows)
	}
	if flags&nestedFlag != 0 {
		for n := d.count(MaxNested, "nested attributes"); n > 0 && d.take(8); n-- {
			m.Nested = append(m.Nested, NestedAttr{d.uint32(), d.uint32()})
		}
	}
	if flags&formerFlag != 0 {
		if text := d.strings(1); text.Len() == 1 {
			m.FormerAddresses = DecodeFormerAddresses(text.At(0))
		}
		if m.FormerAddresses == nil {
			d.fail("the former addresses are no JSON")
		}
	}
	if len(d.b) > 0 && (d.b[0] == kindMessages || d.b[0] == kindPositions) { // or a few bytes could nest without end
		d.fail("messages follow messages")
	}
	p := d.part()
	if of := MessagesOf(p); of != nil {
		*of = m
	} else {
		d.fail("a %T has no messages", p)
	}
	return p
}

func (d *decoder) optionalInts(n int) []int64 {
	if !d.bool() {
		return nil
	}
	return d.ints(n)
}

func (e *encoder) delete(p *Delete) {
	switch {
	case p.Tombstone != NoTombstone:
		e.positions(p.Positions)
		e.byte(kindDeleteWithTombstone)
		e.byte(byte(p.Tombstone))
		e.uint(p.IfHash)
		e.int(p.Stamp)
		e.strings(&p.IDs)
		e.optionalInts(p.Times)
		e.uint(uint64(len(p.MergedIDs)))
		e.hashes(p.MergedIDs)
	case p.IfHash != 0:
		e.byte(kindDeleteIf)
		e.uint(p.IfHash)
		e.strings(&p.IDs)
	default:
		e.byte(kindDelete)
		e.strings(&p.IDs)
	}
}

func (d *decoder) deleteWithTombstone() *Delete {
	p := &Delete{Tombstone: Tombstone(d.byteBelow(byte(LastingTombstone)+1, "kind of tombstone"))}
	if p.Tombstone == NoTombstone {
		d.fail("no tombstone where there is one")
	}
	p.IfHash = d.uint()
	p.Stamp = d.int()
	p.IDs = d.strings(MaxRows)
	p.Times = d.optionalInts(p.IDs.Len())
	if n := d.count(MaxRows, "ids of messages"); n > 0 {
		p.MergedIDs = d.hashes(n)
	}
	return p
}

func (e *encoder) tombstones(t *Tombstones) {
	e.byte(kindTombstones)
	e.uint(uint64(len(t.Keys)))
	e.hashes(t.Keys)
	e.ints(t.Times)
}

func (d *decoder) tombstones() *Tombstones {
	n := d.count(MaxRows, "tombstones")
	return &Tombstones{Keys: d.hashes(n), Times: d.ints(n)}
}
