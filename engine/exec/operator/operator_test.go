package operator

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine/enginetest/evaltest"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/storage/testseed"
)

// tables has two with repeated keys, null keys, and keys that the other lacks.
const tables = `WITH RECURSIVE
	l(k, a) AS (VALUES (1, 10), (1, 11), (2, 12), (NULL, 13)),
	r(k, b) AS (VALUES (1, 20), (1, 21), (3, 22), (NULL, 23)) `

// answers are worked out from the rules of SQL. Spaces separate rows, which are sorted unless the statement ends with an order.
var answers = []struct{ statement, want string }{
	{"SELECT a, b FROM l JOIN r ON l.k = r.k", "10|20 10|21 11|20 11|21"},
	{"SELECT a, b FROM l LEFT JOIN r ON l.k = r.k AND b > a + 10", "10|21 11|null 12|null 13|null"},
	{"SELECT a, b FROM l RIGHT JOIN r ON l.k = r.k WHERE a IS NULL", "null|22 null|23"},
	{"SELECT a, b FROM l FULL JOIN r ON l.k = r.k AND b > a + 10", "10|21 11|null 12|null 13|null null|20 null|22 null|23"},
	{"SELECT a, b FROM l JOIN r ON l.k > r.k", "12|20 12|21"},
	{"SELECT a, b FROM l JOIN r ON l.k * 1.5 = r.k", "12|22"},
	{"SELECT a, b FROM l LEFT JOIN LATERAL (SELECT b FROM r WHERE r.k = l.k ORDER BY b DESC LIMIT 1) t ON TRUE", "10|21 11|21 12|null 13|null"},

	{"SELECT a FROM l WHERE k IN (SELECT k FROM r)", "10 11"},
	{"SELECT a FROM l WHERE k NOT IN (SELECT k FROM r)", ""},
	{"SELECT a FROM l WHERE k NOT IN (SELECT k FROM r WHERE b < 23)", "12"},
	{"SELECT a FROM l WHERE k NOT IN (SELECT k FROM r WHERE b < 0)", "10 11 12 13"},
	{"SELECT a FROM l WHERE NOT EXISTS (SELECT 1 FROM r WHERE r.k = l.k)", "12 13"},
	{"SELECT a, (SELECT count(*) FROM r WHERE r.k = l.k) FROM l", "10|2 11|2 12|0 13|0"},

	{"SELECT k, count(k), sum(a) FROM l GROUP BY k", "1|2|21 2|1|12 null|0|13"},
	{"SELECT count(*), sum(a) FROM l WHERE a < 0", "0|null"},
	{"SELECT k, count(*) FROM l WHERE a < 0 GROUP BY k", ""},
	{"SELECT k, sum(a) FROM l GROUP BY ROLLUP (k)", "1|21 2|12 null|13 null|46"},
	{"SELECT string_agg(CAST(k AS TEXT), '+' ORDER BY a DESC) FROM l", "2+1+1"},
	{"SELECT a, rank() OVER (ORDER BY k), sum(a) OVER (PARTITION BY k) FROM l", "10|1|21 11|1|21 12|3|12 13|4|13"},
	{"SELECT a, max(CAST(a AS TEXT)) OVER (PARTITION BY a % 2), min(CAST(k AS TEXT)) OVER (PARTITION BY a % 2) FROM l", "10|12|1 11|13|1 12|12|1 13|13|1"},
	{"SELECT a, CAST(avg(CAST(k AS FLOAT)) OVER (PARTITION BY a % 2) * 2 AS INT) FROM l", "10|3 11|2 12|3 13|2"},
	{"SELECT a, CAST(var_samp(CAST(k AS FLOAT)) OVER (PARTITION BY a % 2) * 2 AS INT) FROM l", "10|1 11|null 12|1 13|null"},
	{"SELECT a, CAST(var_samp(a * k) OVER (ORDER BY a ROWS 1 PRECEDING) * 2 AS INT) FROM l", "10|null 11|1 12|169 13|null"},
	{"SELECT mode() WITHIN GROUP (ORDER BY CAST(9 + n % 2 AS TEXT)) FROM generate_series(0, 99) s(n) GROUP BY n % 5 = 0", "10 10"},

	{"SELECT k FROM l UNION SELECT k FROM r", "1 2 3 null"},
	{"SELECT k FROM l INTERSECT SELECT k FROM r", "1 null"},
	{"SELECT k FROM l EXCEPT SELECT k FROM r", "2"},
	{", ring(n) AS (SELECT 0 UNION SELECT (n + 1) % 3 FROM ring) SELECT n FROM ring", "0 1 2"},

	{"SELECT a FROM l ORDER BY k DESC NULLS FIRST", "13 12 10 11"},
	{"SELECT a FROM l ORDER BY k NULLS LAST, a DESC LIMIT 2 OFFSET 1", "10 12"},
}

// countingAccount is the memory of a node.
type countingAccount struct{ reserved int64 }

func (a *countingAccount) Reserve(bytes int64) error {
	a.reserved += bytes
	return nil
}

func (a *countingAccount) Release(bytes int64) { a.reserved -= bytes }

func planOverTables(t *testing.T, statement string) *relational.Plan {
	t.Helper()
	stmt, dialect, err := parse.StatementIn(tables+statement, ast.PostgreSQL)
	if err != nil {
		t.Fatalf("%s: %v", statement, err)
	}
	p, err := relational.PlanSelect(t.Context(), stmt.(*ast.Select), evaltest.Schema(), bind.Options{Dialect: dialect})
	if err != nil {
		t.Fatalf("%s: %v", statement, err)
	}
	return p
}

const ampleBudget = 64 << 20

func discard(arrow.Record) error { return nil }

func TestAnswers(t *testing.T) {
	for _, c := range answers {
		var out evaltest.Collector
		err := Run(t.Context(), planOverTables(t, c.statement), Config{Budget: ampleBudget}, out.Take)
		if !strings.Contains(c.statement, "FROM l ORDER BY") {
			slices.Sort(out.Rows)
		}
		got := strings.TrimSuffix(strings.ReplaceAll(strings.Join(out.Rows, " "), "| ", " "), "|")
		if err != nil || got != c.want {
			t.Errorf("%s: %q, %v; want %q", c.statement, got, err, c.want)
		}
	}
}

// TestFailureAtEveryStep holds that no operator swallows an error, which would pass a part of an answer for all of it, or keeps memory.
func TestFailureAtEveryStep(t *testing.T) {
	errSpent := errors.New("spent")
	for _, c := range answers {
		p := planOverTables(t, c.statement)
		for failAt := 1; ; failAt++ {
			var account countingAccount
			steps := 0
			spend := func(int) error {
				steps++
				if steps == failAt {
					return errSpent
				}
				return nil
			}
			err := Run(t.Context(), p, Config{Budget: ampleBudget, Account: &account, Spend: spend}, discard)
			if account.reserved != 0 {
				t.Fatalf("%s keeps %d bytes after step %d", c.statement, account.reserved, steps)
			}
			if steps < failAt {
				break
			}
			if !errors.Is(err, errSpent) {
				t.Fatalf("%s returns %v after a failure at step %d", c.statement, err, failAt)
			}
		}
	}
}

func TestOperatorsThatKeepRowsStayWithinTheBudget(t *testing.T) {
	testseed.SkipIfQuick(t)
	const many = ", many(n) AS (SELECT * FROM generate_series(1, 300000)) "
	cfg := Config{Budget: 2 << 20}
	for _, statement := range []string{
		"SELECT n FROM many ORDER BY n DESC",
		"SELECT n, count(*) FROM many GROUP BY n",
		"SELECT rank() OVER (ORDER BY n) FROM many",
		"SELECT x.n FROM many x JOIN many y ON x.n = y.n",
	} {
		t.Run(statement, func(t *testing.T) {
			evaltest.WantCode(t, Run(t.Context(), planOverTables(t, many+statement), cfg, discard), diag.Limit)
		})
	}
	if err := Run(t.Context(), planOverTables(t, many+"SELECT n FROM many"), cfg, discard); err != nil {
		t.Errorf("rows that are only passed on: %v", err)
	}
}

func TestCancelEndsAStatement(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	err := Run(ctx, planOverTables(t, "SELECT generate_series(1, 300000)"), Config{Budget: ampleBudget}, func(arrow.Record) error {
		cancel()
		return nil
	})
	if !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
}

func TestScalarSubqueryOfSeveralRowsFails(t *testing.T) {
	p := planOverTables(t, "SELECT (SELECT b FROM r WHERE r.k = l.k) FROM l")
	if err := Run(t.Context(), p, Config{Budget: ampleBudget}, discard); err == nil || !strings.Contains(err.Error(), "more than one row") {
		t.Errorf("got %v", err)
	}
}
