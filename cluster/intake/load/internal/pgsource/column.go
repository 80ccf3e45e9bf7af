package pgsource

import (
	"bytes"
	"errors"
	"fmt"
	"math"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/parse"
)

// The OIDs of the types that are not simply read as text.
const (
	boolOID        = 16
	int8OID        = 20
	int2OID        = 21
	int4OID        = 23
	float4OID      = 700
	float8OID      = 701
	paddedOID      = 1042 // char(n)
	dateOID        = 1082
	timestampOID   = 1114
	timestamptzOID = 1184
	numericOID     = 1700
)

const (
	binaryFormat = 1
	valueBytes   = 16     // that a value takes in a record, beside its text
	epochDays    = 10_957 // from 1970 to 2000, from which PostgreSQL counts
	epochMS      = epochDays * 86_400_000
)

// column converts the values of one column. Times and floats travel in the binary format, which no setting of the database changes.
type column struct {
	arrow.Field
	format int16
	add    func(b array.Builder, value []byte) error
}

func newColumn(f pgconn.FieldDescription, isArray bool) *column {
	c := &column{Field: arrow.Field{Name: f.Name, Type: arrow.BinaryTypes.Binary, Nullable: true}, add: addText}
	switch f.DataTypeOID {
	case boolOID:
		c.fixed(arrow.FixedWidthTypes.Boolean, func(b array.Builder, n int64) { b.(*array.BooleanBuilder).Append(n != 0) })
	case int2OID, int4OID, int8OID:
		c.fixed(arrow.PrimitiveTypes.Int64, func(b array.Builder, n int64) { b.(*array.Int64Builder).Append(n) })
	case float4OID:
		c.fixed(arrow.PrimitiveTypes.Float32, func(b array.Builder, n int64) { b.(*array.Float32Builder).Append(math.Float32frombits(uint32(n))) })
	case float8OID:
		c.fixed(arrow.PrimitiveTypes.Float64, func(b array.Builder, n int64) { b.(*array.Float64Builder).Append(math.Float64frombits(uint64(n))) })
	case dateOID: // infinity stays out of range, so the load rejects its row
		c.fixed(arrow.FixedWidthTypes.Date32, func(b array.Builder, n int64) {
			b.(*array.Date32Builder).Append(arrow.Date32(min(n+epochDays, math.MaxInt32)))
		})
	case timestampOID:
		c.fixed(&arrow.TimestampType{Unit: arrow.Millisecond}, addTimestamp)
	case timestamptzOID:
		c.fixed(&arrow.TimestampType{Unit: arrow.Millisecond, TimeZone: "UTC"}, addTimestamp)
	case paddedOID:
		c.add = func(b array.Builder, value []byte) error { return addText(b, bytes.TrimRight(value, " ")) }
	case numericOID:
		c.numeric(f.TypeModifier)
	}
	if isArray {
		c.Type = arrow.ListOf(arrow.BinaryTypes.String)
		c.add = addArray
	}
	return c
}

func (c *column) appendTo(b array.Builder, value []byte) error {
	if value == nil {
		b.AppendNull()
		return nil
	}
	return c.add(b, value)
}

// fixed reads values that are big-endian integers, or the bits of a float.
func (c *column) fixed(t arrow.DataType, add func(array.Builder, int64)) {
	c.Type = t
	c.format = binaryFormat
	c.add = func(b array.Builder, value []byte) error {
		if len(value) == 0 || len(value) > 8 {
			return fmt.Errorf("a value of %d bytes is no %s", len(value), t)
		}
		n := int64(int8(value[0]))
		for _, next := range value[1:] {
			n = n<<8 | int64(next)
		}
		add(b, n)
		return nil
	}
}

func addTimestamp(b array.Builder, micros int64) {
	ms := micros / 1000
	if micros%1000 < 0 {
		ms--
	}
	b.(*array.TimestampBuilder).Append(arrow.Timestamp(ms + epochMS))
}

func addText(b array.Builder, value []byte) error {
	b.(*array.BinaryBuilder).Append(value)
	return nil
}

func addArray(b array.Builder, value []byte) error {
	elements, ok := parse.TextArray(string(value))
	if !ok {
		return errors.New("a SET takes an array of one dimension without nulls; select array_remove(x, NULL), or x::text")
	}
	list := b.(*array.ListBuilder)
	list.Append(true)
	list.ValueBuilder().(*array.StringBuilder).AppendValues(elements, nil)
	return nil
}

// numeric leaves the digits to the reader of the stream, which has the one rule for the scales of decimals.
func (c *column) numeric(modifier int32) {
	const header, scaleMask = 4, 0xffff
	scale := -1
	if modifier >= header {
		scale = int(modifier-header) & scaleMask
	}
	c.Field = tabular.NumeralField(c.Name, scale)
	c.add = func(b array.Builder, value []byte) error {
		if string(value) == "NaN" {
			b.AppendNull()
			return nil
		}
		return addText(b, value)
	}
}
