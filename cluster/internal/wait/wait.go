// Package wait lets time pass, unless a context ends first.
package wait

import (
	"context"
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
