package main

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/musterdb/muster/bench"
	"github.com/musterdb/muster/cluster/clustertest/served"
)

// muster is one server or a cluster on loopback, in a folder of its own. All requests go to the first node.
type muster struct {
	program string
	options []string // of every node
	dir     string
	base    string // which the requests name
	client  *http.Client
	nodes   []*node

	commandTime time.Duration // processor time of the commands that have ended
	batches     atomic.Uint64 // that writeEvents has sent
	written     atomic.Int64  // events that were acknowledged
	uncertain   int64         // events whose requests failed, and which may be stored
}

type node struct {
	*served.Process
	peerAddress string
	args        []string
}

// startMuster starts a single server without data.
func (s *session) startMuster(ctx context.Context, options ...string) (*muster, error) {
	dir, err := os.MkdirTemp(s.dir, "servers-")
	if err != nil {
		return nil, err
	}
	client := &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: overloadClients, DisableCompression: true}}
	m := &muster{program: s.program, options: options, dir: dir, base: bench.Base, client: client}
	_, err = execute(ctx, s.program, "admin", "certs", "--dir", filepath.Join(dir, "certs"))
	if err == nil {
		err = m.addNode(ctx)
	}
	if err != nil {
		m.close()
		return nil, err
	}
	return m, nil
}

// startLoaded starts a single server, and loads the base into it.
func (s *session) startLoaded(ctx context.Context, files string, options ...string) (*muster, error) {
	m, err := s.startMuster(ctx, options...)
	if err != nil {
		return nil, err
	}
	if err := m.load(ctx, files); err != nil {
		m.close()
		return nil, err
	}
	return m, nil
}

// close may be called again.
func (m *muster) close() {
	for _, n := range m.nodes {
		n.Kill()
	}
	if err := os.RemoveAll(m.dir); err != nil {
		progress(err.Error())
	}
}

// addNode starts a node, and returns when the cluster has settled.
func (m *muster) addNode(ctx context.Context, options ...string) error {
	free, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	n := &node{peerAddress: free.Addr().String()}
	free.Close()
	data := filepath.Join(m.dir, fmt.Sprint("node", len(m.nodes)))
	n.args = []string{"serve", "--data", data, "--certs", filepath.Join(m.dir, "certs"), "--http", "127.0.0.1:0", "--peer", n.peerAddress}
	n.args = append(n.args, m.options...)
	n.args = append(n.args, options...)
	if n.Process, err = served.Serve(exec.Command(m.program, n.args...)); err != nil {
		return err
	}
	m.nodes = append(m.nodes, n)
	_, err = execute(ctx, m.program, "admin", "status", "--wait", "--url", n.URL)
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

// startAfter ends a single server by a signal, and returns the cost of its next start, up to the first answer.
func (m *muster) startAfter(ctx context.Context, signal syscall.Signal) (cost, error) {
	n := m.nodes[0]
	if err := n.Signal(signal); err != nil {
		return cost{}, err
	}
	if err := n.Wait(); err != nil && signal != syscall.SIGKILL {
		return cost{}, fmt.Errorf("stopping the server: %w\n%s", err, n.Log())
	}
	began := time.Now()
	process, err := served.Serve(exec.Command(m.program, n.args...))
	if err != nil {
		return cost{}, err
	}
	n.Process = process
	if err := m.run(ctx, "SELECT count(*) FROM contacts"); err != nil {
		return cost{}, err
	}
	processor, err := n.processorTime()
	return cost{time.Since(began), processor}, err
}

// load creates the base from generated files, as a user would.
func (m *muster) load(ctx context.Context, files string) error {
	progress("loading Muster")
	if err := m.run(ctx, "CREATE BASE "+m.base); err != nil {
		return err
	}
	return m.command(ctx, "query", "--base", m.base, "-f", filepath.Join(files, loadScript))
}

// command runs the program as a client of the first node.
func (m *muster) command(ctx context.Context, args ...string) error {
	took, err := execute(ctx, m.program, append(args, "--url", m.nodes[0].URL)...)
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
