package eval

import (
	"errors"
	"math"

	"github.com/musterdb/muster/engine/exec/eval/internal/eventlist"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/internal/sequence"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/tile"
)

// forwardRun matches a sequence for the pending rows.
type forwardRun struct {
	*passes
	of   *forwardMatcher
	from int64 // no positive step is earlier
}

// matchBusyFirst first tries the end of the window alone. The busiest contacts have most of the events, and mostly match there, so
// the rest of their events are never listed.
func (r forwardRun) matchBusyFirst() error {
	const share = 8 // of the window
	part := &r.eventMerge.parts[0]
	times := scan.Span{Lo: tile.MaxTime}
	for c := r.w.cursor(part.sel, part.win, r.chunk); c.advance(); {
		times.Lo = min(times.Lo, max(c.block.MinTime(), part.win.From))
		times.Hi = max(times.Hi, min(c.block.MaxTime(), part.win.To))
	}
	defer r.w.Release(r.w.Mark())
	rows := r.w.RowBits()
	*rows = r.pending
	// If even that overflows the lists, as a robot's events may, a shorter end is tried.
	for length := (times.Hi - times.Lo) / share; ; length /= share {
		err := forwardRun{r.passes, r.of, times.Hi - length}.match()
		kernel.AndNot(rows[:kernel.Words(r.chunkLen)], r.found[:])
		r.pending = *rows
		r.hasPairs = false
		r.listed = 0
		if err == nil {
			return r.match()
		}
		if !errors.Is(err, errListsFull) || length <= 0 {
			return err
		}
	}
}

// match lists the rarest step first, and each other one near the events of its neighbour: back to the first step, and then on
// with the merges.
func (r forwardRun) match() error {
	rarest := r.rarestStep()
	for i := rarest; i >= 0; i-- {
		spec := r.passOfStep(i)
		if i < rarest {
			r.keepNear(&spec, r.listOf(i+1), 0, reach(r.of.steps[i].within, r.of.spanning))
		}
		if err := r.run(spec); err != nil || spec.list.Len() == 0 {
			return err
		}
	}
	last := len(r.of.steps) - 1
	for i := range last {
		if err := r.advance(i, i < rarest); err != nil || r.listOf(i+1).Len() == 0 {
			return err
		}
	}
	for _, a := range r.of.steps[last].absent {
		if err := r.dropForbidden(r.listOf(last), a); err != nil || r.listOf(last).Len() == 0 {
			return err
		}
	}
	kernel.SetRows(r.found.Words(), r.listOf(last).Rows)
	return nil
}

func (r forwardRun) listOf(step int) *eventlist.List { return &r.lists[r.of.steps[step].part] }

func (r forwardRun) rarestStep() (rarest int) {
	const filtered = 4 // a guess at how many events there are for each that passes a filter
	fewest := math.MaxInt
	for i, step := range r.of.steps {
		part := &r.eventMerge.parts[step.part]
		events := part.sel.estimateEvents(r.w, part.win, r.chunk)
		if !part.sel.isUnfiltered() {
			events /= filtered
		}
		if events < fewest {
			rarest = i
			fewest = events
		}
	}
	return rarest
}

func (r forwardRun) passOfStep(i int) pass {
	m, step := r.of, &r.of.steps[i]
	spec := r.passOf(step.part)
	spec.timed = true
	spec.win.From = max(spec.win.From, r.from)
	spec.keyed = step.keyed
	spec.keepsUnpaired = m.keyedSteps == 1 // only NOT steps compare the key, and a null equals nothing
	if len(spec.sel.events) == 1 && m.isFree(i) {
		spec.onlyEarliest = i == 0
		spec.onlyLatest = i > 0 && i == len(m.steps)-1 && m.isFree(i-1)
	}
	return spec
}

// keepNear restricts a pass to the events whose contact has one in a list, which is not empty, at most so many ms before or after.
func (r forwardRun) keepNear(spec *pass, l *eventlist.List, before, after int64) {
	first, last := l.Times[0], l.Times[l.Len()-1]
	spec.win.From = max(spec.win.From, first-after)
	spec.win.To = min(spec.win.To, last+before)
	r.pending.SetTo(l.Rows)
	if before+after < (last-first)/2 {
		spec.near = &neighbours{list: l, before: before, after: after, covered: scan.Span{Lo: 1, Hi: 0}}
	}
}

func (r forwardRun) linkOf(earlier, later *eventlist.List, byKey, isStrict bool) eventlist.Link {
	link := eventlist.Link{Earlier: earlier, Later: later, ByPairs: byKey, Slots: r.chunkLen, IsStrict: isStrict}
	if byKey {
		link.Slots = int(r.noPair()) + 1
	}
	return link
}

// advance reduces the list of the step after step i to the events that can follow one of step i. It lists them unless they are listed.
func (r forwardRun) advance(i int, isListed bool) error {
	w, step := r.w, &r.of.steps[i]
	defer w.Release(w.Mark())
	earlier, later := r.listOf(i), r.listOf(i+1)
	if err := r.setDeadlines(i); err != nil {
		return err
	}
	if !isListed {
		spec := r.passOfStep(i + 1)
		r.keepNear(&spec, earlier, reach(step.within, r.of.spanning), 0)
		if err := r.run(spec); err != nil {
			return err
		}
	} else if earlier.Len() < later.Len() { // a bitmap drops events faster than a merge
		r.pending.SetTo(earlier.Rows)
		hasEarlier := r.bitsFor(later)
		kernel.GatherBits(hasEarlier, r.pending.Words(), later.Rows)
		later.Keep(hasEarlier)
	}

	link := r.linkOf(earlier, later, step.sameKey, r.of.isStrict)
	if link.IsStrict {
		r.merger.MarkTies(link, &r.tied)
	}
	if r.of.spanning.Bounded() && i+2 < len(r.of.steps) {
		later.SpanEnds = append(later.SpanEnds, r.merger.Greatest(link, earlier.SpanEnds)...)
	}
	inTime := r.bitsFor(later)
	kernel.Greater(inTime, later.Times, r.merger.Greatest(link, earlier.Deadlines))
	kernel.NotOf(inTime, inTime, later.Len())
	later.Keep(inTime)
	return nil
}

// bitsFor returns a bitmap for the events of a list, with any content, on the worker's stack.
func (r forwardRun) bitsFor(l *eventlist.List) []uint64 {
	return vector.Buffer[uint64](&r.w.Scratch, kernel.Words(l.Len()))
}

// setDeadlines sets those of the events of step i.
func (r forwardRun) setDeadlines(i int) error {
	step, l := &r.of.steps[i], r.listOf(i)
	if i == 0 && r.of.spanning.Bounded() {
		setEnds(eventlist.Extend(&l.SpanEnds, l.Len()), l.Times, r.of.spanning)
	}
	deadlines := eventlist.Extend(&l.Deadlines, l.Len())
	setEnds(deadlines, l.Times, step.within)
	for k, end := range l.SpanEnds {
		deadlines[k] = min(deadlines[k], end)
	}
	for _, a := range step.absent {
		forbidden, err := r.firstForbidden(l, a, reach(a.within, step.within, r.of.spanning), false)
		if err != nil {
			return err
		}
		for k, time := range forbidden {
			if !a.mayBeChosenLater {
				deadlines[k] = min(deadlines[k], time-1)
			} else if time != eventlist.Never && time <= deadlines[k] { // the next step's event may be that very one
				deadlines[k] = time
				r.unsure.Add(l.Rows[k])
			}
		}
	}
	return nil
}

// setEnds sets the last instant of a span from each of some times, or an instant after all events.
func setEnds(ends, times []int64, span sequence.Span) {
	if ms, isFixed := span.Fixed(); isFixed {
		kernel.Add(ends, vector.Fill(ends, min(ms, math.MaxInt64-1-tile.MaxTime)), times)
		return
	}
	for k, time := range times {
		ends[k] = span.End(time)
	}
}

// firstForbidden returns for each event of a list the time of the first event of a NOT step within that step's bound, or Never. It
// may miss those that are more than so many ms later, and with anyWillDo return a later one than the first. The result is
// valid until the next merge.
func (r forwardRun) firstForbidden(l *eventlist.List, a absentStep, ms int64, anyWillDo bool) ([]int64, error) {
	spec := r.passOf(a.part)
	spec.timed = true
	spec.keyed = a.keyed
	spec.onlyLatest = anyWillDo && !a.keyed && len(spec.sel.events) == 1
	r.keepNear(&spec, l, ms, 0)
	if err := r.run(spec); err != nil {
		return nil, err
	}
	if a.keyed && !r.eventMerge.keysAreExact() {
		kernel.SetRows(r.unsure.Words(), spec.list.Rows)
		spec.list.Reset()
	}
	link := r.linkOf(l, spec.list, a.keyed, a.mayBeChosen)
	if link.IsStrict {
		r.merger.MarkTies(link, &r.unsure)
	}
	times := r.merger.NextTimes(link)
	for k := 0; a.within.Bounded() && k < len(times); k++ {
		times[k] |= eventlist.Never * int64(kernel.Bit(times[k] > a.within.End(l.Times[k])))
	}
	return times, nil
}

// dropForbidden applies a NOT step after the last positive one. With a bound, it holds only once that has passed.
func (r forwardRun) dropForbidden(l *eventlist.List, a absentStep) error {
	defer r.w.Release(r.w.Mark())
	forbidden, err := r.firstForbidden(l, a, reach(a.within), !a.within.Bounded())
	if err != nil {
		return err
	}
	holds := r.bitsFor(l)
	kernel.RangeI64(holds, forbidden, eventlist.Never, eventlist.Never)
	if a.within.Bounded() {
		ends, hasPassed := forbidden, r.bitsFor(l)
		setEnds(ends, l.Times, a.within)
		kernel.RangeI64(hasPassed, ends, math.MinInt64, r.of.clock)
		kernel.And(holds, hasPassed)
	}
	l.Keep(holds)
	return nil
}
