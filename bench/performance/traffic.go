package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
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
	latencies, _, err := concurrently(1, each, func(i int) error { return t.run(ctx, counts[i].Text(atClock)) })
	if err != nil {
		return err
	}
	_, elapsed, err := concurrently(clients, each, func(i int) error { return t.run(ctx, counts[each+i].Text(atClock)) })
	t.set(fmt.Sprintf("segment counts per second, %d clients", clients), each/elapsed.Seconds())
	t.set("a count of a single client, median ms", milliseconds(latencies.Median()))
	t.set("the same, p99 ms", milliseconds(latencies.P99()))
	return err
}

func (t traffic) measureExports(ctx context.Context) error {
	for _, q := range []question{csvExport, arrowExport} {
		rows, err := t.checker.check(ctx, t.muster, &q)
		if err != nil {
			return err
		}
		runs, _, err := concurrently(1, 5, func(int) error {
			_, err := t.query(ctx, q.Text(atClock), q.Format, io.Discard)
			return err
		})
		if err != nil {
			return err
		}
		t.set("one export as "+q.Name+", million rows per second", millionsPerSecond(rows, runs.Median()))
	}
	return nil
}

func (t traffic) measureWrites(ctx context.Context) error {
	const batches, size = 600, 500
	if err := t.createWrittenEvent(ctx); err != nil {
		return err
	}
	took, err := t.costOf(func() error {
		_, _, err := concurrently(clients, batches, func(int) error { return t.writeEvents(ctx, size) })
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
	return t.run(ctx, "CREATE EVENT IF NOT EXISTS "+writtenEvent+" (category TEXT)")
}

// writeEvents posts one batch for random contacts, but for none of those that the large part erases.
func (t traffic) writeEvents(ctx context.Context, n int) error {
	r := rand.New(rand.NewPCG(t.batches.Add(1), 0))
	now := time.Now().UTC().Format(instant)
	var batch strings.Builder
	batch.WriteString("contact,time,category\n")
	for range n {
		contact := t.generated.ContactID(erasures + r.IntN(t.generated.Contacts-erasures))
		fmt.Fprintf(&batch, "%s,%sZ,cat_%02d\n", contact, now, r.IntN(30))
	}
	_, err := t.post(ctx, "/v1/bases/"+t.base+"/events/"+writtenEvent, "text/csv", batch.String(), io.Discard)
	if err == nil {
		t.written.Add(int64(n))
	}
	return err
}

func (t traffic) checkWritten(ctx context.Context) error {
	stored, err := t.count(ctx, "SELECT count(*) FROM "+writtenEvent)
	surplus := int64(stored) - t.written.Load()
	if err == nil && (surplus < 0 || surplus > t.uncertain) {
		return fmt.Errorf("%d events were acknowledged and %d had no certain outcome, but %d are stored", t.written.Load(), t.uncertain, stored)
	}
	return err
}

// concurrently has some clients share n requests. Each sends its next as soon as it has an answer.
func concurrently(clients, n int, request func(i int) error) (latencies bench.Spread, elapsed time.Duration, err error) {
	latencies = make(bench.Spread, n)
	failures := make([]error, clients)
	var taken atomic.Int64
	var group sync.WaitGroup
	began := time.Now()
	for client := range clients {
		group.Go(func() {
			for failures[client] == nil {
				i := int(taken.Add(1)) - 1
				if i >= n {
					return
				}
				sent := time.Now()
				failures[client] = request(i)
				latencies[i] = time.Since(sent)
			}
		})
	}
	group.Wait()
	return latencies, time.Since(began), errors.Join(failures...)
}
