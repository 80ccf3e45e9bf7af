package eval

import (
	"math"
	"slices"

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

// funnelRun is how far the contacts of one chunk came.
type funnelRun struct {
	of    *funnel // nil: nothing is known
	chunk int
	rows  rowBits // that were asked
	steps [sequence.MaxSteps]*funnelReach

	// Of the step at hand: the rows that a later block may have an earlier event for, and those for which none has.
	asked, settled rowBits
}

// funnelReach is the contacts that came to one step.
type funnelReach struct {
	rows   rowBits
	times  [kernel.Rows]int64   // of the step's event, or noEvent. Only their distances from those of the step before are read
	chosen *[kernel.Rows]uint64 // the event, as eventRef names it; nil until a funnel has steps that may take the same event
}

const noEvent = math.MaxInt64

// eventRef names the events of one chunk and window: by their type, and their number in the blocks that a cursor gives of it.
func eventRef(event schema.EventID, n int) uint64 { return uint64(event)<<32 | uint64(n) }

func (in *funnelInput) cost() int { return 2000 }

func (in *funnelInput) read(w *Worker, s *Source, rows []uint64) (*vector.Vector, error) {
	if w.funnel == nil {
		w.funnel = &funnelRun{}
	}
	run := w.funnel
	if run.of != in.funnel || run.chunk != s.chunk || kernel.AndNotCount(rows, run.rows[:len(rows)]) > 0 {
		run.begin(in.funnel, rows)
		if err := in.findSteps(w, s, run); err != nil {
			return nil, err
		}
		run.of, run.chunk = in.funnel, s.chunk
	}
	reach, valid := run.steps[in.step], w.Words(s.n)
	copy(valid, reach.rows[:])
	took, longest := run.took(w, in.step, s.n), int64(0)
	if in.step > 0 && kernel.Any(valid) {
		_, longest = vector.Bounds(took, valid)
	}
	return w.OfInts(schema.KindDuration, took, valid, 0, longest), nil
}

// took returns the ms from the step before to one, on the worker's stack; 0 for the first. Those of rows that lack the step mean nothing.
func (r *funnelRun) took(w *Worker, step, rows int) []int64 {
	took := vector.Buffer[int64](&w.Scratch, rows)
	kernel.Sub(took, r.steps[step].times[:], r.steps[max(step-1, 0)].times[:])
	return took
}

func (r *funnelRun) begin(f *funnel, rows []uint64) {
	r.of = nil
	clear(r.rows[copy(r.rows[:], rows):])
	for i := range f.x.Steps {
		if r.steps[i] == nil {
			r.steps[i] = &funnelReach{}
		}
		r.steps[i].rows = rowBits{}
		if f.sharesEvents && r.steps[i].chosen == nil {
			r.steps[i].chosen = new([kernel.Rows]uint64)
		}
	}
}

// forget makes the run of no use to the next statement or chunk.
func (r *funnelRun) forget() {
	if r != nil {
		r.of = nil
	}
}

// findSteps finds how far the rows of a run came.
func (f *funnel) findSteps(w *Worker, s *Source, run *funnelRun) error {
	defer w.Release(w.Mark())
	rows := run.rows[:kernel.Words(s.n)]
	if f.plain {
		if err := f.byBlocks(w, s, run); err != nil || !f.furthest {
			return err
		}
		var err error
		rows, err = f.comeFurther(w, s, run)
		if err != nil {
			return err
		}
	}
	return f.walkEach(w, s, rows, func(row int, walk *funnelWalk) {
		sinceFirst := int64(0)
		for step, reach := range run.steps[:walk.reached] {
			sinceFirst += walk.took[step]
			reach.times[row] = sinceFirst
			reach.rows.set(uint16(row))
		}
	})
}

// comeFurther returns the rows that have a further attempt than their earliest. A sequence finds them much faster than a walk does.
func (f *funnel) comeFurther(w *Worker, s *Source, run *funnelRun) ([]uint64, error) {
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

// byBlocks finds the earliest attempts of a plain funnel, with one pass over the blocks for each.
func (f *funnel) byBlocks(w *Worker, s *Source, run *funnelRun) error {
	run.asked = run.rows
	for step := range f.x.Steps {
		reach := run.steps[step]
		vector.Fill(reach.times[:s.n], noEvent)
		run.settled = rowBits{}
		if err := f.earliest(w, s.chunk, step, run); err != nil {
			return err
		}
		kernel.RangeI64(reach.rows[:], reach.times[:s.n], math.MinInt64, noEvent-1)
		if step > 0 {
			f.dropLate(w, run, step, s.n)
		}
		run.asked = reach.rows
	}
	return nil
}

// dropLate takes the rows out of a step whose earliest event comes after its deadline.
func (f *funnel) dropLate(w *Worker, run *funnelRun, step, rows int) {
	defer w.Release(w.Mark())
	reach := run.steps[step]
	reached, inTime := reach.rows[:kernel.Words(rows)], w.Words(rows)
	if longest, isFixed := f.within[step].Fixed(); isFixed && !f.spanning.Bounded() {
		kernel.RangeI64(inTime, run.took(w, step, rows), 0, longest)
		kernel.And(reached, inTime)
		return
	}
	first, previous := &run.steps[0].times, &run.steps[step-1].times
	for row := range scan.RowsOf(reached) {
		if reach.times[row] > f.deadline(step, first[row], previous[row]) {
			reach.rows.clear(uint16(row))
		}
	}
}

// earliest finds for the rows that are asked the first event of a step that is not before the previous step.
func (f *funnel) earliest(w *Worker, chunk, step int, run *funnelRun) error {
	part := &f.eventMerge.parts[step]
	event, passed := schema.EventID(0), 0
	sel := *part.sel
	sel.times = nil // all steps must count the same blocks for eventRef
	for c := w.cursor(&sel, part.win, chunk); c.advance(); passed += c.block.Len() {
		if c.event != event {
			event, passed = c.event, 0
		}
		if err := f.offer(w, run, &c, step, eventRef(event, passed)); err != nil {
			return err
		}
	}
	return w.ctx.Err()
}

// offer lets the events of a block replace later ones of their rows. first is the eventRef of the block's first event.
func (f *funnel) offer(w *Worker, run *funnelRun, c *cursor, step int, first uint64) error {
	defer w.Release(w.Mark())
	b, reach := c.block, run.steps[step]
	wanted, err := c.eventsOf((*[kernel.RowWords]uint64)(&run.asked))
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
		rows = run.offerNamed(step, rows, times, events, first)
	case step == 0:
		reach.lower(rows, times)
	default:
		rows = run.steps[step-1].keepNotBefore(rows, times)
		reach.lower(rows, times)
	}

	// The blocks of a type follow one another in time, so no later block of the last type has an earlier event for a row.
	if c.next == len(c.sel.events) {
		kernel.SetRows((*[kernel.RowWords]uint64)(&run.settled), rows)
		kernel.AndNot(run.asked[:], run.settled[:])
	}
	return w.Check()
}

// lower gives rows the times that are earlier than theirs.
func (r *funnelReach) lower(rows []uint16, times []int64) {
	for k, at := range times[:len(rows)] {
		earliest := &r.times[rows[k]]
		*earliest ^= (*earliest ^ at) & -int64(kernel.Bit(at < *earliest))
	}
}

// keepNotBefore moves the events that are not before the step of their row to the front of both lists, and returns their rows. Which
// they are cannot be predicted, so it takes no branch.
func (r *funnelReach) keepNotBefore(rows []uint16, times []int64) []uint16 {
	var fits [256]uint8
	kept := 0
	for from := 0; from < len(rows); from += len(fits) {
		some := rows[from:min(from+len(fits), len(rows))]
		// This loop stores at places that are known ahead, so that its misses of the cache overlap.
		for k, at := range times[from:][:len(some)] {
			fits[uint8(k)] = uint8(kernel.Bit(at >= r.times[some[k]]))
		}
		for k, row := range some {
			rows[kept], times[kept] = row, times[from+k]
			kept += int(fits[uint8(k)])
		}
	}
	return rows[:kept]
}

// offerNamed is keepNotBefore and lower for steps that may take the same event, which only the first of them does.
func (r *funnelRun) offerNamed(step int, rows []uint16, times []int64, events []uint32, first uint64) []uint16 {
	reach, kept := r.steps[step], rows[:0]
	for k, row := range rows {
		at, ref := times[k], first+uint64(events[k])
		if step > 0 {
			if previous := r.steps[step-1].times[row]; at < previous || at == previous && r.taken(step, row, ref) {
				continue
			}
		}
		if at < reach.times[row] {
			reach.times[row], reach.chosen[row] = at, ref
		}
		kept = append(kept, row)
	}
	return kept
}

// taken says whether a step before another has chosen an event.
func (r *funnelRun) taken(before int, row uint16, ref uint64) bool {
	return slices.ContainsFunc(r.steps[:before], func(s *funnelReach) bool { return s.chosen[row] == ref })
}

// walkEach takes those of some rows that have the first step through any funnel, by their gathered events, and calls use for each.
func (f *funnel) walkEach(w *Worker, s *Source, rows []uint64, use func(row int, walk *funnelWalk)) error {
	defer w.Release(w.Mark())
	some := w.Words(s.n)
	if err := f.eventMerge.parts[0].exists().raw(w, s, rows, some); err != nil {
		return err
	}
	kernel.And(some, rows)
	lines, err := w.gatherAll(f.events, s, some)
	if err != nil {
		return err
	}
	defer w.Free(lines)
	j := w.eventMerge()
	defer w.endMerge()
	mask, walk := w.RowBits(), new(funnelWalk)
	pieces := 1 + f.eventMerge.size(w.view, s.chunk)/mergePiece
	for piece := range pieces {
		clear(mask[copy(mask[:], some):])
		keepRows(mask[:], s.n*piece/pieces, s.n*(piece+1)/pieces)
		if err := f.eventMerge.gatherInto(&j.rows, w, s.chunk, mask); err != nil {
			return err
		}
		r := &j.row
		*r = mergedRow{Row: Row{w: w, lines: lines, some: r.some}, of: &j.rows, keys: r.keys, last: r.last}
		for row := range scan.RowsOf(mask[:len(some)]) {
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
