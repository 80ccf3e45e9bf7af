package node

import (
	"context"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live/watch"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/cluster/transport/peer"
	"github.com/musterdb/muster/storage/schema"
)

// What subscriptions to live segments (cluster/live/watch) need of a node.

// The types of subscriptions to live segments.
type (
	SubscribeOptions = watch.Options
	Subscription     = watch.Subscription
	Transition       = watch.Transition
	Position         = watch.Position
)

// ParsePosition reads what Position.String wrote. The error is a *diag.Error.
func ParsePosition(text string) (Position, error) { return watch.ParsePosition(text) }

// Subscribe begins a subscription, which must be closed. ctx is for this call only.
func (n *Node) Subscribe(ctx context.Context, sch *schema.Schema, opt SubscribeOptions) (*Subscription, error) {
	return watch.Subscribe(ctx, watchHost{n}, sch, opt)
}

const awaitLeaderCall groupCall[none, none] = "await-leader"

func (n *Node) serveFeeds() {
	handleGroup(n, awaitLeaderCall, func(ctx context.Context, g *dataGroup, _ none) (none, error) { return none{}, g.ReadIndex(ctx) })
	handleGroup(n, liveLagCall, func(_ context.Context, g *dataGroup, base schema.BaseID) (time.Duration, error) {
		return g.liveLag(n.cfg.Clock(), base), nil
	})
	handleGroup(n, changedRowsCall, changedRowsHere)
	watch.Serve(watchHost{n})
}

func (g *dataGroup) watched() watch.Group { return watch.Group{Replica: g.Group, State: g.sm} }

// watchHost is the node as a watch.Host.
type watchHost struct{ n *Node }

func (h watchHost) ID() string                     { return h.n.id }
func (h watchHost) IsOpen() bool                   { return h.n.isOpen() }
func (h watchHost) InCluster() bool                { return h.n.marker.InCluster() }
func (h watchHost) Clock() int64                   { return h.n.cfg.Clock() }
func (h watchHost) Network() *peer.Network         { return h.n.network }
func (h watchHost) Catalog() *catalog.Catalog      { return h.n.cat }
func (h watchHost) Sleepers() *watch.Sleepers      { return &h.n.live.sleepers }
func (h watchHost) Leads(g *replica.Group) bool    { return h.n.leads(g) }
func (h watchHost) LeaderOf(group int) string      { return h.n.leaderOf(groupID(group)) }
func (watchHost) Misrouted(err error) bool         { return misrouted(err) }
func (watchHost) ExplainMisrouted(err error) error { return readRefusal(err) }

func (h watchHost) RefreshCatalog(ctx context.Context) {
	if h.n.network != nil {
		_ = h.n.meta.ReadIndex(ctx)
	}
}

func (h watchHost) Local(group int) (watch.Group, bool) {
	if g := h.n.local(groupID(group)); g != nil {
		return g.watched(), true
	}
	return watch.Group{}, false
}

func (h watchHost) RetryAtLeaders(ctx context.Context, attempt func() (failed int, again bool, err error)) error {
	n := h.n
	for begin, pause := time.Now(), rpc.FirstPause; ; pause = min(2*pause, rpc.LongestPause) {
		failed, again, err := attempt()
		if !again {
			return err
		}
		if time.Since(begin) > 2*n.cfg.Cluster.LeaderWait {
			return n.member.NoLeader(ctx, groupID(failed), err)
		}
		if err := n.sleep(ctx, pause); err != nil {
			return err
		}
		// Wait out the election here, so that the next attempt finds the new leader.
		if _, err := awaitLeaderCall.Call(ctx, n.router, groupID(failed), none{}); err != nil {
			return err
		}
	}
}
