package upgrade

import (
	"testing"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/print"
)

func TestTextsKeepTheirMeaning(t *testing.T) {
	for _, c := range []struct {
		form      Form
		old, want string
	}{
		{Expression, "greatest(score, 0) = 0", "CASE WHEN score IS NOT NULL THEN greatest(score, 0) END = 0"},
		{Expression, "least(greatest(a, -1), b + 1)", "CASE WHEN a IS NOT NULL AND b + 1 IS NOT NULL THEN least(greatest(a, -1), b + 1) END"},
		{
			Expression, "least(abs(least(a, 1)), 2)",
			"CASE WHEN abs(CASE WHEN a IS NOT NULL THEN least(a, 1) END) IS NOT NULL THEN least(abs(CASE WHEN a IS NOT NULL THEN least(a, 1) END), 2) END",
		},
		{Expression, "greatest(coalesce(a, now()), now())", ""},
		{Expression, "note = 'least(a, b)' AND \"greatest(\" > 1", ""},
		{Expression, "regexp_replace(regexp_replace(s, 'a', ')'), 'b', '')", "regexp_replace(regexp_replace(s, 'a', ')', 'g'), 'b', '', 'g')"},
		{Expression, "regexp_replace(s, 'a', '', '')", ""},
		{Expression, "DID v PER sku [count(*) >= 2] DURING '2025-01'", "DID v[time <= now()] PER sku [count(*) >= 2] DURING '2025-01'"},
		{Expression, "count(v[a OR b] PER sku [count(*) > 1] WITHIN 3d) > 1", "count(v[(a OR b) AND time <= now()] PER sku [count(*) > 1] WITHIN 3d) > 1"},
		{Expression, "DID a WITHOUT v[x] PER k [count(*) > 1] WITHIN 3d", "DID a WITHOUT v[x AND time <= now()] PER k [count(*) > 1] WITHIN 3d"},
		{Expression, "max(hour(v PER k [count(*) > 1].time) WITHIN 3d) > 1", "max(hour(v[time <= now()] PER k [count(*) > 1].time) WITHIN 3d) > 1"},
		{Expression, "DID SEQUENCE (v PER k [count(*) > 1] THEN w) WITHIN 3d", "DID SEQUENCE (v[time <= now()] PER k [count(*) > 1] THEN w) WITHIN 3d"},
		{Expression, "DID v PER sku WITHIN 3d OR DID v PER sku [count(*) > 1]", ""},
		{Expression, "a AND NOT IN TOP 1 BY x AMONG b = 1 AND c", "a AND NOT IN TOP 1 BY x AMONG (b = 1) AND c"},
		{
			Expression, "IN TOP 1 BY x AMONG y > least(z, 1) OR c",
			"IN TOP 1 BY x AMONG (y > CASE WHEN z IS NOT NULL THEN least(z, 1) END) OR c",
		},
		{Expression, "c AND IN TOP 1 BY x AMONG b", ""},
		{
			Fields, "email, least(a, 1), regexp_replace(s, 'a', '') AS t",
			`email, CASE WHEN a IS NOT NULL THEN least(a, 1) END AS "least(a, 1)", regexp_replace(s, 'a', '', 'g') AS t`,
		},
		{Mapping, "(id = regexp_replace(k, ' ', ''))", "(id = regexp_replace(k, ' ', '', 'g'))"},
		{CampaignOption("fields"), "(least(a, 1))", `(CASE WHEN a IS NOT NULL THEN least(a, 1) END AS "least(a, 1)")`},
		{Expression, "CAST(seen AS TEXT) = CAST(score AS VARCHAR(3))", "TRY_CAST(seen AS TEXT) = TRY_CAST(score AS VARCHAR(3))"},
		{Expression, "concat(a, '-', year(b), concat_ws('', c + 1))", "concat(TRY_CAST(a AS TEXT), '-', year(b), concat_ws('', TRY_CAST(c + 1 AS TEXT)))"},
		{Expression, "CAST(score * 2 AS INT) = CAST(lower(s) AS INT)", "CAST(CAST(score * 2 AS DECIMAL(0)) AS INT) = CAST(lower(s) AS INT)"},
		{Expression, "round(CAST(score AS DECIMAL), 1) > round(CAST(s AS DECIMAL(2)), 1)", "round(CAST(score AS DECIMAL) * 1, 1) > round(CAST(s AS DECIMAL(2)), 1)"},
		{Expression, "round(CAST(length(s) AS DECIMAL), 2)", "round(CAST(length(s) AS DECIMAL) * 1, 2)"},
		{Expression, "trim(trim(s, 'x')) = 'a'", `regexp_replace(trim(s, 'x'), '^[\pZ\t-\r\x85]+|[\pZ\t-\r\x85]+$', '', 'g') = 'a'`},
		{Expression, "substring(s, 2, 1) = substring(s, -3)", ""},
		{Mapping, "(id = substring(s, -3, 2))", "(id = substring(s, CASE WHEN -length(s) > -3 THEN -length(s) ELSE -3 END, 2))"},
		{Mapping, "(id = concat(trim(a), CAST(b AS INT)))", ""},
		{Expression, "hour(timezone('UTC', t)) = 2 AND timezone('UTC', t) + make_interval(days => 1) > u", ""},
		{Expression, "epoch(timezone('UTC', t) + 1h) > 0", "epoch(CAST(timezone('UTC', t) AS TIMESTAMPTZ) + 1h) > 0"},
		{Expression, "timezone('UTC', timezone('Asia/Tokyo', t))", ""},
		{
			Expression, "timezone('UTC', coalesce(timezone('Asia/Tokyo', t), u)) > t",
			"timezone('UTC', coalesce(CAST(timezone('Asia/Tokyo', t) AS TIMESTAMPTZ), u)) > t",
		},
		{Expression, "timezone('UTC', t)", "CAST(CAST(timezone('UTC', t) AS TIMESTAMPTZ) AS TIMESTAMP)"},
		{Expression, "t + CAST(concat(n, ' days') AS INTERVAL) < now()", ""},
		{Expression, "epoch(d + make_interval(days => n)) > 0", "epoch(CAST(d + make_interval(days => n) AS TIMESTAMPTZ)) > 0"},
		{Expression, "epoch(recency(buy) + make_interval(days => n)) > 0", ""},
		{Fields, "date_trunc('day', timezone('UTC', t))", ""},
		{Fields, "timezone('UTC', t), CAST(t AS TEXT)", `CAST(timezone('UTC', t) AS TIMESTAMPTZ) AS "timezone('UTC', t)", TRY_CAST(t AS TEXT) AS "CAST(t AS TEXT)"`},
		{Expression, "hour(timezone('UTC', CAST('2026-04-01' AS TIMESTAMP))) = 1", "hour(timezone('UTC', CAST('2026-04-01' AS TIMESTAMPTZ))) = 1"},
		{CampaignOption("at"), "greatest(seen, now())", "CASE WHEN seen IS NOT NULL THEN greatest(seen, now()) END"},
	} {
		if c.want == "" {
			c.want = c.old
		}
		if got := c.form.Text(c.old); got != c.want {
			t.Errorf("%s\n got %s\nwant %s", c.old, got, c.want)
		}
		if c.form.IsNew(c.want) || c.form.IsNew(c.old) != (c.old != c.want) {
			t.Errorf("%s is new: %t, and its result: %t", c.old, c.form.IsNew(c.old), c.form.IsNew(c.want))
		}
		stmt, err := parse.Statement(c.form.before + c.want + c.form.after)
		if err != nil {
			t.Errorf("%s: %v", c.want, err)
		} else if count, ok := stmt.(*ast.Count); ok && print.Expr(ast.Bare(count.Where)) != c.want {
			t.Errorf("%s is not canonical: %s", c.want, print.Expr(count.Where))
		}
	}
}

func TestNewWordsAreNew(t *testing.T) {
	for text, want := range map[string]bool{
		"seen + INTERVAL '1 day' < now()": true, "regexp_extract(s, 'a') = 'a'": true, "s = 'regexp_extract('": false, "seen + 1d < now()": false,
	} {
		if Expression.IsNew(text) != want {
			t.Errorf("%s is new: %t", text, !want)
		}
	}
}
