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
)

// clusterFlags connect a server to other nodes.
type clusterFlags struct {
	Peer         string        `help:"Address on which the other nodes of a cluster connect. It needs --certs." placeholder:"HOST:PORT" env:"MUSTER_PEER"`
	Advertise    string        `help:"Address by which they reach it, if that is not --peer." placeholder:"HOST:PORT" env:"MUSTER_ADVERTISE"`
	Name         string        `help:"Name under which the node joins; default n1, n2 and so on." env:"MUSTER_NAME"`
	Join         []string      `help:"Peer addresses of a cluster to join. Only a node with an empty data folder uses them." placeholder:"HOST:PORT" env:"MUSTER_JOIN"`
	Standby      bool          `help:"With an empty data folder, wait for muster admin join." env:"MUSTER_STANDBY"`
	Finalize     string        `help:"When an upgrade becomes final: auto, once all nodes run this release; or manual, by muster admin finalize." enum:"auto,manual" default:"auto" env:"MUSTER_FINALIZE"`
	ReplaceAfter time.Duration `help:"How long a node may be down before its replicas are rebuilt on others." default:"30m" placeholder:"TIME" env:"MUSTER_REPLACE_AFTER"`
}

// configure opens the peer listener, if there is to be one. The end of ctx ends the wait of a node that is joining.
func (f *clusterFlags) configure(ctx context.Context, cfg *node.Config, s security) error {
	set := s.set
	cfg.ManualFinalize = f.Finalize == "manual"
	if err := f.check(set); err != nil || f.Peer == "" {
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
	}
	return nil
}

func (f *clusterFlags) check(set *certs.Set) error {
	switch {
	case f.Peer == "" && (len(f.Join) > 0 || f.Standby || f.Advertise != ""):
		return usagef("a node of a cluster needs an address for the other nodes: add --peer HOST:PORT")
	case f.Peer == "":
		return nil
	case set == nil:
		return usagef("nodes talk to each other over mutual TLS: make a set with `muster admin certs --dir certs`, copy it to every node, and add --certs certs")
	case f.ReplaceAfter < 0:
		return usagef("--replace-after cannot be negative")
	}
	for _, address := range append([]string{cmp.Or(f.Advertise, f.Peer)}, f.Join...) {
		switch host, _, err := net.SplitHostPort(address); {
		case err != nil || strings.Contains(address, "/"):
			return usagef("%q is not a peer address; write HOST:PORT, such as 10.0.0.1:7072", address)
		case host == "" || net.ParseIP(host).IsUnspecified():
			return usagef("other nodes cannot connect to %q; name the host, or say with --advertise HOST:PORT how they reach this node", address)
		}
	}
	return nil
}
