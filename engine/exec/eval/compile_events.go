package eval

import (
	"math"

	"github.com/musterdb/muster/engine/exec/eval/internal/rewrite"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// This file compiles selectors and conditions on a contact's events. Where possible, package rewrite reduces them to counts
// in windows. A negation is compiled with the negated operator, so that a null aggregate is neither true nor false.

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

// timesOf returns the time range, in ms, that a filter implies.
func timesOf(filter node) scan.Span {
	times := anyTime
	switch n := filter.(type) {
	case *timeLeaf:
		if !n.negated {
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
	n, err := c.condition(x, eventScope, false)
	if c.filters == nil {
		c.filters = map[plan.Expr]node{}
	}
	c.filters[x] = n
	return n, err
}

func (c *compiler) did(x *plan.Did, negated bool) (node, error) {
	someOrNone := x.Min == 1 && x.Max == math.MaxUint64 || x.Max == 0 // a day with an event is an event
	switch {
	case x.Without != nil:
		return c.mergeNode(x, negated)
	case x.Days && !someOrNone:
		return c.general(rewrite.DaysWithin(x), contactScope, negated)
	}
	sel, err := c.selectorWithin(x.Sel, x.Window)
	if err != nil {
		return nil, err
	}
	n := newDidNode(sel, x, negated)
	if x.Window.Own == nil || x.Min > 0 || x.Max == 0 {
		return n, nil
	}
	// A null window has no events, but its count is unknown rather than 0. So DID FEWER THAN 3 TIMES is false there.
	known, err := c.windowKnown(x.Window, negated)
	if err != nil {
		return nil, err
	}
	if negated {
		return orOf([]node{known, n}), nil
	}
	return andOf([]node{known, n}), nil
}

func (c *compiler) nth(x *plan.Nth, negated bool) (node, error) {
	if x.Window.Own != nil {
		return c.general(rewrite.NthWithinEnds(x, c.env.Clock), contactScope, negated)
	}
	return c.condition(rewrite.NthAsCounts(x, c.env.Clock), contactScope, negated)
}

// compareAgg compiles the comparison whole, which is "a op v". It returns nil if there is no specialised node.
func (c *compiler) compareAgg(op plan.CmpOp, a *plan.Agg, v scalar.Value, whole *plan.Cmp, negated bool) (node, error) {
	if a.Window.Own != nil {
		return nil, nil
	}
	effectiveOp := op
	if negated {
		effectiveOp = op.Negated()
	}
	switch {
	case a.Fn == plan.AggCount && v.IsNumber():
		return c.compareCount(op, a, v.Num, negated)
	case a.Fn == plan.AggSum && a.Prop != nil && scan.Integral(a.Prop.T.Kind) && v.IsNumber():
		return c.compareSum(op, a, v.Num, whole, negated)
	case a.Fn == plan.AggRecency && v.Kind == schema.KindDuration:
		t, ok := subtract(c.env.Clock, v.I)
		effectiveOp, rounds := againstRounded(effectiveOp, v)
		if !ok || !rounds {
			return nil, nil
		}
		return c.condition(rewrite.LastTime(effectiveOp.Flipped(), a.Sel, a.Window, t), contactScope, false)
	case isTimeAggregate(a, plan.AggLast, plan.AggMax) && v.Kind == schema.KindTimestamp:
		return c.condition(rewrite.LastTime(effectiveOp, a.Sel, a.Window, v.I), contactScope, false)
	case isTimeAggregate(a, plan.AggFirst, plan.AggMin) && v.Kind == schema.KindTimestamp:
		return c.condition(rewrite.FirstTime(effectiveOp, a.Sel, a.Window, v.I), contactScope, false)
	case (a.Fn == plan.AggMin || a.Fn == plan.AggMax) && a.Prop != nil && scan.Testable(a.Prop.T.Type, v.Kind):
		return c.condition(rewrite.MinMax(effectiveOp, a, constantOf(whole)), contactScope, false)
	}
	return nil, nil
}

// subtract returns x - y, and false on overflow.
func subtract(x, y int64) (int64, bool) {
	d := x - y
	return d, (d < x) == (y > 0)
}

// isTimeAggregate reports whether a is one of two functions of the pseudo-property time.
func isTimeAggregate(a *plan.Agg, f, g plan.AggFn) bool {
	return (a.Fn == f || a.Fn == g) && a.Prop != nil && plan.IsPseudo(a.Prop, schema.PropTime)
}

// constantOf returns the side of a comparison that is not an aggregate.
func constantOf(whole *plan.Cmp) plan.Expr {
	if _, ok := whole.X.(*plan.Agg); ok {
		return whole.Y
	}
	return whole.X
}

func (c *compiler) compareCount(op plan.CmpOp, a *plan.Agg, v exact.Number, negated bool) (node, error) {
	s := scan.IntSpan(op, v, 0)
	d := &plan.Did{Sel: a.Sel, Window: a.Window, Min: uint64(max(s.Lo, 0)), Max: math.MaxUint64}
	switch {
	case s.Empty() || s.Hi < 0:
		d.Min, d.Max = 1, 0
	case s.Hi < math.MaxInt64:
		d.Max = uint64(s.Hi)
	}
	return c.did(d, negated != (op == plan.Ne))
}

func (c *compiler) compareSum(op plan.CmpOp, a *plan.Agg, v exact.Number, whole *plan.Cmp, negated bool) (node, error) {
	prop, ok := c.column(a.Prop)
	if !ok || !fastpath.On(fastpath.SumComparison) {
		return nil, nil
	}
	sel, err := c.selector(a.Sel)
	if err != nil {
		return nil, err
	}
	slow, err := c.rowByRow(whole, negated)
	if err != nil {
		return nil, err
	}
	return &sumNode{
		sel:      sel,
		prop:     prop,
		win:      a.Window,
		span:     scan.IntSpan(op, v, prop.Type.Scale),
		negated:  negated != (op == plan.Ne),
		fallback: slow,
	}, nil
}

// againstRounded returns the operator that compares whole milliseconds with v's rounded value as op does with its exact
// value, which may be fractional. ok is false for = and <> with a fractional v.
func againstRounded(op plan.CmpOp, v scalar.Value) (rounded plan.CmpOp, ok bool) {
	side := scalar.Compare(v, scalar.Of(v.Value))
	greater := op == plan.Gt || op == plan.Ge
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
