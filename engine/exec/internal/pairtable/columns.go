package pairtable

import "github.com/musterdb/muster/storage/kernel"

// This file folds and compacts the columns that a caller has for the events of a table.

// ordinals is 0, 1, 2 and so on.
var ordinals = func() (all [batchLen]int64) {
	for i := range all {
		all[i] = int64(i)
	}
	return all
}()

// Heads returns a bit for each event that is the first of its pair. It is read-only.
func (t *Table) Heads() []uint64 {
	if len(t.heads) > 0 {
		return t.heads
	}
	t.heads = sized(t.heads, kernel.Words(len(t.Firsts)))
	for from := 0; from < len(t.Firsts); from += batchLen {
		firsts := t.Firsts[from:min(from+batchLen, len(t.Firsts))]
		t.wide = sized(t.wide, len(firsts))
		kernel.Widen32(t.wide, firsts, -int64(from))
		kernel.Equal(t.heads[from/64:], t.wide, ordinals[:])
	}
	return t.heads
}

// EachHeads yields the positions of the events that are the first of their pairs, in ascending batches.
func (t *Table) EachHeads(yield func(positions []uint32) bool) { t.each(t.Heads(), yield) }

// EachRepeats is EachHeads for the other events.
func (t *Table) EachRepeats(yield func(positions []uint32) bool) {
	t.bitmap = sized(t.bitmap, len(t.Heads()))
	kernel.NotOf(t.bitmap, t.heads, len(t.Firsts))
	t.each(t.bitmap, yield)
}

func (t *Table) each(events []uint64, yield func([]uint32) bool) {
	const words = 32
	for from := 0; from < len(events); from += words {
		t.positions = kernel.AppendRowsFrom(t.positions[:0], events[from:min(from+words, len(events))], uint32(64*from))
		if !yield(t.positions) {
			return
		}
	}
}

// Keep moves the values at ascending positions to the front, and returns them. An empty column stays empty.
func Keep[T kernel.Plain](column []T, positions []uint32) []T {
	if len(column) == 0 || len(column) == len(positions) {
		return column
	}
	kernel.Take(column, column, positions)
	return column[:len(positions)]
}

// KeepHeads is Keep of the first event of each pair.
func KeepHeads[T kernel.Plain](t *Table, column []T) []T {
	kept := 0
	for heads := range t.EachHeads {
		kernel.Take(column[kept:], column, heads)
		kept += len(heads)
	}
	return column[:kept]
}

// AddUp adds the value of each event to that of the first of its pair.
func AddUp[T uint32 | int64](t *Table, column []T) {
	for repeats := range t.EachRepeats {
		addTo(column, t.Firsts, repeats)
	}
}

//go:noinline
func addTo[T uint32 | int64](column []T, firsts, repeats []uint32) {
	firsts = firsts[:len(column)]
	for _, i := range repeats {
		column[firsts[i]] += column[i]
	}
}
