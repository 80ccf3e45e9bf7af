package eval

import (
	"slices"

	"github.com/musterdb/muster/engine/internal/sequence"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// funnel is a sequence for which each contact's progress is measured. Part i of its event merge is step i.
type funnel struct {
	*sequenceEvaluator
	x          *plan.Sequence
	eventMerge *eventMerge
	events     []timelineSpec // the timelines that its filters and window need
	within     []sequence.Span
	spanning   sequence.Span
	// plain is set if a step depends only on the times of earlier steps, and all contacts share the window.
	plain bool
	// sharesEvents says that an event type is in several steps.
	sharesEvents bool
	// furthest tries every choice of events. Otherwise each step takes the earliest event that matches.
	furthest bool
	// lastLinked is the last step whose filter refers to an earlier one; 0 if none does.
	lastLinked int
	// prefixes tests, for each step after the first, whether the sequence matches up to it. It is set only if plain and
	// furthest are.
	prefixes []node
}

// funnelOf compiles the sequence of a funnel, once for all its steps.
func (c *compiler) funnelOf(step *plan.FunnelStep) (*funnel, error) {
	x := step.Of
	if c.funnel != nil && c.funnel.x == x {
		return c.funnel, nil
	}
	merge, err := c.sequence(x)
	if err != nil {
		return nil, err
	}
	f := &funnel{
		sequenceEvaluator: merge.evaluator.(*sequenceEvaluator),
		x:                 x,
		eventMerge:        merge,
		spanning:          sequence.NewSpan(x.Spanning, c.zone()),
		plain:             x.Window.Own == nil,
	}
	f.furthest = step.Furthest

	// Find out which features the steps use, since that decides how the funnel is evaluated.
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
	merge.evaluator = f
	c.funnel = f
	c.slow = true
	c.viewSpecific = true

	f.plain = f.plain && fastpath.On(fastpath.FunnelByBlocks)

	// In a plain funnel, a contact reaches a step if the sequence up to that step matches.
	for steps := 2; f.plain && f.furthest && steps <= len(x.Steps); steps++ {
		prefix := *x
		prefix.Steps = x.Steps[:steps]
		holds, err := c.mergeNode(&prefix, false)
		if err != nil {
			return nil, err
		}
		f.prefixes = append(f.prefixes, holds)
	}
	f.events, err = c.timelineSpecs(merge.extra)
	return f, err
}

// deadline returns the last instant at which a step may be, given the times of the first step and of the one before it.
func (f *funnel) deadline(step int, first, previous int64) int64 {
	return min(f.within[step].End(previous), f.spanning.End(first))
}

// FunnelStep is evaluated on the gathered events.
func (r *Row) FunnelStep(x *plan.FunnelStep) (scalar.Value, error) {
	merge, err := r.mergedRow(x)
	if err != nil {
		return scalar.Value{}, err
	}
	var walk funnelWalk
	if err := walk.run(merge.merged.merge.evaluator.(*funnel), merge); err != nil {
		return scalar.Value{}, err
	}
	return walk.value(x), nil
}
