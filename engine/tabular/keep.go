package tabular

import (
	"maps"
	"slices"
	"unsafe"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/slab"
)

// Keeper copies batches, so that a file which is needed twice is parsed once. The zero value is ready.
type Keeper struct {
	free  []byte
	bytes int
}

// Bytes returns about how much memory all copies take.
func (k *Keeper) Bytes() int { return k.bytes }

// Copy returns a batch that stays valid after the next call of its reader.
func (k *Keeper) Copy(b *Batch) *Batch {
	out := *b
	out.Row, out.Line, out.Element = keep(k, b.Row), keep(k, b.Line), keep(k, b.Element)
	out.RowErrors, out.names, out.buf = slices.Clone(b.RowErrors), maps.Clone(b.names), nil
	out.Columns = slices.Clone(b.Columns)
	for i := range out.Columns {
		c := &out.Columns[i]
		c.Valid, c.Absent, c.quotedMarkers, c.fractions = keep(k, c.Valid), keep(k, c.Absent), keep(k, c.quotedMarkers), keep(k, c.fractions)
		c.Ints, c.Floats, c.SetOff, c.Kinds, c.Codes = keep(k, c.Ints), keep(k, c.Floats), keep(k, c.SetOff), keep(k, c.Kinds), keep(k, c.Codes)
		c.Texts = change.Strings{Off: keep(k, c.Texts.Off), Bytes: keep(k, c.Texts.Bytes)}
		c.Dict = change.Strings{Off: keep(k, c.Dict.Off), Bytes: keep(k, c.Dict.Bytes)}
		c.own = slices.Clone(c.own)
		k.bytes += int(unsafe.Sizeof(*c)) + len(c.own)*int(unsafe.Sizeof(ownCell{}))
	}
	if len(b.RowErrors) > 0 { // their reasons and fields are on the heap
		k.bytes += b.bytes + len(b.RowErrors)*int(unsafe.Sizeof(RowError{}))
	}
	return &out
}

// keep copies an array. nil stays nil, and an empty one stays empty.
func keep[T ~uint8 | uint32 | uint64 | int64 | int | float64](k *Keeper, from []T) []T {
	const leastRoom, mostRoom, word = 64 << 10, 2 << 20, 8
	if len(from) == 0 {
		return slices.Clone(from)
	}
	size := (len(from)*int(unsafe.Sizeof(from[0])) + word - 1) / word * word
	if size > len(k.free) {
		k.free = slab.OnHeap(max(size, min(max(4*k.bytes, leastRoom), mostRoom)))
	}
	to := unsafe.Slice((*T)(unsafe.Pointer(&k.free[0])), len(from))
	k.free, k.bytes = k.free[size:], k.bytes+size
	copy(to, from)
	return to
}
