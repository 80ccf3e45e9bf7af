package aggregate

import (
	"math/bits"
	"sync"
	"unsafe"
)

// A table of 200,000 groups has 20 MB of arrays. Left to the collector, they cost a third of the statement: in collections, and in
// faults for pages that the runtime has meanwhile given back. So the arrays that nearly every table has serve the next one.

// plain is an element without pointers, so that its memory may hold another afterwards.
type plain interface {
	int32 | int64 | uint64 | sumState
}

// Arrays are recycled if their size in bytes is a power of two in this range.
const (
	leastRecycledBits = 15
	mostRecycledBits  = 25
)

// recycledArrays has pointers to arrays, by the logarithm of their size. The collector frees those that are not used for long.
var recycledArrays [mostRecycledBits + 1]sync.Pool

// poolOf returns the pool for arrays of so many elements, or nil.
func poolOf[T plain](capacity int) *sync.Pool {
	var element T
	bytes := uint(capacity) * uint(unsafe.Sizeof(element))
	if bits.OnesCount(bytes) != 1 || bytes < 1<<leastRecycledBits || bytes > 1<<mostRecycledBits {
		return nil
	}
	return &recycledArrays[bits.TrailingZeros(bytes)]
}

// newArray is make([]T, n).
func newArray[T plain](n int) []T {
	if pool := poolOf[T](n); pool != nil {
		if memory, ok := pool.Get().(unsafe.Pointer); ok {
			s := unsafe.Slice((*T)(memory), n)
			clear(s)
			return s
		}
	}
	return make([]T, n)
}

// recycle sets a slice to nil, and keeps its array for newArray. Nothing else may refer to the array.
func recycle[T plain](s *[]T) {
	if pool := poolOf[T](cap(*s)); pool != nil {
		pool.Put(unsafe.Pointer(unsafe.SliceData(*s)))
	}
	*s = nil
}

// enlarge gives a slice room for n elements in all, as withCapacity does. Nothing else may refer to its array, which may be recycled.
func enlarge[T plain](s *[]T, n int) {
	if n <= cap(*s) {
		return
	}
	larger := newArray[T](capacityFor(n))[:len(*s)]
	copy(larger, *s)
	recycle(s)
	*s = larger
}

// Recycle hands the table's arrays to later tables. Neither the table nor what it has returned of them may be used afterwards.
func (t *Table) Recycle() {
	for _, y := range t.tallies {
		switch y := y.(type) {
		case *count:
			recycle(&y.n)
		case *sum:
			recycle(&y.states)
		}
	}
	for i := range t.pairs {
		recycle(&t.pairs[i].words)
		recycle(&t.pairs[i].grid)
	}
	for i := range t.terms {
		recycle(&t.terms[i].integers)
		recycle(&t.terms[i].words.words)
	}
	if t.lastChunk != nil {
		t.lastChunk.Recycle()
	}
}
