package policy

import (
	"slices"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// hideSmallSteps makes a funnel tell nothing of a step that fewer than the minimum came to. It takes the medians out, each of which
// is the time of one contact.
func (p Policy) hideSmallSteps(q *plan.Query) {
	var counts []plan.Total
	told := make([]plan.Expr, len(q.Totals))
	for i, t := range q.Totals {
		told[i] = (&plan.Const{T: t.T})
		if t.Fn == plan.TotalCount {
			count := &plan.TotalRef{Index: len(counts), T: t.T}
			enough := &plan.Cmp{Op: plan.Ge, X: count, Y: plan.IntConst(schema.KindInt, p.Minimum)}
			told[i] = &plan.Case{Whens: []plan.When{{Cond: enough, Then: count}}, Else: told[i], T: t.T}
			counts = append(counts, t)
		}
	}
	var replace func(*plan.Expr)
	replace = func(x *plan.Expr) {
		if ref, ok := (*x).(*plan.TotalRef); ok {
			*x = told[ref.Index]
		} else if !slices.Contains(told, *x) {
			plan.Parts(*x, replace)
		}
	}
	for i := range q.Items {
		replace(&q.Items[i].X)
	}
	q.Totals = counts
	if q.Having != nil {
		replace(&q.Having)
	}
}

// dropRarePairs leaves out the pairs of an affinity that fewer than the minimum of contacts have.
func (p Policy) dropRarePairs(a *plan.Affinity) error {
	if a.Per != nil {
		return needsRead("under a minimum, AFFINITY with PER").WithHint("the units of a pair may all be of one contact; leave PER out")
	}
	a.Least = p.Minimum
	return nil
}
