package clustertest

import (
	"fmt"
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/testseed"
)

// TestChannelAndFlowOutlastACrash: a refusal through any node stops the next step, also after all nodes were killed.
func TestChannelAndFlowOutlastACrash(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		receiver := fixture.NewReceiver(t, nil)
		c := Start(t, Options{Nodes: 3, OnDisk: true, Receiver: receiver})
		c.createLiveShop(4)
		c.Ask(0, "shop", "CREATE ATTRIBUTE address TEXT")
		c.Ask(0, "shop", "CREATE EVENT sent (step INT)")
		c.Ask(1, "shop", "CREATE CHANNEL mail ADDRESS address CONSENT (n > 0) POST '"+receiver.URL+"'")
		c.Ask(2, "shop", "CREATE TRIGGER hook ON SEGMENT big ENTERED WITH (channel = mail, record = sent) THEN AFTER 1d")
		for i := range 10 {
			c.Ask(0, "shop", fmt.Sprintf("UPSERT CONTACT 'c%d' SET n = 1, address = 'a%d@x.example'", i, i%5))
		}
		await := func(statement, want string) {
			c.Await(statement+" has "+want, func(node.Status) bool { return strings.Contains(c.Ask(0, "shop", statement), want) })
		}
		await("SHOW TRIGGERS", "after 10")
		for i := range 3 {
			c.Ask(i, "shop", fmt.Sprintf("UNSUBSCRIBE CONTACT 'c%d' FROM mail", i))
			if got := c.Ask((i+1)%3, "shop", "COUNT REACHABLE BY mail"); !strings.Contains(got, fmt.Sprint(8-2*i)) {
				t.Errorf("after %d refusals the count is %s", i+1, got)
			}
		}
		c.KillAll()
		for i := range 3 {
			c.Restart(i)
		}
		c.Settle()
		c.Ask(1, "shop", "ALTER TRIGGER hook THEN AFTER 0s")
		await("SHOW TRIGGERS", "refusal 6")
		await("COUNT DID sent[step = 2]", "4")
	})
}
