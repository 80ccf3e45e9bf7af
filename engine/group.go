package engine

import (
	"context"
	"sync"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/exec/groupby"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// GroupTable returns the groups of many shards in one table, nil if there are no shards.
//
// A worker adds shard after shard to one table, so that a group that is in all shards is made once for each
// worker and not once for each shard; the tables are joined pairwise by the workers as well.
func GroupTable(ctx context.Context, pool *Pool, shards []*Shard, q *plan.Query, sch *schema.Schema) (*aggregate.Table, error) {
	t := groupTables{query: q}
	err := pool.Each(ctx, len(shards), func(ctx context.Context, i int) error {
		table := t.take()
		if err := shards[i].GroupInto(ctx, q, sch, table); err != nil {
			return err
		}
		t.give(table)
		return nil
	})
	if err != nil {
		return nil, err
	}
	return t.join(ctx, pool)
}

// Groups hands the shard's groups of a grouped plan to emit, in records of aggregate.Schema. emit must not wait.
func (s *Shard) Groups(ctx context.Context, q *plan.Query, sch *schema.Schema, emit func(arrow.Record) error) error {
	a := asked[*groupby.Program]{q, sch, groupby.Compile}
	return a.answer(ctx, s, func(ctx context.Context, p *groupby.Program) error { return p.Groups(ctx, emit) })
}

// GroupInto adds the shard's groups of a grouped plan to a table of that plan, which is of no use after an error.
func (s *Shard) GroupInto(ctx context.Context, q *plan.Query, sch *schema.Schema, t *aggregate.Table) error {
	a := asked[*groupby.Program]{q, sch, groupby.Compile}
	return a.answer(ctx, s, func(ctx context.Context, p *groupby.Program) error { return p.GroupInto(ctx, t) })
}

// groupTables are the tables that no worker is adding to. There are as many as workers were at it at once.
type groupTables struct {
	query *plan.Query
	mu    sync.Mutex
	free  []*aggregate.Table
}

func (g *groupTables) take() *aggregate.Table {
	g.mu.Lock()
	defer g.mu.Unlock()
	last := len(g.free) - 1
	if last < 0 {
		return aggregate.New(g.query, answer.GroupBudgetOf(g.query))
	}
	t := g.free[last]
	g.free = g.free[:last]
	return t
}

func (g *groupTables) give(t *aggregate.Table) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.free = append(g.free, t)
}

// join makes one table of all, nil if there is none.
func (g *groupTables) join(ctx context.Context, pool *Pool) (*aggregate.Table, error) {
	for n := len(g.free); n > 1; n = len(g.free) {
		err := pool.Each(ctx, n/2, func(_ context.Context, i int) error { return g.free[i].Join(g.free[n-1-i]) })
		if err != nil {
			return nil, err
		}
		clear(g.free[n-n/2:]) // their memory is released
		g.free = g.free[:n-n/2]
	}
	if len(g.free) == 0 {
		return nil, nil
	}
	return g.free[0], nil
}
