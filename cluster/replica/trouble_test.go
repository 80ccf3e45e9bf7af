package replica

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestTroubleLastsUntilTheNextSnapshot(t *testing.T) {
	dir := t.TempDir()
	g, _ := start(t, partedConfig(dir))
	want := func(text string) {
		t.Helper()
		if err := g.FileTrouble(); err == nil || !strings.Contains(err.Error(), text) {
			t.Errorf("the trouble is %v, want %q", err, text)
		}
		add(t, g, "x")
		snapshot(t, g)
		if err := g.FileTrouble(); err != nil {
			t.Errorf("after a snapshot: %v", err)
		}
	}
	addN(t, g, 0, 6)
	whole := g.images.fs
	g.images.fs = fullImages{whole}
	if g.SnapshotNow(t.Context()) == nil {
		t.Fatal("a snapshot was written to a full disk")
	}
	g.images.fs = whole
	want("cannot write a snapshot")

	cutLog(t, g)
	g.Close()
	copies, _ := filepath.Glob(filepath.Join(dir, partsDir, "run-0.*.a"))
	patch(t, copies[0], 20, 0xff)
	g, _ = start(t, partedConfig(dir))
	want(copies[0])
}
