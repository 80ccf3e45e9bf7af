package pgd

import (
	"fmt"
	"maps"
	"math/big"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/storage/testseed"
)

// A statement keeps its answer if its expressions move into a CTE or a view, and if its subqueries get a LIMIT that cuts nothing off.

const idleLimit = " LIMIT 1000000000"

// checkRewritings compares a statement that has answered with its rewritten forms.
func (w *ways) checkRewritings(s queryCase, want *outcome) {
	tree, _, _ := parse.StatementIn(s.text, s.dialect)
	query, isSelect := tree.(*ast.Select)
	if want.err != nil || !isSelect {
		return
	}
	if limited := withIdleLimits(s.text); limited != s.text {
		w.sameAnswer("idle LIMITs", s, want, w.run(w.anywhere(), queryCase{text: limited, dialect: s.dialect}))
	}
	columns := make([]string, len(want.columns))
	for i := range columns {
		columns[i] = fmt.Sprint("column", i)
	}
	inner := s.text
	if query.Limit == nil && query.Offset == nil {
		inner += idleLimit
	}
	moved := fmt.Sprintf("WITH moved (%s) AS (%s) SELECT * FROM moved", strings.Join(columns, ", "), inner)
	w.sameAnswer("all columns in a CTE", s, want, w.run(w.anywhere(), queryCase{text: moved, dialect: s.dialect}))

	how := w.anywhere()
	view := fmt.Sprintf("CREATE OR REPLACE VIEW moved (%s) AS %s", strings.Join(columns, ", "), inner)
	if created := w.run(how, queryCase{text: view, dialect: s.dialect}); created.err != nil {
		w.Errorf("%s\nin the dialect %v: %v", view, s.dialect, created)
		return
	}
	w.sameAnswer("all columns in a view", s, want, w.run(how, queryCase{text: "SELECT * FROM moved", dialect: s.dialect}))
	w.must(how.deployment, "DROP VIEW moved")
}

func (w *ways) sameAnswer(rewriting string, s queryCase, want, got *outcome) {
	w.rewritten[rewriting]++
	want, got = atCommonScales(s, want, got)
	w.sameRows(fmt.Sprintf("in the dialect %v: %s", s.dialect, s.text), "with "+rewriting, want, got)
	if got.err == nil && !slices.Equal(got.types, want.types) {
		w.Errorf("%s\nhas the types %v, but with %s %v", s.text, want.types, rewriting, got.types)
	}
}

// atCommonScales rounds the columns to which one of two answers gives more decimals. An average of a subquery's quotients has the type
// that was released for its plan (rule 4.9), and must agree in every digit that both plans print.
func atCommonScales(s queryCase, a, b *outcome) (_, _ *outcome) {
	if s.dialect != ast.Muster || !strings.Contains(s.text, "avg(") || len(a.types) != len(b.types) {
		return a, b
	}
	return a.roundedLike(b, s.unordered), b.roundedLike(a, s.unordered)
}

func (o *outcome) roundedLike(other *outcome, unordered bool) *outcome {
	const quotientDecimals = 6
	out := *o
	out.types, out.rows = slices.Clone(o.types), slices.Clone(o.rows)
	for column := range o.types {
		scale := min(scaleOf(o.types[column]), scaleOf(other.types[column]))
		if o.types[column] == other.types[column] || scale < quotientDecimals {
			continue
		}
		out.types[column] = fmt.Sprint(scale, " decimals")
		ofOther := other.numbersIn(column)
		for i, row := range out.rows {
			cells := strings.Split(row, "|")
			if value, isNumber := new(big.Rat).SetString(cells[1+column]); isNumber {
				cells[1+column] = roundedAgain(value, scale, ofOther)
			}
			out.rows[i] = strings.Join(cells, "|")
		}
	}
	if unordered {
		slices.Sort(out.rows)
	}
	return &out
}

func (o *outcome) numbersIn(column int) map[string]bool {
	numbers := map[string]bool{}
	for _, row := range o.rows {
		if value, isNumber := new(big.Rat).SetString(strings.Split(row, "|")[1+column]); isNumber {
			numbers[value.RatString()] = true
		}
	}
	return numbers
}

// roundedAgain rounds a printed number to fewer decimals. An exact half may itself have been rounded up, as 0.4499 is to 0.450, so it
// also agrees with its other neighbour. The mirror image of any other number has too many decimals to be in the other answer.
func roundedAgain(printed *big.Rat, scale int, ofOther map[string]bool) string {
	rounded, _ := new(big.Rat).SetString(printed.FloatString(scale))
	mirrored := new(big.Rat).Add(printed, printed)
	mirrored.Sub(mirrored, rounded)
	if ofOther[mirrored.RatString()] {
		return mirrored.RatString()
	}
	return rounded.RatString()
}

func TestOnlyAHalfAgreesWithBothNeighbours(t *testing.T) {
	for thousandths, want := range map[int64]string{449: "2/5", 450: "2/5", 451: "1/2", 550: "3/5"} {
		if got := roundedAgain(big.NewRat(thousandths, 1000), 1, map[string]bool{"2/5": true}); got != want {
			t.Errorf("0.%d: got %s, want %s", thousandths, got, want)
		}
	}
}

// scaleOf is 0 for a type that is no decimal.
func scaleOf(arrowType string) (scale int) {
	var precision int
	if _, err := fmt.Sscanf(arrowType, "decimal(%d, %d)", &precision, &scale); err != nil {
		return 0
	}
	return scale
}

var nestingTokens = regexp.MustCompile(`'[^']*'|\(SELECT |[()]| LIMIT | OFFSET | FETCH | UNION `)

// withIdleLimits gives a LIMIT to each subquery that has none, and is no recursion.
func withIdleLimits(text string) string {
	needsLimit := []bool{false} // for each open parenthesis
	return nestingTokens.ReplaceAllStringFunc(text, func(token string) string {
		innermost := len(needsLimit) - 1
		switch {
		case token[0] == '(':
			needsLimit = append(needsLimit, token != "(")
		case token == ")":
			if needsLimit[innermost] {
				token = idleLimit + token
			}
			needsLimit = needsLimit[:innermost]
		case token[0] == ' ' && (token != " UNION " || strings.Contains(text, "RECURSIVE")):
			needsLimit[innermost] = false
		}
		return token
	})
}

func init() { maps.Copy(sqlRules, quotientRules) }

// quotientRules decide on all digits of a quotient, which PostgreSQL does not have. @ stands for the expression that moves.
var quotientRules = map[string][]string{
	"ratio": {"(amount / 3.0)", "{quotient}", "(price / nullif(amount, 0))", "(amount / nullif(price, 0))", "(amount / (SELECT sum(price) FROM buy))",
		"(n / 7000000000.0)", "({ratio} + {ratio})", "({ratio} * {ratio})", "coalesce({ratio}, {int})", "({ratio} - (SELECT avg(n / nullif(price, 0)) FROM buy))"},
	"rate": {"avg(amount)", "avg({ratio})", "sum({ratio})", "max({ratio})", "min({ratio})", "(sum(price) / count(*))", "({rate} - {rate})",
		"({rate} / nullif({rate}, 0))"},
	"decided": {"@", "@", "round(@ * 1000000, 2)", "floor(@ * 3)", "ceil(@ * 21)", "@ * 3 {compare} round(@ * 3)", "abs(@ - 4)", "@ * 3 % 1 = 0",
		"concat(round(@, 2), '%')", "greatest(@, 4 / 3.0)", "CAST(@ AS FLOAT)", "CAST(@ AS DECIMAL(18, 9))"},
	"added": {"sum(@)", "avg(@)", "min(@)", "max(@)", "sum(@ * 3)"},
	"overAll": {"{added} OVER ()", "@ {compare} avg(@) OVER ()", "{added} OVER (ORDER BY #{frame})", "rank() OVER (ORDER BY @{direction})",
		"@ - lag(@) OVER (ORDER BY #)", "count(*) OVER (PARTITION BY @)", "sum(@) OVER (ORDER BY #) = sum(@) OVER ()"},
}

// movedForms have a key (#), an expression (@), what follows FROM buy where the expression is computed, and a statement over these rows.
var movedForms = [][4]string{
	{"n", "{ratio}", "{some}", "SELECT #, {decided}, {overAll} FROM rows ORDER BY 1"},
	{"n", "{ratio}", "{some}", "SELECT #, {decided} AS v FROM rows ORDER BY @{direction}, 1 LIMIT 12"},
	{"contact", "{ratio}", "{some}", "SELECT #, {added}, count(DISTINCT @), stddev(@) FROM rows GROUP BY 1 ORDER BY 2, 1"},
	{"gift", "{ratio}", "{some}", "SELECT #, {added}, percentile_disc(0.5) WITHIN GROUP (ORDER BY @) FROM rows GROUP BY 1 ORDER BY 1"},
	{"n", "{ratio}", "{some}", "SELECT @ + 0 * #, count(*) FROM rows GROUP BY 1 ORDER BY 1"},
	{"n", "{ratio}", "{some}", "SELECT @ FROM rows {setOperator} SELECT pages / 3.0 FROM visit ORDER BY 1"},
	{"n", "{ratio}", "{some}", "SELECT #, @ IN (SELECT pages / 3.0 FROM visit), @ = (SELECT max(@) FROM rows) FROM rows ORDER BY 1"},
	{"{owner}", "{rate}", "{some} GROUP BY 1", "SELECT #, {decided} AS v FROM rows ORDER BY @{direction}, 1"},
	{"{owner}", "{rate}", "{some} GROUP BY 1", "SELECT #, {decided}, {overAll} FROM rows ORDER BY 1"},
}

// checkQuotients runs statements with an expression in its place, and in a CTE.
func checkQuotients(t *testing.T, counts *tally, seed uint64, count int) {
	w, _ := startShops(t, counts, seed, recordedZone)
	r := rand.New(rand.NewPCG(seed, 1))
	for i := range count {
		parts := oneOf(r, movedForms)
		for k := range parts {
			parts[k] = sqlWriter{r, sqlRules, eventsTable, map[string]string{}}.expand(parts[k], 2+r.IntN(2))
		}
		key, expression, rows, statement := parts[0], parts[1], "buy"+parts[2], parts[3]
		inPlace := queryCase{text: strings.NewReplacer("#", key, "@", expression, "rows", rows).Replace(statement), dialect: ast.PostgreSQL}
		if i%2 == 0 {
			inPlace.dialect = ast.Muster
		}
		want := w.check(inPlace)
		if want.err != nil {
			continue
		}
		moved := inPlace
		moved.text = fmt.Sprintf("WITH t AS (SELECT %s AS k, %s AS q FROM %s) ", key, expression, rows) +
			strings.NewReplacer("#", "k", "@", "q", "rows", "t").Replace(statement)
		w.sameAnswer("the expression in its place", moved, w.check(moved), want)
		w.checkRewritings(moved, want)
	}
}

// Only a small quotient shows more than 18 decimals in its FLOAT.
func TestApproximateQuotientsKeepTheirDigitsInEveryWay(t *testing.T) {
	testseed.SkipIfQuick(t)
	w, _ := startShops(t, newTally(), recordedSeed, recordedZone)
	const small = "n / 7000000000.0 * ((amount / 3.0 - (SELECT avg(n / nullif(price, 0)) FROM buy)) * (amount / 3.0))"
	for _, total := range []string{"max(@)", "min(@)", "median(@)", "percentile_disc(0.75) WITHIN GROUP (ORDER BY @)"} {
		text := "SELECT gift, " + strings.Replace(total, "@", small, 1) + " FROM buy GROUP BY 1 ORDER BY 1"
		if got := w.check(queryCase{text: text, dialect: ast.PostgreSQL}); got.err != nil {
			t.Errorf("%s: %v", text, got.err)
		}
	}
}

// Only all digits, or only the first 21, tell these quotients apart.
func TestCloseQuotientsAreSortedAndGroupedAlikeInEveryWay(t *testing.T) {
	testseed.SkipIfQuick(t)
	w, _ := startShops(t, newTally(), recordedSeed, recordedZone)
	const approximate = "(SELECT avg(n / nullif(price, 0)) FROM buy)"
	for _, quotient := range []string{
		"1762050596 + n / 7000000000.0",
		"(9000000000000000000 + n * 1.0) / (9000000000000000001 + n * 1.0)",
		approximate + " / 1000000000.0 / (n + 1) * (n + 1)",
		"n * " + approximate + " / 7000000000.0 / 7000000000.0 / 100.0",
		approximate + " + n / 7000000000.0 / 7000000000.0 / 100.0",
		approximate + " / (n + 1) * (n + 1)",
	} {
		for _, form := range []string{
			"SELECT n FROM buy ORDER BY @ DESC, n LIMIT 40",
			"SELECT n, @ FROM buy ORDER BY 2, 1",
			"SELECT @, count(*), min(n) FROM buy GROUP BY 1 ORDER BY 1",
			"SELECT gift, min(@), max(@), percentile_disc(0.5) WITHIN GROUP (ORDER BY @) FROM buy GROUP BY 1 ORDER BY 1",
			"SELECT n, rank() OVER (ORDER BY @), max(@) OVER () FROM buy ORDER BY 1",
		} {
			for _, dialect := range []ast.Dialect{ast.Muster, ast.PostgreSQL} {
				s := queryCase{text: strings.ReplaceAll(form, "@", quotient), dialect: dialect}
				got := w.check(s)
				if got.err != nil {
					t.Errorf("%s: %v", s.text, got.err)
				}
				w.checkRewritings(s, got)
			}
		}
	}
}

// To put groups in order, each of their quotients takes 72 bytes. With more, statements that fit 0.2.0's limits would be refused.
func TestGroupsOfQuotientsFitTheirMemory(t *testing.T) {
	testseed.SkipIfQuick(t)
	w, _ := startShops(t, newTally(), recordedSeed, recordedZone)
	how := w.usual()
	how.budget = 4
	w.must(how.deployment, "CREATE EVENT cell (x INT, y INT)")
	w.must(how.deployment, "INSERT INTO cell (contact, time, x, y) SELECT 'a', '2025-01-01', x, y FROM generate_series(1, 150) g(x), generate_series(1, 150) h(y)")
	got := w.run(how, queryCase{text: "SELECT x / 7.0, y / 7.0, count(*) FROM cell GROUP BY 1, 2 LIMIT 1"})
	if want := []string{"|0.1428571|0.1428571|1"}; got.err != nil || !slices.Equal(got.rows, want) {
		t.Errorf("got %v, want %q", got, want)
	}
}

// Flattening knows no types, so it must not decide one, nor where a sum is rounded.
func TestDaysAndSumsOfFloatsAreAlikeInEveryWay(t *testing.T) {
	testseed.SkipIfQuick(t)
	w, _ := startShops(t, newTally(), recordedSeed, recordedZone)
	const days = "WITH t AS (SELECT n, date_trunc('week', time) AS d FROM buy) "
	for _, text := range []string{
		days + "SELECT n, CAST(d AS TEXT) AS a, epoch(d) AS b, d + 7d AS c, coalesce(d, DATE '2020-01-01') AS e FROM t ORDER BY 1",
		days + "SELECT CAST(d AS TEXT) AS a, CAST(max(d) AS TEXT) AS b, count(*) AS c FROM t GROUP BY d ORDER BY 1",
		"SELECT id, (SELECT sum(weight / 7) FROM buy) AS a, (SELECT avg(weight / 7) FROM buy WHERE gift) AS b FROM contacts ORDER BY 1",
		"SELECT (SELECT sum(weight / 7) FROM buy) AS a, (SELECT avg(weight / 7) FROM buy) AS b",
		"SELECT c.vip, sum(b.weight / 7) AS a, avg(b.weight / 7) AS b FROM contacts c LEFT JOIN buy b ON b.contact = c.id GROUP BY 1 ORDER BY 1",
		"SELECT gift, count(DISTINCT (1762050596 + n / 7000000000.0, gift)) AS a FROM buy GROUP BY 1 ORDER BY 1",
	} {
		if got := w.check(queryCase{text: text, dialect: ast.Muster}); got.err != nil {
			t.Errorf("%s: %v", text, got.err)
		}
	}
}
