package incremental

import (
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// did compiles DID: a history test, an anti-join, or a threshold on a count.
func (l *linker) did(x *plan.Did) test {
	if h, ok := asHistory(x); ok {
		return l.history(h)
	}
	if x.Without != nil {
		return l.without(x)
	}
	t := l.frequency(x)
	return func(c *contact) scalar.Tri { return t.test(c.measure(t.measure), c.clock) }
}

// nth compiles the test that the N-th event, or the last if N is 0, is in a window.
func (l *linker) nth(x *plan.Nth) test {
	sel := l.selector(x.Sel, x.Sel.Filter)
	win := l.window(x.Window)
	return func(c *contact) scalar.Tri {
		events := between(c.selected(sel), 0, c.clock)
		if len(events) == 0 || x.N > uint64(len(events)) {
			return scalar.False
		}
		e := events[len(events)-1]
		if x.N > 0 {
			e = events[x.N-1]
		}
		from, to, _ := win.bounds(c)
		return scalar.Truth(from <= e.Time && e.Time <= to)
	}
}

// aggregate computes a plan.Agg for engine/scalar.
type aggregate func(*contact) (scalar.Value, error)

func (l *linker) aggregate(x *plan.Agg) aggregate {
	// These functions are measures, which are computed once and shared between terms.
	if x.Fn == plan.AggCount || x.Fn == plan.AggDays || x.Fn == plan.AggRecency {
		m := l.measure(x)
		return func(c *contact) (scalar.Value, error) {
			if v := c.measure(m.number); v.state == fits {
				return scalar.Of(schema.Value{Kind: x.T.Kind, I: v.value}), nil
			}
			return scalar.Value{}, nil
		}
	}
	sel := l.selector(x.Sel, x.Sel.Filter)
	win := l.window(x.Window)
	if x.Fn == plan.AggShare {
		every := l.selector(x.Sel, nil)
		return func(c *contact) (scalar.Value, error) {
			matching, _ := c.within(sel, &win)
			all, _ := c.within(every, &win)
			return scalar.Share(uint64(len(matching)), uint64(len(all)))
		}
	}
	if x.Arg != nil || x.Rank != nil {
		return l.computed(x, sel, &win)
	}

	// What remains is an aggregate of one stored property, or of the events' times.
	var prop property
	if x.Prop != nil {
		prop = l.property(x.Prop)
	}
	return func(c *contact) (scalar.Value, error) {
		events, known := c.within(sel, &win)
		n := len(events)
		switch {
		case !known, n == 0 && x.Fn != plan.AggDistinct:
			return scalar.Value{}, nil
		case x.Fn == plan.AggGap:
			return scalar.Gap(events[0].Time, events[n-1].Time, n)
		case x.Fn == plan.AggFirst:
			return scalar.Of(c.valueOf(prop, events[0])), nil
		case x.Fn == plan.AggLast:
			return scalar.Of(c.valueOf(prop, events[n-1])), nil
		}
		return c.aggregator.Of(x, n, func(i int) schema.Value { return c.valueOf(prop, events[i]) })
	}
}
