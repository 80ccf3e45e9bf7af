package clustertest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// startListed returns a cluster with the contacts c0 to c9, and a trigger on those whose n is in a list.
func startListed(t *testing.T, nodes int, configure func(*node.Config)) *Cluster {
	receiver := fixture.NewReceiver(t, nil)
	c := Start(t, Options{Nodes: nodes, Configure: func(_ int, cfg *node.Config) {
		cfg.TriggerGuard = receiver.Guard
		configure(cfg)
	}})
	c.Ask(0, "", "CREATE BASE shop WITH (spread = 4)")
	for i := range 10 {
		c.Ask(0, "shop", fmt.Sprintf("UPSERT CONTACT 'c%d' SET n = %[1]d", i))
	}
	for _, text := range []string{"CREATE LIST l (0)", "CREATE STATIC SEGMENT p AS TRUE", "CREATE LIVE SEGMENT s AS n IN LIST l AND IN SEGMENT p",
		"CREATE TRIGGER t ON SEGMENT s POST '" + receiver.URL + "'"} {
		c.Ask(0, "shop", text)
	}
	return c
}

// TestOperationsCrossNodes asks a node that does not lead the catalog, and ends an operation under another leader than it began with.
func TestOperationsCrossNodes(t *testing.T) {
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		c := startListed(t, 3, func(*node.Config) {})
		leader := c.Leader("meta")
		at := (leader + 1) % 3
		n := c.Node(at)
		sch := c.Schema(at, "shop")
		seg, _ := sch.Segment("s")
		list, _ := sch.Table("l", true)
		sub, err := n.Subscribe(t.Context(), sch, node.SubscribeOptions{Segments: []schema.SegmentID{seg.ID}})
		if err != nil {
			t.Fatal(err)
		}
		defer sub.Close()
		for _, step := range [][2]string{
			{"CREATE OR REPLACE LIST l (0, 1, 2) WITH (dry_run)", "trigger t would get 2 transitions (2 entered)"},
			{"CREATE OR REPLACE LIST l (0, 1, 2) WITH (triggers = false)", "2 transitions (2 entered) kept from trigger t"},
			{"CREATE OR REPLACE STATIC SEGMENT p AS n > 0 WITH (dry_run)", "trigger t would get 1 transition (1 left)"},
			{"CREATE OR REPLACE STATIC SEGMENT p AS n > 0", "trigger t gets 1 transition (1 left)"},
			{"ALTER LIST l REMOVE 2", "2 values"},
		} {
			if got := c.Ask(at, "shop", step[0]); !strings.Contains(got, step[1]) {
				t.Errorf("%s: %s", step[0], got)
			}
		}

		load := live.Operation{ID: 7, Cause: transition.Load, Silent: true}
		if _, err := n.ChangeRows(node.WithOperation(t.Context(), load), sch.Base, list.ID, &tables.Change{Rows: []tables.Row{{Key: "3"}}}); err != nil {
			t.Fatal(err)
		}
		c.Kill(leader)
		c.Ask(at, "shop", "ALTER LIST l REMOVE 1")
		c.Ask(at, "shop", "UPSERT CONTACT 'c9' SET n = 1")
		if moved, err := n.CloseOperation(t.Context(), sch, load.ID); err != nil || moved[seg.ID].Entered != 1 {
			t.Errorf("the load has moved %v: %v", moved, err)
		}

		want := []string{"c0 false definition false", "c1 false write false", "c1 true definition true", "c2 false write false", "c2 true definition true", "c3 true load true"}
		var got []string
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		for len(got) < len(want) {
			batch, err := sub.Next(ctx, 100)
			if err != nil {
				t.Fatal(err)
			}
			for _, tr := range batch {
				got = append(got, fmt.Sprint(tr.Contact, " ", tr.Entered, tr.Cause, tr.Silent))
			}
		}
		if slices.Sort(got); !slices.Equal(got, want) {
			t.Errorf("\n got %q\nwant %q", got, want)
		}
	})
}

func TestChangedRowsSayIfAGroupWasNotTold(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		c := startListed(t, 5, func(cfg *node.Config) { cfg.Cluster.LeaderWait = 3 * time.Second })
		at := c.Leader("meta")
		sch := c.Schema(at, "shop")
		groups := c.Settle().Groups
		voters := func(g node.GroupStatus) (all []int) {
			for _, r := range g.Replicas {
				if r.Voter {
					all = append(all, numberOf(r.Node))
				}
			}
			return all
		}
		ofCatalog := voters(groups[len(groups)-1])
		var down []int // two voters of a data group, without which the catalog keeps its leader
		for _, g := range groups[sch.Options.First:][:sch.Options.Spread] {
			others := slices.DeleteFunc(voters(g), func(i int) bool { return i == at })
			if len(others) >= 2 && (!slices.Contains(ofCatalog, others[0]) || !slices.Contains(ofCatalog, others[1])) {
				down = others[:2]
			}
		}
		for _, i := range down {
			c.Kill(i)
		}
		_, err := c.Try(at, "shop", "ALTER LIST l ADD 5")
		if known, ok := errors.AsType[*diag.Error](err); !ok || known.Reason != diag.OutcomeUnknown || !strings.Contains(known.Msg, "not all groups could be told") {
			t.Errorf("with a group down: %v", err)
		}
	})
}

// TestOperationEndsWithItsNode leaves a statement half done, as a crash does. Its transitions wait only while its node may still go on.
func TestOperationEndsWithItsNode(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	for name, test := range map[string]struct {
		nodes    int
		restarts bool
	}{"one node": {1, true}, "restarted": {3, true}, "stays down": {3, false}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			fixture.InVirtualTime(t, func(t *testing.T) {
				c := Start(t, Options{Nodes: test.nodes, OnDisk: true})
				c.Ask(0, "", "CREATE BASE shop WITH (spread = 4)")
				c.Ask(0, "shop", "CREATE ATTRIBUTE n INT")
				c.Ask(0, "shop", "INSERT INTO contacts (id, n) SELECT concat('c', i), i FROM generate_series(1, 20) g (i)")
				c.Ask(0, "shop", "CREATE LIST l (0)")
				c.Ask(0, "shop", "CREATE LIVE SEGMENT s AS n IN LIST l")
				last := test.nodes - 1
				enteredAfter := func(wait time.Duration, want string) {
					t.Helper()
					time.Sleep(wait)
					if got := c.Ask(0, "shop", "COUNT ENTERED SEGMENT s WITHIN 1h"); got != want {
						t.Errorf("%s have entered, want %s", got, want)
					}
				}
				sch := c.Schema(last, "shop")
				list, _ := sch.Table("l", true)
				step := c.Node(last).NewStep(live.Operation{Cause: transition.Definition})
				step.Hold(sch)
				ctx := step.Context(t.Context())
				if _, err := c.Service(last).Local().Query(ctx, api.Request{Base: "shop", Text: "UPDATE contacts SET n = 0 WHERE n <= 10"}, new(lines)); err != nil {
					t.Fatal(err)
				}
				// No group has this row yet.
				if _, err := c.Node(last).ChangeRows(ctx, sch.Base, list.ID, &tables.Change{Rows: []tables.Row{{Key: "20"}}}); err != nil {
					t.Fatal(err)
				}
				enteredAfter(5*time.Second, "0")
				if last > 0 {
					c.Isolate(last)
					enteredAfter(8*time.Second, "0")
					c.Heal(last)
				}
				c.Kill(last)
				if test.restarts {
					c.Restart(last)
				}
				enteredAfter(8*time.Second, "11")
			})
		})
	}
}
