package watch

import (
	"context"
	"math"
	"slices"

	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/live/feed"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/engine/incremental"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// Every replica has the same transitions, but a follower hears late that an entry is committed. So feeds are read at leaders.

// leaderFeeds are the feeds that one subscription or relay reads on this node, which leads their groups.
type leaderFeeds struct {
	host     Host
	base     schema.BaseID
	segments []schema.SegmentID
	wake     chan struct{}
	feeds    []*localFeed
	groups   []Group // of feeds
}

// localFeed is a groupFeed on this node.
type localFeed struct {
	*feed.Reader
	feed  *feed.Feed
	group Group
	base  schema.BaseID
}

func (f *localFeed) end() uint64 { return f.feed.Next() }

func (f *localFeed) needsFetch() bool { return false }

func (f *localFeed) fields(id []byte, at feed.Moment, attrs []schema.AttrID) ([]schema.Value, error) {
	values, err := AttributesOf(f.group.State.Shard(f.base), id, attrs)
	if err != nil || !slices.ContainsFunc(values, func(v schema.Value) bool { return !v.Null() }) {
		return values, err
	}
	// This comes second, or the contact could be replaced in between. The search is short, and needs no deadline.
	deleted, err := f.feed.DeletedSince(context.Background(), id, at)
	if deleted {
		clear(values)
	}
	return values, err
}

// snapshot returns the members in the shard, and the number of the first transition after them.
func (f *localFeed) snapshot() (*incremental.Snapshot, uint64, error) {
	if s := f.group.State.Live(f.base); s != nil {
		return s.Snapshot()
	}
	return nil, 0, live.ErrNoSegments
}

// feedStart says where the reading of a feed begins.
type feedStart struct {
	Group  int
	Number uint64
	AtEnd  bool // instead of Number
}

var errNotStarted = diag.New(diag.Unavailable, diag.Span{}, "the live segment is still being created").
	WithHint("try again in a second").Because(diag.Busy)

func (l *leaderFeeds) open(ctx context.Context, start feedStart) (_ *localFeed, err error) {
	g, held := l.host.Local(start.Group)
	if !held || !l.host.Leads(g.Replica) {
		return nil, replica.ErrNotLeader
	}
	// A deposed leader lags. Without the read index it would take a newer position for one of another history.
	if err := g.Replica.ReadIndex(ctx); err != nil {
		return nil, err
	}
	f := &localFeed{group: g, base: l.base}
	if s := g.State.Live(l.base); s != nil {
		f.feed = s.Feed()
	}
	if f.feed == nil {
		return nil, errNotStarted
	}
	if start.AtEnd {
		f.Reader = f.feed.ReadNew(l.segments...)
	} else {
		f.Reader, err = f.feed.Read(start.Number, l.segments...)
		if err != nil {
			return nil, err
		}
	}
	f.Notify(l.wake)
	l.feeds = append(l.feeds, f)
	l.groups = append(l.groups, g)
	return f, nil
}

// stillLed fails if this node knows that it has lost one of the groups. It asks no other node.
func (l *leaderFeeds) stillLed() error {
	for _, g := range l.groups {
		if !l.host.Leads(g.Replica) {
			return replica.ErrNotLeader
		}
	}
	return nil
}

// confirm returns a watermark in ms: the feeds now have every transition up to that instant, whether time or an acknowledged write
// caused it.
func (l *leaderFeeds) confirm(ctx context.Context) (int64, error) {
	if len(l.groups) == 0 {
		return math.MaxInt64, nil
	}
	// The clock is read before the read index, which then covers every write that was acknowledged by that time.
	now, due := Times(l.host.Clock(), l.base, l.groups...)
	if !l.host.InCluster() {
		return min(now, due-1), nil
	}
	groups := make([]*replica.Group, len(l.groups))
	for i, g := range l.groups {
		groups[i] = g.Replica
	}
	if err := replica.ReadIndexes(ctx, groups...); err != nil {
		return 0, err
	}
	// The entries that were applied meanwhile may have changed when the next transition is due.
	_, due = Times(l.host.Clock(), l.base, l.groups...)
	return min(now, due-1), nil
}

func (l *leaderFeeds) close() {
	for _, f := range l.feeds {
		f.Close()
	}
	l.feeds = nil
	l.groups = nil
}

// Times returns the clock of some groups at a time of the wall clock, and the first instant at which time alone may bring a
// transition that they have not derived yet, ms.
func Times(wall int64, base schema.BaseID, groups ...Group) (now, due int64) {
	now = wall
	due = math.MaxInt64
	for _, g := range groups {
		now = max(now, replica.Now(wall, g.Replica.LastStamp()))
		if s := g.State.Live(base); s != nil {
			due = min(due, s.Due())
		}
	}
	return now, due
}
