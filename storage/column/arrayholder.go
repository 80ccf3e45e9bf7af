package column

import (
	"fmt"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/memory"

	"github.com/musterdb/muster/storage/kernel"
)

// ArrayHolder is the headers of one Arrow array, which can be pointed at one buffer after another without allocating.
// The zero value is ready for use, and must not be copied once it was used. The array data that it gives is valid until
// its next use, and no longer than the latch or pin under which the values were read. It need not be released.
type ArrayHolder struct {
	data             array.Data
	validity, values memory.Buffer
	buffers          [2]*memory.Buffer
	retained         bool
}

// Uint16s returns values without nulls as Arrow array data, without copying.
func (h *ArrayHolder) Uint16s(values []uint16) arrow.ArrayData {
	return h.hold(arrow.PrimitiveTypes.Uint16, len(values), bytesOf(values), nil, 0)
}

// Int64s returns values as Arrow array data, without copying. valid has a bit for each that is not null, or is nil.
func (h *ArrayHolder) Int64s(values []int64, valid []uint64) arrow.ArrayData {
	nulls := 0
	if valid != nil {
		nulls = len(values) - kernel.Count(valid)
	}
	return h.hold(arrow.PrimitiveTypes.Int64, len(values), bytesOf(values), valid, nulls)
}

func (h *ArrayHolder) hold(t arrow.DataType, n int, values []byte, valid []uint64, nulls int) arrow.ArrayData {
	if !h.retained { // the holder's own reference, so that an array made of the data can be released
		h.data.Retain()
		h.retained = true
	}
	h.values.Reset(values)
	h.validity.Reset(bytesOf(valid))
	h.buffers = [2]*memory.Buffer{nil, &h.values}
	if nulls > 0 {
		h.buffers[0] = &h.validity
	}
	h.data.Reset(t, n, h.buffers[:], nil, nulls, 0)
	return &h.data
}

// ArrayInto returns the chunk's values as Arrow array data, without copying or allocating. Integers and dictionary codes
// are unsigned and as they are stored: value = (Base + raw) * Unit + MS. Bits and Floats are Arrow's booleans and float64.
// It returns false for the other encodings, Scaled among them; ReadInts and ReadFloats read numbers of any encoding.
//
// Deprecated: Use Data, whose type also says how to decode the values.
func (c *Chunk) ArrayInto(h *ArrayHolder) (arrow.ArrayData, bool) {
	t := c.storageType()
	if t == nil || c.enc == Scaled {
		return nil, false
	}
	size := c.n * int(c.width)
	if c.enc == Bits {
		size = (c.n + 63) / 64 * 8
	}
	return h.hold(t, c.n, c.data[:size], c.Valid(), c.nulls), true
}

// Array returns what ArrayInto does as an array with headers of its own. It is a view under the rules of the package: it
// dies with the latch or pin, so it must not leave the engine.
//
// Deprecated: Use array.MakeFromData with Data.
func (c *Chunk) Array() (arrow.Array, error) {
	data, ok := c.ArrayInto(new(ArrayHolder))
	if !ok {
		return nil, fmt.Errorf("column: %v has no fixed-width array", c.enc)
	}
	return array.MakeFromData(data), nil
}
