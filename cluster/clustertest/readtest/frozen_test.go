package readtest

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/clustertest"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/testseed"
)

// freeze has all vanish that a node sends or is sent. Its connections stay open.
func freeze(c *clustertest.Cluster, frozen int) {
	for _, other := range c.Running() {
		if other != frozen {
			c.Cut(frozen, other)
			c.Cut(other, frozen)
		}
	}
}

// The writers never pause, so the node freezes with some of their writes committed and not yet answered.
func TestFrozenNodeHoldsRequestsOnlyUntilTheElection(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	const silence, elections = 15 * time.Second, 6 * time.Second
	for _, frozen := range []int{0, 1} { // the first node reads from the leaders, the others from their own replicas
		t.Run(clustertest.Name(frozen), func(t *testing.T) {
			t.Parallel()
			fixture.InVirtualTime(t, func(t *testing.T) {
				c := clustertest.Start(t, clustertest.Options{Nodes: 3, Configure: func(_ int, cfg *node.Config) { cfg.Cluster.Silence = silence }})
				c.Ask(0, "", "CREATE BASE shop WITH (spread = 16)")
				c.Ask(0, "shop", "CREATE EVENT visit (n INT)")
				c.Ask(0, "shop", "INSERT INTO contacts (id) SELECT concat('c', i) FROM generate_series(0, 63) g (i)")
				var written atomic.Int64
				var isFrozen atomic.Bool
				var clients sync.WaitGroup
				repeat := func(through int, text string, events int64) {
					for last := false; !last; {
						last = isFrozen.Load()
						began := time.Now()
						if _, err := c.Try(through, "shop", text); err != nil || time.Since(began) > elections {
							t.Errorf("%s through %s: %v after %s", text, clustertest.Name(through), err, time.Since(began))
							return
						}
						written.Add(events)
					}
				}
				for _, through := range []int{1 - frozen, 2} {
					for i := range 8 {
						clients.Go(func() { repeat(through, fmt.Sprintf("TRACK visit FOR 'c%d'", i), 1) })
						clients.Go(func() { repeat(through, fmt.Sprintf("SHOW SEGMENTS OF CONTACT 'c%d'", i), 0) })
					}
					clients.Go(func() {
						repeat(through, "INSERT INTO visit (contact, n) SELECT concat('c', i), 1 FROM generate_series(0, 63) g (i)", 64)
					})
					clients.Go(func() { repeat(through, "COUNT", 0) })
					clients.Go(func() { repeat(through, "SELECT n, count(*) FROM visit GROUP BY n", 0) })
				}
				time.Sleep(60 * time.Millisecond)
				freeze(c, frozen)
				isFrozen.Store(true)
				clients.Wait()
				if got := c.Ask(2, "shop", "SELECT count(*) FROM visit"); got != fmt.Sprint(written.Load()) {
					t.Errorf("%s events are stored, and %d were acknowledged", got, written.Load())
				}
				c.Kill(frozen)
			})
		})
	}
}

// A read index is given up when the replica stops following the leader that was asked, and not when that call times out.
func TestReadIndexEndsWithItsLeader(t *testing.T) {
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Nodes: 3})
		leader := c.Leader("meta")
		asked := (leader + 1) % 3
		freeze(c, leader)
		time.Sleep(600 * time.Millisecond) // no election has begun yet
		var ended [2]time.Time
		var readers sync.WaitGroup
		readers.Go(func() {
			if err := c.Node(asked).SyncCatalog(t.Context()); err != nil {
				t.Error(err)
			}
			ended[0] = time.Now()
		})
		// This reader never waits for long, so it gets through as soon as there is a leader.
		for ended[1].IsZero() {
			attempt, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
			if c.Node(asked).SyncCatalog(attempt) == nil {
				ended[1] = time.Now()
			}
			cancel()
		}
		readers.Wait()
		if late := ended[0].Sub(ended[1]); late > 200*time.Millisecond {
			t.Errorf("the read went on %s after the election", late)
		}
		c.Kill(leader)
	})
}
