package clustertest

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/testseed"
)

func (c *Cluster) want(i int, statement, want string) {
	c.t.Helper()
	if got := c.Ask(i, "shop", statement); got != want {
		c.t.Fatalf("%s through %s: %q, want %q", statement, Name(i), got, want)
	}
}

// writers track events through some nodes, without batch keys and without sending anything again. stop returns how many.
func (c *Cluster) writers(through ...int) (stop func() int64) {
	return c.repeatWrites(through, func(i, k int) (int64, error) {
		answer, err := c.Try(i, "shop", fmt.Sprintf("TRACK seen FOR 'c%d' (n = 1)", k%50))
		if err == nil && !strings.HasSuffix(answer, "1 event stored") {
			err = errors.New(answer)
		}
		return 1, err
	})
}

// batchWriters are writers of batches for all groups.
func (c *Cluster) batchWriters(through ...int) (stop func() int64) {
	const events = 50
	rows := "contact,time,n\n"
	for k := range events {
		rows += fmt.Sprintf("c%d,2026-01-01,1\n", k)
	}
	return c.repeatWrites(through, func(i, _ int) (int64, error) {
		res, err := c.Service(i).Local().Ingest(c.t.Context(), intake.Request{
			Base: "shop", Target: "seen", Event: true, Body: strings.NewReader(rows), Options: tabular.Options{Format: tabular.CSV},
		})
		if err == nil && res.Events != events {
			err = fmt.Errorf("%+v", res)
		}
		return events, err
	})
}

func (c *Cluster) repeatWrites(through []int, write func(i, k int) (events int64, err error)) (stop func() int64) {
	var wg sync.WaitGroup
	var done atomic.Bool
	var added atomic.Int64
	for w := range 4 * len(through) {
		wg.Go(func() {
			for k := w; !done.Load(); k++ {
				events, err := write(through[w%len(through)], k)
				if err != nil {
					c.t.Errorf("a write answered: %v", err)
					return
				}
				added.Add(events)
				time.Sleep(time.Millisecond)
			}
		})
	}
	stop = func() int64 {
		done.Store(true)
		wg.Wait()
		return added.Load()
	}
	c.t.Cleanup(func() { stop() })
	return stop
}

func startShop(t *testing.T, opt Options) *Cluster {
	c := Start(t, opt)
	c.Ask(opt.Nodes-1, "", "CREATE BASE shop")
	c.Ask(0, "shop", "CREATE EVENT seen (n INT)")
	return c
}

// TestWritesCountOnce: a forwarded write takes effect once and gets its own answer, while leaders fail under it.
func TestWritesCountOnce(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		c := startShop(t, Options{Nodes: 3, OnDisk: true})
		stop, stopBatches := c.writers(2), c.batchWriters(2)
		for victim := range 2 {
			time.Sleep(200 * time.Millisecond)
			c.Kill(victim)
			c.Settle()
			c.Restart(victim)
			c.Settle()
		}
		total := fmt.Sprint(stop() + stopBatches())
		c.KillAll()
		for i := range 3 {
			c.Restart(i)
		}
		c.Settle()
		for i := range 3 {
			c.want(i, "SELECT sum(n) FROM seen", total)
		}
	})
}

// track stores an event for each of so many contacts.
func (c *Cluster) track(through, contacts int) {
	c.t.Helper()
	for k := range contacts {
		c.Ask(through, "shop", fmt.Sprintf("TRACK seen FOR 'c%d' (n = 1)", k))
	}
}

// TestSchemaChangesThroughFailures: changes of a schema through two nodes take effect once each, and changes of a type lose none of
// the writes beside them, while the catalog's leader keeps failing.
func TestSchemaChangesThroughFailures(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		c := startShop(t, Options{Nodes: 3, OnDisk: true})
		c.Ask(0, "shop", "CREATE LIVE SEGMENT often AS DID seen AT LEAST 2 TIMES")
		c.Ask(0, "shop", "TRACK seen FOR 'c0' (n = 0, note = 'no number')")
		stop := c.writers(1, 2)
		var done atomic.Bool
		var editors sync.WaitGroup
		defer editors.Wait()
		defer done.Store(true)
		repeat := func(through int, statements ...string) {
			editors.Go(func() {
				for k := 0; !done.Load(); k++ {
					statement, misfits := strings.CutPrefix(statements[k%len(statements)], "!")
					if _, err := c.Try(through, "shop", statement); (err != nil) != misfits || misfits && !strings.Contains(err.Error(), "no number") {
						t.Errorf("%s: %v", statement, err)
						return
					}
					time.Sleep(5 * time.Millisecond)
				}
			})
		}
		repeat(1, "ALTER EVENT seen n TYPE DECIMAL(1)", "!ALTER EVENT seen note TYPE INT", "ALTER EVENT seen n TYPE INT")
		repeat(2, "CREATE ATTRIBUTE a INT", "CREATE LIVE SEGMENT s AS a > 1", "DROP SEGMENT s", "DROP ATTRIBUTE a", "CREATE BASE other", "DROP BASE other")
		for _, fail := range []func(int){c.Kill, c.Stop, c.Kill} {
			time.Sleep(300 * time.Millisecond)
			fail(0)
			c.Settle()
			c.Restart(0)
			c.Settle()
		}
		for k := 0; os.Getenv("MUSTER_CHAOS") != "" && k < 64 && !t.Failed(); k++ { // the lead moves on before a change has ended
			if k%8 == 7 {
				c.Stop(0)
				c.Settle()
				c.Restart(0)
				c.Settle()
			}
			c.Operate(node.Operation{Op: "transfer", Group: "meta", Node: Name(k % 3)})
			time.Sleep(250 * time.Millisecond)
		}
		done.Store(true)
		editors.Wait()
		c.want(0, "SELECT sum(TRY_CAST(n AS INT)) FROM seen", fmt.Sprint(stop()))
		c.want(0, "COUNT ENTERED SEGMENT often WITHIN 1h", c.Ask(0, "shop", "COUNT DID seen AT LEAST 2 TIMES"))
	})
}

// filesWith returns the files of a node that hold a text.
func (c *Cluster) filesWith(i int, text string) (found []string) {
	filepath.WalkDir(c.Dir(i), func(path string, _ os.DirEntry, _ error) error {
		if content, _ := os.ReadFile(path); bytes.Contains(content, []byte(text)) {
			found = append(found, path)
		}
		return nil
	})
	return found
}

// TestErasureReachesEveryDisk: DELETE … NOW names a node that is away, which erases the contact when it is back.
func TestErasureReachesEveryDisk(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes several seconds")
	}
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		c := startShop(t, Options{Nodes: 3, OnDisk: true})
		c.Ask(0, "shop", "CREATE LIVE SEGMENT any_seen AS DID seen")
		const first, second = "first-to-be-erased", "second-to-be-erased"
		for _, id := range []string{first, second} {
			c.Ask(1, "shop", "TRACK seen FOR '"+id+"' (n = 1)")
			c.Await("n3 has the contact", func(node.Status) bool { return len(c.filesWith(2, id)) > 0 })
		}
		c.Ask(1, "shop", "DELETE CONTACT '"+first+"' NOW")
		for i := range 3 {
			if found := c.filesWith(i, first); found != nil {
				t.Errorf("the contact is in %v", found)
			}
		}
		c.Stop(2)
		if _, err := c.Try(1, "shop", "DELETE CONTACT '"+second+"' NOW"); err == nil || !strings.Contains(err.Error(), "disk of n3") {
			t.Errorf("with a node away: %v", err)
		}
		c.Restart(2)
		c.Await("no node has the contact", func(node.Status) bool {
			return len(c.filesWith(0, second))+len(c.filesWith(1, second))+len(c.filesWith(2, second)) == 0
		})
	})
}

// TestReplicasAreRebuilt: a replica whose directory is gone is made anew, and so are those of a node that stays away. Each time
// another node is lost afterwards, so the new replicas are needed.
func TestReplicasAreRebuilt(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes several seconds")
	}
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		c := startShop(t, Options{Nodes: 3, OnDisk: true, Configure: func(_ int, cfg *node.Config) { cfg.Cluster.ReplaceAfter = time.Second }})
		c.Ask(0, "shop", "TRACK seen FOR 'other' (n = 0)")
		c.track(0, 100)
		c.Stop(2)
		replicaOn3 := func() string { return c.Node(1).Catalog().Placement().Groups[3].Replicas[2].ID }
		before := replicaOn3()
		if err := os.RemoveAll(filepath.Join(c.Dir(2), "d03")); err != nil {
			t.Fatal(err)
		}
		c.Stop(0) // without a majority nothing is rebuilt, and every start must refuse the replica again
		for start := range 2 {
			if c.Restart(2); !strings.Contains(strings.Join(c.Node(2).Notes(), ""), "on n3: group d03") {
				t.Fatalf("start %d has not noticed the loss: %q", start, c.Node(2).Notes())
			}
			c.Kill(2)
		}
		c.Restart(0)
		c.Restart(2)
		if c.Settle(); replicaOn3() == before {
			t.Errorf("the empty replica votes under its old id, %s", before)
		}
		c.Kill(0)
		spare := c.Add()
		c.Await("n1 is replaced", func(st node.Status) bool { return st.Placed && st.Nodes[0].Replicas == 0 })
		if _, err := c.Try(1, "shop", "DELETE CONTACT 'other' NOW"); err == nil || !strings.Contains(err.Error(), "disk of n1") {
			t.Errorf("an erasure while a replaced node is away: %v", err)
		}
		c.Stop(1)
		c.want(spare, "SELECT sum(n) FROM seen", "100")
		c.Restart(0)
		c.Await("n1 has replicas again", func(st node.Status) bool { return st.Settled && st.Nodes[0].Replicas == 16 })
		c.want(0, "SELECT sum(n) FROM seen", "100")
	})
}

// TestNineNodes: groups of five voters on nine nodes go on without two of them.
func TestNineNodes(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes several seconds")
	}
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		c := startShop(t, Options{Nodes: 9, Voters: 5})
		for _, n := range c.Settle().Nodes {
			if n.Replicas < 8 || n.Replicas > 9 || n.Leads < 1 {
				t.Errorf("%+v", n)
			}
		}
		c.track(8, 50)
		c.Kill(0)
		c.Kill(1)
		c.track(7, 50)
		c.want(6, "SELECT sum(n) FROM seen", "100")
	})
}

// TestMissingGroupIsNamed: a group without a quorum fails reads and writes by its name. Writes that wait for it are bounded.
func TestMissingGroupIsNamed(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		c := startShop(t, Options{Nodes: 2, Configure: func(_ int, cfg *node.Config) { cfg.Cluster.LeaderWait = 3 * time.Second }})
		c.Ask(0, "", "CREATE BASE small WITH (spread = 1)")
		c.Ask(0, "small", "UPSERT CONTACT 'c' SET note = 'a'")
		c.Operate(node.Operation{Op: "move", Group: "d00", Node: "n1", To: "n2"})
		c.Settle()
		c.Isolate(1)
		c.Await("n2 is down", func(st node.Status) bool { return !st.Nodes[1].Up })
		var waiting sync.WaitGroup
		var refused atomic.Bool
		defer waiting.Wait()
		defer refused.Store(true)
		long := "UPSERT CONTACT 'c' SET note = '" + strings.Repeat("x", 1_000_000) + "'"
		for _, statement := range append(slices.Repeat([]string{long}, 80), "COUNT") {
			waiting.Go(func() {
				for again := true; again; again = !refused.Load() && !t.Failed() { // on a busy machine the first give up before the last wait
					_, err := c.Try(0, "small", statement)
					if known, ok := errors.AsType[*diag.Error](err); !ok || known.Reason != diag.NoLeader || !strings.Contains(known.Msg, "d00") || !strings.Contains(known.Msg, "n2 (down)") {
						t.Errorf("%.20s: %v", statement, err)
					}
				}
			})
		}
		isFull := func() bool { return node.WriteQueue(c.Node(0)).Check() != nil }
		c.Await("the queue of writes is full", func(node.Status) bool { return isFull() })
		refused.Store(true)
		if waiting.Wait(); isFull() {
			t.Error("the queue is full though nothing waits")
		}
	})
}

// TestRightsHoldOnEveryNode: a token works through another node as soon as it is made, and not at all once it is dropped.
func TestRightsHoldOnEveryNode(t *testing.T) {
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		c := startShop(t, Options{Nodes: 3})
		for range 5 {
			made := c.Ask(1, "", "CREATE TOKEN app ROLES count ON shop")
			session, err := c.Service(2).Login(t.Context(), auth.Credentials{Token: regexp.MustCompile(`mst_\w+`).FindString(made)}, "")
			if err != nil || session.Principal() == "" {
				t.Fatalf("a new token: %v", err)
			}
			c.Ask(1, "", "DROP TOKEN app")
			if _, err := session.Query(t.Context(), api.Request{Base: "shop", Text: "COUNT"}, new(lines)); err == nil {
				t.Fatal("a dropped token has counted")
			}
		}
	})
}

// TestRecoveryFromSeveralFolders: of four nodes none has all groups, and any three have every acknowledged write.
func TestRecoveryFromSeveralFolders(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		c := startShop(t, Options{Nodes: 4, OnDisk: true})
		c.Stop(3) // so its replicas are behind
		c.track(0, 100)
		c.KillAll()
		os.Remove(filepath.Join(c.Dir(0), "muster.json"))
		if _, err := node.Open(node.Config{Dir: c.Dir(0), Recover: true}); err == nil || !strings.Contains(err.Error(), "member of a cluster") {
			t.Fatalf("a member without its marker: %v", err)
		}
		found, err := node.Recovery{Dir: c.Dir(3)}.Run(t.Context())
		if err != nil || strings.Count(strings.Join(found, ""), "are lost") != 4 {
			t.Fatalf("from one folder: %q, %v", found, err)
		}
		if _, err := (node.Recovery{Dir: c.Dir(3), Others: []string{c.Dir(2), c.Dir(1)}, Confirmed: true}).Run(t.Context()); err != nil {
			t.Fatal(err)
		}
		c.Restart(3)
		c.Operate(node.Operation{Op: "init"})
		c.want(c.Add(), "SELECT sum(n) FROM seen", "100")
	})
}
