package rpc

import (
	"context"
	"time"

	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/cluster/transport/peer"
)

// Host is what a Router must know of its node and of the cluster.
type Host interface {
	// IsOpen says whether the node has finished its start. Before that, calls of other nodes are refused.
	IsOpen() bool
	// Removed says whether the node was removed from its cluster.
	Removed() bool
	// Replica returns the node's replica of a group, nil if it has none.
	Replica(id GroupID) *replica.Group
	// LeaderOf returns the node that seems to lead a group, empty if none is known.
	LeaderOf(id GroupID) string
	// IsLate says whether a node has left its last probe unanswered for longer than a healthy one would.
	IsLate(node string) bool
	// RefreshLeaders has the node find out soon who leads. It does not wait.
	RefreshLeaders()
	// CannotReach returns why waiting for a leader of a group is of no use, or nil.
	CannotReach(id GroupID) error
	// NoLeader returns the user's error for a group that has had no leader for too long. last is that of the last attempt.
	NoLeader(ctx context.Context, id GroupID, last error) error
}

// Config describes a Router.
type Config struct {
	// Node is the id of this node.
	Node string
	// Network is nil on a node without peers. All calls are local then, and none is repeated.
	Network *peer.Network
	// LeaderWait is for how long a misrouted call is repeated.
	LeaderWait time.Duration
	// Running ends when the node stops.
	Running context.Context
}

// Router holds the handlers of one node, and routes its calls.
type Router struct {
	cfg      Config
	host     Host
	handlers map[string]any // by the name of the call; not changed once the node is open
}

// NewRouter returns a router without handlers.
func NewRouter(cfg Config, host Host) *Router {
	return &Router{cfg: cfg, host: host, handlers: map[string]any{}}
}

// Replica is a replica of a group on this node.
type Replica interface{ Leads() bool }

// Leads says whether calls for a group's leader are this node's to answer. Without peers nobody else could.
func (r *Router) Leads(g Replica) bool { return r.cfg.Network == nil || g.Leads() }

// LeaderOf is Host.LeaderOf.
func (r *Router) LeaderOf(id GroupID) string { return r.host.LeaderOf(id) }

// The pause between two attempts of a call doubles from the first to the longest.
const (
	FirstPause   = 2 * time.Millisecond
	LongestPause = 100 * time.Millisecond
)

// Retry calls attempt again while it is misrouted, for as long as an election may take. Then the error names the group.
func (r *Router) Retry(ctx context.Context, id GroupID, attempt func() error) error {
	err := attempt()
	if r.cfg.Network == nil || !Misrouted(err) {
		return err
	}
	deadline := time.Now().Add(r.cfg.LeaderWait)
	for pause := FirstPause; Misrouted(err); pause = min(2*pause, LongestPause) {
		if err := r.host.CannotReach(id); err != nil {
			return err
		}
		if time.Now().After(deadline) {
			return r.host.NoLeader(ctx, id, err)
		}
		// The news of the next leader can arrive during the pause.
		r.host.RefreshLeaders()
		if err := r.Sleep(ctx, pause); err != nil {
			return err
		}
		err = attempt()
	}
	return err
}

// Sleep returns an error if ctx or the node ends first.
func (r *Router) Sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return ctx.Err()
	case <-ctx.Done():
		return ctx.Err()
	case <-r.cfg.Running.Done():
		return replica.ErrClosed
	}
}
