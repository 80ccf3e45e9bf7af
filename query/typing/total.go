package typing

import (
	"strconv"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Total returns a total's type.
func Total(x *ast.Aggregate, arg ast.Expr, t plan.Total) (plan.Type, error) {
	of := t.X.Type()
	if of.Kind == schema.KindNull {
		return of, diag.New(diag.Type, arg.Span(), "NULL has no type, so there is no %s of it", x.Fn.Name).WithHint("leave it out")
	}
	ok := true
	switch t.Fn {
	case plan.TotalCount:
		return plan.Of(schema.KindInt), nil
	case plan.TotalDistinct:
		if ok = of.Kind != schema.KindSet; ok {
			return plan.Of(schema.KindInt), nil
		}
	case plan.TotalSum, plan.TotalAvg:
		ok = of.Numeric() || of.Kind == schema.KindDuration
	case plan.TotalMedian:
		if t.Percent == 0 {
			ok = of.Numeric()
			break
		}
		ok = Ordered(of.Kind)
	case plan.TotalMin, plan.TotalMax:
		ok = Ordered(of.Kind)
	}
	switch {
	case !ok:
		return of, noTotal(x, arg, of)
	case t.Fn == plan.TotalMedian && t.Percent == 0:
		return plan.Of(schema.KindFloat), nil
	case t.Fn == plan.TotalAvg && (of.Kind == schema.KindInt || of.Kind == schema.KindDecimal):
		return Quotient(Decimals(of) + QuotientDecimals), nil
	case t.Fn == plan.TotalSum, t.Fn == plan.TotalAvg:
		return Aggregated(of), nil
	}
	return of, nil
}

// Aggregated returns the type of a sum of values. Durations are added in whole milliseconds.
func Aggregated(of plan.Type) plan.Type {
	return plan.Type{Type: of.Type, Quotient: of.IsFraction(), Aggregated: of.IsFraction()}
}

// Rounded returns a quotient as it is shown.
func Rounded(x plan.Expr) plan.Expr {
	t := plan.Type{Type: x.Type().Type}
	return &plan.Call{Fn: plan.FnRound, Args: []plan.Expr{x, plan.IntConst(schema.KindInt, int64(t.Scale))}, T: t}
}

func noTotal(x *ast.Aggregate, arg ast.Expr, of plan.Type) error {
	what := phrase.Expr(arg)
	name := x.Fn.Name
	if x.Distinct {
		name = "count(DISTINCT …)"
	}
	e := diag.New(diag.Type, x.At, "there is no %s of %s, which is %s", name, what, phrase.Type(of))
	switch of.Kind {
	case schema.KindBool:
		return e.WithHint("write %s(CAST(%s AS INT)) to take it as 0 or 1", x.Fn.Name, what)
	case schema.KindText:
		if !x.Distinct {
			return e.WithHint("if it holds numbers, write %s(TRY_CAST(%s AS DECIMAL(2))); how many different ones there are is count(DISTINCT %[2]s)", x.Fn.Name, what)
		}
		return e.WithHint("write count(DISTINCT %s) for how many different ones there are", what)
	case schema.KindKey:
		return e.WithHint("write count(DISTINCT %s) for how many different ones there are", what)
	case schema.KindSet:
		return e.WithHint("write %s(size(%s)) for how many values they have, or sum(CASE WHEN %[2]s HAS 'a' THEN 1 ELSE 0 END)", sizeTotal(x), what)
	case schema.KindDate, schema.KindTimestamp:
		return e.WithHint("write min(%s), max(%[1]s), median(%[1]s) or avg(now() - %[1]s)", what)
	}
	return e
}

func sizeTotal(x *ast.Aggregate) string {
	if x.Distinct || x.Fn.Name == "distinct" {
		return "sum"
	}
	return x.Fn.Name
}

// Percentile returns which of the values in their order median and p1 to p99 are, and 0 for stddev_pop.
func Percentile(name string) (percent uint8, ok bool) {
	switch {
	case name == "median":
		return 50, true
	case name == "stddev_pop":
		return 0, true
	case len(name) < 2 || len(name) > 3 || name[0] != 'p' || name[1] == '0':
		return 0, false
	}
	n, err := strconv.ParseUint(name[1:], 10, 8)
	return uint8(n), err == nil
}
