package clustertest

import (
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/testseed"
)

// TestTriggerAfterAPausedStart: one node's option pauses the triggers of the cluster, and fields come from the nodes that have the contacts.
func TestTriggerAfterAPausedStart(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		bodies := make(chan string, 100)
		receiver := fixture.NewReceiver(t, func(_ http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			bodies <- string(body)
		})
		var pause atomic.Bool
		c := Start(t, Options{Nodes: 3, OnDisk: true, Configure: func(_ int, cfg *node.Config) { cfg.TriggerGuard, cfg.PauseTriggers = receiver.Guard, pause.Load() }})
		c.createLiveShop(4)
		c.Ask(0, "shop", "TRACK cart FOR 'first' (sku = 'z')")
		c.Ask(1, "shop", "CREATE TRIGGER hook ON SEGMENT big POST '"+receiver.URL+"' WITH (fields = (values(cart.sku WITHIN 1h) AS skus))")
		c.Stop(2)
		pause.Store(true)
		c.Restart(2)
		c.Await("the node is ready", func(node.Status) bool { return c.Node(2).Ready() == nil })
		for _, id := range []string{"a", "b", "c", "d"} {
			c.Ask(0, "shop", "TRACK cart FOR '"+id+"' (sku = '"+id+"')")
			c.Ask(0, "shop", "UPSERT CONTACT '"+id+"' SET n = 1")
		}
		if got := c.Ask(1, "shop", "SHOW TRIGGERS"); !strings.Contains(got, "--pause-triggers") || len(bodies) > 0 {
			t.Fatalf("%d requests came, and the trigger is %s", len(bodies), got)
		}
		c.Ask(0, "shop", "RESUME TRIGGER hook")
		got := ""
		for _, id := range []string{"a", "b", "c", "d"} {
			for !strings.Contains(got, `{"skus":["`+id+`"]}`) {
				select {
				case body := <-bodies:
					got += body
				case <-time.After(time.Minute):
					t.Fatalf("the cart of %s is not in %s", id, got)
				}
			}
		}
	})
}
