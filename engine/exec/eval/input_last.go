package eval

import (
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// lastByLifetime reports whether the aggregate is the time of the last event, and the lifetime columns have it.
func (a *aggregate) lastByLifetime(w *Worker, s *Source) bool {
	if a.normalised.Fn != plan.AggMax || !a.sel.isUnfiltered() || len(a.sel.events) != 1 || !a.isLastTime() {
		return false
	}
	t := w.view.Tile(a.sel.events[0], s.chunk)
	return t == nil || lifetimeCovers(t, a.original.Window)
}

// lastTimes reads the aggregate from the lifetime columns.
func (a *aggregate) lastTimes(w *Worker, s *Source) *vector.Vector {
	t := w.view.Tile(a.sel.events[0], s.chunk)
	win := a.lifetimeWindow()
	if t == nil || max(win.From, t.Start()) > min(win.To, t.Life().MaxTime()) {
		return w.Nulls(s.n)
	}
	times := vector.Buffer[int64](&w.Scratch, s.n)
	seen := w.Words(s.n)
	if s.rows != nil {
		a.lastOfSelection(w, s, times, seen)
	} else {
		a.lastOfAll(w, s, times, seen)
	}
	return w.OfInts(schema.KindTimestamp, times, seen, max(win.From, t.Start()), min(win.To, t.Life().MaxTime()))
}

// lifetimeWindow returns the window in which events of the one type count.
func (a *aggregate) lifetimeWindow() plan.Window {
	return plan.Window{From: a.sel.from(a.sel.events[0], a.original.Window), To: a.original.Window.To}
}

func (a *aggregate) lastOfSelection(w *Worker, s *Source, times []int64, seen []uint64) {
	t := w.view.Tile(a.sel.events[0], s.chunk)
	win := a.lifetimeWindow()
	var subset [64]int64
	for i := range seen[:kernel.Words(len(s.rows))] {
		rows := s.rows[i<<6 : min(i<<6+64, len(s.rows))]
		seen[i] = t.Life().LastSince(rows, win.From, &subset)
		copy(times[i<<6:], subset[:len(rows)])
	}
	w.correctSelection(t, win, s.rows, times, seen)
}

func (a *aggregate) lastOfAll(w *Worker, s *Source, times []int64, seen []uint64) {
	t := w.view.Tile(a.sel.events[0], s.chunk)
	win := a.lifetimeWindow()
	lifetime := t.Life()
	lifetime.ReadLast(times)
	defer w.Release(w.Mark())
	bits := w.RowBits()
	alive := w.alive(s.chunk)
	setByLifetime(w, lifetime, win.From, alive, s.n, bits)
	copy(seen, bits[:len(seen)])
	kernel.And(seen, alive) // the times of other rows are not corrected below
	if lifetime.MaxTime() > win.To {
		w.correctLaterRows(t, win, w.laterRows(t, win.To, s.n, alive), times, seen)
	}
}
