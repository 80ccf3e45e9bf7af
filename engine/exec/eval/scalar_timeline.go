package eval

import (
	"cmp"
	"slices"

	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/tile"
)

// timeline is the events of one aggregate or condition, gathered by contact: one pass over the blocks of
// a chunk and a counting sort by row, whatever the number of contacts that are asked.
type timeline struct {
	of         plan.Expr
	sel        *selector
	win        plan.Window
	own        *ends            // of the contacts' own, nil if there are none
	zone       *calendar.Zone   // in which days are counted
	value      *scalar.Computed // of an aggregate that takes more than a property
	eventMerge *mergedEvents    // events of several selectors, instead of what follows
	blocks     []eventBlock
	start      []uint32 // of each row's moments; one more than rows
	at         []moment
}

type eventBlock struct {
	event schema.EventID
	block tile.Block
}

// moment is one event. At equal times the order of types, then of arrival, decides: blocks are numbered
// type after type in creation order, and all events of a type and time are in one block in arrival order.
type moment struct {
	time  int64
	block uint32
	i     uint32
}

const momentBytes = 16

func compareMoments(a, b moment) int {
	return cmp.Or(cmp.Compare(a.time, b.time), cmp.Compare(a.block, b.block), cmp.Compare(a.i, b.i))
}

func sortMoments(events []moment) { slices.SortFunc(events, compareMoments) }

// extremeMoment returns the last event in total order if sign is 1, the first if it is −1.
func extremeMoment(events []moment, sign int) moment {
	best := events[0]
	for _, m := range events[1:] {
		if compareMoments(m, best)*sign > 0 {
			best = m
		}
	}
	return best
}

// row returns the events of a row, in no order.
func (l *timeline) row(i int) []moment { return l.at[l.start[i]:l.start[i+1]] }

// days counts the distinct days of the zone.
func (l *timeline) days(events []moment) int {
	days := make([]int64, 0, 16)
	for _, m := range events {
		days = append(days, l.zone.DayOf(m.time))
	}
	slices.Sort(days)
	return len(slices.Compact(days))
}

// eventsOf is what a timeline of an expression gathers.
type eventsOf struct {
	of         plan.Expr
	sel        *selector
	win        plan.Window
	own        *ends
	zone       *calendar.Zone
	value      *scalar.Computed
	eventMerge *eventMerge // if it is not nil, sel, win and own are not used
}

// eventsOf compiles the selectors of the aggregates and event conditions in expressions, and of those in the ends of
// their windows.
func (c *compiler) eventsOf(xs []plan.Expr) ([]eventsOf, error) {
	out := make([]eventsOf, 0, len(xs))
	for _, x := range xs {
		if r, ok := x.(*plan.Related); ok {
			more, err := c.eventsOfRelated(r)
			if out = append(out, more...); err != nil {
				return nil, err
			}
			continue
		}
		e, needs, err := c.eventsOfOne(x)
		if err != nil {
			return nil, err
		}
		out = append(out, e)
		if len(needs) == 0 {
			continue
		}
		more, err := c.eventsOf(needs)
		if err != nil {
			return nil, err
		}
		out = append(out, more...)
	}
	return out, nil
}

// eventsOfRelated compiles a question that has an index in the place of a timeline. Only the ends of its window may need some.
func (c *compiler) eventsOfRelated(x *plan.Related) ([]eventsOf, error) {
	n, err := c.related(x)
	if err != nil {
		return nil, err
	}
	var out []eventsOf
	for _, b := range n.bounds {
		out = append(out, b.at.events...)
	}
	return out, nil
}

func (c *compiler) eventsOfOne(x plan.Expr) (e eventsOf, needs []plan.Expr, err error) {
	e = eventsOf{of: x, zone: c.env.Zone}
	if j, err := c.mergeOf(x); j != nil || err != nil {
		e.eventMerge = j
		return e, j.needs(), err
	}
	var sel *plan.Selector
	zone := ""
	switch x := x.(type) {
	case *plan.Agg:
		sel, e.win, zone = x.Sel, x.Window, x.Zone
		if e.value, err = scalar.CompileComputed(x, c.env); err != nil {
			return e, nil, err
		}
	case *plan.Did:
		sel, e.win, zone = x.Sel, x.Window, x.Zone
	case *plan.Nth:
		sel, e.win = x.Sel, plan.Window{From: plan.MinTime, To: c.env.Clock, Own: x.Window.Own}
	}
	if zone != "" {
		if e.zone, err = calendar.Load(zone); err != nil {
			return e, nil, err
		}
	}
	if e.own, needs, err = c.ends(e.win); err != nil {
		return e, nil, err
	}
	e.sel, err = c.selector(sel)
	return e, needs, err
}

// gather collects the events of the rows alive.
func (w *Worker) gather(e *eventsOf, chunk int, alive []uint64) (*timeline, error) {
	if e.eventMerge != nil {
		rows, err := e.eventMerge.gather(w, chunk, alive)
		return &timeline{of: e.of, zone: e.zone, eventMerge: rows}, err
	}
	l := &timeline{
		of: e.of, sel: e.sel, win: e.win, own: e.own, zone: e.zone, value: e.value, start: make([]uint32, w.view.ChunkLen(chunk)+1),
	}
	mask := new([kernel.RowWords]uint64)
	copy(mask[:], alive)
	if err := l.count(w, chunk, mask); err != nil {
		return nil, err
	}
	total := uint32(0)
	for i, n := range l.start {
		l.start[i] = total
		total += n
	}
	if err := w.Reserve(int64(total) * momentBytes); err != nil {
		return nil, err
	}
	l.at = make([]moment, total)
	return l, l.fill(w, chunk, mask)
}

// Free returns the memory of timelines to the budget.
func (w *Worker) Free(lines Timelines) {
	for _, l := range lines {
		w.used -= int64(len(l.at)) * momentBytes
		if l.eventMerge != nil {
			w.used -= l.eventMerge.bytes()
		}
	}
}

// count notes the blocks and counts each row's events in start.
func (l *timeline) count(w *Worker, chunk int, mask *[kernel.RowWords]uint64) error {
	for c := w.cursorFor(l.sel, l.win, chunk, mask); c.advance(); {
		mark := w.Mark()
		taken, err := c.eventsOf(mask)
		if err != nil {
			return err
		}
		rows := c.block.Rows()
		for i := range scan.RowsOf(taken) {
			l.start[rows[i]]++
		}
		w.Release(mark)
		l.blocks = append(l.blocks, eventBlock{c.event, c.block})
		if err := w.Check(); err != nil {
			return err
		}
	}
	return nil
}

// fill places the events: start[r] moves to the end of row r, which is the start of the next, and back.
func (l *timeline) fill(w *Worker, chunk int, mask *[kernel.RowWords]uint64) error {
	next := slices.Clone(l.start)
	n := uint32(0)
	for c := w.cursorFor(l.sel, l.win, chunk, mask); c.advance(); n++ {
		mark := w.Mark()
		taken, err := c.eventsOf(mask)
		if err != nil {
			return err
		}
		rows := c.block.Rows()
		for i := range scan.RowsOf(taken) {
			r := rows[i]
			l.at[next[r]] = moment{c.block.Time(i), n, uint32(i)}
			next[r]++
		}
		w.Release(mark)
		if err := w.Check(); err != nil {
			return err
		}
	}
	return nil
}
