package engine

import (
	"context"

	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/exec/population"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
)

// Still is shards as they were at one moment, for one statement: what the statement has to know of all contacts
// (plan.Query.Relatives) is found there, and the rest of it is evaluated there too, however often that asks and
// whatever is written meanwhile.
type Still struct {
	pins   []*Pin
	shards []*Shard
}

// Hold pins all shards of a base, one directly after the other, and has the pool's workers find what the plan's
// relatives come to. It must be released.
func Hold(ctx context.Context, pool *Pool, shards []*Shard, q *plan.Query, sch *schema.Schema, history population.History) (*Still, error) {
	return HoldShare(ctx, pool, shards, q, sch, history, nil)
}

// HoldShare is Hold of some shards of a base, while other nodes hold the rest.
func HoldShare(ctx context.Context, pool *Pool, shards []*Shard, q *plan.Query, sch *schema.Schema, history population.History, exchange population.Exchange) (*Still, error) {
	s := &Still{}
	for _, shard := range shards {
		pin, err := shard.Pin()
		if err != nil {
			s.Release()
			return nil, err
		}
		s.pins = append(s.pins, pin)
	}
	views := make([]*storage.View, len(shards))
	for i, p := range s.pins {
		views[i] = p.View()
	}
	known, err := population.Resolve(ctx, population.Base{Schema: sch, Views: views, History: history, Exchange: exchange, Pool: pool, Budget: answer.BudgetOf(q)}, q)
	if err != nil {
		s.Release()
		return nil, err
	}
	for i, p := range s.pins {
		s.shards = append(s.shards, &Shard{still: p, known: known[i], leaves: p.leaves})
	}
	return s, nil
}

// Shards returns the shards in their order. They answer the plan and cannot be changed; they must not be used
// after Release.
func (s *Still) Shards() []*Shard { return s.shards }

// Release lets the pinned state go.
func (s *Still) Release() {
	for _, p := range s.pins {
		p.Release()
	}
	s.pins = nil
}

// Overall returns what the relatives of a plan came to that have one value for all contacts, of shards that
// answer it.
func Overall(shards []*Shard) []*scalar.Value {
	if len(shards) == 0 {
		return nil
	}
	return shards[0].known.Overall()
}
