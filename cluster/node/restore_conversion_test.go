//go:build !quick

package node_test

import (
	"fmt"
	"testing"

	"github.com/musterdb/muster/cluster/clustertest"
	"github.com/musterdb/muster/cluster/node"
)

func TestBackupFromTheEndOfATypeChangeIsRestored(t *testing.T) {
	c := clustertest.Start(t, clustertest.Options{Nodes: 1})
	c.Ask(0, "", "CREATE BASE shop WITH (spread = 4)")
	c.Ask(0, "shop", "CREATE ATTRIBUTE n INT")
	c.Ask(0, "shop", "CREATE LIVE SEGMENT high AS n > 1")
	c.Ask(0, "shop", "INSERT INTO contacts (id, n) VALUES ('a', 1), ('b', 20), ('c', 300), ('d', 4000)")
	n, store := c.Node(0), t.TempDir()
	sch, _ := n.Schema("shop")
	attr, _ := sch.Attr("n")
	err := n.DuringEndOfConversion(t.Context(), sch, attr.ID, func() error {
		_, err := n.BackupWith(t.Context(), node.StoreBackup{Location: store})
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, spread := range []int{1, 4, 16} {
		base := fmt.Sprint("copy", spread)
		if _, err := n.RestoreOnline(t.Context(), node.OnlineRestore{Location: store, Base: "shop", As: base, Spread: spread}); err != nil {
			t.Fatal(err)
		}
		hasSum := func(want string) {
			if got := c.Ask(0, base, "SELECT sum(n) FROM contacts WHERE IN SEGMENT high"); got != want {
				t.Errorf("%s has %s; want %s", base, got, want)
			}
		}
		hasSum("4320")
		c.Ask(0, base, "UPSERT CONTACT 'a' SET n = n + 0.5")
		hasSum("4321.5")
	}
}
