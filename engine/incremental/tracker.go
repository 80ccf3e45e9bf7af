package incremental

import (
	"slices"

	"github.com/musterdb/muster/engine/incremental/internal/eventcache"
	"github.com/musterdb/muster/engine/incremental/internal/held"
	"github.com/musterdb/muster/engine/incremental/internal/membership"
	"github.com/musterdb/muster/engine/incremental/internal/rowset"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
)

// Tracker derives the transitions of one shard. It is used by one goroutine at a time, while no change is being committed. It must
// see every change: as the shard's engine.Observer, or by Redefine where the change brings a schema.
type Tracker struct {
	alloc   *slab.Allocator
	view    *storage.View
	clock   int64
	program *program
	index   *eventcache.Index
	due     schedule
	step    step
	effects *storage.Effects // between Before and After

	recorder recorder
	held     *held.Moves
	logs     membership.Logs // shared, so it is modified in place
	passed   []crossing      // scratch

	undecided *undecided
}

// NewTracker returns a tracker that starts from the members of the shard's own view at a clock.
func NewTracker(alloc *slab.Allocator, view *storage.View, rules *Rules, clock int64, sink transition.Sink) *Tracker {
	t := ResumeTracker(alloc, view, rules, clock, sink, nil)
	t.beginLogs(nil)
	return t
}

// ResumeTracker continues from the state of a tracker with the same view, rules and clock. state is nil for derivation
// version 1.
func ResumeTracker(alloc *slab.Allocator, view *storage.View, rules *Rules, clock int64, sink transition.Sink, state *State) *Tracker {
	if state == nil {
		state = NewState()
	}
	t := &Tracker{
		alloc: alloc,
		view:  view,
		clock: clock,
		index: eventcache.New(alloc, view),
		held:  state.held,
		logs:  state.logs,
	}
	t.due = schedule{view: view, logs: t.logs}
	t.recorder = recorder{sink: sink, origin: transition.OriginOf(transition.Write, false)}
	t.step.sink = (*stepSink)(t)
	t.undecided = newUndecided(state.kept)
	t.use(rules.at(clock))
	return t
}

func (t *Tracker) use(p *program) {
	t.program = p
	t.index.Use(p.layout, t.clock)
	t.due.setEdges(p.edges, t.clock)
	t.resetShardContext()
}

// resetShardContext drops the shard's dictionaries and all caches by code.
func (t *Tracker) resetShardContext() {
	t.step.use(newShardContext(t.program.network, t.view, t.index, t.logs))
	t.step.undecided = t.undecided
}

// followDicts invalidates the caches for dictionaries that a committed change has replaced.
func (t *Tracker) followDicts(e *storage.Effects) {
	for _, event := range e.Recoded {
		if _, cached := t.program.layout.Slot(event); cached {
			t.index.Free()
		}
	}
	if len(e.Recoded) > 0 {
		t.resetShardContext()
	} else if e.NewDicts {
		t.step.findCells() // the codes stay, and with them the routes of this step
	}
}

// Clock returns the clock up to which transitions have been derived.
func (t *Tracker) Clock() int64 { return t.clock }

// NextDue returns the first clock at which somebody may enter or leave without a write.
func (t *Tracker) NextDue() int64 { return max(t.clock+1, min(t.program.to+1, t.due.next())) }

// Warm fills or trims a slice of the cache of events, unless proceed stops it. It returns false if there is nothing to do.
func (t *Tracker) Warm(proceed func() bool) bool {
	t.index.Use(t.program.layout, t.clock)
	return t.index.Warm(proceed)
}

// Replaying tells the tracker that latency does not matter until Warm is called.
func (t *Tracker) Replaying() { t.index.Replaying() }

// Prefetch caches the events of the given rows, and of those that cross an edge up to a clock, in one pass over each chunk. A replay
// touches a few contacts in a hundred, and would otherwise load all. It reorders rows.
func (t *Tracker) Prefetch(rows []uint32, until int64) {
	for chunk := 0; chunk < t.view.Chunks() && until > t.clock; chunk++ {
		t.due.takeSearched(chunk, t.clock, until, func(p crossing) { rows = append(rows, p.row) })
	}
	rows = slices.DeleteFunc(rows, func(row uint32) bool { return !t.view.Alive(row) })
	slices.Sort(rows)
	t.index.Load(rows)
}

// Bytes returns the memory of the cache of events.
func (t *Tracker) Bytes() int64 { return t.index.Bytes() }

// Close gives the memory back.
func (t *Tracker) Close() { t.index.Free() }

// Snapshot returns the current members, given a pin of the current state. Its Release calls release.
func (t *Tracker) Snapshot(pinned *storage.View, release func()) *Snapshot {
	s := t.snapshot(pinned, t.clock)
	s.release = release
	s.held = t.held.Clone()
	s.logs = t.logs.Clone()
	s.undecided = t.undecided.clone()
	return s
}

func (t *Tracker) snapshot(view *storage.View, clock int64) *Snapshot {
	return &Snapshot{
		alloc:     t.alloc,
		rules:     t.program.rules,
		view:      view,
		clock:     clock,
		held:      t.held,
		logs:      t.logs,
		undecided: t.undecided,
	}
}

// Redefine switches to other rules. before is a pin of the shard from before it got their schema. New and dropped segments
// have no transitions.
func (t *Tracker) Redefine(rules *Rules, before *storage.View) { t.redefine(rules, before, nil) }

// RedefineFor is Redefine for rules that have the same members as before, except perhaps at some rows, which must be alive.
func (t *Tracker) RedefineFor(rules *Rules, before *storage.View, rows []uint32) {
	// A sweep replaces all undecided members of a chunk.
	if len(t.undecided.kept) > 0 {
		t.Redefine(rules, before)
		return
	}
	among := map[int][]uint64{}
	for _, row := range rows {
		chunk := int(row >> 16)
		if among[chunk] == nil {
			among[chunk] = make([]uint64, kernel.RowWords)
		}
		among[chunk][row&0xffff>>6] |= 1 << (row & 63)
	}
	t.redefine(rules, before, among)
}

func (t *Tracker) redefine(rules *Rules, before *storage.View, among map[int][]uint64) {
	old := t.program
	was := t.snapshot(before, t.clock)
	t.use(rules.at(t.clock))
	for _, id := range old.rules.MissingIn(rules) {
		t.held.Forget(id)
		t.undecided.forget(id)
	}
	t.beginLogs(was) // starts from the recorded members, which the sweep then updates
	changed := differing(old, t.program)
	r := &t.recorder
	r.before = old.rules
	r.sweeps = true
	is := t.snapshot(t.view, t.clock)
	if among != nil {
		was.among = among
		was.compiled = nil
		is.among = among
	}
	t.sweepAll(changed, was, is)
	t.record()
	r.sweeps = false
	confirmed := slices.DeleteFunc(t.held.Unconfirmed(), rules.isRelative)
	if r.origin.Cause() == transition.Definition { // a redefined condition comes with fresh boundaries
		confirmed = append(confirmed, changed...)
	}
	t.release(t.held.Confirm(confirmed, nil))
	r.before = nil
	t.endLogs()
}

func (t *Tracker) sweepAll(segments []schema.SegmentID, before, after *Snapshot) {
	for chunk := 0; chunk < t.view.Chunks() && len(segments) > 0; chunk++ {
		if after.rowsOf(chunk) != nil {
			sweep(chunk, segments, before, after, t.step.sink)
		}
	}
}

// Advance moves the clock forward or back. A contact that enters and leaves within the step has no transitions.
func (t *Tracker) Advance(to int64) {
	from := t.clock
	if to == from {
		return
	}
	if from < to && to < t.NextDue() {
		t.index.Use(t.program.layout, from)
		t.clock = to
		return
	}

	// These transitions are caused by time, not by the current operation. They are buffered to get their due times.
	r := &t.recorder
	origin := r.origin
	rows := r.rows
	r.origin = transition.OriginOf(transition.Time, false)
	r.rows = nil
	r.buffering = true
	swept, crowded := t.deriveClockStep(from, to)
	t.clock = to
	if from < to && len(r.moves) > 0 {
		t.assignDueTimes(from, t.appendCrossings(t.passed, crowded, from), swept)
		t.redateLeap(from)
	}
	t.record()
	t.passed = t.passed[:0]
	if cap(t.passed) > releaseAtOnce {
		t.passed = nil
	}
	r.origin = origin
	r.rows = rows
	r.buffering = false
}

// deriveClockStep derives the transitions of a clock step. It returns the segments whose templates changed, and the chunks
// that were swept because they had too many crossings.
func (t *Tracker) deriveClockStep(from, to int64) (swept []schema.SegmentID, crowded []int) {
	before := t.snapshot(t.view, from)
	after := t.snapshot(t.view, to)
	if to < t.program.from || to > t.program.to {
		old := t.program
		t.use(old.rules.at(to))
		swept = differing(old, t.program)
		t.sweepAll(swept, before, after)
	}
	if to < from { // the cache may have events that retention has taken from the tiles, and that would count again
		t.index.Free()
	}
	t.index.Use(t.program.layout, min(from, to))
	done := 0 // the processed prefix of t.passed; small chunks share batches
	for chunk := range t.view.Chunks() {
		listed := t.due.take(chunk, from, to, func(p crossing) { t.passed = append(t.passed, p) })
		if !listed || len(t.passed)-done >= manyCrossings || chunk == t.view.Chunks()-1 {
			t.step.elapse(t.passed[done:], from, to, swept)
			done = len(t.passed)
		}
		if !listed {
			sweep(chunk, t.segmentsExcept(swept), before, after, t.step.sink)
			crowded = append(crowded, chunk)
		}
	}
	return swept, crowded
}

func (t *Tracker) segmentsExcept(these []schema.SegmentID) (others []schema.SegmentID) {
	for _, f := range t.program.formulas {
		if _, ok := slices.BinarySearch(these, f.id); !ok {
			others = append(others, f.id)
		}
	}
	return others
}

// Before evaluates the contacts that a change is about to touch. Deleted contacts leave their segments here.
func (t *Tracker) Before(e *storage.Effects) {
	t.effects = e
	t.markTouched(func(rows rowset.Set) { addTouched(rows, e) })
	t.step.enterOrLeaveAll(e.Deleted, t.clock, false)
	t.step.touchAll(e, t.clock)
	if !onlyAdds(e) {
		t.step.before()
	}
}

func onlyAdds(e *storage.Effects) bool { return len(e.Written)+len(e.Edited)+len(e.Deleted) == 0 }

// After emits the transitions of the committed change.
func (t *Tracker) After() {
	e := t.effects
	t.followDicts(e)
	t.effects = nil
	if onlyAdds(e) {
		t.step.added()
		t.index.Follow(e)
	} else {
		t.index.Follow(e)
		t.step.after()
	}
	t.step.enterOrLeaveAll(e.Created, t.clock, true)
	t.step.learn(e.Appended)
	t.due.follow(e, t.clock)
	t.record()
}
