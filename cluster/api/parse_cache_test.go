package api

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/ast"
)

// TestSameTextAgain asks the same words while the clock moves and the schema and segments change: the text is parsed
// once, and means each time what it means then.
func TestSameTextAgain(t *testing.T) {
	t.Parallel()
	var clock atomic.Int64
	clock.Store(time.Date(2026, 11, 22, 10, 0, 0, 0, time.UTC).UnixMilli())
	n := fixture.Node(t, node.Config{Clock: clock.Load})
	s := New(n, Config{}).Local()
	for _, text := range []string{
		"CREATE BASE shop", "CREATE ATTRIBUTE n INT", "CREATE EVENT seen (k INT)", "UPSERT CONTACT 'c1' SET n = 5", "UPSERT CONTACT 'c2' SET n = 7",
		"TRACK seen FOR 'c1' (k = 1)", "CREATE SEGMENT vip AS n > 6",
	} {
		mustDo(t, s, text)
	}
	const recent, vip = "COUNT DID seen WITHIN 1h", "COUNT IN SEGMENT vip AS OF now() - 1m"
	ask := func(text, want string, warned bool) {
		t.Helper()
		for range 3 {
			to := &answers{}
			stats, err := s.Query(t.Context(), Request{Base: "shop", Text: text}, to)
			if err != nil || to.String() != want || len(stats.Warnings) > 0 != warned {
				t.Errorf("%s: %q with warnings %v, %v; want %q, warned %v", text, to, stats.Warnings, err, want, warned)
			}
		}
		if s.parseCache.find(treeKey{text: text}) == nil {
			t.Errorf("%s: its tree was not kept", text)
		}
	}
	ask(recent, "1", false)
	ask(vip, "1", true)
	clock.Add((2 * time.Hour).Milliseconds())
	ask(recent, "0", false)
	mustDo(t, s, "CREATE OR REPLACE SEGMENT vip AS DID seen WITHIN 3h OR n = 7")
	ask(vip, "2", false)
	mustDo(t, s, "CREATE OR REPLACE SEGMENT vip AS n > 9")
	ask(vip, "0", true)
	mustDo(t, s, "DROP EVENT seen")
	if _, err := do(s, recent); err == nil || !strings.Contains(err.Error(), "seen") {
		t.Errorf("an event that was dropped: %v", err)
	}
}

// TestTextsAreBounded: texts that come once are not kept, and of those that come again not more than the limits say.
func TestTextsAreBounded(t *testing.T) {
	if testing.Short() {
		t.Skip("SKIPPED: -short: fills a cache to its limit")
	}
	kept := newParseCache()
	text := func(i int) string { return fmt.Sprintf("COUNT n = %d", i) }
	for i := range 2 * maxParseCacheEntries {
		if _, err := kept.parse(text(i), ast.Muster); err != nil {
			t.Fatal(err)
		}
	}
	if n := len(kept.trees.byKey); n != 0 {
		t.Errorf("%d texts that came once are kept", n)
	}
	for i := range 2 * maxParseCacheEntries {
		for range 2 {
			if _, err := kept.parse(text(i), ast.Muster); err != nil {
				t.Fatal(err)
			}
		}
	}
	if n := len(kept.trees.byKey); n != maxParseCacheEntries || kept.find(treeKey{text: text(2*maxParseCacheEntries - 1)}) == nil || kept.find(treeKey{text: text(0)}) != nil {
		t.Errorf("%d texts are kept, the newest: %v, the oldest: %v", n, kept.find(treeKey{text: text(2*maxParseCacheEntries - 1)}) != nil, kept.find(treeKey{text: text(0)}) != nil)
	}
	long := "COUNT n IN (" + strings.Repeat("1, ", 20_000) + "1)"
	for i := range 100 {
		for range 3 {
			if _, err := kept.parse(long+strings.Repeat(" ", i), ast.Muster); err != nil {
				t.Fatal(err)
			}
		}
	}
	if kept.trees.bytes > maxParseCacheBytes || kept.find(treeKey{text: long + strings.Repeat(" ", 99)}) == nil {
		t.Errorf("%d bytes are kept", kept.trees.bytes)
	}
}

// TestRepeatedJoinSeesANewAttribute: the cached rewriting of a join has its stars written out, so it holds for one schema only.
func TestRepeatedJoinSeesANewAttribute(t *testing.T) {
	t.Parallel()
	s := openService(t)
	mustDo(t, s, "UPSERT CONTACT 'c1' SET n = 5")
	mustDo(t, s, "TRACK seen FOR 'c1' (k = 1)")
	const join = "SELECT c.* FROM seen s JOIN contacts c ON c.id = s.contact"
	for range 3 {
		mustDo(t, s, join)
	}
	mustDo(t, s, "UPSERT CONTACT 'c1' SET city = 'Oslo'")
	if got := mustDo(t, s, join); !strings.Contains(got, "Oslo") {
		t.Errorf("%q lacks the new attribute", got)
	}
}
