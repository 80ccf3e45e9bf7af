package incremental

import "github.com/musterdb/muster/storage/schema"

// Unbound returns why the conditions of some segments cannot be bound under a clock. They have no members meanwhile.
func (r *Rules) Unbound(clock int64) map[schema.SegmentID]error {
	all := map[schema.SegmentID]error{}
	for _, f := range r.at(clock).unbound {
		i, _ := r.indexOf(f.id)
		if _, err := r.segments[i].Bind(clock); err != nil { // else the condition is a plain NULL
			all[f.id] = err
		}
	}
	return all
}
