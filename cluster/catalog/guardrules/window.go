package guardrules

import "slices"

// bucketsPerPeriod bounds the size of a Window.
const bucketsPerPeriod = 64

// Window is a sliding-window counter, the oldest bucket first. It errs upwards: an event counts for up to a 64th of the period too long.
type Window []Bucket

// Bucket counts the events from the instant First to the instant Last, in ms.
type Bucket struct {
	First int64 `json:"first"`
	Last  int64 `json:"last"`
	Count int   `json:"count"`
}

// Add counts an event, and drops the buckets that have left the period. Like append, it may change w's memory.
func (w Window) Add(at, period int64) Window {
	w = w.after(at - period)
	if n := len(w) - 1; n >= 0 && at-w[n].First <= period/bucketsPerPeriod {
		w[n].Last = max(w[n].Last, at)
		w[n].Count = w[n].Count + 1
		return w
	}
	return append(w, Bucket{at, at, 1})
}

// after returns the buckets that have an event after an instant.
func (w Window) after(instant int64) Window {
	for len(w) > 0 && w[0].Last <= instant {
		w = w[1:]
	}
	return w
}

// CountAfter returns how many events happened after an instant.
func (w Window) CountAfter(instant int64) (n int) {
	for _, b := range w.after(instant) {
		n += b.Count
	}
	return n
}

// Burst is the state of a trigger's brake at a position. The brake counts across all shards, so the catalog stores this with the position.
type Burst struct {
	Window  Window `json:"window,omitempty"`
	Tripped int64  `json:"tripped,omitempty"` // the last instant at which there were too many
}

// With returns the burst after some more transitions. Those up to the instant approved do not count.
func (b Burst) With(arrivals []Arrival, brake Quota, approved int64) Burst {
	// The catalog shares the old window with its readers, so this works on a copy.
	b.Window = slices.Clone(b.Window.after(approved))
	for i := range arrivals {
		a := &arrivals[i]
		if a.Kind != Wanted || a.Initial || a.At <= approved {
			continue
		}
		b.Window = b.Window.Add(a.At, brake.Per)
		if b.Window.CountAfter(a.At-brake.Per) > brake.Count {
			b.Tripped = max(b.Tripped, a.At)
		}
	}
	return b
}
