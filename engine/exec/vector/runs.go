package vector

import (
	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// MarkChanges is kernel.MarkChanges of a vector. It may also mark rows whose value repeats.
func (v *Vector) MarkChanges(starts []uint64) {
	switch {
	case v.Kind == schema.KindBool:
		MarkBitChanges(starts, v.Bits())
	case v.width == 1:
		kernel.MarkChanges(starts, v.U8())
	case v.width == 2:
		kernel.MarkChanges(starts, v.U16())
	case v.width == 4:
		kernel.MarkChanges(starts, v.U32())
	case v.width == 8:
		kernel.MarkChanges(starts, v.I64())
	}
	MarkBitChanges(starts, v.Valid)
	if v.Den != nil {
		v.Den.MarkChanges(starts)
	}
}

// MarkBitChanges is kernel.MarkChanges of a bitmap, where nil has all rows. It may set bits after the last row.
func MarkBitChanges(starts, bits []uint64) {
	before := uint64(0)
	for w, word := range bits[:min(len(bits), len(starts))] {
		starts[w] |= word ^ (word<<1 | before)
		before = word >> 63
	}
	if len(starts) > 0 {
		starts[0] |= 1
	}
}

// Repeats drops rows that repeat the one before them, for aggregates to which a repeat means nothing. The lines of an order and the views
// of a session are neighbours, so most rows often do. The zero value is ready.
type Repeats struct{ seen, kept int }

// Drop returns those of some of n rows (nil selects all) that mark finds to differ from the one before, or whose predecessor is not among
// them. It returns all of them unless that halves them, and gives up for good if few of the first rows repeat.
func (r *Repeats) Drop(s *Scratch, n int, rows []uint64, mark func(starts []uint64)) []uint64 {
	const sample = 1024
	if r.seen > sample && r.kept > r.seen*2/3 || !fastpath.On(fastpath.Repeats) {
		return rows
	}
	starts, heads := zeros[uint64](s, kernel.Words(n)), s.copyOfRows(n, rows)
	mark(starts)
	MarkBitChanges(starts, rows)
	all := kernel.Count(heads)
	kernel.And(heads, starts)
	kept := kernel.Count(heads)
	r.seen += all
	r.kept += kept
	if kept > all/2 {
		return rows
	}
	return heads
}
