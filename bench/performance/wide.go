package main

import (
	"fmt"
	"strings"
	"time"
)

// wideColumn is a column of the wide base's events, with the types that suit each peer best. A duck type of "" is an ENUM.
type wideColumn struct{ name, duck, house string }

var (
	wideURL      = wideColumn{"url", "VARCHAR", "String"}
	wideSession  = wideColumn{"session_id", "UUID", "UUID"}
	wideMessage  = wideColumn{"message_id", "UUID", "UUID"}
	wideSKU      = wideColumn{"sku", "", houseName}
	wideAgent    = wideColumn{"user_agent", "", houseName}
	wideCampaign = wideColumn{"campaign", "", houseName}
)

// wideTables are the event types of the wide base. No question asks for an attribute, so the peers need no contacts.
var wideTables = []struct {
	name    string
	columns []wideColumn
}{
	{"page_view", []wideColumn{wideURL, {"referrer", "", houseName}, {"title", "", houseName}, wideSession, wideAgent}},
	{"product_viewed", []wideColumn{wideURL, wideSKU, wideSession}},
	{"cart_added", []wideColumn{wideSKU, wideSession}},
	{"email_sent", []wideColumn{wideCampaign, wideMessage}},
	{"email_opened", []wideColumn{wideCampaign, wideMessage, wideAgent}},
	{"order_line", []wideColumn{{"order_id", "VARCHAR", "String"}, wideSKU, {"amount", "DECIMAL(9,2)", houseMoney}, {"quantity", "UTINYINT", "UInt8"}}},
}

// duckLoadWide is duckLoad for the wide base. Columns of one name share an ENUM, so that joins compare numbers.
func duckLoadWide(files string) []string {
	var enums, tables []string
	valuesOf := map[string][]string{}
	for _, table := range wideTables {
		list := "contact::BIGINT AS contact, time::TIMESTAMP AS time"
		for _, c := range table.columns {
			if c.duck == "" {
				if valuesOf[c.name] == nil {
					enums = append(enums, c.name)
				}
				valuesOf[c.name] = append(valuesOf[c.name], "SELECT "+c.name+" FROM "+fileName(files, table.name))
				c.duck = c.name + "_name"
			}
			list += fmt.Sprintf(", %s::%s AS %[1]s", c.name, c.duck)
		}
		tables = append(tables,
			fmt.Sprintf("CREATE TABLE %s AS\nSELECT %s FROM %s ORDER BY time", table.name, list, fileName(files, table.name)),
			fmt.Sprintf("CREATE TABLE %s AS\nFROM %s ORDER BY contact, time", table.name+byContact, table.name))
	}
	var statements []string
	for _, name := range enums {
		statements = append(statements, fmt.Sprintf("CREATE TYPE %s_name AS ENUM\n(SELECT DISTINCT %[1]s FROM (%s) ORDER BY 1)", name, strings.Join(valuesOf[name], " UNION ALL ")))
	}
	return append(statements, tables...)
}

// houseLoadWide is houseLoad for the wide base.
func houseLoadWide(files string) (statements []string) {
	for _, table := range wideTables {
		columns := "contact Int64; time DateTime64(3,'UTC')"
		for _, c := range table.columns {
			columns += "; " + c.name + " " + c.house
		}
		statements = append(statements, houseTable(table.name, columns, "time", "file("+fileName(files, table.name)+")")...)
		statements = append(statements, houseTable(table.name+byContact, columns, "contact, time", table.name)...)
	}
	return statements
}

// houseSaysWide is ClickHouse's dialect for the wide base, whose events have milliseconds.
var houseSaysWide = &dialect{
	instant: func(t time.Time) string { return "toDateTime64('" + t.UTC().Format(instant) + "', 3, 'UTC')" },
	choice:  houseSays.choice,
}

// wideInSQL is bench.Wide in SQL.
func wideInSQL() []question {
	describe := sqlOf("describe event", `SELECT count(*), count(DISTINCT time), count(DISTINCT contact), count(DISTINCT order_id), count(DISTINCT sku),
count(DISTINCT amount), count(DISTINCT quantity), min(order_id), max(order_id), min(amount), max(amount), min(quantity), max(quantity) FROM order_line`)
	describe.saysLess = true
	return []question{
		sqlOf("url in a week", "SELECT count(DISTINCT contact) FROM page_view WHERE {7d} AND url LIKE '%/product/shoes/%'"),
		sqlOf("url ever", "SELECT count(DISTINCT contact) FROM page_view WHERE {contains(url, 'utm_campaign=camp_12&') ~ position(url, 'utm_campaign=camp_12&') > 0}"),
		perContact("three sessions", having("page_view WHERE {30d}", "count(DISTINCT session_id) >= 3")),
		perContact("viewed, then carted", `SELECT count(DISTINCT v.contact) FROM product_viewed AS v JOIN cart_added AS c ON c.contact = v.contact AND c.sku = v.sku
WHERE {v.30d} AND {c.30d} AND c.time BETWEEN v.time AND v.time + INTERVAL 24 HOUR`),
		perContact("unopened", "SELECT count(DISTINCT contact) FROM email_sent AS s {ANTI JOIN email_opened USING (contact, message_id) WHERE ~ "+
			"WHERE (contact, message_id) NOT IN (SELECT contact, message_id FROM email_opened) AND} {s.7d}"),
		perContact("big orders", "SELECT count(DISTINCT contact) FROM (SELECT contact FROM order_line GROUP BY contact, order_id HAVING sum(amount) > 200)"),
		sqlOf("top pages", "SELECT {split_part(url, '?', 1) ~ cutQueryString(url)} AS page, count(*) AS n FROM page_view WHERE {7d} GROUP BY page ORDER BY n DESC, page LIMIT 20"),
		sqlOf("top urls", "SELECT url, count(*) AS n FROM page_view GROUP BY url ORDER BY n DESC, url LIMIT 100"),
		sqlOf("daily sessions", "SELECT {date_trunc('day', time) ~ toDateTime64(toStartOfDay(time), 3, 'UTC')} AS d, count(DISTINCT session_id) FROM page_view WHERE {90d} GROUP BY d"),
		sqlOf("top products", "SELECT sku{::VARCHAR ~ }, sum(amount * quantity) AS revenue, count(DISTINCT order_id) FROM order_line GROUP BY sku ORDER BY revenue DESC, sku LIMIT 50"),
		perContact("long sessions", "SELECT contact, session_id{::VARCHAR ~ }, count(*) FROM page_view WHERE {90d} GROUP BY contact, session_id HAVING count(*) > 7"),
		describe,
	}
}
