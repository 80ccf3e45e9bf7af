package node

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/musterdb/muster/cluster/admission/yield"
	"github.com/musterdb/muster/cluster/internal/deadline"
	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/node/internal/fsm"
	"github.com/musterdb/muster/cluster/protocol/consistency"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/engine/incremental"
	"github.com/musterdb/muster/storage/schema"
)

// A contact can enter or leave a live segment by time alone, when an event drops out of a window. Replicas read no clock, so a shard's
// time moves only with the stamps of its commands. When something is due and nobody writes, the leader proposes an empty command: a
// tick. This file has the ticks and the other background loops of live segments.

const (
	// tickEvery is how often a leader looks for shards in which somebody enters or leaves by time alone. Each costs an entry of the log.
	tickEvery = 200 * time.Millisecond
	// tickGrace leaves it to the next write to move the clock, ms: a shard that is written to all the time needs no ticks.
	tickGrace = 50
	// prepareAhead is how long before a tick its conditions are compiled, ms.
	prepareAhead = 1000
	// refreshEvery is how often it looks for boundaries that are due and for tables that have changed.
	refreshEvery = 500 * time.Millisecond
)

// liveSnapshot returns the members in the group's shard of a base, and the number of the first transition after them.
func (g *dataGroup) liveSnapshot(base schema.BaseID) (*incremental.Snapshot, uint64, error) {
	if s := g.sm.Live(base); s != nil {
		return s.Snapshot()
	}
	return nil, 0, live.ErrNoSegments
}

// needsTick says whether a shard has had something due for some ms, or has a clock that ran ahead.
func (ls *liveSegments) needsTick(g *dataGroup, s *live.Shard, grace int64) bool {
	clock := s.Clock() // before the wall clock, which a write could pass otherwise
	now := replica.Now(ls.node.cfg.Clock(), g.LastStamp())
	return s.Due() <= now-grace || clock > now
}

// CatchUpLive returns when the feeds of a base have all transitions up to now.
func (n *Node) CatchUpLive(ctx context.Context, sch *schema.Schema) error {
	return n.live.catchUpLive(ctx, sch, groupsOfBase(sch))
}

func (ls *liveSegments) catchUpLive(ctx context.Context, sch *schema.Schema, groups []groupID) error {
	defined, due := ls.dueInOwnReplicas(ctx, sch, groups)
	if defined && len(due) == 0 {
		return nil
	}
	// What the leaders record now is later than the statement's read indexes.
	defer consistency.BarrierOf(ctx).Forget()
	// The groups get the current definitions first, so that the ticks evaluate those.
	if !defined {
		if _, err := syncLiveCall.Call(ctx, ls.node.router, refOf(sch)); err != nil {
			return err
		}
	}
	return forGroups(due, func(_ int, id groupID) error {
		if _, err := tickCall.Call(ctx, ls.node.router, id, sch.Base); err != nil {
			return refusal(err)
		}
		return nil
	})
}

// dueInOwnReplicas spares a read-only statement the calls that would change nothing. defined says that some groups are known to have
// the definitions of a schema, and due has those of them that may need a tick.
func (ls *liveSegments) dueInOwnReplicas(ctx context.Context, sch *schema.Schema, groups []groupID) (defined bool, due []groupID) {
	n := ls.node
	if n.network == nil || consistency.BarrierOf(ctx) == nil {
		return false, groups
	}
	own := n.followerReads.candidates(n, groups)
	if own == nil || !n.followerReads.catchUp(ctx, barrierOf(ctx, n, sch), own, sch, followerWait) {
		return false, groups
	}
	for _, g := range own {
		s, data := g.sm.Live(sch.Base), g.sm.Shard(sch.Base)
		if s == nil || data == nil || data.SchemaVersion() < sch.Version || !ls.isCurrent(s.Definitions(), sch) {
			return false, groups
		}
		if ls.needsTick(g, s, 0) {
			due = append(due, g.id)
		}
	}
	// The command that has made a shard current may be beyond the read index, and only half applied. The next read waits for it.
	n.progressOf(own...).noteIndexes(ctx)
	return true, due
}

// tickHere moves the clock of a shard that this node leads, if something is due.
func (ls *liveSegments) tickHere(ctx context.Context, g *dataGroup, base schema.BaseID) (none, error) {
	err := g.ReadIndex(ctx)
	if s := g.sm.Live(base); err == nil && s != nil && ls.needsTick(g, s, 0) {
		_, err = settle(g.Propose(ctx, fsm.LiveProposal(base, live.Tick())))
	}
	return none{}, err
}

// every calls f at an interval until the node stops.
func (u *maintenance) every(interval time.Duration, f func()) {
	u.loops.Go(func() {
		ticker := time.NewTicker(interval)
		defer ticker.Stop()
		for {
			select {
			case <-u.ctx.Done():
				return
			case <-ticker.C:
				f()
			}
		}
	})
}

// startLiveLoops starts what live segments need beside writes. Each has a goroutine, so that a slow one holds no tick back.
func (u *maintenance) startLiveLoops() {
	var ticks map[*live.Shard]*replica.Future
	renewed := map[schema.BaseID]renewals{}
	var idle map[openOperation]time.Duration
	var failing map[uint64]time.Time
	u.every(tickEvery, func() { ticks = u.tick(ticks) })
	u.every(refreshEvery, func() { u.refresh(renewed) })
	u.every(refreshEvery, u.followDefinitions)
	u.every(tickEvery, func() { idle = u.followPending(idle) })
	u.every(tickEvery, func() { u.n.live.stalls.Publish(u.ctx) })
	u.every(refreshEvery, func() { u.n.live.stalls.NoteOverdue(u.ctx) })
	u.every(refreshEvery, func() { failing = u.findLocalAlarms(failing) })
	u.every(tickEvery, u.warmChanged)
}

// tick proposes a tick to each shard that needs one, and returns the ticks in flight. A shard whose tick in before has not ended gets
// no second one. A tick that fails is still due the next time.
func (u *maintenance) tick(before map[*live.Shard]*replica.Future) map[*live.Shard]*replica.Future {
	pending := map[*live.Shard]*replica.Future{}
	for _, g := range u.n.locals() {
		now := replica.Now(u.n.cfg.Clock(), g.LastStamp())
		// When the clock has gone back, any shard's may be ahead of it.
		if g.latestLiveClock > now {
			g.latestLiveClock = 0
			for base := range g.sm.AllLive() {
				g.due.ticks.Wake(base)
			}
		}
		g.visitShards(&g.due.ticks, now, func(base schema.BaseID, s *live.Shard) int64 {
			g.latestLiveClock = max(g.latestLiveClock, s.Clock())
			// Followers prepare too, so that the command that moves the clock need not compile under the write latch.
			s.Definitions().Prepare(replica.Now(u.n.cfg.Clock(), g.LastStamp()))
			if f := before[s]; f != nil && !isDone(f) {
				pending[s] = f
			} else if g.Leads() && u.n.live.needsTick(g, s, tickGrace) {
				pending[s], _ = g.ProposeAsync(u.ctx, fsm.LiveProposal(base, live.Tick()))
			}
			return s.Due() - prepareAhead
		})
	}
	return pending
}

func isDone(f *replica.Future) bool {
	select {
	case <-f.Done():
		return true
	default:
		return false
	}
}

// followDefinitions propagates changed look-ups and lists to the groups, and whatever else those have missed. A failure is recorded as a
// stall, and tried again by the next call.
func (u *maintenance) followDefinitions() {
	u.n.visitLiveBases(&u.n.due.definitions, func(sch *schema.Schema) int64 { return u.n.live.checkLive(u.ctx, sch) })
}

// WarmLive returns when the caches of events are full. It takes the shards in turn, and gives way to writes.
func (n *Node) WarmLive(ctx context.Context) {
	var shards []*live.Shard
	for _, g := range n.locals() {
		shards = slices.AppendSeq(shards, maps.Values(g.sm.AllLive()))
	}
	var pacer yield.Pacer
	for len(shards) > 0 && ctx.Err() == nil {
		shards = slices.DeleteFunc(shards, func(s *live.Shard) bool { return !n.warmSlice(s, &pacer) })
	}
}

// warmChanged is WarmLive for the shards that have changed.
func (u *maintenance) warmChanged() {
	var pacer yield.Pacer
	for more := true; more && u.ctx.Err() == nil; {
		more = false
		for _, g := range u.n.locals() {
			g.visitShards(&g.due.caches, deadline.Now, func(_ schema.BaseID, s *live.Shard) int64 {
				if !u.n.warmSlice(s, &pacer) {
					return deadline.Never
				}
				more = true
				return deadline.Now
			})
		}
	}
}

// warmSlice fills a slice of a shard's cache, and says whether there was one to fill.
func (n *Node) warmSlice(s *live.Shard, pacer *yield.Pacer) bool {
	warmed := s.Warm(pacer.Yield)
	if warmed {
		n.alloc.Prefault(pacer.Yield)
	}
	return warmed
}
