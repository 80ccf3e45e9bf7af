package node

import (
	"context"

	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/exec/population"
	"github.com/musterdb/muster/engine/incremental/boundary"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// findBoundaries returns what the relatives of a live segment's condition come to now, as boundary.Decode reads it. It writes
// nothing and does not change q.
func (n *Node) findBoundaries(ctx context.Context, q *plan.Query, sch *schema.Schema) ([]byte, error) {
	found, err := n.gather(withoutClockCheck(ctx), newTask(ctx, opBoundaries, q, sch), nil)
	return found.boundaries, err
}

// findBoundaries gives the same in every fragment. The first keeps it.
func (p *localFragment) findBoundaries(ctx context.Context, shards []*engine.Shard, recorded population.History, exchange population.Exchange) error {
	base := population.Base{Pool: backgroundPool{p.n.pool}, Schema: p.schema, History: recorded, Exchange: exchange, Budget: answer.DefaultBudget}
	events := boundary.Events(p.query)
	for _, shard := range shards {
		pin, err := shard.Pin()
		if err != nil {
			return err
		}
		defer pin.Release()
		pin.Narrow(events)
		base.Views = append(base.Views, pin.View())
	}
	found, err := boundary.Find(ctx, base, p.query)
	if p.first {
		p.boundaries = found
	}
	return err
}
