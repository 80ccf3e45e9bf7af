package eval

import (
	"math"
	"slices"

	"github.com/musterdb/muster/engine/exec/eval/internal/eventlist"
	"github.com/musterdb/muster/engine/internal/sequence"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// backwardMatcher matches a sequence with one pass for each step, from last to first. A pass lists the step's events from
// which the rest of the sequence can be completed. A row matches if the first step has such an event.
//
// A pass sees only adjacent steps. It ignores NEXT, and correlations other than one key shared by neighbours, so it can have
// false positives but no false negatives. Such matches are rechecked row by row. So are rows with simultaneous events, where
// one event might be used for two steps.
type backwardMatcher struct {
	eventMerge *eventMerge
	steps      []backwardStep // the steps without NOT
	spanning   sequence.Span
	clock      int64
	inexact    bool // a constraint is ignored, so matches need a recheck
}

type backwardStep struct {
	part   int
	keyed  bool          // its events have the key of the sequence
	within sequence.Span // from its event to that of the next positive step
	absent []absentStep  // the NOT steps between the two

	sameKey    bool // the next positive step's event must have its key
	onlyLatest bool // only each row's latest event matters to the previous step
}

// absentStep is a step with NOT.
type absentStep struct {
	part        int
	keyed       bool
	within      sequence.Span
	sharesTypes bool // its events may be chosen for positive steps, and do not count then
}

// newBackwardMatcher returns nil if most rows would need a recheck: a constraint is ignored, and no time bound or key is
// selective.
func newBackwardMatcher(merge *eventMerge, x *plan.Sequence, links *sequence.Links, zone *calendar.Zone) mergeFastPath {
	b := &backwardMatcher{eventMerge: merge, spanning: sequence.NewSpan(x.Spanning, zone), clock: x.Clock}
	keyed := links.ByKey
	if !merge.hasKeys {
		keyed = 0
	}
	for i, s := range x.Steps {
		isKeyed := keyed>>i&1 != 0
		within := sequence.NewSpan(s.Within, zone)
		if i == 0 {
			b.steps = append(b.steps, backwardStep{keyed: isKeyed})
			continue
		}
		before := &b.steps[len(b.steps)-1]
		linked := links.Uses[i] != 0
		checked := linked && isKeyed && before.keyed
		b.inexact = b.inexact || s.Next || linked && !checked
		switch {
		case !s.Not:
			before.within = within
			before.sameKey = checked
			onlyLatest := s.Within == nil && x.Spanning == nil && !checked && before.absent == nil
			b.steps = append(b.steps, backwardStep{part: i, keyed: isKeyed, onlyLatest: onlyLatest})
		case checked || !linked:
			before.absent = append(before.absent, absentStep{i, checked, within, mayBeChosen(x, s.Sel)})
		}
	}
	if b.inexact && x.Spanning == nil && !slices.ContainsFunc(b.steps, func(s backwardStep) bool { return s.within.Bounded() || s.sameKey }) {
		return nil
	}
	if !fastpath.On(fastpath.BackwardMatcher) {
		return nil
	}
	return b
}

// mayBeChosen reports whether a selector has a type of a positive step.
func mayBeChosen(x *plan.Sequence, sel *plan.Selector) bool {
	return slices.ContainsFunc(x.Steps, func(s plan.Step) bool {
		return !s.Not && slices.ContainsFunc(s.Sel.Events, func(e schema.EventID) bool { return slices.Contains(sel.Events, e) })
	})
}

// decide partitions the rows, so that the events of each partition fit the lists.
func (b *backwardMatcher) decide(w *Worker, s *Source, undecided, out []uint64, negated bool) error {
	defer w.Release(w.Mark())
	partition := w.Words(s.n)
	partitions := 1 + b.eventMerge.size(w.view, s.chunk)/mergePartition
	for i := range partitions {
		copy(partition, undecided)
		keepRows(partition, s.n*i/partitions, s.n*(i+1)/partitions)
		kernel.AndNot(undecided, partition)
		if err := b.decidePartition(w, s, partition, out, negated); err != nil {
			return err
		}
		kernel.Or(undecided, partition)
	}
	return nil
}

func (b *backwardMatcher) decidePartition(w *Worker, s *Source, undecided, out []uint64, negated bool) error {
	p := backwardPass{passes: b.eventMerge.beginPasses(w, s, undecided), of: b}
	defer w.popMerge()
	for i := len(b.steps) - 1; i >= 0 && kernel.Any(p.pending[:]); i-- {
		if err := p.run(i); err != nil {
			return err
		}
	}
	if b.inexact {
		copy(p.unsure[:], undecided)
	}
	p.finish(undecided, out, negated)
	return nil
}

// backwardPass is the pass of one step.
type backwardPass struct {
	passes
	of     *backwardMatcher
	step   *backwardStep
	later  *eventlist.List // of the next positive step; nil in the last
	absent [sequence.MaxSteps]*eventlist.List
}

// run performs the pass for positive step i. Afterwards only rows with a listed event are pending.
func (p *backwardPass) run(i int) error {
	step := &p.of.steps[i]
	p.step = step

	// List the forbidden events first, because this step's events are checked against them.
	for k, a := range step.absent {
		p.absent[k] = p.list(2 + k)
		onlyLatest := p.later == nil && !a.keyed && !a.within.Bounded()
		if err := p.listAll(pass{part: a.part, keyed: a.keyed, fills: p.absent[k], onlyLatest: onlyLatest}); err != nil {
			return err
		}
	}
	spec := pass{part: step.part, keyed: step.keyed, onlyLatest: step.onlyLatest, within: step.within}
	if !spec.within.Bounded() {
		spec.within = p.of.spanning
	}
	if spec.within.Bounded() {
		spec.followedBy = p.later
	}
	if step.sameKey && !p.eventMerge.classesDiffer { // with few distinct keys the filter would reject little
		spec.keyIn = p.later
	}
	if i == 0 {
		return p.each(spec, p.findFirst)
	}

	// Two lists alternate: one is filled while the next step's is read.
	list := p.list(i % 2)
	needsKey := p.of.steps[i-1].sameKey
	spec.fills = list
	err := p.each(spec, func(rows []uint16, events []sequence.Event) { p.fill(list, needsKey, rows, events) })
	list.Finish()
	p.later = list
	p.setPending(list.Rows[:])
	return err
}

// fill lists the events from which the sequence can be completed.
func (p *backwardPass) fill(list *eventlist.List, needsKey bool, rows []uint16, events []sequence.Event) {
	last := p.later == nil && p.step.absent == nil
	for k, row := range rows {
		e := &events[k]
		if needsKey && e.Fits&sequence.HasKey == 0 {
			continue
		}
		if last {
			list.Add(row, e, e.Time)
		} else if end := p.completion(row, e); end != never {
			list.Add(row, e, end)
		}
	}
}

// findFirst finds the rows with an event of the first step from which the sequence can be completed in time.
func (p *backwardPass) findFirst(rows []uint16, events []sequence.Event) {
	for k, row := range rows {
		if !p.pending.Has(row) {
			continue
		}
		end := p.completion(row, &events[k])
		if end != never && end <= p.of.spanning.End(events[k].Time) {
			p.found.Add(row)
			p.pending.Remove(row)
		}
	}
}

// never is the completion time of a sequence that cannot be completed.
const never = math.MaxInt64

// completion returns when the sequence can be completed if e is chosen for the current step. With SPANNING it is the
// earliest such time, and otherwise any.
func (p *backwardPass) completion(row uint16, e *sequence.Event) int64 {
	until := p.step.within.End(e.Time)
	tie := int64(never)
	for k := range p.step.absent {
		a := &p.step.absent[k]
		forbidden := p.firstForbidden(a, p.absent[k], row, e)
		switch {
		case p.later == nil && (forbidden != never || a.within.Bounded() && a.within.End(e.Time) > p.of.clock):
			return never
		case a.sharesTypes: // the next step's event may be that very one
			until = min(until, forbidden)
			tie = min(tie, forbidden)
		default:
			until = min(until, forbidden-1)
		}
	}
	if p.later == nil {
		return e.Time
	}
	return p.completionBy(row, e, until, tie)
}

// completionBy searches the next step's events up to until. tie is the time of an event that is forbidden unless it is the
// one chosen.
func (p *backwardPass) completionBy(row uint16, e *sequence.Event, until, tie int64) int64 {
	sameKey := p.step.sameKey
	end := int64(never)
	if sameKey && e.Fits&sequence.HasKey == 0 || until < e.Time {
		return never
	}
	var events []eventlist.Event
	near := p.isNear
	if near {
		events, near = p.near.Within(row, e.Time, until, maxProbeLength)
	}
	if !near {
		events = p.later.Since(row, e.Time)
	}
	for i := 0; i < len(events) && (near || events[i].Time <= min(until, end)); i++ {
		next := &events[i]
		if i == maxProbeLength {
			p.deferRow(row)
			break
		}
		if sameKey && next.Key != e.Key || next.Ref == e.Ref {
			continue
		}
		// Simultaneous events and hash collisions need the exact matcher.
		if p.repeats && (next.Time == e.Time || next.Time == tie) || sameKey && !p.eventMerge.keysAreExact() {
			p.unsure.Add(row)
		}
		end = min(end, next.End)
		if !p.of.spanning.Bounded() {
			break
		}
	}
	return end
}

// firstForbidden returns the time of the first event of a step with NOT from a chosen event on, within the step's bound; never
// if there is none.
func (p *backwardPass) firstForbidden(a *absentStep, list *eventlist.List, row uint16, e *sequence.Event) int64 {
	if a.keyed && e.Fits&sequence.HasKey == 0 {
		return never
	}
	events := list.Since(row, e.Time)
	until := a.within.End(e.Time)
	for i := 0; i < len(events) && events[i].Time <= until; i++ {
		switch other := &events[i]; {
		case i == maxProbeLength:
			p.deferRow(row)
			return never
		case a.keyed && other.Key != e.Key || other.Ref == e.Ref:
		case a.sharesTypes && other.Time == e.Time, a.keyed && !p.eventMerge.keysAreExact():
			p.unsure.Add(row)
		default:
			return other.Time
		}
	}
	return never
}
