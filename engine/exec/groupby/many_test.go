package groupby

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine/enginetest/evaltest"
	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/testseed"
)

// urlShards returns shards of so many contacts whose purchases have URLs as their categories. Some URLs are frequent and in all
// shards, and most are rare, so that each dictionary is too large for a coder. The first shard has integers as ids, and the
// second texts.
func urlShards(t *testing.T, rng *rand.Rand, contacts ...int) (models []*evaltest.Model, shards []*storage.Shard) {
	url := func() string {
		if rng.IntN(4) == 0 {
			return fmt.Sprintf("https://shop.example/%d", rng.IntN(30))
		}
		return fmt.Sprintf("https://shop.example/%d?%s=%d", rng.IntN(300), strings.Repeat("q", 40*rng.IntN(4)), rng.IntN(20))
	}
	for k, n := range contacts {
		m, s := evaltest.NewModelOf(t, rng, 0, []string{"1", "B"}[k])
		m.Upsert(t, rng, s, n)
		m.Track(t, rng, s, evaltest.EventBuy, 2*cheapCodes, url)
		models, shards = append(models, m), append(shards, s)
	}
	return models, shards
}

func bound(t *testing.T, statement string) *plan.Query {
	t.Helper()
	stmt, err := parse.Statement(statement)
	if err != nil {
		t.Fatal(err)
	}
	q, err := bind.Query(stmt, evaltest.Schema(), bind.Options{Clock: evaltest.Clock})
	if err != nil {
		t.Fatalf("%s: %v", statement, err)
	}
	return q
}

// TestManyGroups holds statements with thousands of groups, of large dictionaries and of several chunks, against the model.
func TestManyGroups(t *testing.T) {
	testseed.SkipIfQuick(t)
	rng := evaltest.Rand(t)
	models, shards := urlShards(t, rng, kernel.Rows+9000, 900)
	if p, err := Compile(bound(t, "SELECT cat FROM buy GROUP BY 1"), shards[1].Schema(), &shards[1].View, nil, nil); err != nil || p.Dense() {
		t.Fatalf("the dictionary is too small for this test (%v)", err)
	}
	manyTotals := ""
	for i := range maxAccumulators + 1 {
		manyTotals += fmt.Sprintf(", sum(qty + %d), count(DISTINCT qty - %[1]d)", i)
	}
	for _, statement := range testseed.Sample(t, []string{
		"SELECT cat, count(*) FROM buy GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 700",
		"SELECT cat, min(qty), max(amount) FROM buy GROUP BY 1 ORDER BY 1 DESC LIMIT 9",
		"SELECT cat, ok, sum(amount) FROM buy GROUP BY 1, 2",
		"SELECT ok, cat, count(*), count(price), count(*) FILTER (WHERE qty > 1), avg(qty), sum(qty * 100000000000000) FROM buy GROUP BY 1, 2",
		"SELECT length(cat), ok, sum(qty * 100000000000000), avg(amount), count(ref) FROM buy GROUP BY 1, 2",
		"SELECT length(cat), ok, min(amount), max(qty), max(time), min(ok), max(qty * 100000000000000) FROM buy GROUP BY 1, 2",
		"SELECT length(cat) * 7 - 500, count(*) FROM buy GROUP BY 1",
		"SELECT upper(cat), avg(qty) AS a FROM buy GROUP BY cat HAVING sum(qty) / count(*) > 1 ORDER BY a DESC LIMIT 40",
		"SELECT cat, max(price) AS p FROM buy GROUP BY 1 HAVING cat LIKE '%7?%' ORDER BY p LIMIT 5",
		"SELECT split_part(cat, '?', 1), count(*), count(DISTINCT cat), min(cat), max(contact) FROM buy GROUP BY 1",
		"SELECT length(cat), coalesce(cat, 'none') > 'https://shop.example/2', count(DISTINCT contact) FROM buy GROUP BY 1, 2",
		"SELECT coalesce(split_part(cat, '=', 2), 'none'), count(DISTINCT upper(cat)) FROM buy GROUP BY 1",
		"SELECT min(qty), max(amount), min(time), max(ok), max(qty) FILTER (WHERE qty < -99)" + manyTotals + " FROM buy",
		"SELECT ok, min(time)" + manyTotals + " FROM buy WHERE qty <> 2 GROUP BY 1",
		"SELECT qty, count(DISTINCT time), count(DISTINCT price * 2), count(DISTINCT qty * 4000000000000000000), count(DISTINCT amount / 3) FROM buy GROUP BY 1",
		"SELECT contact, ok, count(DISTINCT amount), count(DISTINCT qty + 1) FROM buy GROUP BY 1, 2 HAVING count(DISTINCT time) > 1",
		"SELECT qty, count(DISTINCT cat), max(cat) FROM buy GROUP BY 1",
		"SELECT qty, price, ok, count(DISTINCT cat) FROM buy GROUP BY 1, 2, 3",
		"SELECT price, ref, count(*) FROM buy GROUP BY 1, 2 ORDER BY 1 DESC LIMIT 30",
		"SELECT contact, cat, count(*), sum(amount) FROM buy GROUP BY 1, 2",
		"SELECT qty, ok, contact, count(*) FROM buy GROUP BY 1, 2, 3 ORDER BY 2 DESC",
		"SELECT ok, contact, qty, count(DISTINCT cat) AS n, median(amount) FROM buy GROUP BY 1, 2, 3 ORDER BY n DESC LIMIT 25",
		"SELECT contact, ok, min(cat), avg(qty / 3), count(DISTINCT contact) FROM buy GROUP BY 1, 2 HAVING count(*) > 2",
		// A chunk table has neither ids nor the texts of cat, which HAVING, the order or an item that may fail can need.
		"SELECT cat, contact, max(qty) FROM buy GROUP BY 1, 2 HAVING count(*) > 1",
		"SELECT contact, cat, count(*) FROM buy GROUP BY 1, 2 HAVING cat LIKE '%7?%' OR contact LIKE '%77' ORDER BY 3 DESC LIMIT 30",
		"SELECT contact, cat, count(*) FROM buy GROUP BY 1, 2 ORDER BY 3 DESC, 2 DESC LIMIT 300",
		"SELECT contact, cat, sum(amount) FROM buy GROUP BY 1, 2 ORDER BY 3 LIMIT 20",
		"SELECT contact, cat, sum(amount) FROM buy GROUP BY 1, 2 ORDER BY 2 DESC LIMIT 20",
		"SELECT contact, length(cat), count(*) FROM buy GROUP BY contact, cat ORDER BY 3 DESC LIMIT 20",
		"SELECT qty, upper(cat), contact, count(*) FROM buy GROUP BY 1, 2, 3 HAVING qty > 1 ORDER BY 2 LIMIT 50",
	}) {
		q := bound(t, statement)
		want := groupsOf(t, q, models)
		for range 2 { // the shards meet in other tables each time
			got, err := grouped(t, rng, q, shards, answer.DefaultBudget)
			if err != nil {
				t.Fatalf("%s: %v", statement, err)
			}
			if !slices.Equal(got, want) || len(want) == 0 {
				t.Fatalf("groups differ of %s\ngot  %d %.1000q\nwant %d %.1000q", statement, len(got), got[:min(9, len(got))], len(want), want[:min(9, len(want))])
			}
		}
	}
}

// Ids that are integers are kept as such, until texts join them or they are too long to be ranked. They are ordered as texts.
func TestGroupsByContactsOfAnyIDs(t *testing.T) {
	rng := evaltest.Rand(t)
	const manyPurchases = 3000 // so that three shards have enough groups to be sorted in packed words
	for _, prefixes := range testseed.Sample(t, [][]string{{"1", "9", "25"}, {"B", "1", "9"}, {"1", "9", "B"}, {"1", "900000000000000"}}) {
		var models []*evaltest.Model
		var shards []*storage.Shard
		for _, prefix := range prefixes {
			m, s := evaltest.NewModelOf(t, rng, 0, prefix)
			m.Upsert(t, rng, s, 1100)
			m.Track(t, rng, s, evaltest.EventBuy, manyPurchases, func() string { return fmt.Sprint("c", rng.IntN(3)) })
			models, shards = append(models, m), append(shards, s)
		}
		for _, statement := range []string{
			"SELECT contact, cat, count(*) FROM buy GROUP BY 1, 2",
			"SELECT cat, contact, sum(amount) FROM buy GROUP BY 1, 2 ORDER BY 2 DESC",
			"SELECT contact, length(contact), cat FROM buy GROUP BY contact, cat LIMIT 1500",
			"SELECT contact, median(amount) FROM buy GROUP BY 1",
		} {
			q := bound(t, statement)
			want := groupsOf(t, q, models)
			for range 3 {
				got, err := grouped(t, rng, q, shards, answer.DefaultBudget)
				if err != nil || !slices.Equal(got, want) || len(want) < 1000 {
					t.Fatalf("%s with ids of %v: %d groups differ from the %d that are right (%v)", statement, prefixes, len(got), len(want), err)
				}
			}
		}
	}
}

// TestContactsFinishInTheirChunk: of groups that include the contact, a shard keeps and sends only what may be in the answer.
func TestContactsFinishInTheirChunk(t *testing.T) {
	_, shards := urlShards(t, evaltest.Rand(t), 3000)
	for statement, most := range map[string]int64{
		"SELECT contact, cat FROM buy GROUP BY 1, 2 ORDER BY count(*) DESC LIMIT 10": 300, // with those that tie
		"SELECT cat, contact FROM buy GROUP BY 1, 2 HAVING count(*) > 1":             1000,
	} {
		p, err := Compile(bound(t, statement), shards[0].Schema(), &shards[0].View, nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		sent := int64(0)
		err = p.Groups(t.Context(), func(rec arrow.Record) error {
			sent += rec.NumRows()
			return nil
		})
		if err != nil || sent == 0 || sent > most {
			t.Errorf("%s: %d groups were sent (%v), want at most %d", statement, sent, err, most)
		}
	}
	// A window function looks at groups beyond the limit.
	q := bound(t, "SELECT contact, cat, sum(count(*)) OVER () FROM buy GROUP BY 1, 2 LIMIT 1")
	p, err := Compile(q, shards[0].Schema(), &shards[0].View, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	table := aggregate.New(q, answer.DefaultBudget)
	if err := p.GroupInto(t.Context(), table); err != nil || table.Len() < cheapCodes {
		t.Errorf("%d groups are left for a window function (%v)", table.Len(), err)
	}
}

// TestGroupsByCounts holds terms that take a byte above some base against the same row by row.
func TestGroupsByCounts(t *testing.T) {
	rng := evaltest.Rand(t)
	m, s := evaltest.NewModel(t, rng, 1500)
	m.Track(t, rng, s, evaltest.EventBuy, 900, nil) // a model may have none
	for _, term := range []string{"count(buy)", "count(buy) + 1000", "count(buy) - 3"} {
		q := bound(t, "SELECT "+term+", count(*) FROM contacts GROUP BY 1")
		if fast, slow := groupedBy(t, q, &s.View, false), groupedBy(t, q, &s.View, true); !slices.Equal(fast, slow) || len(slow) < 2 {
			t.Errorf("%s has the groups %q, want %q", term, fast, slow)
		}
	}
}
