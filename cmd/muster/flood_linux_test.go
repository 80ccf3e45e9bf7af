package main

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/certs"
)

// flood is bad clients of one kind. Each connects, sends its bytes, waits for the server to close, and begins again.
type flood struct {
	name    string
	clients int
	secure  bool // the bytes follow a TLS handshake
	bytes   string
}

func floodsWith(token string) []flood {
	post := func(path, token string, announced int) string {
		return fmt.Sprintf("POST %s HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer %s\r\nContent-Type: text/csv\r\nContent-Length: %d\r\n\r\n", path, token, announced)
	}
	return []flood{
		{"silent connections", 2200, false, ""},
		{"stalled handshakes", 1000, false, "\x16\x03\x01\x3f\x00\x01"},
		{"wrong protocol", 50, false, "GET / HTTP/1.1\r\n\r\n"},
		{"wrong tokens", 50, true, post("/v1/query", token+"x", 0)},
		{"requests without login", 50, true, strings.Repeat("GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n", 1000)},
		{"stalled headers", 500, true, "GET / HTTP/1.1\r\nX: " + strings.Repeat("x", 60_000)},
		{"stalled statements", 500, true, post("/v1/query", token, 16<<20) + "COUNT"},
		{"stalled long statements", 50, true, post("/v1/query", token, 16<<20) + strings.Repeat(" ", 3<<20)},
		{"stalled rows", 500, true, post("/v1/bases/shop/contacts", token, 100_000) + "id\nc1\nc2\nc3\nc4\n"},
	}
}

// floodedServer is a server of the test's own, with a client that behaves.
type floodedServer struct {
	tlsProcess
	t      *testing.T
	trust  *tls.Config
	client *http.Client
	dials  atomic.Int64
}

// TestFloods holds that a client is served while others misbehave from another address of loopback. With MUSTER_FLOOD=5s it runs
// each flood at its full size for that long, and also holds the latency.
func TestFloods(t *testing.T) {
	if order := os.Getenv("MUSTER_FLOOD_CLIENTS"); order != "" {
		runFlood(t, order)
		return
	}
	each, err := time.ParseDuration(os.Getenv("MUSTER_FLOOD"))
	full, shrink := err == nil, 1
	if !full {
		each, shrink = 100*time.Millisecond, 25
	}
	limit := 4096 / shrink
	s := &floodedServer{tlsProcess: startTLSProcess(t, "--max-connections", fmt.Sprint(limit)), t: t}
	s.trust, _ = certs.ClientConfig(s.ca)
	s.client = &http.Client{Timeout: 30 * time.Second, Transport: &http.Transport{TLSClientConfig: s.trust}}
	rows := (&shopBase{t: t, dir: t.TempDir()}).file("in.csv", contactsCSV(1_000_000/shrink))
	muster(t, exitOK, "query", "--url", s.url, "--ca", s.ca, "--token", s.token, "-c", "CREATE BASE shop; USE shop; COPY contacts FROM '"+rows+"'")
	for i, f := range floodsWith(s.token) {
		quiet := s.p99(each / 2)
		stop := s.startFlood(i, f.clients/shrink)
		time.Sleep(each / 2)
		s.client.CloseIdleConnections() // a new connection must get in too
		flooded := s.p99(each)
		open, memory := s.metric("muster_http_connections"), s.metric("process_resident_memory_bytes")>>20
		made := stop()
		t.Logf("%-24s p99 %v, quiet %v: %.2f×; %d connections made, %d open; %d MiB", f.name, flooded, quiet, float64(flooded)/float64(quiet), made, open, memory)
		if open > limit || memory > 1024 || full && flooded > 2*quiet {
			t.Errorf("%s: beyond the bounds", f.name)
		}
	}
}

// startFlood runs bad clients in a process of their own, so that the client that measures does not queue behind their goroutines.
// stop returns how many connections they made.
func (s *floodedServer) startFlood(kind, clients int) (stop func() int) {
	self, _ := os.Executable()
	cmd := exec.Command(self, "-test.run=^TestFloods$")
	cmd.Env = append(os.Environ(), "GOMAXPROCS=1", fmt.Sprintf("MUSTER_FLOOD_CLIENTS=%d %d %q %q %q", kind, clients, s.url, s.ca, s.token))
	in, _ := cmd.StdinPipe()
	out, _ := cmd.StdoutPipe()
	if err := cmd.Start(); err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { in.Close() })
	fmt.Fscan(out, new(string))
	return func() (made int) {
		in.Close()
		fmt.Fscan(out, &made)
		if err := cmd.Wait(); err != nil || made == 0 {
			s.t.Errorf("the flood made %d connections: %v", made, err)
		}
		return made
	}
}

// runFlood is the process of startFlood. It ends with its standard input.
func runFlood(t *testing.T, order string) {
	s, kind, clients := &floodedServer{t: t}, 0, 0
	if _, err := fmt.Sscanf(order, "%d %d %q %q %q", &kind, &clients, &s.url, &s.ca, &s.token); err != nil {
		t.Fatal(err)
	}
	s.trust, _ = certs.ClientConfig(s.ca)
	s.trust.ServerName = "localhost"
	f := floodsWith(s.token)[kind]
	for range clients {
		go s.misbehave(t.Context(), f, net.IPv4(127, 0, 0, byte(2+kind)))
	}
	for end := time.Now().Add(20 * time.Second); s.dials.Load() == 0 && time.Now().Before(end); {
		time.Sleep(time.Millisecond)
	}
	fmt.Println("begun")
	io.Copy(io.Discard, os.Stdin)
	fmt.Println(s.dials.Load())
}

// misbehave connects ten times a second at most: the clients share their cores with the server.
func (s *floodedServer) misbehave(ctx context.Context, f flood, from net.IP) {
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: from}}
	for ; ctx.Err() == nil; time.Sleep(100 * time.Millisecond) {
		raw, err := dialer.DialContext(ctx, "tcp", strings.TrimPrefix(s.url, "https://"))
		if err != nil {
			continue
		}
		s.dials.Add(1)
		c, stop := raw, context.AfterFunc(ctx, func() { raw.Close() })
		if f.secure {
			c = tls.Client(raw, s.trust)
		}
		io.Copy(c, io.LimitReader(strings.NewReader(f.bytes), int64(len(f.bytes)))) // in pieces, without a copy of the whole
		io.Copy(io.Discard, c)
		stop()
		raw.Close()
	}
}

func (s *floodedServer) ask(method, path, body string) string {
	req, _ := http.NewRequest(method, s.url+path, strings.NewReader(body))
	req.Header.Set("Authorization", "Bearer "+s.token)
	resp, err := s.client.Do(req)
	if err != nil {
		s.t.Fatal(err)
	}
	defer resp.Body.Close()
	answer, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode != http.StatusOK {
		s.t.Fatalf("%s %v", answer, err)
	}
	return string(answer)
}

func (s *floodedServer) p99(during time.Duration) time.Duration {
	var took []time.Duration
	for end := time.Now().Add(during); len(took) == 0 || time.Now().Before(end); {
		begin := time.Now()
		s.ask(http.MethodPost, "/v1/query?base=shop", fmt.Sprint("COUNT n > ", len(took)))
		took = append(took, time.Since(begin))
	}
	slices.Sort(took)
	return took[len(took)*99/100].Round(time.Microsecond)
}

func (s *floodedServer) metric(name string) int {
	_, rest, _ := strings.Cut(s.ask(http.MethodGet, "/metrics", ""), "\n"+name+" ")
	var value float64
	if _, err := fmt.Sscan(rest, &value); err != nil {
		s.t.Fatal(name, err)
	}
	return int(value)
}
