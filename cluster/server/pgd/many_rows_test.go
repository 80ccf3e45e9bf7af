package pgd

import (
	"fmt"
	"testing"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/storage/testseed"
)

// Random statements have too few rows for several batches, or for keys that are worth grouping.
func TestManyRowsOfAContactInEveryWay(t *testing.T) {
	testseed.SkipIfQuick(t)
	w, _ := startShops(t, newTally(), recordedSeed, recordedZone)
	w.everywhere(
		// One contact has more rows than a range of the least budget. Amounts need 64 bits only in later blocks, and gifts are null in earlier ones.
		"INSERT INTO buy (contact, time, n, amount, price, sku, gift) SELECT concat('d', CASE WHEN i % 3 = 0 THEN 7 ELSE i % 200 END), "+
			"TIMESTAMP '2025-01-01' + (i + i * 7 % 13) * 30m, 1000 + i, CASE WHEN i > 4000 THEN -1 ELSE 1 END * (i % 53) * 70001, i % 41 * 0.5, "+
			"CASE WHEN i % 11 > 0 THEN concat('s', i * i % 101 % CASE WHEN i < 2000 THEN 9 ELSE 50 END) END, CASE WHEN i > 2500 THEN i % 7 > 0 END FROM generate_series(1, 5000) g(i)",
		"INSERT INTO visit (contact, time, n, pages, page) SELECT concat('d', i % 230), TIMESTAMP '2025-01-01' + i * 2h, 1000 + i, i % 17, "+
			"concat('s', i % 31) FROM generate_series(1, 1000) g(i)")
	const numbered = "WITH b AS (SELECT contact, time, n, amount, sku, row_number() OVER (PARTITION BY contact ORDER BY time) AS r FROM buy) "
	for _, text := range []string{
		"SELECT n, gift, price, amount / 7.0, lag(amount) OVER w, lead(upper(sku)) OVER w FROM buy WINDOW w AS (PARTITION BY contact ORDER BY time DESC)",
		"SELECT n FROM (SELECT n, rank() OVER (PARTITION BY contact ORDER BY amount DESC) AS r FROM buy) t WHERE r <= 2",
		"SELECT k, earlier, count(DISTINCT contact) FROM (SELECT contact, k, lag(k) OVER (PARTITION BY contact ORDER BY time, n, k) AS earlier " +
			"FROM (SELECT contact, time, n, sku AS k FROM buy UNION ALL SELECT contact, time, n, page FROM visit) u) t GROUP BY 1, 2",
		numbered + "SELECT r, v.n FROM b FULL JOIN visit v ON v.contact = b.contact AND v.page = b.sku",
		numbered + "SELECT pages, sum(r) FROM b JOIN visit v ON v.contact = b.contact AND b.time > v.time AND b.time <= v.time + INTERVAL '9 days' GROUP BY 1",
		numbered + "SELECT x.sku, sum(y.amount) FROM b x JOIN b y ON x.contact = y.contact AND y.r = x.r + 1 GROUP BY 1",
		numbered + "SELECT n, sku FROM b ORDER BY r, sku, n LIMIT 9",
		"SELECT c, count(*), sum(s) FROM (SELECT count(DISTINCT sku) AS c, sum(n) AS s FROM buy GROUP BY contact, amount) t GROUP BY 1",
		"SELECT n FROM visit WHERE page IN (SELECT sku FROM buy WHERE n > 1000)",
		"SELECT n FROM visit WHERE page NOT IN (SELECT sku FROM buy WHERE n < 2000 AND sku IS NOT NULL)",
		"SELECT n FROM visit WHERE n + 4500 IN (SELECT n FROM buy)",
	} {
		if got := w.check(queryCase{text: text, dialect: ast.PostgreSQL, unordered: true}); len(got.rows) == 0 {
			t.Errorf("%s: %v", text, got)
		}
	}
	for _, path := range []fastpath.Path{fastpath.TopRanks, fastpath.DistinctKeys, fastpath.RangeJoin} {
		if w.switched[path] == 0 {
			t.Errorf("no statement took the fast path %q", path)
		}
	}
}

// The keys of the orders rise with the times of the rows: all strictly, with ties in some partitions, and with falls in some.
func TestWindowsOverArrivalOrderInEveryWay(t *testing.T) {
	w, _ := startShops(t, newTally(), recordedSeed, recordedZone)
	w.everywhere("INSERT INTO visit (contact, time, n, pages, page) SELECT concat('d', i % 50), TIMESTAMP '2025-01-01' + i * 2h, 1000 + i, " +
		"CASE WHEN i % 7 > 0 THEN i % 17 END, concat('s', i % 31) FROM generate_series(1, 400) g(i)")
	const tying = "CASE WHEN n % 37 = 0 THEN n - 50 ELSE n END"
	for _, order := range []string{"time", "time DESC", tying, tying + " DESC NULLS LAST", tying + ", n DESC", "CASE WHEN n % 37 = 0 THEN 0 ELSE n END"} {
		for _, functions := range []string{
			"row_number() OVER w, lag(page) OVER w, lead(pages, 1, -1) OVER w, sum(pages) OVER (w ROWS UNBOUNDED PRECEDING)",
			"rank() OVER w, dense_rank() OVER w",
			"count(*) OVER w, count(pages) OVER w, avg(pages) OVER w",
		} {
			text := fmt.Sprintf("SELECT n, %s FROM visit WHERE n > 1000 WINDOW w AS (PARTITION BY contact ORDER BY %s)", functions, order)
			before := w.switched[fastpath.ArrivalOrder]
			got := w.check(queryCase{text: text, dialect: ast.PostgreSQL, unordered: true})
			if len(got.rows) != 400 || w.switched[fastpath.ArrivalOrder] == before {
				t.Errorf("%s has %d rows, or did not take the fast path", text, len(got.rows))
			}
		}
	}
}
