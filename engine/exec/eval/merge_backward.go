package eval

import (
	"math"
	"slices"

	"github.com/musterdb/muster/engine/internal/sequence"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// backward answers a sequence with one pass for each step, from the last to the first. A pass lists those events of its step from
// which the rest of the sequence can be completed; a row matches if the first step has one.
//
// A pass sees only a step's neighbour. What reaches further is left out, so that too many rows may match but never too few, and
// those are asked again on their own: NEXT, and filters on earlier steps other than one key shared by
// neighbours. So are rows with two events at one instant, where one event might have to serve for two steps.
type backward struct {
	eventMerge *eventMerge
	steps      []backwardStep // the positive ones
	spanning   sequence.Span
	clock      int64
	inexact    bool // something is left out
}

type backwardStep struct {
	part   int
	keyed  bool          // its events have the key of the sequence
	within sequence.Span // from its event to that of the next positive step
	absent []absentStep  // between the two

	sameKey    bool // the next positive step's event must have its key
	onlyLatest bool // the step before it can take the latest of a row's events wherever it can take any
}

// absentStep is a step with NOT.
type absentStep struct {
	part    int
	keyed   bool
	within  sequence.Span
	choices bool // its events may be chosen for positive steps, and do not count then
}

// newBackward returns nil where the passes would leave most rows: something is left out, and no bound or key narrows the rest.
func newBackward(j *eventMerge, x *plan.Sequence, links *sequence.Links, zone *calendar.Zone) shortcut {
	b := &backward{eventMerge: j, spanning: sequence.NewSpan(x.Spanning, zone), clock: x.Clock}
	keyed := links.ByKey
	if !j.inline {
		keyed = 0
	}
	for i, s := range x.Steps {
		isKeyed, within := keyed>>i&1 != 0, sequence.NewSpan(s.Within, zone)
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
			before.within, before.sameKey = within, checked
			onlyLatest := s.Within == nil && x.Spanning == nil && !checked && before.absent == nil
			b.steps = append(b.steps, backwardStep{part: i, keyed: isKeyed, onlyLatest: onlyLatest})
		case checked || !linked:
			before.absent = append(before.absent, absentStep{i, checked, within, mayBeChosen(x, s.Sel)})
		}
	}
	if b.inexact && x.Spanning == nil && !slices.ContainsFunc(b.steps, func(s backwardStep) bool { return s.within.Bounded() || s.sameKey }) {
		return nil
	}
	return b
}

// mayBeChosen says whether a selector has a type of a positive step.
func mayBeChosen(x *plan.Sequence, sel *plan.Selector) bool {
	return slices.ContainsFunc(x.Steps, func(s plan.Step) bool {
		return !s.Not && slices.ContainsFunc(s.Sel.Events, func(e schema.EventID) bool { return slices.Contains(sel.Events, e) })
	})
}

// answer takes the rows in so many pieces that the events of one fit the lists.
func (b *backward) answer(w *Worker, s *Source, some, out []uint64, neg bool) error {
	defer w.Release(w.Mark())
	piece, pieces := w.Words(s.n), 1+b.eventMerge.size(w.view, s.chunk)/mergePiece
	for i := range pieces {
		copy(piece, some)
		keepRows(piece, s.n*i/pieces, s.n*(i+1)/pieces)
		kernel.AndNot(some, piece)
		if err := b.answerPiece(w, s, piece, out, neg); err != nil {
			return err
		}
		kernel.Or(some, piece)
	}
	return nil
}

func (b *backward) answerPiece(w *Worker, s *Source, some, out []uint64, neg bool) error {
	p := backwardPass{passes: b.eventMerge.begin(w, s, some), of: b}
	defer w.endMerge()
	for i := len(b.steps) - 1; i >= 0 && kernel.Any(p.asked[:]); i-- {
		if err := p.run(i); err != nil {
			return err
		}
	}
	if b.inexact {
		copy(p.unsure[:], some)
	}
	p.settle(some, out, neg)
	return nil
}

// backwardPass is the pass of one step.
type backwardPass struct {
	passes
	of     *backward
	step   *backwardStep
	later  *eventList // of the next positive step; nil in the last
	absent [sequence.MaxSteps]*eventList
}

// run makes the pass of positive step i, and leaves those rows asked that have an event in its list.
func (p *backwardPass) run(i int) error {
	step := &p.of.steps[i]
	p.step = step
	for k, a := range step.absent {
		p.absent[k] = p.list(2 + k)
		onlyLatest := p.later == nil && !a.keyed && !a.within.Bounded()
		if err := p.listAll(pass{part: a.part, keyed: a.keyed, fills: p.absent[k], onlyLatest: onlyLatest}); err != nil {
			return err
		}
	}
	how := pass{part: step.part, keyed: step.keyed, onlyLatest: step.onlyLatest, within: step.within}
	if !how.within.Bounded() {
		how.within = p.of.spanning
	}
	if how.within.Bounded() {
		how.followedBy = p.later
	}
	if step.sameKey && !p.eventMerge.classesDiffer { // of few keys most rows have most
		how.keyIn = p.later
	}
	if i == 0 {
		return p.each(how, p.findFirst)
	}
	list, needsKey := p.list(i%2), p.of.steps[i-1].sameKey
	how.fills = list
	err := p.each(how, func(rows []uint16, events []sequence.Event) { p.fill(list, needsKey, rows, events) })
	list.finish()
	p.later = list
	p.ask(list.rows[:])
	return err
}

// fill lists the events from which the sequence can be completed.
func (p *backwardPass) fill(list *eventList, needsKey bool, rows []uint16, events []sequence.Event) {
	last := p.later == nil && p.step.absent == nil
	for k, row := range rows {
		e := &events[k]
		if needsKey && e.Fits&sequence.HasKey == 0 {
			continue
		}
		if last {
			list.add(row, e, e.Time)
		} else if end := p.completion(row, e); end != never {
			list.add(row, e, end)
		}
	}
}

// findFirst finds the rows with an event of the first step from which the sequence can be completed in time.
func (p *backwardPass) findFirst(rows []uint16, events []sequence.Event) {
	for k, row := range rows {
		if !p.asked.has(row) {
			continue
		}
		if end := p.completion(row, &events[k]); end != never && end <= p.of.spanning.End(events[k].Time) {
			p.found.set(row)
			p.asked.clear(row)
		}
	}
}

// never is the completion of an event from which the sequence cannot be completed.
const never = math.MaxInt64

// completion returns the time of the last positive step's event where an event is chosen for the step at hand: the earliest if the
// whole sequence is bounded, else any.
func (p *backwardPass) completion(row uint16, e *sequence.Event) int64 {
	until, tie := p.step.within.End(e.Time), int64(never)
	for k := range p.step.absent {
		a := &p.step.absent[k]
		forbidden := p.firstForbidden(a, p.absent[k], row, e)
		switch {
		case p.later == nil && (forbidden != never || a.within.Bounded() && a.within.End(e.Time) > p.of.clock):
			return never
		case a.choices: // the next step's event may be that very one
			until, tie = min(until, forbidden), min(tie, forbidden)
		default:
			until = min(until, forbidden-1)
		}
	}
	if p.later == nil {
		return e.Time
	}
	return p.completionBy(row, e, until, tie)
}

// completionBy is completion where the next positive step's event must not be later than until. tie is the time of an event that
// is forbidden unless it is chosen.
func (p *backwardPass) completionBy(row uint16, e *sequence.Event, until, tie int64) int64 {
	sameKey, end := p.step.sameKey, int64(never)
	if sameKey && e.Fits&sequence.HasKey == 0 || until < e.Time {
		return never
	}
	var events []listedEvent
	near := p.isNear
	if near {
		events, near = p.near.within(row, e.Time, until)
	}
	if !near {
		events = p.later.since(row, e.Time)
	}
	for i := 0; i < len(events) && (near || events[i].time <= min(until, end)); i++ {
		next := &events[i]
		if i == longestWalk {
			p.leave(row)
			break
		}
		if sameKey && next.key != e.Key || next.ref == e.Ref {
			continue
		}
		if p.repeats && (next.time == e.Time || next.time == tie) || sameKey && !p.eventMerge.trusts() {
			p.unsure.set(row)
		}
		if end = min(end, next.end); !p.of.spanning.Bounded() {
			break
		}
	}
	return end
}

// firstForbidden returns the time of the first event of a step with NOT from a chosen event on, within the step's bound; never
// if there is none.
func (p *backwardPass) firstForbidden(a *absentStep, list *eventList, row uint16, e *sequence.Event) int64 {
	if a.keyed && e.Fits&sequence.HasKey == 0 {
		return never
	}
	events, until := list.since(row, e.Time), a.within.End(e.Time)
	for i := 0; i < len(events) && events[i].time <= until; i++ {
		switch other := &events[i]; {
		case i == longestWalk:
			p.leave(row)
			return never
		case a.keyed && other.key != e.Key || other.ref == e.Ref:
		case a.choices && other.time == e.Time, a.keyed && !p.eventMerge.trusts():
			p.unsure.set(row)
		default:
			return other.time
		}
	}
	return never
}
