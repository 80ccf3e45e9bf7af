package main

import (
	"cmp"
	"context"
	"errors"
	"net"
	"os"
	"slices"
	"time"

	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/server"
	"github.com/musterdb/muster/cluster/transport/certs"
	"github.com/musterdb/muster/cluster/transport/peer"
)

const mostDemoNodes = 9

// demoNodes are the nodes of the demo, all in this process and in memory.
type demoNodes struct {
	servers []*server.Server
	urls    []string
	closers []func() error
}

// start opens the nodes. The first one serves on a socket, the others on free ports.
func (d *demoNodes) start(ctx context.Context, io streams, count int, cfg node.Config, socket net.Listener) error {
	if count == 1 {
		return d.open(cfg, socket)
	}
	set, err := d.certificates()
	if err != nil {
		return err
	}
	flags := clusterFlags{Peer: "127.0.0.1:0", ElectionTimeout: time.Second, PeerTimeout: peer.DefaultSilence}
	for i := range count {
		if i > 0 {
			socket, err = listen("127.0.0.1:0")
		}
		if err := cmp.Or(err, flags.configure(ctx, &cfg, security{set: set})); err != nil {
			return err
		}
		cfg.Cluster.Listen = 0 // no cluster has these certificates yet
		if err = d.open(cfg, socket); err == nil && i == 0 {
			flags.Join = []string{cfg.Cluster.Address}
			_, err = d.servers[0].Service().Local().Operate(ctx, node.Operation{Op: "init"})
		}
		if err != nil {
			return err
		}
	}
	_, err = (&operationFlags{Wait: true}).awaitStatus(ctx, io, d.servers[0].Service().Local().ClusterStatus, stillMoving)
	return err
}

func (d *demoNodes) certificates() (*certs.Set, error) {
	dir, err := os.MkdirTemp("", "muster-demo-")
	if err != nil {
		return nil, err
	}
	d.closers = append(d.closers, func() error { return os.RemoveAll(dir) })
	if _, err := certs.Make(dir, certs.Options{}); err != nil {
		return nil, err
	}
	return certs.Open(dir)
}

func (d *demoNodes) open(cfg node.Config, socket net.Listener) error {
	s, err := server.Start(server.Config{Node: cfg, HTTP: socket, Version: version})
	if err != nil {
		return err
	}
	d.servers, d.urls = append(d.servers, s), append(d.urls, s.URL())
	d.closers = append(d.closers, func() error { return s.Stop(requestGrace, 0) }) // nothing is handed over or written
	return nil
}

// serve lets clients in.
func (d *demoNodes) serve() {
	for _, s := range d.servers {
		s.Open()
	}
}

func (d *demoNodes) close() (err error) {
	for _, closer := range slices.Backward(d.closers) {
		err = errors.Join(err, closer())
	}
	return err
}
