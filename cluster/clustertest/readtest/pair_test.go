package readtest

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/clustertest"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/enginetest"
)

// pair is a cluster in which no node holds every group, and a node that is alone. Both have one clock, which stands still.
type pair struct {
	*clustertest.Cluster
	size      int // of the cluster
	alone     *api.Service
	aloneNode *node.Node
	clock     atomic.Int64
	skew      [nodes]atomic.Int64 // of each node's clock, ms
	latest    int64               // that the clock has been
	turn      int                 // counts the statements, which go through one node after the other
}

const nodes = 4

func startPair(t *testing.T) *pair {
	p := startAlone(t)
	p.startCluster(t)
	return p
}

// startAlone returns a pair that lacks its cluster.
func startAlone(t *testing.T) *pair {
	p := &pair{size: nodes}
	p.clock.Store(time.Date(2026, 4, 1, 12, 0, 0, 0, time.UTC).UnixMilli())
	n := fixture.Node(t, node.Config{Clock: p.clock.Load})
	p.alone, p.aloneNode = api.New(n, api.Config{}), n
	return p
}

func (p *pair) startCluster(t *testing.T) {
	p.Cluster = clustertest.Start(t, clustertest.Options{Nodes: p.size, Configure: func(i int, cfg *node.Config) {
		cfg.Clock = func() int64 { return p.clock.Load() + p.skew[i].Load() }
	}})
}

// setClock returns when no node takes the step for a skew between the machines.
func (p *pair) setClock(ms int64) {
	ms = max(ms, time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC).UnixMilli()) // a server does not believe an earlier clock
	if p.latest = max(p.latest, ms); p.clock.Swap(ms) == ms {
		return
	}
	for i := range 2 * p.size { // a probe that began before the step may end after the first round
		p.Node(i % p.size).FreshStatus(context.Background())
	}
}

// A row of a result is one line, so its cells have their line breaks escaped.
var (
	escapeCell   = strings.NewReplacer(`\`, `\\`, "\n", `\n`)
	unescapeCell = strings.NewReplacer(`\\`, `\`, `\n`, "\n")
)

// result is an api.StreamSink.
type result struct {
	columns  string
	rows     []string
	warnings string
	err      error
	clock    int64
	streams  bool
	onRows   func() // is called before rows are taken
}

func (r *result) Begin(s *arrow.Schema) error { r.columns = s.String(); return nil }
func (r *result) Message(text string) error   { r.rows = []string{text}; return nil }
func (r *result) Streams() bool               { return r.streams }

func (r *result) Record(rec arrow.Record) error {
	piece, err := r.Encode(nil, rec)
	return errors.Join(err, r.Encoded(piece, 0))
}

func (r *result) Encode(dst []byte, rec arrow.Record) ([]byte, error) {
	if got := rec.Schema().String(); got != r.columns {
		return nil, fmt.Errorf("a record of %s in an answer of %s", got, r.columns)
	}
	for row := range int(rec.NumRows()) {
		for _, c := range rec.Columns() {
			cell := escapeCell.Replace(c.ValueStr(row))
			if cell == "-0" { // zero's sign is no part of the language
				cell = "0"
			}
			dst = append(append(dst, cell...), '|')
		}
		dst[len(dst)-1] = '\n'
	}
	return dst, nil
}

func (r *result) Encoded(piece []byte, _ int64) error {
	if r.onRows != nil {
		r.onRows()
	}
	for line := range strings.Lines(string(piece)) {
		r.rows = append(r.rows, strings.TrimSuffix(line, "\n"))
	}
	return nil
}

func (r *result) String() string {
	if r.err != nil {
		return r.err.Error()
	}
	return strings.Join(r.rows, "\n")
}

func (r *result) of(ctx context.Context, s *api.Service, req api.Request) *result {
	stats, err := s.Local().Query(ctx, req, r)
	r.err, r.clock, r.warnings = err, stats.Clock, fmt.Sprint(stats.Warnings)
	return r
}

// both sends a statement to the lone node and through the next node of the cluster.
func (p *pair) both(ctx context.Context, req api.Request) (want, got *result) {
	p.turn++
	return new(result).of(context.Background(), p.alone, req), (&result{streams: p.turn%3 == 0}).of(ctx, p.Service(p.turn%p.size), req)
}

func (p *pair) compare(t *testing.T, text string, want, got *result) {
	t.Helper()
	if enginetest.CodeOf(want.err) != enginetest.CodeOf(got.err) || want.err == nil && (want.columns != got.columns || !slices.Equal(want.rows, got.rows)) {
		for i := range min(len(want.rows), len(got.rows)) {
			if want.rows[i] != got.rows[i] {
				t.Errorf("the first row that differs is %.500s alone, and %.500s in the cluster", want.rows[i], got.rows[i])
				break
			}
		}
		t.Fatalf("%.2000s\nalone at %d, %d rows:\n%.1500s\nthrough %s at %d, %d rows:\n%.1500s",
			text, want.clock, len(want.rows), want, clustertest.Name(p.turn%p.size), got.clock, len(got.rows), got)
	}
}

func holds(g node.GroupStatus, i int) bool {
	return slices.ContainsFunc(g.Replicas, func(r node.ReplicaStatus) bool { return r.Node == clustertest.Name(i) })
}

// moveOf returns the move of a group from a node to the one that does not hold it.
func moveOf(g node.GroupStatus, from string) node.Operation {
	to := 0
	for holds(g, to) {
		to++
	}
	return node.Operation{Op: "move", Group: g.Name, Node: from, To: clustertest.Name(to)}
}

// keepMoving moves replicas and leaders until stop is called, and counts the operations that were accepted.
func (p *pair) keepMoving(seed uint64) (stop func() map[string]int) {
	ctx, cancel := context.WithCancel(context.Background())
	rng, begun := rand.New(rand.NewPCG(seed, 1)), map[string]int{}
	var mover sync.WaitGroup
	mover.Go(func() {
		for ; ctx.Err() == nil; time.Sleep(250 * time.Millisecond) {
			groups := p.Node(0).FreshStatus(ctx).Groups
			g := groups[rng.IntN(len(groups))]
			op := node.Operation{Op: "transfer", Group: g.Name, Node: g.Replicas[rng.IntN(len(g.Replicas))].Node}
			if op.Node == g.Leader || rng.IntN(4) == 0 {
				op = moveOf(g, op.Node)
			}
			if g.Pending != "" {
				continue
			}
			if _, err := p.Node(0).Operate(ctx, op); err == nil {
				begun[op.Op]++
			}
		}
	})
	return func() map[string]int {
		cancel()
		mover.Wait()
		return begun
	}
}
