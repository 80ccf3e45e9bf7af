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
	if writes.Load() > 0 && time.Since(p.rested) >= rest {
		time.Sleep(rest)
		p.rested = time.Now()
	}
	p.yielded = time.Now()
}
