package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"github.com/alecthomas/kong"

	"github.com/musterdb/muster/cluster/admission"
	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/httpd/console"
	"github.com/musterdb/muster/cluster/listener"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/cluster/server"
	"github.com/musterdb/muster/cluster/transport/certs"
	"github.com/musterdb/muster/storage/schema"
)

// serveCmd runs the server until it is told to stop.
type serveCmd struct {
	Data        string          `help:"Data folder, made if it does not exist." placeholder:"DIR" env:"MUSTER_DATA"`
	Ephemeral   bool            `help:"Run without persistence; all data is lost on exit."`
	HTTP        string          `help:"Address of the HTTP listener. Beyond loopback it requires TLS and login." default:"127.0.0.1:7070" placeholder:"HOST:PORT" env:"MUSTER_HTTP"`
	Leaves      int             `name:"cache" help:"Size of the result cache in MiB; default ${default}, and 0 disables it." default:"${leaves}" placeholder:"MIB" env:"MUSTER_CACHE"`
	Memory      uint32          `help:"Memory limit in MiB; 0 uses that of the machine or container. Writes are rejected above 80 % of it. Linux only." placeholder:"MIB" env:"MUSTER_MEMORY"`
	MinFreeDisk uint32          `help:"Free disk space in MiB below which writes are rejected. Warnings start at four times this." default:"512" placeholder:"MIB" env:"MUSTER_MIN_FREE_DISK"`
	Transitions uint32          `help:"Retention of live segment transitions, in MiB per base; 0 means 1024, or 128 with --ephemeral." placeholder:"MIB" env:"MUSTER_TRANSITIONS"`
	Stall       time.Duration   `help:"Timeout for a client that stalls while uploading a body or reading a WATCH." default:"1m" placeholder:"TIME" env:"MUSTER_STALL"`
	Recover     bool            `help:"Start even if part of the data folder is missing or outdated, and log what is lost. Use it once, after damage."`
	Slow        time.Duration   `help:"Threshold of the slow query log; 0 disables it." default:"1s" placeholder:"TIME" env:"MUSTER_SLOW"`
	Log         string          `help:"Log level: ${enum}." enum:"debug,info,warn,error" default:"info" env:"MUSTER_LOG"`
	Config      kong.ConfigFlag `help:"Configuration file with one option per line: http = 127.0.0.1:7070. Flags and environment variables override it." placeholder:"FILE"`
	Check       bool            `help:"Validate the configuration and certificates, then exit."`

	Security securityFlags `embed:""`
	Frontend httpFlags     `embed:""`
	Cluster  clusterFlags  `embed:""`
	Flight   flightFlags   `embed:""`
	Postgres postgresFlags `embed:""`
	Backups  backupFlags   `embed:""`
	Triggers triggerFlags  `embed:""`
	Audit    auditFlags    `embed:""`

	Sources string `help:"Address of a further port that takes only webhooks and tracking messages, and also accepts TLS 1.2." placeholder:"HOST:PORT" env:"MUSTER_SOURCES"`

	PauseTriggers bool `help:"Pause all triggers before anything is sent, until RESUME TRIGGER. For a copy of a data folder; a restored one does that by itself." env:"MUSTER_PAUSE_TRIGGERS"`
}

// usualLeaves is the memory in MiB that answers which are kept may take unless somebody says otherwise: those of 150
// conditions about ten million contacts.
const usualLeaves = 256

// leastFreeDisk is the smallest --min-free-disk, in MiB.
const leastFreeDisk = 32

// Help is the example that --help shows.
func (serveCmd) Help() string {
	return "Example:\n  muster serve --data ./data --http 127.0.0.1:7070\n\nSIGINT and SIGTERM stop it: statements end, snapshots are written, the next start is short.\n" +
		"SIGHUP reads the certificates and the file of --config again; log and slow change at once, other options with a restart."
}

const (
	// requestGrace is how long the requests of a protocol may go on after a stop has begun.
	requestGrace = 20 * time.Second
	// stopWithin is how long the node's stop may take before it goes on without images.
	stopWithin = 60 * time.Second
)

// serving is what the steps of serve have settled so far.
type serving struct {
	io       streams // io.err is log
	log      *logQueue
	logger   *slog.Logger
	security security
	cfg      server.Config

	lobby      *node.Lobby
	adjustable adjustable
	reloader   *reloader
	supervisor *supervisor
}

// Run starts the server, waits for the end, and stops it.
func (c *serveCmd) Run(ctx context.Context, io streams, line *kong.Context) error {
	if c.Check {
		return c.reportCheck(ctx, io)
	}
	signal.Ignore(syscall.SIGPIPE) // or Go would end the process when the reader of its log has gone
	log := &logQueue{out: io.err}
	defer log.flush()
	io.err = log
	// The error is printed here, through the queue, so that a stalled reader cannot keep the process from ending.
	code := exitCode(c.supervised(ctx, &serving{io: io, log: log, lobby: new(node.Lobby)}, line), io)
	return &exitError{code: code}
}

// supervised serves, and meanwhile reloads on SIGHUP and reports to the service manager.
func (c *serveCmd) supervised(ctx context.Context, s *serving, line *kong.Context) error {
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP)
	defer signal.Stop(hangups)
	s.adjustable.set(c)
	s.logger = newLogger(s.io, &s.adjustable.level)
	s.reloader = newReloader(s, line)
	s.supervisor = supervise(s, hangups)
	defer s.supervisor.stop()
	err := c.serve(ctx, s)
	if ctx.Err() != nil && onlyGaveUp(err) { // a stop that was asked for is no failure of the unit
		announce(s.io, "stopped while it waited for other nodes")
		return nil
	}
	return err
}

func (c *serveCmd) serve(ctx context.Context, s *serving) (err error) {
	begin := time.Now()
	srv, err := c.start(ctx, s)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, srv.Stop(requestGrace, stopWithin)) }()
	s.supervisor.enter(admitting, srv)
	if err := c.Security.ensureAdmin(ctx, s, srv.Service()); err != nil {
		return err
	}
	srv.Open()
	c.announceStart(s.io, srv, time.Since(begin).Round(time.Millisecond))
	s.supervisor.enter(answering, srv)
	go releaseGarbageAtRest(ctx)
	select {
	case err = <-srv.Failed():
	case <-ctx.Done():
	}
	s.supervisor.enter(stopping, srv)
	announce(s.io, "stopping: finishing statements, writing snapshots")
	srv.Drain()
	time.Sleep(c.Frontend.Drain)
	return err
}

// start turns the flags into a configuration, step by step, and starts a server with it.
func (c *serveCmd) start(ctx context.Context, s *serving) (*server.Server, error) {
	for _, step := range []func(context.Context, *serving) error{c.checkData, c.openSecurity, c.configureServer, c.openSockets, c.configureNode} {
		if err := step(ctx, s); err != nil {
			for _, socket := range []net.Listener{s.cfg.HTTP, s.cfg.Flight, s.cfg.Postgres, s.cfg.Sources} {
				if socket != nil {
					socket.Close()
				}
			}
			return nil, err
		}
	}
	if cluster := s.cfg.Node.Cluster; cluster != nil {
		cluster.Lobby = s.lobby
	}
	s.supervisor.enter(recovering, nil)
	return server.Start(s.cfg)
}

// checkData settles where the data lives.
func (c *serveCmd) checkData(context.Context, *serving) error {
	if c.Data == "" && !c.Ephemeral {
		return usagef("say where the data lives: --data DIR, or --ephemeral to keep it in memory only")
	}
	if c.MinFreeDisk < leastFreeDisk {
		return usagef("--min-free-disk is %d; it must be at least %d MiB, so that the logs have room for deletes", c.MinFreeDisk, leastFreeDisk)
	}
	if c.Ephemeral {
		if c.Data != os.Getenv("MUSTER_DATA") {
			return usagef("--data and --ephemeral can't be used together")
		}
		c.Data = ""
	}
	return nil
}

// openSecurity decides about TLS and login before any socket is open. It must get the address of every frontend for clients.
func (c *serveCmd) openSecurity(_ context.Context, s *serving) (err error) {
	s.security, err = c.Security.open(s.logger, c.HTTP, c.Flight.address(), c.Postgres.address(), c.Sources)
	return err
}

// configureServer describes the service and the protocols.
func (c *serveCmd) configureServer(_ context.Context, s *serving) error {
	s.cfg = server.Config{
		Service:         api.Config{Logger: s.logger, LogLevel: &s.adjustable.level, RequireLogin: s.security.login, TrustForwarded: c.Security.Insecure},
		DroppedLogLines: s.log.dropped.Load,
		Version:         version, Revision: revision(), Logger: s.logger, Stall: c.Stall, CurrentSlow: s.adjustable.currentSlow, AnswerEarly: true, NoFlight: c.Flight.Flight == "off",
		Certificate: s.security.server, Remote: s.security.remote, Hosts: c.Security.Hosts, Origins: c.Security.CORS,
		Proxies: c.Frontend.Proxies, MaxConnections: int(c.Frontend.MaxConnections), NoPostgres: c.Postgres.Postgres == "off",
		Dialect: c.Postgres.Dialect,
	}
	if c.Data != "" {
		s.cfg.Service.AuditDir, s.cfg.Service.AuditRetention = filepath.Join(c.Data, auditFolder), c.Audit.retention()
	}
	return nil
}

// openSockets opens the ports for clients.
func (c *serveCmd) openSockets(_ context.Context, s *serving) (err error) {
	if s.cfg.HTTP, err = listenOn("--http", c.HTTP); err != nil {
		return err
	}
	if address := c.Flight.address(); address != "" {
		if s.cfg.Flight, err = listenOn("--flight", address); err != nil {
			return err
		}
		announce(s.io, "Flight SQL is at %s%s", s.cfg.FlightScheme(), s.cfg.Flight.Addr())
	}
	if address := c.Postgres.address(); address != "" {
		if s.cfg.Postgres, err = listenOn("--postgres", address); err != nil {
			return err
		}
		announce(s.io, "PostgreSQL's protocol is at postgresql://%s/BASE", s.cfg.Postgres.Addr())
	}
	if c.Sources != "" {
		if s.cfg.Sources, err = listenOn("--sources", c.Sources); err != nil {
			return err
		}
		announce(s.io, "Sources are also at %s%s", s.cfg.HTTPScheme(), s.cfg.Sources.Addr())
	}
	return nil
}

// configureNode describes the node, and opens its port for peers.
func (c *serveCmd) configureNode(ctx context.Context, s *serving) error {
	guard, err := c.Triggers.guard()
	if err != nil {
		return err
	}
	if s.security.login && c.Cluster.Peer != "" && !c.Security.RecoverAdmin {
		if s.cfg.AdminToken, err = readSecret("--admin-token-file", c.Security.AdminTokenFile); err != nil {
			return err
		}
	}
	s.cfg.Node = node.Config{
		Dir: c.Data, Logger: s.logger, Fatal: s.fatal, Leaves: int64(c.Leaves) << 20, Recover: c.Recover,
		Memory:    cmp.Or(int64(c.Memory)<<20, admission.SystemMemory()),
		FeedBytes: int64(c.Transitions) << 20 / schema.Groups, TriggerGuard: guard, PauseTriggers: c.PauseTriggers,
	}
	node.TuneCollectorWithin(s.cfg.Node.Memory)
	s.cfg.Node.Certificates = func() []certs.End { return s.security.ends(c.Cluster.Peer != "") }
	s.cfg.Node.Disk.Watermark = uint64(c.MinFreeDisk) << 20
	if err := c.Backups.configure(&s.cfg.Node); err != nil {
		return err
	}
	return c.Cluster.configure(ctx, &s.cfg.Node, s.security)
}

// announce says what whoever started the server waits for, however little is logged: in plain words at a terminal, else as a
// line like all others.
func announce(io streams, format string, args ...any) {
	if io.terminal {
		fmt.Fprintf(io.err, format+"\n", args...)
		return
	}
	newLogger(io, slog.LevelInfo).Info(fmt.Sprintf(format, args...))
}

// announceStart has the values of its text as fields too, and who the node is.
func (c *serveCmd) announceStart(io streams, srv *server.Server, took time.Duration) {
	text := fmt.Sprintf("Muster %s serves %s (%s, ready after %s)", version, srv.URL(), where(c.Data), took)
	if io.terminal {
		announce(io, "%s\n%s", text, consoleLine(srv.URL()))
		return
	}
	fields := []any{"version", version, "revision", revision(), "url", srv.URL(), "data", c.Data, "took", took}
	if console.Embedded().Built() {
		fields = append(fields, "console", srv.URL()+"/")
	}
	newLogger(io, slog.LevelInfo).Info(text, append(fields, srv.Node().Identity().LogAttrs()...)...)
}

func where(dir string) string {
	if dir == "" {
		return "in memory only"
	}
	return "data in " + dir
}

// listenOn opens the socket of a frontend whose address is the value of a flag.
func listenOn(flag, addr string) (net.Listener, error) {
	if addr == "" { // which would be any port of every interface
		return nil, usagef("%s needs an address, for example 127.0.0.1:7070", flag)
	}
	l, err := net.Listen("tcp", addr)
	if errors.Is(err, syscall.EADDRINUSE) {
		return nil, fmt.Errorf("the address %s is in use by another process; stop it, or choose another with %s, for example %[2]s 127.0.0.1:7071", addr, flag)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot listen on %s: %w", addr, err)
	}
	listener.DeferAccept(l.(*net.TCPListener))
	return l, nil
}

// fatal ends the process when a log can no longer store: whatever was acknowledged is on disk, and
// going on could acknowledge what is not.
func (s *serving) fatal(err error) {
	s.logger.Error("the log cannot store any more; the process ends and must be started again", "err", err)
	s.log.flush()
	os.Exit(replica.ExitFatal)
}
