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
	number int
	types  []selectedType
	filter test  // nil takes all
	whole  int   // the slot of its one type if it takes all events of that, else lacking
	delay  int64 // ms: its terms look at no event that is younger
	per    *per  // nil without PER. With it, the other fields are of the events before they are made one
}

// selectedType is one type of a selector's events.
type selectedType struct {
	slot int
	keep int64 // the first instant within retention
	// text is the place among an event's cells of the one text that the filter reads, and table has the filter's values by its
	// code; lacking if the filter is not of that form.
	text  int
	table table
}

// selected is the events that a selector takes of the contact at hand.
type selected struct {
	visit  uint64
	events []eventcache.Event
}

// selector returns the shared form of a selector with another filter, and notes that the term uses it.
func (l *linker) selector(x *plan.Selector, filter plan.Expr) *selector {
	return l.delayedSelector(x, filter, 0)
}

func (l *linker) delayedSelector(x *plan.Selector, filter plan.Expr, delay int64) *selector {
	leads, isPer := filter.(*plan.Leads)
	if isPer { // a new event changes the totals of an old one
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
		s.delay, l.selectorByKey[key] = delay, s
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
		t := selectedType{slot: slot, keep: x.Keep[e], text: lacking}
		if text != nil && text[slot] >= 0 {
			t.text, t.table = text[slot], l.table(source{event: e, prop: l.layout[slot].Props[text[slot]]})
		}
		s.types = append(s.types, t)
		l.byType[slot] = append(l.byType[slot], s)
	}
	if s.whole = lacking; filter == nil && len(s.types) == 1 && s.types[0].keep == 0 {
		s.whole = s.types[0].slot
	}
	return s
}

// selected returns the contact's events that a selector takes, in total order.
func (c *contact) selected(s *selector) []eventcache.Event {
	if s.whole != lacking {
		return c.history.Of(s.whole)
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
	return c.taken(s, list)
}

// taken returns the events of a selector's types that pass its filter. It notes them in the list unless they are all.
func (c *contact) taken(s *selector, list *selected) []eventcache.Event {
	taken := list.events[:0]
	for i := range s.types {
		t := &s.types[i]
		events := c.history.Of(t.slot)
		if t.keep != 0 {
			events = events[firstFrom(events, at(t.keep, c.clock)):]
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
			if t.text != lacking {
				known = c.recall(t.table, codeOf(c.history.Cell(e, t.text)))
			}
			if known == truthOf(scalar.True) || known == 0 && c.takes(s, t, e) {
				taken = append(taken, e)
			}
		}
	}
	if len(s.types) > 1 {
		eventcache.Sort(taken)
	}
	list.visit, list.events = c.visit, taken
	return taken
}

// takes says whether an event passes a selector's filter.
func (c *contact) takes(s *selector, t *selectedType, e eventcache.Event) bool {
	if t.text == lacking {
		return c.passes(s.filter, e)
	}
	code := codeOf(c.history.Cell(e, t.text))
	if known := c.recall(t.table, code); known != 0 {
		return known == truthOf(scalar.True)
	}
	doubts := c.doubts
	passes := c.passes(s.filter, e)
	if c.doubts == doubts {
		c.remember(t.table, code, scalar.Truth(passes))
	}
	return passes
}

// mayTake says whether an event passes a selector's filter, or leaves that in doubt.
func (c *contact) mayTake(s *selector, t *selectedType, e eventcache.Event) bool {
	doubts := c.doubts
	return c.takes(s, t, e) || c.doubts != doubts
}

// codeOf returns the place of a text in a filter's table, where null has the first.
func codeOf(cell eventcache.Cell) uint32 {
	if !cell.Valid {
		return 0
	}
	return uint32(cell.Bits) + 1
}

// passes asks a filter of an event. The term does not fail with it: the event may lie outside of the term's window.
func (c *contact) passes(filter test, e eventcache.Event) bool {
	outer, failed := c.event, c.failed
	c.event, c.failed = e, false
	ok := filter(c) == scalar.True && !c.failed
	c.event, c.failed = outer, failed
	return ok
}

// fewEvents are quicker to count than to search.
const fewEvents = 8

// firstFrom returns the place of the first event at or after an instant.
func firstFrom(events []eventcache.Event, from int64) int {
	lo, hi := 0, len(events)
	for hi-lo > fewEvents {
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

// endsAfter says whether some events lie after an instant, which is rare.
func endsAfter(events []eventcache.Event, to int64) bool {
	return len(events) > 0 && events[len(events)-1].Time > to
}

// window is a plan.Window of a template.
type window struct {
	from, to int64
	own      []ownEnd
}

// ownEnd is an end that differs from contact to contact.
type ownEnd struct {
	instant *scalar.Expr // nil if it could not be compiled
	last    bool
}

func (l *linker) window(w plan.Window) window {
	out := window{from: w.From, to: w.To}
	if w.Own == nil {
		return out
	}
	for i, x := range []plan.Expr{w.Own.From, w.Own.To} {
		if x != nil {
			e, _ := scalar.Compile(x, l.env)
			out.own = append(out.own, ownEnd{e, i == 1})
		}
	}
	return out
}

// ends returns the first and the last instant of the window for the contact; known is false where one of them is null.
func (w *window) ends(c *contact) (from, to int64, known bool) {
	from, to = at(w.from, c.clock), at(w.to, c.clock)
	for _, end := range w.own {
		if end.instant == nil {
			return 0, -1, false
		}
		v, err := end.instant.Value(c)
		if c.check(err); v.Null() {
			return 0, -1, false
		}
		if end.last {
			to = min(to, v.I)
		} else {
			from = max(from, v.I)
		}
	}
	return from, to, true
}

// within returns the events that a selector takes in a window.
func (c *contact) within(s *selector, w *window) (events []eventcache.Event, known bool) {
	from, to, known := at(w.from, c.clock), at(w.to, c.clock), true
	if w.own != nil {
		from, to, known = w.ends(c)
	}
	return between(c.selected(s), from, to), known
}

// typeAt returns one of a selector's types.
func (s *selector) typeAt(slot int) *selectedType {
	return &s.types[slices.IndexFunc(s.types, func(t selectedType) bool { return t.slot == slot })]
}
