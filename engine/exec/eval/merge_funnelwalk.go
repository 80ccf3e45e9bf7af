package eval

import (
	"cmp"
	"slices"

	"github.com/musterdb/muster/engine/internal/sequence"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// funnelWalk searches one contact's path through a funnel. The search is depth first and tries earlier events first, so
// among attempts of equal length the earliest wins. It backtracks only if the funnel wants the furthest attempt.
//
// An event is closed for a step once retrying it cannot get further. That makes the search linear in the events, unless
// filters refer to earlier steps or the funnel has SPANNING.
type funnelWalk struct {
	funnel *funnel
	row    *mergedRow

	// The best attempt so far. A step with NOT has no entry.
	reached int // steps, those with NOT included
	elapsed [sequence.MaxSteps]int64
	taken   [sequence.MaxSteps]sequence.Event

	// The current attempt.
	chosen    [sequence.MaxSteps]sequence.Event
	positions []int // of the chosen events among the contact's, in the order of the positive steps

	reachable int // an upper bound of reached: the steps before the first one that no event matches
	// skips has for each step and position 0 if the event is open, or else a later position before which all events are closed.
	skips     [sequence.MaxSteps][]int32
	closedEnd int // no event from this position on is closed
	work      int // events that were looked at
}

// funnelBudget bounds the events that are looked at for one contact, beyond one pass for each step. It takes about a second.
const funnelBudget = 100_000_000

// run walks with the events of the current row.
func (k *funnelWalk) run(f *funnel, r *mergedRow) error {
	r.load(r.merged)
	k.funnel = f
	k.row = r
	k.reached = 0
	k.positions = k.positions[:0]
	k.work = -len(f.x.Steps) * len(r.events)
	if f.furthest {
		k.beginBacktracking()
	}
	if err := k.extend(0); err != nil {
		return err
	}
	return r.w.Check()
}

// value returns a step's elapsed time or property in the best attempt, or null if the step was not reached.
func (k *funnelWalk) value(x *plan.FunnelStep) scalar.Value {
	switch {
	case k.reached <= x.Step:
		return scalar.Value{}
	case x.Prop == nil:
		return scalar.Value{Value: schema.Value{Kind: schema.KindDuration, I: k.elapsed[x.Step]}}
	}
	b, i := k.row.merged.find(k.taken[x.Step].Ref)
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

// extend tries events for the next positive step, given the number of steps passed. The recursion depth is the funnel's
// length.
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

// candidates returns the range of positions in which the event of a positive step can be, and its last instant.
func (k *funnelWalk) candidates(step int) (from, to int, until int64) {
	f := k.funnel
	events := k.row.events
	if step == 0 {
		return 0, len(events), f.x.Window.To
	}
	previous := k.positions[len(k.positions)-1]
	until = f.deadline(step, k.chosen[0].Time, events[previous].Time)
	if f.x.Steps[step].Next {
		return previous + 1, min(len(events), previous+2), until
	}
	return k.sameTimeFrom(previous), len(events), until
}

// try matches a positive step to the event at a position, and continues. It returns the position of a NOT step's event that
// forbids this, or -1.
func (k *funnelWalk) try(passed, step, at int) (barrier int, err error) {
	k.chosen[step] = k.row.events[at]
	k.positions = append(k.positions, at)
	defer func() { k.positions = k.positions[:len(k.positions)-1] }()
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

// keepAttempt records the current attempt, which has just reached step, as the best.
func (k *funnelWalk) keepAttempt(step int) {
	k.reached = step + 1
	previous := k.chosen[0].Time
	for i, s := range k.funnel.x.Steps[:k.reached] {
		if s.Not {
			continue
		}
		k.taken[i] = k.chosen[i]
		k.elapsed[i] = k.chosen[i].Time - previous
		previous = k.chosen[i].Time
	}
}

// barrier returns the position of an event of a step with NOT, between the last two positive steps of the current attempt; or -1.
func (k *funnelWalk) barrier(passed, step int) (int, error) {
	events := k.row.events
	for not := passed; not < step; not++ {
		previous := k.positions[len(k.positions)-2]
		until := min(k.chosen[step].Time, k.funnel.within[not].End(events[previous].Time))
		at, err := k.find(not, k.sameTimeFrom(previous), len(events), until)
		if at >= 0 || err != nil {
			return at, err
		}
	}
	return -1, nil
}

// find returns the first position in a range with an open, unused event that matches the step by the deadline, or -1.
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
		case slices.Contains(k.positions, at):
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

// countWork counts one examined event, and periodically checks for cancellation and the budget.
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

// sameTimeFrom returns the first position with the same time as position at.
func (k *funnelWalk) sameTimeFrom(at int) int {
	events := k.row.events
	if at == 0 || events[at-1].Time < events[at].Time {
		return at
	}
	first, _ := slices.BinarySearchFunc(events[:at], events[at].Time, func(e sequence.Event, time int64) int { return cmp.Compare(e.Time, time) })
	return first
}

// isIndependent reports whether the rest of the current attempt depends on nothing but the event that was just chosen for a step, and on
// the time of the first step.
func (k *funnelWalk) isIndependent(step int) bool {
	if k.funnel.lastLinked > step {
		return false
	}
	// An earlier step may have taken an event of the same instant, which a later step could take in another attempt.
	laterSteps := (uint32(1)<<len(k.funnel.x.Steps) - 1) >> (step + 1) << (step + 1)
	for _, position := range k.positions[:len(k.positions)-1] {
		e := &k.row.events[position]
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

// firstOpen returns the first open position at or after from, or the number of events. It compresses the path, as union-find
// does.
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

// reopen opens the events of all later steps for an attempt that begins at a position, since SPANNING gives it more time than those before.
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
