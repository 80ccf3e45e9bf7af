package node

import (
	"time"

	"github.com/musterdb/muster/cluster/internal/deadline"
	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/live/feed"
	"github.com/musterdb/muster/storage/schema"
)

// A feed is the on-disk list of one shard's transitions. It drops its oldest ones when it is full, but keeps longer what a trigger
// has yet to send. This file gives the feeds the positions of the triggers.

// tidyFeedsEvery is how often feeds drop what they kept for triggers that have caught up.
const tidyFeedsEvery = 2 * time.Second

// unsent returns, for each segment of a base, the number of the first transition in a group's feed that some trigger has yet to send.
// That is not known during the start, while the catalog replays its own log. Later, a catalog that lags has older positions, which
// only make the feed keep more.
func (ls *liveSegments) unsent(id groupID, base schema.BaseID) (_ feed.Unsent, known bool) {
	n := ls.node
	if !n.isOpen() || n.marker.InCluster() && !ls.caughtUpOnce.Load() {
		return nil, false
	}
	sch := n.cat.BaseByID(base)
	if sch == nil {
		return nil, false
	}
	all := feed.Unsent{}
	for _, t := range n.cat.Triggers(base) {
		at, err := ParsePosition(t.Position)
		if number, reached := at.NumberIn(int(id) - sch.Options.First); err == nil && reached {
			if other, shared := all[t.Segment]; !shared || number < other {
				all[t.Segment] = number
			}
		}
	}
	return all, true
}

// tidyFeeds has the feeds that have changed, or whose triggers have moved, drop what they no longer need to keep.
func (u *maintenance) tidyFeeds() {
	// A catalog that has never caught up may lack a whole trigger, and the feeds would drop what that one needs.
	if !u.n.live.caughtUpOnce.Load() && u.n.meta.ReadIndex(u.ctx) == nil {
		u.n.live.caughtUpOnce.Store(true)
	}
	triggersUnknown := !u.n.live.caughtUpOnce.Load()
	for _, g := range u.n.locals() {
		g.visitShards(&g.due.feeds, deadline.Now, func(base schema.BaseID, s *live.Shard) int64 {
			f := s.Feed()
			if f == nil || u.ctx.Err() != nil {
				return deadline.Never
			}
			f.Tidy()
			g.due.failingFeeds.Wake(base)
			return dueIf(triggersUnknown || f.Failing())
		})
	}
}
