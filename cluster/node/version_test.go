package node

import (
	"errors"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/node/internal/datadir"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/storage/schema"
)

// TestRaiseCluster: the groups follow the catalog's version of the cluster, at once or, if a stop came between, at the next
// start. A program that does not know it does not start.
func TestRaiseCluster(t *testing.T) {
	two := append(replica.Behaviours(), replica.Behaviour{MaxProducers: 7, ProducerTTL: time.Hour})
	newest := uint64(len(two))
	dir := t.TempDir()
	n, err := Open(Config{Dir: dir, behaviours: two, ManualFinalize: true})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := n.proposeCatalog(t.Context(), &catalogCommand{Op: catalog.OpRaiseCluster, Cluster: newest}); err != nil {
		t.Fatal(err)
	}
	if v := n.local(0).Version(); v != newest-1 {
		t.Errorf("a group is of version %d before it was told", v)
	}
	afterCrash := *n.marker.Read()
	if err := n.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	if format := n.marker.Read().Format; format != datadir.FormatOf(newest) {
		t.Errorf("after a stop the folder has format %d", format)
	}
	if err := datadir.WriteMarker(dir, afterCrash); err != nil {
		t.Fatal(err)
	}
	_, err = Open(Config{Dir: dir})
	if !errors.Is(err, replica.ErrPoisoned) || !strings.Contains(err.Error(), "start the Muster that wrote it") {
		t.Errorf("an older program started: %v", err)
	}
	n = open(t, Config{Dir: dir, behaviours: two})
	for _, g := range n.replicas() {
		if g.Version() != newest {
			t.Errorf("group %s is of version %d, the catalog of %d", g.Name(), g.Version(), newest)
		}
	}
}

// folderOfVersion returns a data folder whose logs and marker are of a version of the cluster. Its base "shop" has ten events.
func folderOfVersion(t *testing.T, version uint64) string {
	t.Helper()
	dir := t.TempDir()
	n, err := Open(Config{Dir: dir, behaviours: replica.Behaviours()[:version]})
	if err != nil {
		t.Fatal(err)
	}
	sch := withEvent(t, n, 1)
	if _, err := n.Write(t.Context(), sch, events(sch, 10), Batch{}); err != nil {
		t.Fatal(err)
	}
	wantVersion(t, n, version)
	marker := *n.marker.Read()
	marker.Format = datadir.FormatOf(version)
	if err := errors.Join(n.Close(t.Context()), datadir.WriteMarker(dir, marker)); err != nil {
		t.Fatal(err)
	}
	return dir
}

func wantVersion(t *testing.T, n *Node, version uint64) {
	t.Helper()
	if got := n.cat.ClusterVersion(); got != version {
		t.Errorf("the catalog is of version %d, want %d", got, version)
	}
	for _, g := range n.replicas() {
		if g.Version() != version {
			t.Errorf("group %s is of version %d, want %d", g.Name(), g.Version(), version)
		}
	}
}

// A single server reaches the floor even if an operator wants to finalize upgrades, and otherwise the newest version.
func TestAnOldFolderIsRaised(t *testing.T) {
	for manual, want := range map[bool]uint64{true: catalog.FloorVersion, false: replica.NewestVersion()} {
		for _, from := range []uint64{1, catalog.FloorVersion - 1, catalog.FloorVersion} {
			t.Run(fmt.Sprint("from ", from, " to ", want), func(t *testing.T) {
				dir := folderOfVersion(t, from)
				n := open(t, Config{Dir: dir, ManualFinalize: manual})
				wantVersion(t, n, want)
				if m, err := datadir.ReadMarker(dir, false); err != nil || m.Format != datadir.FormatOf(want) {
					t.Errorf("the folder has format %d: %v", m.Format, err)
				}
				sch, _ := n.cat.Base("shop")
				if got := n.local(groupID(sch.Options.First)).sm.Shard(sch.Base).Stats().Events[0].Events; got != 10 {
					t.Errorf("%d of 10 events are left", got)
				}
			})
		}
	}
}

// A start may be killed when it has raised the format, and no group.
func TestAnInterruptedRaiseGoesOn(t *testing.T) {
	dir := folderOfVersion(t, 1)
	marker, err := datadir.ReadMarker(dir, false)
	marker.Format = datadir.FloorFormat()
	if err := errors.Join(err, datadir.WriteMarker(dir, marker)); err != nil {
		t.Fatal(err)
	}
	wantVersion(t, open(t, Config{Dir: dir, ManualFinalize: true}), catalog.FloorVersion)
}

// TestManualFinalize: a folder of the release before keeps its format, and gets nothing that this release could not read, until an
// operator finalizes the upgrade.
func TestManualFinalize(t *testing.T) {
	dir := folderOfVersion(t, catalog.FloorVersion)
	n := open(t, Config{Dir: dir, ManualFinalize: true})
	try := func() (format int, refused error) {
		sch, _ := n.cat.Base("shop")
		next := sch.Clone()
		next.Events[0].Repeats = schema.RepeatsChecked
		next.Version++
		_, refused = n.proposeCatalog(t.Context(), &catalogCommand{Op: catalog.OpSetSchema, Schema: next})
		m, _ := datadir.ReadMarker(dir, false)
		return m.Format, refused
	}
	if format, err := try(); format != datadir.FloorFormat() || err == nil || !strings.Contains(err.Error(), "needs version 15") {
		t.Errorf("before: format %d, %v", format, err)
	}
	if _, err := n.Operate(t.Context(), Operation{Op: "finalize"}); err != nil {
		t.Fatal(err)
	}
	if format, err := try(); format != datadir.NewestFormat() || err != nil {
		t.Errorf("after: format %d, %v", format, err)
	}
	wantVersion(t, n, replica.NewestVersion())
}

// A program that knows no newer version keeps its catalog below the floor, as a node does that lags behind the raise.
func TestRequestsAreRefusedBelowTheFloor(t *testing.T) {
	for _, version := range []uint64{catalog.FloorVersion - 1, catalog.FloorVersion} {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		n := open(t, Config{behaviours: replica.Behaviours()[:version], Cluster: &ClusterConfig{Listener: listener, LeaderWait: 50 * time.Millisecond}})
		serves := version == catalog.FloorVersion
		for _, err := range []error{n.SyncCatalogAsAsked(t.Context()), n.SyncCatalog(t.Context())} {
			if (err == nil) != serves {
				t.Errorf("version %d: %v", version, err)
			}
		}
	}
}
