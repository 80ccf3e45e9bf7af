package node

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/engine/answer"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// shard returns the shard that a group has of a base, once it has applied all that was committed before now: what
// was acknowledged is seen. A group that holds nothing of the base has none, which is nil.
func (g *dataGroup) shard(ctx context.Context, base schema.BaseID) (*engine.Shard, error) {
	if err := g.ReadIndex(ctx); err != nil {
		return nil, unread(err)
	}
	return g.sm.shard(base), nil
}

// unread says in the user's words why a group cannot be read.
func unread(err error) error {
	switch {
	case errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		return err
	case errors.Is(err, replica.ErrClosed):
		return diag.New(diag.Unavailable, diag.Span{}, "the server is stopping").Because(diag.Stopping)
	}
	return diag.New(diag.Unavailable, diag.Span{}, "the base cannot be read: %v", err)
}

// asked returns the groups that a plan must ask: those that hold the contacts that the plan names, if it does,
// else all of the base.
func (n *Node) asked(q *plan.Query, sch *schema.Schema) []*dataGroup {
	if ids, ok := q.Asks(); ok {
		return n.groupsOfContacts(ids, sch)
	}
	return n.groupsOf(sch)
}

// reading is the shards that a statement asks.
type reading struct {
	shards []*engine.Shard
	still  *engine.Still // of a statement that has to know of all contacts, else nil
	turns  *turns        // of one that takes the shards in turn, else nil
	held   map[*dataGroup]*engine.Shard
}

// read returns the shards that a plan must ask. What the plan has to know of all contacts is found first, and
// the shards then stay as they were: the caller ends the reading.
func (n *Node) read(ctx context.Context, q *plan.Query, sch *schema.Schema) (*reading, error) {
	return n.readOf(ctx, n.asked(q, sch), q, sch)
}

// readOf is read for some of the groups.
func (n *Node) readOf(ctx context.Context, of []*dataGroup, q *plan.Query, sch *schema.Schema) (*reading, error) {
	r, err := n.hold(ctx, q, sch, Streams(q))
	if err != nil {
		return nil, err
	}
	for _, g := range of {
		s, err := r.of(ctx, g, sch)
		if err != nil {
			r.end()
			return nil, err
		}
		if s != nil {
			r.shards = append(r.shards, s)
		}
	}
	return r, nil
}

// hold begins the reading of a plan: if it has relatives, of all shards of the base as they are now. inTurn is set for a
// statement that cannot begin anew once it has begun.
func (n *Node) hold(ctx context.Context, q *plan.Query, sch *schema.Schema, inTurn bool) (*reading, error) {
	r := &reading{}
	if len(q.Relatives) == 0 {
		if inTurn {
			if err := n.takeTurns(r, q, sch); err != nil {
				r.end()
				return nil, err
			}
		}
		return r, nil
	}
	if err := n.prepareHistory(ctx, q, sch); err != nil {
		return nil, err
	}
	groups, shards, err := n.allShards(ctx, sch)
	if err != nil {
		return nil, err
	}
	if r.still, err = engine.Hold(ctx, n.pool, shards, q, sch, n.historyOf(groups, q, sch)); err != nil {
		return nil, gone(err)
	}
	r.held = make(map[*dataGroup]*engine.Shard, len(groups))
	for i, s := range r.still.Shards() {
		r.held[groups[i]] = s
	}
	return r, nil
}

// allShards returns the groups that have a shard of a base, and these shards.
func (n *Node) allShards(ctx context.Context, sch *schema.Schema) (groups []*dataGroup, shards []*engine.Shard, err error) {
	for _, g := range n.groupsOf(sch) {
		s, err := g.shard(ctx, sch.Base)
		if err != nil {
			return nil, nil, err
		}
		if s != nil {
			groups, shards = append(groups, g), append(shards, s)
		}
	}
	return groups, shards, nil
}

// of returns the shard of a group, nil if it has none.
func (r *reading) of(ctx context.Context, g *dataGroup, sch *schema.Schema) (*engine.Shard, error) {
	switch {
	case r.still != nil:
		return r.held[g], nil
	case r.turns != nil:
		return r.turn(ctx, g, sch)
	}
	return g.shard(ctx, sch.Base)
}

// end lets go of what is held.
func (r *reading) end() {
	if r.still != nil {
		r.still.Release()
	}
	if r.turns != nil {
		r.turns.end(r)
	}
}

// groupsOfContacts returns the groups that hold contacts, each once and in their order.
func (n *Node) groupsOfContacts(ids []string, sch *schema.Schema) []*dataGroup {
	held := make([]bool, sch.Options.Spread)
	for _, id := range ids {
		held[change.GroupOf([]byte(id), sch.Options.Spread)] = true
	}
	var some []*dataGroup
	for i, g := range n.groupsOf(sch) {
		if held[i] {
			some = append(some, g)
		}
	}
	return some
}

// Count returns how many rows of the base satisfy a plan's condition.
func (n *Node) Count(ctx context.Context, q *plan.Query, sch *schema.Schema) (uint64, error) {
	all := n.shares(q, sch)
	if len(all) == 1 {
		total, err := all[0].count(ctx, all[0].of, q, sch)
		return total, gone(err)
	}
	var total atomic.Uint64
	err := each(ctx, all, func(ctx context.Context, _ int, s share) error {
		n, err := s.count(ctx, s.of, q, sch)
		total.Add(n)
		return err
	})
	return total.Load(), gone(err)
}

// gone says of a statement whose shards were closed under it what that means to its user.
func gone(err error) error {
	if !errors.Is(err, engine.ErrShardClosed) {
		return err
	}
	return diag.New(diag.Unavailable, diag.Span{}, "the base was dropped, or the server is stopping, while the statement ran")
}

// Select hands the rows of a plan to emit, from the calling goroutine. A record is valid during the call.
func (n *Node) Select(ctx context.Context, q *plan.Query, sch *schema.Schema, emit func(arrow.Record) error) error {
	all := n.shares(q, sch)
	switch {
	case q.Grouped:
		return gone(joinGroups(ctx, all, q, sch, emit))
	case len(q.Order) > 0:
		return gone(joinRanked(ctx, all, q, sch, emit))
	case len(all) == 1:
		return gone(all[0].rows(ctx, all[0].of, q, sch, emit))
	}
	m := answer.NewMerger(q, len(all), emit)
	defer m.Close()
	for i, s := range all { // one after the other: a reader who takes his time holds nothing back
		if m.Full() {
			break
		}
		if err := s.rows(ctx, s.of, q, sch, func(r arrow.Record) error { return m.Add(i, r) }); err != nil {
			return gone(err)
		}
		if err := m.Done(i); err != nil {
			return err
		}
	}
	return nil
}

// joinGroups makes the answer of a grouped plan of all shares' groups.
func joinGroups(ctx context.Context, all []share, q *plan.Query, sch *schema.Schema, emit func(arrow.Record) error) error {
	parts := make([]groups, len(all))
	err := each(ctx, all, func(ctx context.Context, i int, s share) (err error) {
		parts[i], err = s.groups(ctx, s.of, q, sch)
		return err
	})
	if err != nil {
		return err
	}
	m := answer.NewGroupMerger(q, 1, emit)
	defer m.Close()
	m.Know(parts[0].overall)
	for _, p := range parts {
		if p.table == nil {
			continue
		}
		if err := m.Join(p.table); err != nil {
			return err
		}
	}
	return m.Done(0)
}

// joinRanked merges what the groups of all shares have put in order.
func joinRanked(ctx context.Context, all []share, q *plan.Query, sch *schema.Schema, emit func(arrow.Record) error) error {
	from := make([]int, len(all)+1) // the number of each share's first group, and of all
	for i, s := range all {
		from[i+1] = from[i] + len(s.of)
	}
	m := answer.NewMerger(q, from[len(all)], emit)
	defer m.Close()
	var mu sync.Mutex
	err := each(ctx, all, func(ctx context.Context, i int, s share) error {
		return s.ranked(ctx, s.of, q, sch, func(g int, r arrow.Record) error {
			mu.Lock()
			defer mu.Unlock()
			return m.Add(from[i]+g, r)
		})
	})
	for g := 0; g < from[len(all)] && err == nil; g++ {
		err = m.Done(g)
	}
	return err
}
