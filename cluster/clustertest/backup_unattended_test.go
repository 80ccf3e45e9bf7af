package clustertest

import (
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/testseed"
)

func alarmWith(st node.Status, text string) bool {
	return slices.ContainsFunc(st.Alarms, func(alarm string) bool { return strings.Contains(alarm, text) })
}

func wantRefusal(t testing.TB, err error, says string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), says) {
		t.Errorf("got %v, want an error with %q", err, says)
	}
}

// erase checks whether an erasure fails for missing a store, and leaves an alarm.
func (c *Cluster) erase(through int, id string, missesStore bool) {
	c.t.Helper()
	_, err := c.Try(through, "shop", "DELETE CONTACT '"+id+"' NOW")
	if missesStore {
		wantRefusal(c.t, err, "has not reached every store")
	} else {
		c.must(err)
	}
	if st := c.Node(through).Status(); missesStore != alarmWith(st, "erasures have not reached") {
		c.t.Fatalf("erasing %s gave the alarms %q", id, st.Alarms)
	}
}

// erasureBytes is what the ledger has of the erasure of a contact without an address: the entries for the contact, for its tombstone, and
// for the time of the latest such erasure.
const erasureBytes = 3 * len(backup.Erasure{})

func TestErasuresOutliveTheWriterOfBackups(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		c, store := Start(t, Options{Nodes: 4}), filepath.Join(t.TempDir(), "store")
		c.Ask(0, "", "CREATE BASE shop WITH (spread = 1)")
		for _, id := range []string{"a", "b", "c", "d", "kept"} {
			c.Ask(0, "shop", "UPSERT CONTACT '"+id+"' SET n = 1")
		}
		first := c.backUp(3, store)
		os.Rename(store, store+".away")
		said, err := c.Node(0).Operate(t.Context(), node.Operation{Op: "remove", Node: Name(3)})
		if err != nil || !strings.Contains(said, "no other node can write to its backups in "+store) {
			t.Errorf("the removal said %q, %v", said, err)
		}
		c.Await("the writer has left", func(st node.Status) bool { return len(st.Nodes) == 3 })
		c.Kill(3)
		c.erase(1, "a", true)
		c.backUp(0, store) // another folder of the same name
		c.erase(2, "b", true)
		os.RemoveAll(store)
		os.Rename(store+".away", store)
		c.erase(0, "c", false)
		wantRefusal(t, c.Node(0).ForgetStore(t.Context(), store), "can be reached")

		trial := startOn(t, restore(t, store, first.ID), 1, 0)
		trial.want(0, "SELECT id FROM contacts ORDER BY id", "d\nkept")
		trial.erase(0, "kept", true) // a copy leaves the store of its original alone
		if ledger, err := ledgerOf(t, store, first.ID); err != nil || len(ledger) != 3*erasureBytes {
			t.Errorf("after the copy's erasure the ledger has %d bytes: %v", len(ledger), err)
		}
		if err := trial.Node(0).ForgetStore(t.Context(), store); err != nil {
			t.Fatal(err)
		}
		trial.erase(0, "d", false)
		_, err = trial.Node(0).BackupToStore(t.Context(), store, false)
		if ledger, _ := ledgerOf(t, store, first.ID); err != nil || len(ledger) != 5*erasureBytes {
			t.Errorf("after a backup by hand the ledger has %d bytes: %v", len(ledger), err)
		}
	})
}

func ledgerOf(t *testing.T, location, id string) (backup.Ledger, error) {
	store, err := backup.Open(t.Context(), location)
	if err != nil {
		return nil, err
	}
	m, err := store.Manifest(t.Context(), id)
	if err != nil {
		return nil, err
	}
	ledger, err := store.Ledger(t.Context(), m.Salt)
	return ledger.Without(nil), err
}

func TestScheduleSurvivesItsNode(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		store := filepath.Join(t.TempDir(), "store")
		// The clock stands still but for the test, so a backup is due when the test says.
		var now atomic.Int64
		now.Store(time.Now().Truncate(time.Second).UnixMilli())
		configure := func(_ int, cfg *node.Config) {
			cfg.Clock = now.Load
			cfg.BackupSchedule = node.BackupSchedule{Location: store, Every: time.Second, Keep: backup.Retention{Newest: 1}}
		}
		c := Start(t, Options{Nodes: 3, Configure: configure})
		// next returns the node that made the backup which became due.
		next := func() (maker int) {
			t.Helper()
			before := map[int]int64{}
			for _, i := range c.Running() {
				before[i] = c.Node(i).BackupStats().Succeeded
			}
			due := now.Add(1000)
			c.Await("all nodes know of the backup, and older ones are dropped", func(node.Status) bool {
				names, _ := os.ReadDir(filepath.Join(store, "backups"))
				return len(names) == 1 && !slices.ContainsFunc(c.Running(), func(i int) bool {
					st := c.Node(i).BackupStats()
					return st.Stores[0].Last.Time != due || st.Running > 0
				})
			})
			return slices.IndexFunc([]int{0, 1, 2}, func(i int) bool { return c.Node(i) != nil && c.Node(i).BackupStats().Succeeded > before[i] })
		}
		c.Await("the first backup is made", func(node.Status) bool { return c.Node(0).BackupStats().Stores[0].Last.Time != 0 })
		c.Kill(next())
		next()
		c.KillAll()

		dir := restore(t, store, "")
		for says, dir := range map[string]string{"began as a copy": dir, "backups of another database": ""} {
			other := Start(t, Options{Nodes: 1, Configure: func(i int, cfg *node.Config) {
				configure(i, cfg)
				cfg.Dir = dir
			}})
			now.Add(1000)
			other.Await("the schedule has an alarm", func(st node.Status) bool { return alarmWith(st, says) })
			if st := other.Node(0).BackupStats(); st.Succeeded > 0 || st.Failed == 0 {
				t.Errorf("a server that is told %q has %+v", says, st)
			}
			other.KillAll()
		}
	})
}

func TestOneBaseIsRestored(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		c, location, dir := Start(t, Options{Nodes: 1}), t.TempDir(), t.TempDir()
		for _, base := range []string{"before", "shop", "behind"} {
			if base == "shop" {
				c.createLiveShop(4)
				continue
			}
			c.Ask(0, "", "CREATE BASE "+base)
			c.Ask(0, base, "UPSERT CONTACT 'secret-of-another' SET n = 1, secret_name = 1")
			c.Ask(0, base, "CREATE LIVE SEGMENT ones AS n = 1")
			c.Ask(0, base, "UPSERT CONTACT 'secret-transition' SET n = 1")
		}
		for _, id := range []string{"secret-erased", "returning", "kept"} {
			c.Ask(0, "shop", "UPSERT CONTACT '"+id+"' SET n = 1")
		}
		c.backUp(0, location)
		c.Ask(0, "shop", "DELETE CONTACT 'returning' NOW")
		c.Ask(0, "shop", "UPSERT CONTACT 'returning' SET n = 1")
		c.backUp(0, location)
		c.Ask(0, "shop", "DELETE CONTACT 'secret-erased' NOW")
		const entered = "SELECT id FROM contacts WHERE ENTERED SEGMENT big WITHIN 1d ORDER BY id"
		want := c.Ask(0, "shop", entered)

		store, err := backup.Open(t.Context(), location)
		if err != nil {
			t.Fatal(err)
		}
		m, err := store.Manifest(t.Context(), "")
		if err != nil {
			t.Fatal(err)
		}
		wantRefusal(t, node.RestoreBase(t.Context(), store, m, "shops", dir), `no base "shops", but ["before" "behind" "shop"]`)
		if err := node.RestoreBase(t.Context(), store, m, "shop", dir); err != nil {
			t.Fatal(err)
		}
		if found := slices.Concat(filesHolding(dir, "secret-of"), filesHolding(dir, "secret-tr"), filesHolding(dir, "secret_name")); len(found) > 0 {
			t.Errorf("other bases are in %v", found)
		}
		r := startOn(t, dir, 1, 0)
		r.want(0, "SELECT id FROM contacts ORDER BY id", "first\nkept\nreturning")
		r.want(0, entered, want)
		if found := filesHolding(dir, "secret-"); len(found) > 0 || want == "" || len(r.Node(0).Catalog().Bases()) != 1 {
			t.Errorf("an erased id is in %v, %q have entered, and there are %d bases", found, want, len(r.Node(0).Catalog().Bases()))
		}
		_, err = r.Node(0).BackupToStore(t.Context(), location, false)
		wantRefusal(t, err, "backups of another database")
		if _, err := r.Node(0).BackupWith(t.Context(), node.StoreBackup{Location: location, Shared: true}); err != nil {
			t.Fatal(err)
		}
		_, err = store.Manifest(t.Context(), "")
		wantRefusal(t, err, "backups of 2 databases")
	})
}

func TestBackupsAreLogged(t *testing.T) {
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		made, failed := &logWatch{text: `msg="a backup is made"`}, &logWatch{text: `msg="a backup has failed"`}
		c := Start(t, Options{Nodes: 1, Configure: func(_ int, cfg *node.Config) {
			cfg.Logger = slog.New(slog.NewTextHandler(io.MultiWriter(made, failed), nil))
		}})
		store := t.TempDir()
		if c.backUp(0, store); !made.seen.Load() || failed.seen.Load() {
			t.Error("a backup is not logged as made")
		}
		if err := c.Node(0).Backup(t.Context(), store); err == nil || !failed.seen.Load() { // the folder is not empty
			t.Errorf("a backup that ended with %v is not logged as failed", err)
		}
	})
}
