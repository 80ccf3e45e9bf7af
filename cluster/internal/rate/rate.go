// Package rate owns the token bucket by which logins, requests, handshakes and reads are limited. It never waits: its caller does.
package rate

import (
	"sync"
	"time"
)

// Limit allows a burst of turns at once, and after it one for each interval.
type Limit struct {
	Interval time.Duration
	Burst    int64
}

// Bucket is what one client has used of a limit. The zero value is full. It may be used from any goroutine.
type Bucket struct {
	mu     sync.Mutex
	fullAt time.Time // when all turns so far would have come, at one for each interval
}

// Reserve takes a turn and returns the wait for it. If that is longer than patience, it takes none and returns patience.
func (l Limit) Reserve(b *Bucket, patience time.Duration) (wait time.Duration, granted bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	now := time.Now()
	debt := max(b.fullAt.Sub(now), 0) + l.Interval
	if wait = debt - time.Duration(l.Burst)*l.Interval; wait > patience {
		return patience, false
	}
	b.fullAt = now.Add(debt)
	return max(wait, 0), true
}

// Take takes a turn if it needs no wait.
func (l Limit) Take(b *Bucket) bool {
	_, granted := l.Reserve(b, 0)
	return granted
}

// Empty says whether Take would fail.
func (l Limit) Empty(b *Bucket) bool { return b.debt() > time.Duration(l.Burst-1)*l.Interval }

// Exceeded says whether turns beyond the burst are reserved.
func (l Limit) Exceeded(b *Bucket) bool { return b.debt() > time.Duration(l.Burst)*l.Interval }

// Refund gives turns back.
func (l Limit) Refund(b *Bucket, turns int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.fullAt = b.fullAt.Add(-time.Duration(turns) * l.Interval)
}

// Reset makes the bucket full.
func (b *Bucket) Reset() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.fullAt = time.Time{}
}

// debt returns how long the bucket needs to be full again.
func (b *Bucket) debt() time.Duration {
	b.mu.Lock()
	defer b.mu.Unlock()
	return max(time.Until(b.fullAt), 0)
}
