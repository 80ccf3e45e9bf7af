package eval

import (
	"slices"

	"github.com/musterdb/muster/engine/internal/sequence"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// funnel is a sequence through which each contact comes some steps far. Part i of its event merge is step i.
type funnel struct {
	*sequenceOf
	x          *plan.Sequence
	eventMerge *eventMerge
	events     []eventsOf // that its filters and its window look at
	within     []sequence.Span
	spanning   sequence.Span
	// plain says that a step depends on nothing but the times of those before it, and that the window is the same for all.
	plain bool
	// sharesEvents says that an event type is in several steps.
	sharesEvents bool
	// furthest has every choice of events tried. Otherwise each step takes the earliest event that fits.
	furthest bool
	// lastLinked is the last step whose filter refers to an earlier one; 0 if none does.
	lastLinked int
	// prefixes has for each step but the first the condition that the sequence holds up to it. Only a plain funnel with furthest has them.
	prefixes []node
}

// funnelOf compiles the sequence of a funnel, once for all its steps.
func (c *compiler) funnelOf(step *plan.FunnelStep) (*funnel, error) {
	x := step.Of
	if c.funnel != nil && c.funnel.x == x {
		return c.funnel, nil
	}
	j, err := c.sequence(x)
	if err != nil {
		return nil, err
	}
	f := &funnel{sequenceOf: j.ask.(*sequenceOf), x: x, eventMerge: j, spanning: sequence.NewSpan(x.Spanning, c.zone()), plain: x.Window.Own == nil}
	f.furthest = step.Furthest
	var earlier []schema.EventID
	for i, s := range x.Steps {
		for _, event := range s.Sel.Events {
			f.sharesEvents = f.sharesEvents || slices.Contains(earlier, event)
		}
		earlier = append(earlier, s.Sel.Events...)
		if f.links[i].Cond != nil {
			f.lastLinked = i
		}
		f.within = append(f.within, sequence.NewSpan(s.Within, c.zone()))
		f.plain = f.plain && !s.Not && !s.Next && f.links[i].Cond == nil
	}
	j.ask, c.funnel, c.slow, c.own = f, f, true, true
	for steps := 2; f.plain && f.furthest && steps <= len(x.Steps); steps++ {
		prefix := *x
		prefix.Steps = x.Steps[:steps]
		holds, err := c.mergeNode(&prefix, false)
		if err != nil {
			return nil, err
		}
		f.prefixes = append(f.prefixes, holds)
	}
	f.events, err = c.eventsOf(j.extra)
	return f, err
}

// deadline returns the last instant at which a step may be, given the times of the first step and of the one before it.
func (f *funnel) deadline(step int, first, previous int64) int64 {
	return min(f.within[step].End(previous), f.spanning.End(first))
}

// FunnelStep answers from the gathered events.
func (r *Row) FunnelStep(x *plan.FunnelStep) (scalar.Value, error) {
	j, err := r.mergedRow(x)
	if err != nil {
		return scalar.Value{}, err
	}
	var walk funnelWalk
	if err := walk.run(j.of.of.ask.(*funnel), j); err != nil {
		return scalar.Value{}, err
	}
	return walk.value(x), nil
}
