package node

import (
	"context"
	"slices"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/placement"
	"github.com/musterdb/muster/cluster/internal/deadline"
	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/storage/schema"
)

// Most bases of a platform are idle, so no background loop goes through all of them. Each loop has a queue of deadlines instead. A
// command wakes its base in all queues, and the loop that visits the base says when it is due next. What concerns every base, such as
// another leader or version, or a clock that goes back, wakes them all.

// baseQueue has the bases that one loop must visit. Its deadlines are in ms, by the clock of statements.
type baseQueue = deadline.Queue[schema.BaseID]

// shardQueues are those of the loops over one group's shards.
type shardQueues struct {
	ticks, pending, caches, feeds, failingFeeds baseQueue // those with live segments
	others                                      baseQueue // system bases are among them
}

// baseQueues are those of the loops over the catalog's bases.
type baseQueues struct {
	definitions, refreshes, retention, sleepers, sources baseQueue
}

// shardChanged is called by the goroutine that applies a group's log, after each command.
func (n *Node) shardChanged(q *shardQueues, base schema.BaseID, hasLive bool) {
	if !hasLive {
		q.others.Wake(base)
		return
	}
	q.ticks.Wake(base)
	q.pending.Wake(base)
	q.caches.Wake(base)
	q.feeds.Wake(base)
	q.failingFeeds.Wake(base)
	n.due.sleepers.Wake(base)
}

// baseChanged is called after each change of what the catalog has of a base, which may be dropped by now.
func (n *Node) baseChanged(base schema.BaseID) {
	n.due.definitions.Wake(base)
	n.due.refreshes.Wake(base)
	n.due.retention.Wake(base)
	n.due.sources.Wake(base)
	n.due.sleepers.Wake(base)
	// A feed can drop more when a trigger has saved its position.
	for id := range metaGroup {
		if g := n.local(id); g != nil && g.sm.Live(base) != nil {
			g.due.feeds.Wake(base)
		}
	}
}

// clusterView is what every base depends on.
type clusterView struct {
	leaders [placement.Groups]string
	terms   [placement.Groups]uint64 // of this node's replicas
	version uint64
}

func (n *Node) viewOfCluster() clusterView {
	view := clusterView{version: n.cat.ClusterVersion()}
	for _, id := range rpc.AllGroups {
		view.leaders[id] = n.leaderOf(id)
		if g := n.replicaOf(id); g != nil {
			view.terms[id] = g.Term()
		}
	}
	return view
}

// latestClock returns a clock that no base's is ahead of, ms.
func (n *Node) latestClock() int64 { return n.clockOf(rpc.AllGroups[:metaGroup]) }

// startWakeUps starts the loop that wakes subscriptions, and that notices what concerns every base.
func (u *maintenance) startWakeUps() {
	n := u.n
	var lastView clusterView
	var lastClock int64
	u.every(refreshEvery, u.reportSystemBases)
	u.every(tickEvery, func() {
		view, clock := n.viewOfCluster(), n.latestClock()
		if view != lastView || clock < lastClock {
			for _, sch := range n.cat.Bases() {
				n.baseChanged(sch.Base)
			}
		}
		lastView, lastClock = view, clock
		for _, base := range n.due.sleepers.Take(clock) {
			n.live.sleepers.Wake(base)
		}
		n.live.sleepers.WakeDue(clock)
	})
}

// wakeCall tells the catalog's leader of work that only the leader of a data group can know of.
const wakeCall catalogCall[wakeRequest, none] = "wake"

type wakeRequest struct {
	Refreshes []schema.BaseID // transitions wait for new boundaries
	Sources   []schema.BaseID // the system base has changed
}

func (n *Node) wakeHere(_ context.Context, req wakeRequest) (none, error) {
	for _, base := range req.Refreshes {
		n.due.refreshes.Wake(base)
	}
	for _, base := range req.Sources {
		n.due.sources.Wake(base)
	}
	return none{}, nil
}

// wakeLeader makes one attempt at wakeCall.
func (u *maintenance) wakeLeader(req wakeRequest) error {
	if len(req.Refreshes)+len(req.Sources) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(u.ctx, time.Second)
	defer cancel()
	_, err := wakeCall.CallOnce(ctx, u.n.router, req)
	return err
}

// reportSystemBases wakes the upkeep of the sources whose system bases have changed in the groups that this node leads.
func (u *maintenance) reportSystemBases() {
	for _, g := range u.n.locals() {
		if !g.Leads() {
			continue
		}
		var req wakeRequest
		changed := g.due.others.Take(deadline.Now)
		for _, base := range changed {
			if sch := u.n.cat.BaseByID(base); sch != nil && catalog.IsAnnex(sch.Name) {
				req.Sources = append(req.Sources, catalog.AnnexOf(sch.Name))
			}
		}
		if u.wakeLeader(req) != nil {
			for _, base := range changed {
				g.due.others.Wake(base)
			}
		}
	}
}

// VisitDueSources is for the upkeep of sources on the catalog's leader. It calls visit with each base that has had a source, if its
// definitions or its system base have changed, or the time (ms) has come that visit has last returned for it.
func (n *Node) VisitDueSources(visit func(*schema.Schema) (next int64)) {
	n.due.sources.Visit(n.latestClock(), func(base schema.BaseID) int64 {
		sch := n.cat.BaseByID(base)
		if !catalog.IsActive(sch) || !n.cat.HadSource(base) {
			return deadline.Never
		}
		return visit(sch)
	})
}

// visitShards visits the shards with live segments that are due in one of the group's queues.
func (g *dataGroup) visitShards(q *baseQueue, now int64, visit func(schema.BaseID, *live.Shard) (next int64)) {
	q.Visit(now, func(base schema.BaseID) int64 {
		s := g.sm.Live(base)
		if s == nil {
			return deadline.Never
		}
		return visit(base, s)
	})
}

// visitLiveBases visits the bases with live segments that are due in a queue, if this node leads the catalog.
func (n *Node) visitLiveBases(q *baseQueue, visit func(*schema.Schema) (next int64)) {
	if !n.meta.Leads() {
		return
	}
	q.Visit(n.latestClock(), func(base schema.BaseID) int64 {
		sch := n.cat.BaseByID(base)
		if sch == nil || !live.Any(sch) {
			return deadline.Never
		}
		if !n.live.maintainsLive(sch) {
			return deadline.Now
		}
		return visit(sch)
	})
}

// maintainsLive says whether this node should bring a base's live segments up to date now. It does not while a group has no leader,
// since waiting for one would hold the lock that the base's schema changes need.
func (ls *liveSegments) maintainsLive(sch *schema.Schema) bool {
	return ls.node.meta.Leads() && live.Any(sch) && !slices.ContainsFunc(groupsOfBase(sch), func(id groupID) bool { return ls.node.leaderOf(id) == "" })
}

// dueIf returns the deadline of work that is repeated in every pass until it is done.
func dueIf(undone bool) int64 {
	if undone {
		return deadline.Now
	}
	return deadline.Never
}
