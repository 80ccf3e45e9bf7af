package node

import (
	"time"

	"github.com/musterdb/muster/cluster/live/feed"
	"github.com/musterdb/muster/storage/schema"
)

// tidyFeedsEvery is how often feeds drop what they kept for triggers that have caught up.
const tidyFeedsEvery = 2 * time.Second

// unsent tells a group's feed of a base what triggers have yet to send. The groups replay beside the catalog, so at first that is not
// known. Later a catalog that lags has older positions, which only keep more.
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

func (u *maintenance) tidyFeeds() {
	if !u.n.live.caughtUpOnce.Load() && u.n.meta.ReadIndex(u.ctx) == nil {
		u.n.live.caughtUpOnce.Store(true)
	}
	for _, g := range u.n.locals() {
		for _, s := range g.sm.AllLive() {
			if f := s.Feed(); f != nil && u.ctx.Err() == nil {
				f.Tidy()
			}
		}
	}
}
