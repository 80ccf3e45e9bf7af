package api

import (
	"fmt"
	"strings"
	"testing"

	"github.com/musterdb/muster/query/ast"
)

// Drivers cut a value to the type that is announced.
func TestParameterTypeKeepsFractions(t *testing.T) {
	t.Parallel()
	s := openService(t)
	converse(t, s, `UPSERT CONTACT 'a' SET n = 1, p = 10.50, f = 1e0, ok = TRUE, seen = now()
		TRACK buy FOR 'a' (amount = 1.25)`)
	const onConflict = "INSERT INTO contacts AS c (id) VALUES ('a') ON CONFLICT (id) DO UPDATE "
	for text, want := range map[string]string{
		"SET n = p * $1":                   "DECIMAL",
		"SET p = n * $1":                   "DECIMAL",
		"SET f = n / $1":                   "FLOAT",
		"SET p = p + n / $1":               "INT",
		"SET n = sum(buy.amount) * $1":     "DECIMAL",
		"SET f = greatest(n, f, $1)":       "FLOAT",
		"SET n = least(n + $1, 100)":       "INT",
		"SET p = greatest(0, p - $1)":      "DECIMAL",
		"SET p = coalesce($1, 0)":          "DECIMAL",
		"SET n = n + $1 - $2":              "INT INT",
		"SET p = -$1 * $2 + 1":             "DECIMAL DECIMAL",
		"SET f = (seen - $1) / 1d":         "",
		"SET ok = seen > $1":               "",
		"WHERE p <= $1 OR $1 = 0":          "DECIMAL",
		"WHERE p > greatest(0, $1, p / 2)": "DECIMAL",
		"WHERE $1 BETWEEN 0 AND p":         "DECIMAL",
		"WHERE $1 IN (n, p)":               "DECIMAL",
		"WHERE $1 IS DISTINCT FROM p":      "DECIMAL",

		"SELECT CASE WHEN n IS NULL THEN 0 WHEN ok THEN $1 ELSE p END FROM contacts": "DECIMAL",
		"INSERT INTO contacts (id, n) VALUES ('a', coalesce($1, 0))":                 "INT",
		onConflict + "SET n = c.n + abs(excluded.p) * $1 - c.n / $2":                 "DECIMAL INT",
	} {
		switch {
		case strings.HasPrefix(text, "SET"):
			text = "UPDATE contacts " + text + " WHERE TRUE"
		case strings.HasPrefix(text, "WHERE"):
			text = "SELECT id FROM contacts " + text
		}
		for _, dialect := range []ast.Dialect{ast.Muster, ast.PostgreSQL} {
			sig, err := s.SignatureAssuming(t.Context(), Request{Base: "shop", Text: text, Dialect: dialect}, nil)
			var kinds []string
			for i := range len(sig.ParamTypes) {
				kinds = append(kinds, sig.ParamTypes[fmt.Sprint(i+1)].Kind.String())
			}
			if got := strings.Join(kinds, " "); err != nil || got != want {
				t.Errorf("%s in %v: %q (%v), want %q", text, dialect, got, err, want)
			}
		}
	}
}
