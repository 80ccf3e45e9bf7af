package rewrite

import (
	"math"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// exists returns the condition "an event of sel is in the window".
func exists(sel *plan.Selector, win plan.Window) plan.Expr {
	return &plan.Did{Sel: sel, Window: win, Min: 1, Max: math.MaxUint64}
}

// not returns NOT x.
func not(x plan.Expr) plan.Expr { return &plan.Not{X: x} }

func both(x, y plan.Expr) plan.Expr { return &plan.And{Terms: []plan.Expr{x, y}} }

func either(x, y plan.Expr) plan.Expr { return &plan.Or{Terms: []plan.Expr{x, y}} }

// before returns the part of a window before t.
func before(w plan.Window, t int64) plan.Window {
	if t == math.MinInt64 {
		return plan.Window{From: 1, To: 0}
	}
	return plan.Window{From: w.From, To: min(w.To, t-1)}
}

// after returns the part of a window at or after t.
func after(w plan.Window, t int64) plan.Window { return plan.Window{From: max(w.From, t), To: w.To} }

// narrowed returns the selector with one more condition.
func narrowed(s *plan.Selector, x plan.Expr) *plan.Selector {
	if s.Filter != nil {
		x = both(s.Filter, x)
	}
	return &plan.Selector{Events: s.Events, Filter: x, Keep: s.Keep}
}

// WithinEnds returns the comparisons of at with those bounds that are not nil.
func WithinEnds(at plan.Expr, ends *plan.Ends) (terms []plan.Expr) {
	if ends.From != nil {
		terms = append(terms, &plan.Cmp{Op: plan.Ge, X: at, Y: ends.From})
	}
	if ends.To != nil {
		terms = append(terms, &plan.Cmp{Op: plan.Le, X: at, Y: ends.To})
	}
	return terms
}

// AllOf returns the conjunction of any number of terms.
func AllOf(terms []plan.Expr) plan.Expr {
	switch len(terms) {
	case 0:
		return plan.IntConst(schema.KindBool, 1)
	case 1:
		return terms[0]
	}
	return &plan.And{Terms: terms}
}

// orFalse returns a condition that is false where x is unknown.
func orFalse(x plan.Expr) plan.Expr {
	return &plan.Call{Fn: plan.FnCoalesce, Args: []plan.Expr{x, plan.IntConst(schema.KindBool, 0)}, T: x.Type()}
}
