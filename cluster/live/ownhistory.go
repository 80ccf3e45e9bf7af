package live

import (
	"slices"

	"github.com/musterdb/muster/engine/incremental"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// In a plan, ENTERED, LEFT and FOR are relatives, as ranks are: terms that are computed before the condition. Under the first version of
// the derivation the leader computed them, and sent lists of ids among the boundaries. From the second on, each shard answers them from
// the history that it keeps itself.

// ownsHistory says whether shards answer ENTERED, LEFT and FOR of a segment's condition themselves.
func (all items) ownsHistory(id schema.SegmentID) bool {
	return all.derivation() >= incremental.DerivationOfCauses && all[key{listedKind, uint32(id)}] == nil
}

// keepsLists says whether a segment from the first derivation has to go on with its lists of ids, because the feeds have dropped
// history that it needs. Without that history contacts would enter who never fitted; with its lists it stalls, and says so.
func (all items) keepsLists(seg *schema.Segment, older items, src *Source) bool {
	k := key{segmentKind, uint32(seg.ID)}
	if all.derivation() == 1 || src.Lost == nil {
		return false
	}
	hadLists := older[key{boundariesKind, k.id}] != nil && !older.ownsHistory(seg.ID)
	if !hadLists || !all[k].meansTheSameAs(older[k]) {
		return false
	}
	q, err := all.dependencies(seg.ID).binder(seg)(src.Clock)
	return err == nil && slices.ContainsFunc(q.Relatives, func(r plan.Relative) bool {
		h, ok := r.(*plan.History)
		return ok && src.Lost(h)
	})
}

// needsBoundaries says whether a condition depends on other shards.
func (all items) needsBoundaries(id schema.SegmentID, q *plan.Query) bool {
	return slices.ContainsFunc(q.Relatives, func(r plan.Relative) bool {
		_, history := r.(*plan.History)
		return !history || !all.ownsHistory(id)
	})
}

// localiseHistory rewrites a plan's references to history into terms that the shard evaluates.
func (all items) localiseHistory(id schema.SegmentID, q *plan.Query) {
	if !all.ownsHistory(id) || len(q.Relatives) == 0 {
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

// omitUnusedHistory empties the windows of the history that no other relative needs, so that boundaries do not list its contacts.
func (all items) omitUnusedHistory(id schema.SegmentID, q *plan.Query) {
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
		if h, ok := r.(*plan.History); ok && all.ownsHistory(id) && !needed[i] {
			h.From = 0
			h.To = -1
		}
	}
}
