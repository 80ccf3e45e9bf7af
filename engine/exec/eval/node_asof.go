package eval

import (
	"math/bits"

	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/tile"
)

// The lifetime columns hold each row's last event, which may be after the statement's clock: device clocks run ahead, and AS
// OF looks back. For those rows, usually few, this file finds the last event within the window by scanning blocks.

// lastInWindow finds the last event in the window for each pending row, and clears the rows that have one. The returned
// times are valid for those rows until the next call.
func (w *Worker) lastInWindow(t *tile.Tile, win plan.Window, pending *[kernel.RowWords]uint64) *[kernel.Rows]int64 {
	if w.lastTimes == nil {
		w.lastTimes = new([kernel.Rows]int64)
	}
	defer w.Release(w.Mark())
	found := w.RowBits()
	blocks := t.Blocks()
	for i := len(blocks) - 1; i >= 0 && kernel.Any(pending[:]); i-- { // no event of a block is later than one of the next
		b := blocks[i]
		if b.MaxTime() < win.From {
			break
		}
		if b.MinTime() <= win.To && w.latestOf(b, win, pending, found) {
			kernel.AndNot(pending[:], found[:])
		}
	}
	return w.lastTimes
}

// latestOf records, in w.lastTimes and found, each pending row's latest event in the block and window. It reports whether there
// was any.
func (w *Worker) latestOf(b tile.Block, win plan.Window, pending, found *[kernel.RowWords]uint64) (foundAny bool) {
	defer w.Release(w.Mark())
	rows, times := b.Rows(), w.lastTimes
	events, within := w.Words(b.Len()), w.Words(b.Len())
	kernel.GatherBits(events, pending, rows)
	if b.MinTime() < win.From || b.MaxTime() > win.To {
		EventsWithin(w, within, b, win)
		kernel.And(events, within)
	}
	for i := range scan.RowsOf(events) {
		r, at := rows[i], b.Time(i)
		word := r >> 6
		bit := uint64(1) << (r & 63)
		if found[word]&bit == 0 || at > times[r] {
			times[r] = at
		}
		found[word] |= bit
		foundAny = true
	}
	return foundAny
}

// correctSelection fixes results from the lifetime columns for selected rows whose last event is after the window. Bit i of
// seen and times[i] belong to rows[i].
func (w *Worker) correctSelection(t *tile.Tile, win plan.Window, rows []uint16, times []int64, seen []uint64) {
	if t.Life().MaxTime() <= win.To {
		return
	}
	defer w.Release(w.Mark())
	pending := w.RowBits()
	later := w.Words(len(rows))
	clear(later)
	for i := range scan.RowsOf(seen) {
		if times[i] > win.To {
			later[i>>6] |= 1 << (i & 63)
			pending[rows[i]>>6] |= 1 << (rows[i] & 63)
		}
	}
	last := w.lastInWindow(t, win, pending)
	for i := range scan.RowsOf(later) {
		if r := rows[i]; pending[r>>6]>>(r&63)&1 != 0 {
			seen[i>>6] &^= 1 << (i & 63)
		} else {
			times[i] = last[r]
		}
	}
}

// laterRows returns the rows of a chunk of n rows that are alive and whose last event is later than to.
func (w *Worker) laterRows(t *tile.Tile, to int64, n int, alive []uint64) *[kernel.RowWords]uint64 {
	later := w.RowBits()
	setByLifetime(w, t.Life(), to+1, alive, n, later)
	kernel.And(later[:len(alive)], alive)
	clear(later[len(alive):])
	return later
}

// correctLaterRows is like correctSelection for a whole chunk. later marks the rows to fix. times may be nil.
func (w *Worker) correctLaterRows(t *tile.Tile, win plan.Window, later *[kernel.RowWords]uint64, times []int64, seen []uint64) {
	defer w.Release(w.Mark())
	pending := w.RowBits()
	*pending = *later
	last := w.lastInWindow(t, win, pending)
	for k := range seen {
		seen[k] &^= pending[k]
		for word := later[k] &^ pending[k]; word != 0 && times != nil; word &= word - 1 {
			r := k<<6 + bits.TrailingZeros64(word)
			times[r] = last[r]
		}
	}
}
