package node

import (
	"context"
	"math"
	"slices"
	"time"

	"github.com/musterdb/muster/cluster/live/feed"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// Every replica has the same transitions, but a follower hears late that an entry is committed. So feeds are read at leaders.

// ledFeeds are the feeds that one subscription reads on this node.
type ledFeeds struct {
	node   *Node
	base   schema.BaseID
	wake   chan struct{}
	feeds  []*localFeed
	groups []*dataGroup // of feeds
}

// localFeed is a groupFeed on this node.
type localFeed struct {
	*feed.Reader
	feed  *feed.Feed
	group *dataGroup
	base  schema.BaseID
}

func (f *localFeed) end() uint64 { return f.feed.Next() }

func (f *localFeed) needsFetch() bool { return false }

func (f *localFeed) fields(id []byte, attrs []schema.AttrID) ([]schema.Value, error) {
	return attributesOf(f.group.sm.Shard(f.base), id, attrs)
}

// feedStart says where the reading of a feed begins.
type feedStart struct {
	Group  groupID
	Number uint64
	AtEnd  bool // instead of Number
}

var errNotStarted = diag.New(diag.Unavailable, diag.Span{}, "the live segment is still being created").
	WithHint("try again in a second").Because(diag.Busy)

func (l *ledFeeds) open(ctx context.Context, start feedStart) (_ *localFeed, err error) {
	g := l.node.local(start.Group)
	if g == nil || !l.node.leads(g.Group) {
		return nil, replica.ErrNotLeader
	}
	if err := g.ReadIndex(ctx); err != nil { // a leader that was replaced would take a newer position for one of another history
		return nil, err
	}
	f := &localFeed{feed: g.feed(l.base), group: g, base: l.base}
	if f.feed == nil {
		return nil, errNotStarted
	}
	if start.AtEnd {
		f.Reader = f.feed.ReadNew()
	} else if f.Reader, err = f.feed.Read(start.Number); err != nil {
		return nil, err
	}
	f.Notify(l.wake)
	l.feeds, l.groups = append(l.feeds, f), append(l.groups, g)
	return f, nil
}

// stillLed asks no other node.
func (l *ledFeeds) stillLed() error {
	for _, g := range l.groups {
		if !l.node.leads(g.Group) {
			return replica.ErrNotLeader
		}
	}
	return nil
}

// confirm returns an instant up to which the feeds now have all transitions that time and answered writes bring, ms.
func (l *ledFeeds) confirm(ctx context.Context) (int64, error) {
	if len(l.groups) == 0 {
		return math.MaxInt64, nil
	}
	now, due := l.node.liveTimes(l.base, l.groups) // first: a write may be answered at any moment
	if l.node.membership() == nil {
		return min(now, due-1), nil
	}
	groups := make([]*replica.Group, len(l.groups))
	for i, g := range l.groups {
		groups[i] = g.Group
	}
	if err := replica.ReadIndexes(ctx, groups...); err != nil {
		return 0, err
	}
	_, due = l.node.liveTimes(l.base, l.groups)
	return min(now, due-1), nil
}

func (l *ledFeeds) close() {
	for _, f := range l.feeds {
		f.Close()
	}
	l.feeds, l.groups = nil, nil
}

// liveTimes returns the clock of some groups, and the first instant at which time alone may bring a transition that they have not
// derived yet, ms.
func (n *Node) liveTimes(base schema.BaseID, groups []*dataGroup) (now, due int64) {
	wall := n.cfg.Clock()
	now, due = wall, math.MaxInt64
	for _, g := range groups {
		now = max(now, replica.Now(wall, g.LastStamp()))
		if s := g.sm.Live(base); s != nil {
			due = min(due, s.Due())
		}
	}
	return now, due
}

const liveLagCall groupCall[schema.BaseID, time.Duration] = "live-lag"

func (n *Node) liveLagOf(g *dataGroup, base schema.BaseID) time.Duration {
	now, due := n.liveTimes(base, []*dataGroup{g})
	return time.Duration(max(0, now-due)) * time.Millisecond
}

// LiveLag returns for how long something has been due in a base and is not derived yet.
func (n *Node) LiveLag(ctx context.Context, sch *schema.Schema) (time.Duration, error) {
	lags := make([]time.Duration, sch.Options.Spread)
	err := forGroups(groupsOfBase(sch), func(i int, id groupID) (err error) {
		lags[i], err = liveLagCall.ask(ctx, n, id, sch.Base)
		return err
	})
	return slices.Max(lags), err
}

// LocalLiveLag is LiveLag for the groups that this node leads.
func (n *Node) LocalLiveLag(sch *schema.Schema) (lag time.Duration) {
	for _, id := range groupsOfBase(sch) {
		if g := n.local(id); g != nil && n.leads(g.Group) {
			lag = max(lag, n.liveLagOf(g, sch.Base))
		}
	}
	return lag
}
