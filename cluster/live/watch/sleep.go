package watch

import (
	"context"
	"sync"
	"time"

	"github.com/musterdb/muster/cluster/internal/deadline"
	"github.com/musterdb/muster/storage/schema"
)

// Sleepers are the subscriptions and relays of a node that wait without polling. A feed wakes its readers for their own segments. The
// node wakes them here for all else: a change in their base, another leader, or a deadline. The zero value has none.
type Sleepers struct {
	mu        sync.Mutex
	byBase    map[schema.BaseID]map[sleeper]bool
	deadlines deadline.Queue[sleeper]
}

// sleeper has a buffer of one, so a wake-up that comes before the sleep is kept.
type sleeper chan struct{}

func (s sleeper) wake() {
	select {
	case s <- struct{}{}:
	default:
	}
}

func (all *Sleepers) add(base schema.BaseID) sleeper {
	all.mu.Lock()
	defer all.mu.Unlock()
	if all.byBase == nil {
		all.byBase = map[schema.BaseID]map[sleeper]bool{}
	}
	if all.byBase[base] == nil {
		all.byBase[base] = map[sleeper]bool{}
	}
	s := make(sleeper, 1)
	all.byBase[base][s] = true
	return s
}

func (all *Sleepers) remove(base schema.BaseID, s sleeper) {
	all.deadlines.Remove(s)
	all.mu.Lock()
	defer all.mu.Unlock()
	delete(all.byBase[base], s)
	if len(all.byBase[base]) == 0 {
		delete(all.byBase, base)
	}
}

// Wake wakes those of a base.
func (all *Sleepers) Wake(base schema.BaseID) {
	all.mu.Lock()
	defer all.mu.Unlock()
	for s := range all.byBase[base] {
		s.wake()
	}
}

// WakeDue wakes those whose deadlines a clock has reached, in ms.
func (all *Sleepers) WakeDue(now int64) {
	for _, s := range all.deadlines.Take(now) {
		s.wake()
	}
}

// longestRemoteSleep is after how long a subscription tests its streams to other nodes, which may have broken without a sign.
const longestRemoteSleep = 30 * time.Second

// Sleep is Wait for a subscriber that has nothing to do before an instant, in ms. It costs nothing while the base is idle. It may return
// early, and up to a quarter of a second after that instant.
func (s *Subscription) Sleep(ctx context.Context, until int64) error {
	sleepers := s.host.Sleepers()
	// What has happened before the first call has woken nobody.
	if s.sleeper == nil {
		s.sleeper = sleepers.add(s.sch.Base)
		return s.Wait(ctx)
	}
	s.waited = true
	if !s.caughtUp {
		return ctx.Err()
	}
	sleepers.deadlines.WakeAt(s.sleeper, until)
	var testLinks <-chan time.Time
	if len(s.links) > 0 {
		testLinks = time.After(longestRemoteSleep)
	}
	select {
	case <-s.local.wake:
	case <-s.sleeper:
		s.waited = !s.leadersMoved() // a leader that is cut off does not say so
	case <-testLinks:
	case <-ctx.Done():
	}
	return ctx.Err()
}

// leadersMoved says whether a group is read at another node than the one which now seems to lead it.
func (s *Subscription) leadersMoved() bool {
	for _, l := range s.links {
		for _, f := range l.feeds {
			if s.host.LeaderOf(s.sch.Options.First+f.source.index) != l.node {
				return true
			}
		}
	}
	return false
}
