package clustertest

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/testseed"
)

// TestFault23WrongClock: the clock of one machine drifts, leaps ahead and steps back. Every node still counts each event
// at once in a short window, none expires early, a write that follows a read is not dated before what was read,
// and there is an alarm.
func TestFault23WrongClock(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		const contacts = 12 // some are in groups that the wrong node leads
		var offset atomic.Int64
		c := startShop(t, Options{Nodes: 3, Configure: func(i int, cfg *node.Config) {
			if i == 1 {
				cfg.Clock = func() int64 { return time.Now().UnixMilli() + offset.Load() }
			}
		}})
		c.Ask(0, "shop", "CREATE EVENT brief (n INT) KEEP 1d")
		c.Ask(0, "shop", fmt.Sprintf("TRACK brief FOR 'old' AT '%s' (n = 0)", time.Now().Add(-23*time.Hour-30*time.Minute).UTC().Format(time.RFC3339)))
		events := 0
		for _, wrong := range []time.Duration{1800 * time.Millisecond, time.Hour, -time.Hour, -1800 * time.Millisecond, 0} {
			offset.Store(wrong.Milliseconds())
			c.Await(fmt.Sprint("an alarm of a clock that is off by ", wrong), func(st node.Status) bool {
				seen := time.Duration(st.Nodes[1].Skew) * time.Millisecond
				return (seen-wrong).Abs() < time.Second && strings.Contains(fmt.Sprint(st.Alarms), "clock of n2") == (wrong != 0)
			})
			c.Await("n2 follows the others", func(node.Status) bool { return time.Since(time.UnixMilli(c.Node(1).Wall())).Abs() < 3*time.Second })
			for contact := range contacts {
				events++
				c.Ask(contact%3, "shop", fmt.Sprintf("TRACK seen FOR 'c%d' (n = %d)", contact, events))
				for i := range 3 {
					c.want(i, fmt.Sprintf("COUNT DID seen[n = %d] WITHIN 20m", events), "1")
				}
			}
			for i := range 3 {
				c.want(i, "COUNT DID brief", "1")
			}
		}
		c.want(0, "SELECT n FROM seen ORDER BY contact, time, n", c.Ask(0, "shop", "SELECT n FROM seen ORDER BY contact, n"))
	})
}
