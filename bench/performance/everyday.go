package main

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/musterdb/muster/bench"
)

// The SQL of bench.Everyday is written for each database as an expert would: sets of codes and days are bits, and no join is
// made where a grouping serves. In it {90d} is a window, and {a ~ b} is a for DuckDB and b for ClickHouse.
var (
	windowHole  = regexp.MustCompile(`\{(\w+\.)?(\d+)d\}`)
	dialectHole = regexp.MustCompile(`\{([^{}~]*) ~ ([^{}~]*)\}`)
)

// choose fills the holes of a text that differ between the databases.
func (s *dialect) choose(text string) string { return dialectHole.ReplaceAllString(text, s.choice) }

// sqlOf returns a question whose SQL has such holes.
func sqlOf(name, text string) question {
	return question{Question: bench.Question{Name: name}, raw: func(s *dialect, c *bench.Constants) string {
		return windowHole.ReplaceAllStringFunc(s.choose(text), func(hole string) string {
			parts := windowHole.FindStringSubmatch(hole)
			days, _ := strconv.Atoi(parts[2]) // they are digits
			return s.rolls(parts[1]+"time", time.Duration(days)*day, c)
		})
	}}
}

// perContact is sqlOf where events in the order of contacts may serve better than those in the order of time.
func perContact(name, text string) question {
	q := sqlOf(name, text)
	q.mayWantContacts = true
	return q
}

// having counts the contacts whose events fit a condition.
func having(events, cond string) string {
	return "SELECT count(*) FROM (SELECT contact FROM " + events + " GROUP BY contact HAVING " + cond + ")"
}

// distinctCategories counts them as bits, which is quicker than count(DISTINCT category).
const distinctCategories = "{bit_count(bit_or(1 << enum_code(category)::INT)) ~ bitCount(groupBitOr(bitShiftLeft(toUInt32(1), toUInt8(category))))}"

func eventsInSQL() []question {
	const whole = "{ ~  ROWS BETWEEN UNBOUNDED PRECEDING AND UNBOUNDED FOLLOWING}"
	fifth := func(by string) string { return "ntile(5) OVER (ORDER BY " + by + ", contact" + whole + ")" }
	return []question{
		perContact("large purchase", "SELECT count(DISTINCT contact) FROM purchase WHERE {90d} AND category = 'cat_05' AND amount > 80"),
		perContact("category spend", having("purchase WHERE {120d} AND category = 'cat_01'", "sum(amount) > 100")),
		perContact("each month", having("visit WHERE time >= '2026-08-01 00:00:00' AND time < '2026-11-01 00:00:00'",
			"{bit_or(1 << (month(time) - 8)) ~ groupBitOr(bitShiftLeft(toUInt8(1), toMonth(time) - 8))} = 7")),
		perContact("order value", having("purchase", "sum(amount) > 80 * count(*)")),
		perContact("categories", having("visit WHERE {90d}", distinctCategories+" >= 3")),
		perContact("active days", having("open WHERE {30d}",
			"{bit_count(bit_or(1::BIGINT << (time::DATE - DATE '2026-10-01'))) ~ bitCount(groupBitOr(bitShiftLeft(toUInt64(1), toDate(time) - toDate('2026-10-01'))))} >= 4")),
		perContact("click rate", having("(SELECT contact, 0 AS clicked FROM open WHERE {90d} UNION ALL SELECT contact, 1 AS clicked FROM click WHERE {90d})",
			"sum(clicked) < count(*) AND 5 * sum(clicked) > count(*)")),
		perContact("last category", having("purchase", "{arg_max ~ argMax}(category, time) = 'cat_04'")),
		perContact("favourite", having("(SELECT contact, category, count(*) AS visits FROM visit WHERE {90d} GROUP BY contact, category)",
			"{arg_max(category, 32 * visits - enum_code(category)) ~ argMax(category, 32 * visits - toUInt8(category))} = 'cat_02'")),
		perContact("morning readers", having("open WHERE {60d}", "2 * {count(*) FILTER (hour(time) < 9) ~ countIf(toHour(time) < 9)} >= count(*)")),
		perContact("after sign-up", "SELECT count(DISTINCT id) FROM contacts JOIN purchase ON contact = id WHERE time > signup_date AND time <= signup_date + INTERVAL 720 HOUR"),
		perContact("after first click", `SELECT count(DISTINCT p.contact) FROM purchase AS p JOIN (SELECT contact, min(time) AS began FROM click GROUP BY contact) AS f
ON f.contact = p.contact WHERE p.time > began AND p.time <= began + INTERVAL 168 HOUR`),
		perContact("rfm", "SELECT count(*) FROM (SELECT "+fifth("newest")+" AS r, "+fifth("purchases")+" AS f, "+fifth("spent")+` AS m
FROM (SELECT contact, max(time) AS newest, count(*) AS purchases, sum(amount) AS spent FROM purchase GROUP BY contact)) WHERE r >= 4 AND f >= 4 AND m = 5`),
		sqlOf("funnel", `SELECT count(DISTINCT v.contact) FROM visit AS v JOIN (SELECT c.contact AS contact, c.time AS carted FROM add_to_cart AS c JOIN purchase AS p ON p.contact = c.contact
WHERE {c.90d} AND {p.90d} AND p.time BETWEEN c.time AND c.time + INTERVAL 48 HOUR) AS bought ON bought.contact = v.contact
WHERE {v.90d} AND v.time BETWEEN carted - INTERVAL 24 HOUR AND carted`),
		perContact("cart not bought", "SELECT count(DISTINCT contact) FROM add_to_cart AS c {ANTI JOIN purchase USING (contact, category) WHERE ~ "+
			"WHERE (contact, category) NOT IN (SELECT contact, category FROM purchase WHERE contact IN (SELECT contact FROM add_to_cart WHERE time > '2026-11-01 00:00:00')) AND} {c.21d}"),
		perContact("best hour", having("(SELECT contact, {hour ~ toHour}(time) AS h, count(*) AS opens FROM open WHERE {90d} GROUP BY contact, h)",
			"{arg_max ~ argMax}(h, 32 * opens - h) = 9")),
		perContact("second favourite", `SELECT count(*) FROM (SELECT category, row_number() OVER (PARTITION BY contact ORDER BY sum(amount) DESC, category) AS place
FROM purchase GROUP BY contact, category) WHERE place = 2 AND category = 'cat_02'`),
		perContact("spend per category", "SELECT count(DISTINCT contact) FROM (SELECT contact FROM purchase GROUP BY contact, category HAVING sum(amount) > 200)"),
		perContact("carts bought", `SELECT c.category, count(*) FROM add_to_cart AS c ASOF JOIN purchase AS p ON p.contact = c.contact AND p.category = c.category AND p.time > c.time
WHERE p.time <= c.time + INTERVAL 168 HOUR GROUP BY c.category`),
		perContact("last touch", `SELECT CASE WHEN v.time >= p.time - INTERVAL 72 HOUR THEN v.category END AS touched, sum(p.amount) FROM purchase AS p
ASOF LEFT JOIN visit AS v ON v.contact = p.contact AND v.time < p.time GROUP BY touched`),
	}
}

func contactsInSQL(ids []string) []question {
	count := func(name, cond string) question { return sqlOf(name, "SELECT count(*) FROM contacts WHERE "+cond) }
	endsWith := func(text string) string { return "{suffix ~ endsWith}(email, '" + text + "')" }
	listed := count("listed ids", "sms_opt_in AND id IN (SELECT {unnest(string_split('IDS', ','))::BIGINT ~ toInt64(arrayJoin(splitByChar(',', 'IDS')))})")
	short, all := listed.raw, strings.Join(ids, ",") // both parse one text much faster than 100,000 numbers
	listed.raw = func(s *dialect, c *bench.Constants) string { return strings.Replace(short(s, c), "IDS", all, 1) }
	return []question{
		count("ltv per order", "orders > 0 AND ltv > 120 * {orders::INT ~ orders}"),
		count("near a place", "2 * 6371.0088 * asin(sqrt(pow(sin(radians(lat - 48.14) / 2), 2) + cos(radians(48.14)) * cos(radians(lat)) * pow(sin(radians(lon - 11.58) / 2), 2))) < 150"),
		count("birthday", "{month ~ toMonth}(birthday) = 11 AND {day ~ toDayOfMonth}(birthday) BETWEEN 22 AND 27"),
		count("domain", endsWith("@mail08.example")+" OR "+endsWith("@mail31.example")),
		count("contains", "email LIKE '%maria.77%'"),
		count("lower", "lower(email) LIKE 'anna.3%'"),
		count("pattern", "{regexp_matches ~ match}(email, '^(jan|maria)[.][0-9]+4@')"),
		listed,
		count("static segments", "country = 'FR' AND id IN (SELECT id FROM subscribers) AND id NOT IN (SELECT id FROM bounced)"),
		count("same city", "city NOT IN (SELECT city FROM contacts WHERE plan = 'enterprise' AND id IN (SELECT contact FROM add_to_cart WHERE {1d}))"),
	}
}

func rowsInSQL() []question {
	describe := sqlOf("describe", "SELECT count(ltv), count(DISTINCT ltv), min(ltv), max(ltv) FROM contacts")
	describe.saysLess = true
	check := sqlOf("update", "SELECT count(score), sum(score) FROM contacts")
	check.Text = func(*bench.Constants) string { return "SELECT count(score), sum(score) FROM contacts" }
	return []question{
		perContact("by department", `SELECT name, sum(purchases), sum(spent) FROM (SELECT category, count(*) AS purchases, sum(amount) AS spent FROM purchase GROUP BY category) AS p
JOIN department AS d ON d.category = p.category GROUP BY name`),
		sqlOf("percentiles", "SELECT plan, both_[1], both_[2] FROM (SELECT plan, {quantile_disc(ltv, [0.5, 0.9]) ~ quantilesExact(0.49999999999, 0.89999999999)(ltv)} AS both_ FROM contacts GROUP BY plan)"),
		sqlOf("country and plan", "SELECT country, plan, count(*), avg(ltv) FROM contacts GROUP BY country, plan"),
		sqlOf("age bands", "SELECT CASE WHEN age < 35 THEN 'young' WHEN age < 55 THEN 'middle' ELSE 'other' END AS band, gender, count(*), sum(ltv) FROM contacts GROUP BY band, gender"),
		sqlOf("top spenders", "SELECT contact, count(*), sum(amount) AS spent FROM purchase WHERE {30d} GROUP BY contact ORDER BY spent DESC, contact LIMIT 100"),
		sqlOf("weekly revenue", `SELECT {week ~ toDateTime64(week, 3, 'UTC')}, category, spent, buyers FROM
(SELECT {date_trunc('week', time) ~ toMonday(time)} AS week, category, sum(amount) AS spent, count(DISTINCT contact) AS buyers FROM purchase GROUP BY week, category)`),
		sqlOf("filtered totals", "SELECT country, count(*) FILTER (WHERE email_opt_in), {sum ~ sumOrNull}(ltv) FILTER (WHERE age < 35) FROM contacts GROUP BY 1"),
		sqlOf("histogram", "SELECT floor(ltv / 50) * 50 AS band, count(*) FROM contacts GROUP BY band"),
		sqlOf("distinct rows", "SELECT DISTINCT country, age % 10 FROM contacts"),
		sqlOf("by tag", "SELECT tag, count(*) FROM {tags ~ contacts ARRAY JOIN tags AS tag} GROUP BY tag"),
		sqlOf("best of each", `SELECT country, plan, n, everybody FROM (SELECT country, plan, count(*) AS n, sum(count(*)) OVER (PARTITION BY country) AS everybody,
rank() OVER (PARTITION BY country ORDER BY count(*) DESC) AS place FROM contacts GROUP BY country, plan) WHERE place <= 2`),
		sqlOf("experiment", "SELECT plan, round(stddev_samp({ltv ~ toFloat64(ltv)}) / sqrt(count(ltv)), 4), round(corr(age, {ltv ~ toFloat64(ltv)}), 4) FROM contacts GROUP BY plan"),
		sqlOf("send time", "SELECT {isodow ~ toDayOfWeek}(time) AS d, {hour ~ toHour}(time) AS h, count(*) FROM open WHERE {90d} GROUP BY d, h"),
		sqlOf("top 100", `SELECT id, email, spent FROM contacts JOIN (SELECT contact, sum(amount) AS spent FROM purchase WHERE {60d} GROUP BY contact ORDER BY spent DESC, contact LIMIT 100) AS best
ON contact = id ORDER BY spent DESC, id`),
		sqlOf("sorted export", "SELECT id, email, ltv FROM contacts WHERE country = 'GB' AND email_opt_in ORDER BY ltv DESC, id"),
		perContact("export of totals", `SELECT id, email, purchases, spent, {newest ~ toDateTime64(newest, 3, 'UTC')}, smallest FROM contacts JOIN
(SELECT contact, count(*) AS purchases, sum(amount) AS spent, max(time) AS newest, min(amount) AS smallest FROM purchase GROUP BY contact HAVING newest > '2026-10-23 00:00:00') AS p ON contact = id`),
		describe,
		{Question: bench.Question{Name: "update"}, check: &check, raw: func(s *dialect, c *bench.Constants) string {
			if s != duckSays { // ClickHouse rewrites its files later
				return ""
			}
			return fmt.Sprintf("UPDATE contacts SET score = orders::INT * 5 + %d WHERE country = 'US'", c.Age)
		}},
	}
}

// everydayTables returns the statements that make the peers' forms of bench.EverydaySchema. create is how a table is made of a SELECT.
func everydayTables(create func(name, order, query string) string, category string) []string {
	var rows []string
	for i := range 30 {
		rows = append(rows, fmt.Sprintf("SELECT CAST('cat_%02d' AS %s) AS category, 'dept_%d' AS name", i, category, i%bench.Departments))
	}
	out := []string{create("department", "category", strings.Join(rows, " UNION ALL "))}
	for _, s := range bench.StaticSegments {
		out = append(out, create(s[0], "id", "SELECT id FROM contacts WHERE "+s[1]))
	}
	return out
}
