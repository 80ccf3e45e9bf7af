// Package clustertest runs the nodes of a cluster in the process of a test, connected over loopback, or in memory under
// fixture.InVirtualTime.
package clustertest

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/marketing/consent"
	"github.com/musterdb/muster/cluster/node"
)

// Options describe a cluster.
type Options struct {
	Nodes  int
	Voters int // default 3
	// OnDisk gives the nodes data folders. Without them a node that was stopped cannot be started again.
	OnDisk bool
	// Alone leaves the only node a single server, which has joined no cluster.
	Alone bool
	// Receiver, if not nil, is where triggers may post.
	Receiver *fixture.Receiver
	// Configure may change the configuration of node i before each of its starts.
	Configure func(i int, cfg *node.Config)
}

// Cluster is nodes that are numbered from 0. MUSTER_TEST_LOG=1 shows their logs.
type Cluster struct {
	t   testing.TB
	opt Options
	dir string

	mu      sync.Mutex
	members []*member
	cuts    map[[2]int]*atomic.Bool // by who dials and who is dialled

	received atomic.Int64 // see Traffic
}

type member struct {
	node     *node.Node // nil while it is stopped
	service  *api.Service
	socket   string
	isolated bool
	conns    []net.Conn // from it and to it

	stopJudging func() // see NewService
}

// Name returns the name of node i: n1 for 0. It is also its peer address.
func Name(i int) string { return fmt.Sprint("n", i+1) }

// Start returns a cluster that is settled. It is stopped when the test ends.
func Start(t testing.TB, opt Options) *Cluster {
	t.Helper()
	c := &Cluster{t: t, opt: opt, dir: t.TempDir()}
	t.Cleanup(c.KillAll)
	c.Add()
	if opt.Alone {
		return c
	}
	c.Operate(node.Operation{Op: "init", Voters: opt.Voters})
	for range opt.Nodes - 1 {
		c.Add()
	}
	c.Settle()
	return c
}

func (c *Cluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *Cluster) member(i int) member {
	c.mu.Lock()
	defer c.mu.Unlock()
	return *c.members[i]
}

func (c *Cluster) change(i int, edit func(*member)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	edit(c.members[i])
}

// Node returns node i, nil while it is stopped.
func (c *Cluster) Node(i int) *node.Node { return c.member(i).node }

// Service returns the service of node i's last start.
func (c *Cluster) Service(i int) *api.Service { return c.member(i).service }

// Dir returns the data folder of node i.
func (c *Cluster) Dir(i int) string { return filepath.Join(c.dir, Name(i)) }

// Running returns the nodes that are neither stopped nor isolated.
func (c *Cluster) Running() (all []int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i, m := range c.members {
		if m.node != nil && !m.isolated {
			all = append(all, i)
		}
	}
	return all
}

// Add has a new node join, and returns its number.
func (c *Cluster) Add() int {
	c.t.Helper()
	c.mu.Lock()
	i := len(c.members)
	c.members = append(c.members, &member{})
	c.mu.Unlock()
	c.Restart(i)
	return i
}

// Restart starts a node that is stopped.
func (c *Cluster) Restart(i int) {
	c.t.Helper()
	if err := c.TryRestart(i); err != nil {
		c.t.Fatalf("start %s: %v", Name(i), err)
	}
}

// TryRestart is Restart for a start that may be refused.
func (c *Cluster) TryRestart(i int) error {
	l, err := fixture.NetworkOf(c.t).Listen()
	if err != nil {
		return err
	}
	c.change(i, func(m *member) { m.socket, m.isolated = l.Addr().String(), false })
	ctx, cancel := context.WithTimeout(context.Background(), fixture.Patience)
	defer cancel()
	cfg := node.Config{Leaves: 16 << 20, Cluster: &node.ClusterConfig{
		Listener: l, Name: Name(i), Address: Name(i), GiveUp: ctx.Done(), LeaderWait: fixture.Patience / 3,
		Dial: func(ctx context.Context, address string) (net.Conn, error) { return c.dial(ctx, i, address) },
		// The bases of tests are small, so no plain scan would otherwise reach another node.
		LeaderReads: i == 0,
	}}
	for _, other := range c.Running() {
		cfg.Cluster.Join = append(cfg.Cluster.Join, Name(other))
	}
	if c.opt.Alone {
		cfg.Cluster = nil
		l.Close()
	}
	if c.opt.Receiver != nil {
		cfg.TriggerGuard = c.opt.Receiver.Guard
	}
	if c.opt.OnDisk {
		cfg = fixture.WithSmallFiles(cfg)
		cfg.Dir = c.Dir(i)
	}
	if os.Getenv("MUSTER_TEST_LOG") != "" {
		cfg.Logger = slog.New(slog.NewTextHandler(os.Stderr, nil)).With("on", Name(i))
	}
	cfg.RestoreObserver = consent.NewObserver
	if c.opt.Configure != nil {
		c.opt.Configure(i, &cfg)
	}
	n, err := node.Open(cfg)
	if err != nil {
		return err
	}
	service, stopJudging := NewService(c.t, n, cfg.Logger)
	c.change(i, func(m *member) { m.node, m.service, m.stopJudging = n, service, stopJudging })
	return nil
}

func (c *Cluster) dial(ctx context.Context, from int, address string) (net.Conn, error) {
	to := numberOf(address)
	if to < 0 || c.member(to).socket == "" {
		return nil, syscall.ECONNREFUSED
	}
	conn, err := fixture.NetworkOf(c.t).DialContext(ctx, "tcp", c.member(to).socket)
	if err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	a, b := c.members[from], c.members[to]
	if a.isolated || b.isolated {
		return nil, errors.Join(syscall.ENETUNREACH, conn.Close())
	}
	a.conns, b.conns = append(a.conns, conn), append(b.conns, conn)
	return cuttable{conn, c.cutOf(from, to), &c.received}, nil
}

// numberOf returns -1 for what is no Name.
func numberOf(name string) int {
	n, _ := strconv.Atoi(strings.TrimPrefix(name, "n"))
	return n - 1
}

// Isolate cuts a node off from all others, until Heal.
func (c *Cluster) Isolate(i int) {
	c.change(i, func(m *member) {
		for _, conn := range m.conns {
			_ = conn.Close() // most are closed already
		}
		m.isolated, m.conns = true, nil
	})
}

// Heal connects an isolated node again.
func (c *Cluster) Heal(i int) { c.change(i, func(m *member) { m.isolated = false }) }

// Stop stops a node in order: it hands its groups over.
func (c *Cluster) Stop(i int) { c.stop(context.Background(), i) }

// Kill stops a node without a word to the others, and without images.
func (c *Cluster) Kill(i int) {
	c.Isolate(i)
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	c.stop(ctx, i)
}

// Crash is Kill as kill -9 does it: the folders keep nothing that the nodes write while they stop. disconnect is called at the
// moment of the crash, to cut them off from their clients.
//
// It needs virtual time, in which all goroutines can be brought to rest. Only one goroutine may call it at a time.
func (c *Cluster) Crash(nodes []int, disconnect func()) {
	c.t.Helper()
	atCrash := func(i int) string { return c.Dir(i) + ".crashed" }
	synctest.Wait()
	for _, i := range nodes {
		c.must(os.CopyFS(atCrash(i), os.DirFS(c.Dir(i))))
	}
	for _, i := range nodes {
		c.Isolate(i)
	}
	disconnect()
	for _, i := range nodes {
		c.Kill(i)
		c.must(os.RemoveAll(c.Dir(i)))
		c.must(os.Rename(atCrash(i), c.Dir(i)))
	}
}

// KillAll kills all nodes at once.
func (c *Cluster) KillAll() {
	var wg sync.WaitGroup
	for i := range c.members {
		wg.Go(func() { c.Kill(i) })
	}
	wg.Wait()
}

func (c *Cluster) stop(ctx context.Context, i int) {
	m := c.member(i)
	if m.node == nil {
		return
	}
	c.change(i, func(m *member) { m.node = nil })
	m.stopJudging()
	m.service.EndWatches()
	if err := m.node.Close(ctx); err != nil {
		c.t.Errorf("stop %s: %v", Name(i), err)
	}
	c.change(i, func(m *member) { m.socket = "" })
}

// Await returns once a condition holds for the status of a node that is ready.
func (c *Cluster) Await(what string, holds func(node.Status) bool) (st node.Status) {
	c.t.Helper()
	held := fixture.Eventually(func() bool {
		st = c.ready().FreshStatus(context.Background())
		return holds(st)
	})
	if !held {
		c.t.Fatalf("waited %s until %s: %+v", fixture.Patience, what, st)
	}
	return st
}

// ready returns a running node, if possible one that is ready.
func (c *Cluster) ready() (n *node.Node) {
	for _, i := range c.Running() {
		if n = c.Node(i); n != nil && n.Ready() == nil {
			break
		}
	}
	return n
}

// Settle returns once exactly the running nodes are up and nothing is left to move.
func (c *Cluster) Settle() node.Status {
	c.t.Helper()
	return c.Await("the cluster is settled", func(st node.Status) bool {
		return st.Placed && len(st.CutLinks) == 0 && !slices.ContainsFunc(st.Nodes, func(m node.NodeStatus) bool {
			return m.Up != slices.Contains(c.Running(), numberOf(m.Name))
		})
	})
}

// Operate begins an operation, which must be accepted.
func (c *Cluster) Operate(op node.Operation) {
	c.t.Helper()
	if _, err := c.ready().Operate(context.Background(), op); err != nil {
		c.t.Fatalf("%+v: %v", op, err)
	}
}

// Leader returns the node that leads a group, such as "meta" or "d03".
func (c *Cluster) Leader(group string) (leader int) {
	c.t.Helper()
	c.Await(group+" has a leader", func(st node.Status) bool {
		leader = numberOf(st.Groups[slices.IndexFunc(st.Groups, func(g node.GroupStatus) bool { return g.Name == group })].Leader)
		return leader >= 0
	})
	return leader
}
