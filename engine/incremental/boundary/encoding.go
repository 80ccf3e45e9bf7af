package boundary

import (
	"fmt"
	"math"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
)

// version is the first byte of an encoded set.
const version = 1

// Encode returns the bytes that Decode reads, which are not to be changed. Equal boundaries have equal bytes.
func (s *Set) Encode() []byte { return s.encoded }

func encode(all []boundary) []byte {
	var e section.Encoder
	e.Byte(version)
	e.Uint(uint64(len(all)))
	for i := range all {
		all[i].write(&e)
	}
	return e.B
}

// Decode reads what Find returned. The set does not share memory with it.
func Decode(encoded []byte) (*Set, error) {
	d := section.NewDecoder(encoded)
	if v := d.Byte(); v != version {
		d.Fail("version %d is not known", v)
	}
	s := &Set{boundaries: make([]boundary, d.Count(schema.MaxRelatives)), encoded: slices.Clone(encoded)}
	room := MaxValues
	for i := range s.boundaries {
		b, rest := &s.boundaries[i], d.Rest()
		b.read(d, room)
		b.hash = xxh3.Hash(rest[:len(rest)-d.Left()])
		room -= len(b.listed)
	}
	if err := d.End(); err != nil {
		return nil, fmt.Errorf("the boundaries of a live segment cannot be read: %w", err)
	}
	return s, nil
}

func (b *boundary) write(e *section.Encoder) {
	e.B = append(e.B, byte(b.kind), b.fn, byte(b.typ.Kind), b.typ.Scale)
	e.Bool(b.typ.Quotient)
	switch b.kind {
	case top, ntile:
		e.Bool(b.empty)
		e.Uint(uint64(len(b.cuts)))
		for _, c := range b.cuts {
			c.value.write(e)
			e.Bytes([]byte(c.id))
		}
	case overall:
		b.value.write(e)
		e.Int(b.instant)
	case same, history:
		e.Uint(uint64(len(b.counts)))
		from := 0
		for _, c := range b.counts {
			e.Uint(uint64(c.contacts))
			e.Uint(uint64(c.end - from))
			for ; from < c.end; from++ {
				writePlain(e, b.listed[from])
			}
		}
	}
}

func (b *boundary) read(d *section.Decoder, maxValues int) {
	b.kind, b.fn = kind(d.Byte()), d.Byte()
	b.typ.Kind, b.typ.Scale, b.typ.Quotient = schema.Kind(d.Byte()), d.Byte(), d.Bool()
	switch b.kind {
	case top, ntile:
		b.empty = d.Bool()
		for range d.Count(MaxTiles) {
			b.cuts = append(b.cuts, cut{readValue(d), string(d.Bytes(schema.MaxIDBytes))})
		}
	case overall:
		b.value, b.instant = readValue(d), d.Int()
	case same, history:
		for range d.Count(min(maxValues, d.Left())) {
			contacts, n := d.Uint32(), d.Count(min(maxValues-len(b.listed), d.Left()))
			b.listed = slices.Grow(b.listed, n)
			for range n {
				b.listed = append(b.listed, readPlain(d, b.typ.Type))
			}
			b.counts = append(b.counts, count{contacts, len(b.listed)})
		}
	default:
		d.Fail("kind %d is not known", b.kind)
	}
}

func (v value) write(e *section.Encoder) {
	e.B = append(e.B, byte(v.Kind), v.Scale)
	writePlain(e, v.Value)
	if e.Bool(v.wide); v.wide {
		for _, n := range []exact.Int128{v.num, v.den} {
			e.Int(n.Hi)
			e.Uint(n.Lo)
		}
	}
}

func readValue(d *section.Decoder) value {
	v := value{Value: readPlain(d, schema.Type{Kind: schema.Kind(d.Byte()), Scale: d.Byte()})}
	if v.wide = d.Bool(); v.wide {
		v.num = exact.Int128{Hi: d.Int(), Lo: d.Uint()}
		v.den = exact.Int128{Hi: d.Int(), Lo: d.Uint()}
	}
	return v
}

// writePlain writes a value without its type.
func writePlain(e *section.Encoder, v schema.Value) {
	switch v.Kind {
	case schema.KindText:
		e.Bytes([]byte(v.S))
	case schema.KindFloat:
		e.Fixed64(math.Float64bits(v.F))
	default:
		e.Int(v.I)
	}
}

func readPlain(d *section.Decoder, t schema.Type) schema.Value {
	v := schema.Value{Kind: t.Kind, Scale: t.Scale}
	switch t.Kind {
	case schema.KindText:
		v.S = string(d.Bytes(MaxBytes))
	case schema.KindFloat:
		v.F = math.Float64frombits(d.Fixed64())
	default:
		v.I = d.Int()
	}
	return v
}
