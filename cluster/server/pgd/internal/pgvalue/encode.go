package pgvalue

import (
	"bytes"
	"encoding/binary"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/tabular/rowtext"
	"github.com/musterdb/muster/query/calendar"
)

var be = binary.BigEndian

// Format is how the values of a column or a parameter travel.
type Format struct {
	Type   OID
	Binary bool
	Zone   *calendar.Zone // in which instants are written, and read if they have none

	ISOIntervals bool // intervals are written as P1DT2H
	// KeepsLongNumbers decodes a numeric that has more digits than a DECIMAL holds as the TEXT of these digits, instead of refusing it.
	KeepsLongNumbers bool
}

// Encoder appends the value of a row, which is not null.
type Encoder func(dst []byte, row int) []byte

// Fits says whether values of an answer can be sent as a type, which the client may have been told before the parameters were known.
func Fits(values arrow.DataType, as OID) bool {
	has := ofArrow(values)
	return has == as || as == Text || values.ID() == arrow.NULL || has == Int8 && as == Numeric || (has == Int8 || has == Numeric) && as == Float8
}

// SendsText says whether values travel in their text form.
func (f Format) SendsText() bool { return !f.Binary || f.Type.isSentAsText() }

// Alphabet returns the bytes of which the text forms of a type consist, none of which is empty. It returns "" if they may have any.
func Alphabet(t arrow.DataType) string {
	switch t.ID() {
	case arrow.BOOL:
		return "tf"
	case arrow.INT64, arrow.DECIMAL128, arrow.DATE32, arrow.TIMESTAMP:
		return "0123456789+-.: "
	}
	return ""
}

// Encoder returns the encoder of an array whose type Fits.
func (f Format) Encoder(values arrow.Array) Encoder {
	text := f.textEncoder(values)
	switch a := values.(type) {
	case *array.Timestamp:
		if f.Type == Timestamp && !f.Binary { // the value is the clock itself
			return textInstants(a, calendar.UTC, false)
		}
	case *array.Float64:
		if f.Type == Float4 {
			return f.reals(a)
		}
		if f.Type == Numeric { // which has no exponent
			text = func(dst []byte, i int) []byte { return strconv.AppendFloat(dst, a.Value(i), 'f', -1, 64) }
		}
	}
	if f.SendsText() {
		return text
	}
	switch a := values.(type) {
	case *array.Boolean:
		return func(dst []byte, i int) []byte { return append(dst, pick[byte](a.Value(i), 1, 0)) }
	case *array.Int32:
		return func(dst []byte, i int) []byte { return be.AppendUint32(dst, uint32(a.Value(i))) }
	case *array.Uint32:
		return func(dst []byte, i int) []byte { return be.AppendUint32(dst, a.Value(i)) }
	case *array.Int64:
		switch f.Type {
		case Int8:
			return func(dst []byte, i int) []byte { return be.AppendUint64(dst, uint64(a.Value(i))) }
		case Int4:
			return func(dst []byte, i int) []byte { return be.AppendUint32(dst, uint32(a.Value(i))) }
		case Int2:
			return func(dst []byte, i int) []byte { return be.AppendUint16(dst, uint16(a.Value(i))) }
		}
	case *array.Float64:
		if f.Type != Numeric {
			return func(dst []byte, i int) []byte { return be.AppendUint64(dst, math.Float64bits(a.Value(i))) }
		}
	case *array.Date32:
		return func(dst []byte, i int) []byte { return be.AppendUint32(dst, uint32(a.Value(i)-epochDay)) }
	case *array.Timestamp:
		return func(dst []byte, i int) []byte { return be.AppendUint64(dst, uint64((int64(a.Value(i))-epochMS)*1000)) }
	case *array.Duration:
		return func(dst []byte, i int) []byte { return appendBinaryInterval(dst, int64(a.Value(i))) }
	case *array.List:
		return f.binaryArray(a)
	case *array.String:
		return f.binaryOfArrayText(a)
	}
	return f.binaryOfDigits(text)
}

// reals sends numbers that 32 bits hold.
func (f Format) reals(numbers *array.Float64) Encoder {
	if !f.Binary {
		return func(dst []byte, i int) []byte { return scalar.AppendSQLReal(dst, numbers.Value(i)) }
	}
	return func(dst []byte, i int) []byte {
		return be.AppendUint32(dst, math.Float32bits(float32(numbers.Value(i))))
	}
}

func pick[T any](first bool, a, b T) T {
	if first {
		return a
	}
	return b
}

// binaryOfDigits sends numbers as numeric or as float8, by way of their text.
func (f Format) binaryOfDigits(text Encoder) Encoder {
	var digits []byte
	return func(dst []byte, i int) []byte {
		if digits = text(digits[:0], i); f.Type == Numeric {
			return appendBinaryNumeric(dst, digits)
		}
		value, _ := strconv.ParseFloat(string(digits), 64) // they are a number of at most 38 digits
		return be.AppendUint64(dst, math.Float64bits(value))
	}
}

func (f Format) textEncoder(values arrow.Array) Encoder {
	switch a := values.(type) {
	case *array.String:
		return func(dst []byte, i int) []byte { return append(dst, a.Value(i)...) }
	case *array.Boolean:
		return func(dst []byte, i int) []byte { return append(dst, pick[byte](a.Value(i), 't', 'f')) }
	case *array.Int64:
		return func(dst []byte, i int) []byte { return rowtext.AppendInt(dst, a.Value(i)) }
	case *array.Uint64: // a KEY
		return func(dst []byte, i int) []byte { return scalar.AppendKey(dst, a.Value(i)) }
	case *array.Float64:
		return func(dst []byte, i int) []byte { return AppendFloat(dst, a.Value(i)) }
	case *array.Decimal128:
		scale := a.DataType().(*arrow.Decimal128Type).Scale
		return func(dst []byte, i int) []byte { return rowtext.AppendDecimal(dst, a.Value(i), uint8(scale)) }
	case *array.Date32:
		return func(dst []byte, i int) []byte { return rowtext.AppendDate(dst, int64(a.Value(i))) }
	case *array.Timestamp:
		return textInstants(a, f.Zone, true)
	case *array.Duration:
		write := pick(f.ISOIntervals, appendISOInterval, appendInterval)
		return func(dst []byte, i int) []byte { return write(dst, int64(a.Value(i))) }
	case *array.List:
		return textArray(a, f.textEncoder(a.ListValues()))
	}
	return func(dst []byte, i int) []byte { return append(dst, values.ValueStr(i)...) }
}

func textInstants(instants *array.Timestamp, zone *calendar.Zone, withOffset bool) Encoder {
	printer := rowtext.NewSQLInstants(zone, withOffset)
	return func(dst []byte, i int) []byte { return printer.Append(dst, int64(instants.Value(i))) }
}

// AppendFramed appends a value behind its length, as rows and arrays have it. The length of null is −1.
func AppendFramed(dst []byte, null bool, encode Encoder, row int) []byte {
	if null {
		return be.AppendUint32(dst, math.MaxUint32)
	}
	begin := len(dst) + 4
	dst = encode(append(dst, 0, 0, 0, 0), row)
	be.PutUint32(dst[begin-4:], uint32(len(dst)-begin))
	return dst
}

func (f Format) binaryArray(lists *array.List) Encoder {
	f.Type = f.Type.Type().Element
	values := lists.ListValues()
	element := f.Encoder(values)
	return func(dst []byte, i int) []byte {
		from, to := lists.ValueOffsets(i)
		dst = be.AppendUint32(dst, pick[uint32](to > from, 1, 0)) // dimensions
		dst = be.AppendUint32(dst, pick[uint32](values.NullN() > 0, 1, 0))
		if dst = be.AppendUint32(dst, uint32(f.Type)); to > from {
			dst = be.AppendUint32(be.AppendUint32(dst, uint32(to-from)), 1) // the length and the first index
		}
		for k := int(from); k < int(to); k++ {
			dst = AppendFramed(dst, values.IsNull(k), element, k)
		}
		return dst
	}
}

// areBareElements says whether an array can have each of some texts without quotes.
func areBareElements(texts *array.String) bool {
	for i := range texts.Len() {
		if text := texts.Value(i); text == "" || len(text) == len("null") && strings.EqualFold(text, "null") {
			return false
		}
	}
	if texts.Len() == 0 || texts.NullN() > 0 {
		return false
	}
	all := texts.ValueBytes()
	return !slices.ContainsFunc([]byte("{},\"\\ \t\n\r\v\f"), func(c byte) bool { return bytes.IndexByte(all, c) >= 0 })
}

func textArray(lists *array.List, element Encoder) Encoder {
	texts, areTexts := lists.ListValues().(*array.String)
	areBare := areTexts && areBareElements(texts)
	var text []byte
	return func(dst []byte, i int) []byte {
		from, to := lists.ValueOffsets(i)
		dst = append(dst, '{')
		for k := int(from); k < int(to); k++ {
			if k > int(from) {
				dst = append(dst, ',')
			}
			if areBare {
				dst = append(dst, texts.Value(k)...)
				continue
			}
			if lists.ListValues().IsNull(k) {
				dst = append(dst, "NULL"...)
				continue
			}
			text = element(text[:0], k)
			dst = scalar.AppendSQLElement(dst, text)
		}
		return append(dst, '}')
	}
}
