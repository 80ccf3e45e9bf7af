package eval

import (
	"math/bits"

	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/tile"
)

// Lifetime columns tell the last event of each row, which may be later than the statement's clock: telephones run
// ahead, and AS OF looks back. For these rows, which mostly are few, the last event that counts is found in the blocks.

// lastCounted finds the last event in the window of each of the rows in asked. It takes the rows that have one out of
// asked, and returns when it was for those, until the next call.
func (w *Worker) lastCounted(t *tile.Tile, win plan.Window, asked *[kernel.RowWords]uint64) *[kernel.Rows]int64 {
	if w.counted == nil {
		w.counted = new([kernel.Rows]int64)
	}
	defer w.Release(w.Mark())
	found := w.RowBits()
	blocks := t.Blocks()
	for i := len(blocks) - 1; i >= 0 && kernel.Any(asked[:]); i-- { // no event of a block is later than one of the next
		b := blocks[i]
		if b.MaxTime() < win.From {
			break
		}
		if b.MinTime() <= win.To && latestOf(b, win, asked, found, w.counted) {
			for k := range asked {
				asked[k] &^= found[k]
				found[k] = 0
			}
		}
	}
	return w.counted
}

// latestOf sets times of the rows in asked that have an event in the window in a block, and these rows in found.
func latestOf(b tile.Block, win plan.Window, asked, found *[kernel.RowWords]uint64, times *[kernel.Rows]int64) (any bool) {
	for i, r := range b.Rows() {
		word, bit := r>>6, uint64(1)<<(r&63)
		if asked[word]&bit == 0 {
			continue
		}
		at := b.Time(i)
		if at < win.From || at > win.To {
			continue
		}
		if found[word]&bit == 0 || at > times[r] {
			times[r] = at
		}
		found[word] |= bit
		any = true
	}
	return any
}

// fewLater corrects what lifetime columns said of few rows: bit i of seen is that rows[i] has an event since the
// window's beginning, the last of all at times[i].
func (w *Worker) fewLater(t *tile.Tile, win plan.Window, rows []uint16, times []int64, seen []uint64) {
	if t.Life().MaxTime() <= win.To {
		return
	}
	defer w.Release(w.Mark())
	asked, later := w.RowBits(), w.Words(len(rows))
	clear(later)
	for i := range scan.RowsOf(seen) {
		if times[i] > win.To {
			later[i>>6] |= 1 << (i & 63)
			asked[rows[i]>>6] |= 1 << (rows[i] & 63)
		}
	}
	last := w.lastCounted(t, win, asked)
	for i := range scan.RowsOf(later) {
		if r := rows[i]; asked[r>>6]>>(r&63)&1 != 0 {
			seen[i>>6] &^= 1 << (i & 63)
		} else {
			times[i] = last[r]
		}
	}
}

// laterRows returns the rows of a chunk of n rows that are alive and whose last event is later than to.
func (w *Worker) laterRows(t *tile.Tile, to int64, n int, alive []uint64) *[kernel.RowWords]uint64 {
	later := w.RowBits()
	setByLife(w, t.Life(), to+1, alive, n, later)
	kernel.And(later[:len(alive)], alive)
	clear(later[len(alive):])
	return later
}

// settle corrects what lifetime columns said of the later rows of a chunk: seen are the rows with an event since the
// window's beginning, and times, unless it is nil, when their last one was.
func (w *Worker) settle(t *tile.Tile, win plan.Window, later *[kernel.RowWords]uint64, times []int64, seen []uint64) {
	defer w.Release(w.Mark())
	asked := w.RowBits()
	*asked = *later
	last := w.lastCounted(t, win, asked)
	for k := range seen {
		seen[k] &^= asked[k]
		for word := later[k] &^ asked[k]; word != 0 && times != nil; word &= word - 1 {
			r := k<<6 + bits.TrailingZeros64(word)
			times[r] = last[r]
		}
	}
}
