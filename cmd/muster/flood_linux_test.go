package main

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/apache/arrow/go/v17/arrow/flight"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"

	"github.com/musterdb/muster/cluster/transport/certs"
)

// floodedServer is a server of the test's own, with a client that behaves.
type floodedServer struct {
	tlsProcess
	t      *testing.T
	trust  *tls.Config
	client *http.Client

	port, address string        // the flag of the port that is flooded, and where it is
	each          time.Duration // of measuring beside one flood
	shrink        int           // divides all sizes; 1 in a full run
}

// TestFloods holds that a client is served while others misbehave from another address of loopback, and that each port says what it
// speaks. With MUSTER_FLOOD=5s it runs each flood at its full size for that long, and also holds the latency.
func TestFloods(t *testing.T) {
	if testing.Short() {
		t.Skip("SKIPPED: -short: floods servers")
	}
	if order := os.Getenv("MUSTER_FLOOD_CLIENTS"); order != "" {
		runFlood(t, order)
		return
	}
	for _, port := range [][2]string{{"http", "HTTP over TLS"}, {"flight", "Arrow Flight SQL"}, {"peer", "the protocol between the nodes"}} {
		t.Run(port[0], func(t *testing.T) {
			s := startFloodedServer(t, port[0])
			for _, scheme := range []string{"http://", "https://"} {
				if url := scheme + s.address; url != s.url {
					mustSay(t, muster(t, exitFailed, "query", "-c", "SHOW BASES", "--url", url, "--ca", s.ca), "This port of Muster speaks "+port[1])
				}
			}
			for kind, f := range floodsOf(s.port, s.token) {
				t.Run(f.name, func(t *testing.T) {
					s.t = t
					s.measure(kind, f)
				})
			}
		})
	}
}

func startFloodedServer(t *testing.T, port string) *floodedServer {
	s := &floodedServer{t: t, port: port, each: 60 * time.Millisecond, shrink: 25}
	if each, err := time.ParseDuration(os.Getenv("MUSTER_FLOOD")); err == nil {
		s.each, s.shrink = each, 1
	}
	s.tlsProcess = startTLSProcess(t, "--max-connections", fmt.Sprint(s.maxConnections()), "--"+port, "127.0.0.1:0")
	s.trust, _ = certs.ClientConfig(s.ca)
	s.client = &http.Client{Timeout: 30 * time.Second, Transport: &http.Transport{TLSClientConfig: s.trust}}
	rows := (&shopBase{t: t, dir: t.TempDir()}).file("in.csv", contactsCSV(1_000_000/s.shrink))
	muster(t, exitOK, "query", "--url", s.url, "--ca", s.ca, "--token", s.token, "-c", "CREATE BASE shop; USE shop; COPY contacts FROM '"+rows+"'")
	named := s.url
	switch port {
	case "flight":
		_, named, _ = strings.Cut(s.said, "Flight SQL is at")
	case "peer":
		named = s.ask(http.MethodPost, "/v1/query", "SHOW NODES")
	}
	if s.address = regexp.MustCompile(`127\.0\.0\.1:\d+`).FindString(named); s.address == "" {
		t.Fatalf("no address of --%s in %q", port, named)
	}
	return s
}

func (s *floodedServer) maxConnections() int { return 4096 / s.shrink }

func (s *floodedServer) measure(kind int, f flood) {
	time.Sleep(s.each / 10) // the connections of the flood before are closing
	quiet := s.p99(s.each / 2)
	stop := s.startFlood(kind, f.clients/s.shrink)
	time.Sleep(s.each / 2)
	flooded := s.p99(s.each)
	open, files, memory := s.metric("muster_http_connections"), s.metric("process_open_fds"), s.metric("process_resident_memory_bytes")>>20
	made := stop()
	s.t.Logf("%-6s %-24s p99 %v, quiet %v: %.2f×; %d connections made, %d files open; %d MiB", s.port, f.name, flooded, quiet, float64(flooded)/float64(quiet), made, files, memory)
	if open > s.maxConnections() || memory > 1024 || s.shrink == 1 && (flooded > 2*quiet || files > s.maxConnections() || made < f.clients) {
		s.t.Error("beyond the bounds")
	}
}

// startFlood runs bad clients in a process of their own, so that the client that measures does not queue behind their goroutines.
// stop returns how many connections they made.
func (s *floodedServer) startFlood(kind, clients int) (stop func() int) {
	self, _ := os.Executable()
	args := []string{self, "-test.run=^TestFloods$"}
	if s.shrink == 1 { // real ones compute on other machines, so these get only the time that server and client leave
		args = append([]string{"chrt", "--idle", "0"}, args...)
	}
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Env = append(os.Environ(), "GOMAXPROCS=1", fmt.Sprintf("MUSTER_FLOOD_CLIENTS=%q %d %d %q %q %q", s.port, kind, clients, s.address, s.ca, s.token))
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

// connect returns a way to ask over a new connection: by Flight on its port, else by HTTP.
func (s *floodedServer) connect() (ask func(statement string)) {
	if s.port != "flight" {
		s.client.CloseIdleConnections()
		return func(statement string) { s.ask(http.MethodPost, "/v1/query?base=shop", statement) }
	}
	c := overFlight(s.t, "https://"+s.address, credentials.NewTLS(s.trust))
	ctx := metadata.AppendToOutgoingContext(s.t.Context(), "authorization", "Bearer "+s.token, "base", "shop")
	return func(statement string) {
		answer, err := c.Client.DoGet(ctx, &flight.Ticket{Ticket: []byte(statement)})
		for err == nil {
			_, err = answer.Recv()
		}
		if !errors.Is(err, io.EOF) {
			s.t.Fatal(err)
		}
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
	ask := s.connect()
	for end := time.Now().Add(during); len(took) == 0 || time.Now().Before(end); {
		begin := time.Now()
		ask(fmt.Sprint("COUNT n > ", len(took)))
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
