package column

import (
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
