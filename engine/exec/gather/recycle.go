package gather

import (
	"math/bits"

	"github.com/apache/arrow/go/v17/arrow/memory"

	"github.com/musterdb/muster/engine/internal/recycle"
)

// Recycle has the memory of the records of Take used again once they are released. Nothing that was read from such a record, as a
// text is, may be kept beyond that.
func (b *Batch) Recycle() { b.recycles = true }

// Free hands the memory of an empty batch to later ones that Recycle. The batch must not be used afterwards.
func (b *Batch) Free() {
	for i := range b.cols {
		c := &b.cols[i]
		recycle.Free(&c.ints)
		recycle.Free(&c.days)
		recycle.Free(&c.decimals)
		recycle.Free(&c.floats)
		recycle.Free(&c.ends)
		recycle.Free(&c.text)
	}
}

// recycler is the owner of the buffers of such records. They never grow.
type recycler struct{ memory.Allocator }

func (recycler) Free(b []byte) { recycle.Free(&b) }

// recycled returns room for at least n elements. There are eight sizes to each power of two, so that records which are nearly alike
// can take each other's memory.
func recycled[T any](n int) []T {
	step := 1 << max(0, bits.Len(uint(n))-4)
	return recycle.Dirty[T]((n + step - 1) &^ (step - 1))[:0]
}
