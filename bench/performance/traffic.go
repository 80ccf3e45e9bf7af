package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/musterdb/muster/bench"
	"github.com/musterdb/muster/bench/gen"
	"github.com/musterdb/muster/bench/results"
)

// clients is how many send requests at once where throughput is measured.
const clients = 8

// writtenEvent is a type that no question reads, so writes change no compared answer.
const writtenEvent = "ping"

// traffic measures what Muster's clients see, in elapsed time. Each size of the cluster has a column of the table.
type traffic struct {
	*muster
	generated gen.Config
	checker   *exportChecker
	table     *results.Table
}

func (t traffic) set(label string, value float64) { t.table.Set(label, t.name(), value) }

func (t traffic) measure(ctx context.Context) error {
	progress("throughput of " + t.name())
	if err := t.measureCounts(ctx); err != nil {
		return err
	}
	if err := t.measureExports(ctx); err != nil {
		return err
	}
	return t.measureWrites(ctx)
}

// measureCounts draws other segments for each number of clients, so that none is counted twice.
func (t traffic) measureCounts(ctx context.Context) error {
	const each = 50 * maxRules
	counts := drawCounts(2, 2*each)
	countFrom := func(first int) bench.Request {
		return func(ctx context.Context, _, n int) error { return t.Run(ctx, counts[first+n].Text(atClock)) }
	}
	single, err := bench.Loop{Clients: 1, Requests: each}.Run(ctx, countFrom(0))
	if err != nil {
		return err
	}
	many, err := bench.Loop{Clients: clients, Requests: each}.Run(ctx, countFrom(each))
	t.set(fmt.Sprintf("segment counts per second, %d clients", clients), many.PerSecond())
	t.set("a count of a single client, median ms", bench.Milliseconds(single.Runs.Median()))
	t.set("the same, p99 ms", bench.Milliseconds(single.Runs.P99()))
	return err
}

func (t traffic) measureExports(ctx context.Context) error {
	for _, q := range []question{csvExport, arrowExport} {
		rows, err := t.checker.check(ctx, t.muster, &q)
		if err != nil {
			return err
		}
		exported, err := bench.Loop{Clients: 1, Requests: 5}.Run(ctx, func(ctx context.Context, _, _ int) error {
			_, err := t.Query(ctx, q.Text(atClock), q.Format, nil)
			return err
		})
		if err != nil {
			return err
		}
		t.set("one export as "+q.Name+", million rows per second", millionsPerSecond(rows, exported.Runs.Median()))
	}
	return nil
}

func (t traffic) measureWrites(ctx context.Context) error {
	const batches, size = 600, 500
	if err := t.createWrittenEvent(ctx); err != nil {
		return err
	}
	took, err := t.costOf(func() error {
		_, err := bench.Loop{Clients: clients, Requests: batches}.Run(ctx, t.writing(size))
		return err
	})
	if err != nil {
		return err
	}
	t.set(fmt.Sprintf("durable events per second, %d clients, %d a batch", clients, size), batches*size/took.elapsed.Seconds())
	t.set("CPU time of such an event on each node, µs", float64(took.processor.Microseconds())/float64(batches*size*len(t.nodes)))
	return t.checkWritten(ctx)
}

// measureFailover kills the last node, and times a batch that is large enough to need a leader in every group.
func (t traffic) measureFailover(ctx context.Context) error {
	t.nodes[len(t.nodes)-1].Kill()
	began := time.Now()
	if err := t.writeEvents(ctx, 500); err != nil {
		return err
	}
	t.set("the first write after `kill -9` of a node, seconds", time.Since(began).Seconds())
	return t.checkWritten(ctx)
}

func (t traffic) createWrittenEvent(ctx context.Context) error {
	return t.Run(ctx, "CREATE EVENT IF NOT EXISTS "+writtenEvent+" (category TEXT)")
}

// writeEvents posts one batch for random contacts, but for none of those that the large part erases.
func (t traffic) writeEvents(ctx context.Context, n int) error {
	r := rand.New(rand.NewPCG(t.batches.Add(1), 0))
	err := t.Send(ctx, "events/"+writtenEvent, bench.EventBatch(t.generated, r, erasures, n, time.Now()))
	if err == nil {
		t.written.Add(int64(n))
	}
	return err
}

// writing returns requests that each write a batch of events.
func (t traffic) writing(size int) bench.Request {
	return func(ctx context.Context, _, _ int) error { return t.writeEvents(ctx, size) }
}

func (t traffic) checkWritten(ctx context.Context) error {
	stored, err := t.Count(ctx, "SELECT count(*) FROM "+writtenEvent)
	surplus := stored - t.written.Load()
	if err == nil && (surplus < 0 || surplus > t.uncertain) {
		return fmt.Errorf("%d events were acknowledged and %d had no certain outcome, but %d are stored", t.written.Load(), t.uncertain, stored)
	}
	return err
}
