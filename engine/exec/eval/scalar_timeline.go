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

// timeline holds the events of one aggregate or condition for a chunk, grouped by contact with a counting sort.
type timeline struct {
	expr       plan.Expr
	coverage   *coverage // nil unless it has only the contacts that ask for it
	sel        *selector
	win        plan.Window
	bounds     *windowBounds    // nil unless the window is per contact
	zone       *calendar.Zone   // in which days are counted
	value      *scalar.Computed // of an aggregate that takes more than a property
	eventMerge *mergedEvents    // replaces the fields below for a condition with several selectors
	blocks     []eventBlock
	start      []uint32 // where each row's events start, with a final end offset
	events     []timedEvent
}

type eventBlock struct {
	event schema.EventID
	block tile.Block
}

// timedEvent locates one event. Ties in time are broken by event type and then arrival. Comparing block and i does that,
// because blocks are numbered by type in creation order, and simultaneous events of a type are in one block in arrival
// order.
type timedEvent struct {
	time  int64
	block uint32
	i     uint32
}

const timedEventBytes = 16

func compareTimedEvents(a, b timedEvent) int {
	return cmp.Or(cmp.Compare(a.time, b.time), cmp.Compare(a.block, b.block), cmp.Compare(a.i, b.i))
}

func sortTimedEvents(events []timedEvent) { slices.SortFunc(events, compareTimedEvents) }

// extremeTimedEvent returns the last event in total order if sign is 1, the first if it is -1.
func extremeTimedEvent(events []timedEvent, sign int) timedEvent {
	best := events[0]
	for _, m := range events[1:] {
		if compareTimedEvents(m, best)*sign > 0 {
			best = m
		}
	}
	return best
}

// row returns the events of a row, in no order.
func (l *timeline) row(i int) []timedEvent { return l.events[l.start[i]:l.start[i+1]] }

// days counts the distinct days of the zone.
func (l *timeline) days(events []timedEvent) int {
	days := make([]int64, 0, 16)
	for _, m := range events {
		days = append(days, l.zone.DayOf(m.time))
	}
	slices.Sort(days)
	return len(slices.Compact(days))
}

// timelineSpec says which events to gather for an expression.
type timelineSpec struct {
	expr       plan.Expr
	sel        *selector
	win        plan.Window
	bounds     *windowBounds
	zone       *calendar.Zone
	value      *scalar.Computed
	eventMerge *eventMerge // if set, sel, win and bounds are unused
}

// timelineSpecs compiles the specs for aggregates and event conditions, including those nested in their window bounds.
func (c *compiler) timelineSpecs(xs []plan.Expr) ([]timelineSpec, error) {
	out := make([]timelineSpec, 0, len(xs))
	for _, x := range xs {
		if r, ok := x.(*plan.Related); ok {
			more, err := c.relatedTimelineSpecs(r)
			out = append(out, more...)
			if err != nil {
				return nil, err
			}
			continue
		}
		e, needs, err := c.timelineSpec(x)
		if err != nil {
			return nil, err
		}
		out = append(out, e)
		if len(needs) == 0 {
			continue
		}
		more, err := c.timelineSpecs(needs)
		if err != nil {
			return nil, err
		}
		out = append(out, more...)
	}
	return out, nil
}

// relatedTimelineSpecs compiles a correlated subquery. It uses an index, so only its time bounds can need timelines.
func (c *compiler) relatedTimelineSpecs(x *plan.Related) ([]timelineSpec, error) {
	n, err := c.related(x)
	if err != nil {
		return nil, err
	}
	var out []timelineSpec
	for _, b := range n.bounds {
		out = append(out, b.at.events...)
	}
	return out, nil
}

func (c *compiler) timelineSpec(x plan.Expr) (e timelineSpec, needs []plan.Expr, err error) {
	e = timelineSpec{expr: x, zone: c.env.Zone}
	if merge, err := c.mergeOf(x); merge != nil || err != nil {
		e.eventMerge = merge
		return e, merge.needs(), err
	}

	// Everything else reads one selector in one window.
	var sel *plan.Selector
	zone := ""
	switch x := x.(type) {
	case *plan.Agg:
		sel = x.Sel
		e.win = x.Window
		zone = x.Zone
		e.value, err = scalar.CompileComputed(x, c.env)
		if err != nil {
			return e, nil, err
		}
	case *plan.Did:
		sel = x.Sel
		e.win = x.Window
		zone = x.Zone
	case *plan.Nth:
		sel = x.Sel

		// The position of an event counts from the start of history, not of the window.
		e.win = plan.Window{From: plan.MinTime, To: c.env.Clock, Own: x.Window.Own}
	}
	if zone != "" {
		e.zone, err = calendar.Load(zone)
		if err != nil {
			return e, nil, err
		}
	}
	e.bounds, needs, err = c.windowBounds(e.win)
	if err != nil {
		return e, nil, err
	}
	e.sel, err = c.selector(sel)
	return e, needs, err
}

// gather collects the events of the alive rows.
func (w *Worker) gather(e *timelineSpec, chunk int, alive []uint64) (*timeline, error) {
	if e.eventMerge != nil {
		rows, err := e.eventMerge.gather(w, chunk, alive)
		return &timeline{expr: e.expr, zone: e.zone, eventMerge: rows}, err
	}
	l := &timeline{
		expr:   e.expr,
		sel:    e.sel,
		win:    e.win,
		bounds: e.bounds,
		zone:   e.zone,
		value:  e.value,
		start:  make([]uint32, w.view.ChunkLen(chunk)+1),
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
	if err := w.Reserve(int64(total) * timedEventBytes); err != nil {
		return nil, err
	}
	l.events = make([]timedEvent, total)
	return l, l.fill(w, chunk, mask)
}

// Free returns the memory of timelines to the budget.
func (w *Worker) Free(timelines Timelines) {
	for _, l := range timelines {
		w.usedBytes -= int64(len(l.events)) * timedEventBytes
		if l.eventMerge != nil {
			w.usedBytes -= l.eventMerge.bytes()
		}
	}
}

// count records the blocks and counts each row's events in start.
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

// fill is the second pass of the counting sort: it stores each event in its row's range.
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
			l.events[next[r]] = timedEvent{c.block.Time(i), n, uint32(i)}
			next[r]++
		}
		w.Release(mark)
		if err := w.Check(); err != nil {
			return err
		}
	}
	return nil
}
