package httpd

import (
	"context"
	"hash/maphash"
	"net/http"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"
)

// Requests without a valid login fall under no token's limit. One address gets a burst of answers to them at once, and after
// it one for each interval.
const (
	strangerInterval = 50 * time.Millisecond
	strangerBurst    = 100
	maxStrangerDelay = 5 * time.Second
	maxDelayed       = 2048 // requests, of all addresses
)

// strangers paces the answers to requests without a valid login. Addresses share slots by a hash, so its size is fixed.
type strangers struct {
	seed    maphash.Seed
	delayed atomic.Int64

	mu     sync.Mutex
	paidAt [4096]time.Time // when the answers so far would have left, at one for each interval
}

// delay counts an answer to a client, and returns how long it is to wait.
func (s *strangers) delay(client string, now time.Time) time.Duration {
	addr, _ := netip.ParseAddr(hostName(client))      // what is no address shares a slot
	network, _ := addr.Prefix(min(addr.BitLen(), 64)) // the length fits the address
	const free = strangerBurst * strangerInterval
	s.mu.Lock()
	defer s.mu.Unlock()
	paidAt := &s.paidAt[maphash.Comparable(s.seed, network)%uint64(len(s.paidAt))]
	debt := min(max(paidAt.Sub(now), 0)+strangerInterval, free+maxStrangerDelay)
	*paidAt = now.Add(debt)
	return debt - free
}

// holdBack waits for the turn of an answer, which is short and so still in the server's buffer.
func (s *strangers) holdBack(ctx context.Context, client string) {
	delay := s.delay(client, time.Now())
	if delay <= 0 {
		return
	}
	defer s.delayed.Add(-1)
	if s.delayed.Add(1) > maxDelayed {
		panic(http.ErrAbortHandler)
	}
	select {
	case <-time.After(delay):
	case <-ctx.Done():
	}
}
