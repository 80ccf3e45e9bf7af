package incremental

import (
	"github.com/musterdb/muster/engine/incremental/internal/eventcache"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
)

// contactEvents implements scalar.Events by moving the contact's current event.
type contactEvents struct {
	c      *contact
	events []eventcache.Event
}

// Len returns the number of events.
func (e *contactEvents) Len() int { return len(e.events) }

// Row moves to an event.
func (e *contactEvents) Row(i int) scalar.Row {
	e.c.event = e.events[i]
	return e.c
}

// computed compiles an aggregate whose argument is more than a property.
func (l *linker) computed(x *plan.Agg, sel *selector, win *window) aggregate {
	if x.Prop != nil {
		l.prepare(x.Prop)
	}
	computed, compileErr := scalar.CompileComputed(x, l.env)
	return func(c *contact) (scalar.Value, error) {
		events, known := c.within(sel, win)
		if !known || compileErr != nil {
			return scalar.Value{}, compileErr
		}
		return computed.Of(&c.aggregator, &contactEvents{c, events})
	}
}

// per is a compiled PER clause (plan.Leads).
type per struct {
	win        window
	summary    *scalar.Summary
	compileErr error
}

func (l *linker) perSelector(x *plan.Leads) *selector {
	l.prepare(x.Key)
	s := l.newSelector(x.Sel, x.Sel.Filter)
	s.unfilteredSlot = absent
	s.per = &per{win: l.window(x.Window)}
	s.per.summary, s.per.compileErr = scalar.CompileSummary(x.Key, x.Having, l.env)
	return s
}

// leading returns the first event of each PER group that passes HAVING, in order. A failure is not memoised, because every
// term that uses the selector must fail.
func (c *contact) leading(s *selector, list *selected) []eventcache.Event {
	events := between(c.applyFilter(s, list), 0, resolve(s.per.win.to, c.clock))
	err := s.per.compileErr
	var groups []scalar.Bundle
	if err == nil {
		groups, err = s.per.summary.Of(&c.aggregator, &contactEvents{c, events})
	}
	var leading []eventcache.Event
	for _, b := range groups {
		if b.Value.Tri() == scalar.True {
			leading = append(leading, events[b.First])
		}
	}
	eventcache.Sort(leading)
	list.visit = c.visit
	list.events = leading
	if err != nil {
		list.visit = ^c.visit
		c.recordError(err)
	}
	return leading
}
