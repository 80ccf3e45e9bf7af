package rpc

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/cluster/transport/peer"
)

func TestOnlyACallToAReplacedLeaderIsCancelled(t *testing.T) {
	for name, c := range map[string]struct {
		leader        string
		late, stopped bool
		want          bool
	}{
		"it is frozen and replaced":         {leader: "c", late: true, want: true},
		"it has handed the group over":      {leader: "c"},
		"it is slow, and still leads":       {leader: "b", late: true},
		"it is frozen, and nobody leads":    {leader: "", late: true},
		"it is replaced after the call end": {leader: "c", late: true, stopped: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			r := NewRouter(Config{Node: "a"}, &fakeHost{leader: c.leader, late: c.late, refreshed: func() {}})
			ctx, cancel := context.WithCancelCause(t.Context())
			defer cancel(nil)
			stop := r.CancelIfReplaced("b", []GroupID{3}, cancel)
			if c.stopped {
				stop()
			}
			time.Sleep(time.Minute)
			stop()
			time.Sleep(time.Minute)
			if got := ctx.Err() != nil; got != c.want {
				t.Errorf("%s: cancelled is %v", name, got)
			}
		})
	}
}

// A write that was given up may have been applied, unless it was never sent.
func TestOutcomeOfACallToAReplacedLeader(t *testing.T) {
	replaced, cancel := context.WithCancelCause(t.Context())
	cancel(errReplaced)
	if err := ExplainReplaced(replaced, context.Canceled); !Misrouted(err) || !MayHaveTakenEffect(err) || errors.Is(err, context.Canceled) {
		t.Errorf("a call that was sent: %v", err)
	}
	dialling := fmt.Errorf("%w: %w", peer.ErrUnreachable, context.Canceled)
	if err := ExplainReplaced(replaced, dialling); !Misrouted(err) || MayHaveTakenEffect(err) || errors.Is(err, context.Canceled) {
		t.Errorf("a call that was not sent: %v", err)
	}
	for _, answer := range []error{nil, replica.ErrDiskFull} {
		if err := ExplainReplaced(replaced, answer); !errors.Is(err, answer) {
			t.Errorf("the answer %v became %v", answer, err)
		}
	}
	givenUp, cancel := context.WithCancelCause(t.Context())
	cancel(nil)
	if err := ExplainReplaced(givenUp, context.Canceled); Misrouted(err) {
		t.Errorf("a call that its caller has cancelled would be repeated: %v", err)
	}
}
