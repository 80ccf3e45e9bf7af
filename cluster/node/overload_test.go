//go:build !quick

package node_test

import (
	"testing"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/admission"
	"github.com/musterdb/muster/cluster/api"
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

var queuedReads = []string{
	"COUNT city = 'Oslo'",
	"SELECT count(*), max(city) FROM contacts",
	"SELECT city, count(*) FROM contacts GROUP BY 1",
	"SELECT id FROM contacts ORDER BY city",
	"SELECT city FROM contacts WHERE id = 'a'",
	"SHOW CONTACT 'a'",
	"SHOW SEGMENTS OF CONTACT 'a'",
}

func startShop(t *testing.T) *clustertest.Cluster {
	c := clustertest.Start(t, clustertest.Options{Nodes: 3})
	c.Ask(1, "", "CREATE BASE shop")
	c.Ask(1, "shop", "UPSERT CONTACT 'a' SET city = 'Oslo'")
	return c
}

// A node that is cut off can make no round trip, so a read that tried one would fail with another error.
func TestAReadIsShedBeforeItsRoundTrip(t *testing.T) {
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		c := startShop(t)
		c.Node(1).FillQueues(c.Schema(1, "shop").Base)
		if got := c.Ask(1, "shop", "SELECT id, city FROM contacts"); got == "" {
			t.Error("an export has no rows beside full queues")
		}
		c.Isolate(1)
		for _, statement := range queuedReads {
			if _, err := c.Try(1, "shop", statement); !admission.IsRefusal(err) {
				t.Errorf("%s: %v", statement, err)
			}
		}
		c.Heal(1)
	})
}

func TestReadsOfAContactWaitForNoScan(t *testing.T) {
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		c := startShop(t)
		c.Node(1).FillQueueOfQueries(c.Schema(1, "shop").Base)
		if _, err := c.Try(1, "shop", "COUNT"); !admission.IsRefusal(err) {
			t.Errorf("a count beside a full queue: %v", err)
		}
		for _, statement := range []string{"SELECT city FROM contacts WHERE id = 'a' ORDER BY city", "SELECT max(city) FROM contacts WHERE id = 'a'"} {
			if got := c.Ask(1, "shop", statement); got != "Oslo" {
				t.Errorf("%s: %s", statement, got)
			}
		}
	})
}

// beginSink calls a function when the answer begins.
type beginSink func()

func (s beginSink) Begin(*arrow.Schema) error { s(); return nil }
func (s beginSink) Message(string) error      { s(); return nil }
func (beginSink) Record(arrow.Record) error   { return nil }

func TestASlowReaderHoldsNoPlace(t *testing.T) {
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		c := startShop(t)
		freePlaces := func() int {
			places := c.Node(1).FillQueues(c.Schema(1, "shop").Base)
			for _, p := range places {
				p.Leave()
			}
			return len(places)
		}
		all := freePlaces()
		for _, statement := range append(queuedReads, "SELECT n FROM generate_series(1, 3) AS s(n) ORDER BY n") {
			free := 0
			_, err := c.Service(1).Local().Query(t.Context(), api.Request{Base: "shop", Text: statement}, beginSink(func() { free = freePlaces() }))
			if err != nil || free != all {
				t.Errorf("%s: %d of %d places are free when its answer begins; %v", statement, free, all, err)
			}
		}
	})
}
