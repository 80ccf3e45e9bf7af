package eval

import (
	"math"

	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/tile"
)

// A tile keeps each contact's number of events and the time of the last in Arrow arrays (tile.LifeArrays). Conditions that these
// decide read no block.

// lifetimeCounts returns the lifetime columns that can answer a count, or nil. The selector must have one event type and no
// filter, and the window must cover all events of the chunk.
func lifetimeCounts(w *Worker, sel *selector, win plan.Window, chunk int) *tile.Life {
	if !sel.isUnfiltered() || len(sel.events) != 1 {
		return nil
	}
	t := w.view.Tile(sel.events[0], chunk)
	if t == nil || t.Life() == nil || sel.from(sel.events[0], win) > t.Start() || win.To < t.Life().MaxTime() {
		return nil
	}
	return t.Life()
}

// countsByLifetime is didNode.counts from the lifetime columns.
func (d *didNode) countsByLifetime(w *Worker, s *Source, lifetime *tile.Life, out []uint64) {
	defer w.Release(w.Mark())
	counts := w.OfLifeCounts(lifetime, s.n)
	hi := min(d.max, uint64(counts.Hi))
	switch {
	case d.min > hi:
		clear(out)
	case counts.Width() == 1:
		kernel.Range8(out, counts.U8(), uint8(d.min), uint8(hi))
	case counts.Width() == 2:
		kernel.Range16(out, counts.U16(), uint16(d.min), uint16(hi))
	default:
		kernel.Range32(out, counts.U32(), uint32(d.min), uint32(hi))
	}
}

// countByLifetime returns count() from the lifetime columns, or nil if they do not have it.
func (a *aggregate) countByLifetime(w *Worker, s *Source) *vector.Vector {
	if a.normalised.Fn != plan.AggCount {
		return nil
	}
	lifetime := lifetimeCounts(w, a.sel, a.original.Window, s.chunk)
	if lifetime == nil {
		return nil
	}
	return w.OfLifeCounts(lifetime, s.n)
}

// byLifetime tests existence with each row's last event time. It returns false if scanning blocks is cheaper, or many rows
// have events after the window.
func (d *didNode) byLifetime(w *Worker, s *Source, event schema.EventID, alive []uint64, bits *[kernel.RowWords]uint64) bool {
	t := w.view.Tile(event, s.chunk)
	if t == nil {
		return true
	}
	if !d.prefersLifetime(t, s.n) {
		return false
	}
	lifetime := t.Life()
	win := plan.Window{From: d.sel.from(event, d.win), To: d.win.To}
	if lifetime.MaxTime() <= win.To {
		setByLifetime(w, lifetime, win.From, alive, s.n, bits)
		return true
	}
	defer w.Release(w.Mark())
	later := w.laterRows(t, win.To, s.n, alive)
	if kernel.Count(later[:]) > min(maxSelection, s.n/4) {
		return false
	}
	seen := w.RowBits()
	setByLifetime(w, lifetime, win.From, alive, s.n, seen)
	w.correctLaterRows(t, win, later, nil, seen[:])
	kernel.Or(bits[:], seen[:])
	return true
}

// prefersLifetime reports whether the lifetime columns apply, and are cheaper than the blocks for a chunk of n rows.
func (d *didNode) prefersLifetime(t *tile.Tile, n int) bool {
	return d.sel.isUnfiltered() && lifetimeCovers(t, d.win) && t.About(d.win.From, d.win.To) >= lifetimeCost(t.Life(), n)
}

// lifetimeCost returns the cost of reading the lifetime columns, in scanned events.
func lifetimeCost(l *tile.Life, n int) int {
	if l.Arrays().Rows != nil {
		return l.Len()
	}
	return n / 8
}

// setByLifetime sets the alive rows whose last event is at or after from, and possibly rows that are not alive. A one-byte
// coarse time (the unit) decides all rows except those in the same unit as from.
func setByLifetime(w *Worker, l *tile.Life, from int64, alive []uint64, n int, bits *[kernel.RowWords]uint64) {
	if from > l.MaxTime() {
		return
	}
	arrays := l.Arrays()
	if arrays.Rows != nil {
		setListedByLifetime(w, arrays, from, bits)
		return
	}
	defer w.Release(w.Mark())
	units := arrays.Units.Uint8Values()[:n]
	later := w.Words(n)
	edge := w.Words(n)
	if from <= 0 {
		kernel.Range8(later, units, 1, math.MaxUint8)
		kernel.Or(bits[:len(later)], later)
		return
	}
	second := uint32(from / 1000)
	unit, hasOffsets := l.Unit(second)
	kernel.Split8(later, edge, units, unit)
	kernel.Or(bits[:len(later)], later)
	kernel.And(edge, alive)
	rows, isSelective := w.EdgeRows(edge, n)
	if !isSelective {
		if hasOffsets { // offsets decide all but the rows in the boundary second
			unsure := w.Words(n)
			kernel.Edges16(later, unsure, arrays.Offsets.Uint16Values()[:n], uint16(second), math.MaxUint16)
			kernel.And(later, edge)
			kernel.AndNot(later, unsure)
			kernel.Or(bits[:len(later)], later)
			kernel.And(edge, unsure)
		}
		rows = w.ListRows(edge)
	}
	l.MarkSince(bits, rows, from)
}

// setListedByLifetime is setByLifetime where the rows with events are listed. from is not after the last event.
func setListedByLifetime(w *Worker, lifetime *tile.LifeArrays, from int64, bits *[kernel.RowWords]uint64) {
	rows := lifetime.Rows.Uint16Values()
	if from <= 0 {
		kernel.SetRows(bits, rows)
		return
	}
	secs := lifetime.Seconds.Uint32Values()[:len(rows)]
	defer w.Release(w.Mark())
	within, edge := w.Words(len(rows)), w.Words(len(rows))
	kernel.Edges32(within, edge, secs, uint32(from/1000), math.MaxUint32)
	for i := range scan.RowsOf(edge) {
		if int64(secs[i])*1000+msAt(lifetime, i) < from {
			within[i>>6] &^= 1 << (i & 63)
		}
	}
	kernel.SetRowsSel(bits, rows, within)
}

func msAt(lifetime *tile.LifeArrays, i int) int64 {
	if lifetime.Millis == nil {
		return 0
	}
	return int64(lifetime.Millis.Value(i))
}
