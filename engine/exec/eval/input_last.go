package eval

import (
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// lastByLife says whether the aggregate is the time of the last event, and the lifetime columns have it.
func (a *aggregate) lastByLife(w *Worker, s *Source) bool {
	if a.fold.Fn != plan.AggMax || !a.sel.all() || len(a.sel.events) != 1 || !a.isLastTime() {
		return false
	}
	t := w.view.Tile(a.sel.events[0], s.chunk)
	return t == nil || lifeCovers(t, a.written.Window)
}

// lastTimes reads the aggregate from the lifetime columns.
func (a *aggregate) lastTimes(w *Worker, s *Source) *vector.Vector {
	t, win := w.view.Tile(a.sel.events[0], s.chunk), a.lifeWindow()
	if t == nil || max(win.From, t.Start()) > min(win.To, t.Life().MaxTime()) {
		return w.Nulls(s.n)
	}
	times, seen := vector.Buffer[int64](&w.Scratch, s.n), w.Words(s.n)
	if s.rows != nil {
		a.lastOfFew(w, s, times, seen)
	} else {
		a.lastOfAll(w, s, times, seen)
	}
	return w.OfInts(schema.KindTimestamp, times, seen, max(win.From, t.Start()), min(win.To, t.Life().MaxTime()))
}

// lifeWindow returns the window in which events of the one type count.
func (a *aggregate) lifeWindow() plan.Window {
	return plan.Window{From: a.sel.from(a.sel.events[0], a.written.Window), To: a.written.Window.To}
}

func (a *aggregate) lastOfFew(w *Worker, s *Source, times []int64, seen []uint64) {
	t, win := w.view.Tile(a.sel.events[0], s.chunk), a.lifeWindow()
	var some [64]int64
	for i := range seen[:kernel.Words(len(s.rows))] {
		rows := s.rows[i<<6 : min(i<<6+64, len(s.rows))]
		seen[i] = t.Life().LastSince(rows, win.From, &some)
		copy(times[i<<6:], some[:len(rows)])
	}
	w.fewLater(t, win, s.rows, times, seen)
}

func (a *aggregate) lastOfAll(w *Worker, s *Source, times []int64, seen []uint64) {
	t, win := w.view.Tile(a.sel.events[0], s.chunk), a.lifeWindow()
	life := t.Life()
	life.ReadLast(times)
	defer w.Release(w.Mark())
	bits, alive := w.RowBits(), w.alive(s.chunk)
	setByLife(w, life, win.From, alive, s.n, bits)
	copy(seen, bits[:len(seen)])
	kernel.And(seen, alive) // the times of other rows are not corrected below
	if life.MaxTime() > win.To {
		w.settle(t, win, w.laterRows(t, win.To, s.n, alive), times, seen)
	}
}
