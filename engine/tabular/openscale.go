package tabular

import (
	"bytes"
	"fmt"
	"math"
	"strconv"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/storage/schema"
)

// Warehouses declare decimal(38,18) for prices, and PostgreSQL's numeric may declare no scale at all. 64 bits cannot hold 12.5 with 18
// decimals. So a cell that does not fit such a column keeps its own scale, and the survey then types the column by its values.

// maxPlainScale leaves a DECIMAL nine digits before the point.
const maxPlainScale = 9

// numeralType is the value of typeKey for a NumeralField.
const numeralType = "NUMERAL"

// NumeralField returns an Arrow field of decimal numbers that are written as bytes. scale is negative if none is declared.
func NumeralField(name string, scale int) arrow.Field {
	note := arrow.NewMetadata([]string{typeKey, numeralType}, []string{numeralType, strconv.Itoa(scale)})
	return arrow.Field{Name: name, Type: arrow.BinaryTypes.Binary, Nullable: true, Metadata: note}
}

// numerals reads a NumeralField.
func (c *arrowColumn) numerals(f arrow.Field) {
	declared, _ := f.Metadata.GetValue(numeralType)
	scale, err := strconv.ParseUint(declared, 10, 8)
	c.col.Type.Kind = schema.KindDecimal
	c.col.unscaled = err != nil || scale > maxPlainScale
	if !c.col.unscaled {
		c.col.Type.Scale = uint8(scale)
	}
	c.read = readNumeral
}

func readNumeral(c *Column, row int, a arrow.Array, i int) string {
	text := bytesAt(a, i)
	x, err := exact.Parse(text)
	if err == nil {
		return addDecimal(c, row, x)
	}
	f, err := strconv.ParseFloat(string(text), 64)
	if err != nil || !c.unscaled || !bytes.Contains(text, []byte(".")) {
		return scalar.Quote(string(text)) + " does not fit a DECIMAL"
	}
	c.addOwn(row, schema.Value{Kind: schema.KindFloat, F: f})
	return ""
}

// OpenScale says whether the type of a DECIMAL column depends on its values.
func (c *Column) OpenScale() bool { return c.unscaled || c.Type.Scale > maxPlainScale }

// addDecimal adds a number to a DECIMAL column.
func addDecimal(c *Column, row int, x exact.Number) string {
	cell, why := decimalCell(x, c.Type)
	if why == "" && !c.unscaled {
		c.int(row, cell)
		return ""
	}
	if !c.OpenScale() {
		return why
	}
	scale := ownScale(x)
	cell, fits := x.Fits(scale)
	// More digits than a FLOAT has are those of a quotient, or what a FLOAT has left.
	isExact := scale <= maxPlainScale || scale <= schema.MaxScale && max(cell, -cell) < 1e16
	switch {
	case fits && isExact:
		c.addOwn(row, schema.Value{Kind: schema.KindDecimal, Scale: scale, I: cell})
	case scale > maxPlainScale:
		c.addOwn(row, schema.Value{Kind: schema.KindFloat, F: x.Float64()})
	default:
		return fmt.Sprintf("%s does not fit DECIMAL(%d)", x, scale)
	}
	return ""
}

// ownScale returns the decimals of a number, without the zeros that pad it beyond maxPlainScale.
func ownScale(x exact.Number) uint8 {
	if x.Scale() <= maxPlainScale {
		return uint8(x.Scale())
	}
	var buffer [64]byte
	_, decimals, _ := bytes.Cut(x.Append(buffer[:0]), []byte("."))
	return uint8(len(bytes.TrimRight(decimals, "0")))
}

// ownCell is a number that does not have the scale of its column. The zero ownCell is none.
type ownCell struct {
	typ  schema.Type
	bits int64
}

func (c *Column) addOwn(row int, v schema.Value) {
	cell := ownCell{v.Type(), v.I}
	if v.Kind == schema.KindFloat {
		cell.bits = int64(math.Float64bits(v.F))
	}
	c.own = append(c.own, make([]ownCell, row-len(c.own))...)
	c.own = append(c.own, cell)
	c.int(row, cell.bits^int64(v.Scale)<<56) // for the hashes of batches and rows
}

func (c *Column) hasOwn(row int) bool { return row < len(c.own) && c.own[row] != ownCell{} }

func (cell ownCell) value() schema.Value {
	if cell.typ.Kind == schema.KindFloat {
		return schema.Value{Kind: schema.KindFloat, F: math.Float64frombits(uint64(cell.bits))}
	}
	return schema.Value{Kind: schema.KindDecimal, Scale: cell.typ.Scale, I: cell.bits}
}

// addScales leaves a column the type of its file as long as all values fit that.
func (e *Evidence) addScales(c *Column, rows int) {
	for row := range rows {
		v := c.Value(row, nil)
		switch v.Kind {
		case schema.KindFloat:
			e.longestScale = math.MaxUint8
		case schema.KindDecimal:
			e.longestScale = max(e.longestScale, ownScale(exact.Decimal(exact.Int(v.I), v.Scale)))
		}
	}
	switch {
	case len(c.own) == 0 && e.typed == c.Type:
	case e.longestScale > maxPlainScale:
		e.typed = schema.Type{Kind: schema.KindFloat}
	default:
		e.typed = schema.Type{Kind: schema.KindDecimal, Scale: e.longestScale}
	}
}
