package yield

import (
	"sync/atomic"
	"time"
)

const (
	// slice is how long a Pacer keeps a processor from requests.
	slice = 250 * time.Microsecond
	// rest is how long it sleeps for a write, and how long it works at least before it does so again.
	rest = time.Millisecond
)

// writes are the short ones that are under way in the process.
var writes atomic.Int64

// BeginWrite has pacers leave their cores idle half of the time until EndWrite. The kernel syncs a log in a thread that is bound to
// one core, and that may wait behind a busy thread for a whole time slice, or for many if the process has a high priority.
func BeginWrite() { writes.Add(1) }

// EndWrite ends one BeginWrite.
func EndWrite() { writes.Add(-1) }

// Pacer is for one goroutine whose work has many places to yield at. Its first Yield does.
type Pacer struct{ yielded, rested time.Time }

// Yield gives way to requests if a slice has passed since the last time.
func (p *Pacer) Yield() {
	if time.Since(p.yielded) < slice {
		return
	}
	ToRequests()
	toThreadsSparingly()
	if writes.Load() > 0 && time.Since(p.rested) >= rest {
		time.Sleep(rest)
		p.rested = time.Now()
	}
	p.yielded = time.Now()
}

var (
	start = time.Now()
	// keepCores is the time from start until which no pacer gives way to threads.
	keepCores atomic.Int64
)

// toThreadsSparingly spends at most a third of the time on that. The thread of a busy program takes a whole time slice each time.
func toThreadsSparingly() {
	if began := time.Since(start); int64(began) >= keepCores.Load() {
		toThreads()
		keepCores.Store(int64(began + 3*(time.Since(start)-began)))
	}
}
