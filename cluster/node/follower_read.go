package node

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/musterdb/muster/cluster/protocol/consistency"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
)

// Follower reads. To send a plan to the leaders and to fetch their rows costs more than a short scan does. So a node that has all
// groups of such a read takes a read index for its own replicas, and reads these. The answer is just as linearizable.

const (
	// A larger base is read by its leaders, whose cores then work side by side.
	maxFollowerContacts = 1 << 21
	maxFollowerEvents   = 1 << 25

	// A node whose replicas have not caught up within followerWait leaves its reads to the leaders for followerPause.
	followerWait  = 50 * time.Millisecond
	followerPause = time.Second
)

// followerReads decides which reads a node answers from its own replicas.
type followerReads struct {
	pausedUntil atomic.Int64 // by Config.Elapsed
}

// fragment returns all groups of a task as one local fragment that has caught up. ok is false if the leaders are to read them.
func (f *followerReads) fragment(ctx context.Context, n *Node, t *task) (own fragment, ok bool) {
	// The weaker levels prefer this node anyway.
	if n.network == nil || n.cfg.Cluster.LeaderReads || t.demand.Level != consistency.Linearizable || !t.isPlainScan() {
		return own, false
	}
	if len(t.targets) == 0 || int64(n.cfg.Elapsed()) < f.pausedUntil.Load() {
		return own, false
	}
	groups := make([]*dataGroup, len(t.targets))
	replicas := make([]*replica.Group, len(t.targets))
	for i, id := range t.targets {
		groups[i] = n.local(id)
		if groups[i] == nil || !isHealthyVoter(groups[i].Group) {
			return own, false
		}
		replicas[i] = groups[i].Group
	}
	if _, namesContacts := t.query.Asks(); !namesContacts && !isSmallBase(groups[0], t.schema) {
		return own, false
	}
	waiting, cancel := context.WithTimeout(ctx, followerWait)
	defer cancel()
	err := n.catchUp(waiting, t.targets, replicas, t.schema, &t.demand)
	if err != nil && ctx.Err() == nil {
		f.pausedUntil.Store(int64(n.cfg.Elapsed() + followerPause))
	}
	return fragment{node: n.id, of: t.targets, confirmed: groups}, err == nil
}

// isSmallBase estimates the size of a base from one of its shards.
func isSmallBase(g *dataGroup, sch *schema.Schema) bool {
	shard := g.sm.Shard(sch.Base)
	if shard == nil {
		return true
	}
	var contacts, events int
	err := shard.Read(func(v *storage.View) error {
		contacts = v.LiveCount()
		for chunk := range min(v.Chunks(), maxFollowerContacts/schema.ChunkRows) {
			for i := range sch.Events {
				if t := v.Tile(sch.Events[i].ID, chunk); t != nil {
					events += t.Len()
				}
			}
		}
		return nil
	})
	return err == nil && contacts*sch.Options.Spread <= maxFollowerContacts && events*sch.Options.Spread <= maxFollowerEvents
}
