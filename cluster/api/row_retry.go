package api

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// The change of one row is atomic, without a lock:
//
//  1. The statement reads its rows, with the cells on which it decides (row_precondition.go).
//  2. It writes them with these cells as their precondition. The table skips the rows that have changed since, and names them.
//  3. It is bound and run again for those rows alone, until none is left.
//
// Invariants:
//
//   - A row is evaluated again only if the log has said that it was skipped. So no statement changes a row twice.
//   - A row is stale only because another write has succeeded. One statement may still keep losing, and then fails.

// A statement gives up once so many rounds and so much time have both passed without progress.
const (
	minStaleRounds = 16
	minStaleTime   = 20 * time.Second
)

// maxStalePause bounds the pause before a round.
const maxStalePause = 200 * time.Millisecond

// rowRound evaluates and writes some rows of a statement, or all if keys is nil. It returns the stale ones.
type rowRound func(keys []rowKey) (stale []rowKey, _ error)

// untilFresh runs the rounds of a statement.
func untilFresh(ctx context.Context, x *execution, round rowRound) error {
	var waiting []rowKey
	backOff := newBackOff()
	for {
		keys := waiting[:min(len(waiting), maxKeyedRows)]
		changed := rowsChanged(&x.written)
		var stale []rowKey
		var err error
		x.planMemory.reusing(func() { stale, err = round(keys) })
		x.written.Stale = nil
		if err != nil {
			return err
		}
		// The outcome of each row is known now. A statement whose rows were all stale has changed nothing, and may still be bound again.
		x.status.rowsChanged.Store(rowsChanged(&x.written))
		waiting = slices.Concat(waiting[len(keys):], stale)
		// If others have taken all its rows, the statement begins again: one that claims any free row must find the next.
		if len(waiting) == 0 && (keys == nil || rowsChanged(&x.written) > 0) {
			return nil
		}
		if rowsChanged(&x.written) > changed {
			backOff = newBackOff()
		}
		if err := backOff.wait(ctx, len(waiting)); err != nil {
			return err
		}
	}
}

// backOff spaces the rounds of a statement that makes no progress.
type backOff struct {
	began, roundBegan time.Time
	rounds            int
}

func newBackOff() *backOff { return &backOff{began: time.Now(), roundBegan: time.Now()} }

// wait pauses for a random number of rounds, so that those who lost together do not come back together.
func (b *backOff) wait(ctx context.Context, staleRows int) error {
	const skippedPerLoss, maxSkipped = 4, 16
	b.rounds++
	if b.rounds > minStaleRounds && time.Since(b.began) > minStaleTime {
		return diag.New(diag.Unavailable, diag.Span{}, "other writes kept changing %s, which this statement has not changed",
			phrase.Counted(uint64(max(staleRows, 1)), "row")).WithHint("try again")
	}
	longest := max(time.Since(b.roundBegan), time.Millisecond) * time.Duration(min(skippedPerLoss*b.rounds, maxSkipped))
	select {
	case <-ctx.Done():
	case <-time.After(rand.N(min(longest, maxStalePause))):
	}
	b.roundBegan = time.Now()
	return ctx.Err()
}

// tableLocks has some updates run one at a time on a node, for each table: those that read what they set, and also other rows of their
// table, as to claim the first free ones. Preconditions are not enough for these, because side by side all would choose the same rows.
type tableLocks struct{ byTable sync.Map }

type lockedTable struct {
	base schema.BaseID
	name string
}

// lockIfNeeded must come before an update is bound, since a plan holds the rows of look-ups. It leaves errors to that binding.
func lockIfNeeded(ctx context.Context, x *execution, sch *schema.Schema, update *ast.Update) (unlock func(), _ error) {
	if update == nil || !write.ReadsItself(update) {
		return func() {}, nil
	}
	if t, _ := write.TargetOf(update, sch, x.bindOptions(sch)); t == nil || !t.ReadsWhatItSets(update) {
		return func() {}, nil
	}
	found, _ := x.tableLocks.byTable.LoadOrStore(lockedTable{sch.Base, update.Table.Name}, make(chan struct{}, 1))
	lock := found.(chan struct{})
	select {
	case lock <- struct{}{}:
		return func() { <-lock }, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}
