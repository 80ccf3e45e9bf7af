package eval

import (
	"math"

	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Many conditions over events are counts in disguise. "max(p) < c" is "some event has p, and none has
// p ≥ c"; "recency(x) > d" is "an x, but none since clock − d"; "2ND x WITHIN 10d" is "at least two x by
// now, at most one before". Written so, they need no values per contact, only counts in windows, which
// tiles answer by one pass over row numbers. Each rewriting below is true exactly where the original is
// true; the false rows are asked for by the negated operator, so that a null aggregate is in neither.

// selector compiles a selector.
func (c *compiler) selector(s *plan.Selector) (*selector, error) {
	out := &selector{events: s.Events, keep: s.Keep}
	if s.Filter == nil {
		return out, nil
	}
	n, err := c.filter(s.Filter)
	if err != nil {
		return nil, err
	}
	if all, ok := n.(constNode); ok {
		if !all {
			out.events = nil
		}
		return out, nil
	}
	out.filter = n
	if times := timesOf(n); times != anyTime {
		out.times = &times
	}
	return out, nil
}

// timesOf returns a span of ms outside of which a filter is true of no event.
func timesOf(filter node) scan.Span {
	times := anyTime
	switch n := filter.(type) {
	case *timeLeaf:
		if !n.neg {
			times = n.Span
		}
	case *leadsNode:
		times = timesOf(n.sel.filter)
	case *andNode:
		for _, term := range n.terms {
			times = times.And(timesOf(term))
		}
	}
	return times
}

// filter compiles the condition of a selector. It is compiled once, or the work would double with each level of filters
// within filters.
func (c *compiler) filter(x plan.Expr) (node, error) {
	if n := c.filters[x]; n != nil {
		return n, nil
	}
	n, err := c.condition(x, ofEvent, false)
	if c.filters == nil {
		c.filters = map[plan.Expr]node{}
	}
	c.filters[x] = n
	return n, err
}

func (c *compiler) did(x *plan.Did, neg bool) (node, error) {
	someOrNone := x.Min == 1 && x.Max == math.MaxUint64 || x.Max == 0 // a day with an event is an event
	switch {
	case x.Without != nil:
		return c.mergeNode(x, neg)
	case x.Days && !someOrNone:
		return c.general(daysWithin(x), ofContact, neg)
	}
	sel, err := c.selectorWithin(x.Sel, x.Window)
	if err != nil {
		return nil, err
	}
	n := newDidNode(sel, x, neg)
	if x.Window.Own == nil || x.Min > 0 || x.Max == 0 {
		return n, nil
	}
	// Where the window is not known no event lies in it, but a number of events that may be 0 is not known either: DID
	// FEWER THAN 3 TIMES is false.
	known, err := c.windowKnown(x.Window, neg)
	if err != nil {
		return nil, err
	}
	if neg {
		return orOf([]node{known, n}), nil
	}
	return andOf([]node{known, n}), nil
}

// daysWithin rewrites a condition on the number of days with an event.
func daysWithin(x *plan.Did) plan.Expr {
	days := &plan.Agg{Fn: plan.AggDays, Sel: x.Sel, Window: x.Window, Zone: x.Zone, T: plan.Of(schema.KindInt)}
	bound := func(n uint64) plan.Expr { return plan.IntConst(schema.KindInt, int64(min(n, math.MaxInt64))) }
	return orFalse(allOf(withinEnds(days, &plan.Ends{From: bound(x.Min), To: bound(x.Max)})))
}

func (c *compiler) nth(x *plan.Nth, neg bool) (node, error) {
	if x.Window.Own != nil {
		return c.general(nthWithinEnds(x, c.env.Clock), ofContact, neg)
	}
	return c.condition(nthAsCounts(x, c.env.Clock), ofContact, neg)
}

// exists is "an event of sel lies in the window".
func exists(sel *plan.Selector, win plan.Window) plan.Expr {
	return &plan.Did{Sel: sel, Window: win, Min: 1, Max: math.MaxUint64}
}

func not(x plan.Expr) plan.Expr { return &plan.Not{X: x} }

func both(x, y plan.Expr) plan.Expr { return &plan.And{Terms: []plan.Expr{x, y}} }

func either(x, y plan.Expr) plan.Expr { return &plan.Or{Terms: []plan.Expr{x, y}} }

// before and after are the parts of a window before t, and from t on.
func before(w plan.Window, t int64) plan.Window {
	if t == math.MinInt64 {
		return plan.Window{From: 1, To: 0}
	}
	return plan.Window{From: w.From, To: min(w.To, t-1)}
}

func after(w plan.Window, t int64) plan.Window { return plan.Window{From: max(w.From, t), To: w.To} }

// nthAsCounts rewrites the N-th event in all history up to the clock lying in a window.
func nthAsCounts(x *plan.Nth, clock int64) plan.Expr {
	all := plan.Window{From: plan.MinTime, To: clock}
	in := plan.Window{From: x.Window.From, To: min(x.Window.To, clock)}
	if in.Empty() {
		return &plan.Const{Value: schema.Value{Kind: schema.KindBool}, T: plan.Of(schema.KindBool)}
	}
	if x.N == 0 {
		if in.To >= clock {
			return exists(x.Sel, in)
		}
		return both(exists(x.Sel, in), not(exists(x.Sel, after(all, in.To+1))))
	}
	enough := &plan.Did{Sel: x.Sel, Window: plan.Window{From: plan.MinTime, To: in.To}, Min: x.N, Max: math.MaxUint64}
	if in.From == plan.MinTime {
		return enough
	}
	return both(enough, &plan.Did{Sel: x.Sel, Window: before(all, in.From), Max: x.N - 1})
}

// compareAgg compiles aggregate op constant; whole is the comparison it came from. nil if it has no
// node of its own.
func (c *compiler) compareAgg(op plan.CmpOp, a *plan.Agg, v scalar.Value, whole *plan.Cmp, neg bool) (node, error) {
	if a.Window.Own != nil {
		return nil, nil
	}
	known := op
	if neg {
		known = op.Negated()
	}
	switch {
	case a.Fn == plan.AggCount && v.IsNumber():
		return c.compareCount(op, a, v.Num, neg)
	case a.Fn == plan.AggSum && a.Prop != nil && scan.Integral(a.Prop.T.Kind) && v.IsNumber():
		return c.compareSum(op, a, v.Num, whole, neg)
	case a.Fn == plan.AggRecency && v.Kind == schema.KindDuration:
		t, ok := subtract(c.env.Clock, v.I)
		known, rounds := againstRounded(known, v)
		if !ok || !rounds {
			return nil, nil
		}
		return c.condition(lastTime(known.Flipped(), a.Sel, a.Window, t), ofContact, false)
	case timed(a, plan.AggLast, plan.AggMax) && v.Kind == schema.KindTimestamp:
		return c.condition(lastTime(known, a.Sel, a.Window, v.I), ofContact, false)
	case timed(a, plan.AggFirst, plan.AggMin) && v.Kind == schema.KindTimestamp:
		return c.condition(firstTime(known, a.Sel, a.Window, v.I), ofContact, false)
	case (a.Fn == plan.AggMin || a.Fn == plan.AggMax) && a.Prop != nil && scan.Testable(a.Prop.T.Type, v.Kind):
		return c.condition(extreme(known, a, constantOf(whole)), ofContact, false)
	}
	return nil, nil
}

func subtract(x, y int64) (int64, bool) {
	d := x - y
	return d, (d < x) == (y > 0)
}

// timed says whether a is one of two functions of the pseudo-property time.
func timed(a *plan.Agg, f, g plan.AggFn) bool {
	return (a.Fn == f || a.Fn == g) && a.Prop != nil && plan.IsPseudo(a.Prop, schema.PropTime)
}

// constantOf returns the side of a comparison that is not an aggregate.
func constantOf(whole *plan.Cmp) plan.Expr {
	if _, ok := whole.X.(*plan.Agg); ok {
		return whole.Y
	}
	return whole.X
}

func (c *compiler) compareCount(op plan.CmpOp, a *plan.Agg, v exact.Number, neg bool) (node, error) {
	s := scan.IntSpan(op, v, 0)
	d := &plan.Did{Sel: a.Sel, Window: a.Window, Min: uint64(max(s.Lo, 0)), Max: math.MaxUint64}
	switch {
	case s.Empty() || s.Hi < 0:
		d.Min, d.Max = 1, 0
	case s.Hi < math.MaxInt64:
		d.Max = uint64(s.Hi)
	}
	return c.did(d, neg != (op == plan.Ne))
}

func (c *compiler) compareSum(op plan.CmpOp, a *plan.Agg, v exact.Number, whole *plan.Cmp, neg bool) (node, error) {
	prop, ok := c.column(a.Prop)
	if !ok {
		return nil, nil
	}
	sel, err := c.selector(a.Sel)
	if err != nil {
		return nil, err
	}
	slow, err := c.rowByRow(whole, neg)
	if err != nil {
		return nil, err
	}
	return &sumNode{
		sel: sel, prop: prop, win: a.Window, span: scan.IntSpan(op, v, prop.Type.Scale),
		neg: neg != (op == plan.Ne), exact: slow,
	}, nil
}

// lastTime is "the last event in the window has a time op t".
func lastTime(op plan.CmpOp, sel *plan.Selector, w plan.Window, t int64) plan.Expr {
	if op == plan.Gt || op == plan.Le || op == plan.Eq || op == plan.Ne {
		if t == math.MaxInt64 {
			t--
		}
	}
	switch op {
	case plan.Ge:
		return exists(sel, after(w, t))
	case plan.Gt:
		return exists(sel, after(w, t+1))
	case plan.Lt:
		return both(exists(sel, w), not(exists(sel, after(w, t))))
	case plan.Le:
		return both(exists(sel, w), not(exists(sel, after(w, t+1))))
	}
	at := both(exists(sel, after(before(w, t+1), t)), not(exists(sel, after(w, t+1))))
	if op == plan.Ne {
		return both(exists(sel, w), not(at))
	}
	return at
}

// firstTime is "the first event in the window has a time op t".
func firstTime(op plan.CmpOp, sel *plan.Selector, w plan.Window, t int64) plan.Expr {
	if t == math.MaxInt64 {
		t--
	}
	switch op {
	case plan.Lt:
		return exists(sel, before(w, t))
	case plan.Le:
		return exists(sel, before(w, t+1))
	case plan.Ge:
		return both(exists(sel, w), not(exists(sel, before(w, t))))
	case plan.Gt:
		return both(exists(sel, w), not(exists(sel, before(w, t+1))))
	}
	at := both(exists(sel, after(before(w, t+1), t)), not(exists(sel, before(w, t))))
	if op == plan.Ne {
		return both(exists(sel, w), not(at))
	}
	return at
}

// extreme is "min or max of the property op v".
func extreme(op plan.CmpOp, a *plan.Agg, v plan.Expr) plan.Expr {
	beyond, orEqual := plan.Gt, plan.Ge // on the side that a max is drawn to
	if a.Fn == plan.AggMin {
		beyond, orEqual = plan.Lt, plan.Le
	}
	some := func(op plan.CmpOp) plan.Expr {
		return exists(narrowed(a.Sel, &plan.Cmp{Op: op, X: a.Prop, Y: v}), a.Window)
	}
	any := exists(narrowed(a.Sel, not(&plan.IsNull{X: a.Prop})), a.Window)
	switch op {
	case beyond, orEqual:
		return some(op)
	case beyond.Negated():
		return both(any, not(some(beyond)))
	case orEqual.Negated():
		return both(any, not(some(orEqual)))
	case plan.Ne:
		return either(some(beyond), both(any, not(some(orEqual))))
	}
	return both(some(plan.Eq), not(some(beyond)))
}

// narrowed returns the selector with one more condition.
func narrowed(s *plan.Selector, x plan.Expr) *plan.Selector {
	if s.Filter != nil {
		x = both(s.Filter, x)
	}
	return &plan.Selector{Events: s.Events, Filter: x, Keep: s.Keep}
}

// againstRounded returns how whole ms compare with the rounded value of a DURATION where they compare by op with its exact one, which
// may be a quotient. ok is false for = and <> with one that is not whole.
func againstRounded(op plan.CmpOp, v scalar.Value) (rounded plan.CmpOp, ok bool) {
	side, greater := scalar.Compare(v, scalar.Of(v.Value)), op == plan.Gt || op == plan.Ge
	switch {
	case side == 0, op == plan.Eq, op == plan.Ne:
		return op, side == 0
	case greater && side < 0:
		return plan.Ge, true
	case greater:
		return plan.Gt, true
	case side < 0:
		return plan.Lt, true
	}
	return plan.Le, true
}
