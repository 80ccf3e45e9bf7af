package column

import (
	"unsafe"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/memory"

	"github.com/musterdb/muster/storage/slab"
)

// A chunk of fixed-width values owns an Arrow array. Scans and vectors read that array. The writer, and readers of single
// cells, use the chunk's slices of the same buffers, which saves them a cache miss.
//
// Overwriting a value changes only a buffer. Any other write must end with syncArray if it changed the encoding, and with
// syncBuffers if it changed the length, the null count or the address of a buffer. Readers never change a stored chunk's array.

// The positions of the buffers of a fixed-width Arrow array.
const (
	validityBuffer = 0
	valuesBuffer   = 1
)

// chunkArray holds the headers of a chunk's array in one allocation. A server may have thousands of tiny bases, so a chunk
// has none until it has two distinct values, and the header of the validity bitmap exists only while there are nulls.
type chunkArray struct {
	data    array.Data
	values  memory.Buffer
	buffers [2]*memory.Buffer
	offsets OffsetType // the type of data, if it holds offsets
}

// Data returns the chunk's Arrow array, in the stored width:
//
//	Bits    boolean
//	Floats  float64
//	Codes   uint8, uint16 or uint32: indices into Dict
//	Narrow  OffsetType
//	Scaled  ScaledType
//
// It returns nil for the other encodings. The array is read only, needs no Release, and is valid as long as the latch or
// pin under which the chunk was read.
//
// Most aliases are read cell by cell, so an Alias sets up its array here. Only one goroutine may call Data on an Alias.
func (c *Chunk) Data() *array.Data {
	hasArray := c.array != nil
	if c.isAlias {
		hasArray = c.syncArray()
	}
	if !hasArray {
		return nil
	}
	return &c.array.data
}

// Values returns the stored values of an array from Chunk.Data, without copying. T must have the stored width.
func Values[T slab.Number](data *array.Data) []T {
	return view[T](data.Buffers()[valuesBuffer].Bytes(), data.Len())
}

// Booleans returns the values of a boolean array from Chunk.Data as words of 64 bits, without copying.
func Booleans(data *array.Data) []uint64 {
	return view[uint64](data.Buffers()[valuesBuffer].Bytes(), (data.Len()+63)/64)
}

// HeaderBytes returns the memory that the chunk and its array take on the Go heap. Bytes counts the buffers.
func (c *Chunk) HeaderBytes() int64 {
	size := unsafe.Sizeof(*c)
	if c.array != nil {
		size += unsafe.Sizeof(*c.array)
		if c.valid != nil {
			size += unsafe.Sizeof(memory.Buffer{})
		}
	}
	return int64(size)
}

// syncArray gives the array the type of the chunk's encoding and its current buffers. It reports whether the encoding has
// an array.
func (c *Chunk) syncArray() bool {
	dataType := c.storageType()
	if dataType == nil {
		return false
	}
	if c.array == nil {
		c.array = new(chunkArray)
		c.array.buffers[valuesBuffer] = &c.array.values
		c.array.data.Retain() // the chunk's own reference, so that a reader's Retain and Release leave the array intact
	}
	switch {
	case c.enc == Scaled:
		dataType = &scaledTypes[c.scale]
	case c.enc == Narrow, c.enc == Codes && c.base != 0: // only the codes of an Alias can have a base
		c.array.offsets = OffsetType{ExtensionBase: arrow.ExtensionBase{Storage: dataType}, Base: c.base, Unit: c.Unit()}
		dataType = &c.array.offsets
	}
	c.resetArray(dataType)
	return true
}

// syncBuffers updates the length, the null count and the buffers of the array, if there is one.
func (c *Chunk) syncBuffers() {
	if c.array != nil {
		c.resetArray(c.array.data.DataType())
	}
}

func (c *Chunk) resetArray(dataType arrow.DataType) {
	a := c.array
	a.values.Reset(c.data)
	switch {
	case c.valid == nil:
		a.buffers[validityBuffer] = nil
	case a.buffers[validityBuffer] == nil:
		a.buffers[validityBuffer] = memory.NewBufferBytes(bytesOf(c.valid))
	default:
		a.buffers[validityBuffer].Reset(bytesOf(c.valid))
	}
	a.data.Reset(dataType, c.n, a.buffers[:], nil, c.nulls, 0)
}

// detachArray gives a copy of a Chunk struct an array of its own.
func (c *Chunk) detachArray() {
	c.array = nil
	c.syncArray()
}

// storageType returns the Arrow type of the stored values, or nil if they do not have a fixed width.
func (c *Chunk) storageType() arrow.DataType {
	switch c.enc {
	case Bits:
		return arrow.FixedWidthTypes.Boolean
	case Floats:
		return arrow.PrimitiveTypes.Float64
	}
	switch c.Width() {
	case 1:
		return arrow.PrimitiveTypes.Uint8
	case 2:
		return arrow.PrimitiveTypes.Uint16
	case 4:
		return arrow.PrimitiveTypes.Uint32
	case 8:
		return arrow.PrimitiveTypes.Uint64
	}
	return nil
}

func bytesOf[T slab.Number](s []T) []byte {
	var zero T
	return unsafe.Slice((*byte)(unsafe.Pointer(unsafe.SliceData(s))), len(s)*int(unsafe.Sizeof(zero)))
}
