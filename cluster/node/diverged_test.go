//go:build !quick

package node_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/clustertest"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
)

// TestFault34DivergedReplicaIsRebuilt: one node's replica differs in its shard, another's in its feed. Each is replaced, and the new
// ones, made from an image, have the hashes of the replica that applied the whole log.
func TestFault34DivergedReplicaIsRebuilt(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes several seconds")
	}
	fixture.InVirtualTime(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Nodes: 3, Configure: func(_ int, cfg *node.Config) { cfg.Limits.HashInterval = time.Second }})
		for i, tamper := range []func(*node.Node, string) error{(*node.Node).TamperWithShard, (*node.Node).TamperWithFeed} {
			base := fmt.Sprint("shop", i)
			c.Ask(0, "", "CREATE BASE "+base+" WITH (spread = 1)")
			c.Ask(0, base, "CREATE EVENT seen")
			if i == 1 {
				c.Ask(0, base, "CREATE LIVE SEGMENT active AS DID seen")
			}
			for k := range 5 {
				c.Ask(k%3, base, fmt.Sprintf("TRACK seen FOR 'c%d'", k))
			}
			wrong, witness := c.Node(i).FirstReplicaOf(base), c.Node(2).FirstReplicaOf(base)
			c.Await("the log is cut", func(node.Status) bool {
				return c.Node(c.Leader(wrong.Name())).FirstReplicaOf(base).CutLog(t.Context()) == nil
			})
			if err := tamper(c.Node(i), base); err != nil {
				t.Fatal(err)
			}
			c.Await("a new replica is verified", func(st node.Status) bool {
				g := c.Node(i).FirstReplicaOf(base)
				return st.Settled && g != nil && g.ID() != wrong.ID() && g.Stats().Verified > 0 && g.Err() == nil
			})
			if err := witness.Err(); err != nil {
				t.Errorf("a replica that was right has stopped: %v", err)
			}
		}
	})
}
