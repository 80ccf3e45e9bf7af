package pgvalue

import (
	"math"
	"strconv"

	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
)

// An answer has the result of array_agg as a TEXT in PostgreSQL's form, such as {1,NULL,3}, whose column names the type of the array.

// eachElement calls use for the elements of such a text, of which there is at least one.
func eachElement(text string, use func(element []byte, null bool)) {
	for rest := text; len(rest) > 1; { // it begins with { or a comma
		element, null, after, ok := cutElement(rest[1:])
		if !ok {
			return
		}
		use(element, null)
		rest = after
	}
}

// checkElements is CheckRange for the texts of arrays.
func checkElements(arrays *array.String, element OID) (err error) {
	if element != Int2 && element != Int4 && element != Int8 {
		return nil
	}
	bits := 8 * int(element.Type().Size)
	for i := range arrays.Len() {
		eachElement(arrays.Value(i), func(digits []byte, null bool) {
			if _, tooWide := strconv.ParseInt(string(digits), 10, bits); tooWide != nil && !null {
				err = diag.New(diag.Overflow, diag.Span{}, "%s out of range", element.Type().SQLName).WithHint("cast to numeric")
			}
		})
	}
	return err
}

// binaryOfArrayText sends the texts of arrays in the binary form.
func (f Format) binaryOfArrayText(arrays *array.String) Encoder {
	f.Type = f.Type.Type().Element
	if f.Type == Timestamp { // its clock travels as if it were that of UTC
		f.Zone = calendar.UTC
	}
	return func(dst []byte, i int) []byte {
		var count, hasNull uint32
		eachElement(arrays.Value(i), func(_ []byte, null bool) {
			count++
			if null {
				hasNull = 1
			}
		})
		const dimensions, firstIndex = 1, 1
		for _, word := range []uint32{dimensions, hasNull, uint32(f.Type), count, firstIndex} {
			dst = be.AppendUint32(dst, word)
		}
		eachElement(arrays.Value(i), func(element []byte, null bool) {
			dst = AppendFramed(dst, null, func(dst []byte, _ int) []byte { return f.appendBinaryOfText(dst, element) }, 0)
		})
		return dst
	}
}

// appendBinaryOfText appends the binary form of a value that Muster has written as a text, which can therefore be read.
func (f Format) appendBinaryOfText(dst, text []byte) []byte {
	switch {
	case f.Type.isSentAsText():
		return append(dst, text...)
	case f.Type == Numeric:
		return appendBinaryNumeric(dst, text)
	}
	v, _ := f.text(text)
	switch f.Type {
	case Bool:
		return append(dst, byte(v.I))
	case Int2:
		return be.AppendUint16(dst, uint16(v.I))
	case Int4:
		return be.AppendUint32(dst, uint32(v.I))
	case Float4:
		return be.AppendUint32(dst, math.Float32bits(float32(v.F)))
	case Float8:
		return be.AppendUint64(dst, math.Float64bits(v.F))
	case Date:
		return be.AppendUint32(dst, uint32(v.I-epochDay))
	case Timestamp, Timestamptz:
		return be.AppendUint64(dst, uint64((v.I-epochMS)*1000))
	}
	return be.AppendUint64(dst, uint64(v.I))
}
