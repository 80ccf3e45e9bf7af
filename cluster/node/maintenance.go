package node

import (
	"context"
	"sync"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/deadline"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Shards defer their expensive work: sweeping the events of deleted contacts, expiring events under KEEP, and compacting blocks. All
// replicas must do it alike, so it goes through the log, as Maintain commands that the group's leader proposes.

// retentionEvery is how often shards expire the events that are past KEEP, and compact the blocks that got new events.
const retentionEvery = time.Minute

// maintenance proposes Maintain commands, each a bounded slice of work, to the shards that this node leads until nothing is left. It
// also owns the node's other background loops, so that Close can wait for them.
type maintenance struct {
	n      *Node
	ctx    context.Context
	cancel context.CancelFunc
	loops  sync.WaitGroup

	mu           sync.Mutex
	due          map[shardRef]bool
	imagesWanted bool // a load has ended, and none has begun since
	wake         chan struct{}

	afterLoad *time.Timer // fires when they are to be written

	removed removedData // only imageRemovals uses it
}

// shardRef is one shard.
type shardRef struct {
	group *dataGroup
	base  schema.BaseID
}

func startMaintenance(n *Node) *maintenance {
	ctx, cancel := context.WithCancel(context.Background())
	u := &maintenance{n: n, ctx: ctx, cancel: cancel, due: map[shardRef]bool{}, wake: make(chan struct{}, 1)}
	u.afterLoad = time.NewTimer(nextLoadWithin)
	u.loops.Go(u.run)
	return u
}

func (u *maintenance) stop() {
	u.cancel()
	u.loops.Wait()
}

// scheduleNow has a shard maintained at once.
func (u *maintenance) scheduleNow(g *dataGroup, base schema.BaseID) {
	u.scheduleLater(g, base)
	u.hurry()
}

// hurry begins the next pass at once.
func (u *maintenance) hurry() {
	select {
	case u.wake <- struct{}{}:
	default:
	}
}

// scheduleLater has a shard maintained in the next pass, at the latest after retentionEvery.
func (u *maintenance) scheduleLater(g *dataGroup, base schema.BaseID) {
	u.mu.Lock()
	u.due[shardRef{g, base}] = true
	u.mu.Unlock()
}

// nextLoadWithin is how soon after one COPY of a script the next one begins. It would outdate the images of the first.
const nextLoadWithin = 250 * time.Millisecond

// requestImages has every group whose log would take a while to replay write an image, after nextLoadWithin.
func (u *maintenance) requestImages() {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.imagesWanted = true
	u.afterLoad.Reset(nextLoadWithin)
}

// cancelImages cancels the images that are not begun yet. The load that begins requests them again when it ends. If it never does,
// the groups write them by their own policy.
func (u *maintenance) cancelImages() {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.imagesWanted = false
}

func (u *maintenance) wantsImages() bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.imagesWanted
}

// longReplay is the replay time from which a group writes an image at the end of a load.
const longReplay = 100 * time.Millisecond

// writeRequestedImages writes the images that were requested, one after the other.
func (u *maintenance) writeRequestedImages() {
	if u.n.loadingPaced() { // beside live segments the groups write them by their own policy, at a pace that spares writers
		return
	}
	for _, g := range u.n.replicas() {
		if g.ReplayTime() < longReplay || u.ctx.Err() != nil || !u.wantsImages() {
			continue
		}
		if err := g.SnapshotNow(u.ctx); err != nil && u.ctx.Err() == nil {
			u.n.cfg.Logger.Warn("no snapshot was written at the end of a load; a restart replays the log", "group", g.Name(), "err", err)
		}
	}
}

func (u *maintenance) run() {
	ticker := time.NewTicker(retentionEvery)
	defer ticker.Stop()
	for {
		select {
		case <-u.ctx.Done():
			return
		case <-ticker.C:
			u.scheduleRetention()
			u.releaseIdle()
		case <-u.wake:
			// After a load the shards are compacted first, so that the images have the compact form.
		case <-u.afterLoad.C:
			u.housekeep()
			u.writeRequestedImages()
		}
		u.housekeep()
	}
}

// housekeep maintains the shards that are due. One that fails stays due until the next pass.
func (u *maintenance) housekeep() {
	for _, t := range u.takeDue() {
		s := t.group.sm.Shard(t.base)
		if s == nil || u.n.local(t.group.id) != t.group {
			continue // dropped or moved meanwhile
		}
		if !t.group.Leads() { // another node does it, or this one when it leads again
			u.scheduleLater(t.group, t.base)
			continue
		}
		settling := settlingOf(u.n.cat, t.base)
		if settling.Only { // again after the restore, even if nothing is written
			u.scheduleLater(t.group, t.base)
		}
		now := u.n.retention.now(u.n.cfg.Clock(), u.n.cfg.Elapsed())
		if (settling.Only || !s.NeedsMaintain(now)) && !s.NeedsSettle(now, settling) {
			continue // a proposal costs an fsync and leads to an image, and small bases have thousands of shards
		}
		if _, err := u.n.maintain(u.ctx, t, settling); err != nil && u.ctx.Err() == nil {
			u.n.cfg.Logger.Warn("housekeeping was refused; it is tried again in a minute", "group", t.group.Name(), "err", err)
			u.mu.Lock()
			u.due[t] = true
			u.mu.Unlock()
		}
	}
}

// releaseIdle frees what loads have left in the shards. Followers have that too.
func (u *maintenance) releaseIdle() {
	for _, g := range u.n.locals() {
		g.sm.ReleaseIdle()
	}
}

// scheduleRetention schedules the shards of all bases that have KEEP.
func (u *maintenance) scheduleRetention() {
	u.n.due.retention.Visit(deadline.Now, func(base schema.BaseID) int64 {
		s := u.n.cat.BaseByID(base)
		if s == nil || !hasRetention(s) {
			return deadline.Never
		}
		for _, g := range u.n.locals() {
			if g.sm.Shard(s.Base) != nil {
				u.scheduleNow(g, s.Base)
			}
		}
		return deadline.Now
	})
}

func hasRetention(s *schema.Schema) bool {
	for _, e := range s.Events {
		if e.Keep > 0 {
			return true
		}
	}
	return false
}

func (u *maintenance) takeDue() []shardRef {
	u.mu.Lock()
	defer u.mu.Unlock()
	var all []shardRef
	for t := range u.due {
		all = append(all, t)
	}
	clear(u.due)
	return all
}

// settlingOf returns how old events are merged and packed.
func settlingOf(cat *catalog.Catalog, base schema.BaseID) change.Settling {
	settling := storage.DefaultSettling()
	// The live segments of a restored base arrive after its events, and would not see these expire.
	settling.Only = isBeingRestored(cat, base)
	return settling
}

// isBeingRestored says whether a base has shards, but is not in the catalog yet.
func isBeingRestored(cat *catalog.Catalog, base schema.BaseID) bool { return cat.BaseByID(base) == nil }

// maintain proposes slices of a shard's maintenance until none is left, and returns how many there were.
func (n *Node) maintain(ctx context.Context, t shardRef, settling change.Settling) (int, error) {
	for slices := 1; ; slices++ {
		cmd := housekeeping(t.base, &change.Maintain{Settling: settling})
		// Events expire by the command's stamp. The cap keeps a wall clock that has leapt ahead from deleting them early.
		cmd.NotAfter = n.retention.now(n.cfg.Clock(), n.cfg.Elapsed())
		res, err := settle(t.group.Propose(ctx, cmd))
		if err != nil || !res.Pending {
			return slices, err
		}
	}
}
