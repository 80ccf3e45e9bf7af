package auth

import (
	"sync/atomic"
	"time"

	"github.com/musterdb/muster/query/diag"
)

// rate allows one event in each interval, and so many at once after a pause. No interval is longer than a second.
type rate struct {
	interval time.Duration
	burst    int64
}

// bucket is a token bucket, stored as the instant at which it is full again. The zero value is full.
type bucket struct{ fullAt atomic.Int64 }

var processStart = time.Now()

// next returns when the bucket is full after one more event, and whether it has room for that.
func (r rate) next(fullAt int64) (int64, bool) {
	now := int64(time.Since(processStart))
	next := max(fullAt, now) + int64(r.interval)
	return next, next-now <= r.burst*int64(r.interval)
}

func (b *bucket) empty(r rate) bool {
	_, ok := r.next(b.fullAt.Load())
	return !ok
}

func (b *bucket) take(r rate) bool {
	for {
		old := b.fullAt.Load()
		if next, ok := r.next(old); !ok || b.fullAt.CompareAndSwap(old, next) {
			return ok
		}
	}
}

func rateLimited(format string, args ...any) error {
	err := diag.New(diag.RateLimited, diag.Span{}, format, args...).WithHint("try again in a second")
	err.RetryAfter = time.Second
	return err
}
