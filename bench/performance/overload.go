package main

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/musterdb/muster/bench"
	"github.com/musterdb/muster/bench/results"
)

const (
	// overloadFactor is how many times as many requests arrive as the server has answered for a few clients that wait for their answers.
	overloadFactor = 3
	// overloadClients is how many requests can be open at once. With few, the queue would stop growing before the server refuses any.
	// A server accepts 2,048 connections from one address.
	overloadClients = 2000
	overloadBatch   = 500
)

// overload sends more requests than a server can answer. Each size of the cluster has a column of the table.
type overload struct {
	traffic
	length time.Duration
	rounds uint64 // of counts, each of which has other segments
}

// measureOverload overloads one node, and then three, with counts and with events.
func (s *session) measureOverload(ctx context.Context) error {
	base := generated(s.contacts)
	files, err := s.files(ctx, base)
	if err != nil {
		return err
	}
	m, err := s.startLoaded(ctx, files, setup{})
	if err != nil {
		return err
	}
	defer m.close()
	title := fmt.Sprintf("%d times the rate of %d clients for %v, on %s contacts", overloadFactor, clients, s.overloadFor, results.Number(float64(s.contacts)))
	o := &overload{traffic: traffic{muster: m, generated: base, table: s.table("overload", title)}, length: s.overloadFor}
	return inOrder(
		func() error { return o.createWrittenEvent(ctx) },
		func() error { return o.measure(ctx) },
		func() error { return m.growToThree(ctx) },
		func() error { return o.measure(ctx) },
	)
}

func (o *overload) measure(ctx context.Context) error {
	if err := o.settle(ctx); err != nil {
		return err
	}
	if _, err := o.measureRequests(ctx, "counts", o.newCounts); err != nil {
		return err
	}
	failed, err := o.measureRequests(ctx, fmt.Sprintf("batches of %d events", overloadBatch), func() bench.Request { return o.writing(overloadBatch) })
	if err != nil {
		return err
	}
	// A refused batch must have stored nothing. One that failed otherwise may have been stored.
	o.uncertain += int64(failed) * overloadBatch
	return o.checkWritten(ctx)
}

// measureRequests finds the closed-loop rate of one kind of request, and then exceeds it. It returns how many failed without being refused.
func (o *overload) measureRequests(ctx context.Context, kind string, requests func() bench.Request) (failed int, err error) {
	progress("overloading " + o.name() + " with " + kind)
	closed, err := bench.Loop{Clients: clients, For: o.length / 2}.Run(ctx, requests())
	if err != nil {
		return 0, err
	}
	var tally outcomes
	flood := bench.Loop{Clients: overloadClients, Rate: overloadFactor * closed.PerSecond(), For: o.length}
	rush, err := flood.Run(ctx, tally.of(requests()))
	if err != nil {
		return 0, err
	}
	sent := float64(len(rush.Runs))
	o.set(fmt.Sprintf("%s per second, %d clients", kind, clients), closed.PerSecond())
	o.set(kind+" per second under overload", float64(len(tally.answered))/rush.Took.Seconds())
	o.set(kind+" that succeed, median ms", bench.Milliseconds(tally.answered.Median()))
	o.set(kind+" refused with 429, %", 100*float64(tally.refused)/sent)
	o.set(kind+" that fail otherwise, %", 100*float64(tally.failed)/sent)
	return tally.failed, nil
}

// newCounts returns requests for segments that the result cache has not seen.
func (o *overload) newCounts() bench.Request {
	o.rounds++
	var counts []bench.Question
	for _, q := range drawCounts(100+o.rounds, 1000*maxRules) {
		counts = append(counts, q.Question)
	}
	return bench.Asking(o.generated, counts, o.Client)
}

// outcomes counts how requests have ended.
type outcomes struct {
	mu              sync.Mutex
	answered        bench.Spread
	refused, failed int
}

// of returns a request whose errors are counted, and so do not end the loop.
func (o *outcomes) of(send bench.Request) bench.Request {
	return func(ctx context.Context, client, n int) error {
		sent := time.Now()
		err := send(ctx, client, n)
		took := time.Since(sent)
		o.mu.Lock()
		defer o.mu.Unlock()
		switch {
		case err == nil:
			o.answered = append(o.answered, took)
		case errors.Is(err, bench.ErrRefused):
			if o.refused == 0 {
				progress("the first refusal: " + err.Error())
			}
			o.refused++
		default:
			if o.failed == 0 {
				progress("the first failure: " + err.Error())
			}
			o.failed++
		}
		return ctx.Err()
	}
}
