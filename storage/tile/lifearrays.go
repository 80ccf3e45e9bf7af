package tile

import (
	"unsafe"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/memory"
)

// LifeArrays are the columns of a Life, which it stores as Arrow arrays without nulls. Their buffers lie in the shard's arena.
// They are read only, need no Release, and are valid as long as the view that they came from.
//
// Listed columns have Rows and Seconds, with an element for each row that has events. Dense columns have Units and Offsets, with
// an element for each of 65,536 rows. An array that the form does not have is nil.
type LifeArrays struct {
	Rows    *array.Uint16 // listed: the rows, ascending
	Seconds *array.Uint32 // listed: the last event of each, in seconds since 1970

	Units   *array.Uint8  // dense: see Life.Units
	Offsets *array.Uint16 // dense: seconds within the unit, or for a row whose last event is older than all units its index in Older
	Older   *array.Uint32 // dense: seconds since 1970; nil while no row needs it. Elements that no offset names mean nothing

	Millis *array.Uint16 // the ms beyond the second of the last event; nil if all are 0

	// The number of each row's events, in the one of these that is not nil.
	Counts8  *array.Uint8
	Counts16 *array.Uint16
	Counts32 *array.Uint32
}

// Arrays returns the columns.
func (l *Life) Arrays() *LifeArrays { return &l.arrays }

// Counts returns the array with the number of each row's events.
func (a *LifeArrays) Counts() arrow.Array {
	switch {
	case a.Counts8 != nil:
		return a.Counts8
	case a.Counts16 != nil:
		return a.Counts16
	}
	return a.Counts32
}

// arrayHeaders are all headers of one array of type A, in one allocation: listed columns are made anew by every write.
type arrayHeaders[A any] struct {
	typed   A
	data    array.Data
	values  memory.Buffer
	buffers [2]*memory.Buffer // validity, which is nil, and values
}

// arrayHeaderBytes is the memory of an array beside its buffer. It is the same for all types.
const arrayHeaderBytes = int64(unsafe.Sizeof(arrayHeaders[array.Uint8]{}))

// primitiveArray is a pointer to one of Arrow's arrays of numbers.
type primitiveArray[A any] interface {
	*A
	Reset(*array.Data)
	Retain()
}

// carveArray takes an array of n values from the front of mem.
func carveArray[A any, P primitiveArray[A]](mem *[]byte, t arrow.DataType, n int) P {
	size := n * t.(arrow.FixedWidthDataType).Bytes()
	h := new(arrayHeaders[A])
	h.values.Reset((*mem)[:size:size])
	*mem = (*mem)[size:]
	h.buffers[1] = &h.values
	h.data.Reset(t, n, h.buffers[:], nil, 0, 0)
	typed := P(&h.typed)
	typed.Reset(&h.data)
	typed.Retain() // the Life's own reference, so that a reader's Retain and Release leave the array as it is
	return typed
}

// headerBytes returns the memory of the arrays' headers.
func (a *LifeArrays) headerBytes() int64 {
	arrays := int64(3) // the counts, and the two of each form
	if a.Millis != nil {
		arrays++
	}
	if a.Older != nil {
		arrays++
	}
	return arrays * arrayHeaderBytes
}

// uint8s, uint16s and uint32s return the values of an array, or nil of none. The writer changes the columns through them.

func uint8s(a *array.Uint8) []uint8 {
	if a == nil {
		return nil
	}
	return a.Uint8Values()
}

func uint16s(a *array.Uint16) []uint16 {
	if a == nil {
		return nil
	}
	return a.Uint16Values()
}

func uint32s(a *array.Uint32) []uint32 {
	if a == nil {
		return nil
	}
	return a.Uint32Values()
}
