package replica

import (
	"errors"
	"path/filepath"
	"sync/atomic"
	"testing"
)

func TestImageThatFreesTheLogMayUseTheReserve(t *testing.T) {
	dir := t.TempDir()
	var free atomic.Uint64
	free.Store(1 << 30)
	guard, err := NewDiskGuard(dir, DiskConfig{Watermark: 100 << 20, Ballast: -1, Every: -1, Free: func(string) (uint64, error) { return free.Load(), nil }})
	if err != nil {
		t.Fatal(err)
	}
	g, _ := start(t, Config{Dir: filepath.Join(dir, "g"), Disk: guard})
	written := 0
	for ; g.log.diskBytes() < 4*int64(g.log.files.size.Load())+retainedImages*maxFrame; written++ {
		g.log.rotateNext()
		addN(t, g, written, 1)
	}
	free.Store(20 << 20)
	if err := g.SnapshotNow(t.Context()); !errors.Is(err, ErrDiskFull) {
		t.Errorf("an image may take the last of the reserve: %v", err)
	}
	free.Store(90 << 20)
	before := g.log.diskBytes()
	for range retainedImages {
		g.passNewestImage()
		if err := g.SnapshotNow(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	if after := g.log.diskBytes(); after > before/2 {
		t.Errorf("the log has gone from %d to %d bytes", before, after)
	}
}
