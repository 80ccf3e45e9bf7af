package replica

import (
	"context"
	"time"

	"github.com/musterdb/muster/cluster/internal/wait"
)

// sleep returns false if ctx ends first.
func sleep(ctx context.Context, d time.Duration) bool { return wait.For(ctx, d) == nil }

// poll says whether a condition came true within limit and before ctx ended. It is for rare waits on what raft does not announce.
func poll(ctx context.Context, limit time.Duration, condition func() bool) bool {
	deadline := time.Now().Add(limit)
	for pause := time.Millisecond; !condition(); pause = min(2*pause, 20*time.Millisecond) {
		if !time.Now().Before(deadline) || !sleep(ctx, pause) {
			return false
		}
	}
	return true
}

// semaphore is a mutex for which one can stop waiting.
type semaphore chan struct{}

func newSemaphore() semaphore { return make(semaphore, 1) }

func (s semaphore) acquire(ctx context.Context, closing <-chan struct{}) error {
	select {
	case s <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	case <-closing:
		return ErrClosed
	}
}

func (s semaphore) release() { <-s }

// signal wakes who waits on a channel of capacity 1, now or later.
func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
