package api

import (
	"context"
	"testing"

	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/upgrade"
)

// Each condition held in release 0.3.0. It no longer does as it is written, and must after its rewriting.
func TestRewrittenConditionsKeepTheirMembers(t *testing.T) {
	t.Parallel()
	s := &recordedShop{t: t}
	_, s.Session = reopen(t, nil, node.Config{})
	t.Cleanup(func() { s.node.Close(context.Background()) })
	s.run("CREATE BASE shop WITH (timezone = 'Europe/Berlin')",
		`UPSERT CONTACT 'a' SET ts = '2026-03-28 16:30Z', u = '2026-10-25 00:30Z', f = 2.5e0, g = 1e-5, s = E' \tab\n', n = -9, d = '2026-03-28'`)
	for _, old := range []string{
		"trim(s) = 'ab'",
		"CAST(ts AS TEXT) = '2026-03-28T17:30:00+01:00'",
		"CAST(ts AS VARCHAR(12)) = '2026-03-28T1'",
		"concat_ws('/', ts, g) = '2026-03-28T17:30:00+01:00/0.00001'",
		"CAST(f AS INT) = 3",
		"epoch(d + make_interval(days => 30)) = 1777240800",
		"substring(s, n, 7) = s",
		"epoch(timezone('Asia/Tokyo', ts)) = 1774744200",
		"epoch(timezone('Asia/Tokyo', ts) + 2h) = 1774751400",
		"timezone('Asia/Tokyo', u) - timezone('UTC', u) = 10h",
		"epoch(timezone('Asia/Tokyo', CAST('2026-04-01 10:00' AS TIMESTAMP))) = 1775055600",
		"epoch(timezone('Asia/Tokyo', coalesce(timezone('UTC', ts), u))) = 1774740600",
		"CAST(timezone('UTC', ts) AS TEXT) = '2026-03-28T16:30:00+01:00'",
	} {
		s.run("CREATE OR REPLACE SEGMENT written AS "+old, "CREATE OR REPLACE SEGMENT rewritten AS "+upgrade.Expression.Text(old))
		if got := s.answer("COUNT IN SEGMENT rewritten AND NOT IN SEGMENT written"); got != s.answer("COUNT TRUE") {
			t.Errorf("%s: %s", old, got)
		}
	}

	s.run("CREATE ATTRIBUTE clock AS " + upgrade.Expression.Text("timezone('Asia/Tokyo', ts)"))
	for _, old := range []string{"epoch(timezone('UTC', clock)) = 1774747800", "epoch(clock) = 1774744200", "ts + CAST(concat(n, ' days') AS INTERVAL) < ts"} {
		if got := s.answer("COUNT " + upgrade.Expression.Text(old)); got != s.answer("COUNT TRUE") {
			t.Errorf("%s: %s", old, got)
		}
	}
}
