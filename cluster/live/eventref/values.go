package eventref

import (
	"math"

	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
)

// EncodeValues returns some properties of an event, as a ledger keeps them while their mail is attempted. It is never empty.
func EncodeValues(props []schema.Property, values []schema.Value) string {
	var e section.Encoder
	e.Uint(uint64(len(props)))
	for i, p := range props {
		v := values[i]
		e.Bytes([]byte(p.Name))
		e.Byte(byte(v.Kind))
		e.Byte(v.Scale)
		switch v.Kind {
		case schema.KindText:
			e.Bytes([]byte(v.S))
		case schema.KindSet:
			e.Uint(uint64(len(v.Set)))
			for _, text := range v.Set {
				e.Bytes([]byte(text))
			}
		case schema.KindFloat:
			e.Fixed64(math.Float64bits(v.F))
		default:
			e.Int(v.I)
		}
	}
	return string(e.B)
}

// DecodeValues returns what EncodeValues was given, by the names of the properties.
func DecodeValues(encoded string) map[string]schema.Value {
	d := section.NewDecoder([]byte(encoded))
	text := func() string { return string(d.Bytes(d.Left())) }
	values := map[string]schema.Value{}
	for range d.Count(d.Left()) {
		name := text()
		v := schema.Value{Kind: schema.Kind(d.Byte()), Scale: d.Byte()}
		switch v.Kind {
		case schema.KindText:
			v.S = text()
		case schema.KindSet:
			for range d.Count(d.Left()) {
				v.Set = append(v.Set, text())
			}
		case schema.KindFloat:
			v.F = math.Float64frombits(d.Fixed64())
		default:
			v.I = d.Int()
		}
		values[name] = v
	}
	return values
}
