package manual

// FunctionSections documents every function, by topic.
var FunctionSections = []Section{
	{
		Title: "Text functions",
		Intro: "Positions and lengths count Unicode code points, starting at 1. String matching is case-sensitive. Regular expressions use " +
			"RE2 syntax and must be literals.",
		Entries: []Entry{
			function("concat", "Concatenates its arguments as TEXT, skipping NULLs."),
			functionWithExample("concat_ws", "Concatenates values with a constant separator, skipping NULLs.", "concat_ws('-', country, age)", "PL-34"),
			function("domain", "The part of an email address after the last @, in lowercase. NULL if there is none."),
			functionWithExample("ends_with", "Whether the string ends with a constant suffix.", "ends_with(email, '.example')", "true"),
			functionWithExample("instr", "The position of the first occurrence of a substring, or 0 if there is none.", "instr(email, '@')", "5"),
			functionWithExample("left", "The first n characters. A negative n removes characters from the end instead.", "left(email, 4)", "Anna"),
			function("length", "The number of characters."),
			function("lower", "Converts to lowercase."),
			function("md5", "The MD5 hash, as 32 hexadecimal digits."),
			entry("position", "position('part' IN text)", "The standard SQL spelling of instr.", "position('@' IN email)", "5"),
			function("regexp_extract", "The first match of a regular expression, or one of its capture groups. An empty string if there is none."),
			functionWithExample("regexp_matches", "Whether the regular expression matches anywhere in the string.", "regexp_matches(email, '(?i)shop')", "true"),
			function("regexp_replace",
				"Replaces the first match of a regular expression, or with 'g' every match. In the replacement, \\1 is the first capture group."),
			function("replace", "Replaces every occurrence of a substring."),
			functionWithExample("right", "The last n characters. A negative n removes characters from the start instead.", "right(email, 7)", "example"),
			function("sha256", "The SHA-256 hash, as 64 hexadecimal digits."),
			function("split",
				"Splits a string into a SET of trimmed parts. With n, returns the nth part as TEXT, or NULL if there is none. A negative n "+
					"counts from the end."),
			function("split_part", "The nth part, untrimmed, or an empty string if there is none. A negative n counts from the end."),
			functionWithExample("starts_with", "Whether the string starts with a constant prefix.", "starts_with(email, 'Anna')", "true"),
			function("substring", "Extracts a substring. A negative start counts from the end. substring(x FROM 'pattern') returns the first match."),
			function("trim", "Removes spaces, or the given characters, from both ends."),
			function("upper", "Converts to uppercase."),
			function("version",
				"Orders version numbers, so that 2.10 is later than 2.9. Allowed only in a comparison, which is unknown if the string is not a"+
					" version."),
		},
	},
	{
		Title: "Numeric functions",
		Intro: "INT and DECIMAL arithmetic is exact. See [numbers](values.md#numbers) for precision, rounding and overflow.",
		Entries: []Entry{
			function("abs", "The absolute value."),
			function("ceil", "Rounds up. Returns an INT, or a FLOAT if x is one."),
			function("distance_km", "The great-circle distance between two geographic coordinates in kilometres, as a FLOAT."),
			function("exp", "e raised to the power x, as a FLOAT."),
			function("floor", "Rounds down. Returns an INT, or a FLOAT if x is one."),
			function("ln", "The natural logarithm, as a FLOAT. NULL unless x is positive."),
			function("mod", "The remainder (modulo), with the sign of x. NULL if y is 0. Also written x % y."),
			function("p_value", "The two-sided p-value of a z-score under the normal distribution, as a FLOAT."),
			function("power", "x raised to the power y, as a FLOAT. NULL if the result is undefined."),
			function("round", "Rounds half away from zero, to 0 decimal places by default."),
			functionWithExample("sign", "−1, 0 or 1 for a negative, zero or positive number.", "sign(age - 40)", "-1"),
			function("sqrt", "The square root, as a FLOAT. NULL if x is negative."),
			functionWithExample("trunc", "Truncates towards zero. trunc(x, n) keeps n decimal places.", "trunc(-2.7)", "-2"),
			functionWithExample(
				"width_bucket",
				"The number of the equal-width histogram bucket that contains x. Values outside the range get 0 or buckets + 1.",
				"width_bucket(age, 0, 100, 10)", "4",
			),
		},
	},
	{
		Title: "Date and time functions",
		Intro: "Calendar fields use the time zone of the base, and weeks start on Monday. To filter by time, use a [time " +
			"window](time.md#syntax).",
		Entries: []Entry{
			entry(
				"age", "age([to,] from)",
				"Allowed only in extract, which takes its year, month or day: the calendar difference between two times. "+
					"The default end is the start of today.",
				"extract(year FROM age(birthday))", "34",
			),
			function("anniversary", "Matches each yearly recurrence of a DATE or TIMESTAMP, such as a birthday. Must be followed by = or a time window."),
			functionWithExample("date", "The DATE of a timestamp.", "date(signup_at)", "2026-01-15"),
			functionWithExample("date_add", "Adds a duration (an interval). The same as x + 30d.", "date(date_add(signup_at, 30d))", "2026-02-14"),
			functionWithExample("date_part", "The same as extract, with the field given as a string.", "date_part('dow', birthday)", "5"),
			functionWithExample("date_sub", "Subtracts a duration. The same as x - 30d.", "date(date_sub(signup_at, 1mo))", "2025-12-15"),
			function("date_trunc", "Truncates a DATE or TIMESTAMP to the start of its second, minute, hour, day, week, month, quarter or year. "+
				"A third argument names the time zone, and the result is then always a TIMESTAMP."),
			functionWithExample(
				"datediff",
				"The difference between two times, as the number of minute, hour, day, week, month, quarter or year boundaries crossed. "+
					"datediff(to, from) counts days.",
				"datediff('month', signup_at, now())", "3",
			),
			function("day", "The day of the month, 1 to 31."),
			functionWithExample("dayname", "The English name of the weekday.", "dayname(birthday)", "Friday"),
			functionWithExample("dayofyear", "The day of the year, 1 to 366.", "dayofyear(birthday)", "95"),
			function("epoch", "The Unix time of a timestamp, or the length of a duration, in exact seconds."),
			functionWithExample(
				"extract",
				"Extracts a field: year, isoyear, quarter, month, week, day, doy, dow (Sunday is 0), isodow, hour, minute, second or epoch.",
				"extract(year FROM birthday)", "1991",
			),
			function("hour", "The hour, 0 to 23."),
			function("local_hour", "The current hour in the named time zone. NULL if the zone is unknown."),
			functionWithExample("minute", "The minute, 0 to 59.", "minute(first(purchase).time)", "30"),
			function("month", "The month, 1 to 12."),
			functionWithExample("monthname", "The English name of the month.", "monthname(birthday)", "April"),
			function("now", "The current TIMESTAMP. It is fixed for the whole statement, and AS OF overrides it."),
			functionWithExample("quarter", "The quarter, 1 to 4.", "quarter(birthday)", "2"),
			function("today", "The DATE of now()."),
			functionWithExample("week", "The ISO 8601 week number.", "week(signup_at)", "3"),
			function("weekday", "The day of the week, from 1 (Monday) to 7 (Sunday)."),
			function("year", "The year."),
			function("years_since", "The whole years since a date, such as a person's age."),
		},
	},
	{
		Title: "Conversion and formatting",
		Intro: "In a query, the parsing functions return NULL for invalid input. In a COPY mapping they reject the row.",
		Entries: []Entry{
			functionWithExample("cast", "Converts a value to another type, and fails if it cannot. Also written x::type.", "CAST(ltv AS INT)", "1235"),
			functionWithExample("date_format", "Formats a date as '%Y', '%Y-%m' or '%Y-%m-%d'.", "date_format(birthday, '%Y-%m')", "1991-04"),
			entry("exact_text", "exact_text(x)", "An exact number as a decimal or a reduced fraction. Only equal numbers have the same text.", "exact_text(2 / 6)", "1/3"),
			function("parse_date",
				"Parses a string with a pattern of YYYY, MM, DD, HH, mm and ss. Returns a DATE, or a TIMESTAMP if the pattern has an hour. The"+
					" patterns 'seconds', 'milliseconds' and 'microseconds' parse Unix time. A pattern without a year, such as 'MM/DD', gives"+
					" the placeholder year 1604, from which no age follows."),
			function("parse_number",
				"Parses an exact number, which may have a currency and thousands separators. The second argument is the decimal mark, a point "+
					"by default."),
			entry("postgresql", "postgresql(x [, 'zone'])",
				"An expression by the rules of the dialect postgresql, and optionally in a time zone. Definitions from that dialect are stored in this form.",
				"postgresql(age / 10)", "3"),
			functionWithExample("strftime", "Formats a date or timestamp with a pattern of %Y, %m, %d, %H, %M, %V, %w, %A, %a, %B and %b.", "strftime(signup_at, '%Y-%m-%d %H:%M')", "2026-01-15 10:00"),
			functionWithExample(
				"to_char",
				"Formats a date or timestamp with PostgreSQL's patterns, such as YYYY-MM-DD HH24:MI:SS, Dy Mon or the ISO week IYYY-IW, "+
					"and a number with one such as FM999,990.00.",
				"to_char(signup_at, 'DD Mon YYYY')", "15 Jan 2026",
			),
			functionWithExample("to_date", "Like parse_date, but always returns a DATE.", "to_date('05.04.1991', 'DD.MM.YYYY')", "1991-04-05"),
			function("to_timestamp", "Converts Unix time in seconds to a TIMESTAMP. NULL outside the years 1 to 9999."),
			functionWithExample("try_cast", "Converts a value to any attribute type, and returns NULL if it cannot.", "TRY_CAST('12' AS INT) + 1", "13"),
		},
	},
	{
		Title: "Conditional functions",
		Intro: "A function that chooses between values returns the widest of their types.",
		Entries: []Entry{
			function("coalesce", "The first argument that is not NULL, or NULL if all are."),
			function("greatest", "The largest argument, skipping NULLs."),
			functionWithExample("if", "Returns a if the condition is true, and b if it is false or unknown.", "if(vip, 'gold', 'basic')", "gold"),
			function("least", "The smallest argument, skipping NULLs."),
			function("nullif", "Returns NULL if a equals b, and a otherwise."),
		},
	},
	{
		Title: "Set functions",
		Intro: "A SET holds distinct strings, such as tags. It takes the place of an array. Test its elements with [HAS](values.md#sets).",
		Entries: []Entry{
			functionWithExample("array_length", "Like size, but NULL for an empty set.", "array_length(tags, 1)", "2"),
			functionWithExample("list_contains", "Whether the set contains the value. The same as HAS.", "list_contains(tags, 'new')", "true"),
			function("set", "Builds a SET, skipping NULLs. UPSERT and TRACK also accept ('a', 'b')."),
			function("size", "The number of elements."),
			functionWithExample(
				"unnest",
				"As a GROUP BY term, counts a row in the group of each of its elements.",
				"SELECT unnest(tags) FROM contacts GROUP BY 1 LIMIT 1", "new",
			),
		},
	},
	{
		Title: "Aggregates over a contact's events",
		Intro: "These return one value per contact, so they can be used in a condition or a segment. They take an optional filter in square " +
			"brackets and, where shown, a time window. If no event matches, count, days and distinct return 0, and the others return NULL.",
		Entries: []Entry{
			function("avg", "The average of a property over the contact's events, as an exact quotient."),
			function("count", "The number of the contact's events, or 0 if there are none."),
			function("days", "The number of calendar days with at least one event."),
			function("distinct", "The number of distinct values of a property."),
			function("first", "A property of the earliest event."),
			function("gap", "The average duration between consecutive events. NULL with fewer than two events."),
			function("largest", "The nth largest value, counting duplicates. NULL with fewer than n values."),
			function("last", "A property of the most recent event."),
			function("max", "The maximum of a property over the contact's events."),
			function("median", "The median of a property over the contact's events, by nearest rank."),
			function("min", "The minimum of a property over the contact's events."),
			function("mode",
				"The most frequent value, or the nth most frequent. BY ranks the values by another aggregate. A tie returns the lowest value, "+
					"or NULL with STRICT."),
			function("recency", "The duration since the most recent event."),
			function("share",
				"The exact fraction of events that match the filter. It is 0 if none matches, and NULL only if there are no events at all."),
			function("smallest", "The nth smallest value, counting duplicates. NULL with fewer than n values."),
			function("sum", "The exact sum of a property over the contact's events, or NULL if there are none."),
			function("values", "The distinct values of a TEXT or INT property, as a SET."),
		},
	},
	{
		Title: "Aggregates over rows",
		Intro: "These are SQL's aggregate functions. They ignore NULLs, and all but the counts return NULL for no rows. They can wrap a " +
			"per-contact aggregate, as in `sum(count(purchase))`. The examples aggregate all three contacts, aged 20, 34 and 50.",
		query: overContacts,
		Entries: []Entry{
			functionWithExample("approx_count_distinct", "The same as count(DISTINCT x). Despite its name, it is exact.", "approx_count_distinct(country)", "3"),
			entry("avg", "avg(x)", "The average (mean) over rows. A condition counts as 0 or 1.", "avg(age)", "34.666667"),
			functionWithExample("bool_and", "Whether the condition is true for every row where it is known.", "bool_and(age > 30)", "false"),
			functionWithExample("bool_or", "Whether the condition is true for at least one row.", "bool_or(age > 30)", "true"),
			entry(
				"count", "count(* | [DISTINCT] x)",
				"The number of rows, of non-NULL values, or of distinct (unique) values.",
				"count(DISTINCT account)", "1",
			),
			functionWithExample("count_if", "The number of rows for which the condition is true.", "count_if(DID purchase)", "2"),
			entry("max", "max(x)", "The maximum over rows.", "max(age)", "50"),
			entry("min", "min(x)", "The minimum over rows.", "min(age)", "20"),
			functionWithExample("string_agg", "Concatenates the strings of a group with a separator. Accepts DISTINCT.", "string_agg(country, '/' ORDER BY age)", "DE/PL/US"),
			entry("sum", "sum(x)", "The sum over rows. A condition counts as 0 or 1.", "sum(age) FILTER (WHERE DID purchase)", "54"),
		},
	},
	{
		Title: "Statistics and percentiles",
		Intro: "These are also aggregates over rows. Percentiles are never approximated. Sample statistics return a FLOAT, or NULL for fewer " +
			"than two values. [Statistics](select.md#statistics) has the formulas.",
		query: overContacts,
		Entries: []Entry{
			function("corr", "Pearson's correlation over the rows that have both values. NULL if either is constant."),
			entry("median", "median(x)", "The median over rows, by nearest rank, so it is always one of the values.", "median(age)", "34"),
			function("p95", "The 1st to 99th percentile by nearest rank, with the type of x."),
			functionWithExample(
				"percentile_cont",
				"A continuous percentile, interpolated between adjacent values.",
				"percentile_cont(0.75) WITHIN GROUP (ORDER BY age)", "42",
			),
			functionWithExample("percentile_disc", "A discrete percentile, which is always one of the values.", "percentile_disc(0.75) WITHIN GROUP (ORDER BY age)", "50"),
			functionWithExample("quantile_cont", "A shorter spelling of percentile_cont.", "quantile_cont(age, 0.75)", "42"),
			functionWithExample("quantile_disc", "A shorter spelling of percentile_disc.", "quantile_disc(age, 0.75)", "50"),
			function("stddev", "The sample standard deviation, as a FLOAT."),
			function("stddev_pop", "The population standard deviation, as a FLOAT."),
			function("stddev_samp", "The same as stddev."),
			function("stderr", "The standard error of the mean. A condition counts as 0 or 1."),
			functionWithExample("var_pop", "The population variance, as a FLOAT.", "round(var_pop(age), 1)", "150.2"),
			function("variance", "The sample variance."),
			function("zscore",
				"Welch's z-score between the rows that match two conditions, as in an A/B test. NULL if either side has fewer than two values."),
		},
	},
	{
		Title: "Ranking and sampling contacts",
		Intro: "Unlike window functions, these can be used in a segment. ntile and POPULATION consider all contacts regardless of WHERE; use " +
			"AMONG to narrow them. See also [IN TOP](ranks.md#syntax).",
		Entries: []Entry{
			function("bucket", "A stable hash of the name and the contact's id, from 0 to 9999. Use it for random samples, A/B tests and holdout groups."),
			functionWithExample(
				"ntile",
				"Divides the contacts into n equal parts by x, such as quartiles or deciles, and returns the contact's part from 1 to n. NULL "+
					"outside the population.",
				"ntile(3, age)", "2",
			),
			functionWithExample(
				"population",
				"An aggregate over all contacts: avg, sum, min, max, median, a percentile such as p75, stddev or count. For an empty "+
					"population, count is 0 and the others are NULL.",
				"POPULATION(median, ltv)", "500.00",
			),
		},
	},
	{
		Title: "Window functions",
		Intro: "A window function is followed by `OVER ([PARTITION BY …] [ORDER BY …] [ROWS …])`, and QUALIFY filters by its result. count, " +
			"sum, avg, min, max, bool_and and bool_or also accept OVER, for running totals and moving averages. The examples run over all " +
			"three contacts and show Anna's row. See [the rules](select.md#window-functions).",
		query: windowOfAnna,
		Entries: []Entry{
			functionWithExample("cume_dist", "The fraction of rows that precede or tie with the current row.", "cume_dist() OVER (ORDER BY age)", "0.666667"),
			entry("dense_rank", "dense_rank() OVER (…)", "The rank, without gaps after ties.", "dense_rank() OVER (ORDER BY created_at)", "2"),
			entry("first_value", "first_value(x) OVER (…)", "The value in the first row of the frame.", "first_value(id) OVER (ORDER BY age)", "ben"),
			entry(
				"lag", "lag(x [, offset [, default]]) OVER (…)",
				"The value in the previous row, or offset rows earlier.",
				"lag(age) OVER (ORDER BY age)", "20",
			),
			entry("lead", "lead(x [, offset [, default]]) OVER (…)", "The value in the next row, or offset rows later.", "lead(age) OVER (ORDER BY age)", "50"),
			entry("ntile", "ntile(n) OVER (…)", "Divides the partition into n equal parts, and returns the row's part.", "ntile(3) OVER (ORDER BY ltv)", "3"),
			functionWithExample("percent_rank", "The relative rank, from 0 to 1.", "percent_rank() OVER (ORDER BY age)", "0.500000"),
			entry("rank", "rank() OVER (…)", "The rank, with gaps after ties.", "rank() OVER (ORDER BY created_at)", "3"),
			entry(
				"row_number", "row_number() OVER (…)",
				"The number of the row in its partition, from 1. In a COPY mapping, row_number() without OVER numbers the rows of the file.",
				"row_number() OVER (PARTITION BY account ORDER BY age)", "2",
			),
		},
	},
	{
		Title: "Table functions",
		Intro: "A table function is used in [FROM](joins.md).",
		Entries: []Entry{
			entry(
				"generate_series", "generate_series(start, stop [, step])",
				"One row for each exact number or time from start to stop, inclusive.",
				"SELECT count(*) FROM generate_series(1, 10, 3)", "4",
			),
		},
	},
	{
		Title: "Functions from PostgreSQL",
		Intro: "These follow PostgreSQL in [both dialects](postgresql.md#the-dialect-postgresql). " +
			"[Catalog queries](postgresql.md#the-catalog) have their own system functions.",
		Entries: []Entry{
			entry(
				"array_agg", "array_agg(x [ORDER BY …])",
				"Collects a group's values into an array. Allowed as a whole column, before a subscript, or in array_to_string.",
				"SELECT (array_agg(id ORDER BY age))[1] FROM contacts", "ben",
			),
			entry(
				"array_to_string", "array_to_string(array_agg(…), separator)",
				"Concatenates the elements of an array_agg.",
				"SELECT array_to_string(array_agg(id ORDER BY age), '/') FROM contacts", "ben/anna/cleo",
			),
			entry("ascii", "ascii(text)", "The code point of the first character.", "ascii(country)", "80"),
			entry("chr", "chr(n)", "The character with the given code point.", "chr(80)", "P"),
			entry(
				"date_bin", "date_bin(interval, time, origin)", "Rounds a timestamp down to a multiple of the interval after the origin.",
				"date_bin('7 days', TIMESTAMPTZ '2026-01-14 12:00', '2026-01-05')::date", "2026-01-12",
			),
			entry("div", "div(x, y)", "Integer division, truncated towards zero.", "div(age, 10)", "3"),
			entry("format", "format('text', x, …)", "Replaces each %s or %2$s of a constant string with an argument.", "format('%s/%s', country, age)", "PL/34"),
			entry(
				"grouping", "grouping(x, …)",
				"A bit mask of the arguments that the row's grouping set omits.",
				"SELECT grouping(country) FROM contacts GROUP BY ROLLUP (country) ORDER BY 1 DESC LIMIT 1", "1",
			),
			entry("initcap", "initcap(text)", "Capitalises each word.", "initcap('anna nowak')", "Anna Nowak"),
			entry(
				"json_build_object", "json_build_object('key', value, …)",
				"Builds a JSON object with constant keys.",
				"json_build_object('age', age)", "{\"age\" : 34}",
			),
			entry("last_value", "last_value(x) OVER (…)", "The value in the last row of the frame.", "last_value(age) OVER (ORDER BY age)", "34"),
			entry(
				"like_escape", "like_escape(pattern, character)",
				"Rewrites a LIKE pattern that has another escape character, as ESCAPE does.",
				"'5%' LIKE like_escape('5!%', '!')", "true",
			),
			entry("log", "log([base,] x)", "The logarithm, to base 10 by default.", "log(100)", "2"),
			entry("log10", "log10(x)", "The logarithm to base 10.", "log10(100)", "2"),
			entry("lpad", "lpad(text, length [, fill])", "Pads a string on the left, with spaces by default.", "lpad('7', 3, '0')", "007"),
			entry("ltrim", "ltrim(text [, characters])", "Removes leading spaces, or the given characters.", "ltrim('007', '0')", "7"),
			entry("make_date", "make_date(year, month, day)", "Builds a date.", "make_date(2026, 4, 1)", "2026-04-01"),
			entry(
				"make_interval", "make_interval(days => n, …)", "Builds an interval from years, months, weeks, days, hours, mins and secs.",
				"(DATE '2026-04-01' + make_interval(days => 2))::date", "2026-04-03",
			),
			entry(
				"mode", "mode() WITHIN GROUP (ORDER BY x)",
				"The most frequent value over rows.",
				"SELECT mode() WITHIN GROUP (ORDER BY category) FROM purchase", "hats",
			),
			entry("nth_value", "nth_value(x, n) OVER (…)", "The value in the nth row of the frame.", "nth_value(age, 1) OVER (ORDER BY age)", "34"),
			entry("octet_length", "octet_length(text)", "The length in UTF-8 bytes.", "octet_length('żółw')", "7"),
			entry("pi", "pi()", "The constant π.", "pi()", "3.141592653589793"),
			entry("repeat", "repeat(text, n)", "Repeats a string n times.", "repeat('ab', 2)", "abab"),
			entry("reverse", "reverse(text)", "Reverses a string.", "reverse(country)", "LP"),
			entry("rpad", "rpad(text, length [, fill])", "Pads a string on the right, with spaces by default.", "rpad('7', 3, '0')", "700"),
			entry("rtrim", "rtrim(text [, characters])", "Removes trailing spaces, or the given characters.", "rtrim('700', '0')", "7"),
			entry("textcat", "textcat(a, b)", "Concatenates two strings. NULL if either is NULL.", "textcat(country, '!')", "PL!"),
			entry("timezone", "timezone(zone, x)", "The same as x AT TIME ZONE zone.", "to_char(timezone('Asia/Tokyo', signup_at), 'HH24:MI')", "19:00"),
			entry(
				"translate", "translate(text, from, to)",
				"Replaces each character of from with the corresponding character of to.",
				"translate(app, '.', '-')", "2-9-1",
			),
		},
	},
}
