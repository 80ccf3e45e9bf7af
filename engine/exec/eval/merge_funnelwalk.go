package eval

import (
	"cmp"
	"slices"

	"github.com/musterdb/muster/engine/internal/sequence"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// funnelWalk finds the way of one contact through a funnel. It is a depth-first search over the contact's events, earliest first, so the
// first attempt that comes so far is the one that counts. Unless the funnel wants the furthest attempt, it never backtracks.
//
// An event is closed for a step once it is known that trying it again cannot lead further. That makes the search linear in the
// events, unless filters refer to earlier steps or the funnel has SPANNING.
type funnelWalk struct {
	funnel *funnel
	row    *mergedRow

	// The attempt that counts. A step with NOT has no entry.
	reached int // steps, those with NOT included
	took    [sequence.MaxSteps]int64
	taken   [sequence.MaxSteps]sequence.Event

	// The attempt at hand.
	chosen [sequence.MaxSteps]sequence.Event
	places []int // of the chosen events among the contact's, in the order of the positive steps

	reachable int // the steps up to the first positive one that none of the contact's events fits
	// skips has for each step and place 0 if the event is open, or else a later place before which all events are closed.
	skips     [sequence.MaxSteps][]int32
	closedEnd int // no event from this place on is closed
	work      int // events that were looked at
}

// funnelBudget bounds the events that are looked at for one contact, beyond one pass for each step. It takes about a second.
const funnelBudget = 100_000_000

// run walks with the events of the row at hand.
func (k *funnelWalk) run(f *funnel, r *mergedRow) error {
	r.load(r.of)
	k.funnel = f
	k.row = r
	k.reached = 0
	k.places = k.places[:0]
	k.work = -len(f.x.Steps) * len(r.events)
	if f.furthest {
		k.beginBacktracking()
	}
	if err := k.extend(0); err != nil {
		return err
	}
	return r.w.Check()
}

// value returns what a step of the attempt that counts is worth.
func (k *funnelWalk) value(x *plan.FunnelStep) scalar.Value {
	switch {
	case k.reached <= x.Step:
		return scalar.Value{}
	case x.Prop == nil:
		return scalar.Value{Value: schema.Value{Kind: schema.KindDuration, I: k.took[x.Step]}}
	}
	b, i := k.row.of.find(k.taken[x.Step].Ref)
	return scalar.Of(k.row.w.propAt(x.Prop, b.event, b.block, k.row.chunk, i))
}

// beginBacktracking opens all events, and finds how far the contact can come at best.
func (k *funnelWalk) beginBacktracking() {
	events := k.row.events
	fitted := uint32(0)
	for i := range events {
		fitted |= events[i].Fits
	}
	k.reachable = 0
	k.closedEnd = 0
	for step, s := range k.funnel.x.Steps {
		if s.Not {
			continue
		}
		if fitted>>step&1 == 0 {
			return
		}
		k.reachable = step + 1
		k.skips[step] = append(k.skips[step][:0], make([]int32, len(events))...)
	}
}

// extend tries events for the next positive step, after the attempt at hand has passed so many steps. Its recursion is as deep as the
// funnel is long.
func (k *funnelWalk) extend(passed int) error {
	f := k.funnel
	step := passed
	for step < len(f.x.Steps) && f.x.Steps[step].Not {
		step++
	}
	if step == len(f.x.Steps) || f.furthest && step >= k.reachable {
		return nil
	}
	from, to, until := k.candidates(step)
	for {
		at, err := k.find(step, from, to, until)
		if at < 0 || err != nil {
			return err
		}
		barrier, err := k.try(passed, step, at)
		// An event with NOT that comes before this candidate also comes before all later ones.
		barsLater := barrier >= 0 && barrier < at
		if err != nil || !f.furthest || barsLater || k.reached == k.reachable {
			return err
		}
		from = at + 1
	}
}

// candidates returns the range of places in which the event of a positive step can be, and its last instant.
func (k *funnelWalk) candidates(step int) (from, to int, until int64) {
	f := k.funnel
	events := k.row.events
	if step == 0 {
		return 0, len(events), f.x.Window.To
	}
	previous := k.places[len(k.places)-1]
	until = f.deadline(step, k.chosen[0].Time, events[previous].Time)
	if f.x.Steps[step].Next {
		return previous + 1, min(len(events), previous+2), until
	}
	return k.sameTimeFrom(previous), len(events), until
}

// try takes the event at a place for a positive step, and goes on from there. It returns the place of an event of a step with NOT that
// forbids this, or −1.
func (k *funnelWalk) try(passed, step, at int) (barrier int, err error) {
	k.chosen[step] = k.row.events[at]
	k.places = append(k.places, at)
	defer func() { k.places = k.places[:len(k.places)-1] }()
	barrier, err = k.barrier(passed, step)
	if barrier >= 0 || err != nil {
		return barrier, err
	}
	if step >= k.reached {
		k.keepAttempt(step)
	}
	if !k.funnel.furthest {
		return -1, k.extend(step + 1)
	}
	if step == 0 && k.funnel.spanning.Bounded() {
		k.reopen(at)
	}
	if k.isIndependent(step) {
		k.close(step, at)
	}
	return -1, k.extend(step + 1)
}

// keepAttempt makes the attempt at hand, which has just come to a step, the one that counts.
func (k *funnelWalk) keepAttempt(step int) {
	k.reached = step + 1
	previous := k.chosen[0].Time
	for i, s := range k.funnel.x.Steps[:k.reached] {
		if s.Not {
			continue
		}
		k.taken[i] = k.chosen[i]
		k.took[i] = k.chosen[i].Time - previous
		previous = k.chosen[i].Time
	}
}

// barrier returns the place of an event of a step with NOT, between the last two positive steps of the attempt at hand; or −1.
func (k *funnelWalk) barrier(passed, step int) (int, error) {
	events := k.row.events
	for not := passed; not < step; not++ {
		previous := k.places[len(k.places)-2]
		until := min(k.chosen[step].Time, k.funnel.within[not].End(events[previous].Time))
		at, err := k.find(not, k.sameTimeFrom(previous), len(events), until)
		if at >= 0 || err != nil {
			return at, err
		}
	}
	return -1, nil
}

// find returns the first place in a range whose event is open, fits a step, is not chosen yet and is no later than an instant; or −1.
func (k *funnelWalk) find(step, from, to int, until int64) (int, error) {
	f := k.funnel
	r := k.row
	// A step with NOT closes nothing: the walk backtracks over positive steps only.
	closes := f.furthest && !f.x.Steps[step].Not
	for at := from; ; at++ {
		if closes {
			at = k.firstOpen(step, at)
		}
		if at >= to || r.events[at].Time > until {
			return -1, nil
		}
		if err := k.countWork(); err != nil {
			return -1, err
		}
		e := &r.events[at]
		switch {
		case e.Fits>>step&1 == 0:
			if closes {
				k.close(step, at)
			}
		case slices.Contains(k.places, at):
		case f.links[step].Cond == nil:
			return at, nil
		default:
			ok, err := r.fits(&f.links[step], e, k.chosen[:])
			if ok || err != nil {
				return at, err
			}
		}
	}
}

// countWork notes that an event was looked at. Now and then it asks whether the statement has ended, or the budget is spent.
func (k *funnelWalk) countWork() error {
	k.work++
	switch {
	case k.work%4096 != 0:
		return nil
	case k.work > funnelBudget:
		return k.row.tooManyCombinations()
	}
	return k.row.w.Check()
}

// sameTimeFrom returns the first place whose event has the time of that at a place.
func (k *funnelWalk) sameTimeFrom(at int) int {
	events := k.row.events
	if at == 0 || events[at-1].Time < events[at].Time {
		return at
	}
	first, _ := slices.BinarySearchFunc(events[:at], events[at].Time, func(e sequence.Event, time int64) int { return cmp.Compare(e.Time, time) })
	return first
}

// isIndependent says whether the rest of the attempt at hand depends on nothing but the event that was just chosen for a step, and on
// the time of the first step.
func (k *funnelWalk) isIndependent(step int) bool {
	if k.funnel.lastLinked > step {
		return false
	}
	// An earlier step may have taken an event of the same instant, which a later step could take in another attempt.
	laterSteps := (uint32(1)<<len(k.funnel.x.Steps) - 1) >> (step + 1) << (step + 1)
	for _, place := range k.places[:len(k.places)-1] {
		e := &k.row.events[place]
		if e.Time == k.chosen[step].Time && e.Fits&laterSteps != 0 {
			return false
		}
	}
	return true
}

func (k *funnelWalk) close(step, at int) {
	k.skips[step][at] = int32(at + 1)
	k.closedEnd = max(k.closedEnd, at+1)
}

// firstOpen returns the first place from one on whose event is open for a step, or the number of events. It shortens the way there for
// the next call, as a union-find structure does.
func (k *funnelWalk) firstOpen(step, from int) int {
	skips := k.skips[step]
	open := from
	for open < len(skips) && skips[open] != 0 {
		open = int(skips[open])
	}
	for at := from; at < open; {
		next := int(skips[at])
		skips[at] = int32(open)
		at = next
	}
	return open
}

// reopen opens the events of all later steps for an attempt that begins at a place, since SPANNING gives it more time than those before.
func (k *funnelWalk) reopen(first int) {
	from := k.sameTimeFrom(first)
	if from >= k.closedEnd {
		return
	}
	for step := 1; step < k.reachable; step++ {
		if !k.funnel.x.Steps[step].Not {
			clear(k.skips[step][from:k.closedEnd])
		}
	}
	k.closedEnd = from
}
