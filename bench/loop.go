package bench

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/musterdb/muster/bench/gen"
)

// Loop is how many clients send requests at once, when, and for how long.
type Loop struct {
	Clients int
	// Rate is how many requests a second are planned, whatever the server does; 0: each client asks as soon as it
	// has its answer. A request that could not be sent when it was planned has waited since then, and its time
	// counts from there: a server that stalls is not spared the requests which the stall held up.
	Rate float64
	// A loop ends after so many Requests, or if that is 0, when the time For is over.
	Requests int
	For      time.Duration
}

// Request sends request n of a loop, and returns when it is answered. Requests and clients are numbered from 0.
type Request func(ctx context.Context, client, n int) error

// Asking returns requests that ask the questions in turns, each with constants of its own.
func Asking(base gen.Config, questions []Question, by Asker) Request {
	return func(ctx context.Context, _, n int) error {
		c := Drawn(base, n)
		_, err := by.Ask(ctx, &questions[n%len(questions)], &c)
		return err
	}
}

// Rush is how a loop went.
type Rush struct {
	Loop
	Took time.Duration
	Runs Spread
}

// PerSecond returns how many answers came in a second.
func (r *Rush) PerSecond() float64 { return float64(len(r.Runs)) / r.Took.Seconds() }

// Run sends requests until the loop is over, or one fails. Even then it returns how the others went.
func (l Loop) Run(ctx context.Context, send Request) (*Rush, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	begin := time.Now()
	var next atomic.Int64
	runs := make([]Spread, l.Clients)
	var wg sync.WaitGroup
	for client := range runs {
		wg.Go(func() {
			for ctx.Err() == nil {
				n := int(next.Add(1) - 1)
				planned, ok := l.plan(ctx, begin, n)
				if !ok {
					return
				}
				if err := send(ctx, client, n); err != nil {
					cancel(err)
					return
				}
				runs[client] = append(runs[client], time.Since(planned))
			}
		})
	}
	wg.Wait()
	return &Rush{Loop: l, Took: time.Since(begin), Runs: slices.Concat(runs...)}, context.Cause(ctx)
}

// plan waits until request n is due and returns since when its time counts; false if the loop is over by then.
func (l Loop) plan(ctx context.Context, begin time.Time, n int) (time.Time, bool) {
	due := time.Now()
	if l.Rate > 0 {
		due = begin.Add(time.Duration(float64(n) / l.Rate * float64(time.Second)))
	}
	if l.isOver(n, due.Sub(begin)) {
		return time.Time{}, false
	}
	if wait := time.Until(due); wait > 0 {
		select {
		case <-time.After(wait):
		case <-ctx.Done():
			return time.Time{}, false
		}
	}
	return due, true
}

func (l Loop) isOver(n int, elapsed time.Duration) bool {
	if l.Requests > 0 {
		return n >= l.Requests
	}
	return elapsed >= l.For
}
