package aggregate

import (
	"encoding/binary"
	"errors"
	"math"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Values in group keys and states are encoded as a tag and a payload; the encoding of a value is called its key. Within one
// type, keys are equal exactly if the values are. Numbers that fit 64 bits at the type's scale are stored directly, and
// others in the canonical form of package exact.
const (
	tagNull   = 0
	tagWord   = 1 // 8 bytes: BOOL, INT and DECIMAL at the type's scale, DATE, TIMESTAMP, KEY, DURATION
	tagFloat  = 2 // 8 bytes
	tagNumber = 3 // exact.ReadCanonical
	tagText   = 4 // length, bytes
	tagSet    = 5 // number of texts, each as length, bytes
)

// wordKeyBytes is the length of a key with tagWord or tagFloat.
const wordKeyBytes = 1 + 8

// wordTagOf returns the tag of those values of a type that fit 64 bits.
func wordTagOf(t plan.Type) byte {
	if t.Kind == schema.KindFloat {
		return tagFloat
	}
	return tagWord
}

var errCorruptValue = errors.New("a value of a group is damaged")

// AppendNull appends the key of null.
func AppendNull(dst []byte) []byte { return append(dst, tagNull) }

// AppendWord appends the key of a value that fits 64 bits, an INT or DECIMAL at its type's scale among them.
func AppendWord(dst []byte, v int64) []byte {
	return binary.LittleEndian.AppendUint64(append(dst, tagWord), uint64(v))
}

// AppendFloat appends the key of a FLOAT.
func AppendFloat(dst []byte, f float64) []byte {
	return binary.LittleEndian.AppendUint64(append(dst, tagFloat), math.Float64bits(f+0)) // -0 + 0 is 0
}

// AppendText appends the key of a TEXT.
func AppendText[T string | []byte](dst []byte, s T) []byte {
	return append(binary.AppendUvarint(append(dst, tagText), uint64(len(s))), s...)
}

// AppendValue appends the key of a value of an expression of type t.
func AppendValue(dst []byte, v scalar.Value, t plan.Type) []byte {
	switch {
	case v.Null():
		return AppendNull(dst)
	case v.IsNumber():
		return appendNumber(dst, v.Num, t)
	case v.Kind == schema.KindText:
		return AppendText(dst, v.S)
	case v.Kind == schema.KindSet:
		dst = binary.AppendUvarint(append(dst, tagSet), uint64(len(v.Set)))
		for _, s := range v.Set {
			dst = append(binary.AppendUvarint(dst, uint64(len(s))), s...)
		}
		return dst
	}
	return AppendWord(dst, v.I)
}

// AppendLossless is AppendValue for a value that is stored or sent, and is no key. A key drops digits of an approximate
// quotient (exact.Number.Compared). This keeps them, so that an answer does not depend on whether its value has travelled.
func AppendLossless(dst []byte, v scalar.Value, t plan.Type) []byte {
	if v.IsNumber() && v.Num.IsApproximate() {
		return v.Num.AppendFraction(append(dst, tagNumber))
	}
	return AppendValue(dst, v, t)
}

func appendNumber(dst []byte, x exact.Number, t plan.Type) []byte {
	if t.Kind == schema.KindFloat || x.Float() {
		return AppendFloat(dst, x.Float64())
	}
	x = x.Compared()
	if n, ok := wordOf(x, t); ok {
		return AppendWord(dst, n)
	}
	return x.AppendCanonical(append(dst, tagNumber))
}

// wordOf returns an integer or decimal at the scale of its type, if it is one in 64 bits.
func wordOf(x exact.Number, t plan.Type) (int64, bool) {
	if int(t.Scale) == x.Scale() && !x.Quotient() {
		n, err := x.Unscaled(t.Scale)
		return n, err == nil
	}
	return x.Fits(t.Scale)
}

// AppendQuotient is a faster AppendValue for a quotient whose bytes need not be a key.
func AppendQuotient(dst []byte, from *exact.Fractions, row uint32) []byte {
	return from.AppendRow(append(dst, tagNumber), row)
}

// ReadQuotient is a faster ReadValue, into a row of quotients.
func ReadQuotient(into *exact.Fractions, row int, b []byte, t plan.Type) (isNull bool, err error) {
	if len(b) > 0 && b[0] == tagNumber {
		return false, into.Read(row, b[1:])
	}
	v, _, err := ReadValue(b, t)
	into.Set(row, v.Num)
	return v.Null(), err
}

// ReadValue reads a value that AppendValue has written under the type t, and returns the bytes after it.
func ReadValue(b []byte, t plan.Type) (scalar.Value, []byte, error) {
	if len(b) == 0 {
		return scalar.Value{}, nil, errCorruptValue
	}
	tag := b[0]
	b = b[1:]
	switch tag {
	case tagNull:
		return scalar.Value{}, b, nil
	case tagWord, tagFloat:
		if len(b) < 8 {
			return scalar.Value{}, nil, errCorruptValue
		}
		w := binary.LittleEndian.Uint64(b)
		if tag == tagFloat {
			return scalar.Number(exact.FromFloat(math.Float64frombits(w))), b[8:], nil
		}
		return wordValue(int64(w), t), b[8:], nil
	case tagNumber:
		x, rest, err := exact.ReadCanonical(b)
		return numberValue(x, t), rest, err
	case tagText:
		s, rest, err := readText(b)
		return scalar.Text(s), rest, err
	case tagSet:
		return readSet(b)
	}
	return scalar.Value{}, nil, errCorruptValue
}

// wordValue returns a value of type t that fits 64 bits.
func wordValue(w int64, t plan.Type) scalar.Value {
	if t.Numeric() {
		return numberValue(exact.Decimal(exact.Int(w), t.Scale), t)
	}
	return scalar.Value{Value: schema.Value{Kind: t.Kind, I: w}}
}

// numberValue returns a number with the kind and, if it has them, the decimals of its type.
func numberValue(x exact.Number, t plan.Type) scalar.Value {
	v := scalar.Number(x.Rescale(t.Scale))
	if t.Numeric() {
		v.Kind = t.Kind
	}
	return v
}

// splitValue returns the key of the first value, which is of type t, and the bytes after it.
func splitValue(b []byte, t plan.Type) (first, rest []byte, err error) {
	switch {
	case len(b) > 0 && b[0] == tagNull:
		return b[:1], b[1:], nil
	case len(b) > 8 && (b[0] == tagWord || b[0] == tagFloat):
		return b[:9], b[9:], nil
	case len(b) > 1 && b[0] == tagText && b[1] < 0x80 && len(b) >= 2+int(b[1]):
		return b[:2+int(b[1])], b[2+int(b[1]):], nil
	}
	_, rest, err = ReadValue(b, t)
	return b[:len(b)-len(rest)], rest, err
}

// textOfKey returns the text of a complete key with tagText.
func textOfKey(key []byte) []byte {
	_, used := binary.Uvarint(key[1:])
	return key[1+used:]
}

// wordOfKey returns the word of a complete key with tagWord or tagFloat.
func wordOfKey(key []byte) int64 { return int64(binary.LittleEndian.Uint64(key[1:])) }

func readText(b []byte) (string, []byte, error) {
	n, used := binary.Uvarint(b)
	if used <= 0 || n > uint64(len(b)-used) {
		return "", nil, errCorruptValue
	}
	b = b[used:]
	return string(b[:n]), b[n:], nil
}

func readSet(b []byte) (scalar.Value, []byte, error) {
	n, used := binary.Uvarint(b)
	if used <= 0 || n > uint64(len(b)) {
		return scalar.Value{}, nil, errCorruptValue
	}
	b = b[used:]
	texts := make([]string, n)
	var err error
	for i := range texts {
		texts[i], b, err = readText(b)
		if err != nil {
			return scalar.Value{}, nil, err
		}
	}
	return scalar.Value{Value: schema.Value{Kind: schema.KindSet, Set: texts}}, b, nil
}
