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

// lostFeed says whether an error may be over once the feeds are opened again.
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
	if !s.witness.confirms(&s.at) {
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
	s.takeWitness(src)
	return nil
}

func (s *Subscription) openFeed(ctx context.Context, start feedStart, src *feedSource) (groupFeed, error) {
	leader := s.host.LeaderOf(start.Group)
	switch leader {
	case s.host.ID():
		return s.led.open(ctx, start)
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

// detach drops all that was read beyond the position.
func (s *Subscription) detach() {
	s.led.close()
	for _, l := range s.links {
		l.close()
	}
	s.sources = nil
	s.links = nil
	s.page = nil
	s.caughtUp = false
	s.confirmed = time.Time{}
	s.witness = witness{}
}

// confirmEvery is how often a subscription that waits has the leaders confirm that they still lead. In between it trusts them to
// wake it, so a transition costs one exchange with one node.
const confirmEvery = time.Second

// fetch gets records for the sources from one on, from all other nodes at once. With confirm it moves the subscription's clock.
func (s *Subscription) fetch(ctx context.Context, firstSource int, confirm bool) (err error) {
	if err := s.led.stillLed(); err != nil {
		return err
	}
	var asked []*relayLink
	for _, l := range s.links {
		if l.beginFetch(firstSource, confirm, s.fields) {
			asked = append(asked, l)
		}
	}
	var clock int64
	if confirm {
		clock, err = s.led.confirm(ctx)
		if err != nil {
			return err
		}
	}
	for _, l := range asked {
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
