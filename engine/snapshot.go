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

// Snapshot pins all shards of a base for one statement. What the statement must know of all contacts (plan.Query.Relatives)
// is computed on it, and so is the rest of the statement, whatever is written meanwhile.
type Snapshot struct {
	pins   []*Pin
	shards []*Shard
}

// NewSnapshot pins shards, one directly after the other, and has the pool's workers compute the plan's relatives. Exchange
// is nil unless other nodes hold the rest of the base. The snapshot must be released.
func NewSnapshot(ctx context.Context, pool *Pool, shards []*Shard, q *plan.Query, sch *schema.Schema, history population.History, exchange population.Exchange) (*Snapshot, error) {
	s := &Snapshot{}
	for _, shard := range shards {
		pin, err := shard.Pin()
		if err != nil {
			s.Release()
			return nil, err
		}
		s.pins = append(s.pins, pin)
	}
	// All shards are pinned before anything is computed, so that their states are as close in time as can be.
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
		s.shards = append(s.shards, &Shard{snapshot: p, origin: shards[i], known: known[i], leaves: p.leaves})
	}
	return s, nil
}

// Shards returns the shards in their order. They answer the plan and cannot be changed; they must not be used
// after Release.
func (s *Snapshot) Shards() []*Shard { return s.shards }

// Release lets the pinned state go.
func (s *Snapshot) Release() {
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
