package engine

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/exec/groupby"
	"github.com/musterdb/muster/engine/internal/nodecodes"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
)

// GroupTable returns the groups of many shards in one table, nil if there are no shards.
//
// A worker adds shard after shard to one table, so that a group that is in all shards is made once for each
// worker and not once for each shard; the tables are joined pairwise by the workers as well.
func GroupTable(ctx context.Context, pool *Pool, shards []*Shard, q *plan.Query, sch *schema.Schema) (*aggregate.Table, error) {
	refreshCodes(ctx, pool, shards, q, sch)
	if q.Input != nil {
		return groupSubtree(ctx, pool, shards, q, sch)
	}
	t := groupTables{newTable: func() *aggregate.Table {
		table := aggregate.New(q, answer.GroupBudgetOf(q))
		table.AllowDeferral()
		return table
	}}
	a := asked[*groupby.Program]{q, sch, new(groupby.Common).Compile}
	var isLong atomic.Bool // a shard needed a pin, so the others need not compile the plan twice to find that out
	tasks := splitShards(shards, q, pool.workers)
	defer tasks.release()
	err := t.fill(ctx, pool, len(tasks), func(ctx context.Context, i int, table *aggregate.Table) error {
		if err := table.BoundDeferral(); err != nil {
			return err
		}
		group := func(ctx context.Context, p *groupby.Program) error {
			return p.GroupChunksInto(ctx, tasks[i].chunks(p.Chunks()), table)
		}
		if isLong.Load() {
			return a.pinnedTask(tasks[i], func(p *groupby.Program) error { return group(ctx, p) })
		}
		return a.answerTask(ctx, tasks[i], func(ctx context.Context, p *groupby.Program) error {
			isLong.Store(p.MayTakeLong())
			return group(ctx, p)
		})
	})
	if err != nil {
		return nil, err
	}
	return t.join(ctx, pool)
}

// FinalGroupTable is GroupTable of all shards that a statement reads. The table may lack groups that are not in the answer, and
// its states may be final. So it serves to make the answer, but not to be joined or sent. See groupby.Speculation.
func FinalGroupTable(ctx context.Context, pool *Pool, shards []*Shard, q *plan.Query, sch *schema.Schema) (*aggregate.Table, error) {
	if len(shards) == 0 || !groupby.MaySpeculate(q) || len(shards) > 1 && mayOmitShards(q) || !shards[0].maySpeculate(q, sch) {
		return GroupTable(ctx, pool, shards, q, sch)
	}
	refreshCodes(ctx, pool, shards, q, sch)
	pins, err := pinAll(shards)
	if err != nil {
		return nil, err
	}
	defer pins.release()
	common := new(groupby.Common)
	programs := make([]*groupby.Program, len(pins))
	err = pool.Each(ctx, len(pins), func(_ context.Context, i int) (err error) {
		programs[i], err = common.Compile(q, sch, pins[i].View(), pins[i].known, pins[i].leaves)
		return err
	})
	if err != nil {
		return nil, err
	}
	update := func(prop schema.PropID) []*nodecodes.Map {
		codes, _ := pins.updateCodes(ctx, pool, sch.Base, textColumn{event: q.From, prop: prop}) // the general way needs none
		return codes
	}
	for sp := groupby.Speculate(programs, update); sp != nil; sp = sp.Next() {
		table, err := speculate(ctx, pool, len(shards), sp)
		if table != nil || err != nil {
			return table, err
		}
	}
	pins.release()
	return GroupTable(ctx, pool, shards, q, sch)
}

// maySpeculate reports whether the shard's keys have many values. An error is left to the general way, which meets it again.
func (s *Shard) maySpeculate(q *plan.Query, sch *schema.Schema) (may bool) {
	try := func(v *storage.View) error {
		p, err := groupby.Compile(q, sch, v, s.known, nil)
		may = err == nil && p.MaySpeculate()
		return err
	}
	_ = Guarded(func() error { return s.Read(try) })
	return may
}

// speculate takes so many shards through the steps of a speculation, and returns its table; nil if it does not hold.
func speculate(ctx context.Context, pool *Pool, shards int, sp *groupby.Speculation) (*aggregate.Table, error) {
	defer sp.Release()
	if sp.Weighs() {
		err := pool.Each(ctx, shards, func(ctx context.Context, i int) error {
			if sp.Abandoned() {
				return nil
			}
			return sp.Weigh(ctx, i)
		})
		if err != nil || sp.Abandoned() {
			return nil, err
		}
		sp.Choose()
	}
	tables := groupTables{newTable: sp.NewTable}
	defer tables.release()
	err := tables.fill(ctx, pool, shards, func(ctx context.Context, i int, table *aggregate.Table) error {
		if sp.Abandoned() {
			return nil
		}
		return sp.GroupInto(ctx, i, table)
	})
	if err != nil || sp.Abandoned() {
		return nil, err
	}

	table, err := tables.join(ctx, pool)
	if err != nil {
		return nil, err
	}
	if !sp.Verify(table) {
		table.Release()
		return nil, nil
	}
	return table, nil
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
	newTable func() *aggregate.Table
	mu       sync.Mutex
	free     []*aggregate.Table
	made     int
	first    *aggregate.Table // that was made; the others are joined into it
}

// fill has the workers add each of so many shards to a table.
func (g *groupTables) fill(ctx context.Context, pool *Pool, shards int, add func(context.Context, int, *aggregate.Table) error) error {
	return pool.Each(ctx, shards, func(ctx context.Context, i int) error {
		table, made := g.take()
		if err := add(ctx, i, table); err != nil {
			return err
		}
		// Shards are much alike. The first table will get the groups of all, and each other those of its worker's share.
		var err error
		switch {
		case made == 1:
			g.first = table
			err = table.Expect(shards)
		case made > 1:
			err = table.Expect(shards / pool.workers)
		}
		if err != nil {
			return err
		}
		g.give(table)
		return nil
	})
}

// release gives back the memory of the tables that were not joined.
func (g *groupTables) release() {
	for _, t := range g.free {
		t.Release()
	}
}

// take returns a free table, or a new one and how many have been made with it.
func (g *groupTables) take() (_ *aggregate.Table, made int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	last := len(g.free) - 1
	if last < 0 {
		g.made++
		return g.newTable(), g.made
	}
	t := g.free[last]
	g.free = g.free[:last]
	return t, 0
}

func (g *groupTables) give(t *aggregate.Table) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.free = append(g.free, t)
}

// join makes one table of all, nil if there is none.
func (g *groupTables) join(ctx context.Context, pool *Pool) (*aggregate.Table, error) {
	if at := slices.Index(g.free, g.first); at > 0 {
		g.free[0], g.free[at] = g.free[at], g.free[0]
	}
	for n := len(g.free); n > 1; n = len(g.free) {
		err := pool.Each(ctx, n/2, func(_ context.Context, i int) error { return g.free[i].MergeTable(g.free[n-1-i]) })
		if err != nil {
			return nil, err
		}
		clear(g.free[n-n/2:]) // their memory is released
		g.free = g.free[:n-n/2]
	}
	if len(g.free) == 0 {
		return nil, nil
	}
	table := g.free[0]
	if err := table.Complete(); err != nil {
		return nil, err
	}
	g.free = nil
	return table, nil
}
