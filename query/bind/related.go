package bind

import (
	"cmp"
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// nameRow sets the alias of the row in a statement over events.
func (b *binder) nameRow(as *ast.Ident) error {
	if as == nil || b.scope.Row == nil {
		return nil
	}
	b.scope.Row = &names.Row{Name: as.Name, As: true, Event: b.scope.Row.Event}
	return checkAlias(as, nil)
}

// behaviourInTable binds a behavioural expression in a statement over events. Parts that are correlated with the row become
// a plan.Related, and the rest is evaluated once for each contact.
func (b *binder) behaviourInTable(x ast.Expr) (plan.Expr, error) {
	if a, ok := x.(*ast.Aggregate); ok && b.isRowAggregate(a) {
		return nil, b.misplacedAggregateError(a)
	}
	e, err := b.ofContactEvents(x)
	if err != nil {
		return nil, err
	}
	e = plan.Replace(e, func(part plan.Expr) (out plan.Expr) {
		if err == nil && isCorrelated(part) {
			out, err = b.related(part, x)
		}
		return out
	})
	return e, err
}

// isCorrelated reports whether x itself selects events, using the current row.
func isCorrelated(x plan.Expr) (differs bool) {
	plan.Selections(x, func(_ *plan.Selector, w *plan.Window) {
		differs = differs || w.Own != nil && (readsRow(w.Own.From) || readsRow(w.Own.To)) || selectsByRow(x)
	})
	return differs
}

// selectsByRow reports whether the filters or the argument of x refer to the current row.
func selectsByRow(x plan.Expr) (names bool) {
	plan.Selections(x, func(s *plan.Selector, _ *plan.Window) { names = names || plan.NamesRow(s.Filter) })
	a, ok := x.(*plan.Agg)
	return names || ok && plan.NamesRow(a.Arg)
}

// readsRow reports whether x, which may be nil, depends on the event row and not only on its contact.
func readsRow(x plan.Expr) bool {
	switch x.(type) {
	case *plan.Prop, *plan.Related:
		return true
	}
	return slices.ContainsFunc(plan.Operands(x), readsRow)
}

// related rewrites a correlated expression into the forms that plan.Related supports.
func (b *binder) related(x plan.Expr, written ast.Expr) (plan.Expr, error) {
	const extraCopies = 2
	switch x := x.(type) {
	case *plan.Did:
		if x.Without == nil {
			return &plan.Related{X: x}, nil
		}
	case *plan.Nth:
		return b.relatedNth(x), b.size.countCopies(written.Span(), extraCopies+1, x)
	case *plan.Agg:
		if x.Rank != nil {
			return nil, diag.New(diag.Invalid, written.Span(), "mode(…, n) orders the values of a contact once, and cannot name the row").
				WithHint("mode(…) without a number can")
		}
		if derived := b.derived(x); derived != nil {
			return derived, b.size.countCopies(written.Span(), extraCopies, x)
		}
		return &plan.Related{X: x}, nil
	}
	return nil, diag.New(diag.Invalid, written.Span(), "a sequence, WITHOUT and OF LAST relate events to each other, and cannot name the row too").
		WithHint("the row can be the first step: DID click WITHIN 1h AFTER %s.time AND DID NOT purchase WITHIN 1d AFTER %[1]s.time", phrase.Name(b.scope.Row.Name))
}

// relate wraps an aggregate in a plan.Related if it is correlated.
func relate(x *plan.Agg) plan.Expr {
	if isCorrelated(x) {
		return &plan.Related{X: x}
	}
	return x
}

// derived returns recency, gap and share as arithmetic over simpler aggregates; nil for the others.
func (b *binder) derived(x *plan.Agg) plan.Expr {
	duration := plan.Of(schema.KindDuration)
	whole := plan.Of(schema.KindInt)
	switch x.Fn {
	case plan.AggRecency:
		return &plan.Arith{Op: plan.Sub, X: plan.IntConst(schema.KindTimestamp, b.clock), Y: relate(x.LastTime()), T: duration}
	case plan.AggShare:
		return shareOf(x, &plan.Selector{Events: x.Sel.Events, Keep: x.Sel.Keep}, relate)
	case plan.AggGap:
		first := x.LastTime()
		first.Fn = plan.AggFirst
		steps := &plan.Arith{Op: plan.Sub, X: relate(countOf(x.Sel, x.Window)), Y: plan.IntConst(schema.KindInt, 1), T: whole}
		return &plan.Arith{Op: plan.Div, X: &plan.Arith{Op: plan.Sub, X: relate(x.LastTime()), Y: relate(first), T: duration}, Y: steps, T: x.T}
	}
	return nil
}

func countOf(sel *plan.Selector, w plan.Window) *plan.Agg {
	return &plan.Agg{Fn: plan.AggCount, Sel: sel, Window: w, T: plan.Of(schema.KindInt)}
}

// shareOf returns a share as the count of its events divided by the count of all. wrap is applied to each count.
func shareOf(x *plan.Agg, all *plan.Selector, wrap func(*plan.Agg) plan.Expr) plan.Expr {
	return &plan.Arith{Op: plan.Div, X: wrap(countOf(x.Sel, x.Window)), Y: wrap(countOf(all, x.Window)), T: typing.Quotient(typing.QuotientDecimals)}
}

// relatedNth compares the time of the n-th event with the ends of the window.
func (b *binder) relatedNth(x *plan.Nth) plan.Expr {
	nth := (&plan.Agg{Sel: x.Sel, Window: plan.Window{From: plan.MinTime, To: b.clock}}).LastTime()
	if x.N > 0 {
		nth.Fn = plan.AggSmallest
		nth.N = x.N
	}
	at := relate(nth)
	own := cmp.Or(x.Window.Own, &plan.Ends{})
	terms := rangeTerms(at, schema.KindTimestamp, x.Window.From, x.Window.To)
	if own.From != nil {
		terms = append(terms, &plan.Cmp{Op: plan.Ge, X: at, Y: own.From})
	}
	if own.To != nil {
		terms = append(terms, &plan.Cmp{Op: plan.Le, X: at, Y: own.To})
	}
	return &plan.Call{Fn: plan.FnCoalesce, Args: []plan.Expr{conjunction(terms), plan.IntConst(schema.KindBool, 0)}, T: x.Type()}
}
