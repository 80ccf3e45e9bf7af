// Package wait lets time pass, unless a context ends first, and says how much of it between two attempts.
// It also has the lock that may be held meanwhile.
package wait

import (
	"context"
	"math/rand/v2"
	"time"
)

// For returns after d, or when ctx ends. The error is that of ctx.
func For(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
	return ctx.Err()
}

// BackOff is pauses that double from one failure to the next.
type BackOff struct{ First, Longest time.Duration }

// After returns the pause that follows a failure with so many before it. It is shorter by up to a quarter, at random, so that those
// who have failed together do not retry in step.
func (b BackOff) After(failures int) time.Duration {
	d := b.First
	for ; failures > 0 && d < b.Longest; failures-- {
		d *= 2
	}
	d = min(d, b.Longest)
	return d - rand.N(d/4+1)
}
