package readtest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/clustertest"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
)

// A node that has all groups answers from its own replicas, and still sees each write that another node has just acknowledged.
func TestFollowerReads(t *testing.T) {
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Nodes: 3})
		c.Ask(0, "", "CREATE BASE shop WITH (spread = 16)")
		const contacts, noteBytes = 40, 4000
		for i := range contacts {
			c.Ask(i%3, "shop", fmt.Sprintf("UPSERT CONTACT 'c%d' SET note = '%[1]d%s'", i, strings.Repeat("x", noteBytes)))
			if got := c.Ask(1+i%2, "shop", "COUNT"); got != fmt.Sprint(i+1) {
				t.Fatalf("the count is %s after %d writes", got, i+1)
			}
		}
		time.Sleep(2 * time.Second) // until the writes have reached every replica
		export := func(through int) (rows string, traffic int64) {
			before := c.Traffic()
			rows = c.Ask(through, "shop", "SELECT id, note FROM contacts")
			return rows, c.Traffic() - before
		}
		want, ofLeaders := export(0)
		got, ofFollower := export(1)
		if got != want {
			t.Error("the follower has other rows than the leaders")
		}
		if 4*ofFollower > ofLeaders {
			t.Errorf("%d bytes have travelled for the follower's answer, and %d for the leaders'", ofFollower, ofLeaders)
		}
	})
}

// interrupted is a result that lets something happen between the start of an answer and the scan of its first shard.
type interrupted struct {
	result
	meanwhile func()
}

func (r *interrupted) Begin(s *arrow.Schema) error {
	r.meanwhile()
	return r.result.Begin(s)
}

func TestExportOfAFollowerKeepsADroppedColumn(t *testing.T) {
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Nodes: 3})
		c.Ask(0, "", "CREATE BASE shop WITH (spread = 1)")
		for through := range 3 { // at least one of them follows, and reads its own replica
			c.Ask(0, "shop", "UPSERT CONTACT 'a' SET note = 'kept'")
			got := &interrupted{result{streams: true}, func() {
				c.Ask(0, "shop", "DROP ATTRIBUTE note")
				c.Ask(through, "shop", "COUNT") // the replica has applied the drop
			}}
			_, got.err = c.Service(through).Local().Query(t.Context(), shop("SELECT note FROM contacts"), got)
			if got.String() != "kept" {
				t.Errorf("through %s: %s", clustertest.Name(through), got)
			}
		}
	})
}
