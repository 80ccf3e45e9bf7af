package clustertest

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/testseed"
)

// sharedFiles returns the paths of the shared parts of a node, grouped by the files that they name.
func (c *Cluster) sharedFiles(i int) (links [][]string) {
	paths, _ := filepath.Glob(filepath.Join(c.Dir(i), "*/parts/rows-*"))
	var files []os.FileInfo
	for _, path := range paths {
		info, err := os.Stat(path)
		if err != nil {
			continue
		}
		at := slices.IndexFunc(files, func(known os.FileInfo) bool { return os.SameFile(known, info) })
		if at < 0 {
			at = len(files)
			files, links = append(files, info), append(links, nil)
		}
		links[at] = append(links[at], path)
	}
	return links
}

func (c *Cluster) wantTablesStoredOnce(i int) {
	c.t.Helper()
	seen, mostLinks := map[string]bool{}, 0
	for _, links := range c.sharedFiles(i) {
		name := filepath.Base(links[0])
		if seen[name] || slices.ContainsFunc(links, func(path string) bool { return filepath.Base(path) != name }) {
			c.t.Fatalf("%s has %s in two files, or both copies in one: %v", Name(i), name, links)
		}
		seen[name] = true
		mostLinks = max(mostLinks, len(links))
	}
	if mostLinks != 1+sharingShards {
		c.t.Fatalf("on %s at most %d groups share a file, want the catalog and %d shards", Name(i), mostLinks, sharingShards)
	}
}

const sharingShards = 4

// startWithLargeTables returns a shop with 3,000 refusals and a look-up of 3,000 rows. No live segment reads them yet.
func startWithLargeTables(t *testing.T, opt Options) *Cluster {
	opt.OnDisk = true
	c := Start(t, opt)
	c.Ask(0, "", fmt.Sprintf("CREATE BASE shop WITH (spread = %d)", sharingShards))
	for _, statement := range []string{
		"CREATE ATTRIBUTE email TEXT", "CREATE ATTRIBUTE sku TEXT", "CREATE CHANNEL mail ADDRESS email CONSENT (TRUE)",
		"CREATE LOOKUP product (category TEXT, label TEXT) KEY sku",
		"INSERT INTO contacts (id, email, sku) SELECT concat('c', i), concat('c', i, '@example.com'), concat('s', i) FROM generate_series(1, 4000) g (i)",
		"INSERT INTO product (sku, category, label) SELECT concat('s', i), concat('k', i % 10), concat('label-', i, repeat('x', 200)) FROM generate_series(1, 3000) g (i)",
		"UNSUBSCRIBE CONTACTS WHERE (product[sku].category IS NOT NULL) FROM mail",
	} {
		c.Ask(0, "shop", statement)
	}
	return c
}

func (c *Cluster) readLargeTablesLive() {
	c.Ask(0, "shop", "CREATE LIVE SEGMENT reached AS REACHABLE BY mail")
	c.Ask(0, "shop", "CREATE LIVE SEGMENT first AS product[sku].category = 'k1'")
}

// writeImages erases some contacts, which has all their groups and the catalog write an image.
func (c *Cluster) writeImages(first int) error {
	_, err := c.Try(0, "shop", fmt.Sprintf("DELETE FROM contacts WHERE CAST(substr(id, 2) AS INT) BETWEEN %d AND %d NOW", first, first+39))
	return err
}

// membersOn returns the sizes of the live segments as a node's own shards have derived them.
func membersOn(t *testing.T, s *api.Service) string {
	t.Helper()
	var all lines
	for _, name := range []string{"reached", "first"} {
		text := "SELECT count(*) FROM contacts WHERE IN SEGMENT " + name + " AS OF now()"
		if _, err := s.Local().Query(t.Context(), api.Request{Base: "shop", Text: text}, &all); err != nil {
			t.Fatal(err)
		}
	}
	return fmt.Sprint(all)
}

func TestShardsShareTheTablesOfLiveSegments(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		c := startWithLargeTables(t, Options{Nodes: 1, Alone: true})
		store := t.TempDir()
		without := c.backUp(0, store)
		c.readLargeTablesLive()
		with := c.backUp(0, store)
		if with.Bytes > without.Bytes*13/10 || with.Added > without.Added/2 {
			t.Errorf("live segments have a backup add %d to %d bytes, and grow from %d to %d", with.Added, without.Added, without.Bytes, with.Bytes)
		}
		ofBase, err := c.Service(0).Local().BackupWith(t.Context(), node.StoreBackup{Location: t.TempDir(), Base: "shop"})
		if err != nil || ofBase.Bytes > with.Bytes*13/10 {
			t.Errorf("a backup of the base has %d bytes, and one of all %d: %v", ofBase.Bytes, with.Bytes, err)
		}
		c.must(c.writeImages(3901))
		c.wantTablesStoredOnce(0)

		before := c.sharedFiles(0)
		c.Ask(0, "shop", "UNSUBSCRIBE CONTACT 'c3500' FROM mail")
		c.Ask(0, "shop", "UPDATE product SET category = 'k1' WHERE sku = 's2'")
		c.must(c.writeImages(3941))
		c.wantTablesStoredOnce(0)
		written := slices.DeleteFunc(c.sharedFiles(0), func(now []string) bool {
			return slices.ContainsFunc(before, func(old []string) bool { return filepath.Base(old[0]) == filepath.Base(now[0]) })
		})
		if len(written) == 0 || len(written) > len(before)*2/3 {
			t.Errorf("two changes have written %d files beside %d", len(written), len(before))
		}
		want := membersOn(t, c.Service(0))
		if !strings.Contains(want, "919") || !strings.Contains(want, "301") {
			t.Fatalf("the live segments have %s members", want)
		}
		restored := fixture.Node(t, node.Config{Dir: restore(t, store, c.backUp(0, store).ID)})
		if got := membersOn(t, api.New(restored, api.Config{})); got != want {
			t.Errorf("a restored folder has %s members, want %s", got, want)
		}

		// Damage to a shared file reaches all groups, just after an erasure has removed their older images.
		c.Stop(0)
		for _, links := range c.sharedFiles(0) {
			if strings.HasSuffix(links[0], ".a") {
				c.must(os.Truncate(links[0], 20))
			}
		}
		c.Restart(0)
		if got := membersOn(t, c.Service(0)); got != want {
			t.Errorf("after damage there are %s members, want %s", got, want)
		}

		c.Ask(0, "", "DROP BASE shop")
		c.Await("a dropped base leaves no shared file", func(node.Status) bool { return c.sharedFiles(0) == nil })
	})
}

func TestALostTableCostsNoContacts(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes several seconds")
	}
	t.Parallel()
	// With the catalog's files, the base is rebuilt from the schema that its shards have.
	for _, groups := range []string{"d*", "*"} {
		fixture.InVirtualTime(t, func(t *testing.T) {
			recovers := false
			c := startWithLargeTables(t, Options{Nodes: 1, Alone: true, Configure: func(_ int, cfg *node.Config) { cfg.Recover = recovers }})
			c.readLargeTablesLive()
			c.must(c.writeImages(3901))
			c.Ask(0, "shop", "UPSERT CONTACT 'late' SET sku = 's1'")
			c.Stop(0)
			links, _ := filepath.Glob(filepath.Join(c.Dir(0), groups, "parts/rows-*"))
			for _, link := range links {
				c.must(os.Remove(link))
			}
			recovers = true
			c.Restart(0)
			if got := c.Ask(0, "shop", "COUNT TRUE"); got != "3961" {
				t.Errorf("without the tables of %s, %s contacts are left", groups, got)
			}
			if groups == "*" {
				return
			}
			c.Ask(0, "shop", "UPSERT CONTACT 'later' SET sku = 's1'")
			if got := membersOn(t, c.Service(0)); !strings.Contains(got, "960") || !strings.Contains(got, "302") {
				t.Errorf("the live segments have %s members", got)
			}
		})
	}
}

func TestAFollowerGetsSharedTablesOnce(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes several seconds")
	}
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		c := startWithLargeTables(t, Options{Nodes: 3, Configure: func(_ int, cfg *node.Config) { cfg.Limits.HashInterval = time.Second }})
		c.Kill(2)
		c.Await("the others lead", func(node.Status) bool {
			_, err := c.Try(0, "shop", "UPDATE contacts SET sku = sku WHERE TRUE")
			return err == nil
		})
		c.Ask(0, "shop", "UPDATE product SET label = label || 'y' WHERE TRUE")
		c.readLargeTablesLive()
		c.wantError(c.writeImages(3901), "not yet erased")

		c.Restart(2)
		c.Settle()
		c.must(c.writeImages(3941))
		c.wantTablesStoredOnce(2)
		// The replicas compare the transitions that each derives from its own copy of the definitions.
		c.Ask(0, "shop", "UPDATE contacts SET sku = 's1' WHERE sku IN ('s2', 's3', 's4', 's5', 's6', 's7', 's8', 's9')")
		c.Ask(0, "shop", "UPDATE product SET category = 'k1' WHERE category = 'k0'")
		time.Sleep(30 * time.Second)
		if diverged, _ := filepath.Glob(filepath.Join(c.dir, "*/aside/*")); len(diverged) > 0 {
			t.Errorf("the hashes of %v differ", diverged)
		}
		if got := membersOn(t, c.Service(2)); !strings.Contains(got, "920") || !strings.Contains(got, "608") {
			t.Errorf("the live segments have %s members", got)
		}
	})
}
