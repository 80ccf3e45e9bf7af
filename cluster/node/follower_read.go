package node

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/musterdb/muster/cluster/protocol/consistency"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
)

// Follower reads. To send a plan to the leaders and to fetch their rows costs more than a short scan does. So a node that has all
// groups of such a read waits until its own replicas have applied the read indexes (barrier.go), and reads these. The answer is just
// as linearizable.

const (
	// A larger base is scanned by its leaders, whose cores then work side by side, unless the result is large too.
	maxFollowerContacts = 1 << 21
	maxFollowerEvents   = 1 << 25

	// A node whose replicas have not caught up within followerWait leaves its reads to the leaders for followerPause.
	followerWait  = 50 * time.Millisecond
	followerPause = time.Second

	overloadedFollowerWait = 500 * time.Millisecond
)

// followerReads decides which reads a node answers from its own replicas.
type followerReads struct {
	pausedUntil atomic.Int64 // by Config.Elapsed
}

// readRoute is what decides where a read runs.
type readRoute struct {
	schema *schema.Schema
	groups []groupID
	demand consistency.Demand
	// leadersOnly says that the leaders must read it, and confirm for themselves.
	leadersOnly bool
	// suitsOneNode says whether this node, which has the replicas own, should read all groups itself.
	suitsOneNode func(own []*dataGroup) bool
	// onlyHere says that the read cannot be divided or sent, since it was planned when Node.ReadsAllGroups held.
	onlyHere bool
}

// ErrNotAllGroups says that a plan needs all groups on this node, which has lost one or fallen behind since. The statement must be
// planned again.
var ErrNotAllGroups = errors.New("this node has stopped reading all groups of the base while the statement ran")

// ReadsAllGroups says whether a statement can count on reading all groups of a base on this node.
func (n *Node) ReadsAllGroups(ctx context.Context, sch *schema.Schema) bool {
	if n.network == nil {
		return n.groupsPerFragment == 0
	}
	// Only a statement that writes nothing has a barrier, and only such a one can always be planned again.
	return consistency.BarrierOf(ctx) != nil && n.followerReads.candidates(n, groupsOfBase(sch)) != nil
}

// route calls attempt with the fragments of a read, and with what these must demand of their replicas. It does so again after a
// routing error.
func (f *followerReads) route(ctx context.Context, n *Node, r readRoute, attempt func([]fragment, consistency.Demand) error) error {
	if r.onlyHere && n.network != nil {
		return f.readHere(ctx, n, r, attempt)
	}
	demand := r.demand
	// The weaker levels prefer this node anyway.
	if n.network != nil && !r.leadersOnly && r.demand.Level == consistency.Linearizable {
		b := barrierOf(ctx, n, r.schema)
		own := f.candidates(n, r.groups)
		if own != nil && r.suitsOneNode(own) && f.catchUp(ctx, b, own, r.schema, followerPatience(n)) {
			if err := attempt([]fragment{{node: n.id, of: r.groups, confirmed: own}}, demand); !misrouted(err) {
				return explainClosed(err)
			}
		}
		demand = b.demand(r.groups)
	}
	return n.onFragments(ctx, r.groups, r.demand.Level, func(fragments []fragment) error { return attempt(fragments, demand) })
}

// followerPatience returns how long a read waits for this node's replicas. Under an overload they lag for want of cores. To send the read to
// the leaders would cost this node more than to wait, and would spread the overload to them.
func followerPatience(n *Node) time.Duration {
	if n.limiters.reads.leader.IsFull() || n.limiters.inspections.leader.IsFull() {
		return overloadedFollowerWait
	}
	return followerWait
}

// readHere is route for a read that no other node can take over. So it ignores a pause, and waits longer for the replicas.
func (f *followerReads) readHere(ctx context.Context, n *Node, r readRoute, attempt func([]fragment, consistency.Demand) error) error {
	here := fragment{node: n.id, of: r.groups}
	own := ownVoters(n, r.groups)
	isReady := own != nil
	if isReady && r.demand.Level == consistency.Linearizable {
		here.confirmed = own
		isReady = f.catchUp(ctx, barrierOf(ctx, n, r.schema), own, r.schema, catchUpWait)
	}
	if isReady {
		if err := attempt([]fragment{here}, r.demand); !misrouted(err) {
			return explainClosed(err)
		}
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	// The pause makes the next plan one that can be divided.
	f.pause(n)
	return ErrNotAllGroups
}

func (f *followerReads) pause(n *Node) { f.pausedUntil.Store(int64(n.cfg.Elapsed() + followerPause)) }

// candidates returns this node's replicas of some groups, or nil if the leaders are to read them whatever the read is.
func (f *followerReads) candidates(n *Node, ids []groupID) []*dataGroup {
	if n.cfg.Cluster.LeaderReads || int64(n.cfg.Elapsed()) < f.pausedUntil.Load() {
		return nil
	}
	return ownVoters(n, ids)
}

// catchUp says whether some replicas of this node have come to be fresh enough for a linearizable read under a barrier.
func (f *followerReads) catchUp(ctx context.Context, b readBarrier, own []*dataGroup, sch *schema.Schema, limit time.Duration) bool {
	indexes, ok := b.confirm(ctx, own)
	if !ok {
		return false
	}
	// Only the wait for the replicas is limited. A leader that is slow to give its index would be as slow to answer the read.
	applying := indexWait{limit: limit}
	defer applying.end()
	for _, g := range own {
		if !applying.await(ctx, g.Group, indexes.Of[g.id]) {
			if ctx.Err() == nil {
				f.pause(b.n)
			}
			return false
		}
		b.n.confirmed.note(g.id, g.Group, sch, indexes.Since)
	}
	// A replica may have closed its shards for an image while the others were awaited.
	return !slices.ContainsFunc(own, func(g *dataGroup) bool { return g.sm.IsEmptied() })
}

// suitsOneNode says whether a node that has all groups of the task should read them itself. Only a large scan with a small result is
// divided among the leaders. Many rows or groups cost more to send and to merge than to find, and the shortcuts for many groups need
// all shards in one process.
func (t *task) suitsOneNode(own []*dataGroup) bool {
	if _, namesContacts := t.query.Asks(); namesContacts && !t.relative() || isSmallBase(own[0], t.schema) {
		return true
	}
	shard := own[0].sm.Shard(t.schema.Base)
	return shard != nil && shard.ShipsMuch(t.query, t.schema)
}

// isSmallBase estimates the size of a base from one of its shards.
func isSmallBase(g *dataGroup, sch *schema.Schema) bool {
	shard := g.sm.Shard(sch.Base)
	if shard == nil {
		return true
	}
	var contacts, events int
	err := shard.Read(func(v *storage.View) error {
		contacts = v.LiveCount()
		for chunk := range min(v.Chunks(), maxFollowerContacts/schema.ChunkRows) {
			for i := range sch.Events {
				if t := v.Tile(sch.Events[i].ID, chunk); t != nil {
					events += t.Len()
				}
			}
		}
		return nil
	})
	return err == nil && contacts*sch.Options.Spread <= maxFollowerContacts && events*sch.Options.Spread <= maxFollowerEvents
}
