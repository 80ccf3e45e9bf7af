package membership

import (
	"cmp"
	"context"
	"iter"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/musterdb/muster/cluster/admission"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/node/internal/datadir"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/cluster/transport/certs"
	"github.com/musterdb/muster/cluster/transport/peer"
	"github.com/musterdb/muster/query/diag"
)

type (
	groupID = rpc.GroupID
	none    = rpc.None
)

const metaGroup = rpc.MetaGroup

// Host is what a Member needs of its node.
type Host interface {
	// IsOpen says whether the node has finished its start.
	IsOpen() bool
	// Every calls f at an interval, and Go calls it once, in the background. The node's stop waits for both.
	Every(interval time.Duration, f func())
	Go(f func())

	// Replica returns the node's replica of a group, nil if it has none that is open.
	Replica(id rpc.GroupID) *replica.Group
	// Damage returns why the node's replica of a group could not be opened, or nil.
	Damage(id rpc.GroupID) error
	// ShardBytes returns the memory of the shards in the node's replica of a data group. It waits for their writes.
	ShardBytes(id rpc.GroupID) int64
	// MemoryFullError returns the error for a write that the node has no memory for. server is what the error calls the node.
	MemoryFullError(server string) error

	// SyncCatalog returns once the node's catalog has every change that was acknowledged before the call.
	SyncCatalog(ctx context.Context) error
	// ProposeCatalog applies a command to the catalog through its leader, exactly once.
	ProposeCatalog(ctx context.Context, cmd *catalog.Command) error
	// ProposeCatalogAsLeader fails instead of forwarding, so that a deposed leader cannot overwrite the work of its successor.
	ProposeCatalogAsLeader(ctx context.Context, cmd *catalog.Command) error
	// RaiseVersion brings the catalog and all groups to a version of the cluster.
	RaiseVersion(ctx context.Context, version uint64) error

	// PauseTriggers saves the positions of triggers, and sends nothing until resume is called.
	PauseTriggers() (resume func())
	// Restoring returns why the cluster does not serve while it is being restored, and else nil.
	Restoring() error
	// LocalLiveAlarms returns the alarms about live segments and triggers that only this node can know of. Its reports carry them.
	LocalLiveAlarms() []string
	// LiveAlarms and BackupAlarms return those of the whole cluster, for the status.
	LiveAlarms() []string
	BackupAlarms() []string
}

// Config describes the node of a Member.
type Config struct {
	// Cluster is nil for a node without peers. Otherwise it has been through WithDefaults.
	Cluster *ClusterConfig
	// Dir is the data folder, empty for an ephemeral node. Marker is its marker, which is open.
	Dir    string
	Marker *datadir.MarkerFile

	Catalog *catalog.Catalog
	Logger  *slog.Logger
	// MachineClock reads the wall clock in ms since 1970 UTC.
	MachineClock func() int64
	// Running ends when the node stops.
	Running context.Context

	// Disk is nil if nothing is on disk.
	Disk   *replica.DiskGuard
	Memory *admission.Memory
	// Certificates, if not nil, says when those end that the server uses.
	Certificates func() []certs.End

	// ElectionTimeout is the silence of a leader after which another one is elected.
	ElectionTimeout time.Duration
	// NewestVersion is the newest version of the cluster that this program knows. With ManualFinalize only an operator raises the
	// cluster to it.
	NewestVersion  uint64
	ManualFinalize bool
	// Errors are those that errors.Is still finds when they come from another node.
	Errors []error
}

// Member is one node's part in its cluster, and its view of the other nodes. A node that is alone has one too.
type Member struct {
	cfg     Config
	host    Host
	id      string // of the node
	marker  *datadir.MarkerFile
	cat     *catalog.Catalog
	running context.Context
	network *peer.Network // nil without a ClusterConfig
	router  *rpc.Router

	clockOffset atomic.Int64 // ms that are added to the machine's clock, where most nodes disagree with it
	stopping    atomic.Bool  // set by HandOver
	removed     atomic.Bool  // another member has answered ErrRemoved

	identity     identity
	bootstrap    bootstrap
	health       peerHealth
	placer       placer
	capacity     capacityMonitor
	certificates certificateWatch
}

// New reads what the data folder remembers of the cluster. No other node can call before Connect. The caller closes the Network.
func New(cfg Config, host Host) *Member {
	n := &Member{cfg: cfg, host: host, id: cfg.Marker.Read().Node, marker: cfg.Marker, cat: cfg.Catalog, running: cfg.Running}
	n.identity.node = n
	n.bootstrap.node = n
	n.health.node = n
	n.placer.node = n
	n.capacity.node = n
	n.identity.open()

	routing := rpc.Config{Node: n.id, Running: n.running}
	if c := cfg.Cluster; c != nil {
		n.network = peer.New(peer.Config{
			Node: n.id, Address: n.addressOf, Admit: n.admit, Card: n.identity.encodedCard, Vet: n.identity.verifyEncoded, Misdialled: n.identity.noteMisdial,
			Cluster:   func() string { return cmp.Or(n.marker.ClusterID(), c.ClusterID) }, // so no other cluster lets a new node in
			ServerTLS: c.ServerTLS, ClientTLS: c.ClientTLS, DoorTLS: c.DoorTLS, Dial: c.Dial, Silence: c.Silence, Errors: cfg.Errors, Logger: cfg.Logger,
		})
		routing.Network = n.network
		routing.LeaderWait = c.LeaderWait
	}
	n.router = rpc.NewRouter(routing, routerHost{n})
	return n
}

// Network returns the connections to other nodes, nil for a node without peers.
func (n *Member) Network() *peer.Network { return n.network }

// Router returns the router that goes by this member's knowledge of leaders.
func (n *Member) Router() *rpc.Router { return n.router }

// Connect opens the peer listener, and returns when the node knows what it is: a member, the first of a new cluster, or alone. It
// needs a ClusterConfig.
func (n *Member) Connect() error {
	// Other nodes greet this one while it waits, so those handlers come before the listener.
	n.bootstrap.handleGuestCalls()
	go func() {
		if err := n.network.Serve(n.cfg.Cluster.Listener); err != nil && n.running.Err() == nil {
			n.cfg.Logger.Error("the peer listener has failed; other nodes cannot reach this one", "err", err)
		}
	}()
	return n.bootstrap.settleIdentity()
}

// HandleCalls registers the handlers of the calls between members.
func (n *Member) HandleCalls() {
	reportCall.Handle(n.router, n.health.answerProbe)
	if n.network != nil {
		n.network.Reserve(string(reportCall)) // a late probe makes a link look cut, and its relay adds to the load
	}
	stepCall.Handle(n.router, n.placer.stepHere)
	operateCall.Handle(n.router, n.operateHere)
	addNodeCall.Handle(n.router, n.bootstrap.addNode)
	clearCall.Handle(n.router, n.identity.clearHere)
}

// WatchCapacity measures the disk and the memory, now and from now on.
func (n *Member) WatchCapacity() {
	n.capacity.check()
	n.host.Every(measureEvery, n.capacity.check)
}

// FollowCluster starts the loops that keep up with the other nodes. It needs a ClusterConfig and open replicas.
func (n *Member) FollowCluster() {
	n.identity.follow()
	n.logMembership()
	n.host.Every(fastProbeEvery, n.health.probePeers)
	n.health.trials = map[string]directTrial{}
	n.host.Every(measureEvery, func() {
		n.health.chooseRelays()
		n.health.noteLinks()
		n.health.noteLeaders()
	})
	n.host.Every(measureEvery, n.placer.handOverIfUnhealthy)
	n.host.Every(probeEvery, n.capacity.measureReplicas)
}

// Clock returns the wall clock in ms: the machine's, or that of most nodes if the machine's is far from it.
func (n *Member) Clock() int64 { return n.cfg.MachineClock() + n.clockOffset.Load() }

// Leaving says whether the node is stopping or was removed from its cluster.
func (n *Member) Leaving() bool { return n.stopping.Load() || n.removed.Load() }

// meta returns the node's replica of the catalog's group.
func (n *Member) meta() *replica.Group { return n.host.Replica(metaGroup) }

// replicasOf yields the replicas that the node has open of some groups.
func (n *Member) replicasOf(ids []groupID) iter.Seq2[groupID, *replica.Group] {
	return func(yield func(groupID, *replica.Group) bool) {
		for _, id := range ids {
			if g := n.host.Replica(id); g != nil && !yield(id, g) {
				return
			}
		}
	}
}

// ErrRemoved is the answer to a node that is no member any more, and then that node's answer to its clients.
var ErrRemoved = diag.New(diag.Unavailable, diag.Span{}, "this node was removed from its cluster").
	WithHint("ask another node; stop this one and delete its data folder").Because(diag.Stopping)

func (n *Member) admit(node string) error {
	if t := n.cat.Placement(); t != nil && slices.Contains(t.Removed, node) {
		return ErrRemoved
	}
	return nil
}
