package eval

import (
	"errors"
	"slices"

	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/storage/kernel"
)

// Events are gathered for all rows before an expression is evaluated. That runs their filters even for contacts whose CASE or coalesce
// never asks for them. So a failure there only counts if it comes again for the contacts that do ask.

// errNotGathered ends the evaluation of a row that asks for events which are yet to be gathered.
var errNotGathered = errors.New("eval: the events of a contact were not gathered")

// coverage says for which contacts of a chunk a timeline has been gathered, and which have asked for it.
type coverage struct{ gathered, asked []uint64 }

// ask reports whether the timeline has the events of a contact. A nil coverage has those of all.
func (r *coverage) ask(contact int) bool {
	if r == nil {
		return true
	}
	bit := uint64(1) << (contact & 63)
	r.asked[contact>>6] |= bit
	return r.gathered[contact>>6]&bit != 0
}

// gatherFor gathers the timelines that an expression reads in the alive rows.
func (w *Worker) gatherFor(x *scalar.Expr, events []timelineSpec, s *Source, alive []uint64) ([]*timeline, error) {
	mark := w.Mark()
	used := w.usedBytes
	timelines, err := w.gatherAll(events, s, alive)
	if err == nil || w.stopped() != nil {
		return timelines, err
	}
	w.Release(mark)
	w.usedBytes = used
	return w.gatherReached(x, events, s, alive)
}

// gatherReached works in rounds. Each evaluates the rows as far as their events are there, and gathers what they have asked for next.
// A row gets at least one timeline further in each round.
func (w *Worker) gatherReached(x *scalar.Expr, events []timelineSpec, s *Source, alive []uint64) ([]*timeline, error) {
	words := kernel.Words(w.view.ChunkLen(s.chunk))
	timelines := make([]*timeline, len(events))
	for i := range events {
		timelines[i] = &timeline{expr: events[i].expr, coverage: &coverage{make([]uint64, words), make([]uint64, words)}}
	}
	for grown := true; grown; {
		r := w.Row(timelines)
		for i := range scan.RowsOf(alive) {
			r.MoveTo(s, i)
			_, _ = x.Value(&r) // the caller meets a real failure again
			if err := w.Check(); err != nil {
				return nil, err
			}
		}
		grown = false
		for i, old := range timelines {
			if slices.Equal(old.coverage.asked, old.coverage.gathered) {
				continue
			}
			w.Free(timelines[i : i+1])
			copy(old.coverage.gathered, old.coverage.asked)
			l, err := w.gather(&events[i], s.chunk, old.coverage.gathered)
			if err != nil {
				return nil, err
			}
			l.coverage = old.coverage
			timelines[i] = l
			grown = true
		}
	}
	return timelines, nil
}
