package replica

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/musterdb/muster/cluster/replica/command"
)

const (
	policyTick  = 500 * time.Millisecond
	policyRetry = 30 * time.Second // after an image failed
	// loadingBudgets is how many replay budgets a group may use up during a load, which would outdate each image in seconds.
	loadingBudgets = 4
	// loadingImageTimes raises that budget for a large group, to so many times what its image takes at Limits.SnapshotRate.
	loadingImageTimes = 10
	// followerGrace is for how long after its last answer the leader keeps the entries that a follower lacks.
	followerGrace = time.Minute
)

// policy writes an image when replaying the log would take too long, when the
// log has become large, when the group is quiet, or after an upgrade.
func (g *Group) policy() {
	tick := time.NewTicker(policyTick)
	defer tick.Stop()
	reached := g.Reached()
	lastWrite := int64(0)
	imagesAtRest := 0
	for {
		select {
		case <-g.closing:
			return
		case <-g.broken:
			return
		case <-tick.C:
		case <-g.purge.wake:
		}
		if now := g.Reached(); now != reached { // what is applied counts, for a follower proposes nothing
			reached = now
			lastWrite = g.monotonic()
			imagesAtRest = 0
		}
		// A purge comes first: it writes an image, which may be the one that is wanted.
		requested := g.purge.wanted.Load()
		err := g.purgeAsRequested()
		if g.images.noFallback.Load() || g.FileTrouble() != nil {
			imagesAtRest = 0
		}
		if err == nil && g.wantsImage(lastWrite) {
			err = g.snapshot(g.ctx, true)
		} else if err == nil && imagesAtRest < retainedImages && g.wantsImageAtRest(lastWrite) && g.passNewestImage() {
			imagesAtRest++
			err = g.snapshot(g.ctx, true)
		}
		if err != nil && g.usable() == nil {
			g.cfg.Logger.Error("writing a snapshot failed, the log is kept", "err", err)
			// A new request ends the pause. Each cut mark ends a log segment, so an erasure that is repeated would otherwise fill the disk.
			poll(g.ctx, policyRetry, func() bool { return g.purge.wanted.Load() > requested })
		}
	}
}

// replaceUnreadableImage has the policy's loop write a new image in place of one that cannot be read.
func (g *Group) replaceUnreadableImage(id string, err error) {
	if g.unreadable.Swap(&id) == nil {
		g.cfg.Logger.Error("a snapshot cannot be read, a new one is written", "image", g.images.fs.path(id, ""), "err", err)
	}
	signal(g.purge.wake)
}

// wantsImage takes the time of the last write in monotonic ms.
func (g *Group) wantsImage(lastWrite int64) bool {
	if g.unreadable.Load() != nil || g.HasOldImage() {
		return true
	}
	l := g.cfg.Limits
	now := g.monotonic()
	unimaged := g.fsm.bytes.Load() - g.imagedBytes.Load()
	replay := g.ReplayTime()
	if g.cfg.Loading != nil && g.cfg.Loading() {
		// An image costs by all data, so with a fixed budget a long load would cost by the square of its length.
		imageTime := time.Duration(float64(g.imageBytes.Load()) / float64(l.SnapshotRate) * float64(time.Second))
		l.ReplayBudget = max(loadingBudgets*l.ReplayBudget, loadingImageTimes*imageTime)
	}
	if replay > l.ReplayBudget || unimaged > l.MaxLogBytes {
		return true
	}
	quiet := now-lastWrite > l.QuietAfter.Milliseconds()
	return quiet && replay > l.QuietReplay && now-g.lastImage.Load() > l.SnapshotInterval.Milliseconds()
}

// wantsImageAtRest says whether a quiet group should write an image to free its log. That is kept from the older image on, so after a load
// it may be several times as large as the data. After a purge it also wants one, since a single image has only one manifest and one state file. So it
// does after a failure or damage.
func (g *Group) wantsImageAtRest(lastWrite int64) bool {
	rest := g.cfg.Limits.SnapshotInterval.Milliseconds()
	// This waits for no quiet, which a group of many tenants may never have.
	current := g.images.current.Load()
	if current != nil && g.images.noFallback.Load() && len(current.parts) > 0 || g.FileTrouble() != nil {
		return g.monotonic()-g.lastImage.Load() >= rest
	}
	if g.log.files == nil || g.monotonic()-max(lastWrite, g.lastImage.Load(), g.logMeasured) < rest {
		return false
	}
	g.logMeasured = g.monotonic()
	return g.log.diskBytes() > 2*int64(g.log.files.size.Load())+g.Stats().ImageBytes/8
}

// findFallback reads from the files whether the last run ended between a purge and the image that follows it. A failure to read them
// costs at most one needless image.
func (g *Group) findFallback() {
	ids, _ := g.images.fs.list()
	first, _ := g.log.FirstIndex()
	g.images.noFallback.Store(g.images.current.Load() != nil && len(ids) < retainedImages && first != 1)
}

// passNewestImage says whether another image can be written, which needs a later log index. The leader writes a mark for that.
func (g *Group) passNewestImage() bool {
	if g.Applied() > g.Stats().ImageIndex {
		return true
	}
	if !g.Leads() {
		return false
	}
	_, err := g.mark(g.ctx, command.MarkPlain)
	return err == nil
}

// HasOldImage says whether the newest image is from before the last raise of the cluster's version. Each start would have to
// convert it again.
func (g *Group) HasOldImage() bool {
	version := g.imageVersion.Load()
	return version != 0 && version < g.Version()
}

// ReplayTime estimates how long a restart would replay the log. Bytes alone do not tell: a tick of live segments has few, and may
// take long.
func (g *Group) ReplayTime() time.Duration {
	unimaged := float64(g.fsm.bytes.Load() - g.imagedBytes.Load())
	spent := time.Duration(g.fsm.spent.Load() - g.imagedSpent.Load())
	return max(spent, time.Duration(unimaged/g.fsm.rate.perSecond()*float64(time.Second)))
}

// SnapshotNow writes an image of everything applied, at full speed, and compacts
// the log below the older of the two images kept. It does nothing if the
// newest image is up to date. Writes go on meanwhile.
func (g *Group) SnapshotNow(ctx context.Context) error { return g.snapshot(ctx, false) }

func (g *Group) snapshot(ctx context.Context, paced bool) error {
	if err := g.enterSnapshot(ctx); err != nil {
		return err
	}
	defer g.leaveSnapshot()
	if err := g.checkSpaceForImage(); err != nil {
		return err
	}
	if err := g.writeImage(imageOptions{paced: paced}); err != nil {
		return err
	}
	// The log is compacted only after the image is durable: at every moment an image and the log after it hold the whole state.
	return g.compact(g.retained())
}

// checkSpaceForImage keeps an image from taking the disk space that the log needs, unless it frees more than it takes. CutLog always
// does, and so does not check.
func (g *Group) checkSpaceForImage() error {
	if g.cfg.Disk == nil {
		return nil
	}
	expected := uint64(maxFrame)
	if m := g.images.newest(); m != nil {
		expected += m.size() / 4 * 5
	}
	err := g.cfg.Disk.Room(expected)
	if err == nil || g.log.files == nil {
		return err
	}
	// The log is freed only below the oldest image that is kept, and its open segment never.
	frees := g.log.diskBytes()-2*int64(g.log.files.size.Load()) > retainedImages*int64(expected)
	// The reserve leaves no slack for a wrong estimate, so assume that all that was logged since the last image has become state.
	largest := expected + uint64(max(0, g.fsm.bytes.Load()-g.imagedBytes.Load()))
	if free, watermark := g.cfg.Disk.Space(); frees && free >= watermark/4+largest {
		return nil
	}
	return err
}

// retained is how many images the group keeps. In memory there is nothing for
// an older one to guard against.
func (g *Group) retained() int {
	if g.cfg.Dir == "" {
		return 1
	}
	return retainedImages
}

// enterSnapshot takes the group's and the node's turn.
func (g *Group) enterSnapshot(ctx context.Context) error {
	if err := g.usable(); err != nil {
		return err
	}
	// The group's turn comes first: while it receives an image, the other groups may write theirs.
	if err := g.imaging.acquire(ctx, g.closing); err != nil {
		return err
	}
	err := semaphore(g.cfg.SnapshotGate).acquire(ctx, g.closing)
	if err != nil {
		g.imaging.release()
	}
	return err
}

func (g *Group) leaveSnapshot() {
	semaphore(g.cfg.SnapshotGate).release()
	g.imaging.release()
}

// writeImage writes an image, unless the newest one is up to date. Raft has no part in it: it would refuse on a follower that has
// applied nothing since its start.
func (g *Group) writeImage(opt imageOptions) error {
	// Loaded before the image is written, so that only an image that was found unreadable earlier is set aside for the new one.
	unreadable := g.unreadable.Load()
	if m := g.images.newest(); g.Applied() == 0 || unreadable == nil && m != nil && m.fsmIndex >= g.Applied() {
		return nil
	}
	began := time.Now()
	opt.afresh = unreadable != nil
	if err := g.images.write(g.fsm, opt); err != nil {
		if !errors.Is(err, errAborted) {
			g.trouble.note(fmt.Errorf("group %s cannot write a snapshot, so its log grows and erasures fail: %w", g.cfg.Name, err))
		}
		return fmt.Errorf("group %s: %w", g.cfg.Name, err)
	}
	g.trouble.end()
	if unreadable != nil {
		if m := g.images.newest(); m != nil && *unreadable != "" && *unreadable != imageID(m.index, m.term) {
			_ = g.images.fs.setAside(*unreadable) // so that it is not one of those kept; it may be gone
		}
		g.unreadable.Store(nil)
	}
	g.noteImage()
	g.cfg.Logger.Info("snapshot written", "applied", g.Applied(), "took", time.Since(began), "stall", time.Duration(g.fsm.stall.Load()))
	return nil
}

// noteImage starts the count towards the next image.
func (g *Group) noteImage() {
	g.imagedBytes.Store(g.fsm.captured.Load())
	g.imagedSpent.Store(g.fsm.spentBefore.Load())
	g.imageVersion.Store(g.fsm.capturedVersion.Load())
	g.lastImage.Store(g.monotonic())
	if m := g.images.newest(); m != nil {
		g.imageBytes.Store(m.size())
	}
	g.chooseSegmentSize()
}

// compact removes images beyond keep and the log below the oldest one left. While
// there are fewer, the log stays whole: it is what a damaged image falls back to.
// A leader also keeps what its followers lack, within bounds: one that takes longer to install an image than the leader to write
// two would never catch up.
func (g *Group) compact(keep int) error {
	// Images go before the log: an image without the entries after it could not be replayed to the present.
	oldest, err := g.images.prune(keep)
	if err != nil {
		return fmt.Errorf("group %s: removing old snapshots: %w", g.cfg.Name, err)
	}
	if slowest := g.slowestFollower(followerGrace, oldest); slowest < oldest && g.log.diskBytes() < 4*g.cfg.Limits.MaxLogBytes {
		oldest = max(slowest, 1) - 1 // raft reads the follower's last entry for its term
	}
	return g.raftLog.compactThrough(oldest)
}

// chooseSegmentSize makes new log segments small while the data is small, so
// that seventeen groups of an empty node take little space.
func (g *Group) chooseSegmentSize() {
	if g.log.files == nil {
		return
	}
	size := g.cfg.Limits.SegmentSize
	if m := g.images.newest(); m != nil && int64(m.size()) >= g.cfg.Limits.LargeDataSize {
		size = g.cfg.Limits.LargeSegmentSize
	}
	g.log.files.size.Store(uint32(size))
}

// Stats describe a group for SHOW STORAGE and metrics. Bytes are on disk, or in
// memory for an ephemeral group.
type Stats struct {
	Applied    uint64
	Commit     uint64
	Verified   uint64 // the last index at which a majority of the voters had the same state; 0 for none since Open
	FirstLog   uint64
	LastLog    uint64
	LogBytes   int64
	ImageIndex uint64 // 0 if there is no image
	ImageBytes int64
	Replay     time.Duration // estimate, see ReplayTime
	ApplyRate  float64       // command bytes a second
}

// Stats returns a picture of the group; its parts are not from one instant.
func (g *Group) Stats() Stats {
	s := Stats{
		Applied: g.Applied(), Commit: g.CommitIndex(), LogBytes: g.log.diskBytes(),
		Replay: g.ReplayTime(), ApplyRate: g.fsm.rate.perSecond(), Verified: g.hashes.verified.Load(),
	}
	s.FirstLog, _ = g.log.FirstIndex()
	s.LastLog, _ = g.log.LastIndex()
	if m := g.images.current.Load(); m != nil {
		s.ImageIndex = m.index
		s.ImageBytes = int64(m.size())
	}
	return s
}
