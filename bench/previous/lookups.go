package main

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
)

// keyProperties are what the key of a look-up can refer to.
var keyProperties = map[string]string{"int": "CREATE EVENT buy (sku INT)", "text": "CREATE EVENT buy (sku TEXT)"}

// productKeys have one order as numbers, and another as texts.
var productKeys = []string{"2", "9", "10", "35", "100"}

var lookupQueries = []string{
	"SELECT sku, stock FROM product ORDER BY sku",
	"SELECT max(sku) FROM product",
	"SELECT stock FROM product WHERE sku = '9'",
	"SELECT stock FROM product WHERE sku = 9",
	"SELECT stock FROM product WHERE sku IN ('2', '100') ORDER BY stock",
	"SELECT stock FROM product WHERE sku LIKE '1%' ORDER BY stock",
	"SELECT stock FROM product WHERE sku < '9' ORDER BY stock",
	"SELECT p.stock, count(b.sku) FROM product p LEFT JOIN buy b ON b.sku = p.sku GROUP BY 1 ORDER BY 1",
	"SELECT id FROM contacts WHERE DID buy[product.stock > 1] ORDER BY id",
}

// lookupChanges each run on a new look-up.
var lookupChanges = map[string]string{
	"upsert":     "UPSERT LOOKUP product '9' (stock = 50); UPSERT LOOKUP product '7' (stock = 70)",
	"delete":     "DELETE LOOKUP product '10'",
	"load-again": "UPSERT LOOKUP product '9' (stock = 50); COPY product FROM 'products.csv'",
}

// lookupWrites do so too, in the dialect postgresql.
var lookupWrites = map[string]string{
	"delete-one":   "DELETE FROM product WHERE sku = '10'",
	"delete-range": "DELETE FROM product WHERE sku < '9'",
	"update":       "UPDATE product SET stock = stock + 1 WHERE sku IN ('2', '100')",
	"insert":       "INSERT INTO product (sku, stock) VALUES ('9', 1), ('11', 1) ON CONFLICT DO NOTHING",
}

// pageReader returns the keys that a query has after a cursor. The query has %s in its place, unless the cursor is empty.
type pageReader func(in *instance, query, cursor string) (outcome, error)

// pageOverHTTP writes the cursor into the statement.
func pageOverHTTP(in *instance, query, cursor string) (outcome, error) {
	o, err := statement(shopBase, strings.Replace(query, "%s", "'"+cursor+"'", 1)).do(in)
	_, o.answer, _ = strings.Cut(o.answer, "\n") // the header
	return o, err
}

// pageOverPostgres sends the cursor as a parameter of the type text.
func pageOverPostgres(in *instance, query, cursor string) (outcome, error) {
	const textOID = 25
	var values [][]byte
	var types []uint32
	if cursor != "" {
		values = [][]byte{[]byte(cursor)}
		types = []uint32{textOID}
	}
	return in.postgres("muster", func(conn *pgconn.PgConn) (keys string, _ error) {
		result := conn.ExecParams(in.ctx, strings.Replace(query, "%s", "$1", 1), values, types, nil, nil).Read()
		for _, row := range result.Rows {
			keys += string(row[0]) + "\n"
		}
		return keys, result.Err
	})
}

// pagingLoop reads a look-up by keyset pagination. Its answer is which keys it has seen, in whatever order.
func pagingLoop(label string, read pageReader) step {
	const first, next = "SELECT sku FROM product ORDER BY sku LIMIT 2", "SELECT sku FROM product WHERE sku > %s ORDER BY sku LIMIT 2"
	return step{label: label, text: next, readOnly: true, do: func(in *instance) (outcome, error) {
		var seen []string
		o, err := read(in, first, "")
		for err == nil && o.answer != "" && len(seen) <= len(productKeys) {
			seen = append(seen, strings.Fields(o.answer)...)
			o, err = read(in, next, seen[len(seen)-1])
		}
		slices.Sort(seen)
		o.answer = strings.Join(seen, " ")
		return o, err
	}}
}

func lookupScenarios() (all []scenario) {
	files := map[string]string{"products.csv": "sku,stock\n", "buys.csv": "contact,time,sku\n"}
	for i, key := range productKeys {
		files["products.csv"] += fmt.Sprintf("%s,%d\n", key, i)
		files["buys.csv"] += fmt.Sprintf("c%d,%s,%s\n", i, dayText(i), key)
	}
	var queries []step
	for i, text := range lookupQueries {
		queries = append(queries, questions(i+1, text)...)
	}
	for _, kind := range slices.Sorted(maps.Keys(keyProperties)) {
		filled := []step{
			setUp(keyProperties[kind] + "; CREATE LOOKUP product (stock INT) KEY sku"),
			script(shopBase, "COPY product FROM 'products.csv'; COPY buy FROM 'buys.csv'"),
		}
		add := func(name string, steps ...step) {
			all = append(all, scenario{name: "lookup/" + kind + "/" + name, files: files, steps: slices.Concat(filled, steps)})
		}
		add("queries", queries...)
		add("paging", pagingLoop("constant", pageOverHTTP), pagingLoop("parameter", pageOverPostgres))
		add("unrelated-event", statement(shopBase, "TRACK viewed FOR 'c1' AT '"+dayText(0)+"' (sku = '9')"), statement(shopBase, "SELECT max(sku) FROM product"))
		for _, name := range slices.Sorted(maps.Keys(lookupChanges)) {
			add(name, script(shopBase, lookupChanges[name]))
		}
		for _, name := range slices.Sorted(maps.Keys(lookupWrites)) {
			add(name, writeInDialect(lookupWrites[name]))
		}
	}
	return all
}

func writeInDialect(text string) step {
	return step{text: text, do: func(in *instance) (outcome, error) {
		return in.postgres("postgresql", func(conn *pgconn.PgConn) (string, error) {
			result := conn.ExecParams(in.ctx, text, nil, nil, nil, nil).Read()
			return result.CommandTag.String(), result.Err
		})
	}}
}
