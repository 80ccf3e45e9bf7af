package incremental

import (
	"github.com/musterdb/muster/engine/incremental/internal/eventcache"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
)

// contactEvents are the scalar.Events of the contact at hand. They move its event.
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

// computed is an aggregate that takes more of each event than a property.
func (l *linker) computed(x *plan.Agg, sel *selector, win *window) aggregate {
	if x.Prop != nil {
		l.prepare(x.Prop)
	}
	computed, refused := scalar.CompileComputed(x, l.env)
	return func(c *contact) (scalar.Value, error) {
		events, known := c.within(sel, win)
		if !known || refused != nil {
			return scalar.Value{}, refused
		}
		return computed.Of(&c.aggregator, &contactEvents{c, events})
	}
}

// per is a compiled plan.Leads.
type per struct {
	win     window
	summary *scalar.Summary
	refused error
}

func (l *linker) perSelector(x *plan.Leads) *selector {
	l.prepare(x.Key)
	s := l.newSelector(x.Sel, x.Sel.Filter)
	s.whole, s.per = lacking, &per{win: l.window(x.Window)}
	s.per.summary, s.per.refused = scalar.CompileSummary(x.Key, x.Having, l.env)
	return s
}

// leading returns the events that stand for all with their key, in total order. It notes them in the list unless that fails, since
// each term that asks has to fail.
func (c *contact) leading(s *selector, list *selected) []eventcache.Event {
	events, err := between(c.taken(s, list), 0, at(s.per.win.to, c.clock)), s.per.refused
	var bundles []scalar.Bundle
	if err == nil {
		bundles, err = s.per.summary.Of(&c.aggregator, &contactEvents{c, events})
	}
	var leading []eventcache.Event
	for _, b := range bundles {
		if b.Value.Tri() == scalar.True {
			leading = append(leading, events[b.First])
		}
	}
	eventcache.Sort(leading)
	if list.visit, list.events = c.visit, leading; err != nil {
		list.visit = ^c.visit
		c.check(err)
	}
	return leading
}
