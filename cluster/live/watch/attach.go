package watch

import (
	"context"
	"errors"
	"math"
	"slices"
	"time"

	"github.com/musterdb/muster/cluster/live/feed"
	"github.com/musterdb/muster/cluster/replica"
)

// A subscription's position is all that it needs to go on. When a leader changes, it lets go of all feeds and opens them again at
// its position, as a client that comes back would.

// lostFeed says whether an error may come of a change of leaders, so that opening the feeds again may mend it.
func (s *Subscription) lostFeed(err error) bool {
	return s.host.Network() != nil && (s.host.Misrouted(err) || errors.Is(err, feed.ErrClosed))
}

// attach opens the feeds of the position's groups, and those of further ones at their ends. It waits for elections.
func (s *Subscription) attach(ctx context.Context, groups int) error {
	return s.host.RetryAtLeaders(ctx, func() (failed int, again bool, err error) {
		err = s.openSources(ctx, groups)
		if err == nil {
			return 0, false, nil
		}
		failed = s.sch.Options.First + len(s.sources)
		s.detach()
		return failed, s.lostFeed(err), err
	})
}

func (s *Subscription) openSources(ctx context.Context, groups int) error {
	for range s.at.groups {
		if err := s.addSource(ctx); err != nil {
			return err
		}
	}
	// The position's fingerprint covers only its own groups, so it is checked before any further group is added.
	if !s.fingerprint.confirms(&s.at) {
		return otherHistory()
	}
	for len(s.sources) < groups {
		if err := s.addSource(ctx); err != nil {
			return err
		}
	}
	return nil
}

// addSource opens the feed of the next group at its leader. A group that the position has not reached joins it at its end.
func (s *Subscription) addSource(ctx context.Context) (err error) {
	src := &feedSource{index: len(s.sources), limit: math.MaxUint64}
	start := feedStart{Group: s.sch.Options.First + src.index, Number: s.at.numbers[src.index], AtEnd: src.index == s.at.groups}
	src.reader, err = s.openFeed(ctx, start, src)
	if err != nil {
		return err
	}
	s.sources = append(s.sources, src)
	if start.AtEnd {
		s.at.groups++
		s.advance(src, src.reader.Number())
	}
	s.updateFingerprint(src)
	return nil
}

// openFeed opens a feed on this node, or through the link to its leader. All groups that one node leads share one link.
func (s *Subscription) openFeed(ctx context.Context, start feedStart, src *feedSource) (groupFeed, error) {
	leader := s.host.LeaderOf(start.Group)
	switch leader {
	case s.host.ID():
		return s.local.open(ctx, start)
	case "":
		return nil, replica.ErrNotLeader
	}
	if i := slices.IndexFunc(s.links, func(l *relayLink) bool { return l.node == leader }); i >= 0 {
		return s.links[i].open(ctx, start, src)
	}
	link, err := s.dialRelay(ctx, leader)
	if err != nil {
		return nil, err
	}
	s.links = append(s.links, link)
	return link.open(ctx, start, src)
}

// detach closes all feeds, and drops what was read beyond the position.
func (s *Subscription) detach() {
	s.local.close()
	for _, l := range s.links {
		l.close()
	}
	s.sources = nil
	s.links = nil
	s.page = nil
	s.caughtUp = false
	s.confirmed = time.Time{}
	s.fingerprint = fingerprint{}
}

// confirmEvery is how often a subscription that waits has the leaders confirm that they still lead. In between it trusts them to
// wake it, so a transition costs one exchange with one node.
const confirmEvery = time.Second

// fetch gets records from the other nodes for the sources from an index on. With confirm, all leaders also confirm that they still lead,
// which moves the subscription's clock.
func (s *Subscription) fetch(ctx context.Context, firstSource int, confirm bool) (err error) {
	if err := s.local.stillLed(); err != nil {
		return err
	}
	// All requests are sent before the local leaders confirm and before any answer is awaited, so that the round trips overlap.
	var requested []*relayLink
	for _, l := range s.links {
		if l.beginFetch(firstSource, confirm, s.fields) {
			requested = append(requested, l)
		}
	}
	var clock int64
	if confirm {
		clock, err = s.local.confirm(ctx)
		if err != nil {
			return err
		}
	}
	for _, l := range requested {
		theirs, err := l.endFetch(ctx)
		if err != nil {
			return err
		}
		clock = min(clock, theirs)
	}
	if confirm {
		s.clock = clock
		s.confirmed = time.Now()
	}
	return nil
}
