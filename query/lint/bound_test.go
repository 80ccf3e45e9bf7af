package lint

import (
	"strings"
	"testing"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/parse"
)

func TestWithValues(t *testing.T) {
	values := map[string]ast.Literal{
		"day": {Kind: ast.LitText, Text: "2026-12-01"}, "noon": {Kind: ast.LitText, Text: "2026-12-01 12:00"},
		"one": {Kind: ast.LitInt, Text: "1"}, "nine": {Kind: ast.LitInt, Text: "9"}, "none": {Kind: ast.LitNull},
	}
	literal := func(p *ast.Param) *ast.Literal {
		l := values[p.Name]
		l.At = p.At
		return &l
	}
	for text, want := range map[string]string{
		"COUNT signup_at <= $day":                                   "first midnight of '2026-12-01'",
		"COUNT signup_at <= $noon":                                  "",
		"COUNT DID open[time BETWEEN $day AND $day]":                "BETWEEN ends at the first midnight",
		"COUNT age BETWEEN $nine AND $one":                          "the larger end stands first",
		"UPDATE contacts SET age = 1 WHERE city = $none":            "a comparison with NULL",
		"COUNT $none::text IS NULL OR city = $none":                 "",
		"COUNT count(open) >= $one":                                 "",
		"COUNT age = $one OR age = $nine OR age = 3":                "",
		"COUNT DID NOT open[campaign = $day] WITHIN 3d":             "less than 3d ago",
		"SELECT 1 FROM open a, purchase b WHERE b.time <= $day":     "b.time is an instant",
		"SELECT 1 FROM open a, purchase b WHERE b.category <= $day": "",
	} {
		stmt, err := parse.Statement(text)
		if err != nil {
			t.Fatal(text, err)
		}
		sch := shop()
		got := Look(stmt, sch).WithValues(stmt, sch, literal).Warnings
		if want == "" && len(got) > 0 || want != "" && (len(got) != 1 || !strings.Contains(got[0].Msg, want)) {
			t.Errorf("%s\n got %v\nwant %q", text, got, want)
		}
	}
}
