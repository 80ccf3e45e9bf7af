package kafka

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/intake/source"
	"github.com/musterdb/muster/cluster/internal/wait"
	"github.com/musterdb/muster/cluster/node"
)

var backOff = wait.BackOff{First: 250 * time.Millisecond, Longest: 30 * time.Second}

// Writer stores blocks. *source.Writer implements it, and documents its methods.
type Writer interface {
	WriteRecords(ctx context.Context, src *catalog.Source, b source.Block) error
	DeleteRecords(ctx context.Context, src *catalog.Source, b source.Block) error
	MergeRecords(ctx context.Context, src *catalog.Source, b source.Block) error
	Enter(ctx context.Context, src *catalog.Source, bodyBytes int) (release func(), err error)
	Meter(src *catalog.Source) *source.Meter
}

// dispatcher keeps a consumer running for each source of the kind Kafka.
type dispatcher struct {
	node        *node.Node
	writer      Writer
	log         *slog.Logger
	locateEvery time.Duration // how often to poll the brokers for new partitions, and for the lag of a paused source
}

// worker is the goroutine that runs one revision of a source. A statement that changes, pauses or resumes a source makes a new revision.
type worker struct {
	source *catalog.Source
	cancel context.CancelFunc
	done   chan struct{}
}

// Run consumes the topics of all sources whenever the node leads the catalog. It returns when ctx has ended and the blocks in flight are
// stored or abandoned.
func Run(ctx context.Context, n *node.Node, w *source.Writer) {
	d := &dispatcher{node: n, writer: w, log: w.Logger(), locateEvery: 10 * time.Second}
	n.WhileLeadingCatalog(ctx, d.run)
}

func (d *dispatcher) run(ctx context.Context) {
	var running sync.WaitGroup
	var workers map[catalog.SourceRef]*worker
	for ctx.Err() == nil {
		// Subscribe before reading the sources, so that no change is missed.
		revised := d.node.Catalog().SourcesRevised()
		workers = d.reconcile(ctx, workers, &running)
		select {
		case <-revised:
		case <-ctx.Done():
		}
	}
	running.Wait()
	// The lags of all nodes are summed, and the next leader will report its own.
	for _, w := range workers {
		d.writer.Meter(w.source).SetLag(0, 0)
	}
}

// reconcile starts and stops workers, so that each Kafka source has one for its current revision. It returns them by the source's id.
func (d *dispatcher) reconcile(ctx context.Context, before map[catalog.SourceRef]*worker, running *sync.WaitGroup) map[catalog.SourceRef]*worker {
	workers := map[catalog.SourceRef]*worker{}
	for _, src := range d.node.Catalog().AllSources() {
		switch old := before[src.Ref()]; {
		case src.Kind != catalog.Kafka:
		case old != nil && old.source.Revision == src.Revision:
			workers[src.Ref()] = old
			delete(before, src.Ref())
		default:
			ctx, cancel := context.WithCancel(ctx)
			w := &worker{source: src, cancel: cancel, done: make(chan struct{})}
			workers[src.Ref()] = w
			running.Go(func() {
				defer close(w.done)
				// Let the old worker finish its open block first. Under a new mapping the block could not be replayed.
				if old != nil {
					<-old.done
				}
				d.work(ctx, src)
			})
		}
	}
	// What is left belongs to dropped sources and to old revisions.
	for _, w := range before {
		w.cancel()
	}
	return workers
}

// work runs consumers for one revision of a source, with back-off. Each new consumer starts from the position in the catalog.
func (d *dispatcher) work(ctx context.Context, src *catalog.Source) {
	size := blockRecords
	for failures := 0; ctx.Err() == nil; failures++ {
		c := &consumer{dispatcher: d, source: src, meter: d.writer.Meter(src), firstSize: size}
		began := time.Now()
		err := c.run(ctx)
		size = c.firstSize
		// Reset the back-off after progress, so that outages on different days do not add up.
		if c.wrote || time.Since(began) > backOff.Longest {
			failures = 0
		}
		switch {
		case ctx.Err() != nil, errors.Is(err, errSourceChanged):
			return
		case errors.Is(err, errTopicChanged), errors.Is(err, catalog.ErrStale): // not a failure: the next consumer reads the new state
		case failures == 0 && !src.Paused:
			c.logger().Warn("a source cannot go on, and keeps trying", "err", err)
			fallthrough
		default:
			c.meter.Fail(err)
		}
		_ = wait.For(ctx, backOff.After(failures)) // the loop sees that ctx has ended
	}
}
