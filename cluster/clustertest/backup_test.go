package clustertest

import (
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/storage/testseed"
)

func (c *Cluster) backUp(through int, store string) backup.Summary {
	c.t.Helper()
	// A single node takes no virtual time, and an erasure in a backup's own millisecond counts as later than it.
	time.Sleep(time.Millisecond)
	done, err := c.Node(through).BackupToStore(c.t.Context(), store, false)
	if err != nil {
		c.t.Fatal(err)
	}
	return done
}

// restore returns a data folder.
func restore(t *testing.T, location, id string) string {
	t.Helper()
	store, err := backup.Open(t.Context(), location)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	m, err := store.Manifest(t.Context(), id)
	if err == nil {
		err = node.Restore(t.Context(), store, m, dir)
	}
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

// startOn starts a cluster whose first node has a data folder.
func startOn(t *testing.T, dir string, nodes, voters int) *Cluster {
	return Start(t, Options{Nodes: nodes, Voters: voters, OnDisk: true, Configure: func(i int, cfg *node.Config) {
		if i == 0 {
			cfg.Dir = dir
		}
	}})
}

// loadCustomers adds contacts with an event each. All of them enter the segment other.
func (c *Cluster) loadCustomers(contacts int) {
	const batch = 2000
	for first := 0; first < contacts; first += batch {
		var people, events strings.Builder
		for i := first; i < first+batch; i++ {
			fmt.Fprintf(&people, `{"id": "k%d", "m": 1, "tag": "t%d"}`+"\n", i, i*i%977)
			fmt.Fprintf(&events, `{"contact": "k%d", "amount": %d, "time": "2026-01-01T00:00:00Z"}`+"\n", i, i%113)
		}
		for target, rows := range map[string]string{"contacts": people.String(), "buy": events.String()} {
			req := intake.Request{Base: "shop", Target: target, Event: target == "buy", Body: strings.NewReader(rows), Options: tabular.Options{Format: tabular.NDJSON}}
			if _, err := c.Service(0).Local().Ingest(c.t.Context(), req); err != nil {
				c.t.Fatal(err)
			}
		}
	}
}

// exportHash covers contacts, events, the members of a static segment, and the history of a live one.
func (c *Cluster) exportHash(through int) (out string) {
	for _, statement := range []string{"SELECT * FROM contacts", "SELECT * FROM buy", "SELECT id FROM contacts WHERE IN SEGMENT chosen", "SELECT id FROM contacts WHERE ENTERED SEGMENT big WITHIN 1d"} {
		rows := slices.Sorted(strings.SplitSeq(c.Ask(through, "shop", statement), "\n"))
		out += fmt.Sprintf("%d rows %.8x; ", len(rows), sha256.Sum256([]byte(strings.Join(rows, "\n"))))
	}
	return out
}

// TestFault36RestoreIntoAnotherCluster backs up four nodes with three voters, and restores into one node and into five voters.
func TestFault36RestoreIntoAnotherCluster(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes several seconds")
	}
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		contacts := 2000
		if os.Getenv("MUSTER_CHAOS") != "" {
			contacts = 1_000_000
		}
		c, store, folder := Start(t, Options{Nodes: 4, OnDisk: true}), t.TempDir(), t.TempDir()
		c.createLiveShop(16)
		c.Ask(0, "shop", "CREATE EVENT buy (amount INT)")
		begin, transitions := c.subscribe(0, node.SubscribeOptions{}).Position(), newTally(t, "the writer")
		transitions.fillFeeds(c, 0, 150)
		c.loadCustomers(contacts)
		c.Ask(1, "shop", "CREATE STATIC SEGMENT chosen AS tag < 't5'")
		want := c.exportHash(2)
		// Hash marks and housekeeping follow the writes for some seconds. Each changes the first blob of an image, which here is all of it.
		first := c.backUp(3, store)
		c.Await("a backup of the same data does not write it again", func(node.Status) bool {
			next := c.backUp(1, store)
			t.Logf("%s the backups wrote %d and %d of %d bytes", want, first.Added, next.Added, first.Bytes)
			return next.Added <= first.Added/2
		})

		c.Ask(0, "", "CREATE BASE busy")
		stop := inBackground(t, func(context.Context) { c.Try(0, "busy", "UPSERT CONTACT 'c' SET n = 1") })
		c.Kill(2) // the backup waits for the elections
		last := c.backUp(3, store)
		if err := c.Node(1).Backup(t.Context(), folder); err != nil {
			t.Fatal(err)
		}
		stop()
		c.KillAll()
		for nodes, dir := range map[int]string{1: folder, 5: restore(t, store, last.ID)} {
			r := startOn(t, dir, nodes, 5)
			if nodes > 1 {
				r.Stop(0)
			}
			if got := r.exportHash(nodes - 1); got != want {
				t.Errorf("%d nodes have %s", nodes, got)
			}
			newTally(t, "a watch from before the backup").drain(r.subscribe(nodes-1, node.SubscribeOptions{From: &begin})).await(transitions, false)
			r.Ask(nodes-1, "shop", "UPSERT CONTACT 'new' SET brand_new = 1")
			r.KillAll()
		}
	})
}

// TestErasedContactsStayErased restores backups from before and between erasures.
func TestErasedContactsStayErased(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		c, store := Start(t, Options{Nodes: 2, OnDisk: true}), filepath.Join(t.TempDir(), "store")
		c.createLiveShop(4)
		for _, id := range []string{"secret-erased", "secret-deleted", "secret-offline", "returning", "kept"} {
			c.Ask(0, "shop", fmt.Sprintf("UPSERT CONTACT '%s' SET n = 1, tag = '%[1]s'", id))
		}
		c.Ask(0, "shop", "DELETE CONTACT 'secret-deleted'")
		before := c.backUp(1, store) // not the catalog's leader
		c.Ask(0, "shop", "DELETE CONTACT 'returning' NOW")
		c.Ask(0, "shop", "UPSERT CONTACT 'returning' SET n = 1")
		between := c.backUp(1, store)
		os.Rename(store, store+".away")
		c.erase(0, "secret-offline", true)
		os.Rename(store+".away", store)
		c.Ask(0, "shop", "DELETE CONTACT 'secret-deleted' NOW")
		c.Ask(0, "shop", "DELETE CONTACT 'secret-erased' NOW")
		c.KillAll()

		const members = "SELECT id FROM contacts WHERE n = 1 ORDER BY id"
		dir := restore(t, store, before.ID)
		if len(filesHolding(dir, "secret-")) == 0 {
			t.Fatal("the test cannot see ids in files")
		}
		r := startOn(t, dir, 1, 0)
		r.want(0, members, "kept")
		if found := slices.Concat(filesHolding(dir, "secret-"), filesHolding(filepath.Join(store, "erasures"), "secret-")); len(found) > 0 {
			t.Errorf("erased ids are in %v", found)
		}
		r.Ask(0, "shop", "UPSERT CONTACT 'secret-erased' SET n = 1")
		r.erase(0, "kept", true) // a copy for a trial does not touch the store
		startOn(t, restore(t, store, between.ID), 1, 0).want(0, members, "kept\nreturning")
		r.Stop(0)
		r.Restart(0)
		startOn(t, restore(t, store, r.backUp(0, store).ID), 1, 0).want(0, members, "secret-erased")
	})
}
