package node

import (
	"context"
	"slices"
	"time"

	"github.com/musterdb/muster/cluster/live/watch"
	"github.com/musterdb/muster/storage/schema"
)

// The lag of a base's live segments is the age of the oldest transition that is due by time and not recorded yet.

const liveLagCall groupCall[schema.BaseID, time.Duration] = "live-lag"

func (g *dataGroup) liveLag(wall int64, base schema.BaseID) time.Duration {
	now, due := watch.Times(wall, base, g.watched())
	return time.Duration(max(0, now-due)) * time.Millisecond
}

// LiveLag returns for how long something has been due in a base and is not derived yet.
func (n *Node) LiveLag(ctx context.Context, sch *schema.Schema) (time.Duration, error) {
	lags := make([]time.Duration, sch.Options.Spread)
	err := forGroups(groupsOfBase(sch), func(i int, id groupID) (err error) {
		lags[i], err = liveLagCall.Call(ctx, n.router, id, sch.Base)
		return err
	})
	return slices.Max(lags), err
}

// LocalLiveLag is LiveLag for the groups that this node leads.
func (n *Node) LocalLiveLag(sch *schema.Schema) (lag time.Duration) {
	for _, id := range groupsOfBase(sch) {
		if g := n.local(id); g != nil && n.leads(g.Group) {
			lag = max(lag, g.liveLag(n.cfg.Clock(), sch.Base))
		}
	}
	return lag
}
