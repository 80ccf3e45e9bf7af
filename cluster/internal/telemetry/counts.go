package telemetry

import (
	"iter"
	"maps"
	"sync"
	"sync/atomic"

	"github.com/musterdb/muster/query/diag"
)

// Counts has a counter for each key. Keys are never forgotten, so they must be of the server's making, not of a client's.
type Counts[K comparable] struct {
	mu sync.RWMutex
	of map[K]*atomic.Uint64
}

// Add raises the counter of a key. With 0 the key is listed from now on.
func (c *Counts[K]) Add(key K, n uint64) {
	c.mu.RLock()
	counter := c.of[key]
	c.mu.RUnlock()
	if counter == nil {
		counter = c.create(key)
	}
	counter.Add(n)
}

func (c *Counts[K]) create(key K) *atomic.Uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.of == nil {
		c.of = map[K]*atomic.Uint64{}
	}
	if c.of[key] == nil {
		c.of[key] = new(atomic.Uint64)
	}
	return c.of[key]
}

// All returns the counts of now, in no order.
func (c *Counts[K]) All() iter.Seq2[K, uint64] {
	c.mu.RLock()
	defer c.mu.RUnlock()
	counts := make(map[K]uint64, len(c.of))
	for key, counter := range c.of {
		counts[key] = counter.Load()
	}
	return maps.All(counts)
}

// Request is a kind of request with its outcome, as its protocol names them.
type Request struct{ Protocol, Route, Status string }

// Failure is why a request failed.
type Failure struct {
	Code   diag.Code
	Reason diag.Reason
}

// OfServer says whether the server is at fault, or is short of something, rather than the request.
func (f Failure) OfServer() bool { return f.Code == diag.Unavailable || f.Code == diag.Internal }

// Traffic counts the requests of all protocols.
type Traffic struct {
	Requests Counts[Request]
	Failures Counts[Failure]
}

// ListServerFailures has the failures of the server listed before they occur: Prometheus sees no rise in a counter that begins above 0.
func (t *Traffic) ListServerFailures() {
	t.Failures.Add(Failure{Code: diag.Internal}, 0)
	for _, reason := range []diag.Reason{"", diag.DiskFull, diag.MemoryFull, diag.QuotaExceeded, diag.Stopping, diag.Busy, diag.NoLeader, diag.Overloaded, diag.OutcomeUnknown} {
		t.Failures.Add(Failure{diag.Unavailable, reason}, 0)
	}
}
