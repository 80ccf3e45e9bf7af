package fsm

import (
	"time"

	"github.com/musterdb/muster/cluster/admission/yield"
)

const (
	// BulkRows is from how many rows on a change takes milliseconds beside live segments.
	BulkRows = 256
	// bulkPatience bounds the wait for a core, which an entry that sweeps a whole shard may keep for seconds.
	bulkPatience = 50 * time.Millisecond
)

// BulkCores is a semaphore with one slot for each core. Large changes wait here and not in the Go scheduler's queues, where a small
// write would queue after all of them at each of its steps. nil has no bound.
type BulkCores chan struct{}

// take waits for a core, lets requests go first, and returns what gives it back.
func (c BulkCores) take() (release func()) {
	if c != nil {
		select {
		case c <- struct{}{}:
			new(yield.Pacer).Yield()
			return func() { <-c }
		case <-time.After(bulkPatience):
		}
	}
	return func() {}
}

// await is take for work that no client waits for, and which therefore never goes ahead without a core.
func (c BulkCores) await() (release func()) {
	if c == nil {
		return func() {}
	}
	c <- struct{}{}
	return func() { <-c }
}
