package livebench

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/musterdb/muster/bench"
	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/server"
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
	server *server.Server
	node   *node.Node
	http   *http.Client
	client *client.Client
	stalls *stallLog
	took   time.Duration // to start
}

func open(dir string, c *clock) (*subject, error) {
	begin, stalls := time.Now(), &stallLog{stalls: map[string]bench.Spread{}}
	socket, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	cfg := node.Config{Dir: dir, Logger: slog.New(stalls), Clock: func() int64 { return c.now().UnixMilli() }}
	srv, err := server.Start(server.Config{Node: cfg, HTTP: socket, NoFlight: true})
	if err != nil {
		return nil, err
	}
	srv.Open()
	s := &subject{server: srv, node: srv.Node(), http: &http.Client{Transport: &http.Transport{}}, stalls: stalls, took: time.Since(begin)}
	s.client, err = client.New(srv.URL())
	return s, err
}

// close stops the server. Without images the next start replays the log, as after kill -9.
func (s *subject) close(images bool) error {
	s.http.CloseIdleConnections()
	if images {
		return s.server.Stop(time.Minute, server.Unlimited)
	}
	return s.server.Stop(time.Minute, 0)
}

// post returns the answer to a request, and how long it took.
func (s *subject) post(ctx context.Context, path, contentType string, body []byte) ([]byte, time.Duration, error) {
	begin := time.Now()
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, s.server.URL()+path, bytes.NewReader(body))
	if err != nil {
		return nil, 0, err
	}
	req.Header.Set("Content-Type", contentType)
	resp, err := s.http.Do(req)
	if err != nil {
		return nil, 0, err
	}
	defer resp.Body.Close()
	answer, err := io.ReadAll(resp.Body)
	if err == nil && resp.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s: %s", path, resp.Status, answer)
	}
	return answer, time.Since(begin), err
}

// ask returns the answer to a statement as CSV.
func (s *subject) ask(ctx context.Context, format string, args ...any) ([]byte, time.Duration, error) {
	return s.post(ctx, "/v1/query?format=csv&base="+bench.Base, "text/plain", fmt.Appendf(nil, format, args...))
}

// send writes rows of CSV to contacts, or to events/ and a type.
func (s *subject) send(ctx context.Context, target string, rows []byte) (time.Duration, error) {
	_, took, err := s.post(ctx, "/v1/bases/"+bench.Base+"/"+target, "text/csv", rows)
	return took, err
}
