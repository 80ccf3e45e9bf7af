package clustertest

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/testseed"
)

// batch writes 50 contacts, which reach all groups, with a column that the base may not have yet.
func (c *Cluster) batch(i int, column string) error {
	rows := "id," + column + "\n"
	for k := range 50 {
		rows += fmt.Sprintf("c%d,1\n", k)
	}
	_, err := c.Service(i).Local().Ingest(c.t.Context(), intake.Request{Base: "shop", Target: "contacts", Body: strings.NewReader(rows), Options: tabular.Options{Format: tabular.CSV}})
	return err
}

// wantWrites changes the schema and writes to all groups through some nodes. It must take no more virtual time than is promised.
func (c *Cluster) wantWrites(since time.Time, column string, through ...int) {
	c.t.Helper()
	for _, i := range through {
		if err := c.batch(i, column+Name(i)); err != nil {
			c.t.Fatalf("a batch through %s: %v", Name(i), err)
		}
		c.want(i, "COUNT "+column+Name(i)+" = 1", "50")
	}
	took := time.Since(since)
	if c.t.Logf("%s: writes went on after %s", column, took); took > 10*time.Second {
		c.t.Errorf("%s: that is too late", column)
	}
}

func (c *Cluster) awaitReady(i int, want bool) {
	c.t.Helper()
	c.Await(fmt.Sprintf("%s is ready: %t", Name(i), want), func(node.Status) bool { return (c.Node(i).Ready() == nil) == want })
}

func (c *Cluster) awaitHealth() {
	c.t.Helper()
	c.Await("the cluster is well", func(st node.Status) bool { return st.Settled && len(st.Alarms) == 0 && st.Nodes[0].Leads > 0 })
}

func leadsAny(st node.Status, i int) bool {
	return slices.ContainsFunc(st.Groups, func(g node.GroupStatus) bool { return g.Leader == Name(i) || g.Leader == "" })
}

func mayStop(st node.Status, i int) node.StopAnswer {
	answer, _ := node.MayStop(st, Name(i))
	return answer
}

// TestCutLink: with the link between the catalog's leader and another node cut, all three nodes answer, and the third leads.
func TestCutLink(t *testing.T) {
	t.Parallel()
	for name, cuts := range map[string][][2]int{"both ways": {{0, 1}, {1, 0}}, "from the catalog": {{0, 1}}, "to the catalog": {{1, 0}}} {
		if testing.Short() && len(cuts) == 1 {
			continue
		}
		t.Run(name, func(t *testing.T) {
			fixture.InVirtualTime(t, func(t *testing.T) {
				c := startShop(t, Options{Nodes: 3})
				began := time.Now()
				for _, cut := range cuts {
					c.Cut(cut[0], cut[1])
				}
				c.wantWrites(began, "cut", 2, 1, 0)
				alarm := fmt.Sprintf("the link from %s to %s is cut, though both run; its calls go through n3", Name(cuts[0][0]), Name(cuts[0][1]))
				c.Await("n3 leads, names the link and is needed", func(node.Status) bool {
					st := c.Node(2).Status()
					return !leadsAny(st, 0) && !leadsAny(st, 1) && slices.Contains(st.Alarms, alarm) && st.AlarmKinds[node.AlarmLink] == len(cuts) &&
						strings.Contains(mayStop(st, 2).Reason, "is cut") && mayStop(st, 0).MayStop
				})
				for i := range 3 {
					c.awaitReady(i, true)
				}
				c.Mend(0, 1)
				c.Mend(1, 0)
				c.awaitHealth()
			})
		})
	}
}

// TestNodeThatCannotDialIsNotReady: the others still bring it their entries and heartbeats, but it reaches no leader.
func TestNodeThatCannotDialIsNotReady(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		c := startShop(t, Options{Nodes: 3, Configure: func(_ int, cfg *node.Config) { cfg.Cluster.LeaderWait = fixture.Patience }})
		began := time.Now()
		c.Cut(1, 0)
		c.Cut(1, 2)
		if c.wantWrites(began, "mute", 0, 2); time.Since(began) > fixture.Patience {
			t.Error("a write has waited on the node that had lost its groups")
		}
		c.Await("n2 says what it lacks", func(node.Status) bool { return strings.Contains(fmt.Sprint(c.Node(1).Ready()), "reaches no leader") })
		c.awaitReady(0, true)
		c.Mend(1, 0)
		c.awaitReady(1, true)
	})
}

// TestSettledNeedsEveryVoter: while one node is down, the cluster is not settled and no other may stop.
func TestSettledNeedsEveryVoter(t *testing.T) {
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		c := startShop(t, Options{Nodes: 3})
		c.Await("any node may stop", func(st node.Status) bool { return st.Settled && mayStop(st, 0).MayStop && mayStop(st, 1).MayStop })
		c.Stop(2)
		c.Await("only the stopped node may stop", func(st node.Status) bool {
			if st.Settled {
				t.Fatalf("settled: %+v", st)
			}
			return st.Placed && strings.Contains(mayStop(st, 1).Reason, "n3 is down") && mayStop(st, 2).MayStop && st.AlarmKinds[node.AlarmNodeDown] == 1
		})
	})
}

func (c *Cluster) awaitRefusal(i int, reason diag.Reason) {
	c.t.Helper()
	c.Await("writes are refused with "+string(reason), func(node.Status) bool {
		refusal, ok := errors.AsType[*diag.Error](c.batch(i, "refused"))
		return ok && refusal.Reason == reason && strings.Contains(refusal.Msg, "the node n")
	})
}

// TestFullDisk: one full disk stops no write, two do, and each node comes back by itself.
func TestFullDisk(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		var used [3]atomic.Uint64 // MiB of 4,096
		c := startShop(t, Options{Nodes: 3, OnDisk: true, Configure: func(i int, cfg *node.Config) {
			cfg.Disk = replica.DiskConfig{Ballast: -1, Free: func(string) (uint64, error) { return (4096 - used[i].Load()) << 20, nil }}
		}})
		used[0].Store(3000)
		c.Await("a warning", func(st node.Status) bool {
			return strings.Contains(fmt.Sprint(st.Warnings), "disk of n1") && st.Settled
		})

		used[0].Store(3700)
		c.wantWrites(time.Now(), "full", 1, 2, 0)
		st := c.Await("n1 has withdrawn", func(st node.Status) bool {
			return !leadsAny(st, 0) && c.Node(0).Room().Withdrawn == 16 && st.AlarmKinds[node.AlarmDisk] == 1
		})
		if st.Settled || mayStop(st, 1).MayStop {
			t.Errorf("settled, or n2 may stop: %+v", st)
		}
		c.wantWrites(time.Now(), "behind", 0)
		c.Await("n1 is behind", func(st node.Status) bool { return st.Groups[0].Replicas[0].Lag > 0 })

		used[1].Store(3700)
		c.awaitRefusal(2, diag.DiskFull)
		c.want(0, "DELETE CONTACT 'c0'", "1 contact deleted")
		used[1].Store(0)
		c.Await("writes are taken", func(node.Status) bool { return c.batch(2, "again") == nil })

		used[0].Store(4090)
		c.Await("n1 leaves the catalog too", func(node.Status) bool {
			return strings.Contains(fmt.Sprint(c.Node(0).Ready()), "disk of the node n1 is full")
		})
		c.wantWrites(time.Now(), "exhausted", 1, 2)

		used[0].Store(0)
		c.awaitHealth()
		c.Kill(1)
		c.want(0, "COUNT exhaustedn2 = 1", "50")
	})
}

// TestFullNodeIsNeededForTheMajority: it comes back when another node dies, so that reads and deletes go on.
func TestFullNodeIsNeededForTheMajority(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		var resident [3]atomic.Int64
		c := startShop(t, Options{Nodes: 3, Configure: func(i int, cfg *node.Config) { cfg.Memory, cfg.Resident = 1000<<20, resident[i].Load }})
		resident[2].Store(850 << 20)
		c.Await("n3 has withdrawn", func(st node.Status) bool { return !leadsAny(st, 2) && c.Node(2).Room().Withdrawn == 16 })
		c.wantWrites(time.Now(), "full", 0, 1, 2)
		c.Kill(1)
		c.awaitRefusal(0, diag.MemoryFull)
		c.want(2, "DELETE CONTACT 'c0'", "1 contact deleted")
		c.want(2, "COUNT", "49")
	})
}

// TestDeletesReachANodeThatIsFullOfData: else it would never have room again.
func TestDeletesReachANodeThatIsFullOfData(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	for name, mebibytes := range map[string]int64{"full": 850, "exhausted": 960} {
		t.Run(name, func(t *testing.T) {
			fixture.InVirtualTime(t, func(t *testing.T) {
				var resident [3]atomic.Int64
				c := startShop(t, Options{Nodes: 3, OnDisk: true, Configure: func(i int, cfg *node.Config) { cfg.Memory, cfg.Resident = 1000<<20, resident[i].Load }})
				c.wantWrites(time.Now(), "some", 0)
				shop, _ := c.Node(0).Catalog().Base("shop")
				c.Await("n3 has it all", func(node.Status) bool { return c.Node(2).Totals(shop).Contacts == 50 })
				resident[2].Store(mebibytes << 20)
				c.Await("n3 has withdrawn", func(st node.Status) bool { return !leadsAny(st, 2) && c.Node(2).Room().Withdrawn >= 16 })
				c.Ask(0, "", "DROP BASE shop")
				c.Await("n3 has dropped the base", func(node.Status) bool { return c.Node(2).Totals(shop).Contacts == 0 })
			})
		})
	}
}
