package server

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/node"
)

const adminToken = "mst_0123456789abcdef0123456789abcdef"

func loopback(t *testing.T) net.Listener {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	return l
}

// waitingServer is one that was started with Join.
type waitingServer struct {
	url     string
	cluster chan string // its id, once the server is open
}

func startWaiting(t *testing.T, peer net.Listener, join []string, wait time.Duration) waitingServer {
	cfg := Config{HTTP: loopback(t), AnswerEarly: true, NoFlight: true, AdminToken: adminToken, Service: api.Config{RequireLogin: true}}
	cfg.Node.Cluster = &node.ClusterConfig{
		Listener: peer, Join: join, GiveUp: t.Context().Done(), LeaderWait: wait,
		Dial: func(ctx context.Context, address string) (net.Conn, error) {
			if address == "away" {
				return nil, net.ErrClosed
			}
			return new(net.Dialer).DialContext(ctx, "tcp", address)
		},
	}
	w := waitingServer{"http://" + cfg.HTTP.Addr().String(), make(chan string, 1)}
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() {
		defer close(w.cluster)
		s, err := Start(cfg)
		if err != nil {
			t.Log("the server has not started:", err)
			return
		}
		s.Open()
		w.cluster <- s.Node().Status().Cluster
		<-t.Context().Done()
		_ = s.Stop(0, 0)
	})
	for !strings.Contains(w.ask(t, "GET", "/readyz", "", ""), "waits to join") {
		time.Sleep(time.Millisecond)
	}
	return w
}

// ask returns the status and the body.
func (w waitingServer) ask(t *testing.T, method, path, token, body string) string {
	req, _ := http.NewRequestWithContext(t.Context(), method, w.url+path, strings.NewReader(body))
	req.Header.Set("Authorization", "Bearer "+token)
	req.Header.Set("Content-Type", "application/json")
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return err.Error()
	}
	defer resp.Body.Close()
	text, _ := io.ReadAll(resp.Body)
	return fmt.Sprint(resp.StatusCode, " ", string(text))
}

// TestOneCommandLineMakesOneCluster: three nodes that wait for each other are told to begin at the same time.
func TestOneCommandLineMakesOneCluster(t *testing.T) {
	if testing.Short() {
		t.Skip("it waits for elections")
	}
	peers, join := []net.Listener{loopback(t), loopback(t), loopback(t)}, []string{}
	for _, l := range peers {
		join = append(join, l.Addr().String())
	}
	var servers []waitingServer
	for _, l := range peers {
		servers = append(servers, startWaiting(t, l, join, time.Minute))
	}
	answers := make([]string, len(servers))
	var asked sync.WaitGroup
	for i, s := range servers {
		asked.Go(func() { answers[i] = s.ask(t, "POST", "/v1/cluster", adminToken, `{"op":"init"}`) })
	}
	if asked.Wait(); strings.Count(strings.Join(answers, ""), "is the first node") != 1 {
		t.Fatalf("the answers are %q", answers)
	}
	if a, b, c := <-servers[0].cluster, <-servers[1].cluster, <-servers[2].cluster; a == "" || a != b || a != c {
		t.Errorf("the clusters are %q, %q and %q", a, b, c)
	}
}

func TestInitAsksBeforeItGuesses(t *testing.T) {
	if testing.Short() {
		t.Skip("it waits for a node that does not answer")
	}
	t.Parallel()
	s := startWaiting(t, loopback(t), []string{"away"}, 5*time.Second) // the start needs as long for its own groups
	for _, c := range []struct{ method, path, token, body, want string }{
		{"GET", "/readyz", "", "", "its log says why"},
		{"GET", "/readyz", adminToken, "", "muster admin init"},
		{"POST", "/v1/cluster", "mst_wrong", `{"op":"init","force":true}`, "401 "},
		{"POST", "/v1/cluster", adminToken, `{"op":"drain"}`, "RECOVERING"},
		{"POST", "/v1/cluster", adminToken, `{"op":"init","force":true,"voters":4}`, "3 or 5 voters"},
		{"POST", "/v1/cluster", adminToken, `{"op":"init"}`, "away of --join does not say"},
		{"POST", "/v1/cluster", adminToken, `{"op":"init","force":true}`, "200 "},
	} {
		if got := s.ask(t, c.method, c.path, c.token, c.body); !strings.Contains(got, c.want) {
			t.Fatalf("%+v: %s", c, got)
		}
	}
	if <-s.cluster == "" {
		t.Error("the node is alone")
	}
}
