package rowtext

import (
	"math"

	"github.com/apache/arrow/go/v17/arrow/decimal128"

	"github.com/musterdb/muster/engine/internal/digits"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/schema"
)

// appendPlain appends cell i, which is neither null nor TEXT, as text without quotes: the text that reads
// back as the value. A SET is a JSON array.
func (c *column) appendPlain(dst []byte, i int) []byte {
	switch c.kind {
	case schema.KindInt:
		return digits.AppendInt(dst, c.ints[i])
	case schema.KindDecimal:
		return appendDecimal(dst, c.decimals[i], c.scale)
	case schema.KindTimestamp:
		return c.appendTime(dst, c.ints[i])
	case schema.KindDate:
		return appendDate(dst, int64(c.days[i]))
	case schema.KindFloat:
		return exact.AppendFloat(dst, c.floats[i])
	case schema.KindBool:
		return c.appendBool(dst, i)
	case schema.KindKey:
		return scalar.AppendKey(dst, c.keys[i])
	case schema.KindDuration:
		return append(dst, calendar.FormatDuration(c.ints[i])...)
	case schema.KindSet:
		return c.appendSet(dst, i)
	}
	return dst
}

func (c *column) appendBool(dst []byte, i int) []byte {
	i += c.bit
	if c.bits[i>>3]>>(i&7)&1 != 0 {
		return append(dst, "true"...)
	}
	return append(dst, "false"...)
}

func appendDecimal(dst []byte, v decimal128.Num, scale uint8) []byte {
	if low := int64(v.LowBits()); low>>63 == v.HighBits() && int(scale) <= digits.MaxScale {
		if room := dst[len(dst):cap(dst)]; scale == 2 && len(room) >= len(digits.Room{}) {
			return dst[:len(dst)+digits.PutMoney((*digits.Room)(room), low)]
		}
		return digits.AppendDecimal(dst, low, scale)
	}
	return exact.Decimal(exact.Int128{Hi: v.HighBits(), Lo: v.LowBits()}, scale).Append(dst)
}

// appendSet appends a SET as a JSON array.
func (c *column) appendSet(dst []byte, i int) []byte {
	dst = append(dst, '[')
	for j := c.ends[i]; j < c.ends[i+1]; j++ {
		if j > c.ends[i] {
			dst = append(dst, ',')
		}
		dst = appendJSONText(dst, c.elems.at(j))
	}
	return append(dst, ']')
}

// appendJSON appends cell i, which is not null, as a JSON value: numbers with all their digits, a FLOAT that is infinite as
// null, everything else but BOOL and SET as a string.
func (c *column) appendJSON(dst []byte, i int) []byte {
	switch c.kind {
	case schema.KindText:
		return appendJSONText(dst, c.cell(i))
	case schema.KindFloat:
		if f := c.floats[i]; math.IsInf(f, 0) || f != f {
			return append(dst, "null"...)
		}
	case schema.KindDate, schema.KindTimestamp, schema.KindKey, schema.KindDuration:
		dst = c.appendPlain(append(dst, '"'), i)
		return append(dst, '"')
	}
	return c.appendPlain(dst, i)
}

// appendCSV appends cell i, which is not null, as a CSV field: the empty text is "".
func (c *column) appendCSV(dst []byte, i int) []byte {
	switch c.kind {
	case schema.KindText:
		if c.lookalikes[i] {
			return quoted(dst, c.cell(i))
		}
		return appendCSVText(dst, c.cell(i))
	case schema.KindSet:
		var own [256]byte
		return appendCSVText(dst, c.appendSet(own[:0], i))
	}
	return c.appendPlain(dst, i)
}
