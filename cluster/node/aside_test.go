package node

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestFirstReplicaThatDifferedIsKept: it outlasts a later one, the record and an erasure, and goes only by force.
func TestFirstReplicaThatDifferedIsKept(t *testing.T) {
	n := newNode(withDefaults(Config{Dir: t.TempDir()}))
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	must(n.marker.open(n.cfg.Dir, false))
	n.id = n.marker.read().Node
	n.openIdentity()
	n.noteDiffered(3)
	for _, replica := range []string{"first", "second"} {
		for _, id := range []groupID{3, 4} {
			must(os.MkdirAll(filepath.Join(n.groupDir(id), replica), 0o700))
			must(n.discard(id))
		}
	}
	if kept, _ := os.ReadDir(n.asideDir(3)); len(kept) != 1 || kept[0].Name() != "first" || len(n.keptAside()) != 1 {
		t.Fatalf("the groups %v are aside, d03 with %v", n.keptAside(), kept)
	}
	must(os.WriteFile(filepath.Join(n.cfg.Dir, recordName), []byte("damaged"), 0o600))
	if n.openIdentity(); !strings.Contains(strings.Join(n.ownAlarms(), ""), "differed from the majority: d03") {
		t.Errorf("the alarms are %q", n.ownAlarms())
	}
	if must(n.notErasedAside(t.Context(), []groupID{4})); n.notErasedAside(t.Context(), []groupID{3}) == nil {
		t.Error("an erasure is said to be complete")
	}
	if _, err := n.clearHere(t.Context(), clearRequest{}); err == nil {
		t.Error("it was deleted without force")
	}
	_, err := n.clearHere(t.Context(), clearRequest{Force: true})
	if must(err); len(n.keptAside())+len(n.ownAlarms()) > 0 {
		t.Errorf("%v and %q are left", n.keptAside(), n.ownAlarms())
	}
}
