package kafka

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/wait"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/source"
)

const followEvery = 100 * time.Millisecond

var backOff = wait.BackOff{First: 250 * time.Millisecond, Longest: 30 * time.Second}

// Writer stores blocks. It is a *source.Writer, where its methods are described.
type Writer interface {
	WriteRecords(ctx context.Context, src *catalog.Source, b source.Block) error
	DeleteRecords(ctx context.Context, src *catalog.Source, b source.Block) error
	Meter(src *catalog.Source) *source.Meter
}

// dispatcher keeps a consumer running for each source of the kind Kafka that is not paused.
type dispatcher struct {
	node   *node.Node
	writer Writer
	log    *slog.Logger
	reads  func() bool // whether this node is the one that reads

	workers map[uint64]*worker // by the source's id
	running sync.WaitGroup
}

// worker is the goroutine of one revision of a source.
type worker struct {
	revision uint64
	cancel   context.CancelFunc
	done     chan struct{}
}

// Run reads the topics of all sources whenever the node leads the catalog. It returns when ctx has ended and the blocks that were
// under way are stored or given up.
func Run(ctx context.Context, n *node.Node, w *source.Writer) {
	(&dispatcher{node: n, writer: w, log: w.Logger(), reads: n.ReadsSources}).run(ctx)
}

func (d *dispatcher) run(ctx context.Context) {
	defer d.running.Wait()
	for wait.For(ctx, followEvery) == nil {
		var sources []*catalog.Source
		if d.reads() {
			sources = d.node.Catalog().AllSources()
		}
		d.follow(ctx, sources)
	}
}

// follow starts and stops workers so that each source has one of its revision.
func (d *dispatcher) follow(ctx context.Context, sources []*catalog.Source) {
	before := d.workers
	d.workers = map[uint64]*worker{}
	for _, src := range sources {
		switch old := before[src.ID]; {
		case src.Kind != catalog.Kafka:
		case old != nil && old.revision == src.Revision:
			d.workers[src.ID] = old
			delete(before, src.ID)
		default:
			d.workers[src.ID] = d.start(ctx, src, old)
		}
	}
	for _, w := range before {
		w.cancel()
	}
}

// start begins once the worker before has ended, which stores the block that it has announced under the mapping that it had.
func (d *dispatcher) start(ctx context.Context, src *catalog.Source, before *worker) *worker {
	ctx, cancel := context.WithCancel(ctx)
	w := &worker{revision: src.Revision, cancel: cancel, done: make(chan struct{})}
	d.running.Go(func() {
		defer close(w.done)
		if before != nil {
			<-before.done
		}
		d.work(ctx, src)
		if <-ctx.Done(); !d.reads() { // the lags of all nodes are added up
			d.writer.Meter(src).SetLag(0, 0)
		}
	})
	return w
}

// work begins again from what the catalog has whenever a consumer fails.
func (d *dispatcher) work(ctx context.Context, src *catalog.Source) {
	for failures := 0; !src.Paused && ctx.Err() == nil; failures++ {
		c := &consumer{dispatcher: d, source: src, meter: d.writer.Meter(src)}
		err := c.run(ctx)
		if c.wrote {
			failures = 0
		}
		switch {
		case ctx.Err() != nil, errors.Is(err, errRevised):
			return
		case errors.Is(err, errRelocated), errors.Is(err, catalog.ErrStale):
		case failures == 0:
			c.logger().Warn("a source cannot go on, and keeps trying", "err", err)
			fallthrough
		default:
			c.meter.Fail(err)
		}
		_ = wait.For(ctx, backOff.After(failures)) // the loop sees that ctx has ended
	}
}
