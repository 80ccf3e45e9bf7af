package boundary

import (
	"slices"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Events returns the types of events and objects that Find reads for a plan.
func Events(q *plan.Query) (events []schema.EventID) {
	var visit func(*plan.Expr)
	seen := map[plan.Expr]bool{} // a node may stand in many places
	visit = func(x *plan.Expr) {
		if seen[*x] {
			return
		}
		seen[*x] = true
		plan.Selections(*x, func(s *plan.Selector, _ *plan.Window) { events = append(events, s.Events...) })
		plan.Parts(*x, visit)
	}
	for _, r := range q.Relatives {
		plan.RelativeParts(r, visit)
	}
	slices.Sort(events)
	return slices.Compact(events)
}
