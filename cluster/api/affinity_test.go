package api

import (
	"strings"
	"testing"
)

// shopWithBaskets has c1 to c3 with tea and milk, c1 and c4 with tea and jam, and c1 with milk again, an hour later.
func shopWithBaskets(t *testing.T) *Session {
	s := openService(t)
	converse(t, s, `CREATE EVENT line (sku TEXT, n INT, invoice TEXT)
		CREATE ATTRIBUTE salary INT PERSONAL
		UPSERT CONTACT 'c1' SET salary = 9
		TRACK line FOR 'c1' AT '2026-01-01 11:00' (sku = 'milk', n = 2, invoice = 'b')
		TRACK line FOR 'c1' AT '2026-01-01 10:02' (sku = 'jam', n = -1, invoice = 'a')
		TRACK line FOR 'c4' AT '2026-01-01 10:00' (sku = 'tea', n = 1, invoice = 'a')
		TRACK line FOR 'c4' AT '2026-01-01 10:02' (sku = 'jam', n = -1, invoice = 'a')`)
	for _, id := range []string{"c1", "c2", "c3"} {
		converse(t, s, "TRACK line FOR '"+id+"' AT '2026-01-01 10:00' (sku = 'tea', n = 1, invoice = 'a')\n"+
			"TRACK line FOR '"+id+"' AT '2026-01-01 10:01' (sku = 'milk', n = 2, invoice = 'a')")
	}
	return s
}

func TestLookupOfAffinity(t *testing.T) {
	t.Parallel()
	s := shopWithBaskets(t)
	converse(t, s, `CREATE LOOKUP also KEY sku AS AFFINITY line.sku PER invoice => look-up also created with 3 rows
		SELECT id, first(line).also.partner_1, first(line).also.partner_2, first(line).also.partner_3 FROM contacts WHERE id = 'c4' => c4 | milk | jam | null
		CREATE LOOKUP also KEY sku AS AFFINITY line.sku => EXISTS
		CREATE LOOKUP IF NOT EXISTS also KEY sku AS AFFINITY line.nothing
		CREATE LOOKUP other (a TEXT) KEY sku AS AFFINITY line.sku => INVALID
		CREATE LOOKUP other KEY partner_1 AS AFFINITY line.sku => INVALID
		CREATE OR REPLACE LOOKUP also (a TEXT) KEY sku => SYNTAX
		CREATE LIVE SEGMENT offered AS DID line[also.partner_2 = 'jam']
		SELECT count(*) FROM contacts WHERE IN SEGMENT offered => 4
		CREATE OR REPLACE LOOKUP also KEY sku AS AFFINITY line.sku LIMIT 1 => CONFLICT
		CREATE OR REPLACE LOOKUP also KEY invoice AS AFFINITY line.sku => CONFLICT
		CREATE OR REPLACE LOOKUP also KEY sku AS AFFINITY line.n => CONFLICT
		COUNT LEFT SEGMENT offered WITHIN 1d => 0
		CREATE OR REPLACE LOOKUP also KEY sku AS AFFINITY line[sku <> 'jam'].sku LIMIT 2 => look-up also replaced with 2 rows
		COUNT LEFT SEGMENT offered WITHIN 1d => 4
		CREATE LOOKUP numbers KEY n AS AFFINITY line.n LIMIT 1 => look-up numbers created with 3 rows
		SELECT n, numbers.partner_1 FROM line GROUP BY 1, 2 => -1 | 1; 1 | 2; 2 | 1
		CREATE LOOKUP nothing KEY n AS AFFINITY line.n AMONG FALSE => look-up nothing created with 0 rows`)
	converse(t, withToken(t, s, "d ROLES define ON shop"), "CREATE LOOKUP x KEY sku AS AFFINITY line.sku => FORBIDDEN")
	converse(t, withToken(t, s, "c ROLES count ON shop"), "CREATE LOOKUP x KEY sku AS AFFINITY line.sku => FORBIDDEN")
}

func TestFunnelAndAffinityUnderAMinimum(t *testing.T) {
	t.Parallel()
	root := shopWithBaskets(t)
	const funnel = "FUNNEL (line[sku = 'tea'] THEN line[sku = 'milk'] THEN line[sku = 'jam'])"
	converse(t, withToken(t, root, "k ROLES count ON shop WITH (minimum = 3)"),
		funnel+` => 1 | 4 | null | 1 | null; 2 | 3 | null | 0.75 | 0.75; 3 | null | null | null | null
		FUNNEL (line) GROUP BY count(line) => 2 | 1 | 3 | null | 1 | null
		FUNNEL (line) GROUP BY id => FORBIDDEN
		FUNNEL (line[contact = 'c1']) => FORBIDDEN
		AFFINITY line.sku => milk | 1 | tea | 3 | 1 | 1; tea | 1 | milk | 3 | 0.75 | 1
		AFFINITY line[contact = 'c1'].sku => FORBIDDEN
		AFFINITY line.sku PER invoice => FORBIDDEN`)
	converse(t, withToken(t, root, "r ROLES read ON shop"), `FUNNEL (line[contact.salary > 1]) => FORBIDDEN
		FUNNEL (line) GROUP BY salary => FORBIDDEN
		AFFINITY line[contact.salary > 1].sku => FORBIDDEN
		AFFINITY line.sku AMONG salary > 1 => FORBIDDEN
		AFFINITY line.contact.salary => INVALID`)
}

func TestFunnelAndAffinityAreExplained(t *testing.T) {
	t.Parallel()
	s := shopWithBaskets(t)
	for text, want := range map[string]string{
		"EXPLAIN FUNNEL (line THEN line) GROUP BY salary":       "funnel of 2 steps",
		"EXPLAIN ANALYZE FUNNEL (line THEN line)":               "total: 2 rows",
		"EXPLAIN AFFINITY line.sku AMONG salary > 1":            "the best 3 partners",
		"EXPLAIN ANALYZE AFFINITY line.sku":                     "total: 6 rows",
		"EXPLAIN ENGLISH FUNNEL (line THEN line WITHIN 1h)":     "they did line, then line within",
		"EXPLAIN ENGLISH AFFINITY line.sku PER invoice LIMIT 2": "for each sku the 2 that most values of invoice",
		"EXPLAIN FORMAT JSON AFFINITY line.sku":                 `"affinity"`,
	} {
		if got := mustDo(t, s, text); !strings.Contains(got, want) {
			t.Errorf("%s:\n%s\nwant %s in it", text, got, want)
		}
	}
}

func TestWaterfallAsAValue(t *testing.T) {
	t.Parallel()
	root := shopWithBaskets(t)
	converse(t, root, `CREATE WATERFALL taste AS sweet: DID line[sku = 'jam'], plain
		CREATE WATERFALL pay AS high: salary > 5, low
		CREATE LIVE SEGMENT sweet AS taste = 'sweet'
		COUNT IN SEGMENT sweet => 2
		DROP WATERFALL taste => CONFLICT
		COUNT DID line[contact.taste = 'sweet'] => INVALID
		COUNT DID line[contact.pay = 'high'] => 1
		SELECT taste, pay, count(*) FROM contacts GROUP BY WATERFALL taste, pay => sweet | high | 1; sweet | low | 1; plain | low | 2
		UPSERT CONTACT 'c2' SET taste = 'an attribute'
		TRACK line FOR 'c2' (sku = 'jam')
		COUNT IN SEGMENT sweet => 3
		COUNT ENTERED SEGMENT sweet WITHIN 1d AND id = 'c2' => 1
		SELECT taste, waterfall(taste) FROM contacts WHERE id = 'c2' => an attribute | sweet
		COUNT waterfall(sweet) = 'x' => INVALID
		EXPLAIN CONTACT 'c2' WHERE pay = 'low' AND waterfall(taste) = 'sweet'`)
	converse(t, withToken(t, root, "r ROLES read, define ON shop"), `SELECT id, pay FROM contacts => FORBIDDEN
		COUNT waterfall(pay) = 'high' => FORBIDDEN
		CREATE SEGMENT rich AS pay = 'high' => FORBIDDEN
		SELECT waterfall(taste) FROM contacts WHERE id = 'c3' => plain`)
}
