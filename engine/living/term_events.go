package living

import (
	"slices"

	"github.com/musterdb/muster/engine/exact"
	"github.com/musterdb/muster/engine/past"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

func (l *linker) did(x *plan.Did) test {
	if x.Without != nil {
		return l.without(x)
	}
	t := l.frequency(x)
	return func(c *contact) scalar.Tri { return t.of(c.measure(t.measure), 0).tri() }
}

func (l *linker) nth(x *plan.Nth) test {
	sel, win := l.selector(x.Sel, x.Sel.Filter), l.window(x.Window)
	return func(c *contact) scalar.Tri {
		events := between(c.selected(sel), 0, c.clock)
		if len(events) == 0 || x.N > uint64(len(events)) {
			return scalar.False
		}
		e := events[len(events)-1]
		if x.N > 0 {
			e = events[x.N-1]
		}
		from, to, _ := win.ends(c)
		return scalar.Truth(from <= e.Time && e.Time <= to)
	}
}

// measure is an attribute or an aggregate that is a whole number. It is computed once for a contact, however many thresholds it has.
type measure struct {
	number int32
	attr   int // its place, where sel is nil
	fn     plan.AggFn
	sel    *selector
	win    window
	prop   property
	zone   *calendar.Zone
}

// measured is the value of a measure for the contact at hand.
type measured struct {
	visit uint64
	value int64
	state measuredState
}

type measuredState uint8

const (
	fits measuredState = iota
	null
	tooLarge // a sum beyond 64 bits
)

// measure returns the shared form of an aggregate, nil if it is no measure.
func (l *linker) measure(x *plan.Agg) *measure {
	m := &measure{fn: x.Fn}
	switch x.Fn {
	case plan.AggCount, plan.AggDays, plan.AggRecency:
	case plan.AggSum, plan.AggDistinct:
		m.prop = l.property(x.Prop)
		// Each type has dictionaries of its own, so the cells of two cannot be compared.
		if x.Prop.T.Kind == schema.KindFloat || slices.Min(m.prop) < lacking || x.Fn == plan.AggDistinct && len(x.Sel.Events) > 1 {
			return nil
		}
	default:
		return nil
	}
	m.sel, m.win, m.zone = l.selector(x.Sel, x.Sel.Filter), l.window(x.Window), l.zone(x.Zone)
	return l.share(x, m)
}

// share returns the measure that the network has for an expression, which is m if it had none.
func (l *linker) share(x plan.Expr, m *measure) *measure {
	key := plan.String(x)
	if l.measureByKey[key] == nil {
		m.number, l.measureByKey[key], l.measures = int32(len(l.measures)), m, append(l.measures, m)
	}
	return l.measureByKey[key]
}

func (l *linker) zone(name string) *calendar.Zone {
	if name != "" {
		if zone, err := calendar.Load(name); err == nil { // the binder has loaded it
			return zone
		}
	}
	return l.env.Zone
}

func (c *contact) measure(number int32) *measured {
	v := &c.numbers[number]
	if v.visit != c.visit {
		c.measureAnew(number)
	}
	return v
}

func (c *contact) measureAnew(number int32) {
	if counters := c.net.counters[number]; counters != nil {
		c.count(counters)
		return
	}
	m, v := c.net.measures[number], &c.numbers[number]
	if m.sel == nil {
		*v = measured{visit: c.visit, state: null}
		if chunk := c.column(m.attr); chunk != nil {
			v.value, v.state = chunk.Int(c.place()), fits
		}
		return
	}
	events, known := c.within(m.sel, &m.win)
	*v = measured{visit: c.visit}
	if c.failed { // the next term that asks must meet the error too
		v.visit = 0
	}
	switch {
	case !known, m.fn == plan.AggRecency && len(events) == 0:
		v.state = null
	case m.fn == plan.AggCount:
		v.value = int64(len(events))
	case m.fn == plan.AggRecency:
		v.value = c.clock - events[len(events)-1].Time
	case m.fn == plan.AggDays:
		v.value = c.days(events, m.zone)
	case m.fn == plan.AggDistinct:
		v.value = countDistinct(c.cellsOf(m.prop, events))
	default:
		v.value, v.state = sum(c.cellsOf(m.prop, events))
	}
}

// cellsOf returns the cells of a property that are not null, in scratch.
func (c *contact) cellsOf(p property, events []past.Event) []int64 {
	c.wholes = c.wholes[:0]
	for _, e := range events {
		if i := p[e.Slot]; i != lacking && c.history.Cell(e, i).Valid {
			c.wholes = append(c.wholes, c.history.Cell(e, i).Bits)
		}
	}
	return c.wholes
}

func (c *contact) days(events []past.Event, zone *calendar.Zone) int64 {
	if len(events) < 2 {
		return int64(len(events))
	}
	c.wholes = c.wholes[:0]
	for _, e := range events {
		c.wholes = append(c.wholes, zone.DayOf(e.Time))
	}
	return countDistinct(c.wholes)
}

func countDistinct(values []int64) int64 {
	slices.Sort(values)
	return int64(len(slices.Compact(values)))
}

func sum(values []int64) (int64, measuredState) {
	if len(values) == 0 {
		return 0, null
	}
	var total exact.Int128
	for _, v := range values {
		total.AddInt64(v)
	}
	if v, ok := total.Int64(); ok {
		return v, fits
	}
	return 0, tooLarge
}

// aggregate computes a plan.Agg for engine/scalar.
type aggregate func(*contact) (scalar.Value, error)

func (l *linker) aggregate(x *plan.Agg) aggregate {
	if x.Fn == plan.AggCount || x.Fn == plan.AggDays || x.Fn == plan.AggRecency {
		m := l.measure(x)
		return func(c *contact) (scalar.Value, error) {
			if v := c.measure(m.number); v.state == fits {
				return scalar.Of(schema.Value{Kind: x.T.Kind, I: v.value}), nil
			}
			return scalar.Value{}, nil
		}
	}
	sel, win := l.selector(x.Sel, x.Sel.Filter), l.window(x.Window)
	if x.Fn == plan.AggShare {
		every := l.selector(x.Sel, nil)
		return func(c *contact) (scalar.Value, error) {
			matching, _ := c.within(sel, &win)
			all, _ := c.within(every, &win)
			return scalar.Share(uint64(len(matching)), uint64(len(all)))
		}
	}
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
