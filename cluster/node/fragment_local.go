package node

import (
	"cmp"
	"context"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/engine/exec/affinity"
	"github.com/musterdb/muster/engine/exec/population"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// localFragment reads the shards that this node holds of a task, for its own statement or for that of another node. It implements
// openFragment, which describes the steps.
type localFragment struct {
	*task
	n     *Node
	of    []groupID
	first bool // among the read's fragments; it does the work that only one must do
	alone bool // the statement is this node's, and has no other fragment

	groups     []*dataGroup
	shards     [schema.Groups]*engine.Shard // nil where a group has nothing of the base
	snapshot   *engine.Snapshot             // of a relative task
	scanning   bool                         // the shards are those of beginScan
	boundaries []byte
	affinity   *affinity.Result
}

func (p *localFragment) confirm(ctx context.Context) (_ progress, err error) {
	if p.groups == nil { // a follower read has caught up already
		p.groups, err = p.n.freshReplicas(ctx, p.of, p.schema, &p.demand)
		if err != nil {
			return nil, err
		}
	}
	// The shards are looked up only now: catching up may have created, replaced or dropped them.
	for _, g := range p.groups {
		p.shards[g.id] = g.sm.Shard(p.schema.Base)
		if p.shards[g.id] == nil && g.sm.HasDropped(p.schema.Base) {
			return nil, explainClosed(engine.ErrShardClosed)
		}
	}
	p.pruneShards(ctx)
	// Memory is reserved before any row is sent, since a refusal promises that none was.
	if err := p.reserveWidth(); err != nil {
		return nil, err
	}
	// Only a scan that reaches its shards one by one needs protection from schema changes. A relative task pins them all at once.
	if p.op.sequential() && !p.relative() && (p.op != opRows || Streams(p.query)) {
		err = p.beginScan()
	}
	return p.n.progressOf(p.groups...), err
}

// pruneShards leaves out the shards in which an index finds no contact for the plan.
func (p *localFragment) pruneShards(ctx context.Context) {
	if !p.isPlainScan() || len(p.targets) == 1 {
		return
	}
	hasRoom := func(bytes int64) bool {
		if p.memory == nil {
			return p.n.cfg.Memory == 0
		}
		return p.memory.Spare(bytes)
	}
	for _, e := range engine.EqualitiesOf(p.query) {
		for id, s := range p.shards {
			if s != nil && ctx.Err() == nil && s.RulesOut(e, hasRoom) {
				p.shards[id] = nil
			}
		}
	}
}

// shardsOf returns the fragment's replicas among some groups that have a shard, and these shards.
func (p *localFragment) shardsOf(among []groupID) ([]*dataGroup, []*engine.Shard) {
	groups := make([]*dataGroup, 0, len(p.groups))
	shards := make([]*engine.Shard, 0, len(p.groups))
	for _, g := range p.groups {
		if p.shards[g.id] != nil && slices.Contains(among, g.id) {
			groups = append(groups, g)
			shards = append(shards, p.shards[g.id])
		}
	}
	return groups, shards
}

func (p *localFragment) resolve(ctx context.Context, exchange population.Exchange) (err error) {
	// One fragment may take seconds longer to confirm than another. An empty round makes all pin at the same time, since a whole merge
	// between two pins could hide a contact from a send.
	if p.op.sends() && exchange != nil {
		if _, err := exchange(ctx, nil); err != nil {
			return err
		}
	}
	groups, shards := p.shardsOf(p.of)
	// The engine rewords errors for the user. Those of the history are kept as they are, so that a routing error is still retried.
	var unrecorded error
	recorded := func(ctx context.Context, x *plan.History) (rows [][]uint64, _ error) {
		rows, unrecorded = p.historyRows(ctx, groups, x)
		return rows, unrecorded
	}
	if p.op == opBoundaries {
		err = p.findBoundaries(ctx, shards, recorded, exchange)
	} else {
		p.snapshot, err = engine.NewSnapshot(p.reserving(ctx), p.n.pool, shards, p.query, p.schema, recorded, exchange)
	}
	// The relatives hold for the pinned state only, so all further steps read the pins.
	if err == nil && p.snapshot != nil {
		for i, s := range p.snapshot.Shards() {
			p.shards[groups[i].id] = s
		}
	}
	if err == nil && p.op == opAffinity {
		p.affinity, err = p.snapshot.Affinity(p.reserving(ctx), p.n.pool, p.query, p.schema, exchange, p.first)
	}
	p.noteIndexes(ctx)
	return cmp.Or(unrecorded, err)
}

func (p *localFragment) evaluate(ctx context.Context, add func(groupID, arrow.Record) error) (out partial, err error) {
	defer p.noteIndexes(ctx)
	ctx = p.reserving(ctx)
	groups, shards := p.shardsOf(p.targets)
	if p.snapshot != nil {
		out.overall = engine.Overall(p.snapshot.Shards())
	}
	switch p.op {
	case opCount:
		out.rows, err = p.count(ctx, shards)
	case opNumberedSend:
		out.groupRows, err = p.countEach(ctx, groups, shards)
	case opGroups:
		// A fragment that has all shards may leave out groups that cannot be in the answer.
		group := engine.GroupTable
		if p.alone && p.inspect == nil {
			group = engine.FinalGroupTable
		}
		out.table, err = group(ctx, p.n.pool, shards, p.query, p.schema)
	case opRanked:
		err = engine.Ranked(ctx, p.n.pool, shards, p.query, p.schema, func(i int, rec arrow.Record) error { return add(groups[i].id, rec) })
	case opExplain, opAnalyze:
		out.explanation, out.rows, err = p.explain(ctx, add)
	case opAffinity:
		err = p.affinity.Send(func(rec arrow.Record) error { return add(0, rec) })
	case opBoundaries:
		out.boundaries = p.boundaries
	}
	return out, err
}

func (p *localFragment) count(ctx context.Context, shards []*engine.Shard) (total uint64, err error) {
	if len(shards) != 1 || !engine.AsksForOne(p.query) {
		return engine.Count(ctx, p.n.pool, shards, p.query, p.schema)
	}
	err = engine.Guarded(func() (err error) { // a worker would take longer to wake than to answer
		total, err = shards[0].Count(ctx, p.query, p.schema)
		return err
	})
	return total, err
}

// countEach returns how many rows the plan has in each group.
func (p *localFragment) countEach(ctx context.Context, groups []*dataGroup, shards []*engine.Shard) (rows map[groupID]uint64, err error) {
	count := *p.query
	count.Count = true
	count.Items = nil
	count.Visible = 0
	rows = map[groupID]uint64{}
	for i := 0; i < len(groups) && err == nil; i++ {
		rows[groups[i].id], err = engine.Count(ctx, p.n.pool, shards[i:i+1], &count, p.schema)
	}
	return rows, err
}

func (p *localFragment) scanGroup(ctx context.Context, id groupID, limit int64, use func(output) error) error {
	s := p.shards[id]
	if s == nil {
		return nil
	}
	defer p.noteIndexes(ctx)
	emit := func(rec arrow.Record) error { return use(output{record: rec}) }
	switch p.op {
	case opRemovals:
		return s.MatchEvents(ctx, p.query, p.schema, func(d *change.DeleteEvents) error { return use(output{removal: d}) })
	case opRewrite, opSend, opNumberedSend:
		if p.integerIDs {
			return s.SelectIntegerIDs(ctx, p.query, p.schema, emit)
		}
		return s.Select(ctx, p.query, p.schema, emit)
	}
	q := *p.query
	q.Limit = limit
	return p.n.stream(p.streaming(ctx), &q, p.schema, []*engine.Shard{s}, p.lends, emit)
}

// noteIndexes adds the replicas' log indexes to the request's session token. It is called after the shards were read, since they may
// have taken writes since confirm.
func (p *localFragment) noteIndexes(ctx context.Context) {
	p.n.progressOf(p.groups...).noteIndexes(ctx)
}

func (p *localFragment) close() {
	if p.snapshot != nil {
		p.snapshot.Release()
	}
	if p.scanning {
		p.n.activeScans.end(p)
	}
}
