package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/telemetry"
	"github.com/musterdb/muster/cluster/live/feed"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/cluster/transport/peer"
	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/engine/exec/wire"
	"github.com/musterdb/muster/query/diag"
)

// A call is a typed name. Its handler is registered once (serveCalls). If the target is this node, asking is a function call and
// nothing is copied, so handlers must not change a request. Unexported fields reach a local handler only.
type (
	// nodeCall is answered by a node that the caller names.
	nodeCall[Q, A any] string
	// groupCall is answered by the leader of a data group. It is repeated while misrouted, so it must be idempotent.
	groupCall[Q, A any] string
	// catalogCall is answered by the leader of the catalog's group, and repeated in the same way.
	catalogCall[Q, A any] string
)

// none is the request or answer of a call that needs none.
type none = struct{}

// serveCalls registers the handlers of all calls.
func (n *Node) serveCalls() {
	n.serveReads()
	n.serveWrites()
	n.schemas.serve()
	n.live.serve()
	n.serveErasures()
	n.serveFeeds()
	n.delivery.serve()
	n.backups.serve()
	n.restorer.serve()
	n.serveCluster()
}

// travelling are the errors that errors.Is still finds when they come from another node.
var travelling = []error{
	replica.ErrNotLeader, replica.ErrOutcomeUnknown, replica.ErrClosed, replica.ErrPoisoned, replica.ErrFatal, replica.ErrDiskFull,
	engine.ErrShardClosed, engine.ErrPoolClosed, errRemoved, errCopy, errOtherSchema, wire.ErrOtherTable,
	feed.ErrExpired, feed.ErrAhead, feed.ErrClosed, errHoldExpired,
	catalog.ErrStale, catalog.ErrRevised, catalog.ErrParkedFull,
}

func (c nodeCall[Q, A]) serve(n *Node, f func(context.Context, Q) (A, error)) {
	n.handlers[string(c)] = f
	if n.network == nil {
		return
	}
	peer.HandleCall(n.network, string(c), func(ctx context.Context, q Q) (a A, err error) {
		if !n.isOpen() {
			return a, replica.ErrClosed
		}
		if a, err = f(ctx, q); err != nil && !misrouted(err) && (n.running.Err() != nil || n.removed.Load()) {
			// The caller's user must not hear of this node's end: another node takes over.
			err = fmt.Errorf("%w: %s", replica.ErrOutcomeUnknown, err.Error())
		}
		return a, err
	})
}

func (c nodeCall[Q, A]) ask(ctx context.Context, n *Node, node string, q Q) (a A, err error) {
	switch node {
	case n.id:
		return n.handlers[string(c)].(func(context.Context, Q) (A, error))(ctx, q)
	case "":
		return a, replica.ErrNotLeader
	}
	return peer.Call[Q, A](ctx, n.network, node, string(c), q)
}

// forGroup is the request of a groupCall.
type forGroup[Q any] struct {
	Group   groupID
	Request Q
}

func (c groupCall[Q, A]) serve(n *Node, f func(context.Context, *dataGroup, Q) (A, error)) {
	nodeCall[forGroup[Q], A](c).serve(n, func(ctx context.Context, q forGroup[Q]) (a A, err error) {
		g := n.local(q.Group)
		if g == nil || !n.leads(g.Group) {
			return a, replica.ErrNotLeader
		}
		return f(ctx, g, q.Request)
	})
}

func (c groupCall[Q, A]) ask(ctx context.Context, n *Node, id groupID, q Q) (a A, err error) {
	err = n.retry(ctx, id, func() (err error) {
		a, err = c.askOnce(ctx, n, id, q)
		return err
	})
	return a, err
}

func (c groupCall[Q, A]) askOnce(ctx context.Context, n *Node, id groupID, q Q) (A, error) {
	return nodeCall[forGroup[Q], A](c).ask(ctx, n, n.leaderOf(id), forGroup[Q]{id, q})
}

func (c catalogCall[Q, A]) serve(n *Node, f func(context.Context, Q) (A, error)) {
	nodeCall[Q, A](c).serve(n, func(ctx context.Context, q Q) (a A, err error) {
		if !n.leads(n.meta) {
			return a, replica.ErrNotLeader
		}
		if a, err = f(ctx, q); err != nil && !misrouted(err) && !n.leads(n.meta) { // the next leader finishes it
			err = fmt.Errorf("%w: %s", replica.ErrOutcomeUnknown, err.Error())
		}
		return a, err
	})
}

func (c catalogCall[Q, A]) ask(ctx context.Context, n *Node, q Q) (a A, err error) {
	err = n.retry(ctx, metaGroup, func() (err error) {
		a, err = c.askOnce(ctx, n, q)
		return err
	})
	return a, err
}

func (c catalogCall[Q, A]) askOnce(ctx context.Context, n *Node, q Q) (A, error) {
	return nodeCall[Q, A](c).ask(ctx, n, n.leaderOf(metaGroup), q)
}

// leads says whether calls for a group's leader are this node's to answer. Without peers nobody else could.
func (n *Node) leads(g *replica.Group) bool { return n.network == nil || g.Leads() }

// leaderOf returns the node that seems to lead a group, empty if none is known.
func (n *Node) leaderOf(id groupID) string {
	g := n.replicaOf(id)
	if g != nil && n.leads(g) {
		return n.id
	}
	node, term := n.health.reports.leader(id)
	if g != nil && g.Term() > term {
		if leader := g.Leader(); leader != "" {
			return replica.NodeOf(leader)
		}
	}
	return node
}

// holdersOf returns the nodes that have a replica of a group, or are getting one.
func (n *Node) holdersOf(id groupID) (nodes []string) {
	t := n.cat.Placement()
	if t == nil {
		return []string{n.id}
	}
	for _, r := range t.Groups[id].Replicas {
		nodes = append(nodes, r.Node)
	}
	return nodes
}

// nameOf returns what people call a node.
func (n *Node) nameOf(node string) string {
	if t := n.cat.Placement(); t != nil && t.Node(node) != nil {
		return t.NameOf(node)
	}
	// The catalog of a node that has just joined or started may be behind.
	if h := n.health.reports.get(node); h.report != nil && h.Card.Name != "" {
		return h.Card.Name
	}
	switch m := n.membership(); {
	case m == nil:
		return node
	case node == n.id:
		return cmp.Or(m.Name, node)
	default:
		return cmp.Or(m.Addresses[node], node)
	}
}

var routingErrors = []error{
	replica.ErrNotLeader, replica.ErrOutcomeUnknown, replica.ErrClosed, replica.ErrPoisoned, replica.ErrFatal,
	engine.ErrShardClosed, engine.ErrPoolClosed, peer.ErrUnreachable, peer.ErrBroken,
}

// misrouted says whether another replica, or the same one a little later, may answer what failed with an error.
func misrouted(err error) bool {
	return err != nil && slices.ContainsFunc(routingErrors, func(target error) bool { return errors.Is(err, target) })
}

// Pauses between the attempts of a call.
const (
	firstPause   = 2 * time.Millisecond
	longestPause = 100 * time.Millisecond
)

// retry calls attempt again while it is misrouted, for as long as an election may take. Then the error names the group.
func (n *Node) retry(ctx context.Context, id groupID, attempt func() error) error {
	err := attempt()
	if n.network == nil || !misrouted(err) {
		return err
	}
	deadline := time.Now().Add(n.cfg.Cluster.LeaderWait)
	for pause := firstPause; misrouted(err); pause = min(2*pause, longestPause) {
		switch {
		case n.removed.Load():
			return errRemoved
		case id == metaGroup && n.meta.Withdrawn():
			return n.room.exhaustedError()
		case time.Now().After(deadline):
			return n.noLeader(ctx, id, err)
		}
		n.health.reports.hurry()
		if err := n.sleep(ctx, pause); err != nil {
			return err
		}
		err = attempt()
	}
	return err
}

// sleep returns an error if ctx or the node ends first.
func (n *Node) sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return ctx.Err()
	case <-ctx.Done():
		return ctx.Err()
	case <-n.running.Done():
		return replica.ErrClosed
	}
}

func (n *Node) noLeader(ctx context.Context, id groupID, last error) error {
	telemetry.Blame(ctx, id.String())
	n.cfg.Logger.Debug("no leader of a group answers", "group", id.String(), "err", last)
	var holders []string
	for _, node := range n.holdersOf(id) {
		name := n.nameOf(node)
		if !n.health.isUp(node) {
			name += " (down)"
		}
		holders = append(holders, name)
	}
	return diag.New(diag.Unavailable, diag.Span{}, "the group %s has had no leader that the node %s can reach for %s; its replicas are on %s",
		id, n.nameOf(n.id), n.cfg.Cluster.LeaderWait, strings.Join(holders, ", ")).
		WithHint("a majority of its voters must be up and connected; `muster admin status` shows them").Because(diag.NoLeader)
}

// SyncCatalog returns once this node's catalog has every change that was acknowledged before the call, through whichever node.
func (n *Node) SyncCatalog(ctx context.Context) error {
	if n.network == nil {
		return nil
	}
	if err := n.retry(ctx, metaGroup, func() error { return n.meta.ReadIndex(ctx) }); err != nil {
		return unread(err)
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
	err := n.retry(ctx, metaGroup, func() error {
		if leads = g.Leads(); !leads {
			return nil
		}
		return n.meta.ReadIndex(ctx)
	})
	switch {
	case !leads || err != nil && n.meta.Withdrawn():
		return replica.ErrNotLeader
	case err != nil:
		return unread(err)
	}
	return nil
}

// TrySyncCatalog is SyncCatalog that waits for no election. It says whether it succeeded.
func (n *Node) TrySyncCatalog(ctx context.Context) bool {
	if n.network == nil {
		return true
	}
	ctx, cancel := context.WithTimeout(ctx, probeEvery)
	defer cancel()
	return n.meta.ReadIndex(ctx) == nil
}
