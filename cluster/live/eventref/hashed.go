package eventref

import (
	"encoding/binary"
	"math"
	"slices"
	"strconv"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
)

// Before version 10 of the cluster a Ref had no serial, but a short hash of each property. Shards make such references until the
// upgrade is complete, and migrate them afterwards. TEST TRIGGER uses one too, since its event need not have fired.

const (
	// maxListed bounds the size of a Ref. The properties beyond so many share one hash, which stands under the id restProp.
	maxListed               = 16
	restProp  schema.PropID = 0
)

// AppendHashed appends the Ref without a serial of an event whose type has some properties.
func (e *Event) AppendHashed(dst []byte, props []schema.Property) []byte {
	out := section.Encoder{B: e.appendHead(dst, 0)}
	add := func(prop schema.PropID, hash uint64) {
		out.Uint(uint64(prop))
		out.B = binary.LittleEndian.AppendUint32(out.B, uint32(hash))
	}
	var known int
	var rest uint64
	for i, v := range e.Values {
		if v.Null() {
			continue
		}
		known++
		if hash := hashOf(v, uint64(props[i].ID)); known <= maxListed {
			add(props[i].ID, hash)
		} else {
			rest += hash
		}
	}
	if known > maxListed {
		add(restProp, rest)
	}
	return out.B
}

func hashOf(v schema.Value, seed uint64) uint64 {
	number := uint64(v.I)
	switch v.Kind {
	case schema.KindText:
		return xxh3.HashStringSeed(v.S, seed)
	case schema.KindSet:
		number = 0
		for _, text := range v.Set {
			number += xxh3.HashString(text)
		}
	case schema.KindFloat:
		number = 0 // also for −0, which a column may not keep apart
		if v.F != 0 {
			number = math.Float64bits(v.F)
		}
	}
	var bytes [8]byte
	binary.LittleEndian.PutUint64(bytes[:], number)
	return xxh3.HashSeed(bytes[:], seed)
}

// HasHashes says whether the Ref was made without a serial.
func (r Ref) HasHashes() bool { return r != "" && (r[0]&flagSerial == 0 || r[0]&flagMigrated != 0) }

// Migrated returns a Ref without a serial with one, which is the same for all triggers. It keeps the hashes, for the case that a merge
// has read the event before it got the serial.
func (r Ref) Migrated(contact string) Ref {
	e, hashes := r.head()
	e.Serial = xxh3.HashStringSeed(string(r), xxh3.HashString(contact)) | 1
	return Ref(e.appendHead(nil, flagSerial|flagMigrated)) + Ref(hashes)
}

// Likeness says how well a stored event fits a Ref with hashes.
type Likeness int

// The degrees, from the worst.
const (
	Unlike    Likeness = iota
	Corrected          // it has the Ref's time and unique id, and other values
	Similar            // it has all values that can still be compared
	Widened            // it is Similar, and has the others too, in wider types
	Equal
)

// Likeness compares the Ref with an event of its contact, whose type may have been altered since.
func (r Ref) Likeness(stored *Event, of *schema.EventType) Likeness {
	was, hashes := r.head()
	_, current := Ref(stored.AppendHashed(nil, of.Props)).head()
	// An id changes only when a property becomes the ID, or stops being that. Otherwise this is another event with the same values.
	mayHaveNewID := of.IDProp != 0 || was.Unique && stored.ID == 0
	switch {
	case was.Time != stored.Time, was.ID != stored.ID && !mayHaveNewID:
		return Unlike
	case was.ID == stored.ID && hashes == current:
		return Equal
	}
	likeness := compareHashes(decodeHashes(hashes), decodeHashes(current), stored, of)
	if likeness == Unlike && was.Unique && was.ID == stored.ID {
		return Corrected
	}
	return likeness
}

func compareHashes(then, now map[schema.PropID]uint32, stored *Event, of *schema.EventType) Likeness {
	likeness := Widened
	altered := false
	for prop, hash := range then {
		// A property that has another type has another id. Any of those of restProp may be gone too.
		if _, exists := of.PropByID(prop); !exists {
			altered = true
			if !slices.ContainsFunc(stored.Values, func(v schema.Value) bool { return hadHash(v, prop, hash) }) {
				likeness = Similar
			}
		} else if current, has := now[prop]; !has || current != hash {
			return Unlike
		}
	}
	if !altered && len(then) != len(now) {
		return Unlike
	}
	return likeness
}

func decodeHashes(encoded string) map[schema.PropID]uint32 {
	d := section.NewDecoder([]byte(encoded))
	all := map[schema.PropID]uint32{}
	for d.Err() == nil && d.Left() > 0 {
		prop := schema.PropID(d.Uint32())
		var hash [4]byte
		copy(hash[:], d.Raw(len(hash)))
		all[prop] = binary.LittleEndian.Uint32(hash[:])
	}
	return all
}

// hadHash says whether a value, as a text or a number of a narrower type, has the hash of a property.
func hadHash(v schema.Value, prop schema.PropID, hash uint32) bool {
	const maxScale = 9
	fits := func(narrow schema.Value) bool { return uint32(hashOf(narrow, uint64(prop))) == hash }
	if len(v.Set) == 1 {
		v = schema.Value{Kind: schema.KindText, S: v.Set[0]}
	}
	number := float64(v.I) / math.Pow10(int(v.Scale))
	switch v.Kind {
	case schema.KindText:
		number, _ = strconv.ParseFloat(v.S, 64)
	case schema.KindFloat:
		number = v.F
	}
	for scale := range maxScale + 1 {
		// Processors differ in what they make of a float that no integer holds.
		unscaled := math.Round(number * math.Pow10(scale))
		if math.Abs(unscaled) < 1<<62 && fits(schema.Value{Kind: schema.KindInt, I: int64(unscaled)}) {
			return true
		}
	}
	return fits(v) || fits(schema.Value{Kind: schema.KindFloat, F: number})
}
