package lookup

import (
	"encoding/binary"
	"math"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/memory"

	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// Column is the values of one column by row number. It never changes. Its buffers are on the Go heap, and need no Release.
type Column struct {
	Type schema.Type
	// Values has a validity bitmap of whole words. It is BOOL, FLOAT64 or INT64, or UINT8, UINT16 or UINT32 to which Lo is added.
	Values arrow.ArrayData
	Lo, Hi int64         // bounds of the integers; Lo is above Hi if all rows are null
	Texts  *array.Binary // of a TEXT or a SET: its distinct values, of which Values has the codes

	valid []uint64 // the buffers of Values
	data  []byte
	width int // of a value in bits
	codes lazy[[]uint16]
}

// What a row and a changed row take at most while a column is built, besides the result.
const (
	buildBytesPerRow    = 48
	buildBytesPerChange = 160
)

// newColumn returns a column of words, which it may keep.
func newColumn(typ schema.Type, words []int64, valid []uint64) *Column {
	c := &Column{Type: typ, Lo: math.MaxInt64, Hi: math.MinInt64, valid: valid}
	for row := range scan.RowsOf(valid) {
		c.Lo = min(c.Lo, words[row])
		c.Hi = max(c.Hi, words[row])
	}
	c.setValues(words, valid)
	return c
}

func (c *Column) hasTexts() bool {
	return c.Type.Kind == schema.KindText || c.Type.Kind == schema.KindSet
}

func (c *Column) isNull(row uint32) bool { return c.valid[row>>6]>>(row&63)&1 == 0 }

// word returns the integer, the code or the bits of a row that is not null.
func (c *Column) word(row uint32) int64 {
	switch c.width {
	case 1:
		return int64(c.data[row>>3] >> (row & 7) & 1)
	case 8:
		return c.Lo + int64(c.data[row])
	case 16:
		return c.Lo + int64(binary.NativeEndian.Uint16(c.data[2*row:]))
	case 32:
		return c.Lo + int64(binary.NativeEndian.Uint32(c.data[4*row:]))
	}
	return int64(binary.NativeEndian.Uint64(c.data[8*row:]))
}

func (c *Column) value(row uint32) schema.Value {
	v := schema.Value{Kind: c.Type.Kind, Scale: c.Type.Scale}
	switch {
	case c.isNull(row):
		return schema.Value{}
	case c.hasTexts():
		v.S = c.Texts.ValueString(int(c.word(row)))
	case v.Kind == schema.KindFloat:
		v.F = math.Float64frombits(uint64(c.word(row)))
	default:
		v.I = c.word(row)
	}
	return v
}

func (c *Column) has(row uint32, v *schema.Value) bool {
	own := c.value(row)
	return own.Kind == v.Kind && own.I == v.I && own.F == v.F && own.S == v.S
}

// merged is Columns.merged of one column.
func (c *Column) merged(rows int, sources, changed []uint32, values []schema.Value, budget *Budget) *Column {
	words, valid := make([]int64, rows), make([]uint64, kernel.Words(rows))
	for row := range words {
		source := uint32(row)
		if sources != nil {
			source = sources[row]
		}
		words[row] = c.word(source)
		valid[row>>6] |= kernel.Bit(!c.isNull(source)) << (row & 63)
	}
	for i, row := range changed {
		valid[row>>6] &^= 1 << (row & 63)
		words[row] = wordOf(&values[i])
	}
	var texts []string
	if c.hasTexts() {
		texts = c.recode(words, valid, changed, values)
	}
	for i, row := range changed {
		valid[row>>6] |= kernel.Bit(!values[i].Null()) << (row & 63)
	}
	return newColumn(c.Type, words, valid).withTexts(texts, budget)
}

// wordOf returns the integer or the bits of a value that is no text.
func wordOf(v *schema.Value) int64 {
	if v.Kind == schema.KindFloat {
		return int64(math.Float64bits(v.F))
	}
	return v.I
}

// withTexts completes a new column with its dictionary, if its type has one. It is nil if there is no memory for the two.
func (c *Column) withTexts(texts []string, budget *Budget) *Column {
	if !budget.Take(int(c.bytes())) || !budget.takeTexts(texts) {
		return nil
	}
	if c.hasTexts() {
		c.Texts = textArray(texts)
	}
	return c
}

// recode gives the changed rows and the kept ones, which have the column's codes, those of a new dictionary. That has each of their texts
// once, and no other.
func (c *Column) recode(words []int64, kept []uint64, changed []uint32, values []schema.Value) (texts []string) {
	codes := map[string]int64{} // of the changed rows only, since the others are distinct already
	codeOf := func(text string) int64 {
		if code, known := codes[text]; known {
			return code
		}
		texts = append(texts, text)
		return int64(len(texts) - 1)
	}
	for i, row := range changed {
		if !values[i].Null() {
			words[row] = codeOf(values[i].S)
			codes[values[i].S] = words[row]
		}
	}
	recoded := slices.Repeat([]int32{-1}, int(max(c.Hi, 0)+1))
	for row := range scan.RowsOf(kept) {
		old := words[row]
		if recoded[old] < 0 {
			recoded[old] = int32(codeOf(c.Texts.ValueString(int(old))))
		}
		words[row] = int64(recoded[old])
	}
	return texts
}

// newKeyColumn returns the column of some keys, of which the first is that of row 1. A key's code is its row less 1.
func newKeyColumn(keys []string) *Column {
	words, valid := make([]int64, len(keys)+1), make([]uint64, kernel.Words(len(keys)+1))
	for code := range keys {
		words[code+1] = int64(code)
	}
	kernel.Fill(valid, len(words))
	valid[0] &^= 1
	c := newColumn(schema.Type{Kind: schema.KindText}, words, valid)
	c.Texts = textArray(keys)
	return c
}

// setValues stores the words in the narrowest type that holds them, so that more rows stay in the processor's cache.
func (c *Column) setValues(words []int64, valid []uint64) {
	typ, values := arrow.PrimitiveTypes.Int64, arrow.GetBytes(words)
	switch span := uint64(c.Hi - c.Lo); {
	case c.Type.Kind == schema.KindFloat:
		typ = arrow.PrimitiveTypes.Float64
	case c.Type.Kind == schema.KindBool:
		bits := make([]uint64, len(valid))
		kernel.RangeI64(bits, words, 1, 1)
		typ, values = arrow.FixedWidthTypes.Boolean, arrow.GetBytes(bits)
	case span <= math.MaxUint8:
		typ, values = arrow.PrimitiveTypes.Uint8, narrowed[uint8](words, c.Lo)
	case span <= math.MaxUint16:
		typ, values = arrow.PrimitiveTypes.Uint16, narrowed[uint16](words, c.Lo)
	case span <= math.MaxUint32:
		typ, values = arrow.PrimitiveTypes.Uint32, narrowed[uint32](words, c.Lo)
	}
	c.data = values
	c.width = typ.(arrow.FixedWidthDataType).BitWidth()
	buffers := []*memory.Buffer{memory.NewBufferBytes(arrow.GetBytes(valid)), memory.NewBufferBytes(values)}
	c.Values = array.NewData(typ, len(words), buffers, nil, len(words)-kernel.Count(valid), 0)
}

func narrowed[T uint8 | uint16 | uint32](words []int64, base int64) []byte {
	out := make([]T, len(words))
	for i, word := range words {
		out[i] = T(word - base)
	}
	return arrow.GetBytes(out)
}

// textArray copies texts, which have less than 2 GiB in all.
func textArray(texts []string) *array.Binary {
	offsets := make([]int32, len(texts)+1)
	for i, text := range texts {
		offsets[i+1] = offsets[i] + int32(len(text))
	}
	bytes := make([]byte, 0, offsets[len(texts)])
	for _, text := range texts {
		bytes = append(bytes, text...)
	}
	buffers := []*memory.Buffer{nil, memory.NewBufferBytes(arrow.GetBytes(offsets)), memory.NewBufferBytes(bytes)}
	return array.NewBinaryData(array.NewData(arrow.BinaryTypes.Binary, len(texts), buffers, nil, 0, 0))
}

func (c *Column) bytes() int64 {
	total := c.Values.SizeInBytes()
	if c.Texts != nil {
		total += c.Texts.Data().SizeInBytes()
	}
	if codes := c.codes.built.Load(); codes != nil {
		total += 2 * uint64(len(*codes))
	}
	return int64(total)
}

// Codes returns each row's integer less Lo, and Hi - Lo + 1 for null. That must fit 16 bits. It is nil in the same cases as Table.Index.
func (c *Column) Codes(d Demand) []uint16 {
	rows := c.Values.Len()
	built := c.codes.get(rows, d, func(memory *Budget) *[]uint16 {
		if !memory.Take(2 * rows) {
			return nil
		}
		codes := slices.Repeat([]uint16{uint16(c.Hi - c.Lo + 1)}, rows)
		for row := range scan.RowsOf(c.valid) {
			codes[row] = uint16(c.word(uint32(row)) - c.Lo)
		}
		return &codes
	})
	if built == nil {
		return nil
	}
	return *built
}
