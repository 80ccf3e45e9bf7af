package consentlog

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/musterdb/muster/cluster/internal/channelplan"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
)

// Image is a Log between two commands.
type Image struct {
	definitions []byte
	first       uint64
	changes     []Change
	tombstones  []Tombstone
}

// Image copies the tombstones.
func (l *Log) Image() *Image {
	l.mu.Lock()
	defer l.mu.Unlock()
	return &Image{l.definitions, l.first, l.changes, slices.Collect(maps.Values(l.tombstones))}
}

// Encode returns the bytes that Decode reads.
func (img *Image) Encode() []byte {
	var e section.Encoder
	e.Bytes(img.definitions)
	e.Uint(img.first)
	e.Uint(uint64(len(img.changes)))
	for i := range img.changes {
		c := &img.changes[i]
		e.Fixed64(uint64(c.Person))
		e.Int(c.Time)
		c.Was.encode(&e)
		c.Is.encode(&e)
		e.Uint(uint64(c.Channel))
		e.B = append(e.B, byte(c.Flags), byte(c.Writer), byte(c.Origin))
	}
	slices.SortFunc(img.tombstones, func(a, b Tombstone) int {
		return cmp.Or(cmp.Compare(a.Person, b.Person), cmp.Compare(a.Channel, b.Channel))
	})
	e.Uint(uint64(len(img.tombstones)))
	for _, t := range img.tombstones {
		e.Fixed64(uint64(t.Person))
		e.Uint(uint64(t.Channel))
		t.encode(&e)
		e.Int(t.Time)
	}
	return e.B
}

func (r Reading) encode(e *section.Encoder) {
	e.Fixed64(uint64(r.Address))
	packed := uint64(r.Medium) | uint64(r.OfAttributes)<<2
	for part, answer := range r.OfRows {
		packed |= uint64(answer) << (4 + 2*part)
	}
	e.Uint(packed)
}

func decodeReading(d *section.Decoder) Reading {
	address, packed := int64(d.Fixed64()), d.Uint()
	r := Reading{Address: address, Medium: scalar.Medium(packed & 3), OfAttributes: channelplan.Answer(packed >> 2 & 3)}
	for part := range r.OfRows {
		r.OfRows[part] = channelplan.Answer(packed >> (4 + 2*part) & 3)
	}
	return r
}

// Decode returns the log of an image.
func Decode(encoded []byte) (*Log, error) {
	d := section.NewDecoder(encoded)
	l := &Log{definitions: slices.Clone(d.Bytes(math.MaxInt32)), first: d.Uint(), tombstones: map[tombstoneKey]Tombstone{}}
	for n := d.Count(d.Left()); n > 0 && d.Err() == nil; n-- {
		l.changes = append(l.changes, Change{
			Person: int64(d.Fixed64()), Time: d.Int(), Was: decodeReading(d), Is: decodeReading(d), Channel: schema.TableID(d.Uint32()),
			Flags: Flags(d.Byte()), Writer: change.Writer(d.Byte()), Origin: transition.Origin(d.Byte()),
		})
	}
	for n := d.Count(d.Left()); n > 0 && d.Err() == nil; n-- {
		t := Tombstone{Person: int64(d.Fixed64()), Channel: schema.TableID(d.Uint32()), Reading: decodeReading(d), Time: d.Int()}
		l.tombstones[tombstoneKey{t.Person, t.Channel}] = t
	}
	return l, d.End()
}
