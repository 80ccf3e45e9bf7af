package clustertest

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
)

// TestASendThroughAllNodes: every node gets the same send at once, with a named value that asks a look-up. The catalog's leader is then
// lost, and the send stays complete.
func TestASendThroughAllNodes(t *testing.T) {
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		c := Start(t, Options{Nodes: 3})
		c.Ask(0, "", "CREATE BASE shop WITH (spread = 4)")
		for i := range 12 {
			c.Ask(0, "shop", fmt.Sprintf("UPSERT CONTACT 'c%d' SET n = %d", i, i%3))
		}
		for _, statement := range []string{
			"CREATE LOOKUP level (title TEXT) KEY code", "UPSERT LOOKUP level '1' (title = 'one')", "UPSERT LOOKUP level '2' (title = 'two')",
			"CREATE ATTRIBUTE title AS level[n].title", "CREATE LIVE SEGMENT titled AS title IS NOT NULL",
		} {
			c.Ask(1, "shop", statement)
		}
		const send = "TRACK planned FOR contacts WHERE IN SEGMENT titled ID 'w' (variant = title, tier = ntile(2, n), place = row_number())"
		var runs sync.WaitGroup
		for node := range 3 {
			runs.Go(func() {
				if _, err := c.Try(node, "shop", send); err != nil {
					t.Errorf("node %d: %v", node, err)
				}
			})
		}
		runs.Wait()
		lost := c.Leader("meta")
		c.Kill(lost)
		other := (lost + 1) % 3
		c.Ask(other, "shop", "UPSERT CONTACT 'late' SET n = 1")
		if got := c.Ask(other, "shop", send); !strings.Contains(got, "is complete") {
			t.Errorf("the repeat answers %s", got)
		}
		for _, count := range []string{"count(*)", "count(*) FILTER (WHERE variant = contact.title)", "8 * count(DISTINCT time)", "count(DISTINCT place)", "max(place)"} {
			if got := strings.TrimSpace(c.Ask(other, "shop", "SELECT "+count+" FROM planned")); got != "8" {
				t.Errorf("%s is %s, want 8", count, got)
			}
		}
	})
}
