package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/alecthomas/kong"

	"github.com/musterdb/muster/cluster/admission"
	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/flightd"
	"github.com/musterdb/muster/cluster/listener"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/storage/schema"
)

// serveCmd runs the server until it is told to stop.
type serveCmd struct {
	Data        string          `help:"Data folder, made if it does not exist." placeholder:"DIR" env:"MUSTER_DATA"`
	Ephemeral   bool            `help:"Keep everything in memory; nothing is left at the end."`
	HTTP        string          `help:"Address of the HTTP listener. Beyond loopback it requires TLS and login." default:"127.0.0.1:7070" placeholder:"HOST:PORT" env:"MUSTER_HTTP"`
	Leaves      int             `name:"cache" aliases:"leaves" help:"MiB for the result cache, which holds who matches frequent conditions; 0 turns it off, ${default} is usual. Also --leaves." default:"${leaves}" placeholder:"MIB" env:"MUSTER_CACHE,MUSTER_LEAVES"`
	Memory      uint32          `help:"MiB that the process may use; 0 is what the machine or its container has. Writes are refused above 80 % of it. Linux only." placeholder:"MIB" env:"MUSTER_MEMORY"`
	Transitions uint32          `help:"MiB of transitions of live segments that a base keeps, for watches to resume from; 0 is 1024, or 128 with --ephemeral." placeholder:"MIB" env:"MUSTER_TRANSITIONS"`
	Stall       time.Duration   `help:"How long a client may send next to nothing of a body, or read nothing of a WATCH, before the server cancels the request." default:"1m" placeholder:"TIME" env:"MUSTER_STALL"`
	Recover     bool            `help:"Start with what is there where a part of the data folder is missing or older than the rest; the log says what is gone. For one start after damage."`
	Slow        time.Duration   `help:"Log statements that take as long; 0 logs none." default:"1s" placeholder:"TIME" env:"MUSTER_SLOW"`
	Log         string          `help:"How much is logged: ${enum}." enum:"debug,info,warn,error" default:"info" env:"MUSTER_LOG"`
	Config      kong.ConfigFlag `help:"File with options, one a line: http = 127.0.0.1:7070. The command line and the environment count before it." placeholder:"FILE"`

	Security securityFlags `embed:""`
	Door     httpFlags     `embed:""`
	Cluster  clusterFlags  `embed:""`
	Flight   flightFlags   `embed:""`
	Triggers triggerFlags  `embed:""`
}

// usualLeaves is the memory in MiB that answers which are kept may take unless somebody says otherwise: those of 150
// conditions about ten million contacts.
const usualLeaves = 256

// Help is the example that --help shows.
func (serveCmd) Help() string {
	return "Example:\n  muster serve --data ./data --http 127.0.0.1:7070\n\nSIGINT and SIGTERM stop it: statements end, snapshots are written, the next start is short."
}

// stopWithin is how long a stop may take before it goes on without images.
const stopWithin = 60 * time.Second

// serving is what the steps of serve have opened so far.
type serving struct {
	io       streams
	begin    time.Time
	logger   *slog.Logger
	security security
	http     *httpDoor
	flight   *flightd.Server // nil if it is off
	node     *node.Node
	service  *api.Service
	failed   chan error     // a door that stops serving sends its error, which ends the server
	closers  []func() error // run in reverse at the end, also after a step that failed
}

// onStop has something closed at the end, before all that was opened earlier.
func (s *serving) onStop(closer func() error) { s.closers = append(s.closers, closer) }

// Run opens the node and the doors, waits for the end, and closes them in reverse.
func (c *serveCmd) Run(ctx context.Context, io streams) (err error) {
	s := &serving{io: io, begin: time.Now(), logger: newLogger(io, c.Log), failed: make(chan error, 8)}
	defer func() {
		for _, closer := range slices.Backward(s.closers) {
			err = errors.Join(err, closer())
		}
	}()
	for _, step := range []func(context.Context, *serving) error{
		c.checkData,
		c.openSecurity,
		c.listenHTTP,
		c.listenFlight,
		c.openNode,
		c.openService,
		c.openFlight,
		c.openHTTP,
	} {
		if err := step(ctx, s); err != nil {
			return err
		}
	}
	announce(io, "Muster %s serves %s (%s, ready after %s)", version, s.http.url, where(c.Data), time.Since(s.begin).Round(time.Millisecond))
	select {
	case err = <-s.failed:
	case <-ctx.Done():
	}
	announce(io, "stopping: finishing statements, writing snapshots")
	s.http.gate.Drain()
	if s.flight != nil {
		s.flight.Drain()
	}
	time.Sleep(c.Door.Drain)
	s.service.EndWatches()
	return err
}

// checkData settles where the data lives.
func (c *serveCmd) checkData(context.Context, *serving) error {
	if c.Data == "" && !c.Ephemeral {
		return usagef("say where the data lives: --data DIR, or --ephemeral to keep it in memory only")
	}
	if c.Ephemeral {
		if c.Data != os.Getenv("MUSTER_DATA") {
			return usagef("--data and --ephemeral can't be used together")
		}
		c.Data = ""
	}
	return nil
}

// openSecurity decides about TLS and login before any socket is open. It must get the address of every door for clients.
func (c *serveCmd) openSecurity(_ context.Context, s *serving) (err error) {
	s.security, err = c.Security.open(s.logger, c.HTTP, c.Flight.address())
	return err
}

// openNode reads the data folder.
func (c *serveCmd) openNode(ctx context.Context, s *serving) error {
	guard, err := c.Triggers.guard()
	if err != nil {
		return err
	}
	node.TuneCollector()
	cfg := node.Config{
		Dir: c.Data, Logger: s.logger, Fatal: fatal(s.logger), Leaves: int64(c.Leaves) << 20, Recover: c.Recover,
		Memory:    cmp.Or(int64(c.Memory)<<20, admission.SystemMemory()),
		FeedBytes: int64(c.Transitions) << 20 / schema.Groups, TriggerGuard: guard,
	}
	if err := c.Cluster.configure(ctx, &cfg, s.security); err != nil {
		return err
	}
	if s.node, err = node.Open(cfg); err != nil {
		return err
	}
	s.onStop(func() error {
		ctx, cancel := context.WithTimeout(context.Background(), stopWithin)
		defer cancel()
		return s.node.Close(ctx)
	})
	return nil
}

// openService makes the service that all doors ask.
func (c *serveCmd) openService(ctx context.Context, s *serving) error {
	cfg := api.Config{Logger: s.logger, RequireLogin: s.security.login}
	if c.Data != "" {
		cfg.AuditDir = filepath.Join(c.Data, auditFolder)
	}
	s.service = api.New(s.node, cfg)
	s.onStop(s.service.Close)
	return c.Security.ensureAdmin(ctx, s)
}

// announce says what whoever started the server waits for, however little is logged: in plain words at a terminal, else as a
// line like all others.
func announce(io streams, format string, args ...any) {
	if io.terminal {
		fmt.Fprintf(io.err, format+"\n", args...)
		return
	}
	newLogger(io, "info").Info(fmt.Sprintf(format, args...))
}

func where(dir string) string {
	if dir == "" {
		return "in memory only"
	}
	return "data in " + dir
}

// listenOn opens the socket of a door whose address is the value of a flag.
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
func fatal(logger *slog.Logger) func(error) {
	return func(err error) {
		logger.Error("the log cannot store any more; the process ends and must be started again", "err", err)
		os.Exit(replica.ExitFatal)
	}
}

func newLogger(io streams, level string) *slog.Logger {
	var l slog.Level
	if err := l.UnmarshalText([]byte(strings.ToUpper(level))); err != nil {
		l = slog.LevelInfo
	}
	opt := &slog.HandlerOptions{Level: l, ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
		if a.Value.Kind() == slog.KindDuration {
			a.Value = slog.StringValue(a.Value.Duration().String())
		}
		return a
	}}
	if io.terminal {
		return slog.New(slog.NewTextHandler(io.err, opt))
	}
	return slog.New(slog.NewJSONHandler(io.err, opt))
}
