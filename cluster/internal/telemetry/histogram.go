// Package telemetry owns what the layers of a server share to explain an incident: histograms of durations, counts of requests, the
// group that a request failed in, and a log that thins what repeats. It publishes nothing; cluster/httpd does.
package telemetry

import (
	"sync/atomic"
	"time"
)

// Bounds are the upper ends of a histogram's buckets but the last, which has none.
var Bounds = [...]time.Duration{
	100 * time.Microsecond, 250 * time.Microsecond, 500 * time.Microsecond, time.Millisecond, 2500 * time.Microsecond, 5 * time.Millisecond,
	10 * time.Millisecond, 25 * time.Millisecond, 50 * time.Millisecond, 100 * time.Millisecond, 250 * time.Millisecond, 500 * time.Millisecond,
	time.Second, 2500 * time.Millisecond, 5 * time.Second, 10 * time.Second, 30 * time.Second, time.Minute,
}

// Histogram counts durations. It is safe for concurrent use.
type Histogram struct {
	Buckets [len(Bounds) + 1]atomic.Uint64 // how many took so long, not those of shorter buckets too
	Nanos   atomic.Uint64                  // all together
}

// Add counts one duration. A nil histogram counts nothing.
func (h *Histogram) Add(took time.Duration) {
	if h == nil {
		return
	}
	i := 0
	for i < len(Bounds) && took > Bounds[i] {
		i++
	}
	h.Buckets[i].Add(1)
	h.Nanos.Add(uint64(max(0, took)))
}

// AddSince counts the time from an instant until now.
func (h *Histogram) AddSince(began time.Time) { h.Add(time.Since(began)) }
