package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/musterdb/muster/bench/shop"
	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/clustertest/served"
	"github.com/musterdb/muster/cluster/httpd"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cmd/internal/render"
	"github.com/musterdb/muster/cmd/internal/synthetic"
)

// testServer serves an ephemeral node in this process and returns its URL.
func testServer(t *testing.T) string {
	t.Helper()
	return filledServer(t, func(*api.Service) error { return nil })
}

// demoServer is a server with a small shop, as muster demo has it.
func demoServer(t *testing.T) string {
	t.Helper()
	return filledServer(t, func(svc *api.Service) error {
		cfg := shop.Config{Seed: 1, Contacts: 2000, Clock: time.Now().UTC()}
		if err := synthetic.LoadShop(t.Context(), svc, demoBase, cfg, render.NewProgress(io.Discard, false)); err != nil {
			return err
		}
		return synthetic.AddCampaigns(t.Context(), svc, demoBase)
	})
}

func filledServer(t *testing.T, fill func(*api.Service) error) string {
	t.Helper()
	return configuredServer(t, node.Config{}, fill)
}

func configuredServer(t *testing.T, cfg node.Config, fill func(*api.Service) error) string {
	t.Helper()
	n := fixture.OpenNode(t, cfg)
	svc := api.New(n, api.Config{})
	if err := fill(svc); err != nil {
		t.Fatal(err)
	}
	srv := httptest.NewServer(httpd.New(svc, httpd.Config{Version: "test"}))
	t.Cleanup(func() {
		srv.Close()
		if err := n.Close(context.Background()); err != nil {
			t.Error(err)
		}
	})
	return srv.URL
}

// binaryDir is the folder that binary has made, if it was called.
var binaryDir string

// startEnv is the environment before any test has changed it. Under another home, go would miss its settings and its cache,
// and compile everything anew.
var startEnv = os.Environ()

func TestMain(m *testing.M) {
	// An httptest.Server that closes breaks connections of the default transport, also those of the tests beside it.
	http.DefaultClient.Transport = &http.Transport{}
	m.Run()
	os.RemoveAll(binaryDir)
}

// binary builds the command once for all tests that need a process of its own.
var binary = sync.OnceValues(func() (string, error) {
	dir, err := os.MkdirTemp("", "muster-test-*")
	if err != nil {
		return "", err
	}
	binaryDir = dir
	path := filepath.Join(dir, "muster")
	build := exec.Command("go", "build", "-ldflags=-s -w", "-o", path, ".")
	build.Env = startEnv
	out, err := build.CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("%w: %s", err, out)
	}
	return path, nil
})

// serveCommand returns muster serve on a free port.
func serveCommand(t testing.TB, args ...string) *exec.Cmd {
	t.Helper()
	path, err := binary()
	if err != nil {
		t.Fatal(err)
	}
	return exec.Command(path, append([]string{"serve", "--http", "127.0.0.1:0"}, args...)...)
}

// serveWith starts a server in a process of its own, and waits until it serves.
func serveWith(t testing.TB, args ...string) *served.Process {
	t.Helper()
	p, err := served.Serve(serveCommand(t, args...))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.Kill)
	return p
}

// startProcess is serveWith over a data folder.
func startProcess(t testing.TB, dir string) *served.Process {
	t.Helper()
	return serveWith(t, "--data", dir, "--log", "warn")
}
