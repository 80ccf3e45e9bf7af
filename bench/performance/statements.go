package main

// statementsInSQL are FUNNEL, AFFINITY and a waterfall as a column.
//
//nolint:misspell // it has keywords of SQL
func statementsInSQL() []question {
	next := func(event, before string) string {
		return "(SELECT e.contact AS contact, min(e.time) AS reached, min(b.reached) AS began FROM " + event + " AS e JOIN " + before +
			" AS b ON b.contact = e.contact WHERE {e.90d} AND e.time >= b.reached GROUP BY e.contact)"
	}
	// The medians are computed, but only the counts are compared: each database writes durations in its own way.
	count := func(step string) string {
		return "(SELECT count(*) + 0 * {quantile_disc(epoch_ms(reached) - epoch_ms(began), 0.5) ~ quantileExactLow(0.5)(dateDiff('second', began, reached))} FROM " + step + ")"
	}
	funnel := perContact("funnel with times", "WITH visited AS {MATERIALIZED ~ } (SELECT contact, min(time) AS reached FROM visit WHERE {90d} GROUP BY contact),\n"+
		"carted AS {MATERIALIZED ~ } "+next("add_to_cart", "visited")+",\nbought AS "+next("purchase", "carted")+"\n"+
		"SELECT (SELECT count(*) FROM visited), "+count("carted")+", "+count("bought"))
	funnel.saysLess = true
	return []question{
		funnel,
		perContact("affinity", `WITH has AS {MATERIALIZED ~ } (SELECT DISTINCT contact, category FROM visit WHERE {90d} AND category IS NOT NULL),
pairs AS {MATERIALIZED ~ } (SELECT a.category AS item, b.category AS partner, count(*) AS together FROM has AS a JOIN has AS b ON a.contact = b.contact GROUP BY item, partner),
ranked AS (SELECT item, partner, together, row_number() OVER (PARTITION BY item ORDER BY together DESC, partner) AS place FROM pairs WHERE item <> partner),
units AS (SELECT item AS of_item, together AS n FROM pairs WHERE item = partner)
SELECT item, place, partner, together, together / i.n, together / i.n * (SELECT count(DISTINCT contact) FROM has) / p.n
FROM ranked JOIN units AS i ON i.of_item = item JOIN units AS p ON p.of_item = partner WHERE place <= 3`),
		sqlOf("waterfall column", `SELECT CASE WHEN id IN (SELECT contact FROM purchase WHERE {30d}) THEN 'active'
WHEN id IN (SELECT contact FROM purchase WHERE {90d}) THEN 'cooling' ELSE 'dormant' END AS stage, plan, count(*) FROM contacts GROUP BY stage, plan`),
	}
}
