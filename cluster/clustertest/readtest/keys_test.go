package readtest

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/clustertest"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/storage/testseed"
)

// Statements that are partitioned by a key other than the contact. The differential test of package pgd draws random ones.

func mustRunByKey(t *testing.T, s *api.Session, text string) {
	t.Helper()
	if explained := mustAsk(t, s, "EXPLAIN "+text); !strings.Contains(explained, "all ranges of basket") {
		t.Fatalf("not partitioned by basket:\n%s", explained)
	}
}

// A basket that was in one shard gets into others while statements run. If their node codes were older than their snapshot, they would
// count it once for each.
func TestKeysThatBecomeSharedDuringAStatement(t *testing.T) {
	t.Parallel()
	s := startAlone(t).alone.Local()
	createLinesShop(t, s, 16)
	const baskets = 4000
	mustAsk(t, s, fmt.Sprintf("INSERT INTO buy (contact, time, basket) SELECT concat('c', i), TIMESTAMP '2026-03-01', concat('b', i) FROM generate_series(1, %d) g(i)", baskets))
	texts := []string{
		"SELECT count(*) FROM (SELECT basket, count(*) AS lines FROM buy GROUP BY 1) b WHERE lines + length(basket) > 0",
		"SELECT count(*) FROM (SELECT row_number() OVER (PARTITION BY basket ORDER BY time) AS place FROM buy) b WHERE place = 1",
	}
	var writing sync.WaitGroup
	defer writing.Wait()
	written, done := context.WithCancel(t.Context())
	writing.Go(func() {
		defer done()
		for i := 1; i <= 300; i++ {
			text := fmt.Sprintf("INSERT INTO buy (contact, time, basket) VALUES ('x%d', '2026-03-01', 'b%[1]d'), ('y%[1]d', '2026-03-01', 'b%[1]d')", i)
			if r := askSession(t, s, text); r.err != nil {
				t.Error(r.err)
			}
		}
	})
	for i := 0; i < len(texts) || written.Err() == nil; i++ {
		text := texts[i%len(texts)]
		mustRunByKey(t, s, text)
		if got := mustAsk(t, s, text); got != fmt.Sprint(baskets) {
			t.Fatalf("%s: %s", text, got)
		}
	}
}

func TestKeysNeedNoMemoryThatGrowsWithTheirNumber(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	const lines = 100_000
	for _, spread := range []int{1, 16} {
		s := startAlone(t).alone.Local()
		createLinesShop(t, s, spread)
		for _, table := range []string{"buy", "visit"} {
			mustAsk(t, s, fmt.Sprintf("INSERT INTO %s (contact, time, basket) SELECT concat('c', i %% 999), TIMESTAMP '2026-03-01', md5(CAST(i AS TEXT)) "+
				"FROM generate_series(1, %d) g(i)", table, lines))
		}
		small := withMemory(t, s, "2MB")
		for _, text := range []string{
			"SELECT count(*) FROM (SELECT basket FROM buy GROUP BY 1 HAVING count(*) = 1) b",
			"SELECT count(*) FROM buy JOIN visit USING (basket)",
		} {
			if got := mustAsk(t, small, text); got != fmt.Sprint(lines) {
				t.Errorf("spread %d, %s: %s", spread, text, got)
			}
		}
	}
}

func TestFewMatchesNeedNoMemoryForTheOtherRows(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	s := startAlone(t).alone.Local()
	createLinesShop(t, s, 1)
	for range 6 {
		mustAsk(t, s, "INSERT INTO buy (contact, time, n, t) SELECT 'c', TIMESTAMP '2026-03-01', i % 2000, i FROM generate_series(1, 100000) g(i)")
	}
	const text = "SELECT count(*) FROM (SELECT row_number() OVER (PARTITION BY t ORDER BY time) AS place FROM buy WHERE n = 3) b WHERE place = 1"
	if got := mustAsk(t, withMemory(t, s, "1MB"), text); got != "50" {
		t.Error(got)
	}
}

func TestStringAggByKeyIsNoWayAroundTheLimitsOfAnAnswer(t *testing.T) {
	t.Parallel()
	s := startAlone(t).alone.Local()
	createLinesShop(t, s, 4)
	mustAsk(t, s, "INSERT INTO buy (contact, time, basket, n) SELECT concat('c', i % 999), TIMESTAMP '2026-03-01', concat('b', i), i FROM generate_series(1, 30000) g(i)")
	reader := withToken(t, s, "reader ROLES read ON shop")
	const text = "SELECT count(joined) FROM (SELECT string_agg(contact, '') AS joined FROM buy WHERE n <= %d GROUP BY basket) b"
	few, many := fmt.Sprintf(text, 5000), fmt.Sprintf(text, 30000)
	mustRunByKey(t, reader, many)
	if got := mustAsk(t, reader, few); got != "5000" {
		t.Error(got)
	}
	// The values of a CTE count once, however often it is read.
	const twice = "WITH b AS (SELECT basket, string_agg(contact, '') AS joined FROM buy WHERE n <= 6000 GROUP BY 1) " +
		"SELECT count(joined) + (SELECT count(*) FROM b WHERE joined <> '') FROM b"
	if got := mustAsk(t, reader, twice); got != "12000" {
		t.Error(got)
	}
	if r := askSession(t, reader, many); r.err == nil || !strings.Contains(r.err.Error(), "export") || len(r.rows) > 0 {
		t.Errorf("%v, %v", r.rows, r.err)
	}
}

// Each node reads its own replicas for such a plan. If it cannot, the statement is planned again, and divided as any other.
func TestKeysOnAClusterThatLosesANode(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	r := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	fixture.InVirtualTime(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Nodes: 3})
		createLinesShop(t, c.Service(0).Local(), 4)
		lines := randomLines(r, 400, 3000)
		loadRows(t, c.Service(0).Local(), "buy", lineColumns, lines)
		var want []string
		for _, line := range lines {
			want = append(want, line[1])
		}
		slices.Sort(want)
		want = slices.DeleteFunc(slices.Compact(want), func(basket string) bool { return basket == "" })
		const text = "SELECT basket FROM (SELECT basket, row_number() OVER (PARTITION BY basket ORDER BY time) AS place FROM buy) b WHERE place = 1 AND basket <> ''"
		check := func(node int) {
			got := askSession(t, c.Service(node).Local(), text)
			if slices.Sort(got.rows); got.err != nil || !slices.Equal(got.rows, want) {
				t.Errorf("node %d: %d rows, want %d: %v", node, len(got.rows), len(want), got.err)
			}
		}
		check(0) // which leaves all reads to the leaders
		for node := 1; node < 3; node++ {
			mustRunByKey(t, c.Service(node).Local(), text)
			check(node)
		}
		for _, other := range []int{0, 2} {
			c.Cut(1, other)
			mending := time.AfterFunc(4*time.Second, func() { c.Mend(1, other) })
			check(1)
			mending.Stop()
			c.Mend(1, other)
			c.Settle()
		}
		c.Kill(c.Leader("d00"))
		for _, node := range c.Running() {
			check(node)
		}
	})
}
