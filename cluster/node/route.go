package node

import (
	"cmp"
	"context"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live/feed"
	"github.com/musterdb/muster/cluster/node/internal/backups"
	"github.com/musterdb/muster/cluster/node/internal/membership"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/engine/exec/wire"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// The node's side of calls between nodes (internal/rpc): the registration of all handlers, and waiting for the catalog to be current.

// Short names for what nearly every file uses of the package rpc.
type (
	nodeCall[Q, A any]    = rpc.NodeCall[Q, A]
	groupCall[Q, A any]   = rpc.GroupCall[Q, A]
	catalogCall[Q, A any] = rpc.CatalogCall[Q, A]
	forGroup[Q any]       = rpc.ForGroup[Q]
	none                  = rpc.None
	groupID               = rpc.GroupID
)

const metaGroup = rpc.MetaGroup

func misrouted(err error) bool          { return rpc.Misrouted(err) }
func mayHaveTakenEffect(err error) bool { return rpc.MayHaveTakenEffect(err) }
func refusal(err error) *diag.Error     { return rpc.WriteRefusal(err) }
func readRefusal(err error) error       { return rpc.ReadRefusal(err) }
func firstError(errs []error) error     { return rpc.FirstError(errs) }

func groupOfContact(id []byte, sch *schema.Schema) groupID { return rpc.GroupOfContact(id, sch) }
func groupsOfBase(sch *schema.Schema) []groupID            { return rpc.GroupsOfBase(sch) }

func forGroups(ids []groupID, f func(i int, id groupID) error) error { return rpc.ForGroups(ids, f) }

// handleGroup registers the handler of a call to the leader of a data group.
func handleGroup[Q, A any](n *Node, c groupCall[Q, A], f func(context.Context, *dataGroup, Q) (A, error)) {
	rpc.HandleGroup(n.router, c, n.local, f)
}

// serveCalls registers the handlers of all calls.
func (n *Node) serveCalls() {
	n.serveReads()
	n.serveWrites()
	n.schemas.serve()
	n.live.serve()
	n.eraser.serve()
	n.serveFeeds()

	n.member.HandleCalls()
}

// wireErrors are the errors that errors.Is still finds when they come from another node.
var wireErrors = []error{
	replica.ErrNotLeader, replica.ErrOutcomeUnknown, replica.ErrClosed, replica.ErrPoisoned, replica.ErrFatal, replica.ErrDiskFull,
	engine.ErrShardClosed, engine.ErrPoolClosed, membership.ErrRemoved, membership.ErrCopy, errOtherSchema, wire.ErrOtherTable,
	feed.ErrExpired, feed.ErrAhead, feed.ErrClosed, backups.ErrHoldExpired,
	catalog.ErrStale, catalog.ErrRevised, catalog.ErrParkedFull,
}

// leads says whether calls for a group's leader are this node's to answer. Without peers nobody else could.
func (n *Node) leads(g *replica.Group) bool { return n.router.Leads(g) }

// leaderOf returns the node that seems to lead a group, empty if none is known.
func (n *Node) leaderOf(id groupID) string { return n.member.LeaderOf(id) }

// sleep returns an error if ctx or the node ends first.
func (n *Node) sleep(ctx context.Context, d time.Duration) error { return n.router.Sleep(ctx, d) }

// SyncCatalog returns once this node's catalog has every change that was acknowledged before the call, through whichever node.
func (n *Node) SyncCatalog(ctx context.Context) error {
	if n.network == nil {
		return nil
	}
	if err := n.router.Retry(ctx, metaGroup, func() error { return cmp.Or(n.meta.ReadIndex(ctx), n.checkFloor()) }); err != nil {
		return readRefusal(err)
	}
	return nil
}

// syncCatalogAsLeader is SyncCatalog for a call that this node answers as the leader of a group. It ends when the node no longer
// leads: a node that is cut off from the catalog must not keep the caller from the next leader.
func (n *Node) syncCatalogAsLeader(ctx context.Context, g *replica.Group) error {
	if n.network == nil {
		return nil
	}
	leads := true
	err := n.router.Retry(ctx, metaGroup, func() error {
		leads = g.Leads()
		if !leads {
			return nil
		}
		return cmp.Or(n.meta.ReadIndex(ctx), n.checkFloor())
	})
	switch {
	case !leads || err != nil && n.meta.Withdrawn():
		return replica.ErrNotLeader
	case err != nil:
		return readRefusal(err)
	}
	return nil
}

// trySyncTimeout is shorter than an election.
const trySyncTimeout = 500 * time.Millisecond

// TrySyncCatalog is SyncCatalog that waits for no election. It says whether it succeeded.
func (n *Node) TrySyncCatalog(ctx context.Context) bool {
	if n.network == nil {
		return true
	}
	ctx, cancel := context.WithTimeout(ctx, trySyncTimeout)
	defer cancel()
	return cmp.Or(n.meta.ReadIndex(ctx), n.checkFloor()) == nil
}
