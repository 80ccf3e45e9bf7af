package api

import (
	"fmt"
	"strings"
	"testing"

	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
)

// formulaCalls has a call of each function that has a formula, with its value for the contact a of shopToJoin.
var formulaCalls = map[string]string{
	"if(age > 30, 'old', plan)": "old", "count_if(age > 30)": "1", "bool_or(age < 30)": "false", "bool_and(age > 30)": "true",
	"approx_count_distinct(plan)": "1", "var_pop(age)": "0", "string_agg(plan, ', ' ORDER BY age DESC)": "pro",
	"percentile_cont(0.5) WITHIN GROUP (ORDER BY score)": "10", "percentile_disc(0.9) WITHIN GROUP (ORDER BY age)": "36",
	"quantile_cont(score, 0.25)": "10", "quantile_disc(age, 0.25)": "36",
	"percent_rank() OVER (ORDER BY age)": "0", "cume_dist() OVER (ORDER BY age)": "1",
	"sign(-age)": "-1", "trunc(-age / 10)": "-3", "width_bucket(age, 0, 100, 10)": "4",
	"left(plan, age - 34)": "pr", "left(plan, -2)": "p", "left(plan, 9)": "pro", "right(plan, age - 34)": "ro", "right(plan, -2)": "o", "right(plan, age)": "pro",
	"length(right(plan, 0))": "0", "instr(email, '@')": "2", "starts_with(plan, 'pr')": "true", "ends_with(plan, 'pr')": "false",
	"regexp_matches(plan, 'r.$')": "true", "concat_ws('-', plan, NULL, age)": "pro-36", "list_contains(tags, 'y')": "true", "array_length(tags, 1)": "2",
	"CAST(plan AS VARCHAR(2))": "pr", "count(DISTINCT (plan, age))": "1",
	"date(born + 30h)": "2025-04-03", "to_date('02.04.2025', 'DD.MM.YYYY')": "2025-04-02", "quarter(born)": "2", "week(born)": "14", "dayofyear(born)": "92",
	"minute(born + 61m)": "1", "dayname(born)": "Wednesday", "monthname(born)": "April", "extract(dow FROM born)": "3", "date_part('week', born)": "14",
	"extract(day FROM born + 49h - born)": "2", "extract(year FROM age(born + 400d, born))": "1", "datediff('month', born, born + 30d)": "1",
	"date_add(born, -1mo)": "2025-03-02", "date_sub(born, 2d)": "2025-03-31",
	"to_char(born, 'Dy DD.MM.YYYY')": "Wed 02.04.2025", "strftime(born, '%d %B')": "02 April", "date_format(born, '%Y-%m')": "2025-04",
}

func TestFormulasKeepTheirNames(t *testing.T) {
	t.Parallel()
	s := shopToJoin(t)
	called := map[string]bool{"regexp_like": true} // which only the dialect postgresql has under this name
	for call, want := range formulaCalls {
		called[call[:strings.Index(call, "(")]] = true
		for _, from := range []string{"contacts", "(SELECT * FROM contacts) c", "(SELECT * FROM contacts LIMIT 9) c"} {
			text := "SELECT " + call + " FROM " + from + " WHERE id = 'a'"
			to, err := do(s, text)
			if err != nil || to.String() != want {
				t.Errorf("%s is %s (%v), want %s", text, to, err, want)
			}
			sig, err := s.Signature(t.Context(), Request{Base: "shop", Text: text})
			if err != nil || sig.Columns.Field(0).Name != call {
				t.Errorf("%s has the columns %v (%v)", text, sig.Columns, err)
			}
		}
	}
	for _, f := range plan.Functions {
		if f.Class == plan.Formula && !called[f.Name] {
			t.Errorf("%s needs a call in formulaCalls", f.Name)
		}
	}
}

func TestNobodySeesAFormula(t *testing.T) {
	t.Parallel()
	s := shopToJoin(t)
	mustDo(t, s, "CREATE SEGMENT s AS week(born) = 14")
	for _, text := range []string{"DESCRIBE SEGMENT s", "EXPLAIN ENGLISH COUNT week(born) = 14", "EXPLAIN COUNT week(born) = 14", "EXPLAIN CONTACT 'a' IN SEGMENT s"} {
		if got := mustDo(t, s, text); !strings.Contains(got, "week(born)") || strings.Contains(got, "date_trunc") {
			t.Errorf("%s shows %s", text, got)
		}
	}
	for text, want := range map[string]string{
		"COUNT sign(plan) = 1":                         "sign takes numbers; plan is TEXT",
		"COUNT sign(trunc(plan)) = 1":                  "trunc takes numbers; plan is TEXT",
		"COUNT left(plan, score) = 'p'":                "left takes a whole number here; score is FLOAT",
		"COUNT left(plan) = 'p'":                       "these are not the arguments of left",
		"COUNT week(age) = 1":                          "week takes DATE or TIMESTAMP; age is INT",
		"COUNT ends_with(plan, email)":                 "ends_with takes a fixed text here",
		"COUNT if(age > 1, plan, age) = 1":             "if cannot be computed of these",
		"COUNT week('soon') = 1":                       "'soon' is not a date",
		"COUNT count_if(age > 1) > 1":                  "count_if(age > 1) is an aggregate over rows",
		"SELECT bool_or(age) FROM contacts":            "bool_or takes a condition; age is INT",
		"SELECT week(born) FROM contacts GROUP BY age": "born is neither in GROUP BY",

		"COUNT " + strings.Repeat("trunc(", 40) + "age" + strings.Repeat(")", 40) + " = 1": "too large",
	} {
		if _, err := do(s, text); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%.60s: got %v, want %s", text, err, want)
		}
	}
	converse(t, s, `SELECT date(time), count(*) FROM buy WHERE sku = 'q' GROUP BY CAST(time AS DATE) => 2025-04-01 | 1
		SELECT CAST(time AS DATE), count(*) FROM buy WHERE sku = 'q' GROUP BY date(time) => 2025-04-01 | 1
		SELECT count_if(age < 30) FILTER (WHERE plan = 'pro'), bool_or(age > 30) FILTER (WHERE plan = 'free') FROM contacts => 1 | false
		SELECT count_if(age < 30) FILTER (WHERE plan = 'pro') FROM (SELECT * FROM contacts) c => 1
		COUNT bool_or(buy.amount > 10) => 1
		COUNT id IN (SELECT contact FROM buy GROUP BY 1 HAVING count_if(amount > 5) = 2 AND count(DISTINCT (sku, amount)) = 2) => 1
		SELECT extract(day FROM span) FROM (SELECT max(time) - min(time) AS span FROM buy) b => 21
		SELECT 1, round(2.5), 7.0 / 2 => 1 | 3 | 3.5`)
}

func TestOrderedAggregates(t *testing.T) {
	t.Parallel()
	s := shopToJoin(t)
	converse(t, s, `SELECT string_agg(sku, '' ORDER BY time DESC), string_agg(DISTINCT sku, '+'), string_agg(DISTINCT sku, '+' ORDER BY sku DESC) FROM buy => ppqp | p+q | q+p
		SELECT sku, string_agg(contact, sku ORDER BY amount DESC NULLS FIRST) FROM buy GROUP BY 1 => p | bpapc; q | a
		SELECT plan, string_agg(email, NULL), count(*) FROM contacts GROUP BY 1 HAVING string_agg(id, '' ORDER BY id) <> 'b' => free | null | 1; pro | a@x | 2
		SELECT string_agg(id, ',' ORDER BY id) FILTER (WHERE age = 20), string_agg(id, ',') FILTER (WHERE age = 1) FROM contacts => c,d | null
		SELECT string_agg(id, ',') FROM contacts WHERE age = 1 => null
		SELECT string_agg(id, '') FROM (SELECT id FROM contacts ORDER BY id DESC) c => dcba
		SELECT id, (SELECT string_agg(sku, '' ORDER BY time) FROM buy b WHERE b.contact = c.id) FROM contacts c ORDER BY 1 => a | pq; b | p; c | p; d | null
		SELECT c.plan, string_agg(b.sku, '' ORDER BY b.amount) FROM contacts c JOIN buy b ON b.contact = c.id GROUP BY 1 => free | p; pro | pq; null | p
		SELECT percentile_cont(0.75) WITHIN GROUP (ORDER BY amount), percentile_cont(0.75) WITHIN GROUP (ORDER BY amount DESC) FROM buy => 15 | 7.5
		SELECT percentile_cont(0) WITHIN GROUP (ORDER BY amount), percentile_cont(1) WITHIN GROUP (ORDER BY amount) FROM buy => 5 | 20
		SELECT percentile_disc(0.333) WITHIN GROUP (ORDER BY amount), percentile_disc(0.334) WITHIN GROUP (ORDER BY amount) FROM buy => 5 | 10
		SELECT percentile_disc(0) WITHIN GROUP (ORDER BY sku DESC), percentile_disc(1) WITHIN GROUP (ORDER BY amount) FILTER (WHERE sku = 'p') FROM buy => q | 10
		SELECT percentile_cont(0.5) WITHIN GROUP (ORDER BY amount * 1h) / 1h FROM buy WHERE amount < 20 => 7.5
		SELECT percentile_cont(1.5) WITHIN GROUP (ORDER BY amount) FROM buy => INVALID
		SELECT string_agg(amount, ',') FROM buy => TYPE_MISMATCH
		SELECT string_agg(DISTINCT sku, ',' ORDER BY time) FROM buy => INVALID
		SELECT max(string_agg(sku, ',')) FROM buy => INVALID
		COUNT string_agg(plan, ',') = 'pro' => INVALID`)
	mustDo(t, s, "ALTER ATTRIBUTE email PERSONAL")
	converse(t, withToken(t, s, "reader ROLES read ON shop"), `SELECT string_agg(email, ',') FROM contacts => FORBIDDEN
		SELECT string_agg(id, ',' ORDER BY email) FROM contacts => FORBIDDEN`)
	converse(t, withToken(t, s, "counter ROLES count ON shop"), "SELECT string_agg(id, ',') FROM contacts => FORBIDDEN")
}

func TestStringAggIsNoWayAroundTheLimitsOfAnAnswer(t *testing.T) {
	t.Parallel()
	root := openService(t)
	manyContacts(t, root, 40_000)
	const all = "SELECT length(string_agg(id, '')) FROM contacts"
	converse(t, withToken(t, root, "reader ROLES read ON shop"), all+" WHERE n < 10 => 20\n"+all+" => FORBIDDEN")
	converse(t, withToken(t, root, "exporter ROLES export ON shop"), all+" => 228890")
	_, err := do(withToken(t, root, "small ROLES export ON shop WITH (memory = 1MB)"), all)
	wantCode(t, err, diag.Limit)
}
