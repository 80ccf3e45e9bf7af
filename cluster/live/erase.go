package live

import (
	"github.com/musterdb/muster/engine/incremental/boundary"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Without returns the boundaries of one of the Relative segments without the ids and texts of some deleted contacts. An erasure uses it
// when Renew fails. Source.Find may return nil for what it will never find.
func (d *Definitions) Without(seg *schema.Segment, ids []string, src *Source) (_ Renewal, err error) {
	r := Renewal{segment: seg, needs: d.items.dependencies(seg.ID), erases: true}
	k := key{boundariesKind, uint32(seg.ID)}
	encoded := boundary.None()
	// If the condition cannot be bound, its boundaries are of no use, and empty ones replace them.
	if q, unbound := r.needs.binder(seg)(src.Clock); unbound == nil {
		q.Schema = src.Schema.Version
		r.needs.omitUnusedHistory(r.segment.ID, q)
		encoded, err = r.needs[k].boundaries.Without(ids, q, func(x plan.Relative) ([]byte, error) {
			one := *q
			one.Where = nil
			one.Relatives = []plan.Relative{x}
			return src.Find(&one)
		})
	}
	if err == nil {
		r.needs[k], err = decodeItem(boundariesKind, encoded)
	}
	return r, err
}
