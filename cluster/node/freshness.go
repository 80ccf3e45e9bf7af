package node

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/cluster/protocol/consistency"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/storage/schema"
)

// How fresh a replica must be before it is read. A linearizable read takes a read index: Raft's confirmation that the replica has
// applied all that was committed. The weaker levels skip that if an earlier confirmation is good enough:
//
//	session   the replica has applied the index in the client's token
//	bounded   the last confirmation is no older than the client allows
//	local     any confirmation will do, and the read goes on even without one

// confirmations remembers the last read index of each replica of this node, for the reads that need no new one.
type confirmations struct {
	mu sync.Mutex
	of [metaGroup + 1]confirmation
	// merges has the catalog's EndedMerges from before the last read index that RecentHorizon has taken.
	merges [schema.Groups]atomic.Uint64
}

type confirmation struct {
	replica     string        // its id
	confirmedAt time.Duration // by Config.Elapsed: the replica has all that was acknowledged before
	// schemas are the versions that were published before a read index. A static segment is filled, and a type is converted, before
	// the schema says so: a replica that lags behind the schema would show a state that the base never had.
	schemas map[schema.BaseID]uint64
}

// satisfies says whether a replica meets a demand without a new read index. sch is nil for the catalog's group.
func (c *confirmations) satisfies(id groupID, g *replica.Group, sch *schema.Schema, d *consistency.Demand, now time.Duration) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	last := &c.of[id]
	// A confirmation is void once the replica was rebuilt, or the statement has a newer schema.
	if last.replica != g.ID() || sch != nil && last.schemas[sch.Base] < sch.Version {
		return false
	}
	switch d.Level {
	case consistency.Session:
		return g.Applied() >= d.Token[id]
	case consistency.Bounded:
		return now-last.confirmedAt <= d.MaxAge
	}
	return d.Level == consistency.Local
}

// note records a read index that was requested at confirmedAt and has succeeded.
func (c *confirmations) note(id groupID, g *replica.Group, sch *schema.Schema, confirmedAt time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	last := &c.of[id]
	if last.replica != g.ID() {
		*last = confirmation{replica: g.ID(), schemas: map[schema.BaseID]uint64{}}
	}
	last.confirmedAt = max(last.confirmedAt, confirmedAt)
	if sch != nil {
		last.schemas[sch.Base] = max(last.schemas[sch.Base], sch.Version)
	}
}

// How long a replica may take to catch up: before another is tried, and before a local read takes it as it is.
const (
	catchUpWait      = 2 * time.Second
	localCatchUpWait = 300 * time.Millisecond
)

// catchUp returns once this node's replicas of some groups meet a demand.
func (n *Node) catchUp(ctx context.Context, ids []groupID, replicas []*replica.Group, sch *schema.Schema, d *consistency.Demand) error {
	if n.network == nil {
		return replica.ReadIndexes(ctx, replicas...)
	}
	// The time is read before the read index is requested, which proves nothing about later writes.
	now := n.cfg.Elapsed()
	wait := catchUpWait
	var behind []*replica.Group
	for i, g := range replicas {
		if !n.confirmed.satisfies(ids[i], g, sch, d, now) {
			behind = append(behind, g)
		}
	}
	if len(behind) == 0 {
		return nil
	}
	if d.Level == consistency.Local {
		wait = localCatchUpWait
	}
	waiting, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	switch err := replica.ReadIndexes(waiting, behind...); {
	case err == nil:
	case ctx.Err() != nil, d.Level == consistency.Local:
		return ctx.Err()
		// A slow replica gives a routing error, so that the read moves to another.
	case waiting.Err() != nil:
		return fmt.Errorf("%w: the replica has not caught up in %s", replica.ErrNotLeader, wait)
	default:
		return err
	}
	for i, g := range replicas {
		if slices.Contains(behind, g) {
			n.confirmed.note(ids[i], g, sch, now)
		}
	}
	return nil
}

// freshReplicas returns this node's replicas of some groups once they meet a demand.
func (n *Node) freshReplicas(ctx context.Context, ids []groupID, sch *schema.Schema, d *consistency.Demand) ([]*dataGroup, error) {
	groups := make([]*dataGroup, len(ids))
	replicas := make([]*replica.Group, len(ids))
	for i, id := range ids {
		g := n.local(id)
		if g == nil || g.sm.IsEmptied() {
			return nil, replica.ErrNotLeader
		}
		// A follower serves only the weaker levels, and only if it is a healthy voter.
		if !n.leads(g.Group) && (d.Level == consistency.Linearizable || !isHealthyVoter(g.Group)) {
			return nil, replica.ErrNotLeader
		}
		groups[i], replicas[i] = g, g.Group
	}
	return groups, n.catchUp(ctx, ids, replicas, sch, d)
}

// isHealthyVoter says whether a replica runs, takes entries and votes. A learner may still be empty.
func isHealthyVoter(g *replica.Group) bool {
	members, _, _ := g.Members()
	return g.Err() == nil && !g.Withdrawn() && slices.ContainsFunc(members, func(m replica.Member) bool { return m.Voter && m.ID == g.ID() })
}

// SyncCatalogAsAsked is SyncCatalog as far as the request's consistency demands it. At the beginning of a read-only statement, the
// same round trip confirms the groups that the statement will read.
func (n *Node) SyncCatalogAsAsked(ctx context.Context) error {
	if n.network == nil {
		return nil
	}
	if err := n.member.Outsider(); err != nil { // every request begins here
		return err
	}
	d := consistency.Of(ctx).Demand()
	b := consistency.BarrierOf(ctx)
	begins := b != nil && !b.HasCatalog() && d.Level == consistency.Linearizable
	if !begins || !(readBarrier{b, n}).begin(ctx) || n.checkFloor() != nil {
		err := n.router.Retry(ctx, metaGroup, func() error {
			return cmp.Or(n.catchUp(ctx, rpc.AllGroups[metaGroup:], []*replica.Group{n.meta}, nil, &d), n.checkFloor())
		})
		if err != nil {
			return readRefusal(err)
		}
	}
	if begins {
		b.NoteCatalog()
	}
	noteIndex(ctx, metaGroup, visibleIndex(n.meta))
	// Only a catalog that has caught up knows whether a restore is still under way.
	return n.restorer.Refusal()
}

// noteIndex adds to the request's session token, and to the statement's barrier, how far it has read or written a group.
func noteIndex(ctx context.Context, id groupID, index uint64) {
	consistency.Of(ctx).Note(int(id), index)
	consistency.BarrierOf(ctx).Note(int(id), index)
}

// visibleIndex returns a log index beyond which nobody has seen anything in a replica. A command is visible before it counts as applied.
func visibleIndex(g *replica.Group) uint64 { return max(g.CommitIndex(), g.Applied()) }

// progress is how far some replicas are.
type progress []groupProgress

type groupProgress struct {
	Group groupID
	Index uint64 // see visibleIndex
	Stamp int64  // the newest, ms
}

// progressOf returns nothing on a node that is alone: it has one clock and no stale replica.
func (n *Node) progressOf(groups ...*dataGroup) progress {
	if n.network == nil {
		return nil
	}
	p := make(progress, len(groups))
	for i, g := range groups {
		p[i] = groupProgress{g.id, visibleIndex(g.Group), g.LastStamp()}
	}
	return p
}

// noteIndexes is noteIndex for each group.
func (p progress) noteIndexes(ctx context.Context) {
	r, b := consistency.Of(ctx), consistency.BarrierOf(ctx)
	for _, g := range p {
		r.Note(int(g.Group), g.Index)
		b.Note(int(g.Group), g.Index)
	}
}
