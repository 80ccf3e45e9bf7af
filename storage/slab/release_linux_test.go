//go:build !race && !invariants

package slab

import (
	"bytes"
	"os"
	"testing"
)

// Linux zeroes the pages that it takes back, which shows what was released.
func TestReleaseFreeTakesOnlyWhatIsFree(t *testing.T) {
	for _, size := range []int{64, 2000, 16 << 10, 100 << 10, 300 << 10} {
		a := New()
		together := max(1, 8*os.Getpagesize()/size)
		var tenants [2][][]byte
		for i := range 2 * regionSize / size {
			b := a.Allocate(size)
			copy(b, bytes.Repeat([]byte{1}, size))
			tenants[i/together%2] = append(tenants[i/together%2], b)
		}
		kept, dropped := tenants[0], tenants[1]
		for _, b := range dropped {
			a.Free(b)
		}
		resident := func(all [][]byte) (sum int) {
			for _, b := range all {
				sum += bytes.Count(b, []byte{1})
			}
			return sum
		}
		a.ReleaseFree(90)
		if resident(dropped) < len(dropped)*size/2 {
			t.Errorf("objects of %d bytes: regions that are half full were split", size)
		}
		a.ReleaseFree(1)
		if left := resident(dropped); left > len(dropped)*size/4 {
			t.Errorf("objects of %d bytes: %d free bytes stay", size, left)
		}
		if resident(kept) != len(kept)*size {
			t.Fatalf("objects of %d bytes were released while in use", size)
		}
		for range dropped {
			if bytes.Contains(a.Allocate(size), []byte{1}) {
				t.Fatalf("a new object of %d bytes is not zeroed", size)
			}
		}
	}
}
