package rpc

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/musterdb/muster/cluster/transport/peer"
)

// A frozen node keeps its connections open, and these count as broken only after peer.Config.Silence. Its groups have new leaders
// sooner. So a call to a leader is given up once that leader is replaced, which takes two things:
//
//   - Another node leads one of the call's groups. Before that, a second attempt would have nowhere to go.
//   - The node that was called is late with its probes. One that has handed a group over in order still answers the calls that it
//     has, and only its answer is sure to have the outcome.
//
// The error is the one that the silence would have given, so every caller repeats exactly what it repeats after a broken connection.

var errReplaced = errors.New("it is silent, and another node leads in its place")

// replacedEvery is how often a call that is under way looks at its leader. Most calls end before the first look.
const replacedEvery = 50 * time.Millisecond

// CancelIfReplaced calls cancel if a node is replaced as the leader of any of some groups before stop is called. The errors of what
// is cancelled must pass through [ExplainReplaced].
func (r *Router) CancelIfReplaced(node string, groups []GroupID, cancel context.CancelCauseFunc) (stop func()) {
	hasOtherLeader := func(id GroupID) bool {
		leader := r.LeaderOf(id)
		return leader != "" && leader != node
	}
	var stopped atomic.Bool
	first := time.AfterFunc(replacedEvery, func() {
		for ; !stopped.Load(); time.Sleep(replacedEvery) {
			if !r.host.IsLate(node) {
				continue
			}
			if slices.ContainsFunc(groups, hasOtherLeader) {
				cancel(errReplaced)
				return
			}
			// A node without a replica of the group hears of its election only from the others' reports.
			r.host.RefreshLeaders()
		}
	})
	return func() {
		first.Stop()
		stopped.Store(true)
	}
}

// ExplainReplaced turns a cancellation by CancelIfReplaced into the error of a lost connection. Any other outcome stands.
func ExplainReplaced(ctx context.Context, err error) error {
	switch {
	case !errors.Is(err, context.Canceled) || !errors.Is(context.Cause(ctx), errReplaced):
		return err
	case errors.Is(err, peer.ErrUnreachable): // nothing was sent, so the outcome is known
		return fmt.Errorf("%w: %w", peer.ErrUnreachable, errReplaced)
	}
	return fmt.Errorf("%w: %w", peer.ErrBroken, errReplaced)
}

// CallLeader is Call for a node that is asked as the leader of some groups. It is given up once that node is replaced.
func (c NodeCall[Q, A]) CallLeader(ctx context.Context, r *Router, node string, groups []GroupID, q Q) (A, error) {
	if node == r.cfg.Node || node == "" {
		return c.Call(ctx, r, node, q)
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer r.CancelIfReplaced(node, groups, cancel)()
	a, err := c.Call(ctx, r, node, q)
	return a, ExplainReplaced(ctx, err)
}
