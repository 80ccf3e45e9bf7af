package replica

import (
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/musterdb/muster/cluster/internal/wait"
)

// DiskConfig are the numbers of a DiskGuard. Zero fields take the default.
type DiskConfig struct {
	// Watermark is how many bytes must be free for ordinary writes; default
	// 512 MiB. It has to cover the log segments all groups may still start.
	Watermark uint64
	// Ballast is the size of a file that is given up for critical commands
	// when even they run out of space; default 64 MiB, negative for none.
	Ballast int64
	// Free returns the free bytes of a directory's volume; default statfs.
	Free func(dir string) (uint64, error)
	// Every is how long one measurement serves; default 100 ms, negative for
	// measuring each time.
	Every  time.Duration
	Logger *slog.Logger
}

// DiskGuard refuses writes before the volume of a data directory is full, so
// that the log itself never meets ENOSPC. One guard serves all groups of a
// data directory. It heals by itself when space comes back.
type DiskGuard struct {
	dir string
	cfg DiskConfig

	purging wait.Mutex // see awaitTurnToPurge

	mu       sync.Mutex
	measured time.Time
	free     uint64
	ballast  int64 // the size of its file
	refusing bool
}

// NewDiskGuard guards dir, which must exist, and lays down the ballast file if
// there is space for it above the watermark.
func NewDiskGuard(dir string, cfg DiskConfig) (*DiskGuard, error) {
	if cfg.Ballast == 0 {
		cfg.Ballast = 64 << 20
	}
	if cfg.Watermark == 0 {
		cfg.Watermark = 512 << 20
	}
	if cfg.Free == nil {
		cfg.Free = freeBytes
	}
	if cfg.Every == 0 {
		cfg.Every = 100 * time.Millisecond
	}
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	g := &DiskGuard{dir: dir, cfg: cfg}
	if info, err := os.Stat(g.ballastPath()); err == nil {
		g.ballast = info.Size()
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if err := g.measure(); err != nil {
		return g, err
	}
	g.setRefusing(g.free < g.cfg.Watermark) // at the start, not with the first write
	return g, nil
}

func (g *DiskGuard) ballastPath() string { return filepath.Join(g.dir, "ballast") }

// Admit decides whether n bytes may be written. Critical writes (deletes,
// sweeps: what frees space) are admitted below the watermark too, and get the
// ballast's space when the volume is nearly full.
func (g *DiskGuard) Admit(n int, critical bool) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.cfg.Every < 0 || time.Since(g.measured) >= g.cfg.Every {
		if err := g.measure(); err != nil {
			return err
		}
	}
	need := g.cfg.Watermark + uint64(n)
	if g.free >= need {
		g.setRefusing(false)
		g.free -= uint64(n) // an estimate until the next measurement
		return nil
	}
	if critical {
		// The steps that follow a deletion write files of their own.
		if g.free < min(ballastStep, g.cfg.Watermark/2) {
			g.shrinkBallast()
		}
		return nil
	}
	g.setRefusing(true)
	return &DiskFullError{Dir: g.dir, Free: g.free, Needed: need}
}

// Room decides whether a file of n bytes may be written beside the log.
func (g *DiskGuard) Room(n uint64) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	if err := g.measure(); err != nil {
		return err
	}
	if need := g.cfg.Watermark + n; g.free < need {
		return &DiskFullError{Dir: g.dir, Free: g.free, Needed: need}
	}
	return nil
}

// Free returns the bytes free at the last measurement.
func (g *DiskGuard) Free() uint64 {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.free
}

// Space returns the free bytes of the volume, and how many of them ordinary writes leave. If they cannot be measured, it returns
// what was measured last.
func (g *DiskGuard) Space() (free, watermark uint64) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.cfg.Every < 0 || time.Since(g.measured) >= g.cfg.Every/2 {
		_ = g.measure() // the next write reports it
	}
	return g.free, g.cfg.Watermark
}

// setRefusing logs when refusals begin and end, not every refusal.
func (g *DiskGuard) setRefusing(refusing bool) {
	if refusing == g.refusing {
		return
	}
	g.refusing = refusing
	if refusing {
		g.cfg.Logger.Error("disk almost full, writes are refused", "dir", g.dir, "free", g.free, "watermark", g.cfg.Watermark)
		return
	}
	g.cfg.Logger.Info("disk has room again, writes are taken", "dir", g.dir, "free", g.free)
}

// measure reads the free space, and restores the ballast once there is plenty.
func (g *DiskGuard) measure() error {
	free, err := g.cfg.Free(g.dir)
	if err != nil {
		return err
	}
	g.free = free
	g.measured = time.Now()
	if g.ballast < g.cfg.Ballast && free >= g.cfg.Watermark+2*uint64(g.cfg.Ballast) {
		// The room may be gone again. The next measurement then tries once more.
		if err := allocateFile(g.ballastPath(), g.cfg.Ballast); err != nil && !isNoSpace(err) {
			return err
		} else if err == nil {
			g.ballast = g.cfg.Ballast
		}
	}
	return nil
}

// ballastStep is how much of the ballast is given up at once. Whatever has filled the volume may take the room that is not used at once.
const ballastStep = 16 << 20

// shrinkBallast says whether it has freed anything.
func (g *DiskGuard) shrinkBallast() bool {
	if g.ballast == 0 {
		return false
	}
	before := g.ballast
	g.ballast = max(0, before-ballastStep)
	var err error
	if g.ballast > 0 {
		err = os.Truncate(g.ballastPath(), g.ballast)
	} else {
		err = os.Remove(g.ballastPath())
	}
	if err != nil {
		g.ballast = 0
		return false
	}
	g.free += uint64(before - g.ballast)
	g.cfg.Logger.Warn("disk full, ballast file given up for deletes", "dir", g.dir, "left", g.ballast)
	return true
}

// withBallast repeats a write that finds no room, each time with more of the ballast given up. If it never fits, the error wraps
// ErrDiskFull. The guard may be nil.
func (g *DiskGuard) withBallast(write func() error) error {
	err := write()
	for g != nil && isNoSpace(err) && g.giveUpBallast() {
		err = write()
	}
	if isNoSpace(err) {
		return noSpaceError{err}
	}
	return err
}

func (g *DiskGuard) giveUpBallast() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.shrinkBallast()
}

// awaitTurnToPurge lets only one group at a time purge its log while room is short. Each needs a new segment before it frees the old one,
// and all at once would need more than the ballast. The guard may be nil.
func (g *DiskGuard) awaitTurnToPurge() (end func()) {
	if g == nil {
		return func() {}
	}
	if free, watermark := g.Space(); free >= watermark {
		return func() {}
	}
	g.purging.Lock()
	return g.purging.Unlock
}
