package relational

import (
	"testing"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/parse"
)

func TestGroupsStayUnsortedOnlyWhereTheirOrderCannotShow(t *testing.T) {
	const stores = "(SELECT store, count(*) AS n FROM buy GROUP BY 1) s"
	const cities = " FULL JOIN (SELECT city, count(*) AS m FROM contacts GROUP BY 1) c ON city = store"
	for statement, want := range map[string]int{
		"SELECT max(n) FROM " + stores:                                                1,
		"SELECT n + m, count(*) FROM " + stores + cities + " GROUP BY 1":              2,
		"SELECT string_agg(store, ',') FROM " + stores:                                0,
		"SELECT store, m FROM " + stores + cities:                                     0,
		"SELECT store, m FROM " + stores + cities + " ORDER BY m LIMIT 3":             0,
		"SELECT sum(m) FROM (SELECT m FROM " + stores + cities + " LIMIT 3) AS three": 0,
	} {
		stmt, dialect, err := parse.StatementIn(statement, ast.PostgreSQL)
		if err != nil {
			t.Fatal(err)
		}
		p, err := PlanSelect(t.Context(), stmt.(*ast.Select), shopSchema(), bind.Options{Dialect: dialect})
		if err != nil {
			t.Fatal(err)
		}
		p.AllowShipping()
		if err := p.Place(nil); err != nil {
			t.Fatal(err)
		}
		got := 0
		for _, scan := range Leaves[*Scan](p.Root) {
			if scan.Query.InAnyOrder {
				got++
			}
		}
		if got != want {
			t.Errorf("%s: %d pieces are not sorted, want %d", statement, got, want)
		}
	}
}
