package node

import (
	"context"
	"slices"
	"time"

	"github.com/musterdb/muster/cluster/protocol/consistency"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/storage/schema"
)

// A statement that writes nothing confirms once, and keeps the read indexes in its consistency.Barrier:
//
//  1. When it begins, one round trip gets the indexes of the catalog and of the groups that it is likely to read (readBarrier.begin).
//     It waits for the catalog only, which the access check and the binding need.
//  2. A read on this node waits until its replicas have applied the indexes (follower_read.go).
//  3. A read that is divided sends the indexes to the leaders as a session token, so these need no confirmation either
//     (readBarrier.demand).
//
// A group is confirmed again only if the catalog has changed meanwhile, if the statement has had a leader record transitions, or if
// it has read another base. Only a node that is a voter of all groups of a read can ask for their indexes.

// readBarrier is a barrier with the node that reads under it.
type readBarrier struct {
	*consistency.Barrier
	n *Node
}

// barrierOf returns the barrier for a read of a base. Where that is not the statement's, it is a new one that serves this read alone.
func barrierOf(ctx context.Context, n *Node, sch *schema.Schema) readBarrier {
	b := consistency.BarrierOf(ctx)
	if b != nil && b.Serves(ctx, sch.Name) {
		return readBarrier{b, n}
	}
	// This read may find the record of a merge that has ended since the statement began, and the next must then find the contact.
	b.Forget()
	return readBarrier{new(consistency.Barrier), n}
}

// begin confirms the catalog and the statement's groups together, and says whether the catalog has caught up. It tries only once.
func (b readBarrier) begin(ctx context.Context) bool {
	n := b.n
	sch, exists := n.cat.Base(b.Base)
	if !exists {
		return false
	}
	ids := groupsOfBase(sch)
	if !b.Whole {
		ids = groupsOfContacts(b.Contacts, sch)
	}
	groups := ownVoters(n, ids)
	if groups == nil {
		return false
	}
	indexes := b.indexes()
	replicas := []*replica.Group{n.meta}
	for _, g := range groups {
		replicas = append(replicas, g.Group)
	}
	confirmed := replica.ConfirmIndexes(ctx, replicas...)
	for i, id := range ids {
		indexes.Of[id] = confirmed[1+i]
	}
	b.Add(indexes)
	if confirmed[0] == 0 {
		return false
	}
	catalog := indexWait{limit: catchUpWait}
	defer catalog.end()
	if !catalog.await(ctx, n.meta, confirmed[0]) {
		return false
	}
	n.confirmed.note(metaGroup, n.meta, nil, indexes.Since)
	return true
}

// indexes returns the read indexes that hold for the catalog as it is now. The caller must have taken from the catalog all that its
// read is bound to.
func (b readBarrier) indexes() consistency.ReadIndexes {
	return b.Indexes(visibleIndex(b.n.meta), b.n.cfg.Elapsed())
}

// confirm returns the read indexes of some replicas, and requests those that the barrier lacks. ok is false if a leader has given none.
func (b readBarrier) confirm(ctx context.Context, groups []*dataGroup) (indexes consistency.ReadIndexes, ok bool) {
	indexes = b.indexes()
	var ids []groupID
	var replicas []*replica.Group
	for _, g := range groups {
		if indexes.Of[g.id] == 0 {
			ids = append(ids, g.id)
			replicas = append(replicas, g.Group)
		}
	}
	if ids == nil {
		return indexes, true
	}
	confirmed := replica.ConfirmIndexes(ctx, replicas...)
	for i, id := range ids {
		indexes.Of[id] = confirmed[i]
	}
	b.Add(indexes)
	return indexes, !slices.Contains(confirmed, 0)
}

// demand returns what a linearizable read of some groups must ask of other replicas. Any that has applied the barrier's indexes is
// fresh enough, which is what a session token says.
func (b readBarrier) demand(ids []groupID) consistency.Demand {
	indexes := b.indexes()
	if slices.ContainsFunc(ids, func(id groupID) bool { return indexes.Of[id] == 0 }) {
		return consistency.Demand{}
	}
	return consistency.Demand{Level: consistency.Session, Token: indexes.Of}
}

// ownVoters returns this node's replicas of some groups, or nil unless all are healthy voters with their shards at hand.
func ownVoters(n *Node, ids []groupID) (groups []*dataGroup) {
	for _, id := range ids {
		g := n.local(id)
		if g == nil || g.sm.IsEmptied() || !isHealthyVoter(g.Group) {
			return nil
		}
		groups = append(groups, g)
	}
	return groups
}

// indexWait bounds the time that several replicas together may take to apply an index each. Mostly none has to wait, and then it
// needs no timer.
type indexWait struct {
	limit   time.Duration
	limited context.Context
	cancel  context.CancelFunc
}

// await says whether a replica has applied an index in time.
func (w *indexWait) await(ctx context.Context, g *replica.Group, index uint64) bool {
	if g.Applied() >= index {
		return true
	}
	if w.limited == nil {
		w.limited, w.cancel = context.WithTimeout(ctx, w.limit)
	}
	return g.WaitApplied(w.limited, index) == nil
}

func (w *indexWait) end() {
	if w.cancel != nil {
		w.cancel()
	}
}
