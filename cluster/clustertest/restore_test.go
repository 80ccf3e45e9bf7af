package clustertest

import (
	"bytes"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
)

// planned is a cluster whose folders are restored by a plan. No node of it runs at first.
type planned struct {
	*Cluster
	store *backup.Store
	plan  *node.RestorePlan
}

func planCluster(t *testing.T, location string, base *string, nodes int) *planned {
	t.Helper()
	p := &planned{Cluster: &Cluster{t: t, opt: Options{OnDisk: true}, dir: t.TempDir()}}
	t.Cleanup(p.KillAll)
	for range nodes {
		p.members = append(p.members, &member{})
	}
	store, manifest := newestBackup(t, location)
	p.store = store
	p.plan = p.planRestore(manifest, base)
	return p
}

func (p *planned) restore(i int, dir string) {
	p.t.Helper()
	if _, err := p.plan.Restore(p.t.Context(), p.store, Name(i), dir); err != nil {
		p.t.Fatal(err)
	}
}

// awaitRestore returns when every node serves and has deleted what only the restore needed.
func (p *planned) awaitRestore() {
	p.t.Helper()
	p.Await("the restore is complete", func(node.Status) bool {
		return !slices.ContainsFunc(p.Running(), func(i int) bool {
			_, err := os.Stat(filepath.Join(p.Dir(i), "restored"))
			return err == nil || p.Node(i).Ready() != nil
		})
	})
}

func TestRestoreIntoSeveralNodes(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes several seconds")
	}
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		var accepting, leaked, delivered atomic.Bool
		receiver := fixture.NewReceiver(t, func(w http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			switch {
			case !accepting.Load():
				w.WriteHeader(http.StatusServiceUnavailable)
			case bytes.Contains(body, []byte("secret-")):
				leaked.Store(true)
			case bytes.Contains(body, []byte("unsent")):
				delivered.Store(true)
			}
		})
		allow := func(_ int, cfg *node.Config) { cfg.TriggerGuard = receiver.Guard }
		c, store := Start(t, Options{Nodes: 1, OnDisk: true, Configure: allow}), t.TempDir()
		c.createLiveShop(16)
		c.Ask(0, "shop", "CREATE TRIGGER hook ON SEGMENT big POST '"+receiver.URL+"'")
		c.Ask(0, "shop", "CREATE EVENT buy (amount INT)")
		c.loadCustomers(2000)
		c.Ask(0, "shop", "CREATE STATIC SEGMENT chosen AS tag < 't5'")
		for _, id := range []string{"secret-early", "secret-late", "secret-deleted", "unsent"} {
			c.Ask(0, "shop", "UPSERT CONTACT '"+id+"' SET n = 1")
		}
		c.Ask(0, "shop", "DELETE CONTACT 'secret-deleted'")
		c.backUp(0, store)
		c.Ask(0, "shop", "DELETE CONTACT 'secret-early' NOW")
		c.Ask(0, "shop", "DELETE CONTACT 'secret-deleted' NOW")

		r := planCluster(t, store, nil, 4)
		r.opt.Configure = allow
		for i := range 3 {
			r.restore(i, r.Dir(i))
		}
		c.Ask(0, "shop", "DELETE CONTACT 'secret-late' NOW") // only the last folder knows of it
		want := c.exportHash(0)
		c.KillAll()
		accepting.Store(true)
		if len(filesHolding(r.dir, "secret-")) == 0 {
			t.Fatal("the test cannot see ids in files")
		}
		for i := range 3 {
			if held, _ := filepath.Glob(filepath.Join(r.Dir(i), "d[0-9]*")); len(held) != 12 {
				t.Errorf("%s has %d groups", Name(i), len(held))
			}
		}

		planCluster(t, store, nil, 4).restore(3, r.Dir(3))
		for i := range 4 {
			r.Restart(i)
		}
		r.Await("the leader misses the node with the folder of another plan", func(node.Status) bool {
			return slices.ContainsFunc([]int{0, 1, 2}, func(i int) bool {
				st := r.Node(i).Status()
				return alarmWith(st, "n4 does not answer") && strings.Contains(st.Nodes[3].Error, "belongs to the cluster")
			})
		})
		for i := range 3 {
			if got, err := r.Try(i, "shop", "COUNT"); err == nil || !strings.Contains(err.Error(), "restored from a backup") || r.Node(i).Ready() == nil || r.Node(i).Status().Placed {
				t.Errorf("before the erasures %s answers %q, %v", Name(i), got, err)
			}
		}

		r.KillAll()
		r.wipe(3)
		r.restore(3, r.Dir(3))
		for i := range 4 {
			r.Restart(i)
		}
		r.awaitRestore()
		if got := r.exportHash(3); got != want {
			t.Errorf("the cluster has %s, want %s", got, want)
		}
		if found := filesHolding(r.dir, "secret-"); len(found) > 0 {
			t.Errorf("erased ids are in %v", found)
		}
		r.Ask(0, "shop", "RESUME TRIGGER hook")
		r.Await("the trigger sends what waited", func(node.Status) bool { return delivered.Load() || leaked.Load() })
		if leaked.Load() {
			t.Error("the trigger has sent an erased contact")
		}
		r.Ask(1, "shop", "UPSERT CONTACT 'secret-late' SET n = 1, brand_new = 1")
		r.Settle()
		r.Stop(0)
		r.Restart(0)
		r.want(0, "SELECT id FROM contacts WHERE IN SEGMENT big ORDER BY id", "secret-late\nunsent")
		startOn(t, restore(t, store, r.backUp(2, store).ID), 1, 0).want(0, "SELECT id FROM contacts WHERE n = 1 ORDER BY id", "secret-late\nunsent")
	})
}

func TestRestoreOneBaseIntoSeveralNodes(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes several seconds")
	}
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		c, store := Start(t, Options{Nodes: 1, OnDisk: true}), t.TempDir()
		c.createLiveShop(4)
		c.Ask(0, "", "CREATE BASE other")
		c.Ask(0, "other", "UPSERT CONTACT 'secret-other' SET n = 1")
		c.Ask(0, "shop", "UPSERT CONTACT 'secret-erased' SET n = 1")
		c.backUp(0, store)
		c.Ask(0, "shop", "DELETE CONTACT 'secret-erased' NOW")
		c.KillAll()
		r := planCluster(t, store, new("shop"), 3)
		for i := range 3 {
			r.restore(i, r.Dir(i))
			r.Restart(i)
		}
		r.awaitRestore()
		r.want(2, "SELECT id FROM contacts", "first")
		if found := filesHolding(r.dir, "secret-"); len(found) > 0 {
			t.Errorf("ids that are erased or of another base are in %v", found)
		}
	})
}
