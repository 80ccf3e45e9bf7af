package api

import (
	"fmt"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/query/ast"
)

const (
	thirds = `CREATE EVENT buy (sku INT, qty INT)
		INSERT INTO buy (contact, sku, qty) VALUES ('a', 1, 1), ('b', 1, 1), ('c', 1, 2), ('a', 2, 1), ('b', 2, 2), ('c', 2, 2)`
	withAverages = "WITH a AS (SELECT sku, avg(qty) m, 1.0 * sum(qty) / count(qty) finer, sum(qty) total FROM buy GROUP BY 1) "
)

func TestAverageEqualsWhateverPassesItOn(t *testing.T) {
	t.Parallel()
	s := openService(t)
	converse(t, s, thirds)
	for _, same := range []string{
		"m", "max(m)", "avg(m)", "coalesce(m, 0)", "greatest(min(m), 0.5)", "nullif(m, 0)", "CASE WHEN m > 0 THEN m END",
		"CASE WHEN m < 0 THEN m ELSE avg(qty) END", "coalesce((SELECT min(m) FROM a WHERE sku = b.sku), 0)", "max(m) OVER (PARTITION BY b.sku)",
	} {
		text := withAverages + "SELECT 1 FROM (SELECT avg(qty) = " + same + " AS same FROM buy b JOIN a USING (sku) GROUP BY b.sku, m) t WHERE same"
		for _, dialect := range []ast.Dialect{ast.Muster, ast.PostgreSQL} {
			stats, err := s.Query(t.Context(), Request{Base: "shop", Text: text, Dialect: dialect}, columnsSink{new(*arrow.Schema)})
			if err != nil || stats.Rows != 2 {
				t.Errorf("%s in %v: %d rows (%v), want 2", same, dialect, stats.Rows, err)
			}
		}
	}
}

func TestRoundedColumnsWarnWhereTheyMislead(t *testing.T) {
	t.Parallel()
	s := openService(t)
	converse(t, s, thirds)
	const shares = "WITH s AS (SELECT contact, count(*) / sum(count(*)) OVER () AS part FROM buy GROUP BY 1) "
	const having = withAverages + "SELECT 1 FROM buy b JOIN a USING (sku) GROUP BY b.sku, m HAVING "
	// The hint's remedy.
	converse(t, s, "SELECT sum(part) > 0.999999999 FROM (SELECT contact, CAST(count(*) / sum(count(*)) OVER () AS FLOAT) AS part FROM buy GROUP BY 1) s => true")
	for text, warns := range map[string]bool{
		shares + "SELECT sum(part) FROM s":                                                           true,
		shares + "SELECT sum(part) OVER (ORDER BY contact) FROM s":                                   true,
		shares + "SELECT sum(x) FROM (SELECT 100 * part AS x FROM s UNION ALL SELECT part FROM s) t": true,
		shares + "SELECT max(part), sum(CASE WHEN part > 0 THEN 1 END) FROM s":                       false,
		withAverages + "SELECT 1 FROM a JOIN a b ON a.m = b.finer":                                   true,
		withAverages + "SELECT sum(a.total) FROM a JOIN a b ON a.m = b.m":                            false,

		having + "avg(qty) - m > 0": true,
		having + "m / avg(qty) < 1": true,
		having + "avg(qty) > m":     false,
		having + "sum(qty) - m > 0": false,

		strings.Replace(shares, "count(*)", "CAST(count(*) AS FLOAT)", 1) + "SELECT sum(part) FROM s": false,
	} {
		for _, dialect := range []ast.Dialect{ast.Muster, ast.PostgreSQL} {
			stats, err := s.Query(t.Context(), Request{Base: "shop", Text: text, Dialect: dialect}, columnsSink{new(*arrow.Schema)})
			if err != nil || strings.Contains(fmt.Sprint(stats.Warnings), "rounded") != (warns && dialect == ast.Muster) {
				t.Errorf("%s in %v: %v, %v", text, dialect, stats.Warnings, err)
			}
		}
	}
}
