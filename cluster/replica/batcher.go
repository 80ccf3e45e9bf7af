package replica

import (
	"context"
	"sync"
	"time"
)

// batcher puts the questions that many goroutines have for one node into one call, with one call under way at a time. Nobody
// joins a call that has left, so every answer was given after its question was asked. Linearizable reads depend on that.
type batcher[Q comparable, A any] struct {
	call func(context.Context, []Q) ([]A, error)

	mu      sync.Mutex
	next    *round[Q, A]
	running bool
}

// round is one call of a batcher.
type round[Q comparable, A any] struct {
	questions []Q
	answers   map[Q]A // zero values if the call failed
	waiters   []chan<- map[Q]A
	timeout   time.Duration
}

// ask sends the answers of the next call to done, which must have room for them or be nil. They are read only.
func (b *batcher[Q, A]) ask(timeout time.Duration, done chan<- map[Q]A, questions ...Q) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.next == nil {
		b.next = &round[Q, A]{answers: make(map[Q]A, len(questions)), timeout: timeout}
	}
	r := b.next
	for _, q := range questions {
		if none, asked := r.answers[q]; !asked {
			r.questions, r.answers[q] = append(r.questions, q), none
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

// askOne waits for one answer, which is zero if there is none.
func (b *batcher[Q, A]) askOne(ctx context.Context, timeout time.Duration, q Q) (answer A) {
	done := make(chan map[Q]A, 1)
	b.ask(timeout, done, q)
	select {
	case answers := <-done:
		return answers[q]
	case <-ctx.Done():
		return answer
	}
}

func (b *batcher[Q, A]) run() {
	for r := b.take(); r != nil; r = b.take() {
		ctx, cancel := context.WithTimeout(context.Background(), r.timeout)
		answers, err := b.call(ctx, r.questions)
		cancel()
		if err == nil && len(answers) == len(r.questions) {
			for i, q := range r.questions {
				r.answers[q] = answers[i]
			}
		}
		for _, done := range r.waiters {
			done <- r.answers
		}
	}
}

func (b *batcher[Q, A]) take() *round[Q, A] {
	b.mu.Lock()
	defer b.mu.Unlock()
	r := b.next
	b.next, b.running = nil, r != nil
	return r
}
