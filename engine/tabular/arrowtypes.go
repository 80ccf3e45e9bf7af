package tabular

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"math"
	"math/bits"
	"strconv"
	"time"
	"unicode/utf8"
	"unsafe"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/ipc"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/engine/tabular/guard"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/schema"
)

// describe sets the type of a column and how its cells are read.
func (c *arrowColumn) describe(f arrow.Field) {
	key, _ := f.Metadata.GetValue(typeKey)
	kind := func(k schema.Kind, read cellReader) { c.col.Type.Kind, c.read = k, read }
	if scale, ok := c.scales[guard.Path(c.path)]; ok && f.Type.ID() != arrow.DICTIONARY {
		c.decimal(scale, shortDecimalAt)
		return
	}
	switch t := f.Type.(type) {
	case *arrow.BooleanType:
		kind(schema.KindBool, readBool)
	case *arrow.Int8Type, *arrow.Int16Type, *arrow.Int32Type, *arrow.Int64Type, *arrow.Uint8Type, *arrow.Uint16Type, *arrow.Uint32Type:
		kind(schema.KindInt, readInt)
	case *arrow.Uint64Type:
		kind(schema.KindInt, readUint64)
		if key == schema.KindKey.String() {
			kind(schema.KindKey, readKey)
		}
	case *arrow.Float16Type, *arrow.Float32Type, *arrow.Float64Type:
		kind(schema.KindFloat, readFloat)
	case *arrow.Decimal128Type:
		c.decimal(t.Scale, decimal128At)
	case *arrow.Decimal256Type:
		c.decimal(t.Scale, decimal256At)
	case *arrow.StringType, *arrow.LargeStringType, *arrow.StringViewType, *arrow.BinaryType, *arrow.LargeBinaryType, *arrow.BinaryViewType:
		kind(schema.KindText, readText)
		if key == numeralType {
			c.numerals(f)
		}
	case *arrow.FixedSizeBinaryType:
		kind(schema.KindText, readText)
		if name, _ := f.Metadata.GetValue(ipc.ExtensionTypeKeyName); name == "arrow.uuid" && t.ByteWidth == uuidBytes {
			c.read = readUUID
		}
	case *arrow.Time32Type:
		kind(schema.KindText, readClock(t.Unit))
	case *arrow.Time64Type:
		kind(schema.KindText, readClock(t.Unit))
	case *arrow.Date32Type, *arrow.Date64Type:
		kind(schema.KindDate, readDay)
	case *arrow.TimestampType:
		kind(schema.KindTimestamp, readInstant(t.Unit))
		c.col.Local = t.TimeZone == ""
	case *arrow.DurationType:
		kind(schema.KindDuration, readDuration(t.Unit))
	case *arrow.DictionaryType:
		c.dictionary(t)
	case *arrow.RunEndEncodedType:
		c.runs(t)
	case *arrow.ListType, *arrow.LargeListType, *arrow.ListViewType, *arrow.LargeListViewType, *arrow.FixedSizeListType:
		c.list(t.(arrow.ListLikeType))
	case *arrow.NullType: // the type says nothing, and no cell of it does
		c.read = readNull
	default:
		c.unsupported(whatOf(f.Type))
	}
}

// whatOf names, in the plural, the values of a type that no column of ours holds.
func whatOf(t arrow.DataType) string {
	switch t := t.(type) {
	case *arrow.MapType:
		return "maps"
	case *arrow.StructType:
		return "structs"
	case *arrow.MonthIntervalType, *arrow.DayTimeIntervalType, *arrow.MonthDayNanoIntervalType:
		return "intervals of the calendar"
	case arrow.UnionType:
		return "values of several types"
	case arrow.ListLikeType:
		if _, ok := t.Elem().(arrow.ListLikeType); ok && t.Elem().ID() != arrow.MAP {
			return "lists of lists"
		}
		return "lists of " + whatOf(t.Elem())
	}
	return "values of the type " + t.Name()
}

// unsupported marks a column whose values cannot be read, and says what they are.
func (c *arrowColumn) unsupported(what string) {
	c.col.Type = schema.Type{}
	c.col.Unsupported = what
	c.read = readNull
}

func readNull(c *Column, row int, _ arrow.Array, _ int) string {
	c.null(row)
	return ""
}

// decimal reads decimals; at returns the whole number of an array's cell, and false if it has more than 128 bits.
func (c *arrowColumn) decimal(scale int32, at func(a arrow.Array, i int) (exact.Int128, bool)) {
	if scale < 0 || scale > exact.MaxScale {
		c.unsupported(fmt.Sprintf("decimals of scale %d", scale))
		return
	}
	keep := uint8(min(scale, schema.MaxScale))
	c.col.Type = schema.Type{Kind: schema.KindDecimal, Scale: keep}
	c.read = func(col *Column, row int, a arrow.Array, i int) string {
		v, ok := at(a, i)
		if !ok {
			return wideDecimal
		}
		return addDecimal(col, row, exact.Decimal(v, uint8(scale)))
	}
}

// wideDecimal is why a decimal of more than 128 bits does not fit a column.
const wideDecimal = "the decimal has more than 128 bits"

func decimal128At(a arrow.Array, i int) (exact.Int128, bool) {
	v := a.(*array.Decimal128).Value(i)
	return exact.Int128{Hi: v.HighBits(), Lo: v.LowBits()}, true
}

// shortDecimalAt is for decimals of 32 and 64 bits, which the decoder takes for integers.
func shortDecimalAt(a arrow.Array, i int) (exact.Int128, bool) {
	switch a := a.(type) {
	case *array.Int32:
		return exact.Int(int64(a.Value(i))), true
	case *array.Uint32:
		return exact.Int(int64(int32(a.Value(i)))), true
	case *array.Int64:
		return exact.Int(a.Value(i)), true
	case *array.Uint64:
		return exact.Int(int64(a.Value(i))), true
	}
	return exact.Int128{}, false
}

func decimal256At(a arrow.Array, i int) (exact.Int128, bool) {
	return exact.FromBig(a.(*array.Decimal256).Value(i).BigInt())
}

// decimalCell returns the cell of a number in a column of a DECIMAL, or why it does not fit.
func decimalCell(x exact.Number, t schema.Type) (cell int64, reason string) {
	cell, ok := x.Fits(t.Scale)
	if !ok {
		return 0, fmt.Sprintf("%s does not fit %s", x, t)
	}
	return cell, ""
}

// dictionary reads the values that the indices stand for.
func (c *arrowColumn) dictionary(t *arrow.DictionaryType) {
	c.describe(arrow.Field{Type: t.ValueType})
	read := c.read
	c.read = func(col *Column, row int, a arrow.Array, i int) string {
		d := a.(*array.Dictionary)
		values, at := d.Dictionary(), d.GetValueIndex(i)
		if values.IsNull(at) {
			col.null(row)
			return ""
		}
		return read(col, row, values, at)
	}
}

// runs decodes a run-end encoded column.
func (c *arrowColumn) runs(t *arrow.RunEndEncodedType) {
	values := arrowColumn{path: append(c.path[:len(c.path):len(c.path)], 1), scales: c.scales, col: c.col}
	values.describe(arrow.Field{Type: t.Encoded()})
	c.col = values.col
	read := values.read
	c.read = func(col *Column, row int, a arrow.Array, i int) string {
		r := a.(*array.RunEndEncoded)
		values, at := r.Values(), r.GetPhysicalIndex(i)
		if values.IsNull(at) {
			col.null(row)
			return ""
		}
		return read(col, row, values, at)
	}
}

// list reads a list as a SET of texts, and skips null elements.
func (c *arrowColumn) list(t arrow.ListLikeType) {
	elem := arrowColumn{path: append(c.path[:len(c.path):len(c.path)], 0), scales: c.scales}
	elem.describe(t.ElemField())
	if elem.col.Unsupported != "" || elem.col.Type.Kind == schema.KindSet {
		c.unsupported(whatOf(t))
		return
	}
	c.col.Type.Kind = schema.KindSet
	one, narrow := elem.col, t.Elem().ID() == arrow.FLOAT16 || t.Elem().ID() == arrow.FLOAT32
	c.read = func(col *Column, row int, a arrow.Array, i int) string {
		l := a.(array.ListLike)
		from, to := l.ValueOffsets(i)
		if to-from > schema.MaxSetValues {
			return fmt.Sprintf("the set has %d values; the most is %d", to-from, schema.MaxSetValues)
		}
		had := uint32(col.Texts.Len())
		col.uncounted += cellBytes * int(to-from)
		for values := l.ListValues(); from < to; from++ {
			if values.IsNull(int(from)) {
				continue
			}
			one.reset()
			reason := elem.read(&one, 0, values, int(from))
			if reason == "" && !one.Null(0) {
				reason = col.element(&one, narrow)
			}
			if reason != "" {
				col.cutTexts(had)
				return reason
			}
		}
		col.mark(row, true)
		col.endSet()
		return ""
	}
}

// element adds the first cell of a column, which is not null, as an element of a SET: the text that a CSV would have of
// it. narrow says that a FLOAT was stored in at most 32 bits: it is the shortest number that these stand for.
func (c *Column) element(of *Column, narrow bool) (reason string) {
	if of.Type.Kind == schema.KindText {
		return addSetText(c, of.Texts.At(0))
	}
	if of.hasOwn(0) {
		return addSetText(c, scalar.AppendText(nil, of.own[0].value()))
	}
	if narrow {
		return addSetText(c, strconv.AppendFloat(nil, of.Floats[0], 'f', -1, 32))
	}
	text := scalar.AppendText(nil, schema.Value{Kind: of.Type.Kind, Scale: of.Type.Scale, I: first(of.Ints), F: first(of.Floats)})
	if of.Local {
		text = bytes.TrimSuffix(text, []byte("Z"))
	}
	return addSetText(c, text)
}

// first returns the first of some numbers, 0 if there are none.
func first[T int64 | float64](s []T) T {
	if len(s) == 0 {
		return 0
	}
	return s[0]
}

// addSetText adds a text to the elements of a SET.
func addSetText(c *Column, text []byte) (reason string) {
	c.uncounted += len(text)
	reason = checkText(text, schema.MaxSetValueBytes)
	if reason == "" {
		c.Texts.Append(text)
	}
	return reason
}

// bytesAt returns the bytes of a cell of texts or bytes, which is not null. They are the array's own: a text may be too long to copy.
func bytesAt(a arrow.Array, i int) []byte {
	switch a := a.(type) {
	case *array.String:
		return bytesOf(a.Value(i))
	case *array.LargeString:
		return bytesOf(a.Value(i))
	case *array.StringView:
		return bytesOf(a.Value(i))
	case interface{ Value(int) []byte }: // Binary, LargeBinary, BinaryView, FixedSizeBinary
		return a.Value(i)
	}
	return nil
}

func bytesOf(s string) []byte { return unsafe.Slice(unsafe.StringData(s), len(s)) }

// checkText says why bytes are not a text.
func checkText(text []byte, limit int) string {
	if len(text) > limit {
		return fmt.Sprintf("the value has %d bytes; the longest is %d", len(text), limit)
	}
	if !utf8.Valid(text) {
		return "the value is not UTF-8"
	}
	return ""
}

func readText(c *Column, row int, a arrow.Array, i int) string {
	text := bytesAt(a, i)
	c.uncounted += min(len(text), schema.MaxTextBytes)
	if reason := checkText(text, schema.MaxTextBytes); reason != "" {
		return reason
	}
	c.text(row, text)
	return ""
}

// uuidBytes is the length of a UUID that is stored as bytes.
const uuidBytes = 16

func readUUID(c *Column, row int, a arrow.Array, i int) string {
	return addUUID(c, row, bytesAt(a, i))
}

// addUUID adds the bytes of a UUID as the text that everybody writes: 8-4-4-4-12 hexadecimal digits.
func addUUID(c *Column, row int, id []byte) string {
	if len(id) != uuidBytes {
		return "a UUID has 16 bytes"
	}
	var text [36]byte
	hex.Encode(text[:], id[:4])
	for at, part := 8, 4; part < 10; at, part = at+5, part+2 {
		text[at] = '-'
		hex.Encode(text[at+1:], id[part:part+2])
	}
	text[23] = '-'
	hex.Encode(text[24:], id[10:])
	c.text(row, text[:])
	return ""
}

func readClock(unit arrow.TimeUnit) cellReader {
	return func(c *Column, row int, a arrow.Array, i int) string {
		if a, ok := a.(*array.Time32); ok {
			return addClock(c, row, int64(a.Value(i)), unit)
		}
		return addClock(c, row, int64(a.(*array.Time64).Value(i)), unit)
	}
}

// addClock adds a time of day, which no type but TEXT holds, as 15:04:05 with the fraction that it has.
func addClock(c *Column, row int, v int64, unit arrow.TimeUnit) string {
	second := int64(time.Second / unit.Multiplier())
	if v < 0 || v/second > 24*60*60 {
		return "the time of day is out of range"
	}
	text := time.Unix(v/second, v%second*int64(unit.Multiplier())).UTC().Format("15:04:05.999999999")
	c.text(row, []byte(text))
	return ""
}

func readBool(c *Column, row int, a arrow.Array, i int) string {
	v := int64(0)
	if a.(*array.Boolean).Value(i) {
		v = 1
	}
	c.int(row, v)
	return ""
}

func readInt(c *Column, row int, a arrow.Array, i int) string {
	switch a := a.(type) {
	case *array.Int8:
		c.int(row, int64(a.Value(i)))
	case *array.Int16:
		c.int(row, int64(a.Value(i)))
	case *array.Int32:
		c.int(row, int64(a.Value(i)))
	case *array.Int64:
		c.int(row, a.Value(i))
	case *array.Uint8:
		c.int(row, int64(a.Value(i)))
	case *array.Uint16:
		c.int(row, int64(a.Value(i)))
	case *array.Uint32:
		c.int(row, int64(a.Value(i)))
	}
	return ""
}

func readUint64(c *Column, row int, a arrow.Array, i int) string {
	v := a.(*array.Uint64).Value(i)
	if v > 1<<63-1 {
		return fmt.Sprintf("%d is too large for INT", v)
	}
	c.int(row, int64(v))
	return ""
}

func readKey(c *Column, row int, a arrow.Array, i int) string {
	c.int(row, int64(a.(*array.Uint64).Value(i)))
	return ""
}

func readFloat(c *Column, row int, a arrow.Array, i int) string {
	switch a := a.(type) {
	case *array.Float16:
		c.float(row, half(a.Value(i).Uint16()))
	case *array.Float32:
		c.float(row, scalar.FromFloat32(a.Value(i)))
	case *array.Float64:
		c.float(row, a.Value(i))
	}
	return ""
}

// half decodes a 16-bit float. The library's own conversion flushes subnormal numbers to zero.
func half(bits uint16) float64 {
	sign, exponent, fraction := 1-2*int(bits>>15), int(bits>>10&0x1f), float64(bits&0x3ff)
	switch exponent {
	case 0:
		return float64(sign) * math.Ldexp(fraction, -24)
	case 0x1f:
		if fraction != 0 {
			return math.NaN()
		}
		return math.Inf(sign)
	}
	return float64(sign) * math.Ldexp(1024+fraction, exponent-25)
}

func readDay(c *Column, row int, a arrow.Array, i int) string {
	if a, ok := a.(*array.Date32); ok {
		c.int(row, int64(a.Value(i)))
		return ""
	}
	c.int(row, calendar.FloorDiv(int64(a.(*array.Date64).Value(i)), calendar.Day))
	return ""
}

// millis returns a time in a unit as ms; what is less than a millisecond is cut off.
func millis(v int64, unit arrow.TimeUnit) (int64, bool) {
	switch unit {
	case arrow.Second:
		hi, lo := bits.Mul64(uint64(max(v, -v)), 1000)
		return v * 1000, hi == 0 && lo < 1<<63
	case arrow.Microsecond:
		return calendar.FloorDiv(v, 1000), true
	case arrow.Nanosecond:
		return calendar.FloorDiv(v, 1_000_000), true
	}
	return v, true
}

func readInstant(unit arrow.TimeUnit) cellReader {
	return func(c *Column, row int, a arrow.Array, i int) string {
		return addTime(c, row, int64(a.(*array.Timestamp).Value(i)), unit)
	}
}

func readDuration(unit arrow.TimeUnit) cellReader {
	return func(c *Column, row int, a arrow.Array, i int) string {
		return addTime(c, row, int64(a.(*array.Duration).Value(i)), unit)
	}
}

func addTime(c *Column, row int, v int64, unit arrow.TimeUnit) string {
	ms, why := timeCell(v, unit)
	if why == "" {
		c.int(row, ms)
	}
	return why
}

// timeCell returns the ms of a time, or why it does not fit a column.
func timeCell(v int64, unit arrow.TimeUnit) (ms int64, reason string) {
	ms, ok := millis(v, unit)
	if !ok || ms > calendar.MaxMS || ms < -calendar.MaxMS {
		return 0, "the time is out of range"
	}
	return ms, ""
}
