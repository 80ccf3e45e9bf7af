package node

import (
	"context"

	"github.com/musterdb/muster/engine/answer"
	"github.com/musterdb/muster/engine/boundary"
	"github.com/musterdb/muster/engine/population"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// findBoundaries returns what the relatives of a live segment's condition come to now, as boundary.Decode reads it. It writes
// nothing and does not change q.
func (n *Node) findBoundaries(ctx context.Context, q *plan.Query, sch *schema.Schema) ([]byte, error) {
	groups, shards, err := n.allShards(ctx, sch)
	if err != nil {
		return nil, err
	}
	base := population.Base{Pool: n.pool, Schema: sch, History: n.historyOf(groups, q, sch), Budget: answer.DefaultBudget}
	for _, shard := range shards {
		pin, err := shard.Pin()
		if err != nil {
			return nil, gone(err)
		}
		defer pin.Release()
		base.Views = append(base.Views, pin.View())
	}
	return boundary.Find(ctx, base, q)
}
