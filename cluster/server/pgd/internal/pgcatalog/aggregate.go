package pgcatalog

import (
	"github.com/musterdb/muster/cluster/server/pgd/internal/pgvalue"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/relational"
)

// totals are the aggregates whose value does not depend on the order of the rows.
var totals = map[string]plan.TotalFn{
	"count": plan.TotalCount, "sum": plan.TotalSum, "min": plan.TotalMin, "max": plan.TotalMax, "bool_and": plan.TotalMin, "bool_or": plan.TotalMax,
}

var windowFunctions = map[string]plan.OverFn{"row_number": plan.OverRowNumber, "rank": plan.OverRank, "dense_rank": plan.OverDenseRank}

func isAggregate(name string) bool {
	_, isTotal := totals[name]
	return isTotal || name == "string_agg" || name == "array_agg"
}

func misplaced(n *node) {
	fail(diag.New(diag.Invalid, n.at, "an aggregate or a window function cannot stand in FROM, WHERE, GROUP BY or another one").WithHint("write HAVING, or a subselect"))
}

// aggregate adds an aggregate to the groups of a scope.
func (e *evaluation) aggregate(n *node, sc *scope) expr {
	groups := sc.groups
	if groups == nil {
		misplaced(n)
	}
	ofRow := *sc
	ofRow.groups = nil
	ofRow.window = nil
	args := append(e.exprs(n.args, &ofRow), e.constant(text, ""), e.constant(text, "")) // count(*) has none
	x := e.aggregated(n, args[0])
	if n.filter != nil {
		x = e.choice([]expr{e.expr(n.filter, &ofRow), x, e.constant(0, nil)})
	}
	if e.builder.ReadsOnlyOuter(groups.Input, x.plan, args[1].plan) { // in SQL, that is an aggregate of the outer SELECT
		unsupported(n.at, "an aggregate in a subquery that reads only columns of the outer SELECT")
	}
	order := orderOf(n.order, func(key *node) expr { return e.expr(key, &ofRow) })
	switch {
	case n.name == "string_agg":
		return e.concatenated(groups, x, plan.OrderedTotal{Argument: e.as(args[1], text).plan, Distinct: n.distinct, Order: order})
	case n.name == "array_agg":
		return e.concatenated(groups, x, plan.OrderedTotal{Argument: plan.TextConst(""), Distinct: n.distinct, Order: order})
	case n.name == "sum" && n.distinct:
		different := e.concatenated(groups, e.array([]expr{x}), plan.OrderedTotal{Argument: plan.TextConst(""), Distinct: true})
		return e.strict(bigint, []expr{different}, func(v []any) any { return sumOf(v[0].([]any)) })
	}
	result := x.typ
	if n.name == "count" || n.name == "sum" {
		result = bigint
	}
	total := plan.Total{Fn: totals[n.name], X: x.plan, T: planType(result)}
	if n.name == "count" && n.distinct {
		total.Fn = plan.TotalDistinct
	}
	c := e.newColumn("", result)
	groups.Results = append(groups.Results, relational.Assignment{Column: c.id, X: &plan.TotalRef{Index: len(groups.Totals), T: total.T}})
	groups.Totals = append(groups.Totals, total)
	return c.expr
}

// sumOf returns the sum of the integers that are not null, or null.
func sumOf(values []any) (sum any) {
	for _, v := range values {
		if n, known := v.(int64); known {
			before, _ := sum.(int64)
			sum = before + n
		}
	}
	return sum
}

// aggregated returns the argument of an aggregate in the type that it takes.
func (e *evaluation) aggregated(n *node, x expr) expr {
	takes := map[string]pgvalue.OID{"sum": integer, "bool_and": boolean, "bool_or": boolean, "string_agg": text}
	if n.name == "sum" && x.typ != integer && x.typ != 0 {
		unsupported(n.at, "a sum of other values than integers of 32 bits")
	}
	if n.name == "array_agg" {
		return e.array([]expr{x})
	}
	return e.as(x, takes[n.name])
}

// concatenated adds to groups the texts or the arrays of their rows, one after the other. Packed arrays are joined as texts are.
func (e *evaluation) concatenated(groups *relational.Aggregate, x expr, total plan.OrderedTotal) expr {
	total.Fn = plan.StringAgg
	total.X = x.plan
	c := e.newColumn("", x.typ)
	groups.Ordered = append(groups.Ordered, relational.OrderedResult{Column: c.id, OrderedTotal: total})
	return c.expr
}

// window adds a window function to those of a scope.
func (e *evaluation) window(n *node, sc *scope) expr {
	fn, known := windowFunctions[n.name]
	if !known {
		return e.lack(n, "window function", n.name)
	}
	if sc.window == nil {
		misplaced(n)
	}
	inner := *sc
	inner.window = nil
	over := plan.Over{Fn: fn, T: planType(bigint), Order: orderOf(n.order, func(key *node) expr { return e.expr(key, &inner) })}
	over.Partition = plansOf(e.exprs(n.partition, &inner))
	c := e.newColumn("", bigint)
	sc.window.Functions = append(sc.window.Functions, over)
	sc.window.Results = append(sc.window.Results, c.id)
	return c.expr
}
