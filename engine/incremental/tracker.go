package incremental

import (
	"slices"

	"github.com/musterdb/muster/engine/incremental/internal/eventcache"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/storage"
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
}

// NewTracker begins with the members that a shard's own view has at a clock.
func NewTracker(alloc *slab.Allocator, view *storage.View, rules *Rules, clock int64, sink transition.Sink) *Tracker {
	t := &Tracker{alloc: alloc, view: view, clock: clock, index: eventcache.New(alloc, view), due: schedule{view: view}, step: step{sink: sink}}
	t.use(rules.at(clock))
	return t
}

func (t *Tracker) use(p *program) {
	t.program = p
	t.index.Use(p.layout, t.clock)
	t.due.use(p.edges, t.clock)
	t.step.use(newSite(p.network, t.view, t.index))
}

// Clock returns the clock at which the transitions so far add up to the members.
func (t *Tracker) Clock() int64 { return t.clock }

// NextDue returns the first clock at which somebody may enter or leave without a write.
func (t *Tracker) NextDue() int64 { return max(t.clock+1, min(t.program.to+1, t.due.next())) }

// Warm fills or trims a slice of the cache of events, unless proceed stops it. It returns false if there is nothing to do.
func (t *Tracker) Warm(proceed func() bool) bool {
	t.index.Use(t.program.layout, t.clock)
	return t.index.Warm(proceed)
}

// Replaying says that nobody waits for the steps until Warm is called.
func (t *Tracker) Replaying() { t.index.Replaying() }

// Prefetch caches the events of some rows, and of those that pass an edge up to a clock, in one pass over each chunk. A replay
// touches a few contacts in a hundred, and would otherwise load all. It reorders rows.
func (t *Tracker) Prefetch(rows []uint32, until int64) {
	for chunk := 0; chunk < t.view.Chunks() && until > t.clock; chunk++ {
		t.due.takeSearched(chunk, t.clock, until, func(p passing) { rows = append(rows, p.row) })
	}
	rows = slices.DeleteFunc(rows, func(row uint32) bool { return !t.view.Alive(row) })
	slices.Sort(rows)
	t.index.Load(rows)
}

// Bytes returns the memory of the cache of events.
func (t *Tracker) Bytes() int64 { return t.index.Bytes() }

// Close gives the memory back.
func (t *Tracker) Close() { t.index.Free() }

// Snapshot returns the members of now, given a pin of now. Its Release calls release.
func (t *Tracker) Snapshot(pinned *storage.View, release func()) *Snapshot {
	s := t.snapshot(pinned, t.clock)
	s.release = release
	return s
}

func (t *Tracker) snapshot(view *storage.View, clock int64) *Snapshot {
	return &Snapshot{alloc: t.alloc, rules: t.program.rules, view: view, clock: clock}
}

// Redefine goes over to other rules. before is a pin of the shard from before it got the schema that they are bound to. A segment
// that is new begins with the members that it has, and one that is gone just ends: neither has transitions.
func (t *Tracker) Redefine(rules *Rules, before *storage.View) {
	old, was := t.program, t.snapshot(before, t.clock)
	t.use(rules.at(t.clock))
	t.sweepAll(differing(old, t.program), was, t.snapshot(t.view, t.clock))
}

func (t *Tracker) sweepAll(segments []schema.SegmentID, before, after *Snapshot) {
	for chunk := 0; chunk < t.view.Chunks() && len(segments) > 0; chunk++ {
		sweep(chunk, segments, before, after, t.step.sink)
	}
}

// Advance moves the clock, forward or back. Who enters and leaves again between the two instants has no transitions.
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
	before, after := t.snapshot(t.view, from), t.snapshot(t.view, to)
	var swept []schema.SegmentID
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
	for chunk := range t.view.Chunks() {
		if t.due.take(chunk, from, to, func(p passing) { t.step.touch(p.row, cause{inputs: t.program.edgeInputs(p.edge)}) }) {
			t.step.begin(from)
			t.step.before()
			t.step.after(to, swept)
		} else {
			sweep(chunk, t.segmentsBut(swept), before, after, t.step.sink)
		}
	}
	t.clock = to
}

func (t *Tracker) segmentsBut(these []schema.SegmentID) (others []schema.SegmentID) {
	for _, f := range t.program.formulas {
		if _, ok := slices.BinarySearch(these, f.id); !ok {
			others = append(others, f.id)
		}
	}
	return others
}

// Before looks at the contacts that a change is about to touch. Those that it deletes leave their segments here.
func (t *Tracker) Before(e *storage.Effects) {
	t.effects = e
	t.step.whole(e.Deleted, t.clock, false)
	if t.step.touchAll(e, t.clock); !onlyAdds(e) {
		t.step.before()
	}
}

func onlyAdds(e *storage.Effects) bool { return len(e.Written)+len(e.Edited)+len(e.Deleted) == 0 }

// After gives the transitions of the change that was committed.
func (t *Tracker) After() {
	e := t.effects
	if t.effects = nil; onlyAdds(e) {
		t.step.added()
		t.index.Follow(e)
	} else {
		t.index.Follow(e)
		t.step.after(t.clock, nil)
	}
	t.step.whole(e.Created, t.clock, true)
	t.step.learn(e.Appended)
	t.due.follow(e, t.clock)
}
