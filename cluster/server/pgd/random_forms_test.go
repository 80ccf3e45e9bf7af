package pgd

import (
	"slices"
	"strings"
)

// The forms of random statements, and the tables and joins that they read. sqlRules has their expressions.

// sqlTable is what may stand after FROM: the columns that it has of each type, and those that tell its rows apart.
type sqlTable struct {
	from, rowKey string
	columns      map[string][]string
}

func columnsByType(ints, num, float, texts, truth, date, time string) map[string][]string {
	return map[string][]string{
		"intColumn": strings.Fields(ints), "numColumn": {num}, "floatColumn": {float}, "textColumn": strings.Fields(texts),
		"boolColumn": {truth}, "dateColumn": {date}, "timeColumn": {time},
	}
}

var (
	contactsTable = sqlTable{"contacts", "id", columnsByType("age", "ltv", "score", "email plan", "vip", "born", "seen")}
	eventsTable   = sqlTable{"buy", "n", columnsByType("amount", "price", "weight", "sku contact", "gift", "due", "time")}
	joinedColumns = columnsByType("b.amount c.age", "b.price", "c.score", "b.sku c.plan", "c.vip", "c.born", "b.time")

	selfJoinedColumns = columnsByType("a.amount b.amount", "a.price", "b.weight", "a.sku b.contact", "b.gift", "a.due", "b.time")
)

// sqlForm is a kind of statement over some tables.
type sqlForm struct {
	kind   string
	tables []sqlTable
	texts  []string
}

var (
	rowForms = []string{
		"SELECT {shown}, {shown} FROM {from}{where} ORDER BY {rowKey} LIMIT 12",
		"SELECT {rowKey} FROM {from}{where} ORDER BY {sortable}{direction}, {rowKey} LIMIT 6",
		"SELECT count(*) FROM {from} WHERE {bool}",
	}
	groupForms = []string{
		"SELECT {total}, {total} FROM {from}{where}",
		"SELECT {key}, {total} FROM {from}{where} GROUP BY 1 ORDER BY 1{direction} LIMIT 8",
		"SELECT $key AS k, {exactTotal} AS v FROM {from} GROUP BY $key HAVING count(*) > 1 ORDER BY v{direction}, k LIMIT 6",
		"SELECT DISTINCT({key}) FROM {from}{where} ORDER BY 1{direction} LIMIT 8",
	}
	windowForms    = []string{"SELECT $key, {window} FROM {from}{where} GROUP BY 1 ORDER BY 1 LIMIT 8"}
	rowWindowForms = []string{
		"SELECT {rowKey}, {rowWindow} FROM {from}{where} ORDER BY {rowKey} LIMIT 12",
		"SELECT {rowWindow}, {rowWindow} FROM {from} ORDER BY {rowKey} LIMIT 12",
		"SELECT {running} OVER w, rank() OVER o, {running} OVER (w ORDER BY {rowOrder}{frame}) FROM {from} " +
			"WINDOW w AS (PARTITION BY {key}), o AS (w ORDER BY {sortable}{direction}) ORDER BY rank() OVER o, {rowKey} LIMIT 12",
	}
	allForms = slices.Concat(rowForms, groupForms, windowForms, rowWindowForms[:1])

	plainTables = []sqlTable{contactsTable, eventsTable}
	// No shard can finish a SELECT over these, so the asked node computes it.
	limitedTables = []sqlTable{
		{"(SELECT * FROM contacts ORDER BY id LIMIT 25) contacts", "id", contactsTable.columns},
		{"(SELECT * FROM buy ORDER BY n LIMIT 70 OFFSET 5) buy", "n", eventsTable.columns},
		{"(SELECT * FROM buy WHERE n % 2 = 0 UNION ALL SELECT * FROM buy WHERE n % 4 = 1) buy", "n", eventsTable.columns},
	}
	singleTables = slices.Concat(plainTables, plainTables, limitedTables)

	joinsOnTheContact = []sqlTable{
		{"buy b JOIN contacts c ON c.id = b.contact", "b.n", joinedColumns},
		{"buy b {join} contacts c ON b.contact = c.id{andAlso}", "c.id, b.n", joinedColumns},
		{"contacts c LEFT JOIN buy b ON c.id = b.contact{andAlso}", "c.id, b.n", joinedColumns},
		{"contacts c {join} (SELECT contact, sum(amount) AS amount, max(price) AS price, min(sku) AS sku, max(time) AS time FROM buy GROUP BY 1) b ON b.contact = c.id",
			"c.id, b.contact", joinedColumns},
		{"buy b JOIN contacts c ON c.id = b.contact {join} products p ON p.sku = b.sku", "b.n, p.sku",
			columnsByType("p.cost b.amount", "b.price", "c.score", "p.category c.plan", "c.vip", "c.born", "b.time")},
		{"buy {join} products USING (sku)", "n, sku", columnsByType("cost amount", "price", "weight", "category sku", "gift", "due", "time")},
	}
	otherJoins = []sqlTable{
		{"buy b {join} contacts c ON {equalKeys}{andAlso}", "c.id, b.n", joinedColumns},
		{"contacts c {join} buy b ON {equalKeys}", "c.id, b.n", joinedColumns},
		{"contacts c LEFT JOIN buy b ON b.amount > c.age + 30 OR b.due = c.born", "c.id, b.n", joinedColumns},
		{"contacts c CROSS JOIN (SELECT * FROM buy WHERE n < 4) b", "c.id, b.n", joinedColumns},
		{"(SELECT * FROM contacts WHERE vip) c, (SELECT * FROM buy WHERE gift AND amount > 30) b", "c.id, b.n", joinedColumns},
		{"buy a {join} buy b ON a.contact = b.contact AND b.time > a.time", "a.n, b.n", selfJoinedColumns},
		{"buy a {join} buy b ON a.due = b.due{andAlso}", "a.n, b.n", selfJoinedColumns},
		{"buy b {join} visit v ON v.contact = b.contact AND v.time BETWEEN b.time - INTERVAL '30 days' AND b.time", "b.n, v.n",
			columnsByType("v.pages b.amount", "b.price", "b.weight", "v.page b.sku", "b.gift", "b.due", "v.time")},
		{"contacts c {join} buy b ON b.contact = c.id {join} visit v ON v.contact = c.id", "c.id, b.n, v.n",
			columnsByType("v.pages c.age", "b.price", "c.score", "v.page b.sku", "c.vip", "c.born", "b.time")},
	}

	sqlForms = []sqlForm{
		{"rows", singleTables, rowForms},
		{"groups", singleTables, groupForms},
		{"windows", singleTables, slices.Concat(windowForms, rowWindowForms)},
		{"joins on the contact", joinsOnTheContact, allForms},
		{"other joins", otherJoins, allForms},
		{"set operators", singleTables, []string{
			"SELECT $key AS k FROM {from} WHERE {bool} {setOperator} SELECT $key FROM {from} WHERE {bool} ORDER BY 1{direction} LIMIT 8",
			"SELECT {number} FROM {from}{where} {setOperator} SELECT {number} FROM {from} ORDER BY 1{direction} LIMIT 8",
			"SELECT {time}, {textColumn} FROM {from} {setOperator} SELECT {time}, {textColumn} FROM {from}{where} ORDER BY 1{direction}, 2 LIMIT 8",
			"SELECT count(*), sum(v) / 2 FROM (SELECT {int} AS v FROM {from} {setOperator} SELECT {int} FROM {from} {setOperator} SELECT pages FROM visit) t",
			"SELECT 'all' AS part, count(*) FROM {from} UNION ALL SELECT {text}, {measure} FROM {from} GROUP BY 1 ORDER BY 1{direction}, 2 LIMIT 8",
			"(SELECT {date} AS d FROM {from} ORDER BY {rowKey} LIMIT 3) {setOperator} (SELECT {date} FROM {from} ORDER BY {rowKey} DESC LIMIT 9) ORDER BY d",
		}},
		{"with", singleTables, []string{
			"WITH t AS (SELECT {key} AS k, {measure} AS v FROM {from} GROUP BY 1) SELECT k, v / 3 FROM t ORDER BY v{direction}, k LIMIT 6",
			"WITH t AS (SELECT {key} AS k, {measure} AS v FROM {from} GROUP BY 1) SELECT k, v FROM t WHERE v {compare} (SELECT max(v) FROM t) ORDER BY k LIMIT 6",
			"WITH t (k, v) AS (SELECT {key}, {total} FROM {from}{where} GROUP BY 1), u AS (SELECT count(*) AS n FROM t) SELECT * FROM t, u ORDER BY k LIMIT 6",
			"WITH t AS (SELECT date_trunc('{unit}', {time}) AS d, {measure} AS v FROM {from} GROUP BY 1) " +
				"SELECT a.d, a.v - b.v FROM t a {join} t b ON a.d = b.d + INTERVAL {length} ORDER BY a.d, b.d LIMIT 8",
			"WITH a AS (SELECT $key AS k, {measure} AS x FROM {from}{where} GROUP BY 1), b AS (SELECT $key AS k, {total} AS y FROM {from}{where} GROUP BY 1) " +
				"SELECT * FROM a {join} b USING (k) ORDER BY k, a.x, b.y LIMIT 4",
			"WITH t AS (SELECT {key} AS k, {measure} AS v FROM {from} GROUP BY 1) " +
				"SELECT k, v - lag(v) OVER (ORDER BY k), round(100.0 * v / nullif(sum(v) OVER (), 0), 1) FROM t ORDER BY k LIMIT 8",
			"WITH t AS (SELECT {rowKey} AS r, {rowWindow} AS w FROM {from}) SELECT r, w FROM t WHERE w IS NOT NULL ORDER BY r LIMIT 8",
		}},
		{"subselects", singleTables, []string{
			"SELECT count(*) FROM (SELECT {key} AS k FROM {from}{where} GROUP BY 1) t",
			"SELECT k, count(*) FROM (SELECT {key} AS k, {int} AS v FROM {from}{where}) t WHERE v / 2 > 1 GROUP BY k ORDER BY k{direction} LIMIT 8",
			"SELECT avg(count), max(sum) / 2, sum(count) / 2 FROM (SELECT {key} AS k, count(*), sum({int}) FROM {from} GROUP BY 1) t",
			"SELECT x + {written}, x::text FROM (SELECT {time} AS x, {rowKey} AS r FROM {from} ORDER BY {rowKey} LIMIT 5) t ORDER BY r",
			"SELECT count(*), (SELECT max({int}) FROM {from}) FROM {from} WHERE {num} > (SELECT avg({num}) + 0.001 FROM {from})",
			"SELECT {key} AS k FROM {from} WHERE {rowKey} IN (SELECT {rowKey} FROM {from} WHERE {bool}) ORDER BY 1 LIMIT 8",
			"SELECT r FROM (SELECT {rowKey} AS r, rank() OVER (ORDER BY {sortable}{direction}) AS place FROM {from}) t WHERE place <= 3 ORDER BY r LIMIT 8",
			"SELECT count(*) FROM {from} WHERE {number} {in} (SELECT {number} FROM {from}{where})",
			"SELECT {rowKey}, {date} {in} (SELECT {date} FROM {from}{where}), {text} {in} (SELECT page FROM visit) FROM {from} ORDER BY 1 LIMIT 8",
			"SELECT {key}, count(*) FROM {from} GROUP BY 1 HAVING $measure >= (SELECT $measure / 20 FROM {from}) ORDER BY 1 LIMIT 8",
			"SELECT {rowKey}, (SELECT {shown} FROM {from} ORDER BY {rowOrder} LIMIT 1) FROM {from} ORDER BY 1 LIMIT 2",
			"SELECT DISTINCT ON ($key) $key, {rowKey} FROM {from}{where} ORDER BY $key, {rowOrder} LIMIT 8",
			"SELECT * FROM (SELECT {shown} AS a, {shown} AS b, {rowKey} AS r FROM {from}{where}) t ORDER BY r LIMIT 6 OFFSET 2",
			"SELECT x::text, x IS NULL FROM (SELECT {printable} AS x, {rowKey} AS r FROM {from} ORDER BY {rowKey} LIMIT 6) t ORDER BY r",
		}},
		{"reports", singleTables, []string{
			// These order by the set first. PostgreSQL 15 does not sort by a term that is constant in the rows, though some sets make it null.
			"SELECT $key, $float > 1, grouping($key, $float > 1), {total} FROM {from}{where} GROUP BY ROLLUP (1, 2) ORDER BY 3 DESC, 1{direction}, 2 LIMIT 12",
			"SELECT $key, $boolColumn, grouping($key, $boolColumn), {total} FROM {from}{where} GROUP BY CUBE ($key, $boolColumn) ORDER BY 3 DESC, 1{direction}, 2 LIMIT 12",
			"SELECT $textColumn, {exactTotal} FROM {from}{where} GROUP BY GROUPING SETS ($textColumn, ()) HAVING count(*) <> 2 ORDER BY grouping($textColumn), 1 LIMIT 8",
			"SELECT {rowKey}, ($int, $textColumn) {in} (SELECT $int, $textColumn FROM {from}{where}) FROM {from} ORDER BY 1 LIMIT 12",
			"SELECT {rowKey}, ({int}, {text}) {compare} ({int}, {text}), ({int}, {bool}) {in} ((1, true), ({int}, {bool})) FROM {from} ORDER BY 1 LIMIT 12",
			"SELECT {rowKey}, {number} {compare} ALL (SELECT {number} FROM {from}{where}), {date} {compare} ANY (SELECT {date} FROM {from}{where}) FROM {from} ORDER BY 1 LIMIT 8",
			"SELECT {key}, mode() WITHIN GROUP (ORDER BY {sortable}{direction}), (array_agg({any} ORDER BY {rowOrder}) FILTER (WHERE {bool}))[2] FROM {from} GROUP BY 1 ORDER BY 1 LIMIT 8",
			"SELECT * FROM (SELECT {key} AS k, array_agg({printable} ORDER BY {rowOrder}) FILTER (WHERE {bool}), array_agg(DISTINCT {text}) AS d FROM {from} GROUP BY 1) t ORDER BY k LIMIT 4",
			"SELECT {rowKey}, sum({int}) OVER (ORDER BY {num}{direction} RANGE BETWEEN 5 PRECEDING AND 2.5 FOLLOWING) FROM {from} ORDER BY 1 LIMIT 12",
			"SELECT {rowKey}, count(*) OVER (PARTITION BY {boolColumn} ORDER BY {time}{direction} RANGE INTERVAL '30 days' PRECEDING) FROM {from} ORDER BY 1 LIMIT 12",
			"WITH RECURSIVE r (i, v) AS (SELECT 1, {measure} FROM {from} UNION ALL SELECT i + 1, v + i FROM r WHERE i < 4) SELECT * FROM r ORDER BY i",
			"SELECT {rowKey}, generate_series(1, {int} % 4) FROM {from}{where} ORDER BY 1, 2 LIMIT 12",
		}},
		{"correlated subselects", []sqlTable{eventsTable}, []string{
			"SELECT count(*) FROM contacts WHERE id IN (SELECT contact FROM buy WHERE {bool})",
			"SELECT id FROM contacts c WHERE NOT EXISTS (SELECT 1 FROM buy WHERE buy.contact = c.id AND {bool}) ORDER BY id LIMIT 8",
			"SELECT id, (SELECT {measure} FROM buy WHERE buy.contact = c.id) / 2 FROM contacts c ORDER BY id LIMIT 8",
			"SELECT id, (SELECT {total} FROM buy{where}), (SELECT {measure} FROM buy) / 7 FROM contacts ORDER BY id LIMIT 2",
			"SELECT avg(v), sum(v) / 2, min(v) FROM (SELECT contact, {measure} AS v FROM buy{where} GROUP BY contact) t",
			"SELECT q, count(*) FROM (SELECT contact, ntile(3) OVER (ORDER BY {measure}{direction}) AS q FROM buy GROUP BY contact) t GROUP BY q ORDER BY q",
			"SELECT count(*), sum(n) FROM (SELECT n, row_number() OVER (PARTITION BY contact ORDER BY {sortable}{direction}, n) AS place FROM buy) t WHERE place = 1",
			"SELECT id, (SELECT {total} FROM buy WHERE buy.contact = c.id{andAlso}) FROM contacts c ORDER BY id LIMIT 8",
			"SELECT id, (SELECT {shown} FROM buy WHERE contact = c.id ORDER BY {rowOrder} LIMIT 1) FROM contacts c ORDER BY id LIMIT 8",
			"SELECT id, (SELECT {total} FROM buy b WHERE {equalKeys}) FROM contacts c ORDER BY id LIMIT 8",
			"SELECT count(*) FROM contacts c WHERE {exists} (SELECT 1 FROM buy b WHERE {equalKeys}{andAlso})",
			"SELECT count(*) FROM contacts c WHERE age {in} (SELECT {int} FROM buy WHERE contact = c.id)",
			"SELECT n, (SELECT {measure} FROM buy WHERE contact = o.contact AND time < o.time) FROM buy o ORDER BY n LIMIT 12",
			"SELECT count(*) FROM buy o WHERE $num {compare} (SELECT max($num) FROM buy WHERE sku = o.sku)",
			"SELECT count(*) FROM buy o WHERE amount > (SELECT avg(amount) FROM buy WHERE contact = o.contact{andAlso})",
			"SELECT {total} FROM buy WHERE {exists} (SELECT 1 FROM visit v WHERE v.contact = buy.contact AND v.time > buy.time - INTERVAL {length})",
			"SELECT id FROM contacts c WHERE {exists} (SELECT 1 FROM buy WHERE contact = c.id GROUP BY {key} HAVING count(*) > 1) ORDER BY id LIMIT 8",
			"SELECT count(*) FROM contacts WHERE id {in} (SELECT contact FROM buy GROUP BY 1 HAVING {measure} > 3) AND id {in} (SELECT contact FROM visit)",
		}},
	}
)
