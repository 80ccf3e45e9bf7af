package livebench

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"sync"
	"time"

	"github.com/musterdb/muster/bench"
	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/cluster/httpd"
	"github.com/musterdb/muster/cluster/node"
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

func (c *clock) start() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.since = time.Now()
}

// server is a node in this process with its HTTP door on loopback.
type server struct {
	node   *node.Node
	door   *httptest.Server
	client *client.Client
	stalls *stallLog
	took   time.Duration // to start
}

func open(dir string, c *clock) (*server, error) {
	begin, stalls := time.Now(), &stallLog{stalls: map[string]bench.Spread{}}
	n, err := node.Open(node.Config{Dir: dir, Logger: slog.New(stalls), Clock: func() int64 { return c.now().UnixMilli() }})
	if err != nil {
		return nil, err
	}
	s := &server{node: n, stalls: stalls, took: time.Since(begin), door: httptest.NewServer(httpd.New(api.New(n, api.Config{}), httpd.Config{}))}
	s.client, err = client.New(s.door.URL)
	return s, err
}

// close stops the server. Without images the next start replays the log, as after kill -9.
func (s *server) close(images bool) error {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	if !images {
		cancel()
	}
	s.door.Close()
	return s.node.Close(ctx)
}

// post returns the answer to a request, and how long it took.
func (s *server) post(ctx context.Context, path, contentType string, body []byte) ([]byte, time.Duration, error) {
	begin := time.Now()
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, s.door.URL+path, bytes.NewReader(body))
	if err != nil {
		return nil, 0, err
	}
	req.Header.Set("Content-Type", contentType)
	resp, err := s.door.Client().Do(req)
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
func (s *server) ask(ctx context.Context, format string, args ...any) ([]byte, time.Duration, error) {
	return s.post(ctx, "/v1/query?format=csv&base="+bench.Base, "text/plain", fmt.Appendf(nil, format, args...))
}

// send writes rows of CSV to contacts, or to events/ and a type.
func (s *server) send(ctx context.Context, target string, rows []byte) (time.Duration, error) {
	_, took, err := s.post(ctx, "/v1/bases/"+bench.Base+"/"+target, "text/csv", rows)
	return took, err
}
