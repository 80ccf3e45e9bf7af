package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"strings"
	"syscall"
	"time"

	"github.com/alecthomas/kong"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/httpd"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/storage/schema"
)

// serveCmd runs the server until it is told to stop.
type serveCmd struct {
	Data        string          `help:"Data folder, made if it does not exist." placeholder:"DIR" env:"MUSTER_DATA"`
	Ephemeral   bool            `help:"Keep everything in memory; nothing is left at the end."`
	HTTP        string          `help:"Address of the HTTP door; loopback only in this version." default:"127.0.0.1:7070" placeholder:"HOST:PORT" env:"MUSTER_HTTP"`
	Leaves      int             `help:"Memory in MiB, at most, for the answers to conditions that are asked again and again; 0 keeps none, ${default} is usual." default:"${leaves}" placeholder:"MIB" env:"MUSTER_LEAVES"`
	Transitions uint32          `help:"MiB of transitions of live segments that a base keeps, for watches to resume from; 0 is 1024, or 128 with --ephemeral." placeholder:"MIB" env:"MUSTER_TRANSITIONS"`
	Stall       time.Duration   `help:"How long a client may send next to nothing of a body, or read nothing of a WATCH, before the server gives it up." default:"1m" placeholder:"TIME" env:"MUSTER_STALL"`
	Recover     bool            `help:"Start with what is there where a part of the data folder is missing or older than the rest; the log says what is gone. For one start after damage."`
	Slow        time.Duration   `help:"Log statements that take as long; 0 logs none." default:"1s" placeholder:"TIME" env:"MUSTER_SLOW"`
	Log         string          `help:"How much is logged: ${enum}." enum:"debug,info,warn,error" default:"info" env:"MUSTER_LOG"`
	Config      kong.ConfigFlag `help:"File with options, one a line: http = 127.0.0.1:7070. The command line and the environment count before it." placeholder:"FILE"`

	Triggers triggerFlags `embed:""`
}

// usualLeaves is the memory in MiB that answers which are kept may take unless somebody says otherwise: those of 150
// conditions about ten million contacts.
const usualLeaves = 256

// Help is the example that --help shows.
func (serveCmd) Help() string {
	return "Example:\n  muster serve --data ./data --http 127.0.0.1:7070\n\nSIGINT and SIGTERM stop it: statements end, images are written, the next start is short."
}

// stopWithin is how long a stop may take before it goes on without images.
const stopWithin = 60 * time.Second

// Run opens the node and the door, waits for the end, and closes them in reverse.
func (c *serveCmd) Run(ctx context.Context, io streams) error {
	if c.Data == "" && !c.Ephemeral {
		return usagef("say where the data lives: --data DIR, or --ephemeral to keep it in memory only")
	}
	if c.Ephemeral {
		if c.Data != os.Getenv("MUSTER_DATA") {
			return usagef("--data and --ephemeral can't be used together")
		}
		c.Data = ""
	}
	guard, err := c.Triggers.guard()
	if err != nil {
		return err
	}
	node.TuneCollector()
	logger := newLogger(io, c.Log)
	listener, err := listen(c.HTTP)
	if err != nil {
		return err
	}
	defer listener.Close()
	gate := httpd.NewGate(httpd.Config{Version: version})
	server := httpServer(gate, logger)
	failed := make(chan error, 1)
	go func() { failed <- server.Serve(listener) }()
	begin := time.Now()
	n, err := node.Open(node.Config{
		Dir: c.Data, Logger: logger, Fatal: fatal(logger), Leaves: int64(c.Leaves) << 20, Recover: c.Recover,
		FeedBytes: int64(c.Transitions) << 20 / schema.Groups, TriggerGuard: guard,
	})
	if err != nil {
		return errors.Join(err, server.Close())
	}
	svc := api.New(n, api.Config{Logger: logger})
	server.RegisterOnShutdown(svc.EndWatches)
	gate.Open(httpd.New(svc, c.door(logger)))
	announce(io, "Muster %s serves http://%s (%s, ready after %s)", version, listener.Addr(), where(c.Data), time.Since(begin).Round(time.Millisecond))
	err = untilDone(ctx, server, failed)
	announce(io, "stopping: finishing statements, writing images")
	stopCtx, cancel := context.WithTimeout(context.Background(), stopWithin)
	defer cancel()
	return errors.Join(err, n.Close(stopCtx))
}

// door describes the HTTP door.
func (c *serveCmd) door(logger *slog.Logger) httpd.Config {
	cfg := httpd.Config{Version: version, Stall: c.Stall, Logger: logger, Slow: c.Slow}
	if c.Slow == 0 {
		cfg.Slow = -1
	}
	return cfg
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

// httpServer returns a server that a stranger cannot hold up with headers that never end.
func httpServer(handler http.Handler, logger *slog.Logger) *http.Server {
	return &http.Server{
		Handler: handler, ReadHeaderTimeout: 5 * time.Second,
		IdleTimeout: time.Minute, MaxHeaderBytes: 64 << 10, ErrorLog: slog.NewLogLogger(logger.Handler(), slog.LevelWarn),
	}
}

func where(dir string) string {
	if dir == "" {
		return "in memory only"
	}
	return "data in " + dir
}

// untilDone waits until ctx ends, or serving fails, then lets requests that run finish.
func untilDone(ctx context.Context, server *http.Server, failed <-chan error) error {
	select {
	case err := <-failed:
		return err
	case <-ctx.Done():
	}
	drain, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	if err := server.Shutdown(drain); err != nil {
		return server.Close()
	}
	return nil
}

// listen opens the door's socket. Other machines cannot reach it: there is no TLS and no login yet.
func listen(addr string) (net.Listener, error) {
	local, err := httpd.Loopback(addr)
	if err != nil {
		return nil, usagef("%v", err)
	}
	if !local {
		return nil, usagef("%s can be reached from other machines, and this version has no TLS and no login; listen on 127.0.0.1", addr)
	}
	l, err := net.Listen("tcp", addr)
	if errors.Is(err, syscall.EADDRINUSE) {
		return nil, fmt.Errorf("the address %s is in use by another process; stop it, or choose another with --http, for example --http 127.0.0.1:7071", addr)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot listen on %s: %w", addr, err)
	}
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
