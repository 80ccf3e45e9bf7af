package eval

import (
	"github.com/musterdb/muster/engine/scan"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
)

// instantInts is the time of each contact's first or last event, or how long ago the last one was.
type instantInts struct {
	sel   *selector
	win   plan.Window
	first bool
	ago   bool // clock − time
	clock int64
}

// instantOf returns what an aggregate asks for, without its selector; false if that is no instant.
func instantOf(a *plan.Agg, clock int64) (*instantInts, bool) {
	x := &instantInts{win: a.Window, clock: clock}
	switch {
	case a.Fn == plan.AggRecency:
		x.ago = true
	case timed(a, plan.AggFirst, plan.AggMin):
		x.first = true
	case !timed(a, plan.AggLast, plan.AggMax):
		return nil, false
	}
	return x, true
}

func (x *instantInts) Read(w *Worker, s *Source, out *Ints) error {
	out.clear()
	out.I64 = scan.Sized(&out.buf, s.n)
	seen := w.Words(s.n)
	clear(seen)
	switch {
	case s.rows != nil:
		x.ofFew(w, s, out.I64, seen)
	case x.byLife(w, s):
		x.ofLife(w, s, out.I64, seen)
	default:
		if err := x.ofEvents(w, s, out.I64, seen); err != nil {
			return err
		}
	}
	if x.ago {
		for i, t := range out.I64 {
			out.I64[i] = x.clock - t
		}
	}
	out.Valid = seen
	out.Most = max(magnitude(x.clock), magnitude(x.win.To)) // events are not older than 1970
	return nil
}

// byLife says whether the lifetime columns have the answer.
func (x *instantInts) byLife(w *Worker, s *Source) bool {
	if x.first || !x.sel.all() || len(x.sel.events) != 1 {
		return false
	}
	t := w.view.Tile(x.sel.events[0], s.chunk)
	return t == nil || lifeCovers(t, x.win)
}

func (x *instantInts) few(w *Worker, s *Source) bool { return x.byLife(w, s) }

// window returns that in which events of the one type count.
func (x *instantInts) window() plan.Window {
	return plan.Window{From: x.sel.from(x.sel.events[0], x.win), To: x.win.To}
}

func (x *instantInts) ofFew(w *Worker, s *Source, times []int64, seen []uint64) {
	t, win := w.view.Tile(x.sel.events[0], s.chunk), x.window()
	if t == nil {
		return
	}
	var some [64]int64
	for i := range seen[:kernel.Words(len(s.rows))] {
		rows := s.rows[i<<6 : min(i<<6+64, len(s.rows))]
		seen[i] = t.Life().LastSince(rows, win.From, &some)
		copy(times[i<<6:], some[:len(rows)])
	}
	w.fewLater(t, win, s.rows, times, seen)
}

func (x *instantInts) ofLife(w *Worker, s *Source, times []int64, seen []uint64) {
	t, win := w.view.Tile(x.sel.events[0], s.chunk), x.window()
	if t == nil {
		return
	}
	life := t.Life()
	secs, ms := life.LastSeconds(), life.LastMS()
	if rows := life.Rows(); rows != nil {
		for i, r := range rows {
			if int(r) < s.n {
				times[r] = int64(secs[i])*1000 + msAt(ms, i)
			}
		}
	} else {
		for i := range times {
			times[i] = int64(secs[i]) * 1000
		}
		if ms != nil {
			for i := range times {
				times[i] += int64(ms[i])
			}
		}
	}
	defer w.Release(w.Mark())
	bits, alive := w.RowBits(), w.alive(s.chunk)
	setByLife(w, life, win.From, alive, s.n, bits)
	copy(seen, bits[:len(seen)])
	if life.MaxTime() > win.To {
		w.settle(t, win, w.laterRows(t, win.To, s.n, alive), times, seen)
	}
}

// ofEvents looks at every event in the window.
func (x *instantInts) ofEvents(w *Worker, s *Source, times []int64, seen []uint64) error {
	for c := w.cursor(x.sel, x.win, s.chunk); c.advance(); {
		mark := w.Mark()
		taken, err := c.events()
		if err != nil {
			return err
		}
		rows := c.block.Rows()
		for i := range scan.RowsOf(taken) {
			r, t := rows[i], c.block.Time(i)
			if seen[r>>6]>>(r&63)&1 == 0 {
				seen[r>>6] |= 1 << (r & 63)
				times[r] = t
			} else if (t < times[r]) == x.first {
				times[r] = t
			}
		}
		w.Release(mark)
	}
	return nil
}
