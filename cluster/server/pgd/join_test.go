package pgd

import (
	"testing"

	"github.com/jackc/pgx/v5/pgproto3"
)

func TestJoinsAndSubselects(t *testing.T) {
	c := newServer(t, Config{Dialect: "muster"}).connect()
	c.script(
		"WITH contacts AS (SELECT * FROM contacts WHERE id = 'a') SELECT sum(age) AS n FROM contacts", `<n:20> ["31"] SELECT 1 Z:I`,
		"SELECT count(*) AS n FROM (SELECT * FROM contacts LIMIT 10) t", `<n:20> ["2"] SELECT 1 Z:I`,
	)
	const text = "SELECT a.id, b.ltv FROM contacts a JOIN (SELECT * FROM contacts WHERE age = $1 LIMIT $2) b ON a.age > b.age + $3"
	c.expect("…20 20 20…<id:25,ltv:1700> Z:I", &pgproto3.Parse{Name: "s", Query: text}, &pgproto3.Describe{ObjectType: 'S', Name: "s"}, flushAll)
	values := [][]byte{[]byte("31"), []byte("5"), []byte("0")}
	c.expect(`["b" "19.99"] SELECT 1 Z:I`, &pgproto3.Bind{PreparedStatement: "s", Parameters: values}, &pgproto3.Execute{}, flushAll)
}

// A sum of bigints is a numeric, whose quotient keeps its fraction, though in a plan it is an INT as a count is.
func TestTypesOfTheDialectPassThroughSubselects(t *testing.T) {
	const totals = "(SELECT count(*) AS n, sum(age) AS s, 1 AS one, avg(age) / 3 AS q FROM contacts WHERE id = 'a') t"
	newServer(t, Config{}).connect().script(
		"SET muster.dialect = 'postgresql'", "… Z:I",
		"SELECT n / 2 AS x, s / 2 AS x, one, round(q, 8) FROM "+totals+" CROSS JOIN (SELECT id FROM contacts LIMIT 1) c",
		`<x:20,x:1700,one:23,round:1700> ["0" "15.5…" "1" "10.33333333"] SELECT 1 Z:I`,
	)
}

func TestOperatorsOfArraysTestSets(t *testing.T) {
	c := newServer(t, Config{}).connect()
	c.script(
		`SELECT tags @> '{x,"y z"}'::text[], tags @> ARRAY['x', 'w'], '{x}' <@ tags, tags <@ '{x,w}', tags <@ '{x,"y z",w}', tags && '{w,x}', '{w}' && tags, tags @> tags `+
			"FROM contacts ORDER BY id", `… ["t" "f" "t" "f" "t" "t" "f" "t"] ["" "" "" "" "" "" "" ""] SELECT 2 Z:I`,
		"SELECT tags @> '{x,NULL}' FROM contacts", "ERROR:42601… Z:I",
		// What is stored has Muster's words.
		"CREATE SEGMENT s AS tags @> '{x}'", "NOTICE(segment s created) CREATE Z:I",
	)
}
