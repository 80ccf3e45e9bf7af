//go:build !quick

package node_test

import (
	"crypto/rand"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/clustertest"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// ringOfContacts makes a base with one contact in each group, whose n is the group's number.
func ringOfContacts(c *clustertest.Cluster) (ring []string) {
	c.Ask(0, "", "CREATE BASE shop")
	for i := 0; len(ring) < schema.Groups; i++ {
		if id := fmt.Sprint("c", i); change.GroupOf([]byte(id), schema.Groups) == len(ring) {
			c.Ask(0, "shop", fmt.Sprintf("UPSERT CONTACT '%s' SET n = %d", id, len(ring)))
			ring = append(ring, id)
		}
	}
	return ring
}

// TestFault29CutIsCausal: a client counts round a ring of contacts, each write after the answer to the one before, so a cut must have
// 16 numbers in a row. Another changes the schema. Pins that each node takes by itself must fail the same check.
func TestFault29CutIsCausal(t *testing.T) {
	cuts := 40
	if os.Getenv("MUSTER_CHAOS") != "" {
		cuts = 5000
	}
	c := clustertest.Start(t, clustertest.Options{Nodes: 3})
	ring := ringOfContacts(c)
	sch, _ := c.Node(0).Schema("shop")
	var answered atomic.Int64
	var stop atomic.Bool
	var writers sync.WaitGroup
	defer writers.Wait()
	defer stop.Store(true)
	for _, statement := range []func(k int) string{
		func(k int) string {
			answered.Store(int64(k - 1))
			return fmt.Sprintf("UPSERT CONTACT '%s' SET n = %d", ring[k%len(ring)], k)
		},
		func(k int) string {
			time.Sleep(20 * time.Millisecond)
			return []string{"CREATE ATTRIBUTE extra INT", "DROP ATTRIBUTE extra"}[k%2]
		},
	} {
		writers.Go(func() {
			for k := len(ring); !stop.Load(); k++ {
				if _, err := c.Try(k%3, "shop", statement(k)); err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	flaw := func(i int, delay time.Duration, vector bool) string {
		before := answered.Load()
		got, err := c.Node(i%3).ReadCut(t.Context(), sch, ring, delay, vector)
		if err != nil { // an election on a busy machine
			c.Settle()
			if got, err = c.Node(i%3).ReadCut(t.Context(), sch, ring, delay, vector); err != nil {
				t.Fatal(err)
			}
		}
		values := slices.Sorted(maps.Values(got.Values))
		if newest := values[len(ring)-1]; newest-values[0] != int64(len(ring)-1) || newest < before {
			return fmt.Sprintf("it has %v, and %d was answered before", values, before)
		}
		if !vector && got.ShardVersion > got.CatalogVersion {
			return fmt.Sprintf("a group has version %d of the schema, the catalog %d", got.ShardVersion, got.CatalogVersion)
		}
		return ""
	}
	for i := range cuts {
		if found := flaw(i, time.Duration(i%8)*time.Millisecond, false); found != "" {
			t.Fatalf("cut %d: %s", i, found)
		}
	}
	for i := range 200 {
		if found := flaw(i, time.Duration(i)*time.Millisecond, true); found != "" {
			t.Logf("%d cuts beside %d writes; vector %d: %s", cuts, answered.Load(), i, found)
			return
		}
	}
	t.Error("the check found nothing wrong with cuts that hold nobody")
}

// TestFault29CutIsGivenUp: a leader does not vouch for a cut when writes may have passed it.
func TestFault29CutIsGivenUp(t *testing.T) {
	fixture.InVirtualTime(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Nodes: 3})
		ring := ringOfContacts(c)
		givenUp := func(why string, limit time.Duration, meanwhile func(leader int, release func())) {
			leader := c.Leader("d00")
			if c.Node(leader).PinAfter(t.Context(), limit, func(release func()) { meanwhile(leader, release) }) == nil {
				t.Errorf("the cut counts although %s", why)
			}
		}
		givenUp("its hold ran out", 50*time.Millisecond, func(leader int, _ func()) {
			c.Ask(leader, "shop", fmt.Sprintf("UPSERT CONTACT '%s' SET n = 1", ring[0]))
		})
		givenUp("another node has led meanwhile", time.Hour, func(leader int, release func()) {
			release()
			for _, to := range []int{(leader + 1) % 3, leader} {
				c.Operate(node.Operation{Op: "transfer", Group: "d00", Node: clustertest.Name(to)})
				c.Settle()
			}
		})
		givenUp("its leader is cut off", time.Hour, func(leader int, _ func()) { c.Isolate(leader) })
	})
}

// TestCutAndFailures: the copy of a cut fails with a node that is sending its share, and outlives a change of leader and a drop.
func TestCutAndFailures(t *testing.T) {
	fixture.InVirtualTime(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Nodes: 3})
		ringOfContacts(c)
		for i := range 200 { // more than a stream buffers
			c.Ask(0, "shop", fmt.Sprintf("UPSERT CONTACT 'large%d' SET note = '%s'", i, strings.Repeat(rand.Text(), 2000)))
		}
		images, err := c.Node(0).CopyCut(t.Context(), func(group string) {
			if c.Node(2) != nil && c.Leader(group) == 2 {
				c.Stop(2)
			}
		})
		if !strings.Contains(fmt.Sprint(err), "node n3") {
			t.Errorf("without a node: %d images, %v", images, err)
		}
		c.Settle()
		disturb := sync.OnceFunc(func() {
			c.Operate(node.Operation{Op: "transfer", Group: "d15", Node: clustertest.Name(1 - c.Leader("d15"))})
			c.Ask(0, "", "DROP BASE shop")
			c.Settle()
		})
		if images, err = c.Node(0).CopyCut(t.Context(), func(string) { disturb() }); err != nil || images != schema.Groups+1 {
			t.Errorf("%d images, %v", images, err)
		}
	})
}
