package node

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

func bound(t *testing.T, n *Node, sch *schema.Schema, text string) *plan.Query {
	t.Helper()
	stmt, err := parse.Statement(text)
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	q, err := bind.Query(stmt, sch, bind.Options{Clock: n.Clock(sch)})
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return q
}

func counted(t *testing.T, n *Node, sch *schema.Schema, text string) uint64 {
	t.Helper()
	c, err := n.Count(t.Context(), bound(t, n, sch, text), sch)
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return c
}

// TestPopulationOverShards gives the same answers over 1, 4 and 16 shards.
func TestPopulationOverShards(t *testing.T) {
	n := open(t, Config{Clock: func() int64 { return 1_000_000 }})
	statements := []string{
		"SELECT id FROM contacts WHERE IN TOP 30 BY ltv ORDER BY id",
		"SELECT id FROM contacts WHERE IN BOTTOM 2 PERCENT BY count(buy) AMONG DID buy ORDER BY id",
		"SELECT id, ntile(7, score DESC) FROM contacts ORDER BY id LIMIT 500",
		"SELECT ntile(5, ltv AMONG score > 0), count(*), sum(ltv) FROM contacts GROUP BY 1",
		"SELECT city, count(*), avg(ltv) - max(POPULATION(avg, ltv)) FROM contacts GROUP BY city HAVING avg(ltv) > max(POPULATION(avg, ltv)) ORDER BY 2 DESC LIMIT 20",
		"SELECT id, POPULATION(stddev, score), POPULATION(p90, ltv AMONG IN SEGMENT rich) FROM contacts WHERE id = 'c17'",
		"SELECT id FROM contacts WHERE ANY OF SAME mail (ltv > 900) AND NOT ALL OF SAME city (score > 0) ORDER BY id",
		"SELECT city, max(COUNT OF SAME city (score > 0)) FROM contacts GROUP BY city ORDER BY 1",
		"SELECT CASE WHEN IN TOP 100 BY ltv THEN city ELSE 'none' END, count(*) FROM contacts GROUP BY 1 HAVING count(*) > 1",
		"SELECT IN TOP 100 BY ltv, ltv > POPULATION(p50, ltv), ntile(3, score) IN (1, 3), count(*) FROM contacts GROUP BY 1, 2, 3",
		"SELECT contact, count(*) FROM buy WHERE contact IN (IN TOP 10 BY count(buy)) GROUP BY contact ORDER BY 1",
	}
	var want []string
	for _, spread := range []int{1, 4, 16} {
		sch := groupedBase(t, n, spread)
		sch = withSegment(t, n, sch.Name, "rich", "ltv > 500")
		var got []string
		for _, s := range statements {
			rows := answerOf(t, n, sch, s)
			if len(rows) == 0 {
				t.Errorf("%s: no rows", s)
			}
			got = append(got, fmt.Sprint(s, "\n", strings.Join(rows, "\n")))
		}
		if want == nil {
			want = got
		}
		for i := range got {
			if got[i] != want[i] {
				t.Errorf("over %d shards\n%.2000s\nover 1\n%.2000s", spread, got[i], want[i])
			}
		}
	}
}

func withSegment(t *testing.T, n *Node, base, name, condition string) *schema.Schema {
	t.Helper()
	sch, err := n.ChangeSchema(t.Context(), base, func(now *schema.Schema) (*schema.Schema, error) {
		to := now.Clone()
		to.NextSegment = 2
		to.Segments = append(to.Segments, schema.Segment{ID: 1, Name: name, Text: condition})
		return to, nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return sch
}

// TestPopulationUnderWrites asks while contacts come, go and change: what has to hold of one state holds.
func TestPopulationUnderWrites(t *testing.T) {
	seed := testseed.Draw(t)
	n := open(t, Config{Clock: func() int64 { return 1_000_000 }})
	sch := groupedBase(t, n, 4)
	var done atomic.Bool
	var writers sync.WaitGroup
	for w := range 2 {
		writers.Go(func() {
			rng := rand.New(rand.NewPCG(seed, uint64(w)))
			for !done.Load() {
				up := &change.Upsert{Cols: []change.Column{{ID: uint32(sch.Attrs[2].ID), Type: sch.Attrs[2].Type}}}
				del := &change.Delete{}
				for range 50 {
					up.IDs.AppendString(fmt.Sprintf("c%d", rng.IntN(6000)))
					up.Cols[0].Ints = append(up.Cols[0].Ints, rng.Int64N(1e5))
					del.IDs.AppendString(fmt.Sprintf("c%d", rng.IntN(6000)))
				}
				parts := []change.Part{up}
				if rng.IntN(2) == 0 {
					parts = append(parts, del)
				}
				if _, err := n.Write(t.Context(), sch, &change.Change{Parts: parts}, Batch{}); err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	defer writers.Wait()
	defer done.Store(true)
	for range 25 {
		if got := counted(t, n, sch, "COUNT IN TOP 100 BY ltv"); got != 100 {
			t.Fatalf("the top 100 are %d", got)
		}
		if got := counted(t, n, sch, "COUNT IN BOTTOM 77 BY count(buy)"); got != 77 {
			t.Fatalf("the bottom 77 are %d", got)
		}
		if got := counted(t, n, sch, "COUNT ltv > POPULATION(max, ltv) OR ltv < POPULATION(min, ltv)"); got != 0 {
			t.Fatalf("%d contacts are beyond all", got)
		}
		evenParts(t, answerOf(t, n, sch, "SELECT ntile(6, ltv), count(*) FROM contacts WHERE ltv IS NOT NULL GROUP BY 1"), 6)
	}
}

// evenParts holds the sizes of parts, given as rows of a part and its size, against each other.
func evenParts(t *testing.T, rows []string, parts int) {
	t.Helper()
	var sizes []int
	for _, r := range rows {
		size, err := strconv.Atoi(strings.Split(r, "|")[1])
		if err != nil {
			t.Fatal(err)
		}
		sizes = append(sizes, size)
	}
	if len(sizes) != parts || slices.Max(sizes)-slices.Min(sizes) > 1 || !slices.IsSortedFunc(sizes, func(a, b int) int { return b - a }) {
		t.Fatalf("parts of %v contacts", sizes)
	}
}

// TestPopulationOfRewrites changes and removes just those that a ranking names, though every change moves it.
func TestPopulationOfRewrites(t *testing.T) {
	n := open(t, Config{Clock: func() int64 { return 1_000_000 }})
	sch := groupedBase(t, n, 16)
	before := counted(t, n, sch, "COUNT ltv = 0")
	q := bound(t, n, sch, "SELECT id FROM contacts WHERE IN TOP 400 BY ltv")
	w, err := n.Rewrite(t.Context(), q, sch, func(rec arrow.Record) (*change.Upsert, error) {
		up := &change.Upsert{Existing: true, Cols: []change.Column{{ID: uint32(sch.Attrs[2].ID), Type: sch.Attrs[2].Type}}}
		for i := range int(rec.NumRows()) {
			up.IDs.AppendString(rec.Column(0).ValueStr(i))
			up.Cols[0].Ints = append(up.Cols[0].Ints, 0)
		}
		return up, nil
	})
	if err != nil || w.Updated != 400 {
		t.Fatalf("%d contacts were changed, %v", w.Updated, err)
	}
	if got := counted(t, n, sch, "COUNT ltv = 0"); got != before+400 {
		t.Fatalf("%d contacts have none, want %d", got, before+400)
	}

	events := counted(t, n, sch, "SELECT count(*) FROM buy WHERE contact IN (IN TOP 50 BY count(buy))")
	q = bound(t, n, sch, "SELECT contact FROM buy WHERE contact IN (IN TOP 50 BY count(buy))")
	w, err = n.DeleteEvents(t.Context(), q, sch)
	if err != nil || w.Removed != events || events == 0 {
		t.Fatalf("%d events were removed, want %d: %v", w.Removed, events, err)
	}
}

// TestPopulationLeaves answers by streams and by EXPLAIN what a count says.
func TestPopulationLeaves(t *testing.T) {
	n := open(t, Config{Clock: func() int64 { return 1_000_000 }})
	sch := groupedBase(t, n, 4)
	q := bound(t, n, sch, "SELECT id FROM contacts WHERE ntile(3, score) = 2")
	rows := int64(0)
	err := n.Stream(t.Context(), q, sch, func() error { return nil }, func(dst []byte, _ arrow.Record) ([]byte, error) { return dst, nil }, func(_ []byte, n int64) error {
		rows += n
		return nil
	})
	if err != nil || rows != 1000 {
		t.Fatalf("%d rows were streamed, %v", rows, err)
	}
	x, err := n.Explain(t.Context(), q, sch, true)
	if err != nil || x.Rows != 1000 {
		t.Fatalf("EXPLAIN ANALYZE: %v, %v", x, err)
	}
	grouped := bound(t, n, sch, "SELECT city, count(*) FROM contacts GROUP BY city HAVING avg(ltv) > max(POPULATION(avg, ltv))")
	if x, err = n.Explain(t.Context(), grouped, sch, true); err != nil || x.Rows == 0 {
		t.Fatalf("EXPLAIN ANALYZE of groups: %v, %v", x, err)
	}
	rest := answerOf(t, n, sch, "SELECT CASE WHEN IN TOP 100 BY ltv THEN city ELSE 'rest' END, count(*) FROM contacts GROUP BY 1 ORDER BY 2 DESC LIMIT 1")
	if len(rest) != 1 || rest[0] != "rest|2900|" {
		t.Fatalf("but for the top 100 there are %q", rest)
	}
}
