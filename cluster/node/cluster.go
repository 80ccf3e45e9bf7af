package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/musterdb/muster/cluster/node/internal/fsm"
	"github.com/musterdb/muster/cluster/node/internal/membership"
	"github.com/musterdb/muster/cluster/protocol"
	"github.com/musterdb/muster/cluster/replica"
)

// The types by which a node is put into a cluster, and by which operators see and change that.
type (
	// ClusterConfig connects a node to others.
	ClusterConfig = membership.ClusterConfig
	// Lobby lets a server speak for a node while Open waits for a cluster.
	Lobby = membership.Lobby
	// Identity says who a node is.
	Identity = membership.Identity
	// Room is what a node has left of disk and memory, for its metrics.
	Room = membership.Room
	// RoomLevel says how close a node is to a limit.
	RoomLevel = membership.RoomLevel

	Status        = protocol.Status
	NodeStatus    = protocol.NodeStatus
	GroupStatus   = protocol.GroupStatus
	ReplicaStatus = protocol.ReplicaStatus
	StopAnswer    = protocol.StopAnswer
	Operation     = protocol.Operation
)

// The levels, from good to bad.
const (
	RoomEnough = membership.RoomEnough
	RoomLow    = membership.RoomLow   // time to act
	RoomShort  = membership.RoomShort // the node stores no more
)

// The kinds of alarms, as Status.AlarmKinds counts them.
const (
	AlarmNodeDown    = membership.AlarmNodeDown
	AlarmLink        = membership.AlarmLink
	AlarmDisk        = membership.AlarmDisk
	AlarmMemory      = membership.AlarmMemory
	AlarmClock       = membership.AlarmClock
	AlarmReplica     = membership.AlarmReplica
	AlarmNoLeader    = membership.AlarmNoLeader
	AlarmFewVoters   = membership.AlarmFewVoters
	AlarmIdentity    = membership.AlarmIdentity
	AlarmLive        = membership.AlarmLive
	AlarmBackup      = membership.AlarmBackup
	AlarmCertificate = membership.AlarmCertificate
	AlarmOther       = membership.AlarmOther
)

// NotAMember is the reason why a node refuses a request that is meant for a cluster to which it does not belong.
const NotAMember = membership.NotAMember

// AlarmKinds returns all kinds of alarms.
func AlarmKinds() []string { return membership.AlarmKinds() }

// MayStop says whether every group of a status would go on without a node. That is named by its name, id or peer address; the empty
// name is the node that gave the status. The answer reserves nothing: of two nodes that may stop, only one may.
func MayStop(st Status, name string) (StopAnswer, error) { return membership.MayStop(st, name) }

// Unsettled says what keeps a cluster from being settled, or nothing.
func Unsettled(st Status) string { return membership.Unsettled(st) }

// Identity returns who the node is now. That changes when it begins or joins a cluster.
func (n *Node) Identity() Identity { return n.member.Identity() }

// Room returns the last measurement of disk and memory.
func (n *Node) Room() Room { return n.member.Room() }

// MemoryIsLow says whether the memory of at least half of the nodes is above the watermark that warns.
func (n *Node) MemoryIsLow() bool { return n.member.MemoryIsLow() }

// Status returns what the nodes have reported.
func (n *Node) Status() Status { return n.member.Status() }

// FreshStatus is Status after the other nodes have reported once more.
func (n *Node) FreshStatus(ctx context.Context) Status {
	n.member.ProbeNow(ctx)
	current := n.TrySyncCatalog(ctx)
	st := n.Status()
	st.Settled = st.Settled && current
	st.Placed = st.Placed && current
	return st
}

// Operate begins an operation and says what is happening. Replicas move afterwards, until Status is settled.
func (n *Node) Operate(ctx context.Context, op Operation) (string, error) {
	// The stores are tried first, while the node that is to be removed can still mark them.
	var note string
	if op.Op == "remove" {
		note = n.backups.LeftBehindBy(ctx, op.Node)
	}
	message, err := n.member.Operate(ctx, op)
	if err != nil {
		return "", err
	}
	return message + note, nil
}

// connect makes the node's Member. With peers it opens the peer listener, and has a new node join its cluster.
func (n *Node) connect() error {
	// A member that served alone would accept writes that its cluster never sees.
	switch m := n.marker.Membership(); {
	case m != nil && n.cfg.Cluster == nil:
		return fmt.Errorf("the data folder %s is that of a node of a cluster; start it with --peer %s and --certs, or, if the other nodes are lost for good, run `muster admin recover` first",
			n.cfg.Dir, m.Addresses[n.id])
	case m != nil && n.cfg.Recover:
		return errors.New("--recover is for a node that is alone: a voter that goes on with less than it had can lose writes of the whole cluster; start without it, and damaged replicas are rebuilt from the other nodes")
	}
	n.member = membership.New(membership.Config{
		Cluster:         n.cfg.Cluster,
		Dir:             n.cfg.Dir,
		Marker:          &n.marker,
		Catalog:         n.cat,
		Logger:          n.cfg.Logger,
		MachineClock:    n.cfg.Clock,
		Running:         n.running,
		Disk:            n.disk,
		Memory:          n.limiters.memory,
		Certificates:    n.cfg.Certificates,
		ElectionTimeout: cmp.Or(n.cfg.Limits.Heartbeat, time.Second),
		NewestVersion:   n.newestVersion(),
		ManualFinalize:  n.cfg.ManualFinalize,
		Errors:          wireErrors,
	}, host{n})
	n.router = n.member.Router()
	n.network = n.member.Network()
	if n.network == nil {
		return nil
	}
	// From here on the node goes by the cluster's clock if the machine's is far off.
	n.cfg.Clock = n.member.Clock
	n.catalog.recent = fsm.NewRecentResults(recentCatalogResults)
	n.peers = replica.NewPeers(n.network)
	return n.member.Connect()
}

// followCluster starts what a node with peers does beside requests.
func (n *Node) followCluster() {
	if n.network == nil {
		return
	}
	n.member.FollowCluster()
	var applied uint64 // the revision of the placement whose replicas this node has
	n.maintenance.every(followPlacementEvery, func() { applied = n.followPlacement(n.running, applied) })
}
