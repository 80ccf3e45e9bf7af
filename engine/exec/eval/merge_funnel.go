package eval

import (
	"slices"

	"github.com/musterdb/muster/engine/internal/sequence"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// funnel is a sequence of which each step takes the earliest event that fits. Part i of its event merge is step i.
type funnel struct {
	*sequenceOf
	x          *plan.Sequence
	eventMerge *eventMerge
	events     []eventsOf // that its filters and its window look at
	within     []sequence.Span
	spanning   sequence.Span
	// plain says that a step depends on nothing but the times of those before it, and that the window is the same for all.
	plain bool
}

// funnelOf compiles the sequence of a funnel, once for all its steps.
func (c *compiler) funnelOf(x *plan.Sequence) (*funnel, error) {
	if c.funnel != nil && c.funnel.x == x {
		return c.funnel, nil
	}
	j, err := c.sequence(x)
	if err != nil {
		return nil, err
	}
	f := &funnel{sequenceOf: j.ask.(*sequenceOf), x: x, eventMerge: j, spanning: sequence.NewSpan(x.Spanning, c.zone()), plain: x.Window.Own == nil}
	for i, s := range x.Steps {
		f.within = append(f.within, sequence.NewSpan(s.Within, c.zone()))
		f.plain = f.plain && !s.Not && !s.Next && f.links[i].Cond == nil
	}
	j.ask, c.funnel, c.slow, c.own = f, f, true, true
	f.events, err = c.eventsOf(j.extra)
	return f, err
}

// deadline returns the last instant at which a step may be, given the times of the first step and of the one before it.
func (f *funnel) deadline(step int, first, previous int64) int64 {
	return min(f.within[step].End(previous), f.spanning.End(first))
}

// funnelWalk is the way of one contact through a funnel.
type funnelWalk struct {
	reached int // steps, those with NOT included
	took    [sequence.MaxSteps]int64
	chosen  [sequence.MaxSteps]sequence.Event
	places  []int // of the chosen events among the contact's, in the order of the positive steps
}

// run walks with the events of the row at hand.
func (k *funnelWalk) run(f *funnel, r *mergedRow) error {
	r.load(r.of)
	k.reached, k.places = 0, k.places[:0]
	for step, s := range f.x.Steps {
		if s.Not {
			continue
		}
		at, err := k.earliest(f, r, step)
		if at < 0 || err != nil {
			return err
		}
		k.chosen[step], k.places = r.events[at], append(k.places, at)
		if step > 0 {
			previous := k.chosen[k.reached-1].Time
			if barred, err := k.barred(f, r, step, previous); barred || err != nil {
				return err
			}
			k.took[step] = r.events[at].Time - previous
		}
		k.reached = step + 1
	}
	return r.w.Check()
}

// earliest returns the place of the first event that fits a positive step, or −1.
func (k *funnelWalk) earliest(f *funnel, r *mergedRow, step int) (int, error) {
	from, to := 0, len(r.events)
	if step > 0 {
		previous := k.places[len(k.places)-1]
		if from = sameTimeFrom(r.events, previous); f.x.Steps[step].Next {
			from, to = previous+1, min(to, previous+2)
		}
		return k.find(f, r, step, from, to, f.deadline(step, k.chosen[0].Time, r.events[previous].Time))
	}
	return k.find(f, r, step, from, to, f.x.Window.To)
}

// barred says whether a step with NOT has an event between the positive step at a time and the one that was just chosen.
func (k *funnelWalk) barred(f *funnel, r *mergedRow, step int, previous int64) (bool, error) {
	for not := k.reached; not < step; not++ {
		from := sameTimeFrom(r.events, k.places[len(k.places)-2])
		at, err := k.find(f, r, not, from, len(r.events), min(k.chosen[step].Time, f.within[not].End(previous)))
		if at >= 0 || err != nil {
			return true, err
		}
	}
	return false, nil
}

// find returns the first place in a range whose event fits a step, is not chosen yet and is no later than an instant; or −1.
func (k *funnelWalk) find(f *funnel, r *mergedRow, step, from, to int, until int64) (int, error) {
	for at := from; at < to && r.events[at].Time <= until; at++ {
		e := &r.events[at]
		if e.Fits>>step&1 == 0 || slices.Contains(k.places, at) {
			continue
		}
		if f.links[step].Cond == nil {
			return at, nil
		}
		if ok, err := r.fits(&f.links[step], e, k.chosen[:]); ok || err != nil {
			return at, err
		}
	}
	return -1, nil
}

// sameTimeFrom returns the first place whose event has the time of that at a place.
func sameTimeFrom(events []sequence.Event, at int) int {
	for at > 0 && events[at-1].Time == events[at].Time {
		at--
	}
	return at
}

// FunnelStep answers from the gathered events.
func (r *Row) FunnelStep(x *plan.FunnelStep) (scalar.Value, error) {
	j, err := r.mergedRow(x)
	if err != nil {
		return scalar.Value{}, err
	}
	var walk funnelWalk
	if err := walk.run(j.of.of.ask.(*funnel), j); err != nil || walk.reached <= x.Step {
		return scalar.Value{}, err
	}
	return scalar.Value{Value: schema.Value{Kind: schema.KindDuration, I: walk.took[x.Step]}}, nil
}
