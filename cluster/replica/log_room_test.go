package replica

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
)

// fillingDisk is full from some file operation on, until it is emptied.
type fillingDisk struct{ operationsLeft atomic.Int64 }

func (d *fillingDisk) take() error {
	if d.operationsLeft.Add(-1) < 0 {
		return syscall.ENOSPC
	}
	return nil
}

type fillingFile struct {
	imageFile
	disk *fillingDisk
}

func (f fillingFile) Write(p []byte) (int, error) {
	if err := f.disk.take(); err != nil {
		return 0, err
	}
	return f.imageFile.Write(p)
}

func (f fillingFile) Sync() error { return f.disk.take() }

func (d *fillingDisk) create(create func(string) (imageFile, error), name string) (imageFile, error) {
	if err := d.take(); err != nil {
		return nil, err
	}
	file, err := create(name)
	return fillingFile{file, d}, err
}

type fillingImages struct {
	imageFS
	disk *fillingDisk
}

func (f fillingImages) create(id string) (imageFile, error) {
	return f.disk.create(f.imageFS.create, id)
}

func (f fillingImages) publish(id string, manifest []byte) error {
	if err := f.disk.take(); err != nil {
		return err
	}
	return f.imageFS.publish(id, manifest)
}

// TestFullDiskAtEachFileOperation fills the disk at each operation of appends, rotations, a snapshot and a purge in turn.
// awaitRotation waits until raft-wal, which does so in the background, has made the segment that follows a sealed one.
func awaitRotation(t *testing.T, g *Group) {
	t.Helper()
	room := g.log.files.room
	if !poll(t.Context(), time.Minute, func() bool {
		room.mu.Lock()
		defer room.mu.Unlock()
		return room.promised == 0
	}) {
		t.Fatal("a sealed segment has no successor")
	}
}

func TestFullDiskAtEachFileOperation(t *testing.T) {
	t.Parallel()
	refusedAppends := 0
	for operations := int64(0); ; operations++ {
		dir, disk := t.TempDir(), new(fillingDisk)
		disk.operationsLeft.Store(operations)
		cfg := partedConfig(dir)
		cfg.Fatal = func(err error) { t.Errorf("full after %d operations: %v", operations, err) }
		cfg.Limits.Heartbeat = 10 * time.Millisecond
		cfg.wrapImages = func(images imageFS) imageFS { return fillingImages{images, disk} }
		g, j := start(t, cfg)
		g.images.parts.create = func(path string) (imageFile, error) { return disk.create(createPartFile, path) }
		g.log.files.room.allocate = func(path string, size int64) error {
			if err := disk.take(); err != nil {
				return err
			}
			return allocateFile(path, size)
		}
		var stored []string
		// A leader that cannot append steps down for a moment, in which its caller tries again.
		try := func(step func() error) error {
			err := step()
			for deadline := time.Now().Add(time.Minute); errors.Is(err, ErrNotLeader) && time.Now().Before(deadline); err = step() {
				time.Sleep(time.Millisecond)
			}
			if err != nil && !errors.Is(err, syscall.ENOSPC) || errors.Is(err, ErrOutcomeUnknown) {
				t.Fatalf("full after %d operations: %v", operations, err)
			}
			return err
		}
		work := func() (failed error) {
			for range 2 {
				entry := strings.Repeat("x", 20<<10+len(stored))
				err := try(func() error {
					_, err := g.Propose(t.Context(), Proposal{Kind: kindAdd, Payload: []byte(entry), Critical: true})
					return err
				})
				if err == nil {
					stored = append(stored, entry)
				} else if refusedAppends++; !errors.Is(err, ErrDiskFull) {
					t.Errorf("an append ends with %v", err)
				}
				failed = errors.Join(failed, err)
			}
			return errors.Join(failed, try(func() error { return g.SnapshotNow(t.Context()) }), try(func() error { return g.CutLog(t.Context()) }))
		}
		failed := work()
		_ = try(func() error { return ReadIndexes(t.Context(), g) })
		awaitRotation(t, g)
		if _, restored := start(t, partedConfig(copyDir(t, dir))); !slices.Equal(restored.list(), stored) {
			t.Fatalf("full after %d operations: a start finds %d entries of %d", operations, len(restored.list()), len(stored))
		}
		disk.operationsLeft.Store(1 << 30)
		if err := work(); err != nil || !slices.Equal(j.list(), stored) {
			t.Fatalf("full after %d operations, and with room again: %d entries of %d, %v", operations, len(j.list()), len(stored), err)
		}
		g.Close()
		if failed == nil {
			if operations < 10 || refusedAppends == 0 {
				t.Errorf("there were only %d operations, and %d refused appends", operations, refusedAppends)
			}
			return
		}
	}
}

func TestTheLogSpendsTheBallast(t *testing.T) {
	dir := t.TempDir()
	guard, err := NewDiskGuard(dir, DiskConfig{Watermark: 1, Ballast: 1 << 20, Every: time.Hour})
	if err != nil {
		t.Fatal(err)
	}
	g, _ := start(t, Config{Dir: filepath.Join(dir, "g"), Disk: guard})
	addN(t, g, 0, 1)
	g.log.files.room.allocate = func(path string, size int64) error {
		if _, err := os.Stat(guard.ballastPath()); err == nil {
			return syscall.ENOSPC
		}
		return allocateFile(path, size)
	}
	cutLog(t, g)
}

// TestPurgeFreesTheLogThatFillsTheDisk: deleting the last entry needs a new segment, which has room only when the old ones are gone.
func TestPurgeFreesTheLogThatFillsTheDisk(t *testing.T) {
	g, _ := start(t, Config{Dir: t.TempDir()})
	for i := range 4 {
		g.log.rotateNext()
		addN(t, g, i, 1)
	}
	addN(t, g, 4, 1) // waits for the last rotation, which uses up the spare
	capacity := len(g.log.segments())
	g.log.files.room.allocate = func(path string, size int64) error {
		if len(g.log.segments()) >= capacity {
			return syscall.ENOSPC
		}
		return allocateFile(path, size)
	}
	if err := g.purgeThrough(t.Context(), g.Applied()); err != nil {
		t.Fatal(err)
	}
	if left := g.log.segments(); len(left) != 1 {
		t.Errorf("the log still has the segments %v", left)
	}
}
