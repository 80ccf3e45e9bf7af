package node

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/live/feed"
	"github.com/musterdb/muster/storage/schema"
)

// tidyFeedsEvery is how often feeds drop what they kept for triggers that have caught up.
const tidyFeedsEvery = 2 * time.Second

// unsent tells a group's feed of a base what triggers have yet to send. The groups replay beside the catalog, so at first that is not
// known. Later a catalog that lags has older positions, which only keep more.
func (ls *liveSegments) unsent(id groupID, base schema.BaseID) (_ feed.Unsent, known bool) {
	n := ls.node
	if !n.isOpen() || n.membership() != nil && !ls.caughtUpOnce.Load() {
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

func (u *upkeep) tidyFeeds() {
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

// restoredName is an empty file in a folder that was made of a backup, until its feeds know that.
const restoredName = "restored"

// branchFeeds tells the feeds of a restored folder that their next numbers may have been given out before, so that they refuse the
// positions which are newer than the backup. It comes before the first new transition; a start that is cut off does it again.
func (ls *liveSegments) branchFeeds(ctx context.Context) error {
	n := ls.node
	path := filepath.Join(n.cfg.Dir, restoredName)
	if _, err := os.Stat(path); n.cfg.Dir == "" || n.membership() != nil || errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	err := forGroups(allGroups[:metaGroup], func(_ int, id groupID) error {
		g := n.local(id)
		for base, s := range g.sm.AllLive() {
			if s.Feed() == nil || ls.derivation() == 1 {
				continue
			}
			if _, err := settle(g.Propose(ctx, liveProposal(base, live.Branch()))); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	return os.Remove(path)
}
