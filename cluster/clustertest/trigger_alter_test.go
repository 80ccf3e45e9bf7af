package clustertest

import (
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/testseed"
)

// TestAlterTriggerThroughEveryNode: each node tests the trigger, and counts what a change would release in the groups of all.
func TestAlterTriggerThroughEveryNode(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		requests := make(chan string, 100)
		receiver := fixture.NewReceiver(t, func(_ http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			requests <- r.Method + " " + r.URL.Path + " " + string(body)
		})
		c := Start(t, Options{Nodes: 3, Receiver: receiver})
		c.createLiveShop(4)
		c.Ask(0, "shop", "CREATE ATTRIBUTE most INT")
		c.Ask(1, "shop", "CREATE TRIGGER hook ON SEGMENT big ENTERED POST '"+receiver.URL+"' WITH (after = 1d, method = 'PUT', path = '/{contact}', body = '{test}')")
		for id, most := range map[string]string{"a": "1", "b": "1", "c": "0"} {
			c.Ask(0, "shop", "UPSERT CONTACT '"+id+"' SET n = 1, most = "+most)
		}
		c.Await("three transitions wait", func(node.Status) bool { return strings.Contains(c.Ask(0, "shop", "SHOW TRIGGERS"), "after 3") })
		next := func() (request string) {
			select {
			case request = <-requests:
			case <-time.After(time.Minute):
				t.Fatal("no request came")
			}
			return request
		}
		const alter = "ALTER TRIGGER hook UNSET (after) SET (cap = most PER 1d, hours = 'Mon-Fri 00:00-24:00, Sat-Sun')"
		for i := range 3 {
			if got := c.Ask(i, "shop", alter+" WITH (dry_run)"); !strings.Contains(got, "would release 2, hold back 1") {
				t.Errorf("node %d answers %s", i, got)
			}
			if got, request := c.Ask(i, "shop", "TEST TRIGGER hook FOR 'a'"), next(); !strings.Contains(got, "accepted") || request != "PUT /a true" {
				t.Errorf("node %d has sent %s, and answers %s", i, request, got)
			}
		}
		c.Ask(2, "shop", alter)
		if first, second := next(), next(); min(first, second) != "PUT /a false" || max(first, second) != "PUT /b false" {
			t.Errorf("the receiver got %s and %s", first, second)
		}
	})
}
