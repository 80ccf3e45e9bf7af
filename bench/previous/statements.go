package main

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
)

// constants has, for a column of each type, values that some rows have and values between them.
var constants = map[string][]string{
	"age":     {"30", "44", "30.5"},
	"country": {"'PL'", "'DE'", "'pl'"},
	"born":    {"'1990-01-01'", "'1999-12-31'"},
	"spent":   {"1.99", "12.5", "3"},
	"score":   {"1.99", "12.5", "0.1"},
}

func comparison(r *rand.Rand, column string) string {
	a, b := oneOf(r, constants[column]...), oneOf(r, constants[column]...)
	return column + oneOf(r, " = "+a, " <> "+a, " < "+a, " >= "+a, " <= "+a, " IN ("+a+", "+b+")", " BETWEEN "+a+" AND "+b, " IS NULL")
}

// condition returns a condition on attributes and events, nested up to a depth.
func condition(r *rand.Rand, depth int) string {
	if depth > 0 {
		return oneOf(r, "", "NOT ") + "(" + condition(r, depth-1) + oneOf(r, " AND ", " OR ") + condition(r, r.IntN(depth)) + ")"
	}
	return oneOf(r,
		comparison(r, "age"), comparison(r, "country"), comparison(r, "born"), "consent", "email LIKE 'c1%'",
		fmt.Sprintf("DID purchase[sku = 'p%d']", r.IntN(20)),
		fmt.Sprintf("DID purchase AT LEAST %d TIMES", 1+r.IntN(8)),
		fmt.Sprintf("DID NOT purchase DURING '%s'", dayText(r.IntN(days))),
		fmt.Sprintf("%s(purchase.price) > %d", oneOf(r, "sum", "avg", "min", "max"), r.IntN(30)),
		fmt.Sprintf("last(purchase).time < '%s'", dayText(r.IntN(days))),
	)
}

func grouping(r *rand.Rand) string {
	key := oneOf(r, "p.sku", "c.country", "c.age / 10", "CAST(p.time AS DATE)", "extract(hour FROM p.time)", "coalesce(lower(c.country), '-')")
	aggregate := oneOf(r, "count(*)", "count(DISTINCT p.contact)", "sum(p.price)", "avg(p.price)", "max(p.time)", "round(sum(p.price * c.age), 1)")
	return "SELECT " + key + ", " + aggregate + " FROM purchase p JOIN contacts c ON c.id = p.contact GROUP BY 1 ORDER BY 1"
}

func change(r *rand.Rand, n int) string {
	return oneOf(r,
		"UPDATE contacts SET age = age + 1, tags = tags + 'x' WHERE "+condition(r, 1),
		"UPSERT CONTACT '"+customer(r)+"' SET country = NULL, consent = TRUE",
		fmt.Sprintf("TRACK purchase FOR '%s' AT '%s' (sku = 'p1', price = 5)", customer(r), dayText(r.IntN(days))),
		fmt.Sprintf("DELETE FROM purchase WHERE sku = 'p%d'", r.IntN(20)),
		fmt.Sprintf("MERGE CONTACT '%s' INTO '%s'", customer(r), customer(r)),
		"DELETE CONTACT '"+customer(r)+"' NOW",
		fmt.Sprintf("CREATE %s SEGMENT s%d AS %s", oneOf(r, "", "LIVE", "STATIC"), n, condition(r, 1)),
	)
}

// questions returns the steps that ask a query over HTTP, and over PostgreSQL's protocol in its dialect.
func questions(n int, text string) []step {
	overPostgres := func(in *instance) (outcome, error) {
		return in.postgres("postgresql", func(conn *pgconn.PgConn) (string, error) {
			result := conn.ExecParams(in.ctx, text, nil, nil, nil, nil).Read()
			var answer strings.Builder
			for _, field := range result.FieldDescriptions {
				fmt.Fprintln(&answer, field.Name, field.DataTypeOID)
			}
			for _, values := range result.Rows {
				fmt.Fprintf(&answer, "%q\n", values)
			}
			return answer.String(), result.Err
		})
	}
	return []step{
		{label: fmt.Sprint("http/", n), text: text, readOnly: true, do: statement(shopBase, text).do},
		{label: fmt.Sprint("postgres/", n), text: text, readOnly: true, do: overPostgres},
	}
}

// statementScenarios run random statements on one small shop.
func statementScenarios(seed uint64) (all []scenario) {
	const rounds = 40
	const schema = orderSchema + "; CREATE ATTRIBUTE score FLOAT"
	r := randomFor(seed, "statements")
	amount := func(row) string { return oneOf(r, "1.99", "12.50", "0.10", "3", "") }
	files := map[string]string{
		"people.csv": people(r, 0, customers).with("spent", amount).with("score", amount).csv(peopleColumns + " spent score"),
		"orders.csv": orders(r, "A", 150).csv(orderColumns),
	}
	add := func(name string, round func(n int) []step) {
		steps := []step{setUp(schema), script(shopBase, "COPY contacts FROM 'people.csv'; COPY purchase FROM 'orders.csv'")}
		for n := range rounds {
			steps = append(steps, round(n+1)...)
		}
		all = append(all, scenario{name: "statement/" + name, files: files, steps: steps})
	}
	for _, column := range slices.Sorted(maps.Keys(constants)) {
		add("compare-"+column, func(n int) []step { return questions(n, "SELECT count(*) FROM contacts WHERE "+comparison(r, column)) })
	}
	add("conditions", func(n int) []step {
		return questions(n, "SELECT id FROM contacts WHERE "+condition(r, 2)+" ORDER BY id")
	})
	add("groups", func(n int) []step { return questions(n, grouping(r)) })
	add("changes", func(n int) []step { return []step{statement(shopBase, change(r, n))} })
	return all
}
