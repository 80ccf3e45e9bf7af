package main

import (
	"context"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

// A start or a load leaves about half as much garbage as there is on the heap. Go keeps that memory for the next burst, however long the
// server then rests.
const (
	restInterval = time.Second
	// restingBytes is the most that a server at rest allocates in a restInterval.
	restingBytes = 1 << 20
	// burstBytes is how much must have been allocated since the last release for another to be worth it.
	burstBytes = 16 << 20
	// releaseEvery spares a server with frequent bursts the collections, and the page faults of taking the memory back.
	releaseEvery = 10 * time.Minute
)

// releaseGarbageAtRest returns garbage to the operating system when a burst of work is over, until ctx ends.
func releaseGarbageAtRest(ctx context.Context) {
	ticks := time.Tick(restInterval)
	allocated := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}}
	var bursts burstDetector
	for {
		select {
		case <-ctx.Done():
			return
		case now := <-ticks:
			metrics.Read(allocated)
			if bursts.ended(now, allocated[0].Value.Uint64()) {
				runtime.GC() // pools keep their buffers through one collection
				debug.FreeOSMemory()
			}
		}
	}
}

// burstDetector finds the moments at which garbage should be released.
type burstDetector struct {
	allocated          uint64 // bytes since the process began, at the last call
	allocatedAtRelease uint64
	released           time.Time
}

// ended is called every restInterval, with the bytes that the process has allocated in all.
func (d *burstDetector) ended(now time.Time, allocated uint64) bool {
	resting := allocated-d.allocated <= restingBytes
	d.allocated = allocated
	if !resting || allocated-d.allocatedAtRelease < burstBytes || now.Sub(d.released) < releaseEvery {
		return false
	}
	d.allocatedAtRelease = allocated
	d.released = now
	return true
}
