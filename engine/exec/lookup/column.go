package lookup

import (
	"math"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/memory"

	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// Column is the values of one column by row number. It never changes. Its buffers are on the Go heap, and need no Release.
type Column struct {
	Type schema.Type
	// Values has a validity bitmap of whole words. It is BOOL, FLOAT64 or INT64, or UINT8, UINT16 or UINT32 to which Lo is added.
	Values arrow.ArrayData
	Lo, Hi int64         // bounds of the integers; Lo is above Hi if all rows are null
	Texts  *array.Binary // of a TEXT: its distinct values, of which Values has the codes
}

const (
	// buildBytesPerRow is the most that a row takes while a column is built, without its text.
	buildBytesPerRow = 16
	// buildBytesPerText is what a distinct text takes meanwhile besides its bytes, mostly in a map.
	buildBytesPerText = 96
)

// newColumn reads a column whose i-th value belongs to the row numbers[i]. It returns nil if that takes too much memory.
func newColumn(source Source, number int, typ schema.Type, numbers []uint32, lease *reserve.Lease) *Column {
	rows := len(numbers) + 1
	need := int64(rows) * buildBytesPerRow
	if lease.Cover(need) != nil {
		return nil
	}
	c := &Column{Type: typ, Lo: math.MaxInt64, Hi: math.MinInt64}
	words, valid := make([]int64, rows), make([]uint64, kernel.Words(rows))
	var texts []string
	codes, fits := map[string]int64{}, true
	source.Scan(number, func(v schema.Value) {
		row := numbers[0]
		numbers = numbers[1:]
		if v.Null() || !fits {
			return
		}
		word := v.I
		switch typ.Kind {
		case schema.KindFloat:
			word = int64(math.Float64bits(v.F))
		case schema.KindText:
			code, known := codes[v.S]
			if !known {
				code = int64(len(texts))
				codes[v.S] = code
				texts = append(texts, v.S)
				need += int64(len(v.S)) + buildBytesPerText
				fits = need <= math.MaxInt32 && lease.Cover(need) == nil // Arrow's offsets have 32 bits
			}
			word = code
		}
		words[row] = word
		valid[row>>6] |= 1 << (row & 63)
		c.Lo, c.Hi = min(c.Lo, word), max(c.Hi, word)
	})
	if !fits {
		return nil
	}
	if typ.Kind == schema.KindText {
		c.Texts = textArray(texts)
	}
	c.setValues(words, valid)
	return c
}

// newKeyColumn returns the column of some keys, of which the first is that of row 1. A key's code is its row less 1.
func newKeyColumn(keys []string) *Column {
	words, valid := make([]int64, len(keys)+1), make([]uint64, kernel.Words(len(keys)+1))
	for code := range keys {
		words[code+1] = int64(code)
	}
	kernel.Fill(valid, len(words))
	valid[0] &^= 1
	c := &Column{Type: schema.Type{Kind: schema.KindText}, Hi: int64(len(keys)) - 1, Texts: textArray(keys)}
	c.setValues(words, valid)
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
	return int64(total)
}
