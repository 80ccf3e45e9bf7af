package bench

import (
	"fmt"
	"slices"

	"github.com/musterdb/muster/bench/gen"
)

// The everyday questions are what marketers ask beside the workload of Questions: one of each kind of aggregate, function, grouping
// and look-up. They need the base of 20 attributes and EverydaySchema.

// Departments is how many rows the look-up department has; each category's is that of its number modulo this.
const Departments = 6

// StaticSegments are those that the everyday questions name, with conditions that are SQL too.
var StaticSegments = [][2]string{{"subscribers", "email_opt_in AND orders > 0"}, {"bounced", "age = 29 OR age = 61"}}

// EverydaySchema returns the statements that make what the everyday questions name.
func EverydaySchema() []string {
	create := []string{"CREATE ATTRIBUTE IF NOT EXISTS score INT", "CREATE LOOKUP IF NOT EXISTS department (name TEXT) KEY category"}
	for i := range 30 {
		create = append(create, fmt.Sprintf("UPSERT LOOKUP department 'cat_%02d' (name = 'dept_%d')", i, i%Departments))
	}
	for _, s := range StaticSegments {
		create = append(create, "CREATE OR REPLACE STATIC SEGMENT "+s[0]+" AS "+s[1])
	}
	return append(create, "CREATE OR REPLACE WATERFALL stage AS active: DID purchase WITHIN 30d, cooling: DID purchase WITHIN 90d, dormant")
}

// ListedIDs returns the ids of 100,000 contacts that are spread over the base, or of a third of a small one, in no order.
func ListedIDs(base gen.Config) []string {
	const stride = 1_000_003 // a prime, so that its multiples meet each place once
	ids := make([]string, min(100_000, base.Contacts/3+1))
	for i := range ids {
		ids[i] = base.ContactID(i * stride % len(ids) * (base.Contacts / len(ids)))
	}
	return ids
}

// Everyday returns the everyday questions. The last one writes.
func Everyday(base gen.Config) []Question {
	ids := list(ListedIDs(base))
	return slices.Concat(ofEvents(), []Question{
		everyday("ltv per order", "COUNT ltv / orders > 120"),
		everyday("near a place", "COUNT distance_km(lat, lon, 48.14, 11.58) < 150"),
		everyday("birthday", "COUNT ANNIVERSARY(birthday) WITHIN NEXT 5d"),
		everyday("domain", "COUNT domain(email) IN ('mail08.example', 'mail31.example')"),
		everyday("contains", "COUNT email CONTAINS 'maria.77'"),
		everyday("lower", "COUNT lower(email) STARTS WITH 'anna.3'"),
		everyday("pattern", "COUNT email MATCHES '^(jan|maria)[.][0-9]+4@'"),
		everyday("listed ids", "COUNT id IN "+ids+" AND sms_opt_in"),
		everyday("static segments", "COUNT IN SEGMENT subscribers AND NOT IN SEGMENT bounced AND country = 'FR'"),
		everyday("same city", "COUNT NONE OF SAME city (plan = 'enterprise' AND DID add_to_cart WITHIN 1d)"),
	}, ofGroups(), []Question{
		ordered(everyday("top 100", "SELECT id, email, sum(purchase.amount WITHIN 60d) AS spent FROM contacts ORDER BY spent DESC LIMIT 100")),
		exported(ordered(everyday("sorted export", "SELECT id, email, ltv FROM contacts WHERE country = 'GB' AND email_opt_in ORDER BY ltv DESC"))),
		exported(everyday("export of totals",
			"SELECT id, email, count(purchase), sum(purchase.amount), last(purchase).time, min(purchase.amount) FROM contacts WHERE DID purchase WITHIN 30d")),
		{Name: "describe", Fuller: true, Text: func(*Constants) string { return "DESCRIBE ATTRIBUTE ltv" }},
		{Name: "update", Fuller: true, Writes: true, Text: func(c *Constants) string {
			return fmt.Sprintf("UPDATE contacts SET score = orders * 5 + %d WHERE country = 'US'", c.Age)
		}},
	})
}

// ofEvents are conditions over each contact's events.
func ofEvents() []Question {
	return []Question{
		everyday("large purchase", "COUNT DID purchase[category = 'cat_05' AND amount > 80] WITHIN 90d"),
		everyday("category spend", "COUNT sum(purchase[category = 'cat_01'].amount WITHIN 120d) > 100"),
		everyday("each month", "COUNT DID visit IN EACH OF LAST 3 CALENDAR MONTHS"),
		everyday("order value", "COUNT avg(purchase.amount) > 80"),
		everyday("categories", "COUNT distinct(visit.category WITHIN 90d) >= 3"),
		everyday("active days", "COUNT DID open ON AT LEAST 4 DAYS WITHIN 30d"),
		everyday("click rate", "COUNT count(click WITHIN 90d) / count(open WITHIN 90d) > 0.25"),
		everyday("last category", "COUNT last(purchase).category = 'cat_04'"),
		everyday("favourite", "COUNT mode(visit.category WITHIN 90d) = 'cat_02'"),
		everyday("morning readers", "COUNT share(open[hour(time) < 9] WITHIN 60d) >= 50 PERCENT"),
		everyday("after sign-up", "COUNT DID purchase WITHIN 30d AFTER signup_date"),
		everyday("after first click", "COUNT DID purchase WITHIN 7d AFTER first(click).time"),
		everyday("rfm", "COUNT ntile(5, recency(purchase) DESC AMONG DID purchase) >= 4 AND ntile(5, count(purchase) AMONG DID purchase) >= 4 "+
			"AND ntile(5, sum(purchase.amount) AMONG DID purchase) = 5"),
		everyday("funnel", "COUNT DID SEQUENCE (visit THEN add_to_cart WITHIN 1d THEN purchase WITHIN 2d) WITHIN 90d"),
		everyday("funnel with times", "FUNNEL (visit THEN add_to_cart THEN purchase) WITHIN 90d"),
		everyday("affinity", "AFFINITY visit.category WITHIN 90d"),
		everyday("cart not bought", "COUNT DID add_to_cart WITHIN 21d WITHOUT purchase[category = add_to_cart.category]"),
		everyday("best hour", "COUNT mode(hour(open.time) WITHIN 90d) = 9"),
		everyday("second favourite", "COUNT mode(purchase.category, 2 BY sum(amount)) = 'cat_02'"),
		everyday("spend per category", "COUNT DID purchase PER category [sum(amount) > 200]"),
		everyday("carts bought", "SELECT category, count(*) FROM add_to_cart AS c WHERE DID purchase[category = c.category] WITHIN 7d AFTER c.time GROUP BY 1"),
		everyday("last touch", "SELECT last(visit WITHIN 3d BEFORE purchase.time).category, sum(amount) FROM purchase GROUP BY 1"),
	}
}

// ofGroups are groups of contacts and of events.
func ofGroups() []Question {
	return []Question{
		everyday("by department", "SELECT department.name, count(*), sum(amount) FROM purchase GROUP BY department.name"),
		everyday("waterfall column", "SELECT stage, plan, count(*) FROM contacts GROUP BY 1, 2"),
		everyday("percentiles", "SELECT plan, median(ltv), p90(ltv) FROM contacts GROUP BY plan"),
		everyday("country and plan", "SELECT country, plan, count(*), avg(ltv) FROM contacts GROUP BY country, plan"),
		everyday("age bands", "SELECT CASE WHEN age < 35 THEN 'young' WHEN age < 55 THEN 'middle' ELSE 'other' END AS band, gender, count(*), sum(ltv) "+
			"FROM contacts GROUP BY band, gender"),
		ordered(everyday("top spenders", "SELECT contact, count(*), sum(amount) AS spent FROM purchase WHERE time WITHIN 30d GROUP BY contact ORDER BY spent DESC, contact LIMIT 100")),
		everyday("weekly revenue", "SELECT date_trunc('week', time) AS week, category, sum(amount), count(DISTINCT contact) FROM purchase GROUP BY week, category"),
		everyday("filtered totals", "SELECT country, count(*) FILTER (WHERE email_opt_in), sum(ltv) FILTER (WHERE age < 35) FROM contacts GROUP BY 1"),
		everyday("histogram", "SELECT floor(ltv / 50) * 50, count(*) FROM contacts GROUP BY 1"),
		everyday("distinct rows", "SELECT DISTINCT country, age % 10 FROM contacts"),
		everyday("by tag", "SELECT unnest(tags), count(*) FROM contacts GROUP BY 1"),
		everyday("best of each", "SELECT country, plan, count(*), sum(count(*)) OVER (PARTITION BY country) FROM contacts GROUP BY 1, 2 "+
			"QUALIFY rank() OVER (PARTITION BY country ORDER BY count(*) DESC) <= 2"),
		everyday("experiment", "SELECT plan, round(stderr(ltv), 4), round(corr(age, ltv), 4) FROM contacts GROUP BY 1"),
		everyday("send time", "SELECT weekday(time) AS d, hour(time) AS h, count(*) FROM open WHERE time WITHIN 90d GROUP BY d, h"),
	}
}

func everyday(name, text string) Question {
	return Question{Name: name, Fuller: true, Text: func(c *Constants) string { return text + asOf(c) }}
}

func ordered(q Question) Question {
	q.Ordered = true
	return q
}

func exported(q Question) Question {
	q.Format = "csv"
	return q
}
