package api

import (
	"context"
	"slices"
	"sync"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/write"
)

// updateQueue orders the updates of this node that read what they set. Each begins to read once all earlier ones that may set the same
// cells have written. A statement has one turn and waits only for earlier ones, so there is no deadlock.
type updateQueue struct {
	mu    sync.Mutex
	turns []*updateTurn // those that run or wait, oldest first
}

type updateTurn struct {
	footprint *write.Footprint
	ended     chan struct{}
}

// await waits for an update's turn. After success the caller must call end, and may do so several times.
func (q *updateQueue) await(ctx context.Context, footprint *write.Footprint) (end func(), _ error) {
	own := &updateTurn{footprint: footprint, ended: make(chan struct{})}
	q.mu.Lock()
	earlier := slices.Clone(q.turns)
	q.turns = append(q.turns, own)
	q.mu.Unlock()
	end = sync.OnceFunc(func() { q.remove(own) })
	// The newest comes first, so that the end of one turn does not wake all that wait.
	for _, other := range slices.Backward(earlier) {
		if !footprint.Overlaps(other.footprint) {
			continue
		}
		select {
		case <-other.ended:
		case <-ctx.Done():
			end()
			return nil, ctx.Err()
		}
	}
	return end, nil
}

func (q *updateQueue) remove(turn *updateTurn) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.turns = slices.DeleteFunc(q.turns, func(other *updateTurn) bool { return other == turn })
	close(turn.ended)
}

// inTurn runs a write when it is its turn, or at once if footprint is nil. run must bind the statement, since a plan holds the rows of
// look-ups and the clock.
func (x *execution) inTurn(ctx context.Context, footprint *write.Footprint, run func() error) error {
	if footprint == nil {
		return run()
	}
	end, err := x.updates.await(ctx, footprint)
	if err != nil {
		return err
	}
	sink := &turnEndingSink{Sink: x.to.Sink, endTurn: end}
	defer sink.end()
	defer func() { x.to.Sink = sink.Sink }()
	x.to.Sink = sink
	return run()
}

// footprintOf returns that of an UPDATE, or nil. It leaves errors to the binding of the statement.
func (x *execution) footprintOf(stmt ast.Stmt) *write.Footprint {
	update, updates := stmt.(*ast.Update)
	sch, err := x.schema()
	if !updates || err != nil {
		return nil
	}
	t, err := write.TargetOf(update, sch, x.bindOptions(sch))
	if err != nil {
		return nil
	}
	return t.Footprint(update, x.req.Params)
}

// turnEndingSink ends a turn before the answer, so that a client who does not read keeps nobody waiting.
type turnEndingSink struct {
	Sink
	endTurn  func()
	warnings []diag.Warning // held back until the turn has ended
}

// Warn is part of Warner.
func (s *turnEndingSink) Warn(found []diag.Warning) { s.warnings = append(s.warnings, found...) }

func (s *turnEndingSink) end() {
	s.endTurn()
	if to, ok := s.Sink.(Warner); ok && len(s.warnings) > 0 {
		to.Warn(s.warnings)
	}
	s.warnings = nil
}

// Begin is part of Sink.
func (s *turnEndingSink) Begin(sch *arrow.Schema) error {
	s.end()
	return s.Sink.Begin(sch)
}

// Message is part of Sink.
func (s *turnEndingSink) Message(text string) error {
	s.end()
	return s.Sink.Message(text)
}
