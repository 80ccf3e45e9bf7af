package node

import (
	"testing"
	"time"
)

func TestLoadTurns(t *testing.T) {
	type step struct {
		second, term int
		claim        TurnClaim
		granted      bool
	}
	take := func(run uint64) TurnClaim { return TurnClaim{Step: TakeTurn, Run: run} }
	renew := func(run uint64) TurnClaim { return TurnClaim{Step: RenewTurn, Run: run} }
	release := func(run uint64) TurnClaim { return TurnClaim{Step: ReleaseTurn, Run: run} }
	sameFile := func(run uint64) TurnClaim { return TurnClaim{Step: TakeTurn, Run: run, Record: 7} }
	waiter := TurnClaim{Step: TakeTurn, Run: 9, Waited: turnPatience}
	for name, steps := range map[string][]step{
		"a repeated claim":       {{0, 1, take(1), true}, {0, 1, take(1), true}, {0, 1, take(2), false}},
		"a renewal":              {{0, 1, take(1), true}, {60, 1, renew(1), true}, {69, 1, take(2), false}},
		"a late renewal":         {{0, 1, take(1), true}, {0, 1, release(1), true}, {0, 1, renew(1), true}, {0, 1, take(2), true}},
		"a silent holder":        {{0, 1, take(1), true}, {10, 1, take(2), true}, {10, 1, release(2), true}, {11, 1, renew(1), false}},
		"runs of one file":       {{0, 1, sameFile(1), true}, {0, 1, sameFile(2), true}, {0, 1, release(2), true}, {0, 1, take(3), false}},
		"a long wait":            {{0, 1, take(1), true}, {5, 1, waiter, false}, {5, 1, release(1), true}, {5, 1, take(2), false}, {6, 1, waiter, true}},
		"a waiter that has gone": {{0, 1, take(1), true}, {5, 1, waiter, false}, {5, 1, release(1), true}, {8, 1, take(2), true}},
		"an election":            {{0, 1, take(1), true}, {20, 2, waiter, false}, {21, 2, renew(1), true}, {30, 2, waiter, false}},
		"a holder that has gone": {{0, 2, waiter, false}, {10, 2, waiter, true}},
	} {
		var turns loadTurns
		for i, s := range steps {
			now := time.Duration(s.second) * time.Second
			granted := turns.claim(turnRequest{Claim: s.claim}, uint64(s.term), now, func() bool { return false })
			if granted != s.granted {
				t.Errorf("%s: step %d is answered %t", name, i, granted)
			}
		}
	}
	if new(loadTurns).claim(turnRequest{Claim: take(1)}, 2, 0, func() bool { return true }) {
		t.Error("a new leader has granted the turn of a load that is writing")
	}
}
