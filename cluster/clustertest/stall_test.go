package clustertest

import (
	"net/http"
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/testseed"
)

func TestStallsShowOnAllNodes(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		refusing := fixture.NewReceiver(t, http.NotFound)
		c := Start(t, Options{Nodes: 3, Receiver: refusing})
		c.createLiveShop(4)
		c.Ask(0, "shop", "CREATE LIVE SEGMENT top AS IN TOP 1 BY n AMONG n * n * n > 0 REFRESH EVERY 1s")
		c.Ask(0, "shop", "CREATE TRIGGER hook ON SEGMENT big POST '"+refusing.URL+"'")
		newTally(t, "").flip(c, 0, "enters")
		c.Ask(0, "shop", "UPSERT CONTACT 'large' SET n = 9000000000000000000")
		everywhere := func(what string, holds func(i int, notes string) bool) {
			t.Helper()
			for _, i := range c.Running() {
				c.Await(what+" on "+Name(i), func(node.Status) bool { return holds(i, strings.Join(c.Node(i).Notes(), "\n")) })
			}
		}
		stallsOf := func(i int) (all []node.Stall) {
			sch := c.Schema(i, "shop")
			for _, s := range c.Node(i).Stalls(sch) {
				all = append(all, s)
			}
			return all
		}
		shown := func(i int, notes string) bool {
			segments, _ := c.Try(i, "shop", "SHOW SEGMENTS")
			return strings.Contains(notes, "top of the base shop is stalled") && strings.Contains(notes, "hook of the base shop cannot deliver") &&
				strings.Contains(segments, "could not be evaluated") && c.Service(i).TriggerTotals(1)[0].Failures > 0
		}
		everywhere("the stall and the failing trigger", shown)
		leader := c.Leader("meta")
		since := stallsOf(leader)[0].Since
		c.Kill(leader)
		everywhere("the same under another leader", shown)
		through := c.Running()[0]
		if got := stallsOf(through)[0].Since; got != since {
			t.Errorf("the stall began at %d, and for the new leader at %d", since, got)
		}
		c.Ask(through, "shop", "DROP TRIGGER hook")
		c.Ask(through, "shop", "UPSERT CONTACT 'large' SET n = 2")
		everywhere("their end", func(_ int, notes string) bool { return !strings.Contains(notes, "base shop") })
	})
}
