package tabular

import (
	"encoding/binary"
	"fmt"
	"math/big"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/parquet"
	pq "github.com/apache/arrow/go/v17/parquet/schema"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/schema"
)

// describe chooses a leaf's type and how its values become cells.
func (c *parquetColumn) describe(leaf *pq.Column) {
	logical := leaf.LogicalType()
	kind := func(k schema.Kind) { c.col.Type.Kind = k }
	if _, ok := logical.(pq.NullLogicalType); ok { // the file says that all cells are null, and not of what
		c.leaf = -1
		return
	}
	switch t := leaf.PhysicalType(); t {
	case parquet.Types.Boolean:
		kind(schema.KindBool)
		openAs(c, cellWriter[bool]{one: func(col *Column, row int, v bool) string { col.int(row, truth(v)); return "" }})
	case parquet.Types.Int32:
		c.describeInt(logical, 32)
	case parquet.Types.Int64:
		c.describeInt(logical, 64)
	case parquet.Types.Int96:
		kind(schema.KindTimestamp)
		openAs(c, cellWriter[parquet.Int96]{one: addInt96})
	case parquet.Types.Float:
		kind(schema.KindFloat)
		openAs(c, cellWriter[float32]{one: func(col *Column, row int, v float32) string { col.float(row, scalar.FromFloat32(v)); return "" }})
	case parquet.Types.Double:
		kind(schema.KindFloat)
		openAs(c, cellWriter[float64]{one: func(col *Column, row int, v float64) string { col.float(row, v); return "" }})
	case parquet.Types.ByteArray:
		openBytes[parquet.ByteArray](c, logical)
		c.texts = c.col.Type.Kind == schema.KindText
	case parquet.Types.FixedLenByteArray:
		openBytes[parquet.FixedLenByteArray](c, logical)
	default:
		c.unsupported(t.String())
	}
}

// julianEpoch is the Julian day of 1970-01-01.
const julianEpoch = 2_440_588

// addInt96 adds an instant as Impala, Hive and old Sparks write it: the nanoseconds of a day, and the Julian day. The
// library's own conversion overflows outside 1677 to 2262.
func addInt96(c *Column, row int, v parquet.Int96) string {
	ns, day := int64(binary.LittleEndian.Uint64(v[:8])), int64(binary.LittleEndian.Uint32(v[8:]))
	return addTime(c, row, (day-julianEpoch)*calendar.Day+calendar.FloorDiv(ns, 1_000_000), arrow.Millisecond)
}

func truth(b bool) int64 {
	if b {
		return 1
	}
	return 0
}

// describeInt is a leaf of 32 or 64 bits: a number, a decimal, a day, an instant.
func (c *parquetColumn) describeInt(logical pq.LogicalType, width int) {
	var to func(int64) (int64, string) // nil: the number is the cell
	c.col.Type.Kind = schema.KindInt
	switch t := logical.(type) {
	case pq.DateLogicalType, *pq.DateLogicalType:
		c.col.Type.Kind = schema.KindDate
	case *pq.DecimalLogicalType:
		to = c.decimalOf(t)
	case *pq.TimestampLogicalType:
		c.col.Type.Kind, c.col.Local = schema.KindTimestamp, !t.IsAdjustedToUTC()
		unit := unitOf(t.TimeUnit())
		to = func(v int64) (int64, string) { return timeCell(v, unit) }
		if width == 64 {
			openAs(c, cellWriter[int64]{whole[int64](to).one, instantsIn(unit)})
			return
		}
	case *pq.TimeLogicalType:
		c.col.Type.Kind = schema.KindText
		openClock(c, unitOf(t.TimeUnit()), width)
		return
	case *pq.IntLogicalType:
		if !t.IsSigned() {
			to = unsigned(width)
		}
	}
	if width == 32 {
		openAs(c, whole[int32](to))
		return
	}
	openAs(c, whole[int64](to))
}

// openClock is a time of day.
func openClock(c *parquetColumn, unit arrow.TimeUnit, width int) {
	if width == 32 {
		openAs(c, cellWriter[int32]{one: func(col *Column, row int, v int32) string { return addClock(col, row, int64(v), unit) }})
		return
	}
	openAs(c, cellWriter[int64]{one: func(col *Column, row int, v int64) string { return addClock(col, row, v, unit) }})
}

func unsigned(width int) func(int64) (int64, string) {
	return func(v int64) (int64, string) {
		if width == 32 {
			v = int64(uint32(v))
		}
		if v < 0 {
			return 0, fmt.Sprintf("%d is too large for INT", uint64(v))
		}
		return v, ""
	}
}

func unitOf(u pq.TimeUnitType) arrow.TimeUnit {
	switch u {
	case pq.TimeUnitMicros:
		return arrow.Microsecond
	case pq.TimeUnitNanos:
		return arrow.Nanosecond
	}
	return arrow.Millisecond
}

// decimalOf is a decimal stored as an integer.
func (c *parquetColumn) decimalOf(t *pq.DecimalLogicalType) func(int64) (int64, string) {
	scale := c.scale(t)
	if scale == c.col.Type.Scale {
		return nil
	}
	kept := c.col.Type
	return func(v int64) (int64, string) { return decimalCell(exact.Decimal(exact.Int(v), scale), kept) }
}

// scale sets the column's type for a decimal and returns the scale that is stored.
func (c *parquetColumn) scale(t *pq.DecimalLogicalType) uint8 {
	scale := t.Scale()
	if scale < 0 || scale > exact.MaxScale {
		c.unsupported(fmt.Sprintf("decimals of scale %d", scale))
		return 0
	}
	c.col.Type = schema.Type{Kind: schema.KindDecimal, Scale: uint8(min(scale, schema.MaxScale))}
	return uint8(scale)
}

// openBytes is a text, or what else is stored as bytes.
func openBytes[T ~[]byte](c *parquetColumn, logical pq.LogicalType) {
	c.col.Type.Kind = schema.KindText
	switch t := logical.(type) {
	case *pq.DecimalLogicalType:
		openDecimals[T](c, t)
	case pq.UUIDLogicalType:
		openAs(c, cellWriter[T]{one: func(col *Column, row int, v T) string { return addUUID(col, row, v) }})
	case pq.Float16LogicalType:
		c.col.Type.Kind = schema.KindFloat
		openAs(c, cellWriter[T]{one: addHalf[T]})
	case pq.BSONLogicalType:
		c.unsupported("BSON documents")
	case pq.IntervalLogicalType:
		c.unsupported("intervals of the calendar")
	default:
		openAs(c, cellWriter[T]{one: func(col *Column, row int, v T) string { return addText(col, row, v) }, all: addTexts[T]})
	}
}

// addHalf adds a floating point number of 16 bits.
func addHalf[T ~[]byte](c *Column, row int, v T) string {
	if len(v) != 2 {
		return "a number of 16 bits has 2 bytes"
	}
	c.float(row, half(binary.LittleEndian.Uint16(v)))
	return ""
}

// openDecimals is a decimal stored as big-endian bytes.
func openDecimals[T ~[]byte](c *parquetColumn, t *pq.DecimalLogicalType) {
	scale := c.scale(t)
	one := func(col *Column, row int, v T) string {
		n, ok := bigEndian(v)
		if !ok {
			return wideDecimal
		}
		return addDecimal(col, row, exact.Decimal(n, scale))
	}
	all := func(col *Column, row int, vals []T) bool {
		return scale == col.Type.Scale && addDecimals(col, row, vals)
	}
	openAs(c, cellWriter[T]{one, all})
}

// addDecimals adds decimals of the column's scale if all of them fit into 64 bits.
func addDecimals[T ~[]byte](c *Column, row int, vals []T) bool {
	cells := c.Ints
	for _, v := range vals {
		if len(v) == 0 {
			return false
		}
		n := int64(int8(v[0]))
		for _, b := range v[1:] {
			if n>>55 != n>>63 {
				return false
			}
			n = n<<8 | int64(b)
		}
		cells = append(cells, n)
	}
	c.Ints = cells
	c.markAll(row, len(vals))
	return true
}

func addText(c *Column, row int, v []byte) string {
	if reason := checkText(v, schema.MaxTextBytes); reason != "" {
		return reason
	}
	c.text(row, v)
	return ""
}

// bigEndian reads a two's complement integer.
func bigEndian(v []byte) (exact.Int128, bool) {
	if len(v) == 0 || len(v) > 64 {
		return exact.Int128{}, len(v) == 0
	}
	n := new(big.Int).SetBytes(v)
	if v[0]&0x80 != 0 {
		n.Sub(n, new(big.Int).Lsh(big.NewInt(1), uint(8*len(v))))
	}
	return exact.FromBig(n)
}
