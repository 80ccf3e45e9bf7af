package main

import (
	"cmp"
	"context"
	"net"
	"strconv"
	"strings"
	"time"

	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/transport/certs"
	"github.com/musterdb/muster/cluster/transport/peer"
)

// clusterFlags connect a server to other nodes.
type clusterFlags struct {
	Peer         string        `help:"Address on which the other nodes of a cluster connect. It needs --certs." placeholder:"HOST:PORT" env:"MUSTER_PEER"`
	Advertise    string        `help:"Peer address advertised to other nodes, if it differs from --peer." placeholder:"HOST:PORT" env:"MUSTER_ADVERTISE"`
	Name         string        `help:"Name under which the node joins; default n1, n2 and so on." env:"MUSTER_NAME"`
	Join         []string      `help:"Peer addresses of a cluster to join. They may include the node's own. A member looks there for the others when they have moved." placeholder:"HOST:PORT" env:"MUSTER_JOIN"`
	Standby      bool          `help:"With an empty data folder, wait for muster admin join." env:"MUSTER_STANDBY"`
	Replace      bool          `help:"With an empty data folder, take the place of the member that has this --name, if it is down." env:"MUSTER_REPLACE"`
	ClusterID    string        `help:"Id of the only cluster in which the node may run, as muster admin status --json shows it." placeholder:"ID" env:"MUSTER_CLUSTER_ID"`
	Zone         string        `help:"Failure domain, such as a rack or availability zone. Replicas are spread across zones." placeholder:"NAME" env:"MUSTER_ZONE"`
	Finalize     string        `help:"When an upgrade becomes final: auto, once all nodes run this release; or manual, by muster admin finalize." enum:"auto,manual" default:"auto" env:"MUSTER_FINALIZE"`
	ReplaceAfter time.Duration `help:"How long a node may be down before its replicas are rebuilt on others." default:"30m" placeholder:"TIME" env:"MUSTER_REPLACE_AFTER"`

	ElectionTimeout time.Duration `help:"How long a leader may be silent before another is elected. Give all nodes the same." default:"1s" placeholder:"TIME" env:"MUSTER_ELECTION_TIMEOUT"`
	PeerTimeout     time.Duration `help:"How long another node may be silent, or take to accept a connection, before it counts as down." default:"2.5s" placeholder:"TIME" env:"MUSTER_PEER_TIMEOUT"`
	LeaderWait      time.Duration `help:"How long a request waits for a group to get a leader; default ten times --election-timeout, and at least 10s." placeholder:"TIME" env:"MUSTER_LEADER_WAIT"`
}

// listenForCluster is longer than the pauses between a member's attempts to reach a node that was away.
const listenForCluster = 2 * time.Second

// configure opens the peer listener, if there is to be one. The end of ctx ends the wait of a node that is joining.
func (f *clusterFlags) configure(ctx context.Context, cfg *node.Config, s security) error {
	set := s.set
	cfg.ManualFinalize = f.Finalize == "manual"
	if err := cmp.Or(f.check(set), f.checkTiming()); err != nil || f.Peer == "" {
		return err
	}
	l, err := listenOn("--peer", f.Peer)
	if err != nil {
		return err
	}
	address := f.Advertise
	if address == "" { // the host as it was written, with the port that was opened
		host, _, _ := net.SplitHostPort(f.Peer)
		address = net.JoinHostPort(host, strconv.Itoa(l.Addr().(*net.TCPAddr).Port))
	}
	cfg.Cluster = &node.ClusterConfig{
		Listener: l, Address: address, ServerTLS: set.PeerServerConfig(), ClientTLS: set.PeerClientConfig(), DoorTLS: s.clientTLS(),
		Name: f.Name, Release: version, Join: f.Join, Standby: f.Standby, GiveUp: ctx.Done(), ReplaceAfter: f.ReplaceAfter,
		Replace: f.Replace, ClusterID: f.ClusterID, Zone: f.Zone, Listen: listenForCluster,
		Silence: f.PeerTimeout, LeaderWait: cmp.Or(f.LeaderWait, 10*max(f.ElectionTimeout, time.Second)),
	}
	cfg.Limits.Heartbeat = f.ElectionTimeout
	return nil
}

// The bounds of the timeouts. Below the first, a sync of the log alone would start elections.
const (
	minElectionTimeout = 200 * time.Millisecond
	maxTimeout         = 5 * time.Minute
)

func (f *clusterFlags) checkTiming() error {
	switch {
	case f.Peer == "":
	case f.ElectionTimeout < minElectionTimeout || f.ElectionTimeout > maxTimeout:
		return usagef("--election-timeout is %s; it must be between %s and %s", f.ElectionTimeout, minElectionTimeout, maxTimeout)
	case f.PeerTimeout < peer.MinSilence || f.PeerTimeout > maxTimeout:
		return usagef("--peer-timeout is %s; it must be between %s and %s", f.PeerTimeout, peer.MinSilence, maxTimeout)
	case f.LeaderWait != 0 && f.LeaderWait < 2*f.ElectionTimeout:
		return usagef("--leader-wait is %s, so requests would fail in every election; give it at least twice --election-timeout, which is %s", f.LeaderWait, f.ElectionTimeout)
	}
	return nil
}

func (f *clusterFlags) check(set *certs.Set) error {
	switch {
	case f.Peer == "" && (len(f.Join) > 0 || f.Standby || f.Advertise != "" || f.Replace || f.ClusterID != ""):
		return usagef("a node of a cluster needs an address for the other nodes: add --peer HOST:PORT")
	case f.Peer == "":
		return nil
	case set == nil:
		return usagef("nodes talk to each other over mutual TLS: make a set with `muster admin certs --dir authority --for-servers certs`, copy certs to every node, and add --certs certs")
	case f.Replace && f.Name == "":
		return usagef("--replace needs the --name of the member whose place the node takes")
	case f.ReplaceAfter < 0:
		return usagef("--replace-after cannot be negative")
	}
	for _, address := range append([]string{cmp.Or(f.Advertise, f.Peer)}, f.Join...) {
		if err := checkPeerAddress(address); err != nil {
			return err
		}
	}
	return nil
}

func checkPeerAddress(address string) error {
	switch host, _, err := net.SplitHostPort(address); {
	case err != nil || strings.Contains(address, "/"):
		return usagef("%q is not a peer address; write HOST:PORT, such as 10.0.0.1:7072", address)
	case host == "" || net.ParseIP(host).IsUnspecified():
		return usagef("other nodes cannot connect to %q; name the host, or say with --advertise HOST:PORT how they reach this node", address)
	}
	return nil
}
