package diff

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
)

// AskTurn is the kind of question that carries a claim of the target's turn. Its answer is TurnDenied.
const AskTurn match.Kind = "turn"

const (
	renewalInterval = node.TurnLease / 5
	releaseTimeout  = node.TurnLease / 2
	// stallLimit is how long a run may wait for its input or output before it stops renewing its turn.
	stallLimit = 30 * time.Second
	// These bound the pause between two attempts to take a turn.
	shortestPause = 5 * time.Millisecond
	longestPause  = time.Second
)

// ErrTurnLost says that the stored events may have changed since the rows were compared with them.
var ErrTurnLost = diag.New(diag.Conflict, diag.Span{}, "this COPY stalled or lost contact with the server, and another into the same event type went ahead").
	WithHint("run the COPY once more; what is in stays in")

// Turn keeps other loads out of an event type from before a comparison until its rows are written. A nil Turn does nothing.
type Turn struct {
	ask    Ask
	target string
	claim  node.TurnClaim
	stalls atomic.Int32
	lost   atomic.Bool

	stop     context.CancelFunc
	renewing sync.WaitGroup
}

// TakeTurn waits for the turn of a target. Whatever was read of the schema before is then outdated. record is as in node.TurnClaim.
//
// drain is called before any waiting. It must read a stream to its end, because the stream's writer may also feed the turn's holder.
func TakeTurn(ctx context.Context, ask Ask, target string, record uint64, drain func() error) (*Turn, error) {
	t := &Turn{ask: ask, target: target, claim: node.TurnClaim{Run: rand.Uint64() | 1, Record: record}}
	granted, err := t.request(ctx, node.TakeTurn)
	if err == nil && !granted {
		err = drain()
	}
	for since := time.Now(); err == nil && !granted; {
		select {
		case <-time.After(min(shortestPause+t.claim.Waited/10, longestPause)):
			t.claim.Waited = time.Since(since)
			granted, err = t.request(ctx, node.TakeTurn)
		case <-ctx.Done():
			err = ctx.Err()
		}
	}
	if errors.Is(err, context.Canceled) && t.claim.Waited > 0 {
		return nil, diag.New(diag.Canceled, diag.Span{}, "the COPY was interrupted while it waited for another into %s", phrase.Name(target)).
			WithHint("run it once more; with the option rows = 'new' it neither compares nor waits")
	}
	if err != nil {
		return nil, err
	}
	ctx, t.stop = context.WithCancel(ctx)
	t.renewing.Go(func() { t.keepRenewing(ctx) })
	return t, nil
}

func (t *Turn) request(ctx context.Context, step node.TurnStep) (granted bool, _ error) {
	claim := t.claim
	claim.Step = step
	answer, err := t.ask(ctx, &Question{Kind: AskTurn, Target: t.target, Turn: claim})
	if err != nil {
		return false, err
	}
	if answer.TurnDenied && step != node.TakeTurn {
		t.lost.Store(true)
	}
	return !answer.TurnDenied, nil
}

func (t *Turn) keepRenewing(ctx context.Context) {
	for tick := time.Tick(renewalInterval); ctx.Err() == nil && !t.lost.Load(); {
		select {
		case <-tick:
			if t.stalls.Load() == 0 {
				_, _ = t.request(ctx, node.RenewTurn) // a loss is remembered, and other failures are tried again
			}
		case <-ctx.Done():
		}
	}
}

// Run returns the number by which blocks name the turn, or 0 if there is none.
func (t *Turn) Run() uint64 {
	if t == nil {
		return 0
	}
	return t.claim.Run
}

// MayStall begins a step that depends on the user's side, such as reading a pipe. If done is not called in time, other loads may go ahead.
func (t *Turn) MayStall() (done func()) {
	if t == nil {
		return func() {}
	}
	timer := time.AfterFunc(stallLimit, func() { t.stalls.Add(1) })
	return func() {
		if !timer.Stop() {
			t.stalls.Add(-1)
		}
	}
}

// Abandon lets the lease run out. That gives writes with an unknown outcome the time to arrive before the next comparison.
func (t *Turn) Abandon() {
	if t != nil {
		t.stop()
		t.renewing.Wait()
	}
}

// Release hands the turn on. No write may be in flight.
func (t *Turn) Release(ctx context.Context) {
	t.Abandon()
	if t == nil || t.lost.Load() {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), releaseTimeout)
	defer cancel()
	_, _ = t.request(ctx, node.ReleaseTurn) // else the lease runs out
}

// Notes returns what the report says of a turn that has ended. wrote says whether any row was sent during it.
func (t *Turn) Notes(wrote bool) (notes []string) {
	if t == nil {
		return nil
	}
	if t.claim.Waited >= time.Second {
		notes = append(notes, fmt.Sprintf("waited %s for another COPY into %s", t.claim.Waited.Round(time.Second), phrase.Name(t.target)))
	}
	if wrote && t.lost.Load() {
		notes = append(notes, fmt.Sprintf("another COPY into %s went ahead while this one stalled or had no contact with the server; "+
			"if both have the same events without ids, some may be stored twice", phrase.Name(t.target)))
	}
	return notes
}
