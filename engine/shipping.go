package engine

import (
	"slices"

	"github.com/musterdb/muster/engine/exec/groupby"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
)

// fewRows is the largest LIMIT under which the rows of a shard cost next to nothing to send.
const fewRows = 1 << 12

// ShipsMuch says whether the shards of a plan may have many rows, groups or values to send, if they are read on different nodes.
// It goes by the plan, and by how many values the columns have in this shard, which stands for all. It does not know how many rows
// a condition leaves.
func (s *Shard) ShipsMuch(q *plan.Query, sch *schema.Schema) bool {
	hasLowLimit := q.Limit >= 0 && q.Limit <= fewRows
	switch {
	case q.Count, q.Affinity != nil:
		return false
	case !q.Grouped:
		return !hasLowLimit
	case len(q.Group) == 0 && !slices.ContainsFunc(q.Totals, groupby.KeepsValues):
		return false
	case hasLowLimit && groupby.PrunesInShards(q):
		return false
	case q.Input != nil, len(q.Relatives) > 0: // the keys cannot be compiled yet
		return true
	}
	much := false
	// An error is left to the read, which meets it again.
	_ = Guarded(func() error {
		return s.Read(func(v *storage.View) error {
			p, err := groupby.Compile(q, sch, v, s.known, nil)
			much = err == nil && !p.HasSmallTable()
			return err
		})
	})
	return much
}
