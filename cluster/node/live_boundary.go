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

// A live segment is maintained contact by contact, but its condition may depend on other contacts: a rank, an average, OF SAME. Such a
// subexpression is a relative. It is evaluated over the whole base from time to time (live_refresh.go), and frozen into a boundary,
// such as the lowest value within a TOP n. Each shard then tests single contacts against the boundary.

// findBoundaries evaluates the relatives of a live segment's condition, and returns them as boundary.Decode reads them. It writes
// nothing and does not change q.
func (n *Node) findBoundaries(ctx context.Context, q *plan.Query, sch *schema.Schema) ([]byte, error) {
	found, err := n.gather(withoutClockCheck(ctx), newTask(ctx, opBoundaries, q, sch), nil)
	return found.boundaries, err
}

// findBoundaries is this node's part of the search. All fragments end with the same result, and only the first keeps it.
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
