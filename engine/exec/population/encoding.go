package population

import (
	"math"
	"math/big"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
)

// EncodeOverall encodes the result of eval.Known.Overall, for a node that joins groups and has no shard of its own.
func EncodeOverall(values []*scalar.Value) []byte {
	var e section.Encoder
	for _, v := range values {
		if e.Bool(v != nil); v != nil {
			writeValue(&e, *v)
		}
	}
	return e.B
}

// DecodeOverall reads what EncodeOverall wrote.
func DecodeOverall(encoded []byte) (values []*scalar.Value, _ error) {
	d := section.NewDecoder(encoded)
	for more(d) {
		var v *scalar.Value
		if d.Bool() {
			v = new(readValue(d))
		}
		values = append(values, v)
	}
	return values, d.End()
}

// The forms of a number, which decide how it is calculated with and shown.
const (
	decimalForm = iota
	quotientForm
	floatForm
	approximateForm
)

// writeValue writes a value of a type with an order, which a set is not.
func writeValue(e *section.Encoder, v scalar.Value) {
	e.Byte(byte(v.Kind))
	e.Int(v.I)
	e.Bytes([]byte(v.S))
	switch num, den := v.Num.Fraction(); {
	case v.Num.Float():
		e.Byte(floatForm)
		e.Fixed64(math.Float64bits(v.Num.Float64()))
	case v.Num.IsApproximate():
		e.Byte(approximateForm)
		e.Bytes(v.Num.AppendFraction(nil))
	case v.Num.Quotient():
		e.Byte(quotientForm)
		writeInt128(e, num)
		writeInt128(e, den)
	default:
		e.Byte(decimalForm)
		writeInt128(e, num)
		e.Uint(uint64(v.Num.Scale()))
	}
}

func readValue(d *section.Decoder) (v scalar.Value) {
	v.Kind, v.I, v.S = schema.Kind(d.Byte()), d.Int(), string(d.Bytes(d.Left()))
	switch d.Count(approximateForm) {
	case approximateForm:
		var err error
		if v.Num, _, err = exact.ReadCanonical(d.Bytes(d.Left())); err != nil {
			d.Fail("%v", err)
		}
	case floatForm:
		v.Num = exact.FromFloat(math.Float64frombits(d.Fixed64()))
	case quotientForm:
		var err error
		if v.Num, err = exact.Ratio(readInt128(d), readInt128(d), 0); err != nil {
			d.Fail("%v", err)
		}
	default:
		v.Num = exact.Decimal(readInt128(d), uint8(d.Count(exact.MaxScale)))
	}
	return v
}

func writeInt128(e *section.Encoder, x exact.Int128) {
	e.Int(x.Hi)
	e.Uint(x.Lo)
}

func readInt128(d *section.Decoder) exact.Int128 { return exact.Int128{Hi: d.Int(), Lo: d.Uint()} }

func writeBig(e *section.Encoder, x *big.Int) {
	e.Bytes(x.Bytes())
	e.Bool(x.Sign() < 0)
}

func readBig(d *section.Decoder, x *big.Int) {
	if x.SetBytes(d.Bytes(d.Left())); d.Bool() {
		x.Neg(x)
	}
}
