package membership

import (
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/node/internal/datadir"
	"github.com/musterdb/muster/cluster/replica"
)

// hostWithoutReplicas has what a report needs.
type hostWithoutReplicas struct{ Host }

func (hostWithoutReplicas) Replica(groupID) *replica.Group { return nil }
func (hostWithoutReplicas) Damage(groupID) error           { return nil }
func (hostWithoutReplicas) LocalLiveAlarms() []string      { return nil }

// TestFirstReplicaThatDifferedIsKept: it outlasts a later one, the record and an erasure, and goes only by force.
func TestFirstReplicaThatDifferedIsKept(t *testing.T) {

	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	cfg := Config{Dir: t.TempDir(), Marker: new(datadir.MarkerFile), Catalog: catalog.New(), Logger: slog.New(slog.DiscardHandler), MachineClock: func() int64 { return 0 }}
	must(cfg.Marker.Open(cfg.Dir, false))
	n := New(cfg, hostWithoutReplicas{})
	n.identity.noteDiffered(3)
	for _, replica := range []string{"first", "second"} {
		for _, id := range []groupID{3, 4} {
			must(os.MkdirAll(filepath.Join(datadir.GroupDir(n.cfg.Dir, int(id)), replica), 0o700))
			must(n.Discard(id))
		}
	}
	if kept, _ := os.ReadDir(n.identity.asideDir(3)); len(kept) != 1 || kept[0].Name() != "first" || len(n.identity.keptAside()) != 1 {
		t.Fatalf("the groups %v are aside, d03 with %v", n.identity.keptAside(), kept)
	}
	must(os.WriteFile(filepath.Join(n.cfg.Dir, recordName), []byte("damaged"), 0o600))
	if n.identity.open(); !strings.Contains(strings.Join(n.identity.localAlarms(), ""), "differed from the majority: d03") {
		t.Errorf("the alarms are %q", n.identity.localAlarms())
	}
	if must(n.NotErasedAside(t.Context(), []groupID{4})); n.NotErasedAside(t.Context(), []groupID{3}) == nil {
		t.Error("an erasure is said to be complete")
	}
	if _, err := n.identity.clearHere(t.Context(), clearRequest{}); err == nil {
		t.Error("it was deleted without force")
	}
	_, err := n.identity.clearHere(t.Context(), clearRequest{Force: true})
	if must(err); len(n.identity.keptAside())+len(n.identity.localAlarms()) > 0 {
		t.Errorf("%v and %q are left", n.identity.keptAside(), n.identity.localAlarms())
	}
}
