package main

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/musterdb/muster/bench"
	"github.com/musterdb/muster/cluster/clustertest/served"
)

// setup says how servers are started. The zero value is a server that can grow into a cluster.
type setup struct {
	program string   // empty for the one that is measured
	alone   bool     // it has no port for peers, as `muster serve` by default
	secure  bool     // it has TLS and login, and the client is its administrator
	options []string // of every node
}

// uncached is the setup for measurements that repeat a query.
var uncached = setup{options: []string{"--cache", "0"}}

// muster is one server or a cluster on loopback, in a folder of its own, with a client of its first node.
type muster struct {
	setup
	*bench.Client
	dir   string
	nodes []*node
	trust *tls.Config // for the clients of all protocols; nil unless it is secure

	commandTime time.Duration // processor time of the commands that have ended
	batches     atomic.Uint64 // that writeEvents has sent
	written     atomic.Int64  // events that were acknowledged
	uncertain   int64         // events whose requests failed, and which may be stored
}

type node struct {
	*served.Process
	data        string // its folder
	peerAddress string
	args        []string
}

// start starts a single server without data.
func (s *session) start(ctx context.Context, how setup) (*muster, error) {
	dir, err := os.MkdirTemp(s.dir, "servers-")
	if err != nil {
		return nil, err
	}
	m := &muster{setup: how, Client: bench.NewClient(""), dir: dir}
	m.program = cmp.Or(m.program, s.program)
	_, err = execute(ctx, m.program, "admin", "certs", "--dir", m.certs(), "--host", "127.0.0.1")
	if err == nil && m.secure {
		err = m.requireLogin()
	}
	if err == nil {
		err = m.addNode(ctx)
	}
	if err != nil {
		m.close()
		return nil, err
	}
	m.URL = m.nodes[0].URL
	return m, nil
}

// startLoaded starts a single server, and loads a base into it.
func (s *session) startLoaded(ctx context.Context, files string, how setup) (*muster, error) {
	m, err := s.start(ctx, how)
	if err != nil {
		return nil, err
	}
	if err := m.load(ctx, files); err != nil {
		m.close()
		return nil, err
	}
	return m, nil
}

func (m *muster) certs() string { return filepath.Join(m.dir, "certs") }

// requireLogin gives the nodes TLS and an administrator's token, and the client what it needs for both.
func (m *muster) requireLogin() error {
	authority, err := os.ReadFile(filepath.Join(m.certs(), "ca.crt"))
	if err != nil {
		return err
	}
	m.trust = &tls.Config{RootCAs: x509.NewCertPool(), ServerName: "127.0.0.1"}
	m.trust.RootCAs.AppendCertsFromPEM(authority)
	m.Transport.TLSClientConfig = m.trust
	m.Token = "mst_" + rand.Text() + rand.Text()
	tokenFile := filepath.Join(m.dir, "token")
	m.options = slices.Concat(m.options, []string{"--certs", m.certs(), "--tls", "--login", "--admin-token-file", tokenFile})
	return os.WriteFile(tokenFile, []byte(m.Token), 0o600)
}

// close may be called again.
func (m *muster) close() {
	m.Close()
	for _, n := range m.nodes {
		n.Kill()
	}
	if err := os.RemoveAll(m.dir); err != nil {
		progress(err.Error())
	}
}

// addNode starts a node, and returns when the cluster has settled.
func (m *muster) addNode(ctx context.Context, options ...string) (err error) {
	n := &node{data: filepath.Join(m.dir, fmt.Sprint("node", len(m.nodes)))}
	n.args = slices.Concat([]string{"serve", "--data", n.data, "--http", "127.0.0.1:0"}, m.options, options)
	if !m.alone {
		free, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return err
		}
		n.peerAddress = free.Addr().String()
		free.Close()
		n.args = append(n.args, "--certs", m.certs(), "--peer", n.peerAddress)
	}
	if n.Process, err = served.Serve(exec.Command(m.program, n.args...)); err != nil {
		return err
	}
	m.nodes = append(m.nodes, n)
	if !m.alone {
		_, err = execute(ctx, m.program, "admin", "status", "--wait", "--url", n.URL)
	}
	return err
}

// growToThree makes a cluster of a single server.
func (m *muster) growToThree(ctx context.Context) error {
	if err := m.command(ctx, "admin", "init"); err != nil {
		return err
	}
	for range 2 {
		if err := m.addNode(ctx, "--join", m.nodes[0].peerAddress); err != nil {
			return err
		}
	}
	return nil
}

// restart stops a single server cleanly, and starts it again.
func (m *muster) restart(ctx context.Context) error {
	_, err := m.startAfter(ctx, syscall.SIGTERM)
	return err
}

// stop ends a single server by a signal, and keeps its data.
func (m *muster) stop(signal syscall.Signal) error {
	n := m.nodes[0]
	if err := n.Signal(signal); err != nil {
		return err
	}
	if err := n.Wait(); err != nil && signal != syscall.SIGKILL {
		return fmt.Errorf("stopping the server: %w\n%s", err, n.Log())
	}
	return nil
}

// startAfter ends a single server by a signal, and returns the cost of its next start, up to the first answer.
func (m *muster) startAfter(ctx context.Context, signal syscall.Signal) (cost, error) {
	if err := m.stop(signal); err != nil {
		return cost{}, err
	}
	n := m.nodes[0]
	began := time.Now()
	process, err := served.Serve(exec.Command(m.program, n.args...))
	if err != nil {
		return cost{}, err
	}
	n.Process, m.URL = process, process.URL
	if err := m.Run(ctx, "SELECT count(*) FROM contacts"); err != nil {
		return cost{}, err
	}
	processor, err := n.processorTime()
	return cost{time.Since(began), processor}, err
}

// load creates the base from generated files, as a user would.
func (m *muster) load(ctx context.Context, files string) error {
	progress("loading Muster")
	if err := m.Run(ctx, "CREATE BASE "+m.Base); err != nil {
		return err
	}
	return m.command(ctx, "query", "--base", m.Base, "-f", filepath.Join(files, loadScript))
}

// command runs the program as a client of the first node.
func (m *muster) command(ctx context.Context, args ...string) error {
	took, err := execute(ctx, m.program, append(args, "--url", m.URL)...)
	m.commandTime += took
	return err
}

// execute runs a program to its end, and returns its processor time.
func execute(ctx context.Context, program string, args ...string) (time.Duration, error) {
	cmd := exec.CommandContext(ctx, program, args...)
	if output, err := cmd.CombinedOutput(); err != nil {
		return 0, fmt.Errorf("%s: %w\n%s", cmd, err, output)
	}
	return cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime(), nil
}
