package load

import (
	"context"
	"errors"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/cluster/intake/diff"
)

// maxLostTurns is how often a COPY begins again after other loads have gone ahead of it.
const maxLostTurns = 3

// needsTurn says whether the run compares events and writes them, and has no turn yet.
func (l *loader) needsTurn(opt options) bool {
	return l.operation.turn == nil && l.hasEvents && !l.storesAll() && !l.Stmt.Again && !opt.DryRun
}

func (l *loader) takeTurn(ctx context.Context) (err error) {
	l.operation.turn, err = diff.TakeTurn(ctx, l.ask, l.Stmt.Target.Name, xxh3.HashString(l.comparedKey()), l.file.makeRereadable)
	return err
}

// requiredTurn is client.Block.Turn. A stream cannot be compared again, so it goes on without its turn, and gets a warning.
func (l *loader) requiredTurn() uint64 {
	if l.readsStream {
		return 0
	}
	return l.operation.turn.Run()
}

func isTurnLost(err error) bool {
	refusal, ok := errors.AsType[*client.ServerError](err)
	return ok && refusal.Message == diff.ErrTurnLost.Msg
}

// endTurn returns the notes on the turn.
func (o *operation) endTurn(ctx context.Context, failure error) []string {
	turn := o.turn
	o.turn = nil
	wrote := o.wroteInTurn.Swap(false)
	if wrote && failure != nil && (ctx.Err() != nil || !isOwnFailure(failure)) {
		turn.Abandon()
	} else {
		turn.Release(ctx)
	}
	return turn.Notes(wrote)
}
