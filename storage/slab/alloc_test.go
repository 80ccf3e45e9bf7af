//go:build !race && !invariants

package slab

import (
	"bytes"
	"testing"
)

func TestFindRun(t *testing.T) {
	for _, c := range []struct {
		free uint64
		n    int
		want int
	}{{^uint64(0), 64, 0}, {1<<64 - 2, 64, -1}, {0b1011, 2, 0}, {0b11101, 3, 2}, {0, 1, -1}, {1 << 63, 1, 63}, {0xff00, 8, 8}, {0xff00, 9, -1}} {
		if got := findRun(c.free, c.n); got != c.want {
			t.Errorf("findRun(%b, %d) = %d, want %d", c.free, c.n, got, c.want)
		}
	}
}

func TestPrefaultKeepsOneSpareRegion(t *testing.T) {
	a := New()
	var meanwhile []byte
	a.Prefault(func() {
		if meanwhile == nil {
			meanwhile = a.Allocate(pageSize)
			copy(meanwhile, bytes.Repeat([]byte{1}, pageSize))
		}
	})
	if bytes.Contains(meanwhile, []byte{0}) {
		t.Error("memory that was allocated meanwhile is overwritten")
	}
	a.Prefault(func() { t.Fatal("a second spare region is made") })
	for range regionSize / pageSize {
		a.Allocate(pageSize)
	}
	if mapped := a.Stats().Mapped; mapped != 2*regionSize {
		t.Errorf("%d bytes are mapped: the spare region is not used", mapped)
	}
}

// TestEveryClassFillsItsSpans holds that objects of any size neither overlap nor leave much of their pages unused.
func TestEveryClassFillsItsSpans(t *testing.T) {
	for c := range numClasses {
		a, size := New(), classSize(c)
		objects := make([][]byte, regionSize*11/16/size)
		for i := range objects {
			objects[i] = a.Allocate(size)
			objects[i][0], objects[i][size-1] = byte(i), byte(i)
		}
		if mapped := a.Stats().Mapped; mapped != regionSize {
			t.Errorf("%d objects of %d bytes take %d", len(objects), size, mapped)
		}
		for i, b := range objects {
			if b[0] != byte(i) || b[size-1] != byte(i) {
				t.Fatalf("object %d of %d bytes is overwritten", i, size)
			}
			a.Free(b)
		}
		if r := a.regions[0]; r.used != 0 || r.owner != [64]*span{} {
			t.Errorf("objects of %d bytes leave the pages %b in use", size, r.used)
		}
		a.dropRegion(a.regions[0])
	}
}
