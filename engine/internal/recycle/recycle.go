// Package recycle lets a statement use the large arrays of the one before.
//
// Left to the collector, the arrays of 200,000 groups cost a third of their statement: in collections, and in faults for pages that
// the runtime has meanwhile given back. Arrays are held weakly, so they count against no limit: the next collection frees them as it
// would have anyway.
package recycle

import (
	"reflect"
	"slices"
	"sync"
	"unsafe"
	"weak"
)

const (
	leastBytes = 32 << 10 // the runtime has its own free lists for smaller arrays
	mostKept   = 128      // arrays, which bounds a search
)

// array is memory that nothing else refers to.
type array struct {
	first weak.Pointer[byte]
	bytes int
}

var (
	mu   sync.Mutex
	kept []array // the newest last
)

// Make is make([]T, n), for a T without pointers.
func Make[T any](n int) []T {
	s := take[T](n)
	if s == nil {
		return make([]T, n)
	}
	clear(s)
	return s
}

// Dirty is Make for a caller that writes each element before it reads it.
func Dirty[T any](n int) []T {
	if s := take[T](n); s != nil {
		return s
	}
	return make([]T, n)
}

// Free sets a slice to nil and keeps its array. The slice must begin where its array does, and nothing else may refer to that.
func Free[T any](s *[]T) {
	first, bytes := unsafe.SliceData(*s), sizeOf[T](cap(*s))
	*s = nil
	if bytes < leastBytes {
		return
	}
	mustLackPointers(reflect.TypeFor[T]())
	freed := array{weak.Make((*byte)(unsafe.Pointer(first))), bytes}
	mu.Lock()
	defer mu.Unlock()
	if len(kept) == mostKept {
		kept = slices.Delete(kept, 0, 1)
	}
	kept = append(kept, freed)
}

// take returns n elements of the smallest array that has them, unless that wastes more than it gives; else nil.
func take[T any](n int) []T {
	bytes := sizeOf[T](n)
	if bytes < leastBytes {
		return nil
	}
	mustLackPointers(reflect.TypeFor[T]())
	for {
		found, ok := removeSmallest(bytes, 2*bytes-1)
		if !ok {
			return nil
		}
		if first := found.first.Value(); first != nil {
			return unsafe.Slice((*T)(unsafe.Pointer(first)), n)
		}
	}
}

// removeSmallest takes the smallest array with a size in a range off the list. Of equal ones it takes the newest.
func removeSmallest(least, most int) (found array, ok bool) {
	mu.Lock()
	defer mu.Unlock()
	best := -1
	for i, a := range kept {
		if a.bytes >= least && a.bytes <= most {
			best, most = i, a.bytes
		}
	}
	if best < 0 {
		return array{}, false
	}
	found = kept[best]
	kept = slices.Delete(kept, best, best+1)
	return found, true
}

func sizeOf[T any](n int) int {
	var element T
	return n * int(unsafe.Sizeof(element))
}

// mustLackPointers guards against a mistake that would corrupt the heap: the collector does not look into the arrays.
func mustLackPointers(t reflect.Type) {
	switch kind := t.Kind(); {
	case kind == reflect.Struct:
		for i := range t.NumField() {
			mustLackPointers(t.Field(i).Type)
		}
	case kind == reflect.Array:
		mustLackPointers(t.Elem())
	case kind > reflect.Complex128:
		panic("recycle: " + t.String() + " has pointers")
	}
}
