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
)

// partBytes returns the bytes of the files of parts that are not yet known, and makes them known.
func (c *Cluster) partBytes(i int, known map[string]bool) (bytes int64) {
	files, _ := filepath.Glob(filepath.Join(c.Dir(i), "d*/parts/*.a"))
	for _, file := range files {
		if info, err := os.Stat(file); err == nil && !known[file] {
			known[file] = true
			bytes += info.Size()
		}
	}
	return bytes
}

// TestLargeShardCostsByItsChanges has a shard of one full chunk and a few more contacts, and changes only those.
func TestLargeShardCostsByItsChanges(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes several seconds")
	}
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		c := Start(t, Options{Nodes: 3, OnDisk: true, Configure: func(_ int, cfg *node.Config) { cfg.Limits.HashInterval = time.Second }})
		c.Ask(0, "", "CREATE BASE shop WITH (spread = 1)")
		c.Ask(0, "shop", "CREATE EVENT buy (amount INT)")
		c.Ask(0, "shop", "CREATE ATTRIBUTE email TEXT")
		c.loadCustomers(66_000)
		c.Ask(0, "shop", fmt.Sprintf("UPDATE contacts SET email = 'mailbox-of-' || id || '-%040d@example.com' WHERE TRUE", 0))
		c.Ask(0, "shop", "DELETE CONTACT 'k65999' NOW")
		known, store := map[string]bool{}, t.TempDir()
		whole := c.partBytes(0, known)
		first := c.backUp(0, store)
		small := func(what string, bytes, of int64) {
			t.Helper()
			if bytes == 0 || bytes > of/4 {
				t.Errorf("%s took %d of %d bytes", what, bytes, of)
			}
		}

		const erased = "mailbox-of-k65900-"
		if len(c.filesWith(2, erased)) == 0 {
			t.Fatal("the address is in no file to begin with")
		}
		c.Kill(2)
		c.Await("the others lead", func(node.Status) bool {
			_, err := c.Try(0, "shop", "UPSERT CONTACT 'k65800' SET m = 2")
			return err == nil
		})
		_, err := c.Try(0, "shop", "DELETE CONTACT 'k65900' NOW")
		c.wantError(err, "not yet erased")
		small("an erasure", c.partBytes(0, known), whole)

		before := c.Traffic()
		c.Restart(2)
		c.Settle()
		c.Await("the address is in no file", func(node.Status) bool {
			return len(slices.Concat(c.filesWith(0, erased), c.filesWith(1, erased), c.filesWith(2, erased))) == 0
		})
		small("a returning follower", c.Traffic()-before, whole)
		second := c.backUp(0, store)
		small("a backup", second.Added, first.Added*2) // the ids compress worst

		// One replica has read the parts, and the others keep hashes of theirs.
		c.Ask(0, "shop", "TRACK buy FOR 'k7' (amount = 1)")
		time.Sleep(30 * time.Second)
		if diverged, _ := filepath.Glob(filepath.Join(c.dir, "*/aside/*")); len(diverged) > 0 {
			t.Errorf("the hashes of %v differ", diverged)
		}
		restored := fixture.Node(t, node.Config{Dir: restore(t, store, second.ID)})
		var sum lines
		_, err = api.New(restored, api.Config{}).Local().Query(t.Context(), api.Request{Base: "shop", Text: "SELECT sum(m) FROM contacts"}, &sum)
		if err != nil || !strings.Contains(fmt.Sprint(sum), "65999") {
			t.Errorf("the backup has %v: %v", sum, err)
		}
	})
}
