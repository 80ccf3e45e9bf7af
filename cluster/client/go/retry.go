package muster

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"time"
)

const (
	firstPause   = 50 * time.Millisecond
	longestPause = 2 * time.Second
)

// call returns the whole answer of a request, which it sends as often as is safe.
func (c *Client) call(ctx context.Context, r *request) (*answer, error) {
	if r.writes {
		defer c.session.noteWrite(r)
	}
	retries, mayHaveWritten := c.newRetries(), false
	for {
		a := c.newAttempt(ctx, r)
		whole, err := a.run()
		if err == nil {
			c.nodes.use(a.node)
			return whole, nil
		}
		if failure, ok := errors.AsType[*temporaryError](a.explain(err)); ok && ctx.Err() == nil {
			c.nodes.leave(a.node, failure)
			mayHaveWritten = mayHaveWritten || r.writes && !failure.harmless
			if (r.repeatable || failure.harmless) && !failure.slow && retries.wait(ctx, failure) {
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

func (a *attempt) run() (*answer, error) {
	defer a.close()
	if err := a.open(); err != nil {
		return nil, err
	}
	whole, err := a.answer()
	a.client.session.join(a.response.Trailer.Get(sessionHeader))
	return whole, err
}

// retries are the pauses between the attempts of one request.
type retries struct {
	client   *Client
	deadline time.Time // counts from the first failure, which may come late in a long statement
	endless  bool
	pause    time.Duration
	failures int
}

func (c *Client) newRetries() *retries {
	return &retries{client: c, pause: firstPause}
}

// wait waits for the next attempt, or returns false if there is to be none.
func (r *retries) wait(ctx context.Context, failure *temporaryError) bool {
	r.failures++
	if r.failures == 1 {
		r.deadline = time.Now().Add(r.client.options.RetryFor)
	}
	pause := max(failure.retryAfter, r.pause/2+rand.N(r.pause/2))
	wrongAddresses := !r.client.everConnected.Load() && r.failures >= len(r.client.nodes.all)
	if wrongAddresses || !r.endless && time.Until(r.deadline) < pause {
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
