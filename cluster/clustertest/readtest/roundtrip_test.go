package readtest

import (
	"context"
	"fmt"
	"math"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/clustertest"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/protocol/consistency"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// roundTrips returns how many round trips a request makes in a row. In virtual time nothing else takes any time, so the number is
// exact. The least of several runs counts, since the first opens connections, and another may meet a heartbeat or a tick.
func roundTrips(request func()) int {
	const runs, roundTrip = 7, 2 * time.Millisecond
	least := time.Duration(math.MaxInt64)
	for range runs {
		time.Sleep(37 * time.Millisecond)
		began := time.Now()
		request()
		least = min(least, time.Since(began))
	}
	return int((least + roundTrip - 1) / roundTrip)
}

// startShop returns three nodes with a small base. The first leaves all reads to the leaders, as if the base were large.
func startShop(t *testing.T, configure func(int, *node.Config)) *clustertest.Cluster {
	c := clustertest.Start(t, clustertest.Options{Nodes: 3, Configure: configure})
	c.Ask(0, "", "CREATE BASE shop WITH (spread = 16)")
	for _, text := range []string{
		"CREATE ATTRIBUTE n INT",
		"CREATE ATTRIBUTE country TEXT",
		"CREATE EVENT visit (page INT)",
		"INSERT INTO contacts (id, n, country) SELECT concat('c', i), i, 'PL' FROM generate_series(0, 63) g (i)",
		"INSERT INTO visit (contact, page) SELECT concat('c', i), i % 5 FROM generate_series(0, 63) g (i)",
		"CREATE SEGMENT even AS n % 2 = 0",
		"CREATE SEGMENT low AS n < 10",
	} {
		c.Ask(0, "shop", text)
	}
	return c
}

func TestAStatementConfirmsInOneRoundTrip(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		c := startShop(t, nil)
		expect := func(want int, through []int, texts ...string) {
			for _, text := range texts {
				for _, i := range through {
					if got := roundTrips(func() { c.Ask(i, "shop", text) }); got != want {
						t.Errorf("%s through %s: %d round trips, want %d", text, clustertest.Name(i), got, want)
					}
				}
			}
		}
		followers := []int{1, 2}
		expect(1, followers,
			"COUNT n > 5",
			"COUNT country = 'DE'", // an empty answer has the text looked up
			"COUNT id = 'c1' OR n = 3",
			"SELECT * FROM contacts WHERE id = 'c1'",
			"SELECT * FROM contacts WHERE id IN ('c1', 'c2')",
			"SELECT * FROM visit WHERE contact IN ('c1', 'c2')",
			"SELECT id FROM contacts",
			"SELECT id FROM contacts ORDER BY n LIMIT 3",
			"SELECT n % 3, count(*) FROM contacts GROUP BY 1",
			"SELECT id FROM contacts WHERE id = 'c1' AND n < (SELECT max(page) FROM visit)",
			"SELECT count(*) FROM visit v JOIN contacts c ON c.n = v.page",
			"SELECT n FROM contacts UNION SELECT page FROM visit",
			"COUNT IN TOP 5 BY n",
			"OVERLAP even, low",
			"EXPLAIN ANALYZE COUNT n > 5",
			"SHOW SEGMENTS OF CONTACT 'c1'",
			"SHOW CONTACT 'c1'",
		)
		// The second trip takes the plan to the leaders, which need not confirm again.
		expect(2, []int{0}, "COUNT n > 5", "SELECT n % 3, count(*) FROM contacts GROUP BY 1")

		c.Ask(0, "shop", "CREATE LIVE SEGMENT visitors AS DID visit WITHIN 1d")
		expect(1, followers, "SHOW SEGMENTS OF CONTACT 'c1'", "SHOW CONTACT 'c1'", "COUNT ENTERED SEGMENT visitors WITHIN 1h")
	})
}

// The first node's clock is ahead, so the others bind each statement again that meets one of its writes.
func TestASecondBindingConfirmsNothing(t *testing.T) {
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		var ahead atomic.Int64
		c := startShop(t, func(i int, cfg *node.Config) {
			if i == 0 {
				cfg.Clock = func() int64 { return time.Now().UnixMilli() + ahead.Load() }
			}
		})
		c.Ask(1, "shop", "COUNT")
		rebound := 0
		for i := range 16 {
			ahead.Add(100)
			c.Ask(0, "shop", fmt.Sprintf("TRACK visit FOR 'c%d' (page = 9)", i))
			clock := c.Node(1).Clock(schemaAsItIs(t, c, 1))
			began := time.Now()
			got := new(result).of(t.Context(), c.Service(1), shop("COUNT DID visit[page = 9] WITHIN 1h"))
			took := time.Since(began)
			if got.String() != fmt.Sprint(i+1) {
				t.Fatalf("the count is %s after %d events", got, i+1)
			}
			if got.clock > clock+50 && took <= 2*time.Millisecond {
				rebound++
			}
		}
		if rebound == 0 {
			t.Error("no statement has followed a later clock within one round trip")
		}
	})
}

// Each kind of read goes through one node right after a write through another, which its replicas have not yet been told to apply.
func TestReadsUnderABarrierSeeTheLastWrite(t *testing.T) {
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		c := startShop(t, nil)
		c.Ask(0, "shop", "CREATE LIVE SEGMENT marked AS n >= 1000")
		n := 1000
		for _, read := range []struct{ text, want string }{
			{"SELECT n FROM contacts WHERE id = '$id'", "$n"},
			{"SELECT max(n) FROM contacts", "$n"},
			{"SELECT id FROM contacts WHERE id <> 'c0' AND n = $n", "$id"},
			{"SELECT id FROM contacts WHERE n = (SELECT max(n) FROM contacts)", "$id"},
			{"SELECT c.id FROM contacts c JOIN visit v ON v.page + $n = c.n LIMIT 1", "$id"},
			{"COUNT n = $n AND ENTERED SEGMENT marked WITHIN 1h", "1"},
			{"SHOW SEGMENTS OF CONTACT '$id'", "marked live 2027"},
		} {
			for turn := range 9 {
				n++
				fill := strings.NewReplacer("$id", fmt.Sprint("new", n), "$n", fmt.Sprint(n)).Replace
				c.Ask(turn/3, "shop", fill("UPSERT CONTACT '$id' SET n = $n"))
				if got := c.Ask(turn%3, "shop", fill(read.text)); !strings.Contains(got, fill(read.want)) {
					t.Errorf("%s through %s: %q", fill(read.text), clustertest.Name(turn%3), got)
				}
			}
		}
	})
}

// No command has moved the shard's clock, so the read must have the leader record the transition, and must then see it.
func TestAReadHasADueTransitionRecorded(t *testing.T) {
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		c := startShop(t, nil)
		c.Ask(0, "shop", "CREATE LIVE SEGMENT recent AS DID visit[page = 9] WITHIN 1s")
		for i := range 12 {
			c.Ask(0, "shop", fmt.Sprintf("TRACK visit FOR 'c%d' (page = 9)", i))
			time.Sleep(time.Second + 5*time.Millisecond) // the leader's own tick comes later
			if got := c.Ask(1+i%2, "shop", "COUNT LEFT SEGMENT recent WITHIN 1h"); got != fmt.Sprint(i+1) {
				t.Fatalf("%s contacts have left after %d windows have passed", got, i+1)
			}
		}
	})
}

// A statement's read indexes are void once it is bound to a catalog that is newer than they are, or has read another base.
func TestABarrierIsConfirmedAgain(t *testing.T) {
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		c := startShop(t, nil)
		c.Ask(0, "", "CREATE BASE other")
		n := c.Node(1)
		other := c.Schema(1, "other")
		for name, step := range map[string]struct {
			meanwhile func(context.Context)
			confirms  bool
		}{
			"nothing":         {func(context.Context) {}, false},
			"a write":         {func(context.Context) { c.Ask(0, "shop", "UPSERT CONTACT 'c1' SET n = 1") }, false},
			"a schema change": {func(context.Context) { c.Ask(0, "shop", "CREATE ATTRIBUTE age INT") }, true},
			"another base":    {func(ctx context.Context) { n.SyncClock(ctx, other) }, true},
		} {
			c.Ask(1, "shop", "COUNT")
			ctx := consistency.WithBarrier(t.Context(), &consistency.Barrier{Base: "shop", Whole: true})
			if err := n.SyncCatalogAsAsked(ctx); err != nil {
				t.Fatal(err)
			}
			step.meanwhile(ctx)
			q, sch := planOf(t, n, "COUNT")
			began := time.Now()
			got, err := n.Count(ctx, q, sch)
			if confirmed := time.Since(began) > 0; err != nil || got != 64 || confirmed != step.confirms {
				t.Errorf("after %s: %d, %v, and confirmed again is %v", name, got, err, confirmed)
			}
		}
	})
}

// Writers raise numbers through all nodes. No read may show less than was acknowledged, or than another read had shown, before it began.
func TestReadsAreLinearizableBesidePartitions(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		c := startShop(t, nil)
		c.Ask(0, "shop", "UPDATE contacts SET n = 0 WHERE TRUE")
		var least [4]atomic.Int64
		raise := func(key int, to int64) {
			for old := least[key].Load(); old < to && !least[key].CompareAndSwap(old, to); {
				old = least[key].Load()
			}
		}
		var stopped atomic.Bool
		var reads atomic.Int64
		var clients sync.WaitGroup
		for key := range least {
			clients.Go(func() {
				for n := int64(1); !stopped.Load(); n++ {
					if _, err := c.Try(int(n%3), "shop", fmt.Sprintf("UPSERT CONTACT 'c%d' SET n = %d", key, n)); err == nil {
						raise(key, n)
					}
					time.Sleep(60 * time.Millisecond)
				}
			})
			clients.Go(func() {
				forms := []string{"SELECT n FROM contacts WHERE id = 'c%d'", "SELECT max(n) FROM contacts WHERE concat(id, '') = 'c%d'"}
				for turn := 0; !stopped.Load(); turn++ {
					want, got := least[key].Load(), int64(0)
					answer, err := c.Try(turn%3, "shop", fmt.Sprintf(forms[turn%2], key))
					time.Sleep(17 * time.Millisecond)
					if err != nil {
						continue
					}
					if fmt.Sscan(answer, &got); got < want {
						t.Errorf("c%d has %s through %s, after %d", key, answer, clustertest.Name(turn%3), want)
					}
					raise(key, got)
					reads.Add(1)
				}
			})
		}
		for i := range 3 {
			time.Sleep(time.Second)
			c.Isolate(i)
			time.Sleep(3 * time.Second)
			c.Heal(i)
		}
		stopped.Store(true)
		clients.Wait()
		if reads.Load() < 100 {
			t.Errorf("only %d reads were answered", reads.Load())
		}
	})
}

func schemaAsItIs(t *testing.T, c *clustertest.Cluster, i int) *schema.Schema {
	sch, err := c.Node(i).Schema("shop")
	if err != nil {
		t.Fatal(err)
	}
	return sch
}

// A small write has its node confirm the groups once a second. Reads of single contacts confirm one group each, at other times, and
// must not leave each group with a second of its own.
func TestReadsOfContactsCostWritesNoRoundTrips(t *testing.T) {
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		c := startShop(t, nil)
		for i := range 20 {
			c.Ask(1, "shop", fmt.Sprintf("SHOW SEGMENTS OF CONTACT 'c%d'", i))
			time.Sleep(50 * time.Millisecond)
		}
		const seconds = 3
		sch, trips := schemaAsItIs(t, c, 1), 0
		for range seconds * 20 {
			began := time.Now()
			node.RecentHorizon(t.Context(), c.Node(1), sch)
			if time.Since(began) > 0 {
				trips++
			}
			time.Sleep(50 * time.Millisecond)
		}
		if trips > seconds+1 {
			t.Errorf("%d round trips in %d seconds", trips, seconds)
		}
	})
}
