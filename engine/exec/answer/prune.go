package answer

import (
	"cmp"
	"context"
	"slices"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/gather"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
)

// fewToPrune is the number of groups up to which a table is left as it is.
const fewToPrune = 256

// Prune drops the groups of a table that cannot be in the answer, whatever other groups there are: those that fail HAVING, and
// those after the first LIMIT ones. Each group of the table must be complete.
//
// It does nothing unless the table has doubled since the last time, so a group is looked at a constant number of times on average.
// If the table has fewer groups afterwards, all its slots and numbers have changed.
func Prune(ctx context.Context, q *plan.Query, t *aggregate.Table, env scalar.Env, account reserve.Account) error {
	byLimit := limitPrunes(q, t.Len())
	byHaving := q.Having != nil && q.Limit != 0 // with LIMIT 0 it is not evaluated, and cannot fail
	if !byLimit && !byHaving || t.Len() <= max(fewToPrune, 2*t.Pruned) {
		return nil
	}
	f, err := newFinisher(ctx, q, t, env, t.Budget(), account)
	if err != nil {
		return err
	}
	defer f.lease.Release()
	var slots []int32
	if byLimit {
		slots, err = f.sortedSlots()
	} else {
		slots, err = f.allSatisfying()
	}
	if err != nil {
		return err
	}
	// Copying nearly all groups would gain nothing.
	if len(slots) <= t.Len()/4*3 {
		slices.Sort(slots)
		err = t.Keep(slots)
	}
	t.Pruned = t.Len()
	return err
}

// Candidates returns the slots of a chunk table that may be in the answer, in ascending order. Each of its groups must be complete.
// HAVING and LIMIT rule groups out as far as that takes no value that the table lacks.
func Candidates(ctx context.Context, q *plan.Query, t *aggregate.Table, env scalar.Env, account reserve.Account) ([]int32, error) {
	f, err := newFinisher(ctx, q, t, env, t.Budget(), account)
	if err != nil {
		return nil, err
	}
	defer f.lease.Release()
	if q.Limit == 0 || q.Having != nil && !isComputable(q.Having, t) {
		f.having = nil
		return f.allSatisfying()
	}
	slots, err := f.allSatisfying()
	if err != nil || !limitPrunes(q, len(slots)) || !f.canRankByFirstColumn() {
		return slots, err
	}

	// The groups that tie with the last of the first LIMIT stay, since later columns decide between them.
	s := groupSorter{finisher: f, limit: int(q.Limit), last: -1}
	first := OrderTerms(q)[0]
	s.columns = []sortColumn{{f.items[first.Column], first.Desc}}
	f.having = nil
	f.held += 4 * int64(cap(slots))
	stride := make([]int32, 0, gather.Stride)
	for some := range slices.Chunk(slots, gather.Stride) {
		if err := cmp.Or(s.offer(append(stride, some...)), ctx.Err()); err != nil {
			return nil, err
		}
	}
	if err := s.sort(); err != nil {
		return nil, err
	}
	s.last = s.slots[s.limit-1]
	kept := slots[:0]
	for some := range slices.Chunk(slots, gather.Stride) {
		kept = append(kept, s.notAfterLast(some)...)
	}
	return kept, nil
}

// limitPrunes says whether it pays to drop those of so many groups that are beyond the limit, and whether that is allowed: a window
// function looks at all groups that satisfy HAVING.
func limitPrunes(q *plan.Query, groups int) bool {
	return q.Limit > 0 && int64(groups)/2 > q.Limit && !q.HasWindows()
}

// canRankByFirstColumn says whether the table has all that it takes to drop groups by the first column of ORDER BY. That includes the
// items that may fail, since these fail the statement also for a group beyond the limit.
func (f *finisher) canRankByFirstColumn() bool {
	order := OrderTerms(f.query)
	if len(order) == 0 {
		return false
	}
	for i, item := range f.query.Items {
		isNeeded := i == order[0].Column || f.items[i].mayFail
		if isNeeded && !isComputable(item.X, f.row.Table) {
			return false
		}
	}
	return true
}

// isComputable says whether a table has the values of all terms that an expression of groups reads.
func isComputable(x plan.Expr, t *aggregate.Table) bool {
	hasAll := true
	plan.Walk(x, func(x plan.Expr) {
		if ref, ok := x.(*plan.GroupRef); ok && !t.HasValues(ref.Index) {
			hasAll = false
		}
	})
	return hasAll
}
