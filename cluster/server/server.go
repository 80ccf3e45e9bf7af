// Package server owns the order in which a server starts and stops: its node, its service, and a frontend for each protocol. It reads
// no flags, opens no socket and does not decide who needs TLS or a login; its caller does.
//
// The steps are [Start], [Server.Open], [Server.Drain] if a load balancer must notice the stop, and [Server.Stop].
package server

import (
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"math"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/intake/source/kafka"
	"github.com/musterdb/muster/cluster/marketing/consent"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/transport/certs"
)

// Config describes a server. Only HTTP must be set.
type Config struct {
	Node    node.Config
	Service api.Config

	// HTTP is the socket of HTTP, and of Arrow Flight SQL unless that has its own or is off. The server closes its sockets.
	HTTP net.Listener
	// Flight is a socket for Flight SQL alone.
	Flight net.Listener
	// NoFlight keeps Flight SQL off the socket of HTTP.
	NoFlight bool
	// Postgres is a socket for PostgreSQL's protocol alone. Without one that shares the socket of HTTP too.
	Postgres net.Listener
	// NoPostgres keeps PostgreSQL's protocol off the socket of HTTP.
	NoPostgres bool
	// Dialect names the one with which connections over PostgreSQL's protocol begin. Empty chooses none.
	Dialect string
	// Sources is a further socket for the routes of sources alone. It also accepts TLS 1.2.
	Sources net.Listener
	// AnswerEarly has clients told that the server recovers. Without it their connections wait for Open.
	AnswerEarly bool
	// AdminToken may initialise a node that waits for a cluster, where a login is required. That needs AnswerEarly.
	AdminToken string
	// Certificate, if not nil, makes every port speak TLS.
	Certificate *certs.Server
	// MaxConnections bounds the open connections of each port; default listener.DefaultMaxConnections.
	MaxConnections int

	// Logger gets what the protocols log; default none. The node and the service have their own.
	Logger *slog.Logger
	// Slow is the time from which a statement is logged; 0 logs none.
	Slow time.Duration
	// CurrentSlow, if not nil, is asked in place of Slow, which can then change while the server runs.
	CurrentSlow func() time.Duration

	// These are described in httpd.Config.
	Version         string
	Revision        string
	DroppedLogLines func() uint64
	Stall           time.Duration
	Remote          bool
	Hosts, Origins  []string
	Proxies         []netip.Prefix
}

// frontend is one protocol on its port.
type frontend interface {
	// Serve takes connections until Stop. Before Open it answers that the server recovers.
	Serve() error
	// Open lets requests through to a service.
	Open(*api.Service)
	// Drain has health checks fail. Requests are still served.
	Drain()
	// Stop closes the port, gives the requests that run some time, and cancels the rest. Serve need not have been called.
	Stop(grace time.Duration) error
}

// Server is a node with its service and its protocols.
type Server struct {
	node       *node.Node
	service    *api.Service
	http       *httpFrontend
	frontends  []frontend
	serving    sync.Once
	failed     chan error
	stopUpkeep func() // of sources; it returns when that has ended
}

// Start recovers the node and makes the service. No client gets through before Open, so the caller can prepare data or logins. A
// server that has started must be stopped.
func Start(cfg Config) (_ *Server, err error) {
	if c := cfg.Node.Cluster; c != nil && c.Lobby == nil {
		cfg.Node.Cluster = new(*c)
		cfg.Node.Cluster.Lobby = new(node.Lobby)
	}
	s := &Server{http: newHTTP(&cfg)}
	s.frontends = []frontend{s.http}
	if cfg.Flight != nil || cfg.sharesPort() {
		s.frontends = append(s.frontends, newFlight(&cfg, s.http.port))
	}
	if cfg.Postgres != nil || cfg.postgresSharesPort() {
		s.frontends = append(s.frontends, newPostgres(&cfg, s.http.port))
	}
	if cfg.Sources != nil {
		s.frontends = append(s.frontends, newSources(&cfg, s.http.gate))
	}
	s.failed = make(chan error, len(s.frontends))
	if cfg.AnswerEarly { // before the node, whose recovery may take minutes
		s.serve()
	}
	cfg.Node.RestoreObserver = consent.NewObserver
	if s.node, err = node.Open(cfg.Node); err != nil {
		return nil, errors.Join(err, s.stopFrontends(0))
	}
	s.service = api.New(s.node, cfg.Service)
	s.startUpkeep()
	return s, nil
}

func (s *Server) startUpkeep() {
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { s.service.Sources().Upkeep(ctx) })
	running.Go(func() { kafka.Run(ctx, s.node, s.service.Sources()) })
	s.stopUpkeep = func() {
		cancel()
		running.Wait()
	}
}

func (s *Server) serve() {
	s.serving.Do(func() {
		for _, f := range s.frontends {
			go func() { s.failed <- f.Serve() }()
		}
	})
}

// Open lets clients through to the service. It is called once.
func (s *Server) Open() {
	// HTTP comes last: when its /readyz succeeds, every protocol serves.
	for _, f := range slices.Backward(s.frontends) {
		f.Open(s.service)
	}
	s.serve()
}

// Node returns the server's node.
func (s *Server) Node() *node.Node { return s.node }

// Service returns the service that all protocols ask.
func (s *Server) Service() *api.Service { return s.service }

// URL returns where HTTP is served.
func (s *Server) URL() string { return s.http.url }

// Handler returns the routes of HTTP for requests from within the process. It is nil before Open.
func (s *Server) Handler() http.Handler { return s.http.routes }

// Failed gives the error of a protocol that no longer takes connections. After Stop it means nothing.
func (s *Server) Failed() <-chan error { return s.failed }

// Drain has the health checks of all protocols fail, so that a load balancer looks elsewhere. Requests are still served.
func (s *Server) Drain() {
	for _, f := range s.frontends {
		f.Drain()
	}
}

// Unlimited is a time of Stop that does not run out.
const Unlimited time.Duration = math.MaxInt64

// Stop ends the server. The requests of each protocol get grace to finish. Then the node gets nodeTime to hand over what it leads and
// to write images. Nothing is lost if that runs out: the next start replays the logs.
func (s *Server) Stop(grace, nodeTime time.Duration) error {
	// Watches end first: they never finish by themselves, and would use up the grace.
	s.service.EndWatches()
	err := s.stopFrontends(grace)
	s.stopUpkeep()
	// The audit log and the node close after the requests that use them.
	err = errors.Join(err, s.service.Close())
	ctx, cancel := context.WithTimeout(context.Background(), nodeTime)
	defer cancel()
	return errors.Join(err, s.node.Close(ctx))
}

func (s *Server) stopFrontends(grace time.Duration) (err error) {
	for _, f := range s.frontends {
		err = errors.Join(err, f.Stop(grace))
	}
	return err
}

// exposed says whether other machines may reach the ports.
func (c *Config) exposed() bool { return c.Certificate != nil || c.Remote || len(c.Proxies) > 0 }

// tlsFor returns the configuration of a port that speaks these protocols, by their ALPN names; nil without TLS.
func (c *Config) tlsFor(protocols ...string) *tls.Config {
	if c.Certificate == nil {
		return nil
	}
	cfg := c.Certificate.ServerConfig()
	cfg.NextProtos = protocols
	return cfg
}
