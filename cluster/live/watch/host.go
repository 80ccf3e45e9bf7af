package watch

import (
	"context"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/cluster/transport/peer"
	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/storage/schema"
)

// Host is the node on which a subscription or a relay runs. Groups are numbered within the cluster.
type Host interface {
	ID() string
	// IsOpen says whether the node has finished its start.
	IsOpen() bool
	// InCluster says whether the node is a member of a cluster, so that another one may have taken over a group.
	InCluster() bool
	// Clock reads the wall clock, ms.
	Clock() int64
	// Network returns nil on a node without peers.
	Network() *peer.Network

	Catalog() *catalog.Catalog
	Sleepers() *Sleepers
	// RefreshCatalog tries once to bring the node's catalog up to date.
	RefreshCatalog(context.Context)

	// Local returns the node's replica of a group, if it has one.
	Local(group int) (Group, bool)
	// Leads says whether the replica believes that it leads its group. It asks no other node.
	Leads(*replica.Group) bool
	// LeaderOf returns the id of the node that seems to lead a group, empty if none is known.
	LeaderOf(group int) string
	// RetryAtLeaders repeats attempt while it returns again, each time once the group that failed has a leader. It gives up after the
	// time that elections take.
	RetryAtLeaders(ctx context.Context, attempt func() (failed int, again bool, err error)) error
	// Misrouted says whether another replica, or the same one a little later, may answer what failed with an error.
	Misrouted(error) bool
	// ExplainMisrouted puts such an error in the user's words.
	ExplainMisrouted(error) error
}

// Group is a host's replica of a data group.
type Group struct {
	Replica *replica.Group
	State   State
}

// State is the shards of a data group. Both methods return nil for a base that has none.
type State interface {
	Shard(schema.BaseID) *engine.Shard
	Live(schema.BaseID) *live.Shard
}
