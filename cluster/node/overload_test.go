//go:build !quick

package node_test

import (
	"testing"

	"github.com/musterdb/muster/cluster/admission"
	"github.com/musterdb/muster/cluster/clustertest"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
)

func TestReadsWithoutAPlanAreShedToo(t *testing.T) {
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Nodes: 3})
		for _, base := range []string{"shop", "neighbour"} {
			c.Ask(0, "", "CREATE BASE "+base)
			c.Ask(0, base, "UPSERT CONTACT 'a' SET city = 'Oslo'")
			c.Ask(0, base, "UPSERT CONTACT 'b' SET city = 'Rome'")
		}
		n, sch := c.Node(0), c.Schema(0, "shop")
		city, _ := sch.Attr("city")
		readsTexts := func() (read bool) {
			_ = n.EachTexts(t.Context(), sch, node.TextsQuestion{Attr: city.ID}, func(node.Texts) bool {
				read = true
				return false
			})
			return read
		}
		statements := []string{"SHOW CONTACT 'a'", "SHOW SEGMENTS OF CONTACT 'a'", "SHOW STORAGE"}

		places := n.FillQueues(sch.Base)
		for _, statement := range statements {
			if _, err := c.Try(0, "shop", statement); !admission.IsRefusal(err) {
				t.Errorf("%s: %v", statement, err)
			}
			c.Ask(0, "neighbour", statement)
		}
		if readsTexts() {
			t.Error("dictionaries are read for a warning")
		}
		// Writes go on, and an operator can still see what runs.
		c.Ask(0, "shop", "DELETE CONTACT 'b'")
		c.Ask(0, "shop", "SHOW QUERIES")

		for _, p := range places {
			p.Leave()
		}
		for _, statement := range statements {
			c.Ask(0, "shop", statement)
		}
		c.Await("dictionaries are read again", func(node.Status) bool { return readsTexts() })
		if free := len(n.FillQueues(sch.Base)); free < len(places) {
			t.Errorf("%d of %d places were given back", free, len(places))
		}
	})
}
