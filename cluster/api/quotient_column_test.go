package api

import (
	"testing"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/query/ast"
)

const (
	thirds = `CREATE EVENT buy (sku INT, qty INT)
		INSERT INTO buy (contact, sku, qty) VALUES ('a', 1, 1), ('b', 1, 1), ('c', 1, 2), ('a', 2, 1), ('b', 2, 2), ('c', 2, 2)`
	withAverages = "WITH a AS (SELECT sku, avg(qty) m, 1.0 * sum(qty) / count(qty) finer FROM buy GROUP BY 1) "
)

func TestAverageEqualsWhateverPassesItOn(t *testing.T) {
	t.Parallel()
	s := openService(t)
	converse(t, s, thirds)
	for _, same := range []string{
		"m", "finer", "m * 3 / 3", "max(m)", "avg(m)", "coalesce(m, 0)", "greatest(min(m), 0.5)", "nullif(m, 0)", "CASE WHEN m > 0 THEN m END",
		"CASE WHEN m < 0 THEN m ELSE avg(qty) END", "coalesce((SELECT min(m) FROM a WHERE sku = b.sku), 0)", "max(m) OVER (PARTITION BY b.sku)",
	} {
		text := withAverages + "SELECT 1 FROM (SELECT avg(qty) = " + same + " AS same FROM buy b JOIN a USING (sku) GROUP BY b.sku, m, finer) t WHERE same"
		for _, dialect := range []ast.Dialect{ast.Muster, ast.PostgreSQL} {
			stats, err := s.Query(t.Context(), Request{Base: "shop", Text: text, Dialect: dialect}, columnsSink{new(*arrow.Schema)})
			if err != nil || stats.Rows != 2 {
				t.Errorf("%s in %v: %d rows (%v), want 2", same, dialect, stats.Rows, err)
			}
		}
	}
}
