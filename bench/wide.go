package bench

// Wide returns questions for the wide base (gen.Config.Wide): one for each kind of work on texts that hardly repeat.
func Wide() []Question {
	return []Question{
		everyday("url in a week", "COUNT DID page_view[url CONTAINS '/product/shoes/'] WITHIN 7d"),
		everyday("url ever", "COUNT DID page_view[url CONTAINS 'utm_campaign=camp_12&']"),
		everyday("three sessions", "COUNT distinct(page_view.session_id WITHIN 30d) >= 3"),
		everyday("viewed, then carted", "COUNT DID SEQUENCE (product_viewed THEN cart_added[sku = product_viewed.sku] WITHIN 1d) WITHIN 30d"),
		everyday("unopened", "COUNT DID email_sent WITHIN 7d WITHOUT email_opened[message_id = email_sent.message_id]"),
		everyday("big orders", "COUNT DID order_line PER order_id [sum(amount) > 200]"),
		ordered(everyday("top pages", "SELECT split_part(url, '?', 1), count(*) FROM page_view WHERE time WITHIN 7d GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 20")),
		ordered(everyday("top urls", "SELECT url, count(*) FROM page_view GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 100")),
		everyday("daily sessions", "SELECT date_trunc('day', time), count(DISTINCT session_id) FROM page_view WHERE time WITHIN 90d GROUP BY 1"),
		ordered(everyday("top products", "SELECT sku, sum(amount * quantity), count(DISTINCT order_id) FROM order_line GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 50")),
		everyday("long sessions", "SELECT contact, session_id, count(*) FROM page_view WHERE time WITHIN 90d GROUP BY 1, 2 HAVING count(*) > 7"),
		{Name: "describe event", Fuller: true, Text: func(*Constants) string { return "DESCRIBE EVENT order_line" }},
	}
}

// Joins returns questions for the wide base that read its catalogue, or are joins and window functions in plain SQL.
func Joins() []Question {
	return []Question{
		everyday("bought in a category", "COUNT DID order_line[product.category = 'bags_12']"),
		everyday("sales by category", "SELECT p.category, sum(o.amount) FROM product p JOIN order_line o USING (sku) GROUP BY 1"),
		everyday("sessions by lag", "SELECT count(*) FROM (SELECT time - lag(time) OVER (PARTITION BY contact ORDER BY time) AS gap FROM page_view) t "+
			"WHERE gap IS NULL OR gap > 30m"),
		everyday("opens by campaign", "SELECT s.campaign, count(o.time) FROM email_opened o RIGHT JOIN email_sent s USING (contact, message_id) GROUP BY 1"),
		everyday("sales after a mail", "SELECT s.campaign, sum(o.amount) FROM email_sent s "+
			"JOIN order_line o ON o.contact = s.contact AND o.time BETWEEN s.time AND s.time + 7d GROUP BY 1"),
		everyday("views before an order", "SELECT count(v.sku) FROM order_line o, "+
			"LATERAL (SELECT sku FROM product_viewed p WHERE p.contact = o.contact AND p.time < o.time ORDER BY p.time DESC LIMIT 2) v"),
	}
}
