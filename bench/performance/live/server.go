package live

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/musterdb/muster/bench"
	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/cluster/intake/load"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/server"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/parse"
)

// clock goes on from where the benchmark's base ends. It stands still while members are counted.
type clock struct {
	mu    sync.Mutex
	at    time.Time
	since time.Time // zero while it stands
}

func (c *clock) now() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.since.IsZero() {
		return c.at
	}
	return c.at.Add(time.Since(c.since))
}

func (c *clock) stop() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.at, c.since = c.at.Add(time.Since(c.since)), time.Time{}
}

// set has the clock stand at an instant.
func (c *clock) set(at time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.at, c.since = at, time.Time{}
}

func (c *clock) start() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.since = time.Now()
}

// subject is the server that is measured: it runs in this process and listens on loopback.
type subject struct {
	*bench.Client
	server  *server.Server
	node    *node.Node
	library *client.Client // for WATCH and COPY
	took    time.Duration  // to start
}

func open(dir string, c *clock) (*subject, error) {
	node.TuneCollector()
	begin := time.Now()
	socket, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	cfg := node.Config{Dir: dir, Logger: slog.New(slog.DiscardHandler), Clock: func() int64 { return c.now().UnixMilli() }}
	srv, err := server.Start(server.Config{Node: cfg, HTTP: socket, NoFlight: true})
	if err != nil {
		return nil, err
	}
	srv.Open()
	s := &subject{Client: bench.NewClient(srv.URL()), server: srv, node: srv.Node(), took: time.Since(begin)}
	s.library, err = client.New(srv.URL())
	return s, err
}

// close stops the server. Without images the next start replays the log, as after kill -9.
func (s *subject) close(images bool) error {
	s.Close()
	if images {
		return s.server.Stop(time.Minute, server.Unlimited)
	}
	return s.server.Stop(time.Minute, 0)
}

// copyFrom loads a file as the shell does.
func (s *subject) copyFrom(ctx context.Context, target, file string) error {
	text := fmt.Sprintf("COPY %s FROM '%s'", target, strings.ReplaceAll(file, "'", "''"))
	stmt, err := parse.Statement(text)
	if err != nil {
		return err
	}
	_, err = load.Copy(ctx, load.Config{Client: s.library, Base: s.Base, Text: text, Stmt: stmt.(*ast.CopyFrom), Progress: noProgress{}})
	return err
}

type noProgress struct{}

func (noProgress) Update(_, _, _ int64) {}
func (noProgress) Done()                {}
