package incremental

import (
	"fmt"
	"slices"

	"github.com/musterdb/muster/engine/incremental/internal/eventcache"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
)

// selector is a plan.Selector that terms share, whatever their windows.
type selector struct {
	number         int
	types          []selectedType
	filter         test  // nil takes all
	unfilteredSlot int   // the slot of its only type if it selects all those events; otherwise absent
	delay          int64 // in ms: its terms ignore younger events
	per            *per  // nil without PER; with it, the other fields describe the events before grouping
}

// selectedType is one type of a selector's events.
type selectedType struct {
	slot int
	keep int64 // the first instant within retention
	// text is the cell index of the only text that the filter reads, or absent. table memoises the filter by that text's
	// code.
	text  int
	table truthColumn
}

// selected memoises the current contact's events that match a selector.
type selected struct {
	visit  uint64
	events []eventcache.Event
}

// selector returns the shared selector for the types of x and the given filter, and registers the current term as its
// reader.
func (l *linker) selector(x *plan.Selector, filter plan.Expr) *selector {
	return l.delayedSelector(x, filter, 0)
}

func (l *linker) delayedSelector(x *plan.Selector, filter plan.Expr, delay int64) *selector {
	leads, isPer := filter.(*plan.Leads)
	if isPer { // a new event changes the aggregates of an old one
		delay = 0
	}
	key := fmt.Sprint(delay, " ", plan.String(&plan.Did{Sel: &plan.Selector{Events: x.Events, Filter: filter, Keep: x.Keep}}))
	s := l.selectorByKey[key]
	if s == nil {
		if isPer {
			s = l.perSelector(leads)
		} else {
			s = l.newSelector(x, filter)
		}
		s.delay = delay
		l.selectorByKey[key] = s
	}
	l.termsBySelector[s.number] = appendNew(l.termsBySelector[s.number], l.term)
	return s
}

func (l *linker) newSelector(x *plan.Selector, filter plan.Expr) *selector {
	s := &selector{number: len(l.termsBySelector)}
	l.termsBySelector = append(l.termsBySelector, nil)
	var text property
	if filter != nil {
		s.filter = l.filter(filter)
		if p, ok := soleText(filter).(*plan.Prop); ok {
			text = l.property(p)
		}
	}
	for _, e := range x.Events {
		slot, _ := l.layout.Slot(e)
		t := selectedType{slot: slot, keep: x.Keep[e], text: absent}
		if text != nil && text[slot] >= 0 {
			t.text = text[slot]
			t.table = l.newTruthColumn(source{event: e, prop: l.layout[slot].Props[text[slot]]})
		}
		s.types = append(s.types, t)
		l.byType[slot] = append(l.byType[slot], s)
	}
	s.unfilteredSlot = absent
	if filter == nil && len(s.types) == 1 && s.types[0].keep == 0 {
		s.unfilteredSlot = s.types[0].slot
	}
	return s
}

// selected returns the contact's events that match a selector, in total order.
func (c *contact) selected(s *selector) []eventcache.Event {
	if s.unfilteredSlot != absent {
		return c.history.Of(s.unfilteredSlot)
	}
	return c.filtered(s)
}

func (c *contact) filtered(s *selector) []eventcache.Event {
	list := &c.lists[s.number]
	switch {
	case list.visit == c.visit:
		return list.events
	case s.per != nil:
		return c.leading(s, list)
	}
	return c.applyFilter(s, list)
}

// applyFilter returns the events of a selector's types that pass its filter. It memoises them in list if it had to copy.
func (c *contact) applyFilter(s *selector, list *selected) []eventcache.Event {
	taken := list.events[:0]
	for i := range s.types {
		t := &s.types[i]
		events := c.history.Of(t.slot)
		if t.keep != 0 {
			events = events[firstFrom(events, resolve(t.keep, c.clock)):]
		}
		if s.filter == nil && len(s.types) == 1 {
			return events
		}
		if s.filter == nil {
			taken = append(taken, events...)
			continue
		}
		for _, e := range events {
			var known truth
			if t.text != absent {
				known = c.recall(t.table, codeOf(c.history.Cell(e, t.text)))
			}
			if known == truthOf(scalar.True) || known == 0 && c.matches(s, t, e) {
				taken = append(taken, e)
			}
		}
	}
	if len(s.types) > 1 {
		eventcache.Sort(taken)
	}
	list.visit = c.visit
	list.events = taken
	return taken
}

// matches reports whether an event passes a selector's filter.
func (c *contact) matches(s *selector, t *selectedType, e eventcache.Event) bool {
	if t.text == absent {
		return c.passes(s.filter, e)
	}
	code := codeOf(c.history.Cell(e, t.text))
	if known := c.recall(t.table, code); known != 0 {
		return known == truthOf(scalar.True)
	}
	filterErrors := c.filterErrors
	passes := c.passes(s.filter, e)
	if c.filterErrors == filterErrors {
		c.remember(t.table, code, scalar.Truth(passes))
	}
	return passes
}

// mayMatch reports whether an event passes a selector's filter, or the filter fails.
func (c *contact) mayMatch(s *selector, t *selectedType, e eventcache.Event) bool {
	filterErrors := c.filterErrors
	return c.matches(s, t, e) || c.filterErrors != filterErrors
}

// codeOf returns a text's row in a truth table: its code plus 1, or 0 for null.
func codeOf(cell eventcache.Cell) uint32 {
	if !cell.Valid {
		return 0
	}
	return uint32(cell.Bits) + 1
}

// passes evaluates a filter on an event. An error does not fail the term, because the event may be outside its window.
func (c *contact) passes(filter test, e eventcache.Event) bool {
	outer := c.event
	failed := c.failed
	c.event = e
	c.failed = false
	ok := filter(c) == scalar.True && !c.failed
	c.event = outer
	c.failed = failed
	return ok
}

// maxLinearSearch is the number of events up to which scanning is faster than bisecting.
const maxLinearSearch = 8

// firstFrom returns the position of the first event at or after an instant.
func firstFrom(events []eventcache.Event, from int64) int {
	lo, hi := 0, len(events)
	for hi-lo > maxLinearSearch {
		if mid := int(uint(lo+hi) >> 1); events[mid].Time < from {
			lo = mid + 1
		} else {
			hi = mid
		}
	}
	from = max(from, 0)
	for _, e := range events[lo:hi] { // counted without a branch, which could not be predicted
		lo += int(uint64(e.Time-from) >> 63)
	}
	return lo
}

// between returns the events from one instant to another, both included.
func between(events []eventcache.Event, from, to int64) []eventcache.Event {
	if endsAfter(events, to) {
		events = events[:firstFrom(events, to+1)]
	}
	return events[firstFrom(events, from):]
}

// endsAfter reports whether some events lie after an instant, which is rare.
func endsAfter(events []eventcache.Event, to int64) bool {
	return len(events) > 0 && events[len(events)-1].Time > to
}

// window is a plan.Window of a template.
type window struct {
	from, to int64
	own      []contactBound
}

// contactBound is a window bound that depends on the contact.
type contactBound struct {
	instant *scalar.Expr // nil if it could not be compiled
	isUpper bool
}

func (l *linker) window(w plan.Window) window {
	out := window{from: w.From, to: w.To}
	if w.Own == nil {
		return out
	}
	for i, x := range []plan.Expr{w.Own.From, w.Own.To} {
		if x != nil {
			e, _ := scalar.Compile(x, l.env)
			out.own = append(out.own, contactBound{e, i == 1})
		}
	}
	return out
}

// bounds returns the first and the last instant of the window for the contact; known is false where one of them is null.
func (w *window) bounds(c *contact) (from, to int64, known bool) {
	from, to = resolve(w.from, c.clock), resolve(w.to, c.clock)
	for _, end := range w.own {
		if end.instant == nil {
			return 0, -1, false
		}
		v, err := end.instant.Value(c)
		c.recordError(err)
		if v.Null() {
			return 0, -1, false
		}
		if end.isUpper {
			to = min(to, v.I)
		} else {
			from = max(from, v.I)
		}
	}
	return from, to, true
}

// within returns the events that a selector takes in a window.
func (c *contact) within(s *selector, w *window) (events []eventcache.Event, known bool) {
	from := resolve(w.from, c.clock)
	to := resolve(w.to, c.clock)
	known = true
	if w.own != nil {
		from, to, known = w.bounds(c)
	}
	return between(c.selected(s), from, to), known
}

// typeAt returns one of a selector's types.
func (s *selector) typeAt(slot int) *selectedType {
	return &s.types[slices.IndexFunc(s.types, func(t selectedType) bool { return t.slot == slot })]
}
