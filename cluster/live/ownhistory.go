package live

import (
	"slices"

	"github.com/musterdb/muster/engine/incremental"
	"github.com/musterdb/muster/query/plan"
)

// To a statement ENTERED, LEFT and FOR are relatives, as ranks are, and under the first derivation they were lists of ids among the
// boundaries. From the second on a shard answers them from its own state.

func (all items) ownsHistory() bool { return all.derivation() >= incremental.DerivationOfCauses }

// needsBoundaries says whether a condition depends on other shards.
func (all items) needsBoundaries(q *plan.Query) bool {
	return slices.ContainsFunc(q.Relatives, func(r plan.Relative) bool {
		_, history := r.(*plan.History)
		return !history || !all.ownsHistory()
	})
}

// answerHistory puts terms of the shard in the place of all references to history.
func (all items) answerHistory(q *plan.Query) {
	if !all.ownsHistory() || len(q.Relatives) == 0 {
		return
	}
	replace := func(place *plan.Expr) {
		plan.Rewrite(place, func(x plan.Expr) plan.Expr {
			if ref, ok := x.(*plan.RelRef); ok {
				if h, ok := q.Relatives[ref.Index].(*plan.History); ok {
					return incremental.History(h, all[key{segmentKind, uint32(h.Segment)}].segment.LiveSince)
				}
			}
			return x
		})
	}
	replace(&q.Where)
	for _, r := range q.Relatives {
		plan.RelativeParts(r, replace)
	}
}

// spareHistory empties the windows of the history that no other relative needs, so that boundaries do not list its contacts.
func (all items) spareHistory(q *plan.Query) {
	needed := map[int]bool{}
	for _, r := range q.Relatives {
		plan.RelativeParts(r, func(part *plan.Expr) {
			plan.Walk(*part, func(x plan.Expr) {
				if ref, ok := x.(*plan.RelRef); ok {
					needed[ref.Index] = true
				}
			})
		})
	}
	for i, r := range q.Relatives {
		if h, ok := r.(*plan.History); ok && all.ownsHistory() && !needed[i] {
			h.From, h.To = 0, -1
		}
	}
}
