package clustertest

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/testseed"
)

// startOnDisk returns three nodes with the base shop. What *edit is at a start may change the node's configuration.
func startOnDisk(t *testing.T, edit *func(i int, cfg *node.Config)) *Cluster {
	return startShop(t, Options{Nodes: 3, OnDisk: true, Configure: func(i int, cfg *node.Config) {
		if cfg.Limits.HashInterval = time.Second; *edit != nil {
			(*edit)(i, cfg)
		}
	}})
}

func onlyWithChaos(t *testing.T) {
	if os.Getenv("MUSTER_CHAOS") == "" {
		t.Skip("`make faults TEST=disks` runs it")
	}
}

func (c *Cluster) wantError(err error, part string) {
	c.t.Helper()
	if err == nil || !strings.Contains(err.Error(), part) {
		c.t.Fatalf("the error is %v, want one with %q", err, part)
	}
}

func hasAlarm(part string) func(node.Status) bool {
	return func(st node.Status) bool {
		return slices.ContainsFunc(st.Alarms, func(alarm string) bool { return strings.Contains(alarm, part) })
	}
}

func (c *Cluster) copyFolder(from, to string) {
	c.t.Helper()
	if err := os.RemoveAll(to); err != nil {
		c.t.Fatal(err)
	}
	if err := os.CopyFS(to, os.DirFS(from)); err != nil {
		c.t.Fatal(err)
	}
}

func (c *Cluster) wipe(i int) { c.copyFolder(c.t.TempDir(), c.Dir(i)) }

// TestEmptyVolume: a member that comes back empty is no second database, and can take its own place.
func TestEmptyVolume(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		var edit func(int, *node.Config)
		c := startOnDisk(t, &edit)
		c.track(0, 20)
		c.Stop(0)
		c.wipe(0)
		// A node that is called while it starts waits, and Restart with it. This one is called only once it serves.
		edit = func(i int, cfg *node.Config) { cfg.Cluster.Join = nil; c.Isolate(i) }
		c.Restart(0)
		c.Heal(0)
		c.Await("n1 does not serve", func(node.Status) bool { return c.Node(0).Ready() != nil })
		_, err := c.Try(0, "", "CREATE BASE IF NOT EXISTS shop")
		c.wantError(err, "--replace")
		_, err = c.Service(0).Local().Operate(t.Context(), node.Operation{Op: "init"})
		c.wantError(err, "two clusters")

		c.Kill(0)
		c.Restart(0)
		c.wantError(c.Node(0).Ready(), "in no cluster") // though nobody calls now

		c.Kill(0)
		c.wipe(0)
		edit = nil
		c.wantError(c.TryRestart(0), "known as n1")
		c.wipe(0)
		giveUp := make(chan struct{})
		close(giveUp)
		edit = func(_ int, cfg *node.Config) {
			cfg.Cluster.Replace, cfg.Cluster.ClusterID, cfg.Cluster.GiveUp = true, "another", giveUp
		}
		c.wantError(c.TryRestart(0), `the caller to "another"`)
		c.wipe(0)
		edit = func(_ int, cfg *node.Config) {
			cfg.Cluster.Join, cfg.Cluster.Replace, cfg.Cluster.Listen = nil, true, fixture.Patience
		}
		c.Restart(0)
		c.Await("n1 is replaced", func(st node.Status) bool { return st.Settled && len(st.Nodes) == 3 && st.Nodes[2].Replicas == 16 })
		c.want(0, "COUNT", "20")
	})
}

// TestRecoveredNodeIgnoresItsOldCluster: the operator has given that one up, so a node of it that comes back stops nothing.
func TestRecoveredNodeIgnoresItsOldCluster(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		c := startShop(t, Options{Nodes: 2, OnDisk: true, Configure: func(i int, cfg *node.Config) {
			if i == 0 {
				cfg.Cluster.Join = nil
			}
		}})
		c.Kill(0)
		if _, err := (node.Recovery{Dir: c.Dir(0), Confirmed: true}).Run(t.Context()); err != nil {
			t.Fatal(err)
		}
		c.Restart(0)
		c.Await("n2 has called", func(node.Status) bool { return hasAlarm("looks for one of its members")(c.Node(0).Status()) })
		c.want(0, "COUNT", "0")
	})
}

// TestClonedDisk: a copy of a member's folder does not run beside that member.
func TestClonedDisk(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		var edit func(int, *node.Config)
		c := startOnDisk(t, &edit)
		c.Stop(2)
		c.copyFolder(c.Dir(2), c.Dir(3))
		c.Restart(2)
		c.Settle()
		c.mu.Lock()
		c.members = append(c.members, &member{})
		c.mu.Unlock()
		c.wantError(c.TryRestart(3), "that of the node n3, but --name is n4")
		edit = func(_ int, cfg *node.Config) { cfg.Cluster.Name = "" }
		c.wantError(c.TryRestart(3), "runs already at n3")
		c.Await("the original has noticed", hasAlarm("on n3: a second process, at n4"))

		edit = func(_ int, cfg *node.Config) { // the copy cannot ask the original
			dial := cfg.Cluster.Dial
			cfg.Cluster.Name, cfg.Cluster.Dial = "", func(ctx context.Context, address string) (net.Conn, error) {
				return dial(ctx, strings.Replace(address, "n3", "nowhere", 1))
			}
		}
		c.Restart(3)
		c.Await("the copy is refused", func(node.Status) bool { return strings.Contains(fmt.Sprint(c.Node(3).Ready()), "is a copy") })
		_, err := c.Try(3, "shop", "COUNT")
		c.wantError(err, "is a copy")
		c.Kill(3)
		c.Await("n3 is where it was", func(st node.Status) bool { return st.Settled && st.Nodes[2].Address == "n3" })
	})
}

// logWatch notices a text in the lines of a log.
type logWatch struct {
	text string
	seen atomic.Bool
}

func (w *logWatch) Write(line []byte) (int, error) {
	if strings.Contains(string(line), w.text) {
		w.seen.Store(true)
	}
	return len(line), nil
}

// TestAllNodesMove: with new addresses for all, one address in Join brings the cluster together. The nodes get zones meanwhile.
func TestAllNodesMove(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		var edit func(int, *node.Config)
		c := startOnDisk(t, &edit)
		c.track(0, 20)
		c.KillAll()
		missed := &logWatch{text: "address=n2"}
		edit = func(i int, cfg *node.Config) {
			cfg.Logger = slog.New(slog.NewTextHandler(missed, &slog.HandlerOptions{Level: slog.LevelWarn}))
			dial := cfg.Cluster.Dial
			cfg.Cluster.Address, cfg.Cluster.Join, cfg.Cluster.Zone = "new-"+Name(i), []string{"new-n1"}, []string{"a", "b", "b"}[i]
			cfg.Cluster.Dial = func(ctx context.Context, address string) (net.Conn, error) {
				if name, moved := strings.CutPrefix(address, "new-"); moved {
					return dial(ctx, name)
				}
				return nil, syscall.EHOSTUNREACH
			}
		}
		c.Restart(0)
		c.Await("the log has the address of a node that has never answered", func(node.Status) bool { return missed.seen.Load() })
		c.Restart(1)
		c.Restart(2)
		c.Settle()
		c.Await("the addresses and zones are known", func(st node.Status) bool {
			return st.Nodes[2].Address == "new-n3" && st.Nodes[2].Zone == "b" && hasAlarm("most of their voters in the zone b")(st)
		})
		c.want(2, "COUNT", "20")
		c.Kill(2)
		c.Await("the status says why n3 is down", func(st node.Status) bool { return strings.Contains(st.Nodes[2].Error, "new-n3") })
	})
}

// rollBack leaves a stopped cluster in which only n1 has the contacts c0 to c39: n2 was away, and n3 is an older copy.
func (c *Cluster) rollBack() {
	old := c.t.TempDir()
	c.Stop(2)
	c.copyFolder(c.Dir(2), old)
	c.Restart(2)
	c.Settle()
	c.Stop(1)
	c.track(0, 40)
	c.KillAll()
	c.copyFolder(old, c.Dir(2))
}

// TestRolledBackDiskLosesNothing: the node learns of its rollback from another, and elects no leader that lacks what it had confirmed.
func TestRolledBackDiskLosesNothing(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes several seconds")
	}
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		var edit func(int, *node.Config)
		c := startOnDisk(t, &edit)
		c.rollBack()
		c.Restart(1)
		c.Restart(2)
		c.Await("the rollback is named", hasAlarm("on n3: the data folder was rolled back"))
		c.Kill(2)
		c.Restart(2)
		for began := time.Now(); time.Since(began) < 3*time.Second; { // an election would be over
			if st := c.Await("", hasAlarm("does not vote")); slices.ContainsFunc(st.Groups, func(g node.GroupStatus) bool { return g.Leader != "" }) {
				t.Fatalf("a group has a leader: %+v", st)
			}
			time.Sleep(100 * time.Millisecond)
		}
		c.Restart(0)
		st := c.Await("n3 votes again", func(st node.Status) bool { return st.Settled && !hasAlarm("does not vote")(st) })
		if c.want(2, "COUNT", "40"); !hasAlarm("rolled back")(st) {
			t.Errorf("the alarm has not stayed: %q", st.Alarms)
		}
		c.Operate(node.Operation{Op: "clear"})
		c.Await("the alarm is cleared", func(st node.Status) bool { return !hasAlarm("rolled back")(st) })
	})
}

// TestOutvotedReplicaIsKept: where a rollback has cost writes, the replicas that had them stay, and can be read.
func TestOutvotedReplicaIsKept(t *testing.T) {
	onlyWithChaos(t)
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		var edit func(int, *node.Config)
		c := startOnDisk(t, &edit)
		c.rollBack()
		c.Restart(1)
		c.Restart(2)
		c.Await("the rollback is named", hasAlarm("rolled back"))
		_, err := c.Node(2).Operate(t.Context(), node.Operation{Op: "clear", Node: "n3"})
		c.wantError(err, "--force")
		if _, err := c.Node(2).Operate(t.Context(), node.Operation{Op: "clear", Node: "n3", Force: true}); err != nil {
			t.Fatal(err)
		}
		c.Settle()
		for k := range 80 {
			c.Ask(1, "shop", fmt.Sprintf("UPSERT CONTACT 'later%d'", k))
		}
		c.Restart(0)
		aside := filepath.Join(c.Dir(0), "aside")
		c.Await("n1 has kept what differed", func(st node.Status) bool {
			kept, _ := os.ReadDir(aside)
			return st.Settled && len(kept) > 0 && hasAlarm("on n1: replicas differed")(st)
		})
		c.Stop(0)
		rescue := t.TempDir()
		c.copyFolder(c.Dir(0), rescue)
		c.Restart(0)
		c.Await("the alarm has stayed", hasAlarm("on n1: replicas differed"))
		if lost := c.readAside(rescue, "COUNT DID seen"); lost == "0" {
			t.Error("the replicas aside have none of the lost writes")
		}

		c.Ask(1, "shop", "CREATE ATTRIBUTE note TEXT")
		var named bool
		for k := 0; k < 40 && !named; k++ {
			c.Ask(1, "shop", fmt.Sprintf("UPSERT CONTACT 'c%d' SET note = 'again'", k))
			_, err := c.Try(1, "shop", fmt.Sprintf("DELETE CONTACT 'c%d' NOW", k))
			named = strings.Contains(fmt.Sprint(err), "n1, which keeps a replica")
		}
		if !named {
			t.Error("no erasure has named the replicas aside")
		}
		_, err = c.Node(1).Operate(t.Context(), node.Operation{Op: "clear"})
		c.wantError(err, aside)
	})
}

// readAside asks the copy of a node's folder, with the replicas that it has kept aside in place of the others.
func (c *Cluster) readAside(dir, statement string) string {
	c.t.Helper()
	kept, _ := os.ReadDir(filepath.Join(dir, "aside"))
	for _, group := range kept {
		c.copyFolder(filepath.Join(dir, "aside", group.Name()), filepath.Join(dir, group.Name()))
	}
	if _, err := (node.Recovery{Dir: dir, Confirmed: true}).Run(c.t.Context()); err != nil {
		c.t.Fatal(err)
	}
	cfg := node.Config{Dir: dir}
	cfg.Limits.SegmentSize = 256 << 10
	n, err := node.Open(cfg)
	if err != nil {
		c.t.Fatal(err)
	}
	defer n.Close(c.t.Context())
	var answer lines
	if _, err := api.New(n, api.Config{}).Local().Query(c.t.Context(), api.Request{Base: "shop", Text: statement}, &answer); err != nil {
		c.t.Fatal(err)
	}
	c.t.Logf("%d groups aside: %v", len(kept), answer)
	return answer[0]
}

// TestLeaderNamesAForgetfulFollower: a disk that loses synced entries is noticed also where the folder's stamps are right.
func TestLeaderNamesAForgetfulFollower(t *testing.T) {
	onlyWithChaos(t)
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		var edit func(int, *node.Config)
		c := startOnDisk(t, &edit)
		old := t.TempDir()
		c.Stop(2)
		c.copyFolder(c.Dir(2), old)
		c.Restart(2)
		c.Settle()
		c.track(0, 40)
		c.Settle()
		c.Kill(2)
		if err := os.Rename(filepath.Join(c.Dir(2), "member.json"), filepath.Join(old, "member.json")); err != nil {
			t.Fatal(err)
		}
		c.copyFolder(old, c.Dir(2))
		c.Restart(2)
		c.Await("a leader has noticed", hasAlarm("n3 had confirmed the log"))
	})
}
