package rewrite

import (
	"math"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// DaysWithin rewrites a condition on the number of days with an event.
func DaysWithin(x *plan.Did) plan.Expr {
	days := &plan.Agg{Fn: plan.AggDays, Sel: x.Sel, Window: x.Window, Zone: x.Zone, T: plan.Of(schema.KindInt)}
	bound := func(n uint64) plan.Expr { return plan.IntConst(schema.KindInt, int64(min(n, math.MaxInt64))) }
	return orFalse(AllOf(WithinEnds(days, &plan.Ends{From: bound(x.Min), To: bound(x.Max)})))
}

// NthAsCounts rewrites "the N-th event up to the clock is in the window" as counts. N = 0 means the last event.
func NthAsCounts(x *plan.Nth, clock int64) plan.Expr {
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

// NthWithinEnds rewrites the N-th event in all history up to the clock lying in a window of the contact's own.
func NthWithinEnds(x *plan.Nth, clock int64) plan.Expr {
	at := (&plan.Agg{Sel: x.Sel, Window: plan.Window{From: plan.MinTime, To: clock}}).LastTime()
	if x.N > 0 {
		at.Fn = plan.AggSmallest
		at.N = x.N
	}
	forAll := &plan.Ends{From: plan.IntConst(schema.KindTimestamp, x.Window.From), To: plan.IntConst(schema.KindTimestamp, x.Window.To)}
	return orFalse(AllOf(append(WithinEnds(at, forAll), WithinEnds(at, x.Window.Own)...)))
}

// LastTime returns the condition "the last event in the window has a time op t".
func LastTime(op plan.CmpOp, sel *plan.Selector, w plan.Window, t int64) plan.Expr {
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

// FirstTime returns the condition "the first event in the window has a time op t".
func FirstTime(op plan.CmpOp, sel *plan.Selector, w plan.Window, t int64) plan.Expr {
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

// MinMax returns the condition "min or max of the property op v".
func MinMax(op plan.CmpOp, a *plan.Agg, v plan.Expr) plan.Expr {
	// The direction of the extreme.
	beyond := plan.Gt
	orEqual := plan.Ge
	if a.Fn == plan.AggMin {
		beyond = plan.Lt
		orEqual = plan.Le
	}
	someValue := func(op plan.CmpOp) plan.Expr {
		return exists(narrowed(a.Sel, &plan.Cmp{Op: op, X: a.Prop, Y: v}), a.Window)
	}
	hasValue := exists(narrowed(a.Sel, not(&plan.IsNull{X: a.Prop})), a.Window)
	switch op {
	case beyond, orEqual:
		return someValue(op)
	case beyond.Negated():
		return both(hasValue, not(someValue(beyond)))
	case orEqual.Negated():
		return both(hasValue, not(someValue(orEqual)))
	case plan.Ne:
		return either(someValue(beyond), both(hasValue, not(someValue(orEqual))))
	}
	return both(someValue(plan.Eq), not(someValue(beyond)))
}
