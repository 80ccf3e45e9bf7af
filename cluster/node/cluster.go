package node

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/musterdb/muster/cluster/catalog/placement"
	"github.com/musterdb/muster/cluster/node/internal/fsm"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/cluster/transport/peer"
	"github.com/musterdb/muster/query/diag"
)

// ClusterConfig connects a node to others.
type ClusterConfig struct {
	// Listener accepts the other nodes, and is closed with the node. They reach it at Address, by default its own.
	Listener net.Listener
	Address  string
	// ServerTLS and ClientTLS are mutual. DoorTLS is for clients that come to this port by mistake. Dial is for tests.
	ServerTLS, ClientTLS *tls.Config
	DoorTLS              *tls.Config
	Dial                 func(ctx context.Context, address string) (net.Conn, error)
	// Name is what people call the node, from the time when it becomes a member; default n1, n2 …
	Name string
	// Release is the program's version, for the status.
	Release string
	// Zone names the nodes that may fail together with this one. The voters of a group are spread over the zones.
	Zone string
	// ClusterID, if not empty, is the only cluster in which the node runs. It then never serves alone.
	ClusterID string
	// Join are addresses of members, which a node with an empty folder asks to take it in. With Standby it waits to be invited instead.
	// Closing GiveUp ends either. A member looks at these addresses for the others, if they do not answer.
	Join    []string
	Standby bool
	GiveUp  <-chan struct{}
	// Replace lets a node that joins take the place of the member with its Name, if that is down.
	Replace bool
	// Listen is how long a node with an empty folder waits for the call of a cluster before it serves alone or begins one.
	Listen time.Duration
	// Lobby, if not nil, says why the node waits and can end the wait.
	Lobby *Lobby
	// ReplaceAfter is how long a node may be away before its replicas are made elsewhere; default 30 minutes.
	ReplaceAfter time.Duration
	// LeaderWait is how long a request waits for a group to get a leader; default 10 seconds.
	LeaderWait time.Duration
	// Silence is how long another node may be silent before it counts as down; default peer.DefaultSilence.
	Silence time.Duration
}

func (c ClusterConfig) withDefaults() *ClusterConfig {
	c.Address, c.Lobby = cmp.Or(c.Address, c.Listener.Addr().String()), cmp.Or(c.Lobby, new(Lobby))
	c.ReplaceAfter, c.LeaderWait = cmp.Or(c.ReplaceAfter, 30*time.Minute), cmp.Or(c.LeaderWait, 10*time.Second)
	c.Silence = cmp.Or(c.Silence, peer.DefaultSilence)
	return &c
}

// electionTimeout is the silence of a leader after which another one is elected.
func (c *Config) electionTimeout() time.Duration { return cmp.Or(c.Limits.Heartbeat, time.Second) }

// clustering is the part of a Node that deals with other nodes.
type clustering struct {
	network  *peer.Network // nil without a ClusterConfig
	peers    *replica.Peers
	sessions [placement.Groups]producerSessions
	damaged  sync.Map // by groupID: why this node's replica could not be opened

	pendingBytes atomic.Int64 // of commands that have no outcome yet

	machineClock func() int64 // Config.Clock as it was given
	clockOffset  atomic.Int64 // ms that are added to it, where most nodes disagree with it

	stopping, removed atomic.Bool
}

var errRemoved = diag.New(diag.Unavailable, diag.Span{}, "this node was removed from its cluster").
	WithHint("ask another node; stop this one and delete its data folder").Because(diag.Stopping)

// replicaID returns the id of the node's replica of a group, empty if it has none.
func (n *Node) replicaID(id groupID) string { return n.marker.ReplicaID(int(id)) }

// connect opens the peer listener, and has a new node join its cluster.
func (n *Node) connect() error {
	c := n.cfg.Cluster
	if m := n.marker.Membership(); m != nil && c == nil {
		return fmt.Errorf("the data folder %s is that of a node of a cluster; start it with --peer %s and --certs, or, if the other nodes are lost for good, run `muster admin recover` first",
			n.cfg.Dir, m.Addresses[n.id])
	} else if m != nil && n.cfg.Recover {
		return errors.New("--recover is for a node that is alone: a voter that goes on with less than it had can lose writes of the whole cluster; start without it, and damaged replicas are rebuilt from the other nodes")
	} else if c == nil {
		n.router = rpc.NewRouter(rpc.Config{Node: n.id, Running: n.running}, routerHost{n})
		return nil
	}
	n.cfg.Clock = func() int64 { return n.machineClock() + n.clockOffset.Load() }
	n.catalog.recent = fsm.NewRecentResults(recentCatalogResults)
	n.network = peer.New(peer.Config{
		Node: n.id, Address: n.addressOf, Admit: n.admit, Card: n.identity.encodedCard, Vet: n.identity.vetEncoded, Misdialled: n.identity.noteMisdial,
		Cluster:   func() string { return cmp.Or(n.marker.ClusterID(), c.ClusterID) }, // so no other cluster lets a new node in
		ServerTLS: c.ServerTLS, ClientTLS: c.ClientTLS, DoorTLS: c.DoorTLS, Dial: c.Dial, Silence: c.Silence, Errors: travelling, Logger: n.cfg.Logger,
	})
	n.router = rpc.NewRouter(rpc.Config{Node: n.id, Network: n.network, LeaderWait: c.LeaderWait, Running: n.running}, routerHost{n})
	n.peers = replica.NewPeers(n.network)
	n.entrance.meetGuests()
	go func() {
		if err := n.network.Serve(c.Listener); err != nil && n.running.Err() == nil {
			n.cfg.Logger.Error("the peer listener has failed; other nodes cannot reach this one", "err", err)
		}
	}()
	return n.entrance.settleIdentity()
}

// addressOf prefers what a node has said of itself: it may have moved, and the catalog may have no leader to record that.
func (n *Node) addressOf(node string) string {
	if address := n.health.reports.address(node); address != "" {
		return address
	}
	return n.members()[node]
}

// members returns the addresses of all nodes that this one knows of, by their ids. After a start the catalog may be behind the marker.
func (n *Node) members() map[string]string {
	all := map[string]string{}
	t := cmp.Or(n.cat.Placement(), &placement.Table{})
	for _, m := range t.Nodes {
		all[m.ID] = m.Address
	}
	if m := n.marker.Membership(); m != nil {
		maps.Copy(all, m.Addresses)
	}
	for _, id := range t.Removed {
		delete(all, id)
	}
	return all
}

func (n *Node) admit(node string) error {
	if t := n.cat.Placement(); t != nil && slices.Contains(t.Removed, node) {
		return errRemoved
	}
	return nil
}

func (n *Node) serveCluster() {
	reportCall.Handle(n.router, n.health.answerProbe)
	stepCall.Handle(n.router, n.placer.stepHere)
	operateCall.Handle(n.router, n.operateHere)
	takeInCall.Handle(n.router, n.entrance.takeIn)
	clearCall.Handle(n.router, n.identity.clearHere)
}

// followCluster starts what a node with peers does beside requests.
func (n *Node) followCluster() {
	if n.network == nil {
		return
	}
	var held uint64 // the revision of the placement whose replicas this node has
	n.identity.follow()
	n.logMembership()
	n.upkeep.every(hurriedProbe, n.health.probePeers)
	n.health.trials = map[string]directTrial{}
	n.upkeep.every(measureEvery, func() { n.health.chooseRelays(); n.health.noteLinks(); n.health.noteLeaders() })
	n.upkeep.every(measureEvery, n.placer.yieldIfSick)
	n.upkeep.every(probeEvery, n.room.measureReplicas)
	n.upkeep.every(hurriedProbe, func() { held = n.followPlacement(n.running, held) })
}

// clusterNotes are the alarms of the status. A node that is alone has those of its room, live segments, triggers, backups and certificates only.
func (n *Node) clusterNotes() (notes []string) {
	if !n.marker.InCluster() {
		st := Status{AlarmKinds: map[string]int{}}
		n.room.read().describe(&st, &NodeStatus{Name: "the server"})
		return slices.Concat(st.Alarms, n.live.alarms(), n.backups.alarms(), n.certificates.alarms())
	}
	return n.Status().Alarms
}
