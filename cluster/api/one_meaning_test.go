package api

import (
	"strings"
	"testing"

	"github.com/musterdb/muster/query/ast"
)

// These conditions hold for the contact a of shopToJoin, in both dialects. Only the borrowed ones are stored in a form that the programs of
// data format 16 refuse.
var (
	borrowedConditions = []string{
		"to_char(born, 'yyyy-mm') = '2025-04'", "to_char(DATE '2011-01-02', 'IYYY-IW') = '2010-52'", "to_char(age, 'FM000') = '036'",
		"extract(isoyear FROM born) = 2025", "extract(MONTH FROM AGE(born, DATE '2025-01-01')) = 3", "date_part('day', age(born)) IS NOT NULL",
		"extract(hour FROM last(buy).time - first(buy).time) = 12", "extract(minute FROM last(buy).time - first(buy).time) = 30",
		"extract(hour FROM TIMESTAMPTZ '2025-03-29 17:30Z' AT TIME ZONE 'Asia/Tokyo') = 2",
		"(TIMESTAMPTZ '2025-03-29 17:30Z' AT TIME ZONE 'Asia/Tokyo')::date = '2025-03-30'",
		"date_trunc('month', first(buy).time, 'Asia/Tokyo') = '2025-02-28 15:00Z'", "DID buy[date_bin('1 hour', time, '2025-01-01') < time]",
		"born + make_interval(MONTHS => age) = '2028-04-02'", "born + (age || ' days')::interval = '2025-05-08'", "make_date(2025, 4, age - 34) = born",
		"lpad(plan, 4, '.') = '.pro'", "TRIM(LEADING 'p' FROM plan) = 'ro'", "substring(email FROM '@(.*)') = 'x'", "position(plan IN 'a pro') = 3",
		"regexp_replace(plan, 'P', 'f', 'i') = 'fro'", "format('%s!', plan) = 'pro!'", "trunc(age / 7.0, 2) = 5.14", "div(age, 10) = 3",
		"extract(isoyear FROM born + 1) = '2025'", "log(score) = 1",
		"plan LIKE plan", "plan ILIKE ANY (ARRAY['P%', 'x'])", "plan LIKE 'p' || '%' ESCAPE '!'", `'{"a":1}'::jsonb = '{"a": 1}'`,
		`json_build_object('a', json_build_object('b', age))::text = '{"a" : {"b" : 36}}'`,
	}
	respeltConditions = []string{
		"(age, plan) IN ((36, 'pro'))", "(age, plan) > (36, 'a')", "tags @> ARRAY['x']", "tags && '{x,z}'::text[]", "tags <@ '{x,y,z}'",
		"age = ANY (ARRAY[36, 1]::int[])", "age = ANY ('{36}')", "age IN (VALUES (36), (1))", "plan ~~ 'p%'", "age NOTNULL", "(age > 1) IS NOT UNKNOWN", "+age ^ 2 * .5 = 648",
		"trim(BOTH 'p' FROM plan) = 'ro'", "pg_catalog.upper(plan) = 'PRO'", "statement_timestamp() = now()",
		"datediff(day, born, DATE '2025-05-02') = 30", "week(born) = 14", "strftime(born, '%d %B') = '02 April'", "ifnull(age, 0) = 36",
		"if(age > 30, 1, 0) = 1", "date_add(born, INTERVAL '1 month') = '2025-05-02'", "list_contains(tags, 'x')",
	}
)

func answersInBothDialects(t *testing.T, s *Session, text, want string) {
	t.Helper()
	for _, dialect := range []ast.Dialect{ast.Muster, ast.PostgreSQL} {
		got, err := asCSVInDialect(s, dialect, text)
		if got = strings.Join(strings.Fields(got), " "); err != nil || got != want {
			t.Errorf("%s in %v: got %s (%v), want %s", text, dialect, got, err, want)
		}
	}
}

func TestConditionsOfOneMeaningCountAndAreSaved(t *testing.T) {
	t.Parallel()
	s := shopToJoin(t)
	for _, conditions := range [][]string{borrowedConditions, respeltConditions} {
		for _, condition := range conditions {
			answersInBothDialects(t, s, "COUNT id = 'a' AND "+condition, "1")
			definition := "CREATE OR REPLACE LIVE SEGMENT s AS id = 'a' AND " + condition
			if _, err := do(s, definition); err != nil {
				t.Errorf("%s: %v", definition, err)
				continue
			}
			answersInBothDialects(t, s, "COUNT IN SEGMENT s -- "+condition, "1")
		}
	}
}

func TestQueriesOfOneMeaning(t *testing.T) {
	t.Parallel()
	s := shopToJoin(t)
	for _, c := range [][2]string{
		{"SELECT sku, grouping(sku), count(*) FROM buy GROUP BY ROLLUP (sku) ORDER BY 1", "p,0,3 q,0,1 ,1,4"},
		{"SELECT date_trunc('month', time)::date, count(*) FROM buy GROUP BY GROUPING SETS ((1), ()) ORDER BY 1", "2025-03-01,1 2025-04-01,3 ,4"},
		{"SELECT to_char(time, 'IYYY-IW'), count(*) FROM buy GROUP BY to_char(time, 'IYYY-IW') ORDER BY 1", "2025-13,1 2025-14,2 2025-16,1"},
		{"SELECT week(time), count_if(amount > 5) FROM buy GROUP BY week(time) ORDER BY 1", "13,1 14,1 16,0"},
		{"SELECT datediff('day', min(time), max(time)) FROM (SELECT time FROM buy LIMIT 9) t", "21"},
		{"SELECT count(*) OVER w FROM buy WINDOW w AS (ORDER BY time::date RANGE INTERVAL '2 days' PRECEDING) ORDER BY time", "1 2 2 1"},
		{"SELECT count(*) OVER (ORDER BY time::date RANGE '2 days' PRECEDING) FROM buy ORDER BY time", "1 2 2 1"},
		{"SELECT count(*) FILTER (WHERE sku = 'p') OVER (ORDER BY time ROWS BETWEEN 2 PRECEDING AND 1 PRECEDING) FROM buy ORDER BY time", "0 1 1 1"},
		{"SELECT 1, l, 2 FROM (SELECT array_agg(amount ORDER BY time) AS l FROM buy) t", `1,"{10,20,NULL,5}",2`},
		{"SELECT sum(DISTINCT age), count(c.*), sum(CASE WHEN tags && ARRAY['x'] THEN 1 END) FROM contacts c LIMIT ALL", "56,4,1"},
		{"SELECT c.plan, count(*) FROM contacts c JOIN buy b ON b.contact = c.id GROUP BY c.id ORDER BY c.id FETCH FIRST ROW ONLY", "pro,2"},
		{"SELECT id FROM contacts WHERE age > ALL (SELECT amount FROM buy WHERE amount > 0)", "a"},
		{"SELECT count(*) FROM generate_series(DATE '2025-01-01', DATE '2025-03-01', '1 month')", "3"},
		{"SELECT extract(hour FROM gap), extract(minute FROM gap) FROM (SELECT max(time) - min(time) AS gap FROM buy WHERE contact = 'a') t", "12,30"},
	} {
		answersInBothDialects(t, s, c[0], c[1])
	}
}

func TestArgumentsKeepTheirDialect(t *testing.T) {
	t.Parallel()
	s := shopToJoin(t)
	converse(t, s, `SELECT trunc(age / 10, 1), div(age, 0) IS NULL, log(0) IS NULL FROM contacts WHERE id = 'a' => 3.6 | true | true
		UPDATE contacts SET tags = array_append(tags, 'z') WHERE id = 'a'
		COUNT tags HAS ALL ('x', 'z') => 1`)
	got, err := asCSVInDialect(s, ast.PostgreSQL, "SELECT dayofyear(born + age / 10) / 2 FROM contacts WHERE id = 'a'")
	if err != nil || got != "47" {
		t.Errorf("got %s (%v), want 47", got, err)
	}
}

func TestWordsOfPostgreSQLStayNames(t *testing.T) {
	t.Parallel()
	converse(t, openService(t), `UPSERT CONTACT 'a' SET age = 1, rollup = 2, cube = 3, grouping = 4, window = 5, both = ' x ', all = 6, pi = 7
		TRACK array FOR 'a' (n = 2)
		SELECT age, rollup, cube, grouping, window, pi FROM contacts GROUP BY age, rollup, cube, grouping, window, pi => 1 | 2 | 3 | 4 | 5 | 7
		SELECT all - 1, trim(both), age isnull, pi notnull FROM contacts => 5 | x | 1 | 7
		WITH recursive AS (SELECT max(age) over FROM contacts) SELECT over FROM recursive => 1
		SELECT sum(1 + array[n > 1].n), count(array[1 < n]) FROM contacts => 3 | 1`)
}

func TestPreparedStatementKeepsItsDialect(t *testing.T) {
	t.Parallel()
	s := openService(t)
	for dialect, want := range map[ast.Dialect]string{ast.Muster: "3.5", ast.PostgreSQL: "3"} {
		p, err := s.PrepareIn(t.Context(), "shop", "SELECT round(7 / 2, 1)::float", dialect)
		if err != nil {
			t.Fatal(err)
		}
		to := &csvSink{}
		_, err = s.Execute(t.Context(), p.ID, Request{}, to)
		if got := strings.TrimSuffix(strings.TrimSpace(string(to.text)), ".0"); err != nil || got != want {
			t.Errorf("%v: got %s (%v), want %s", dialect, got, err, want)
		}
		_, err = s.Execute(t.Context(), p.ID, Request{Dialect: ast.PostgreSQL}, &csvSink{})
		if (err == nil) != (dialect == ast.PostgreSQL) {
			t.Errorf("prepared in %v and run in postgresql: %v", dialect, err)
		}
	}
}
