package eval

import (
	"slices"

	"github.com/musterdb/muster/engine/internal/sequence"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/tile"
)

// forwardMatcher matches a sequence by merging the list of each step with that of the next, in time order. An event stays in its
// list if the sequence can get as far as it, and then has a deadline for the next step. A row matches if an event of the last step stays.
//
// A merge sees only adjacent steps. It ignores NEXT, and correlations other than one key shared by neighbours, so it can have false
// positives. Such matches are rechecked row by row. Where one event might be used for two steps, a step must be strictly later than
// the one before, and rows that have simultaneous events but no match are rechecked.
type forwardMatcher struct {
	eventMerge *eventMerge
	steps      []forwardStep // the steps without NOT
	spanning   sequence.Span
	clock      int64
	inexact    bool // a constraint is ignored, so matches need a recheck
	isStrict   bool // two of the steps share an event type
	keyedSteps int
}

type forwardStep struct {
	part    int
	keyed   bool          // its events have the key of the sequence
	sameKey bool          // the next positive step's event must have its key
	within  sequence.Span // from its event to that of the next positive step
	absent  []absentStep  // the NOT steps between the two
}

// absentStep is a step with NOT. An event that is chosen for a positive step does not count for it.
type absentStep struct {
	part   int
	keyed  bool
	within sequence.Span

	mayBeChosen, mayBeChosenLater bool
}

// newForwardMatcher returns nil if most rows would need a recheck: a constraint is ignored, and no time bound or key is
// selective.
func newForwardMatcher(merge *eventMerge, x *plan.Sequence, links *sequence.Links, zone *calendar.Zone) mergeFastPath {
	m := &forwardMatcher{eventMerge: merge, spanning: sequence.NewSpan(x.Spanning, zone), clock: x.Clock}
	for i, s := range x.Steps {
		isKeyed := merge.hasKeys && links.ByKey>>i&1 != 0
		if i > 0 {
			m.link(x.Steps, i, isKeyed, links.Uses[i] != 0, sequence.NewSpan(s.Within, zone))
		}
		if !s.Not {
			m.steps = append(m.steps, forwardStep{part: i, keyed: isKeyed})
			m.isStrict = m.isStrict || mayBeChosen(x.Steps[:i], s.Sel)
			m.keyedSteps += int(kernel.Bit(isKeyed))
		}
	}
	isSelective := x.Spanning != nil || slices.ContainsFunc(m.steps, func(s forwardStep) bool { return s.within.Bounded() || s.sameKey })
	if m.inexact && !isSelective || !fastpath.On(fastpath.ForwardMatcher) {
		return nil
	}
	m.inexact = m.inexact || x.Spanning != nil && len(m.steps) > 2 && !m.latestIsBest()
	return m
}

// link adds what step i demands to the positive step before it.
func (m *forwardMatcher) link(steps []plan.Step, i int, isKeyed, isCorrelated bool, within sequence.Span) {
	s, before := &steps[i], &m.steps[len(m.steps)-1]
	checked := isCorrelated && isKeyed && before.keyed
	m.inexact = m.inexact || s.Next || isCorrelated && !checked
	switch {
	case !s.Not:
		before.within = within
		before.sameKey = checked
	case checked || !isCorrelated:
		before.absent = append(before.absent, absentStep{i, checked, within, mayBeChosen(steps, s.Sel), mayBeChosen(steps[i:], s.Sel)})
	}
}

// mayBeChosen reports whether a selector has a type of a positive step among some.
func mayBeChosen(steps []plan.Step, sel *plan.Selector) bool {
	return slices.ContainsFunc(steps, func(s plan.Step) bool {
		return !s.Not && slices.ContainsFunc(s.Sel.Events, func(e schema.EventID) bool { return slices.Contains(sel.Events, e) })
	})
}

// latestIsBest reports whether, of the events that another may follow, the latest has both the latest deadline and the latest end
// of SPANNING. Otherwise a merge may take the two from different events.
func (m *forwardMatcher) latestIsBest() bool {
	_, isBest := m.spanning.Fixed()
	for _, s := range m.steps[:len(m.steps)-1] {
		_, isFixed := s.within.Fixed()
		isBest = isBest && isFixed && s.absent == nil && s.sameKey == m.steps[0].sameKey
	}
	return isBest
}

// isFree reports whether the positive step after step i has only to be later.
func (m *forwardMatcher) isFree(i int) bool {
	s := &m.steps[i]
	return !s.within.Bounded() && !m.spanning.Bounded() && !s.keyed && s.absent == nil
}

// reach returns at most how many ms some spans that begin together have in common. It is tile.MaxTime if none has an end.
func reach(spans ...sequence.Span) int64 {
	least := tile.MaxTime
	for _, s := range spans {
		if ms, isFixed := s.Fixed(); isFixed {
			least = min(least, max(ms, 0))
		}
	}
	return least
}

// busyContact is the mean number of events from which many contacts are expected to match in a part of the window.
const busyContact = 4

func (m *forwardMatcher) decide(w *Worker, s *Source, undecided, out []uint64, negated bool) error {
	events := m.mostListed(w, s.chunk)
	return m.eventMerge.inPasses(w, s, events, undecided, out, negated, func(p *passes) error {
		if m.inexact || m.keyedSteps > 1 && !m.eventMerge.keysAreExact() {
			p.unsure = p.pending
		}
		run := forwardRun{p, m, plan.MinTime}
		if events >= busyContact*s.n && m.steps[len(m.steps)-1].absent == nil {
			return run.matchBusyFirst()
		}
		return run.match()
	})
}

func (m *forwardMatcher) mostListed(w *Worker, chunk int) (events int) {
	for _, part := range m.eventMerge.parts {
		events += part.sel.estimateEvents(w, part.win, chunk)
	}
	return events
}
