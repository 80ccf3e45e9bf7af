package bind

import (
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/period"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// A segment reference may have its own AS OF, but a plan has one clock. Nodes that read the plan's clock directly are
// therefore rewritten, inside such a reference, into nodes that do not.

// hasOwnClock reports whether the current clock differs from the statement's.
func (b *binder) hasOwnClock() bool { return b.clock != b.statementClock }

// recencyAsOf shifts a recency from the statement's clock to the current one.
func (b *binder) recencyAsOf(e plan.Expr) plan.Expr {
	if !b.hasOwnClock() {
		return e
	}
	return &plan.Arith{Op: plan.Sub, X: e, Y: plan.IntConst(schema.KindDuration, b.statementClock-b.clock), T: e.Type()}
}

// nthAsOf rewrites a test of the n-th event as counts: at least n events up to the window's end, and fewer than n before its
// start.
func (b *binder) nthAsOf(x *plan.Nth, at diag.Span) (plan.Expr, error) {
	if !b.hasOwnClock() {
		return x, nil
	}
	const extraCopies = 2 // the rewrite uses each part at most three times
	if err := b.size.countCopies(at, extraCopies, x); err != nil {
		return nil, err
	}
	if x.N == 0 {
		return b.lastAsOf(x), nil
	}
	w := x.Window
	upTo := plan.Window{From: plan.MinTime, To: w.To}
	if w.Own != nil && w.Own.To != nil {
		upTo.Own = &plan.Ends{To: w.Own.To}
	}
	terms := []plan.Expr{&plan.Did{Sel: x.Sel, Window: upTo, Min: x.N, Max: unbounded}}
	if w.From != plan.MinTime {
		before := plan.Window{From: plan.MinTime, To: w.From - 1}
		terms = append(terms, &plan.Did{Sel: x.Sel, Window: before, Max: x.N - 1})
	}
	if w.Own != nil && w.Own.From != nil { // a null bound would count no earlier events, so it is excluded explicitly
		before := plan.Window{From: plan.MinTime, To: b.clock, Own: &plan.Ends{To: period.Shift(w.Own.From, calendar.Duration{MS: -1})}}
		terms = append(terms, &plan.Not{X: &plan.IsNull{X: w.Own.From}}, &plan.Did{Sel: x.Sel, Window: before, Max: x.N - 1})
	}
	return conjunction(terms), nil
}

// lastAsOf rewrites a test of the last event: one is in the window, and none is after it.
func (b *binder) lastAsOf(x *plan.Nth) plan.Expr {
	w := x.Window
	terms := []plan.Expr{&plan.Did{Sel: x.Sel, Window: w, Min: 1, Max: unbounded}, &plan.Did{Sel: x.Sel, Window: plan.Window{From: w.To + 1, To: b.clock}}}
	if w.Own != nil && w.Own.To != nil {
		after := plan.Window{From: plan.MinTime, To: b.clock, Own: &plan.Ends{From: period.Shift(w.Own.To, calendar.Duration{MS: 1})}}
		terms = append(terms, &plan.Did{Sel: x.Sel, Window: after})
	}
	return conjunction(terms)
}

// yearsSinceAsOf rewrites years_since(x) as the difference of the years, minus one if the anniversary is still to come.
func (b *binder) yearsSinceAsOf(x *plan.Call, at diag.Span) (plan.Expr, error) {
	if x.Fn != plan.FnYearsSince || !b.hasOwnClock() {
		return x, nil
	}
	const extraCopies = 3 // the year once, the month twice, the day once
	if err := b.size.countCopies(at, extraCopies, x.Args...); err != nil {
		return nil, err
	}
	year, month, day := calendar.DateOfDay(b.time().Today())
	part := func(fn plan.Fn) plan.Expr { return &plan.Call{Fn: fn, Args: x.Args, T: x.T} }
	number := func(i int64) plan.Expr { return plan.IntConst(schema.KindInt, i) }
	than := func(op plan.CmpOp, fn plan.Fn, i int) plan.Expr {
		return &plan.Cmp{Op: op, X: part(fn), Y: number(int64(i))}
	}
	toCome := &plan.Or{Terms: []plan.Expr{
		than(plan.Gt, plan.FnMonth, month),
		&plan.And{Terms: []plan.Expr{than(plan.Eq, plan.FnMonth, month), than(plan.Gt, plan.FnDay, day)}},
	}}
	less := &plan.Case{Whens: []plan.When{{Cond: toCome, Then: number(1)}}, Else: number(0), T: x.T}
	years := &plan.Arith{Op: plan.Sub, X: number(year), Y: part(plan.FnYear), T: x.T}
	return &plan.Arith{Op: plan.Sub, X: years, Y: less, T: x.T}, nil
}
