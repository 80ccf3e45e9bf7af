package server

import (
	"errors"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/node"
)

func socket(t *testing.T) net.Listener {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	return l
}

func wantClosed(t *testing.T, sockets ...net.Listener) {
	t.Helper()
	for _, l := range sockets {
		if err := l.Close(); !errors.Is(err, net.ErrClosed) {
			t.Errorf("%s was left open", l.Addr())
		}
	}
}

func TestStepsOfAServer(t *testing.T) {
	cfg := Config{HTTP: socket(t), Flight: socket(t), AnswerEarly: true}
	s, err := Start(cfg)
	if err != nil {
		t.Fatal(err)
	}
	client := http.Client{Timeout: time.Minute}
	want := func(step, path string, status int) {
		t.Helper()
		if resp, err := client.Get(s.URL() + path); err != nil || resp.Body.Close() != nil || resp.StatusCode != status {
			t.Errorf("%s after %s: %v, %v; want %d", path, step, resp, err, status)
		}
	}
	want("Start", "/v1/cluster", http.StatusServiceUnavailable)
	s.Open()
	want("Open", "/readyz", http.StatusOK)
	s.Drain()
	want("Drain", "/readyz", http.StatusServiceUnavailable)
	want("Drain", "/v1/cluster", http.StatusOK)
	if err := s.Stop(0, 0); err != nil {
		t.Error(err)
	}
	wantClosed(t, cfg.HTTP, cfg.Flight)
	if s.Node().Ready() == nil {
		t.Error("the node still runs")
	}
}

func TestFailedStartClosesItsSockets(t *testing.T) {
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, early := range []bool{false, true} {
		cfg := Config{Node: node.Config{Dir: file}, HTTP: socket(t), Flight: socket(t), AnswerEarly: early}
		if _, err := Start(cfg); err == nil {
			t.Fatal("a file was taken for a data folder")
		}
		wantClosed(t, cfg.HTTP, cfg.Flight)
	}
}
