package manual

// OperatorSections documents the operators and clauses of expressions and queries, by topic.
var OperatorSections = []Section{
	{
		Title: "Logic and comparison",
		Intro: "Conditions use SQL's three-valued logic: a comparison with NULL is unknown, and an unknown condition does not match. Mixing " +
			"AND and OR requires parentheses.",
		Entries: []Entry{
			entry("AND", "a AND b", "True if both sides are true, false if either is false, and otherwise unknown.", "age > 30 AND vip", "true"),
			entry("OR", "a OR b", "True if either side is true, false if both are false, and otherwise unknown.", "unknown > 1 OR vip", "true"),
			entry("NOT", "NOT a", "Negates a condition. Unknown stays unknown.", "NOT unknown = 1", "NULL"),
			entry(
				"= <> < <= > >=", "x = y",
				"Compares two numbers, strings, dates or timestamps. The other operators are <>, <, <=, > and >=.",
				"ltv >= 1234.5", "true",
			),
			entry(
				"BETWEEN", "x [NOT] BETWEEN low AND high",
				"Tests a range, including both bounds. Unknown if a NULL leaves it undecided.",
				"age BETWEEN 30 AND 34", "true",
			),
			entry(
				"IN", "x [NOT] IN (a, b, …)",
				"Whether x equals any of the values. Unknown if x is NULL, or if nothing matches and one value is NULL.",
				"country IN ('PL', 'DE')", "true",
			),
			entry("IN LIST", "x [NOT] IN LIST name", "Whether a TEXT, KEY, number, DATE or TIMESTAMP is in a stored list.", "country IN LIST eu", "true"),
			entry("IS NULL", "x IS [NOT] NULL", "Tests for a missing value. Never unknown.", "unknown IS NULL", "true"),
			entry(
				"IS DISTINCT FROM", "x IS [NOT] DISTINCT FROM y",
				"A NULL-safe comparison, in which NULL equals NULL. Never unknown.",
				"unknown IS DISTINCT FROM 3", "true",
			),
			entry(
				"CASE", "CASE WHEN a THEN x [WHEN …] [ELSE y] END",
				"The value of the first true branch, in the widest type of all branches. NULL if none is true and there is no ELSE.",
				"CASE WHEN age < 18 THEN 'minor' ELSE 'adult' END", "adult",
			),
			entry(
				"JSON", "JSON 'tree'",
				"A condition given as a JSON tree that follows tree.schema.json. The text may be a parameter.",
				"JSON '{\"type\":\"compare\",\"op\":\">\",\"x\":{\"name\":\"age\"},\"y\":30}'", "true",
			),
		},
	},
	{
		Title: "Strings and pattern matching",
		Intro: "All string comparisons except ILIKE are case-sensitive.",
		Entries: []Entry{
			entry(
				"LIKE", "x [NOT] LIKE pattern",
				"Matches a pattern with wildcards: % is any sequence of characters, and _ is one character.",
				"country LIKE 'P_'", "true",
			),
			entry("ILIKE", "x [NOT] ILIKE pattern", "A case-insensitive LIKE.", "email ILIKE 'anna@%'", "true"),
			entry("STARTS WITH", "x [NOT] STARTS WITH text", "Tests for a prefix.", "email STARTS WITH 'Anna'", "true"),
			entry("ENDS WITH", "x [NOT] ENDS WITH text", "Tests for a suffix.", "email ENDS WITH '.example'", "true"),
			entry("CONTAINS", "x [NOT] CONTAINS text", "Tests for a substring.", "email CONTAINS 'shop'", "false"),
			entry(
				"MATCHES", "x [NOT] MATCHES pattern",
				"Searches for an RE2 regular expression (regex) anywhere in the string.",
				"email MATCHES '^[A-Z]'", "true",
			),
			entry("||", "x || y", "Concatenates strings. NULL if either is NULL; concat skips NULLs.", "country || ' ' || age", "PL 34"),
		},
	},
	{
		Title: "Sets",
		Intro: "These test a SET, such as a contact's tags. They are unknown if the set is NULL.",
		Entries: []Entry{
			entry("HAS", "set HAS text", "Whether the set contains the value.", "tags HAS 'new'", "true"),
			entry(
				"HAS ANY, ALL, NONE", "set HAS ANY (a, b) | ALL (…) | NONE (…)",
				"Whether the set contains any, all or none of the values in a list or another set.",
				"tags HAS ALL ('new', 'sale')", "true",
			),
			entry("SUBSET OF", "set SUBSET OF set", "Whether every element of the first set is in the second.", "wishes SUBSET OF tags", "true"),
		},
	},
	{
		Title: "Arithmetic",
		Intro: "INT and DECIMAL arithmetic is exact. The result is NULL if an operand is NULL.",
		Entries: []Entry{
			entry("+ -", "x + y", "Adds numbers, or adds a duration to a date or timestamp. x - y subtracts.", "ltv - age", "1200.50"),
			entry("*", "x * y", "Multiplies two numbers, or a duration by a number.", "age * 2", "68"),
			entry("/", "x / y", "Divides numbers or durations, keeping the fraction. Division by zero returns NULL.", "1 / 3", "0.333333"),
			entry("PERCENT", "n PERCENT", "n divided by 100.", "40 PERCENT", "0.40"),
		},
	},
	{
		Title: "Time windows",
		Intro: "A time window follows a DATE or TIMESTAMP, or restricts the events of a DID clause or an aggregate. Testing a NULL value is " +
			"unknown. [Time](time.md) defines the exact bounds.",
		Entries: []Entry{
			entry("WITHIN", "x WITHIN 30d", "A rolling window that ends now, such as the last 30 days.", "signup_at WITHIN 90d", "true"),
			entry(
				"WITHIN NEXT", "x WITHIN NEXT 7d",
				"A rolling window that starts now, for a DATE or TIMESTAMP.",
				"ANNIVERSARY(birthday) WITHIN NEXT 7d", "true",
			),
			entry(
				"WITHIN AFTER, BEFORE", "WITHIN d AFTER x | BEFORE x",
				"A window relative to one of the contact's own times. It contains no events if x is NULL.",
				"DID visit WITHIN 60d AFTER signup_at", "true",
			),
			entry("BETWEEN AGO", "BETWEEN 90d AND 30d AGO", "A rolling window that ends in the past.", "DID visit BETWEEN 90d AND 30d AGO", "true"),
			entry("BEFORE AGO", "BEFORE 30d AGO", "Everything older than a duration.", "DID purchase BEFORE 30d AGO", "true"),
			entry(
				"SINCE, BEFORE", "SINCE '2026-03-01' | BEFORE '2026-03-01'",
				"Everything since, or before, a point in time.",
				"DID purchase BEFORE '2026-03-01'", "false",
			),
			entry(
				"DURING", "DURING TODAY | LAST MONTH | '2026-03' | a TO b",
				"A calendar period or date range, in the time zone of the base.",
				"DID purchase DURING LAST MONTH", "true",
			),
			entry(
				"IN EACH OF LAST", "IN EACH OF LAST 3 CALENDAR MONTHS | PERIODS OF 30d",
				"Requires a DID clause to be true in each of several consecutive periods.",
				"DID purchase IN EACH OF LAST 2 CALENDAR MONTHS", "false",
			),
			entry(
				"IN TIME ZONE", "… IN TIME ZONE 'Europe/Paris'",
				"Evaluates the preceding window in another time zone.",
				"DID visit DURING '2026-03-01' IN TIME ZONE '-05:00'", "true",
			),
		},
	},
	{
		Title: "Events",
		Intro: "These conditions test what a contact did, and are never unknown. A filter in square brackets applies to one event " +
			"at a time. See [events](events.md).",
		Entries: []Entry{
			entry(
				"DID", "DID [NOT] event[…] [AT LEAST n TIMES] [window]",
				"Whether the contact has matching events, optionally with a frequency and a time window.",
				"DID purchase[category = 'hats'] AT LEAST TWICE WITHIN 30d", "true",
			),
			entry("NEVER DID", "NEVER DID event[…]", "Whether the contact has no matching event.", "NEVER DID purchase[category = 'books']", "true"),
			entry(
				"ON DAYS", "DID event ON AT LEAST n DAYS [window]",
				"Counts the calendar days with an event instead of the events.",
				"DID visit ON AT LEAST 2 DAYS", "true",
			),
			entry(
				"WITHOUT", "DID a WITHOUT b[…a.property…]",
				"Whether some event a has no corresponding event b, such as an email that was not opened.",
				"DID sent WITHOUT open[message = sent.message]", "true",
			),
			entry(
				"OF LAST", "DID a FOR ANY | NONE | ALL | AT LEAST n OF LAST m b ON property",
				"Tests how many of the last m events b have an event a with the same property value.",
				"DID open FOR ALL OF LAST 2 sent ON message", "false",
			),
			entry(
				"SEQUENCE", "DID SEQUENCE (a THEN [NOT | NEXT] b [WITHIN d] …) [SPANNING d] [window]",
				"Whether events happened in the given order.",
				"DID SEQUENCE (visit THEN purchase WITHIN 1h)", "true",
			),
			entry(
				"FIRST, LAST, nTH", "FIRST | LAST | 2ND event[…] window",
				"Whether the contact's first, last or nth event of all time falls in the window.",
				"2ND purchase WITHIN 30d", "true",
			),
			entry(
				"KNOWN FOR", "KNOWN FOR 30d",
				"Whether the contact has been known for at least this long. Use it to exclude new contacts from DID NOT.",
				"KNOWN FOR 30d", "true",
			),
		},
	},
	{
		Title: "Objects and look-ups",
		Intro: "These conditions read what a contact has, and what an event refers to. See [objects and look-ups](objects.md).",
		Entries: []Entry{
			entry("HAS object", "HAS [NO] object[…]", "Whether the contact has a matching object.", "HAS pet[species = 'cat']", "true"),
			entry(
				"look-up", "event[lookup.column …]",
				"Reads a column of the look-up row that the event refers to. The column is NULL if there is no such row.",
				"DID purchase[store.city = 'Porto']", "true",
			),
		},
	},
	{
		Title: "Segments",
		Intro: "These conditions are never unknown. See [segments](segments.md).",
		Entries: []Entry{
			entry(
				"IN SEGMENT", "IN SEGMENT a [AS OF x | FOR d] | IN ANY SEGMENT (a, b)",
				"Tests membership of a segment or of a part of a waterfall.",
				"IN SEGMENT rich AND IN SEGMENT ages.middle", "true",
			),
			entry(
				"ENTERED, LEFT", "ENTERED | LEFT SEGMENT a window",
				"Whether the contact entered or left a live segment during the window.",
				"LEFT SEGMENT buyers WITHIN 7d", "false",
			),
		},
	},
	{
		Title: "Ranks and accounts",
		Intro: "These conditions compare a contact with others. See [ranks](ranks.md).",
		Entries: []Entry{
			entry(
				"IN TOP, BOTTOM", "IN TOP n [PERCENT] BY x [AMONG a]",
				"Whether the contact is in the top n, or the top n percent, by x. IN BOTTOM is the reverse. False outside the population.",
				"IN TOP 1 BY ltv", "true",
			),
			entry(
				"OF SAME", "ANY | NONE | ALL OF SAME attribute (a)",
				"Tests the contacts that share an attribute value, such as a company or household. False if the attribute is NULL.",
				"ALL OF SAME account (age >= 20)", "true",
			),
			entry(
				"COUNT OF SAME", "COUNT OF SAME attribute (a)",
				"Counts the matching contacts that share an attribute value. NULL if the attribute is NULL.",
				"COUNT OF SAME account (DID purchase)", "2",
			),
		},
	},
	{
		Title: "Joins and subqueries",
		Intro: "These are clauses of SELECT. See [joins, subqueries and CTEs](joins.md).",
		Entries: []Entry{
			entry(
				"JOIN", "a [LEFT | RIGHT | FULL] JOIN b ON condition | USING (column, …)",
				"Joins two tables. CROSS JOIN, NATURAL JOIN and LATERAL are also supported.",
				"SELECT sum(p.amount) FROM purchase p JOIN contacts c ON c.id = p.contact WHERE c.vip", "150.00",
			),
			entry(
				"subquery", "(SELECT …) | EXISTS (SELECT …) | x IN (SELECT …)",
				"A subquery as a value or a condition. It may be correlated.",
				"id IN (SELECT contact FROM purchase)", "true",
			),
			entry(
				"CTE", "WITH name AS (SELECT …) SELECT …",
				"A common table expression (CTE). It may be read several times.",
				"WITH big AS (SELECT * FROM purchase WHERE amount > 30) SELECT count(*) FROM big", "2",
			),
			entry(
				"UNION, INTERSECT, EXCEPT", "SELECT … UNION | INTERSECT | EXCEPT [ALL] SELECT …",
				"Combines the rows of two queries, and removes duplicates unless ALL is given.",
				"SELECT contact FROM purchase EXCEPT SELECT contact FROM visit", "ben",
			),
			entry(
				"WITH RECURSIVE", "WITH RECURSIVE name AS (SELECT … UNION [ALL] SELECT … FROM name)",
				"Repeats the second query on the newest rows until it returns none.",
				"WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 4) SELECT sum(i) FROM n", "10",
			),
			entry(
				"ROLLUP, CUBE, GROUPING SETS", "GROUP BY ROLLUP (a, b) | CUBE (a, b) | GROUPING SETS ((a), (b), ())",
				"Adds subtotals and a grand total, in whose rows the omitted columns are NULL.",
				"SELECT count(*) FROM contacts GROUP BY ROLLUP (country) ORDER BY 1 DESC LIMIT 1", "3",
			),
		},
	},
}
