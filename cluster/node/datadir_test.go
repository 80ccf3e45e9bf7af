package node_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
)

// TestLostGroupIsNoticedInAnyFolder: the checks at the start do not depend on what the data folder is called.
func TestLostGroupIsNoticedInAnyFolder(t *testing.T) {
	cfg := node.Config{Dir: filepath.Join(t.TempDir(), `data[prod]`, `a\b*`)}
	cfg.Limits.SegmentSize = 64 << 10
	n := fixture.OpenNode(t, cfg)
	if err := n.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := os.RemoveAll(filepath.Join(cfg.Dir, "meta")); err != nil {
		t.Fatal(err)
	}
	if _, err := node.Open(cfg); err == nil || !strings.Contains(err.Error(), "meta") {
		t.Fatalf("a start without the catalog: %v", err)
	}
}
