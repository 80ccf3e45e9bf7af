package muster

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"net/http"
	"time"
)

const (
	firstPause   = 50 * time.Millisecond
	longestPause = 2 * time.Second
)

// call returns the whole answer of a request, which it sends as often as is safe.
func (c *Client) call(ctx context.Context, r *request) (*answer, error) {
	retries, mayHaveWritten := c.newRetries(), false
	for {
		server := c.current.Load()
		whole, err := c.callOnce(ctx, c.servers[server], r)
		if err == nil {
			return whole, nil
		}
		if failure, ok := errors.AsType[*temporaryError](err); ok && ctx.Err() == nil {
			c.leave(server, failure)
			mayHaveWritten = mayHaveWritten || r.writes && !failure.harmless
			if (r.repeatable || failure.harmless) && retries.wait(ctx, failure) {
				continue
			}
			err = failure.cause
		}
		if said, ok := errors.AsType[*Error](err); ok && mayHaveWritten {
			said.Reason, said.Hint = outcomeUnknown, cmp.Or(said.Hint, "the write may have taken effect; look before you send it again")
		}
		return nil, cmp.Or(ctx.Err(), err)
	}
}

func (c *Client) callOnce(ctx context.Context, server string, r *request) (*answer, error) {
	a, err := c.open(ctx, server, r)
	if err != nil {
		return nil, err
	}
	defer a.close()
	whole, err := a.answer()
	c.session.join(a.response.Trailer.Get(sessionHeader))
	return whole, err
}

// leave has requests go to the next server, unless this one has only asked for a slower pace.
func (c *Client) leave(server int64, failure *temporaryError) {
	if failure.cause.Status != http.StatusTooManyRequests {
		c.current.CompareAndSwap(server, (server+1)%int64(len(c.servers)))
	}
}

// retries are the pauses between the attempts of one request.
type retries struct {
	client   *Client
	deadline time.Time // zero if there is none
	pause    time.Duration
	failures int
}

func (c *Client) newRetries() *retries {
	return &retries{client: c, deadline: time.Now().Add(c.options.RetryFor), pause: firstPause}
}

// wait waits for the next attempt, or returns false if there is to be none.
func (r *retries) wait(ctx context.Context, failure *temporaryError) bool {
	r.failures++
	pause := max(failure.retryAfter, r.pause/2+rand.N(r.pause/2))
	wrongAddresses := !r.client.everConnected.Load() && r.failures >= len(r.client.servers)
	if wrongAddresses || !r.deadline.IsZero() && time.Until(r.deadline) < pause {
		return false
	}
	if onRetry := r.client.options.OnRetry; onRetry != nil {
		onRetry(failure.cause)
	}
	r.pause = min(2*r.pause, longestPause)
	select {
	case <-time.After(pause):
		return true
	case <-ctx.Done():
		return false
	}
}
