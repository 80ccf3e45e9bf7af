package oracle

import (
	"errors"
	"slices"

	"github.com/musterdb/muster/engine/enginetest/oracle/steps"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// alias is a name under which a filter sees an event that was chosen before: env.chosen[step].
type alias struct {
	name  string
	step  int
	types []*schema.EventType
	none  bool // of a step with NOT, which has no event
}

// aliasOf is the name under which a step is seen: what AS says, else the name of its one event.
func aliasOf(sel *ast.Selector, as *ast.Ident, step int, types []*schema.EventType) (alias, bool) {
	switch {
	case as != nil:
		return alias{name: as.Name, step: step, types: types}, true
	case len(sel.Events) == 1:
		return alias{name: sel.Events[0].Name, step: step, types: types}, true
	}
	return alias{}, false
}

// step is one compiled step.
type step struct {
	selector
	not, next bool
	within    *span
}

// sequence is DID SEQUENCE and its negations: never unknown.
func (c *compiler) sequence(q *ast.Sequence, sc scope) (node, error) {
	list, err := c.steps(q, sc)
	if err != nil {
		return node{}, err
	}
	for _, step := range q.Steps {
		if q.Window != nil && step.Sel.LeavesGroupsOpen() {
			return node{}, diag.New(diag.Invalid, q.Window.At, "a window after the filter of PER needs a test of time before PER")
		}
	}
	named := c.allOf(list)
	if q.Window != nil && q.Window.Kind == ast.WinEachOf {
		return node{}, diag.New(diag.Invalid, q.Window.At, "IN EACH OF follows DID and a selector")
	}
	win, err := c.eventWindow(q.Window, sc, named.types)
	if err != nil {
		return node{}, err
	}
	var spanning *span
	if q.Spanning != nil {
		d, err := parseDuration(q.Spanning)
		if err != nil {
			return node{}, err
		}
		spanning = &d
	}
	z := c.db.zone
	return node{t: typ{kind: kBool}, ev: func(en *env) val {
		r, zero := win(en), q.Not || q.Never
		if r.none {
			return boolean(zero)
		}
		fits, err := c.question(en, list, named.events(en), r, spanning.after(z)).Fits()
		if errors.Is(err, steps.ErrTooMany) {
			return en.fail(diag.New(diag.Limit, q.At, "%v", err))
		}
		return boolean(fits != zero)
	}}, nil
}

// allOf is a selector of all the types that a sequence names.
func (c *compiler) allOf(list []step) selector {
	all := selector{now: c.now, filter: constant(typ{kind: kBool}, boolean(true), diag.Span{})}
	for _, s := range list {
		all.types = append(all.types, s.types...)
	}
	return all
}

// after moves an instant to the end of the duration; nil without one.
func (d *span) after(z zone) func(int64) int64 {
	if d == nil {
		return nil
	}
	return func(ms int64) int64 { return d.shift(z, ms, 1) }
}

// question puts one contact's events before the steps.
func (c *compiler) question(en *env, list []step, events []*event, r reach, spanning func(int64) int64) *steps.Sequence {
	q := &steps.Sequence{Clock: en.clock, Spanning: spanning}
	for _, e := range events {
		q.Times = append(q.Times, e.ms)
	}
	for _, s := range list {
		q.Steps = append(q.Steps, steps.Step{Not: s.not, Next: s.next, Until: s.within.after(c.db.zone), Is: func(chosen []int, i int) bool {
			if !s.holds(events[i]) || !s.not && !r.holds(events[i].ms) {
				return false
			}
			return s.fits(en, events[i], eventsAt(events, chosen))
		}})
	}
	return q
}

func eventsAt(events []*event, chosen []int) []*event {
	out := make([]*event, len(chosen))
	for k, i := range chosen {
		if i >= 0 {
			out[k] = events[i]
		}
	}
	return out
}

// fits asks an event the selector's condition, which may look at the events chosen before.
func (s selector) fits(en *env, e *event, chosen []*event) bool {
	if s.per != nil {
		return slices.Contains(s.events(en), e)
	}
	inner := *en
	inner.e, inner.chosen = e, chosen
	is := s.filter.ev(&inner).isTrue()
	en.err = inner.err
	return is
}

// steps compiles the steps of a sequence; each sees the positive ones before it.
func (c *compiler) steps(q *ast.Sequence, sc scope) ([]step, error) {
	if len(q.Steps) == 0 || len(q.Steps) > schema.MaxSteps {
		return nil, diag.New(diag.Limit, q.At, "a sequence has 1 to %d steps", schema.MaxSteps)
	}
	var out []step
	var seen []alias
	for i, s := range q.Steps {
		one, err := c.step(i, s, sc, seen)
		if err != nil {
			return nil, err
		}
		if a, ok := aliasOf(s.Sel, s.As, i, one.types); ok {
			a.none = s.Not
			seen = append(seen, a)
		}
		out = append(out, one)
	}
	return out, nil
}

func (c *compiler) step(i int, s ast.Step, sc scope, seen []alias) (step, error) {
	if i == 0 && (s.Not || s.Next) {
		return step{}, diag.New(diag.Invalid, s.At, "the first step is an event that happened")
	}
	out := step{not: s.Not, next: s.Next}
	if w := s.Window; w != nil {
		if w.Kind != ast.WinWithin || w.Zone != nil || i == 0 {
			return out, diag.New(diag.Invalid, w.At, "a step takes WITHIN and a duration, from the step before")
		}
		d, err := parseDuration(w.D)
		if err != nil {
			return out, err
		}
		out.within = &d
	}
	var err error
	out.selector, err = c.selectorSeeing(s.Sel, sc, seen)
	return out, err
}

// selectorSeeing compiles a selector whose filter sees events under other names.
func (c *compiler) selectorSeeing(s *ast.Selector, sc scope, seen []alias) (selector, error) {
	bare := *s
	if s.Per != nil {
		return c.selector(s, sc)
	}
	bare.Filter = nil
	out, err := c.selector(&bare, sc)
	if err != nil || s.Filter == nil {
		return out, err
	}
	out.filter, err = c.condition(s.Filter, scope{event: true, types: out.types, seen: seen, row: sc.row})
	return out, err
}

// without compiles WITHOUT: whether no other event of the second selector matches one of the first.
func (c *compiler) without(d *ast.Did, sc scope, types []*schema.EventType) (func(*env, *event) bool, error) {
	w := d.Without
	if w == nil {
		return func(*env, *event) bool { return true }, nil
	}
	var seen []alias
	if a, ok := aliasOf(d.Sel, d.As, 0, types); ok {
		seen = []alias{a}
	}
	sel, err := c.selectorSeeing(w.Sel, sc, seen)
	if err != nil {
		return nil, err
	}
	if w.Window != nil && w.Window.Kind == ast.WinEachOf {
		return nil, diag.New(diag.Invalid, w.Window.At, "IN EACH OF stands before WITHOUT")
	}
	win, err := c.eventWindow(w.Window, sc, sel.types)
	return func(en *env, a *event) bool {
		r := win(en)
		return !slices.ContainsFunc(en.c.ordered(), func(b *event) bool {
			return !r.none && b != a && b.ms <= en.clock && r.holds(b.ms) && sel.holds(b) && sel.fits(en, b, []*event{a})
		})
	}, err
}

// lastOf is DID x FOR … OF LAST n y ON p: never unknown, and false where there is no y, whatever NOT says.
func (c *compiler) lastOf(l *ast.LastOf, sc scope) (node, error) {
	sel, err := c.selector(l.Sel, sc)
	if err != nil {
		return node{}, err
	}
	of, err := c.selector(l.Of, sc)
	if err != nil {
		return node{}, err
	}
	if l.Last == 0 || l.Mode == ast.LastAtLeast && (l.N == 0 || l.N > l.Last) {
		return node{}, diag.New(diag.Invalid, l.At, "no events, or more than there are, are asked for")
	}
	name := []ast.Ident{l.On}
	x, err := c.property(sel.types, joinNames(name), l.On.At)
	if err != nil {
		return node{}, err
	}
	y, err := c.property(of.types, joinNames(name), l.On.At)
	if err != nil {
		return node{}, err
	}
	if x.t != y.t {
		return node{}, diag.New(diag.Type, l.On.At, "%s is %s in one and %s in the other", l.On.Name, x.t, y.t)
	}
	eq, err := c.comparison(ast.OpEq, node{t: x.t, ev: func(en *env) val { return en.keys[0] }}, node{t: y.t, ev: func(en *env) val { return en.keys[1] }})
	if err != nil {
		return node{}, err
	}
	return node{t: typ{kind: kBool}, ev: func(en *env) val {
		lasts := of.events(en)
		lasts = lasts[max(0, len(lasts)-int(min(l.Last, 1<<40))):]
		matched := uint64(0)
		for _, b := range lasts {
			found := slices.ContainsFunc(sel.events(en), func(a *event) bool {
				return eq.ev(&env{db: en.db, clock: en.clock, keys: []val{en.readOf(x, a), en.readOf(y, b)}}).isTrue()
			})
			if found {
				matched++
			}
		}
		if len(lasts) == 0 {
			return boolean(false)
		}
		return boolean(enough(l, matched, uint64(len(lasts))) != (l.Not || l.Never))
	}}, nil
}

func enough(l *ast.LastOf, matched, all uint64) bool {
	switch l.Mode {
	case ast.LastAny:
		return matched > 0
	case ast.LastNone:
		return matched == 0
	case ast.LastAll:
		return matched == all
	}
	return matched >= l.N
}

// readOf reads a property of an event.
func (en *env) readOf(x node, e *event) val {
	inner := *en
	inner.e = e
	v := x.ev(&inner)
	en.err = inner.err
	return v
}
