package answer

import (
	"context"
	"slices"

	"github.com/musterdb/muster/engine/exec/aggregate"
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
	// A window function looks at all groups that satisfy HAVING.
	byLimit := q.Limit > 0 && int64(t.Len())/2 > q.Limit && len(q.Overs) == 0 && q.Qualify == nil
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
