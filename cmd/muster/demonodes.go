package main

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"net"
	"os"
	"slices"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/flightd"
	"github.com/musterdb/muster/cluster/httpd"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/transport/certs"
)

const mostDemoNodes = 9

// demoNodes are the nodes of the demo, all in this process and in memory.
type demoNodes struct {
	services []*api.Service
	urls     []string
	doors    []func()
	closers  []func() error
}

// start opens the nodes. The first one's door is on a listener; those of the others are on free ports.
func (d *demoNodes) start(ctx context.Context, io streams, count int, cfg node.Config, door net.Listener) error {
	if count == 1 {
		return d.open(cfg, door)
	}
	set, err := d.certificates()
	if err != nil {
		return err
	}
	flags := clusterFlags{Peer: "127.0.0.1:0"}
	for i := range count {
		if i > 0 {
			door, err = listen("127.0.0.1:0")
		}
		if err := cmp.Or(err, flags.configure(ctx, &cfg, security{set: set})); err != nil {
			return err
		}
		if err = d.open(cfg, door); err == nil && i == 0 {
			flags.Join = []string{cfg.Cluster.Address}
			_, err = d.services[0].Local().Operate(ctx, node.Operation{Op: "init"})
		}
		if err != nil {
			return err
		}
	}
	_, err = awaitSettled(ctx, io, d.services[0].Local().ClusterStatus)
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

func (d *demoNodes) open(cfg node.Config, door net.Listener) error {
	n, err := node.Open(cfg)
	if err != nil {
		return err
	}
	svc := api.New(n, api.Config{})
	server := httpServer(httpd.New(svc, httpd.Config{Version: version}), slog.New(slog.DiscardHandler))
	server.RegisterOnShutdown(svc.EndWatches)
	failed := make(chan error, 1)
	d.services, d.urls = append(d.services, svc), append(d.urls, "http://"+door.Addr().String())
	flight := flightd.New(flightd.Config{Version: version})
	flight.Open(svc)
	d.doors = append(d.doors, func() { failed <- server.Serve(shareWithFlight(door, flight)) })
	d.closers = append(d.closers, func() error {
		ended, cancel := context.WithCancel(context.Background())
		cancel() // nothing is handed over or written
		flight.Stop(0)
		return errors.Join(untilDone(ended, server, failed), n.Close(ended))
	})
	return nil
}

// serve lets clients in.
func (d *demoNodes) serve() {
	for _, serve := range d.doors {
		go serve()
	}
}

func (d *demoNodes) close() (err error) {
	for _, closer := range slices.Backward(d.closers) {
		err = errors.Join(err, closer())
	}
	return err
}
