package readtest

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"testing"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/storage/testseed"
)

// portableGrammar has forms whose meaning depends on the dialect or the zone. In each list of values, the first two have no operands.
var portableGrammar = map[string][]string{
	"<condition>": {
		"<int> / 10 = -3", "<int> / '7' < <int>", "N > <int>", `"camelCase" / 2 < <int>`, "n::numeric / 3 > <int> / 3",
		"greatest(<int>, m) > 0", "least(n, price, <int>) < 0", "greatest(n, -5) < <int>", "greatest(d, e) > '2020-01-03'",
		"coalesce(d - e, 0) <= <int>", "(d - <date>) / 7 = 0", "abs(d - e) + 1 > <int>", "d = '2020-01-01 10:00'",
		"(s || <text>) IS NULL", "s || n + 1 = 'a_b-30'", `<text> LIKE 'a\_%'`, `<text> NOT ILIKE 'A\_B'`, "<text> LIKE p",
		"regexp_replace(<text>, 'a', 'x') = 'xab'", `n / 2 < 0 OR s LIKE 'a!_%' ESCAPE '!' AND m > 0`,
		"n / 10 BETWEEN -3 AND <int>", "n / 10 NOT IN (0, -3)", "DID Buy[qty / 4 = 0] WITHIN 30d", "sum(buy.qty) / 4 > n / 10",
		"EXISTS (SELECT 1 FROM buy b WHERE b.contact = contacts.id AND b.qty / 4 = 0)",
		"n / 10 = 0 AND d < current_date - INTERVAL '30 days'",
		"floor(<int> / 10) = -3", "floor(<int>) / 10 = -3", "round(<int>::float / 2) = -2", "(n::float / 4)::int < <int>",
		"trim(<text>) = ''", "concat(n > 0, <text>) LIKE 't%'", "seen::text LIKE '%+01'",
		"extract(hour FROM seen + INTERVAL '100 days') = 0", "extract(hour FROM d + <int> * INTERVAL '1 week') = 0",
		"extract(hour FROM d::timestamp + INTERVAL '2400 hours') = 0", "d + <int> * INTERVAL '1 month' > e",
		"substring(<text>, <int> % 3) = s", "price::real <> price", "(n::real / 3)::numeric(9, 2) > <int>", "sqrt(abs(<int>)) > 2",
		"extract(isoyear FROM <date>) = integer '2020'", "<int>::smallint / 2 = -1", "s = ANY (ARRAY[p, <text>])", "to_char(seen, 'DD HH24') < '02'",
		"(SELECT count(*) FROM buy) / 7 = 11", "(SELECT avg(qty::int) FROM buy) > <int> / 10", "IN TOP 5 BY <int> / 7",
		"seen >= <date>", "seen IN (DATE '2020-01-01', DATE '2020-07-01')", "seen::date = <date>", "hour(seen) > 6", "years_since(seen) > 10",
		"date_trunc('month', seen) < <date>", "coalesce(seen, <date>) - 1mo < '2019-12-02'", "DID buy DURING TODAY", "seen::timestamp < d",
	},
	"<int>": {
		"n", "m", "(<int> / -3)", "(<int> / nullif(m, 0))", "(<int> % 4)", "(<int> - 7 / 2)", "least(<int>, <int>)",
		"coalesce(<int>, -1)", "(<date> - <date>)", "length(<text>)",
	},
	"<text>": {"s", "p", "(<text> || <text>)", "(<text> || <int>)", "coalesce(<text>, 'aab')"},
	"<date>": {"d", "e", "current_date", "DATE '2020-01-05'", "least(d, e)"},
}

var placeholder = regexp.MustCompile(`<[a-z]+>`)

func expandPortable(rng *rand.Rand, form string, depth int) string {
	return placeholder.ReplaceAllStringFunc(form, func(kind string) string {
		forms := portableGrammar[kind]
		if depth == 0 {
			forms = forms[:2]
		}
		return expandPortable(rng, forms[rng.IntN(len(forms))], depth-1)
	})
}

// TestPostgreSQLConditionsAreSaved tolerates no refusal. It compares the value of each contact, which may be null.
func TestPostgreSQLConditionsAreSaved(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	s := &saver{pair: startAlone(t), t: t, rng: rand.New(rand.NewPCG(testseed.Draw(t), 0))}
	must := func(dialect ast.Dialect, text string) string {
		got := s.send(text, nil, dialect)
		if got.err != nil {
			t.Errorf("%s in %s: %v", text, dialect, got.err)
		}
		return got.String()
	}
	for _, text := range portableBase(s.rng) {
		must(ast.Muster, text)
	}
	values := func(dialect ast.Dialect, cond string) string {
		return must(dialect, "SELECT id, ("+cond+") AS v FROM contacts ORDER BY id")
	}
	saved := func(dialect ast.Dialect, cond string) string {
		must(dialect, "CREATE OR REPLACE CAMPAIGN news FOR "+cond+" WITH (channel = mail)")
		return s.audience()
	}
	for _, form := range portableGrammar["<condition>"] {
		for round := range 6 {
			cond := expandPortable(s.rng, form, round%3)
			expect := func(what, got, want string) {
				if got != want {
					t.Errorf("%s: %s gives %.200q, not %.200q", cond, what, got, want)
				}
			}
			s.drawZone()
			want := values(ast.PostgreSQL, cond)
			stored := saved(ast.PostgreSQL, cond)
			expect(stored, values(ast.Muster, stored), want)
			must(ast.PostgreSQL, "CREATE OR REPLACE LIVE SEGMENT watched AS "+cond)
			expect("the segment", must(ast.PostgreSQL, "COUNT IN SEGMENT watched"), must(ast.PostgreSQL, "COUNT "+cond))
			if s.zone != nil { // a check has no zone
				continue
			}
			canonical := s.alone.Local().CheckConditionIn(t.Context(), "shop", cond, ast.PostgreSQL).Canonical
			for _, dialect := range []ast.Dialect{ast.Muster, ast.PostgreSQL} {
				expect(canonical, values(dialect, canonical), want)
				expect("saving it again", saved(dialect, canonical), stored)
			}
		}
	}
}

// portableBase returns the statements of a base with nulls and negative numbers, and with dates on both sides of a change of the clocks.
func portableBase(rng *rand.Rand) []string {
	out := []string{"CREATE BASE shop WITH (timezone = 'Europe/Warsaw', spread = 1)", "CREATE EVENT buy (qty INT)"}
	for _, attribute := range []string{"n INT", "m INT", "camelCase INT", "price DECIMAL(2)", "s TEXT", "p TEXT", "d DATE", "e DATE", "seen TIMESTAMP", "mailbox TEXT"} {
		out = append(out, "CREATE ATTRIBUTE "+attribute)
	}
	orNull := func(values ...string) string { return append(values, "NULL")[rng.IntN(len(values)+1)] }
	number := func() string { return orNull("-31", "-30", "-3", "0", "2", "39") }
	text := func() string { return orNull("'a_b'", "'aab'", `'a\_b'`, "''", "'\t'") }
	date := func() string { return orNull("'2020-01-01'", "'2020-01-06'", "'2020-07-01'", "'1969-12-30'") }
	for id := range 80 {
		out = append(out,
			fmt.Sprintf("UPSERT CONTACT 'c%d' SET n = %s, m = %s, camelCase = %s, price = %s, s = %s, p = %s, d = %s, e = %s, seen = %s",
				id, number(), number(), number(), orNull("-0.5", "1.25"), text(), text(), date(), date(), date()),
			fmt.Sprintf("TRACK buy FOR 'c%d' (qty = %s)", id, number()))
	}
	return append(out, "CREATE CHANNEL mail ADDRESS mailbox CONSENT (TRUE)")
}
