package clustertest

import (
	"os"
	"testing"

	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/node"
)

// Restore kills all nodes, and replaces their folders by the newest backup of a store. It does not start them.
func (c *Cluster) Restore(location string) {
	c.t.Helper()
	c.KillAll()
	c.must(os.RemoveAll(c.dir))
	store, manifest := newestBackup(c.t, location)
	if c.opt.Alone {
		c.must(node.Restore(c.t.Context(), store, manifest, c.Dir(0)))
		return
	}
	plan := c.planRestore(manifest, nil)
	for i := range c.members {
		_, err := plan.Restore(c.t.Context(), store, Name(i), c.Dir(i))
		c.must(err)
	}
}

func newestBackup(t testing.TB, location string) (*backup.Store, *backup.Manifest) {
	t.Helper()
	store, err := backup.Open(t.Context(), location)
	if err != nil {
		t.Fatal(err)
	}
	manifest, err := store.Manifest(t.Context(), "")
	if err != nil {
		t.Fatal(err)
	}
	return store, manifest
}

// planRestore spreads a backup, or one base of it, over all members.
func (c *Cluster) planRestore(manifest *backup.Manifest, base *string) *node.RestorePlan {
	c.t.Helper()
	var all []node.PlannedNode
	for i := range c.members {
		all = append(all, node.PlannedNode{Name: Name(i), Address: Name(i)})
	}
	plan, err := node.PlanRestore(manifest, base, 3, all)
	c.must(err)
	return plan
}
