package replica

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/musterdb/muster/cluster/replica/command"
)

// purge holds the log index up to which erased data must leave the disk, and the index reached. The index of the newest cut mark
// is part of every image, and what is done is read from the disk, so a purge that a crash or an absence delays is made later.
type purge struct {
	wanted, done atomic.Uint64
	failed       atomic.Bool
	wake         chan struct{} // of the policy's loop
}

// request has everything up to an applied index removed from the disk soon, and says whether that is news.
func (p *purge) request(index uint64) bool {
	for {
		old := p.wanted.Load()
		if index <= old {
			return false
		}
		if p.wanted.CompareAndSwap(old, index) {
			signal(p.wake)
			return true
		}
	}
}

// CutLog makes everything that had been applied before the call disappear from log and older images: each replica ends its
// present log segment, writes an image, and removes all other images and all segments before the new one. When it returns nil
// those files are gone on all members. If some are away, the error is a *CutPendingError, and they cut when they are back. It is
// for the leader. Writes go on meanwhile.
func (g *Group) CutLog(ctx context.Context) error {
	if members := g.members(); !g.replicated() {
		// A replica alone needs no cut mark. If one has joined meanwhile, it may have the old log.
		if err := g.purgeAlone(ctx); err != nil || g.members() == members {
			return err
		}
	}
	// Every replica purges when it applies the mark. The leader does so here too, to return its errors.
	res, err := g.mark(ctx, command.MarkCut)
	if err != nil {
		return err
	}
	if err := g.purgeThrough(ctx, res.Index); err != nil {
		return err
	}
	return g.awaitPurges(ctx, res.Index)
}

func (g *Group) purgeAlone(ctx context.Context) error {
	if err := g.mayPropose(ctx); err != nil {
		return err
	}
	defer g.cfg.Disk.awaitTurnToPurge()()
	if err := g.log.reserveSegment(); err != nil {
		return err
	}
	applied := g.Applied()
	g.log.rotateNext()
	if _, err := g.mark(ctx, command.MarkPlain); err != nil { // the segment ends with this entry or before it
		return err
	}
	return g.purgeThrough(ctx, applied+1)
}

// purgeThrough removes the images from before an applied index, and the segments with entries up to it.
func (g *Group) purgeThrough(ctx context.Context, index uint64) error {
	for pause := time.Millisecond; ; pause = min(2*pause, policyTick) {
		if done, err := g.tryPurge(ctx, index); done || err != nil {
			return err
		}
		if !sleep(ctx, pause) {
			return fmt.Errorf("group %s: log segment %s is still on disk: %w", g.cfg.Name, g.log.segmentOf(index), ctx.Err())
		}
	}
}

// tryPurge is not done while the segment has entries that are not applied, or a reader: raft-wal deletes it after the last.
func (g *Group) tryPurge(ctx context.Context, index uint64) (done bool, err error) {
	if err := g.enterSnapshot(ctx); err != nil {
		return false, err
	}
	defer g.leaveSnapshot()
	if g.isPurged(index) {
		return true, g.images.sweepParts() // an earlier attempt may have ended before this step
	}
	// The log is deleted in whole segments. So the segment is ended first, and the image must cover its last entry, not only index.
	end := g.log.endSegmentOf(index)
	if g.Applied() < end {
		return false, nil
	}
	if m := g.images.newest(); m == nil || m.index < end {
		if err := g.cfg.Disk.withBallast(func() error { return g.writeImage(imageOptions{alone: true}) }); err != nil {
			return false, err
		}
	}
	// Older images go before the log: one that a crash left without the entries after it could not be replayed to the present.
	imaged, err := g.images.prune(1)
	if err != nil {
		return false, fmt.Errorf("group %s: removing old snapshots: %w", g.cfg.Name, err)
	}
	g.images.noFallback.Store(true) // even if the image was not written for this purge
	// A follower that is a moment behind would need the whole image.
	limit := g.cfg.Limits.Heartbeat
	poll(ctx, limit, func() bool { return g.slowestFollower(limit, imaged) == imaged })
	if err := g.raftLog.compactThrough(imaged); err != nil {
		return false, err
	}
	return g.isPurged(index), nil
}

func (g *Group) isPurged(index uint64) bool {
	ids, err := g.images.fs.list()
	if err != nil || len(ids) == 0 {
		return false
	}
	oldest, _ := parseImageID(ids[0])
	return oldest >= index && g.log.beginsAfter(index)
}

// purgeAsRequested is the part of the policy's loop that follows cut marks.
func (g *Group) purgeAsRequested() error {
	index := g.purge.wanted.Load()
	if index <= g.purge.done.Load() {
		return nil
	}
	err := g.purgeThrough(g.ctx, max(index, 2)) // see compactThrough
	g.purge.failed.Store(err != nil)
	if err == nil {
		g.purge.done.Store(index)
	}
	return err
}

// awaitPurges waits for the other members to cut their logs.
func (g *Group) awaitPurges(ctx context.Context, index uint64) error {
	servers := g.members().servers
	pending := make([]string, len(servers))
	var wg sync.WaitGroup
	for i, s := range servers {
		wg.Go(func() {
			if id := string(s.ID); id != g.ID() && !g.awaitPurge(ctx, id, index) {
				pending[i] = NodeOf(id)
			}
		})
	}
	wg.Wait()
	pending = slices.DeleteFunc(pending, func(node string) bool { return node == "" })
	if len(pending) == 0 {
		return nil
	}
	slices.Sort(pending)
	return &CutPendingError{Nodes: slices.Compact(pending)}
}

// awaitPurge waits for one member as long as it answers and is not stuck before the mark.
func (g *Group) awaitPurge(ctx context.Context, id string, index uint64) bool {
	term := g.Term()
	began := time.Now()
	answered := g.transport.followers.get(term, id).answered
	if g.transport.followers.get(term, id).failing && time.Since(answered) > g.callTimeout() {
		return false
	}
	for pause := time.Millisecond; ; pause = min(2*pause, 50*time.Millisecond) {
		// The follower purges only when it knows that the mark is committed.
		g.announceCommit(id)
		s := g.fetchStatus(ctx, id)
		if s.Cut >= index {
			return true
		}
		if s.Running {
			answered = time.Now()
		}
		stuck := s.Applied < index && time.Since(began) > g.cfg.Limits.StartTimeout
		silent := time.Since(answered) > g.callTimeout()
		if stuck || s.CutFailed || silent || g.usable() != nil || !g.members().has(id) {
			return false
		}
		if !sleep(ctx, pause) {
			return false
		}
	}
}

// announceCommit sends a follower a heartbeat ahead of its time.
func (g *Group) announceCommit(id string) {
	if notice := g.committed(); notice.Index > 0 {
		beat := heartbeat{Envelope: envelope{To: address{g.cfg.Name, id}, From: g.ID(), Term: notice.Term}, Commit: notice.Index}
		g.cfg.Peers.linkTo(NodeOf(id)).heartbeats.submit(g.callTimeout(), nil, beat)
	}
}
