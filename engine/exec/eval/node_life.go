package eval

import (
	"math"

	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/tile"
)

// A tile keeps each contact's number of events and the time of the last in Arrow arrays (tile.LifeArrays). Conditions that these
// decide read no block.

// lifeCounts returns the lifetime columns whose counts are those of a selector in a window, or nil: it has one type and no filter,
// and the window holds all events of the chunk.
func lifeCounts(w *Worker, sel *selector, win plan.Window, chunk int) *tile.Life {
	if !sel.all() || len(sel.events) != 1 {
		return nil
	}
	t := w.view.Tile(sel.events[0], chunk)
	if t == nil || t.Life() == nil || sel.from(sel.events[0], win) > t.Start() || win.To < t.Life().MaxTime() {
		return nil
	}
	return t.Life()
}

// countsByLife is didNode.counts from the lifetime columns.
func (d *didNode) countsByLife(w *Worker, s *Source, life *tile.Life, out []uint64) {
	defer w.Release(w.Mark())
	counts := w.OfLifeCounts(life, s.n)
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

// countByLife returns count() from the lifetime columns, or nil if they do not have it.
func (a *aggregate) countByLife(w *Worker, s *Source) *vector.Vector {
	if a.fold.Fn != plan.AggCount {
		return nil
	}
	life := lifeCounts(w, a.sel, a.written.Window, s.chunk)
	if life == nil {
		return nil
	}
	return w.OfLifeCounts(life, s.n)
}

// byLife answers existence from the time of each row's last event, if it may and if that is cheaper: it may unless
// many rows have later ones than those of the window.
func (d *didNode) byLife(w *Worker, s *Source, event schema.EventID, alive []uint64, bits *[kernel.RowWords]uint64) bool {
	t := w.view.Tile(event, s.chunk)
	if t == nil {
		return true
	}
	if !d.lifeAnswers(t, s.n) {
		return false
	}
	life, win := t.Life(), plan.Window{From: d.sel.from(event, d.win), To: d.win.To}
	if life.MaxTime() <= win.To {
		setByLife(w, life, win.From, alive, s.n, bits)
		return true
	}
	defer w.Release(w.Mark())
	later := w.laterRows(t, win.To, s.n, alive)
	if kernel.Count(later[:]) > fewRows {
		return false
	}
	seen := w.RowBits()
	setByLife(w, life, win.From, alive, s.n, seen)
	w.settle(t, win, later, nil, seen[:])
	kernel.Or(bits[:], seen[:])
	return true
}

// lifeAnswers says whether the lifetime columns of a tile of a chunk of n rows tell of most rows what is asked, and are
// the cheaper way.
func (d *didNode) lifeAnswers(t *tile.Tile, n int) bool {
	return d.sel.all() && lifeCovers(t, d.win) && t.About(d.win.From, d.win.To) >= lifeCost(t.Life(), n)
}

// lifeCost is the number of events whose rows are set in the time that lifetime columns take.
func lifeCost(l *tile.Life, n int) int {
	if l.Arrays().Rows != nil {
		return l.Len()
	}
	return n / 8
}

// setByLife sets the rows of alive whose last event is at or after from, and maybe others of them that are not alive. The
// unit of a row's last event decides, but for the rows of the unit in which the window begins.
func setByLife(w *Worker, l *tile.Life, from int64, alive []uint64, n int, bits *[kernel.RowWords]uint64) {
	if from > l.MaxTime() {
		return
	}
	arrays := l.Arrays()
	if arrays.Rows != nil {
		setListedByLife(arrays, from, bits)
		return
	}
	defer w.Release(w.Mark())
	units := arrays.Units.Uint8Values()[:n]
	later, edge := w.Words(n), w.Words(n)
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
	rows, few := w.EdgeRows(edge, n)
	if !few {
		if hasOffsets { // they leave the rows of one second to be looked at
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

// setListedByLife is setByLife where the rows with events are listed. Whether a row is in the window cannot be predicted,
// so only the second in which the window begins takes a branch.
func setListedByLife(life *tile.LifeArrays, from int64, bits *[kernel.RowWords]uint64) {
	rows := life.Rows.Uint16Values()
	if from <= 0 {
		kernel.SetRows(bits, rows)
		return
	}
	secs := life.Seconds.Uint32Values()[:len(rows)]
	edge := calendar.FloorDiv(from, 1000)
	for i, r := range rows {
		before := edge - int64(secs[i])
		if before == 0 && from-edge*1000 <= msAt(life, i) {
			before = -1
		}
		bits[r>>6] |= uint64(before) >> 63 << (r & 63)
	}
}

func msAt(life *tile.LifeArrays, i int) int64 {
	if life.Millis == nil {
		return 0
	}
	return int64(life.Millis.Value(i))
}
