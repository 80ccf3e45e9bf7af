package node

import (
	"time"

	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/storage/schema"
)

// How the work that no client asks for keeps to Config.Memory. That of statements is in admission.go.

// groupsAtOnce returns how many groups may start, or receive an image, at the same time. Each takes about 8 MiB of buffers.
func groupsAtOnce(memory int64) int {
	const memoryForOne = 128 << 20
	if memory <= 0 {
		return schema.Groups
	}
	return int(min(max(memory/memoryForOne, 1), schema.Groups))
}

// These divide the memory. All groups together then take a few percent of it.
const (
	logBufferDivisor = 2048 // for replica.Limits.BufferBytes
	keptStateDivisor = 512  // for fsm.Config.MaxKeptBytes
)

// A region of the allocator returns its free pages from these percentages on. That costs it its huge pages, and scans some speed.
const (
	freeWhenShort = 2
	freeOtherwise = 25
)

// reclaimable implements admission.Reclaimable.
type reclaimable struct{ n *Node }

func (r reclaimable) ReleaseFree() { r.n.alloc.ReleaseFree(freeWhenShort) }

func (r reclaimable) DerivedBytes() int64 {
	bytes := r.n.results.Stats().Bytes
	r.eachShard(func(s *engine.Shard) { bytes += s.IndexBytes() })
	return bytes
}

func (r reclaimable) DropDerived() {
	r.n.results.Clear()
	r.eachShard((*engine.Shard).DropIndexes)
}

func (r reclaimable) eachShard(visit func(*engine.Shard)) {
	for _, g := range r.n.locals() {
		for _, base := range g.sm.Bases() {
			if s := g.sm.Shard(base); s != nil {
				visit(s)
			}
		}
	}
}

const followFreedEvery = time.Second

// releaseFreePages returns the memory of removed data to the system, if it is much or is needed.
func (u *maintenance) releaseFreePages() {
	slabs := u.n.alloc.Stats()
	switch {
	case u.n.limiters.memory.Level().Low:
		u.n.alloc.ReleaseFree(freeWhenShort)
	case 100*slabs.Overhead() >= freeOtherwise*slabs.Mapped:
		u.n.alloc.ReleaseFree(freeOtherwise)
	}
}

// removedData counts what was removed since all groups last wrote an image. A start loads that again before it replays the removal,
// while other groups may already have the data that has taken its place.
type removedData struct {
	held, bytes int64
}

// imageRemovals has the groups write images before a start would need more memory than there is.
func (u *maintenance) imageRemovals() {
	const negligibleDivisor = 16 // so much of the memory fits above the watermark of writes
	held := u.n.alloc.Stats().Used
	u.removed.bytes += max(0, u.removed.held-held)
	u.removed.held = held
	level := u.n.limiters.memory.Level()
	if u.removed.bytes <= max(level.RoomForData()/2, level.Limit/negligibleDivisor) {
		return
	}
	u.removed.bytes = 0
	for _, g := range u.n.locals() {
		if err := g.SnapshotNow(u.ctx); err != nil && u.ctx.Err() == nil {
			u.n.cfg.Logger.Warn("no snapshot was written after data was removed; a start needs memory for that data too", "group", g.Name(), "err", err)
		}
	}
}
