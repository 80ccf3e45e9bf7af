package transport

import (
	"context"
	"math/rand/v2"
	"time"
)

const (
	firstPause   = 50 * time.Millisecond
	longestPause = 2 * time.Second
)

// retries are the pauses between the attempts of one request.
type retries struct {
	client   *Client
	lasting  time.Duration
	deadline time.Time // counts from the first failure, which may come late in a long statement
	endless  bool
	pause    time.Duration
	failures int
}

func (c *Client) newRetries() *retries {
	return &retries{client: c, lasting: c.config.RetryFor, pause: firstPause}
}

// wait waits for the next attempt, or returns false if there is to be none.
func (r *retries) wait(ctx context.Context, failure *Failure) bool {
	r.failures++
	if r.failures == 1 {
		r.deadline = time.Now().Add(r.lasting)
	}
	pause := max(failure.retryAfter, r.pause/2+rand.N(r.pause/2))
	wrongAddresses := !r.client.everConnected.Load() && r.failures >= len(r.client.nodes.all)
	if wrongAddresses || !r.endless && time.Until(r.deadline) < pause {
		return false
	}
	if onRetry := r.client.config.OnRetry; onRetry != nil {
		onRetry(failure.Err)
	}
	r.pause = min(2*r.pause, longestPause)
	select {
	case <-time.After(pause):
		return true
	case <-ctx.Done():
		return false
	}
}
