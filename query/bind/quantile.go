package bind

import (
	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// hasQuantiles says whether a plan may have a plan.TotalQuantile, which nodes before data format 19 do not know.
func (b *binder) hasQuantiles() bool {
	return !HasOlderDefaults(b.tables) && fastpath.On(fastpath.Selection)
}

// quantile adds the aggregate of a percentile of the rows that pass FILTER.
func (b *binder) quantile(x plan.Expr, place plan.Quantile) plan.Expr {
	t := plan.Total{Fn: plan.TotalQuantile, X: x, T: x.Type(), Quantile: place}
	// Exact numbers have the order of their FLOATs, and are counted faster. The aggregate converts the two that it finds.
	if cast, ok := x.(*plan.Cast); ok && place.Interpolates && t.T.Kind == schema.KindFloat && isPlainNumber(cast.X) {
		t.X = cast.X
	}
	t.X = nullUnless(b.scope.filter, t.X)
	return b.addAggregate(t)
}

func isPlainNumber(x plan.Expr) bool { return x.Type().Numeric() && !x.Type().Quotient }

// medianOfNegated returns the median of 0 − x as 0 minus the upper median of x, or nil for any other aggregate. The formula of
// percentile_cont(0.5) has it beside the median of x, whose state it then shares.
func (b *binder) medianOfNegated(t plan.Total) plan.Expr {
	negated, ok := t.X.(*plan.Arith)
	if !ok || t.Fn != plan.TotalMedian || t.Percent != 50 || negated.Op != plan.Sub || b.scope.group.eventGroup != nil {
		return nil
	}
	from, isConstant := plan.AsConst(negated.X)
	if !isConstant || from.Value.Null() || from.Value.I != 0 || from.Value.F != 0 || !isPlainNumber(negated.Y) || !b.hasQuantiles() {
		return nil
	}
	mirrored := *negated
	mirrored.Y = b.quantile(negated.Y, plan.Quantile{Fraction: 0.5, Desc: true})
	return &mirrored
}
