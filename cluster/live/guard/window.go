package guard

import "slices"

// bucketsPerPeriod bounds the size of a Window.
const bucketsPerPeriod = 64

// Window counts what happened in the last period. It errs upwards: things count for up to a 64th of the period too long.
type Window []Bucket

// Bucket is things that happened from First to Last.
type Bucket struct {
	First int64 `json:"first"`
	Last  int64 `json:"last"`
	Count int   `json:"count"`
}

// add may change w's memory.
func (w Window) add(at, period int64) Window {
	w = w.after(at - period)
	if n := len(w) - 1; n >= 0 && at-w[n].First <= period/bucketsPerPeriod {
		w[n].Last = max(w[n].Last, at)
		w[n].Count = w[n].Count + 1
		return w
	}
	return append(w, Bucket{at, at, 1})
}

func (w Window) after(instant int64) Window {
	for len(w) > 0 && w[0].Last <= instant {
		w = w[1:]
	}
	return w
}

// CountAfter returns how many things happened after an instant.
func (w Window) CountAfter(instant int64) (n int) {
	for _, b := range w.after(instant) {
		n += b.Count
	}
	return n
}

// Burst is what the brake of a trigger has seen up to a position. It spans all groups, so it is kept with the position.
type Burst struct {
	Window  Window `json:"window,omitempty"`
	Tripped int64  `json:"tripped,omitempty"` // the last instant at which there were too many
}

// With returns the burst after some more transitions. Those up to the instant approved do not count.
func (b Burst) With(arrivals []Arrival, brake Quota, approved int64) Burst {
	b.Window = slices.Clone(b.Window.after(approved))
	for i := range arrivals {
		a := &arrivals[i]
		if a.Kind != Wanted || a.Initial || a.At <= approved {
			continue
		}
		b.Window = b.Window.add(a.At, brake.Per)
		if b.Window.CountAfter(a.At-brake.Per) > brake.Count {
			b.Tripped = max(b.Tripped, a.At)
		}
	}
	return b
}
