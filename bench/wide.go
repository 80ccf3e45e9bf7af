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
