package pgd

import (
	"fmt"
	"maps"
	"math/rand/v2"
)

// The random statements and data for keys other than the contact.

// shopSessions gives a shop ids that are as untidy as real ones. Most sessions belong to one contact, and some to two. Many rows have none,
// or an empty one. origin has the ids of session under another name, and so in another dictionary. Many events are simultaneous.
var shopSessions = []string{
	"CREATE EVENT hit (n INT, session TEXT, origin TEXT, basket INT, amount INT, page TEXT)",
	"CREATE EVENT cart (n INT, session TEXT, origin TEXT, basket INT, amount INT, page TEXT)",
	"INSERT INTO hit (contact, time, n, session, origin, basket, amount, page) " +
		"SELECT concat('e', (i - i % 4 + CASE WHEN i % 37 = 0 THEN 4 ELSE 0 END) % 804), TIMESTAMP '2025-06-01' + (i * 7 % 3) * 1m, i, " +
		"CASE WHEN i % 11 = 0 THEN NULL WHEN i % 13 = 0 THEN '' ELSE concat('v', i - i % 4) END, concat('v', i * 6 % 1500), " +
		"nullif(i - i % 3, 300), nullif(i * 31 % 53 - 3, 7), concat('p', i * i % 7) FROM generate_series(1, 2400) g(i)",
	"INSERT INTO cart (contact, time, n, session, origin, basket, amount, page) " +
		"SELECT concat('e', (i - i % 4 + CASE WHEN i % 7 = 0 THEN 8 ELSE 0 END) % 804), TIMESTAMP '2025-06-01' + (i % 4) * 1m, 10000 + i, " +
		"CASE WHEN i % 17 = 0 THEN NULL WHEN i % 19 = 0 THEN '' ELSE concat('v', i - i % 4) END, nullif(concat('v', i * 2 % 3000), 'v6'), " +
		"i - i % 6, i % 23, concat('p', i % 5) FROM generate_series(1, 2700, 3) g(i)",
}

// sessionWrites adds events of a new contact to the sessions of others, merges it into an old one, and deletes some events. n keeps
// numbering each contact's events by their arrival.
func sessionWrites(r *rand.Rand, turn int) []string {
	return []string{
		fmt.Sprintf("INSERT INTO hit (contact, time, n, session, origin, amount) SELECT concat('f', i %% 2, '-%d'), TIMESTAMP '2025-06-01', %d + i, "+
			"concat('v', 4 * i + %d), concat('w', i), i FROM generate_series(1, 20) g(i)", turn, 20000+20*turn, 4*r.IntN(700)),
		fmt.Sprintf("MERGE CONTACT 'f0-%d' INTO 'e%d'", turn, 4*r.IntN(200)),
		fmt.Sprintf("DELETE FROM hit WHERE n %% 401 = %d", r.IntN(401)),
	}
}

func init() { maps.Copy(sqlRules, keyRules) }

var keyRules = map[string][]string{
	"id":        {"session", "session", "origin"},
	"anyKey":    {"{id}", "{id}", "{id}", "basket", "page", "upper(session)"},
	"log":       {"hit", "hit", "cart"},
	"part":      {"", "", " WHERE amount > {small}", " WHERE n % 3 > 0", " WHERE session <> ''", " WHERE n < 0"},
	"ofRows":    {"count(*)", "sum(amount)", "count(DISTINCT contact)", "count(DISTINCT page)", "max(n) - min(n)", "count(origin)", "count(DISTINCT session)"},
	"sameID":    {"a.session = b.session", "a.session = b.session", "a.origin = b.session", "b.origin = a.origin", "a.basket = b.basket"},
	"alsoOn":    {"", "", " AND a.page = b.page", " AND a.time < b.time", " AND a.contact <> b.contact", " AND b.amount > {small}"},
	"tiedHits":  {"time", "time DESC", "page{direction}", "amount % 3"},
	"quantile":  {"percentile_cont({portion})", "percentile_disc({portion})"},
	"portion":   {"0", "0.25", "0.333", "0.9", "1"},
	"perhapsNo": {"", "NOT "},
}

var keyForms = []sqlForm{
	{"groups by a key", []sqlTable{eventsTable}, []string{
		"SELECT v, count(*) FROM (SELECT {id}, {ofRows} AS v FROM {log}{part} GROUP BY 1) s GROUP BY 1 ORDER BY 1",
		"SELECT page, count(*), sum(v), count(DISTINCT k), min(k) FROM (SELECT {anyKey} AS k, page, {ofRows} AS v FROM {log}{part} GROUP BY 1, 2) s GROUP BY 1 ORDER BY 1",
		"SELECT {id}, {ofRows} FROM {log}{part} GROUP BY 1 HAVING {ofRows} {compare} {small}",
		"SELECT {id}, {ofRows} + 1 AS v FROM {log}{part} GROUP BY 1 ORDER BY v{direction} LIMIT {pageSize} OFFSET 2",
		"SELECT {id}, page FROM {log} GROUP BY 1, 2 HAVING {ofRows} > 1 LIMIT {pageSize}",
		"SELECT count(*), max(k) FROM (SELECT DISTINCT {id} AS k, page FROM {log}{part}) s",
		"SELECT DISTINCT ON (session) session, n FROM {log}{part} ORDER BY session, {tiedHits}‹, contact, time, n›",
		"SELECT {anyKey}, {quantile} WITHIN GROUP (ORDER BY amount{direction}), {quantile} WITHIN GROUP (ORDER BY amount{direction}) FROM {log}{part} GROUP BY 1 ORDER BY 1",
		"SELECT {quantile} WITHIN GROUP (ORDER BY v{direction}) FROM (SELECT {id}, {ofRows} AS v FROM {log} GROUP BY 1) s",
		"SELECT {anyKey}, string_agg(concat(n), page ORDER BY {tiedHits}‹, contact, time, n›), {ofRows} FROM {log}{part} GROUP BY 1 ORDER BY 1",
		"SELECT path, count(*) FROM (SELECT {id}, string_agg(page, '>' ORDER BY time‹, contact, n›) AS path FROM {log}{part} GROUP BY 1 HAVING count(*) < 5) s GROUP BY 1 ORDER BY 1",
		"SELECT session, string_agg(concat(n), ',' ORDER BY page‹, n DESC›) FROM (SELECT session, page, n FROM {log}{part} ORDER BY n DESC) s GROUP BY 1 ORDER BY 1",
		"SELECT k, sum(v) FROM (SELECT {id} AS k, amount AS v FROM hit{part} UNION ALL SELECT {id}, -amount FROM cart{part}) u GROUP BY 1 ORDER BY 1",
		"SELECT {id} FROM hit{part} {setOperator} SELECT {id} FROM cart{part} ORDER BY 1",
	}},
	{"windows by a key", []sqlTable{eventsTable}, []string{
		"SELECT n, {byPosition} OVER (PARTITION BY {anyKey} ORDER BY {tiedHits}‹, contact, time, n›) FROM {log}{part} ORDER BY n",
		"SELECT n, count(*) OVER (PARTITION BY {anyKey}), min(contact) OVER (PARTITION BY {anyKey}) FROM {log}{part} ORDER BY {tiedHits}‹, contact, time, n› LIMIT 40",
		"SELECT page, count(*), sum(n) FROM (SELECT page, n, row_number() OVER (PARTITION BY {anyKey} ORDER BY {tiedHits}‹, contact, time, n›) AS place " +
			"FROM {log}{part}) t WHERE place = 1 GROUP BY 1 ORDER BY 1",
		"SELECT k, page, rank() OVER (PARTITION BY k ORDER BY v) FROM (SELECT {id} AS k, page, {ofRows} AS v FROM {log} GROUP BY 1, 2) t ORDER BY 1, 2",
	}},
	{"joins by a key", []sqlTable{eventsTable}, []string{
		"SELECT a.page, count(*), sum(b.n), count(DISTINCT a.session), count(DISTINCT b.session) FROM {log} a {join} cart b ON {sameID}{alsoOn} GROUP BY 1 ORDER BY 1",
		"SELECT a.n, b.n, a.session, b.origin, b.contact FROM cart a {join} {log} b ON {sameID}{alsoOn} ORDER BY 1{direction}, 2 LIMIT 300",
		"SELECT session, count(*), max(a.n), min(b.n) FROM hit a {join} cart b USING (session) GROUP BY 1 ORDER BY 1",
		"SELECT session, string_agg(concat(a.n, '-', b.n), ',' ORDER BY a.n % 2, b.n, a.n) FROM hit a {join} cart b USING (session) WHERE session > 'v' GROUP BY 1 ORDER BY 1",
		"SELECT b.session, count(*) FROM hit a {join} cart b ON {sameID}{alsoOn} GROUP BY 1 ORDER BY 1",
		"SELECT count(*), sum(n) FROM {log} WHERE {id} {perhapsNo}IN (SELECT {id} FROM {log}{part})",
		"SELECT n FROM {log} a WHERE {exists} (SELECT 1 FROM {log} b WHERE {sameID}{alsoOn}) ORDER BY {tiedHits}‹, contact, time, n› LIMIT 40",
		"SELECT n, (SELECT {ofRows} FROM hit b WHERE {sameID}{alsoOn}) FROM cart a ORDER BY 1",
		"SELECT n, (SELECT b.n FROM hit b WHERE {sameID} ORDER BY {tiedHits}‹, contact, time, n› LIMIT 1) FROM cart a ORDER BY 1",
		"WITH s AS (SELECT session, {ofRows} AS v FROM {log}{part} GROUP BY 1) " +
			"SELECT a.v, count(*), sum(c.n), sum(b.v) FROM s a {join} cart c USING (session) {join} s b USING (session) GROUP BY 1 ORDER BY 1",
		"SELECT c.plan, count(*), sum(b.n) FROM hit a JOIN cart b ON {sameID} LEFT JOIN contacts c ON c.id = b.contact GROUP BY 1 ORDER BY 1",
	}},
}
