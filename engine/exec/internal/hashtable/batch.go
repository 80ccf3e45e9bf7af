package hashtable

import (
	"math"
	"sync"
	"unsafe"

	"github.com/musterdb/muster/storage/kernel"
)

// batchRows is the most keys that are looked up at once. What the first pass loads for them is still in the cache for the second.
const batchRows = 512

var allRows = func() (rows [batchRows]uint32) {
	for i := range rows {
		rows[i] = uint32(i)
	}
	return rows
}()

// batch is some keys without gaps, and the scratch for looking them up.
type batch struct {
	len     int
	keys    [][]int64 // by column: the caller's memory, or a buffer
	buffers []*[batchRows]int64

	positions, hashes          [batchRows]uint64
	words                      [batchRows]int64
	ordinals                   [batchRows]int32
	bits, wrong                [batchRows / 64]uint64
	pending, newRows, suspects rowList

	starts [batchRows / 64]uint64 // of the runs of equal keys
	heads  rowList                // the first row of each run
	ofRuns [batchRows]int32       // ordinals
}

// rowList has the spare room that kernel.AppendRowsFrom writes into.
type rowList [batchRows + 65]uint32

var batches = sync.Pool{New: func() any { return new(batch) }}

func newBatch(columns int) *batch {
	b := batches.Get().(*batch)
	for len(b.buffers) < columns {
		b.buffers = append(b.buffers, new([batchRows]int64))
	}
	b.keys = append(b.keys[:0], make([][]int64, columns)...)
	return b
}

func (b *batch) release() {
	clear(b.keys)
	batches.Put(b)
}

func (b *batch) bitmap() []uint64 { return b.bits[:kernel.Words(b.len)] }

// viewAs returns the same memory as integers of another type of the same size.
func viewAs[To, From any](s []From) []To {
	return unsafe.Slice((*To)(unsafe.Pointer(unsafe.SliceData(s))), len(s))
}

func loadRange[T Value](b *batch, columns [][]T, from, to int) {
	b.len = to - from
	for i, values := range columns {
		if bytesOf[T](1) == 8 {
			b.keys[i] = viewAs[int64](values[from:to])
		} else {
			b.keys[i] = b.buffers[i][:b.len]
			kernel.Widen32(b.keys[i], viewAs[uint32](values[from:to]), 0)
		}
	}
}

// loadRows takes ascending rows, so the columns may be the batch's own.
func loadRows[T Value](b *batch, columns [][]T, rows []uint32) {
	b.len = len(rows)
	for i, values := range columns {
		keys := b.buffers[i][:len(rows)]
		takeValues(keys, values, rows)
		b.keys[i] = keys
	}
}

// takeValues is kernel.Take between two types.
func takeValues[To, From Value](dst []To, values []From, rows []uint32) {
	if bytesOf[To](1) == bytesOf[From](1) {
		kernel.Take(dst, viewAs[To](values), rows)
		return
	}
	last := uint32(len(values) - 1)
	for k, row := range rows {
		dst[k] = To(values[min(row, last)])
	}
}

// missing lists the rows whose ordinals are NotFound.
func (b *batch) missing(ordinals []int32) []uint32 {
	kernel.Range32(b.bitmap(), viewAs[uint32](ordinals), math.MaxUint32, math.MaxUint32)
	return kernel.AppendRowsFrom(b.pending[:0], b.bitmap(), 0)
}

// collapseRuns keeps only the first row of each run of equal keys, if that halves the batch. The lines of an order and the views of a
// session are neighbours, so it often does.
func (b *batch) collapseRuns() bool {
	if b.len < 32 {
		return false
	}
	starts := b.starts[:kernel.Words(b.len)]
	clear(starts)
	for _, values := range b.keys {
		kernel.MarkChanges(starts, values)
		if kernel.Count(starts) > b.len/2 {
			return false
		}
	}
	loadRows(b, b.keys, kernel.AppendRowsFrom(b.heads[:0], starts, 0))
	return true
}
