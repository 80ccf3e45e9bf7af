package write

import (
	"testing"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/storage/schema"
)

func TestWhichSumsTheShardAdds(t *testing.T) {
	for text, want := range map[string]bool{
		"o SET n = n + k WHERE k > 0":                                        true,
		"o SET n = n + 1, id = id WHERE id = '1'":                            true,
		"o SET n = n + j.n FROM j WHERE j.n > 0":                             true,
		"o SET n = n + 1 WHERE id IN (SELECT u.id FROM o u WHERE u.k > 0)":   true,
		"o SET n = n + 1, done = TRUE WHERE NOT public.o.done":               false,
		"o SET n = n + 1 WHERE EXISTS (SELECT 1 FROM j WHERE j.k > o.n)":     false,
		"o SET n = n + j.k, k = 0 FROM (SELECT * FROM o) j WHERE TRUE":       false,
		"o SET n = n + 1, k = 0 FROM o a JOIN j USING (k) WHERE a.id = o.id": false,
		"o SET n = n + (SELECT max(k) FROM o), k = 0 WHERE TRUE":             false,
		"o SET n = n + 1 FROM segments.due d WHERE d.id = contact":           false,
		"contacts SET n = n - j.k FROM j WHERE n >= j.k":                     false,
		"contacts SET n = coalesce(n, 0) + j.k FROM j WHERE n IS NULL":       false,
	} {
		stmt, err := parse.Statement("UPDATE " + text)
		if err != nil {
			t.Fatal(err)
		}
		s := stmt.(*ast.Update)
		isColumn := func(x ast.Expr) bool {
			n, ok := x.(*ast.Name)
			return ok && ast.Dotted(n.Parts) == "n"
		}
		rule := incrementsOf(s, &schema.Schema{}, []string{"id"})
		if got := rule.of(schema.Type{Kind: schema.KindInt}, s.Set[0].X, isColumn) != nil; got != want {
			t.Errorf("%s: %v, want %v", text, got, want)
		}
	}
}
