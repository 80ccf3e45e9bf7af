package recycle

import (
	"runtime"
	"runtime/debug"
	"slices"
	"testing"
	"unsafe"
)

func TestArrayServesOnce(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(-1))
	const n = 100_000
	words := Make[int64](n)
	for i := range words {
		words[i] = -1
	}
	first := unsafe.Pointer(&words[0])
	if Free(&words); words != nil {
		t.Error("the slice is left")
	}
	for _, misfit := range []int{2*n + 1, n} {
		if other := Make[uint32](misfit); unsafe.Pointer(&other[0]) == first {
			t.Errorf("800,000 bytes serve for %d", 4*misfit)
		}
	}
	halves, more := Make[uint32](2*n-5), Make[uint32](2*n-5)
	if unsafe.Pointer(&halves[0]) != first || cap(halves) != 2*n-5 || slices.Max(halves) != 0 {
		t.Errorf("the array is not used again, has the capacity %d, or holds %d", cap(halves), slices.Max(halves))
	}
	if &more[0] == &halves[0] {
		t.Error("the array serves twice")
	}
}

func TestCollectionFreesArrays(t *testing.T) {
	marked := Make[byte](1 << 20)
	marked[0] = 1
	Free(&marked)
	runtime.GC()
	if Dirty[byte](1 << 20)[0] != 0 {
		t.Error("the array has outlived a collection")
	}
}

func TestPointersAreRefused(t *testing.T) {
	defer func() {
		if recover() == nil {
			t.Error("elements with texts are taken")
		}
	}()
	Make[struct{ names [2]string }](1 << 16)
}
