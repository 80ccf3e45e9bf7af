package world

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/cluster/clustertest"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/httpd"
	"github.com/musterdb/muster/cluster/intake/load"
	"github.com/musterdb/muster/cluster/marketing/consent"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/parse"
)

// virtual is a Deployment in this process and in virtual time, with real files.
type virtual struct {
	t             *testing.T
	cluster       *clustertest.Cluster
	client        *http.Client
	machines      []*machine
	isDiskFull    atomic.Bool
	pauseTriggers atomic.Bool
}

// machine keeps its port through the lives of its node.
type machine struct {
	url  string
	life atomic.Pointer[life]
}

// life is a node from its start to its kill.
type life struct {
	ctx    context.Context
	end    context.CancelFunc
	routes atomic.Pointer[http.Handler]
}

func newVirtual(t *testing.T, nodes int) *virtual {
	transport := &http.Transport{DialContext: fixture.NetworkOf(t).DialContext, DisableCompression: true}
	v := &virtual{t: t, client: &http.Client{Transport: transport}}
	for range nodes {
		m := new(machine)
		m.url = fixture.NewReceiver(t, m.serve).URL
		v.machines = append(v.machines, m)
	}
	return v
}

// serve hangs up if the node is dead, or dies before it has answered.
func (m *machine) serve(w http.ResponseWriter, r *http.Request) {
	l := m.life.Load()
	if l.ctx.Err() != nil || l.routes.Load() == nil {
		panic(http.ErrAbortHandler)
	}
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	defer context.AfterFunc(l.ctx, cancel)()
	(*l.routes.Load()).ServeHTTP(mortalWriter{w, l}, r.WithContext(ctx))
	if l.ctx.Err() != nil {
		panic(http.ErrAbortHandler)
	}
}

type mortalWriter struct {
	http.ResponseWriter
	life *life
}

func (w mortalWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

func (w mortalWriter) Write(data []byte) (int, error) {
	if w.life.ctx.Err() != nil {
		return 0, syscall.EPIPE
	}
	return w.ResponseWriter.Write(data)
}

func (v *virtual) Open(provider http.HandlerFunc) string {
	receiver := fixture.NewReceiver(v.t, provider)
	v.cluster = clustertest.Start(v.t, clustertest.Options{Nodes: v.Nodes(), Alone: v.Nodes() == 1, OnDisk: true, Receiver: receiver, Configure: v.configure})
	for i := range v.machines {
		v.serve(i)
	}
	v.t.Cleanup(func() { v.endLives(v.all()) })
	return receiver.URL
}

// configure begins a life of node i.
func (v *virtual) configure(i int, cfg *node.Config) {
	l := new(life)
	l.ctx, l.end = context.WithCancel(context.Background())
	v.machines[i].life.Store(l)
	cfg.PauseTriggers = v.pauseTriggers.Load()
	cfg.Limits.SegmentSize = 64 << 10
	cfg.Limits.LargeShardSize = 8 << 10 // so that shards change between one part and several
	cfg.Disk = replica.DiskConfig{Ballast: -1, Free: func(string) (uint64, error) {
		if v.isDiskFull.Load() {
			return 300 << 20, nil
		}
		return 1 << 40, nil
	}}
	cfg.TriggerGuard = cfg.TriggerGuard.WithDialer(func(ctx context.Context, network, address string) (net.Conn, error) {
		if l.ctx.Err() != nil {
			return nil, syscall.ENETDOWN
		}
		conn, err := fixture.NetworkOf(v.t).DialContext(ctx, network, address)
		if err == nil {
			context.AfterFunc(l.ctx, func() { conn.Close() })
		}
		return conn, err
	})
}

func (v *virtual) serve(i int) {
	l, service := v.machines[i].life.Load(), v.cluster.Service(i)
	go service.Sources().Upkeep(l.ctx)
	l.routes.Store(new(httpd.New(service, httpd.Config{})))
}

func (v *virtual) all() (nodes []int) {
	for i := range v.machines {
		nodes = append(nodes, i)
	}
	return nodes
}

func (v *virtual) endLives(nodes []int) {
	for _, i := range nodes {
		v.machines[i].life.Load().end()
	}
}

func (v *virtual) start(nodes []int) {
	var starting sync.WaitGroup
	for _, i := range nodes {
		starting.Go(func() {
			v.cluster.Restart(i)
			v.serve(i)
		})
	}
	starting.Wait()
}

func (v *virtual) Nodes() int           { return len(v.machines) }
func (v *virtual) URL(i int) string     { return v.machines[i].url }
func (v *virtual) Client() *http.Client { return v.client }

// Transit allows for a few calls between nodes. Computing takes no virtual time.
func (*virtual) Transit() time.Duration { return 30 * time.Millisecond }

type noProgress struct{}

func (noProgress) Update(int64, int64, int64) {}
func (noProgress) Done()                      {}

func (v *virtual) Copy(ctx context.Context, i int, base, statement string) error {
	c, err := client.Open(client.Config{URL: v.URL(i), Transport: v.client.Transport})
	if err != nil {
		return err
	}
	stmt, err := parse.Statement(statement)
	if err != nil {
		return err
	}
	_, err = load.Copy(ctx, load.Config{Client: c, Base: base, Text: statement, Stmt: stmt.(*ast.CopyFrom), Progress: noProgress{}})
	return err
}

func (v *virtual) Kill(nodes []int) func() {
	v.cluster.Crash(nodes, func() { v.endLives(nodes) })
	return func() { v.start(nodes) }
}

func (v *virtual) Isolate(i int) func() {
	v.cluster.Isolate(i)
	return func() { v.cluster.Heal(i) }
}

func (v *virtual) FillDisks() func() {
	v.isDiskFull.Store(true)
	return func() { v.isDiskFull.Store(false) }
}

func (v *virtual) Restore(store string) {
	v.endLives(v.all())
	v.cluster.Restore(store)
	v.pauseTriggers.Store(true) // a restored folder needs no such option, but must not pause a second time with it
	defer v.pauseTriggers.Store(false)
	v.start(v.all())
}

func (v *virtual) CacheFaults(i int, base string) ([]string, error) {
	n := v.cluster.Node(i)
	if err := n.SyncCatalog(v.t.Context()); err != nil {
		return nil, err
	}
	sch, exists := n.Catalog().Base(base)
	if !exists {
		return nil, fmt.Errorf("there is no base %s", base)
	}
	return consent.Of(n, sch).Differences(v.t.Context())
}
