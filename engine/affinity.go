package engine

import (
	"context"

	"github.com/musterdb/muster/engine/exec/affinity"
	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/exec/population"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Affinity answers a plan with an affinity from the snapshot that was made for it. Exchange is nil unless other nodes hold the rest of
// the base. Only the one of them that is first gets the rows.
func (s *Snapshot) Affinity(ctx context.Context, pool *Pool, q *plan.Query, sch *schema.Schema, exchange population.Exchange, first bool) (*affinity.Result, error) {
	share := affinity.Share{Base: population.Base{Schema: sch, Exchange: exchange, Pool: pool, Budget: answer.BudgetOf(q)}, First: first}
	for _, shard := range s.shards {
		share.Views, share.Known = append(share.Views, shard.snapshot.View()), append(share.Known, shard.known)
	}
	return affinity.Find(ctx, share, q)
}
