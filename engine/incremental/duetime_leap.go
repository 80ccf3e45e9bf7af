package incremental

import (
	"slices"
	"sort"

	"github.com/musterdb/muster/query/calendar"
)

// assignDueTimes knows only the edges of the template at the end of a step, and examines a limited number of earlier templates. That is
// exact for a step of up to a day in which the windows keep their lengths. For other steps, such as a leap after downtime, a second tracker
// walks through the same time in steps of that kind. It has only the segments concerned, and records nothing.

// DerivationOfLeaps is the first derivation that dates the transitions of a leap in this way.
const DerivationOfLeaps = 8

// maxWalkedDays bounds the work for a clock that is wrong by decades. A transition from before keeps the time that assignDueTimes found.
const maxWalkedDays = 1500

// redateLeap corrects the due times of the buffered transitions of a step that started at from.
func (t *Tracker) redateLeap(from int64) {
	segments := t.segmentsToWalk(from)
	if len(segments) == 0 {
		return
	}
	// The walk reads the history of other segments, and leaves it as it is.
	state := NewState()
	state.logs = t.logs
	from = max(from, t.clock-maxWalkedDays*calendar.Day)
	walk := ResumeTracker(t.alloc, t.view, NewRules(t.program.rules.schema, segments, nil), from, nil, state)
	defer walk.Close()
	walk.undecided = t.undecided.clone()
	walk.resetShardContext()
	walk.recorder.buffering = true
	for walk.clock < t.clock {
		start, end := walk.clock, nextStop(segments, walk.clock, t.clock)
		swept, crowded := walk.deriveClockStep(start, end)
		walk.clock = end
		// Only the transitions that have lasted are dated.
		walk.recorder.moves = slices.DeleteFunc(walk.recorder.moves, func(g bufferedMove) bool { return t.buffered(g) == nil })
		if len(walk.recorder.moves) > 0 {
			walk.assignDueTimes(start, walk.appendCrossings(walk.passed, crowded, start), swept)
		}
		for _, g := range walk.recorder.moves {
			t.buffered(g).due = g.due
		}
		walk.recorder.moves = walk.recorder.moves[:0]
		walk.passed = walk.passed[:0]
	}
}

// buffered returns the transition of the same contact, segment and direction among those that assignDueTimes has sorted, or nil.
func (t *Tracker) buffered(like bufferedMove) *bufferedMove {
	moves := t.recorder.moves
	if i, found := slices.BinarySearchFunc(moves, like, compareMoves); found && moves[i].move == like.move {
		return &moves[i]
	}
	return nil
}

// segmentsToWalk returns copies of the segments that have buffered transitions whose due times may be inexact. The originals keep their
// newest templates, which other shards use.
func (t *Tracker) segmentsToWalk(from int64) (segments []*Segment) {
	rules := t.program.rules
	if rules.derivation < DerivationOfLeaps || t.clock-from <= lookAhead {
		return nil
	}
	hasMoves := make([]bool, len(rules.segments))
	for _, g := range t.recorder.moves {
		pos, _ := rules.indexOf(g.move.Segment())
		hasMoves[pos] = true
	}
	for pos, s := range rules.segments {
		if hasMoves[pos] && s.needsWalk(from, t.clock) {
			segments = append(segments, &Segment{ID: s.ID, Zone: s.Zone, Refresh: s.Refresh, Bind: s.Bind, Derivation: s.Derivation})
		}
	}
	return segments
}

// needsWalk says whether the segment has windows of several lengths during a step, or several templates during one of more than a day.
func (s *Segment) needsWalk(from, to int64) bool {
	if to-from <= calendar.Day {
		return !slices.Equal(s.offsets(from), s.offsets(to))
	}
	// A template that lasts for weeks, as the length of a month does, may recur and so escape templateBegin.
	const week = 7 * calendar.Day
	_, last := s.abstract(to)
	for clock := max(from, to-maxWalkedDays*calendar.Day); clock < to; clock += week {
		if _, key := s.abstract(clock); key != last {
			return true
		}
	}
	return s.templateBegin(from, to) > from+1
}

// offsets returns the instants of the template at a clock that follow the clock. They decide its edges.
func (s *Segment) offsets(clock int64) []int64 {
	cond, _ := s.abstract(clock)
	return slices.DeleteFunc(instantsOf(cond), func(v int64) bool { return !followsClock(v) })
}

// nextStop returns the end of the walk's step after a clock: a day later, or the last instant before a window changes its length.
func nextStop(segments []*Segment, clock, last int64) int64 {
	stop := min(clock+calendar.Day, last)
	for _, s := range segments {
		offsets := s.offsets(clock + 1)
		differs := func(ms int) bool { return !slices.Equal(s.offsets(clock+1+int64(ms)), offsets) }
		if length := int(stop - clock); differs(length - 1) {
			// A window that changed all the time would otherwise take a step for each millisecond.
			stop = max(clock+int64(sort.Search(length, differs)), min(clock+shortStep, stop))
		}
	}
	return stop
}
