package node_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/node"
)

// TestLostGroupIsNoticedInAnyFolder: the checks at the start do not depend on what the data folder is called.
func TestLostGroupIsNoticedInAnyFolder(t *testing.T) {
	cfg := node.Config{Dir: filepath.Join(t.TempDir(), `data[prod]`, `a\b*`)}
	cfg.Limits.SegmentSize = 64 << 10
	n, err := node.Open(cfg)
	if err != nil {
		t.Fatal(err)
	}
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
