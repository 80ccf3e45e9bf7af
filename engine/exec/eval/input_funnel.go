package eval

import (
	"math"
	"slices"

	"github.com/musterdb/muster/engine/exec/eval/internal/eventlist"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/internal/sequence"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// funnelInput is one step of a funnel. All steps of a chunk are found together, when the first of them is read.
type funnelInput struct {
	*funnel
	step int
}

// funnelRun caches the funnel's progress for the contacts of one chunk.
type funnelRun struct {
	funnel *funnel // nil if the cache is empty
	chunk  int
	rows   eventlist.RowSet // the contacts that it covers
	steps  [sequence.MaxSteps]*funnelReach

	// For the current step: the rows for which a later block may have an earlier event, and those for which none can.
	pending, settled eventlist.RowSet
}

// funnelReach holds the contacts that reached one step.
type funnelReach struct {
	rows   eventlist.RowSet
	times  [kernel.Rows]int64   // the time of the step's event, or noEvent; only differences between steps are meaningful
	chosen *[kernel.Rows]uint64 // the eventRef of that event; allocated only if steps share an event type
}

const noEvent = math.MaxInt64

// eventRef identifies an event within a chunk and window, by its type and its position in the cursor's blocks.
func eventRef(event schema.EventID, n int) uint64 { return uint64(event)<<32 | uint64(n) }

func (in *funnelInput) cost() int { return 2000 }

func (in *funnelInput) read(w *Worker, s *Source, rows []uint64) (*vector.Vector, error) {
	if w.funnel == nil {
		w.funnel = &funnelRun{}
	}
	run := w.funnel
	if run.funnel != in.funnel || run.chunk != s.chunk || kernel.AndNotCount(rows, run.rows[:len(rows)]) > 0 {
		run.begin(in.funnel, rows)
		if err := in.findSteps(w, s, run); err != nil {
			return nil, err
		}
		run.funnel = in.funnel
		run.chunk = s.chunk
	}
	reach := run.steps[in.step]
	valid := w.Words(s.n)
	copy(valid, reach.rows[:])
	took := run.elapsed(w, in.step, s.n)
	longest := int64(0)
	if in.step > 0 && kernel.Any(valid) {
		_, longest = vector.Bounds(took, valid)
	}
	return w.OfInts(schema.KindDuration, took, valid, 0, longest), nil
}

// elapsed returns the ms since the previous step, or 0 for the first, on the worker's stack. Rows that did not reach the
// step hold garbage.
func (r *funnelRun) elapsed(w *Worker, step, rows int) []int64 {
	took := vector.Buffer[int64](&w.Scratch, rows)
	kernel.Sub(took, r.steps[step].times[:], r.steps[max(step-1, 0)].times[:])
	return took
}

func (r *funnelRun) begin(f *funnel, rows []uint64) {
	r.funnel = nil
	clear(r.rows[copy(r.rows[:], rows):])
	for i := range f.x.Steps {
		if r.steps[i] == nil {
			r.steps[i] = &funnelReach{}
		}
		r.steps[i].rows = eventlist.RowSet{}
		if f.sharesEvents && r.steps[i].chosen == nil {
			r.steps[i].chosen = new([kernel.Rows]uint64)
		}
	}
}

// invalidate empties the cache. r may be nil.
func (r *funnelRun) invalidate() {
	if r != nil {
		r.funnel = nil
	}
}

// findSteps computes how far each row of the run gets. A plain funnel is evaluated block by block, and only the rows that
// could get further by backtracking are searched individually.
func (f *funnel) findSteps(w *Worker, s *Source, run *funnelRun) error {
	defer w.Release(w.Mark())
	rows := run.rows[:kernel.Words(s.n)]
	if f.plain {
		if err := f.byBlocks(w, s, run); err != nil || !f.furthest {
			return err
		}
		var err error
		rows, err = f.rowsThatGetFurther(w, s, run)
		if err != nil {
			return err
		}
	}
	return f.walkEach(w, s, rows, func(row int, walk *funnelWalk) {
		sinceFirst := int64(0)
		for step, reach := range run.steps[:walk.reached] {
			sinceFirst += walk.elapsed[step]
			reach.times[row] = sinceFirst
			reach.rows.Add(uint16(row))
		}
	})
}

// rowsThatGetFurther returns the rows for which some attempt gets further than the earliest one. Matching a sequence finds
// them much faster than searching.
func (f *funnel) rowsThatGetFurther(w *Worker, s *Source, run *funnelRun) ([]uint64, error) {
	all := w.Words(s.n)
	stopped := w.Words(s.n)
	further := w.Words(s.n)
	clear(all)
	for step, withNext := range f.prefixes {
		copy(stopped, run.steps[step].rows[:])
		kernel.AndNot(stopped, run.steps[step+1].rows[:len(stopped)])
		if err := withNext.eval(w, s, stopped, further); err != nil {
			return nil, err
		}
		kernel.Or(all, further)
	}
	return all, nil
}

// byBlocks finds the earliest attempts of a plain funnel, with one pass over the blocks for each step.
func (f *funnel) byBlocks(w *Worker, s *Source, run *funnelRun) error {
	run.pending = run.rows
	for step := range f.x.Steps {
		reach := run.steps[step]
		vector.Fill(reach.times[:s.n], noEvent)
		run.settled = eventlist.RowSet{}
		if err := f.earliest(w, s.chunk, step, run); err != nil {
			return err
		}
		kernel.RangeI64(reach.rows[:], reach.times[:s.n], math.MinInt64, noEvent-1)
		if step > 0 {
			f.dropLate(w, run, step, s.n)
		}
		run.pending = reach.rows
	}
	return nil
}

// dropLate takes the rows out of a step whose earliest event comes after its deadline.
func (f *funnel) dropLate(w *Worker, run *funnelRun, step, rows int) {
	defer w.Release(w.Mark())
	reach := run.steps[step]
	reached := reach.rows[:kernel.Words(rows)]
	inTime := w.Words(rows)
	if longest, isFixed := f.within[step].Fixed(); isFixed && !f.spanning.Bounded() {
		kernel.RangeI64(inTime, run.elapsed(w, step, rows), 0, longest)
		kernel.And(reached, inTime)
		return
	}
	first := &run.steps[0].times
	previous := &run.steps[step-1].times
	for row := range scan.RowsOf(reached) {
		if reach.times[row] > f.deadline(step, first[row], previous[row]) {
			reach.rows.Remove(uint16(row))
		}
	}
}

// earliest finds each pending row's first event for a step that is not before its previous step.
func (f *funnel) earliest(w *Worker, chunk, step int, run *funnelRun) error {
	part := &f.eventMerge.parts[step]
	event := schema.EventID(0)
	passed := 0
	sel := *part.sel
	sel.times = nil // all steps must count the same blocks for eventRef
	for c := w.cursor(&sel, part.win, chunk); c.advance(); passed += c.block.Len() {
		if c.event != event {
			event = c.event
			passed = 0
		}
		if err := f.scanBlock(w, run, &c, step, eventRef(event, passed)); err != nil {
			return err
		}
	}
	return w.ctx.Err()
}

// scanBlock updates the step's earliest times from one block. first is the eventRef of the block's first event.
func (f *funnel) scanBlock(w *Worker, run *funnelRun, c *cursor, step int, first uint64) error {
	defer w.Release(w.Mark())
	b := c.block
	reach := run.steps[step]
	wanted, err := c.eventsOf((*[kernel.RowWords]uint64)(&run.pending))
	if err != nil {
		return err
	}
	events := kernel.AppendRowsFrom(vector.Buffer[uint32](&w.Scratch, b.Len()+64)[:0], wanted, 0)
	if len(events) == 0 {
		return w.Check()
	}
	rows := kernel.Compact(vector.Buffer[uint16](&w.Scratch, b.Len()), b.Rows(), wanted)
	times := b.TimesAt(vector.Buffer[int64](&w.Scratch, len(events)), events)
	switch {
	case f.sharesEvents:
		rows = run.keepEarliestUnused(step, rows, times, events, first)
	case step == 0:
		reach.keepEarliest(rows, times)
	default:
		rows = run.steps[step-1].keepNotBefore(rows, times)
		reach.keepEarliest(rows, times)
	}

	// The blocks of a type follow one another in time, so no later block of the last type has an earlier event for a row.
	if c.next == len(c.sel.events) {
		kernel.SetRows((*[kernel.RowWords]uint64)(&run.settled), rows)
		kernel.AndNot(run.pending[:], run.settled[:])
	}
	return w.Check()
}

// keepEarliest sets each row's time to the minimum, without branches.
func (r *funnelReach) keepEarliest(rows []uint16, times []int64) {
	for k, at := range times[:len(rows)] {
		earliest := &r.times[rows[k]]
		*earliest ^= (*earliest ^ at) & -int64(kernel.Bit(at < *earliest))
	}
}

// keepNotBefore moves the events that are not before the step of their row to the front of both lists, and returns their rows. Which
// they are is unpredictable, so it takes no branch.
func (r *funnelReach) keepNotBefore(rows []uint16, times []int64) []uint16 {
	var fits [256]uint8
	kept := 0
	for from := 0; from < len(rows); from += len(fits) {
		subset := rows[from:min(from+len(fits), len(rows))]
		// This loop stores at positions that are known ahead, so that its misses of the cache overlap.
		for k, at := range times[from:][:len(subset)] {
			fits[uint8(k)] = uint8(kernel.Bit(at >= r.times[subset[k]]))
		}
		for k, row := range subset {
			rows[kept], times[kept] = row, times[from+k]
			kept += int(fits[uint8(k)])
		}
	}
	return rows[:kept]
}

// keepEarliestUnused combines keepNotBefore and keepEarliest for steps that share event types. It skips an event that an
// earlier step has used.
func (r *funnelRun) keepEarliestUnused(step int, rows []uint16, times []int64, events []uint32, first uint64) []uint16 {
	reach := r.steps[step]
	kept := rows[:0]
	for k, row := range rows {
		at := times[k]
		ref := first + uint64(events[k])
		if step > 0 {
			previous := r.steps[step-1].times[row]
			if at < previous || at == previous && r.isUsed(step, row, ref) {
				continue
			}
		}
		if at < reach.times[row] {
			reach.times[row] = at
			reach.chosen[row] = ref
		}
		kept = append(kept, row)
	}
	return kept
}

// isUsed reports whether an earlier step has chosen the event.
func (r *funnelRun) isUsed(before int, row uint16, ref uint64) bool {
	return slices.ContainsFunc(r.steps[:before], func(s *funnelReach) bool { return s.chosen[row] == ref })
}

// walkEach is the general path: it gathers the events of the rows that have the first step, searches each contact's funnel,
// and calls use with the result.
func (f *funnel) walkEach(w *Worker, s *Source, rows []uint64, use func(row int, walk *funnelWalk)) error {
	defer w.Release(w.Mark())

	// Only contacts with an event of the first step enter the funnel.
	subset := w.Words(s.n)
	if err := f.eventMerge.parts[0].exists().evalUnmasked(w, s, rows, subset); err != nil {
		return err
	}
	kernel.And(subset, rows)
	timelines, err := w.gatherAll(f.events, s, subset)
	if err != nil {
		return err
	}
	defer w.Free(timelines)
	merge := w.pushMerge()
	defer w.popMerge()
	mask := w.RowBits()
	walk := new(funnelWalk)

	// Merge the events of a range of rows at a time, which bounds the memory of the merge.
	partitions := 1 + f.eventMerge.size(w.view, s.chunk)/mergePartition
	for partition := range partitions {
		clear(mask[copy(mask[:], subset):])
		keepRows(mask[:], s.n*partition/partitions, s.n*(partition+1)/partitions)
		if err := f.eventMerge.gatherInto(&merge.rows, w, s.chunk, mask); err != nil {
			return err
		}
		r := &merge.row
		*r = mergedRow{Row: Row{w: w, timelines: timelines, inWindow: r.inWindow}, merged: &merge.rows, keys: r.keys, last: r.last}
		for row := range scan.RowsOf(mask[:len(subset)]) {
			r.MoveTo(s, row)
			if err := walk.run(f, r); err != nil {
				return err
			}
			use(row, walk)
		}
	}
	return nil
}

// funnelPropertyInput is a property of the event that a funnel has taken for a step.
type funnelPropertyInput struct {
	*funnel
	step *plan.FunnelStep
}

func (in *funnelPropertyInput) cost() int { return 4000 }

func (in *funnelPropertyInput) read(w *Worker, s *Source, rows []uint64) (*vector.Vector, error) {
	values := w.NewBuilder(in.step.Type(), s.n)
	err := in.walkEach(w, s, rows, func(row int, walk *funnelWalk) { values.Set(row, walk.value(in.step)) })
	if err != nil {
		return nil, err
	}
	return values.Vector(), nil
}
