package replica

import (
	"context"
	"sync"
	"time"
)

// batcher puts the requests that many goroutines have for one node into one call, with one call in flight at a time. No request
// joins a call that has been sent, so every response was computed after its request was made. Linearizable reads depend on that.
type batcher[Q comparable, A any] struct {
	call func(context.Context, []Q) ([]A, error)

	mu      sync.Mutex
	next    *round[Q, A]
	running bool
}

// round is the requests of one call of a batcher, and their responses.
type round[Q comparable, A any] struct {
	requests  []Q
	responses map[Q]A // zero values if the call failed
	waiters   []chan<- map[Q]A
	timeout   time.Duration
}

// submit adds requests to the next call. Its responses are sent to done, which must be buffered for them or be nil. They are read only.
func (b *batcher[Q, A]) submit(timeout time.Duration, done chan<- map[Q]A, requests ...Q) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.next == nil {
		b.next = &round[Q, A]{responses: make(map[Q]A, len(requests)), timeout: timeout}
	}
	r := b.next
	for _, q := range requests {
		if _, queued := r.responses[q]; !queued { // equal requests are sent once
			var none A
			r.requests = append(r.requests, q)
			r.responses[q] = none
		}
	}
	if done != nil {
		r.waiters = append(r.waiters, done)
	}
	if !b.running {
		b.running = true
		go b.run()
	}
}

// callOne waits for the response to one request, which is zero if the call fails.
func (b *batcher[Q, A]) callOne(ctx context.Context, timeout time.Duration, q Q) (response A) {
	done := make(chan map[Q]A, 1)
	b.submit(timeout, done, q)
	select {
	case responses := <-done:
		return responses[q]
	case <-ctx.Done():
		return response
	}
}

// run makes calls until no request waits.
func (b *batcher[Q, A]) run() {
	for r := b.take(); r != nil; r = b.take() {
		ctx, cancel := context.WithTimeout(context.Background(), r.timeout)
		responses, err := b.call(ctx, r.requests)
		cancel()
		if err == nil && len(responses) == len(r.requests) {
			for i, q := range r.requests {
				r.responses[q] = responses[i]
			}
		}
		for _, done := range r.waiters {
			done <- r.responses
		}
	}
}

// take returns the next round, or nil, which ends run.
func (b *batcher[Q, A]) take() *round[Q, A] {
	b.mu.Lock()
	defer b.mu.Unlock()
	r := b.next
	b.next = nil
	b.running = r != nil
	return r
}
