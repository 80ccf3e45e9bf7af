package policy

import (
	"slices"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// hideSmallSteps rewrites a funnel so that it reveals nothing of a step that fewer than the minimum of contacts have reached.
func (p Policy) hideSmallSteps(q *plan.Query) {
	var counts []plan.Total
	// First decide what stands in for each aggregate. A count becomes CASE WHEN count >= minimum THEN count END. A median becomes null,
	// since it is the time of one contact.
	shown := make([]plan.Expr, len(q.Totals))
	for i, t := range q.Totals {
		shown[i] = &plan.Const{T: t.T}
		if t.Fn == plan.TotalCount {
			count := &plan.TotalRef{Index: len(counts), T: t.T}
			enough := &plan.Cmp{Op: plan.Ge, X: count, Y: plan.IntConst(schema.KindInt, p.Minimum)}
			shown[i] = &plan.Case{Whens: []plan.When{{Cond: enough, Then: count}}, Else: shown[i], T: t.T}
			counts = append(counts, t)
		}
	}
	// Then substitute these in the select list and in HAVING. A substitute has a reference of its own, so it is not searched again.
	var replace func(*plan.Expr)
	replace = func(x *plan.Expr) {
		if ref, ok := (*x).(*plan.TotalRef); ok {
			*x = shown[ref.Index]
		} else if !slices.Contains(shown, *x) {
			plan.Parts(*x, replace)
		}
	}
	for i := range q.Items {
		replace(&q.Items[i].X)
	}
	// The medians are no longer computed at all.
	q.Totals = counts
	if q.Having != nil {
		replace(&q.Having)
	}
}

// dropRarePairs leaves out the pairs of an affinity that fewer than the minimum of contacts have.
func (p Policy) dropRarePairs(a *plan.Affinity) error {
	// With PER the threshold counts units such as orders, not contacts.
	if a.Per != nil {
		return needsRead("under a minimum, AFFINITY with PER").WithHint("the units of a pair may all be of one contact; leave PER out")
	}
	a.Least = p.Minimum
	return nil
}
