package pgd

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"strings"
)

// The random statements and data that aim at the places where a statement has a second way to run.

// impliedKeys matches ‹keys› in a form: sort keys that Muster adds by itself (rule 21.1), and that PostgreSQL must be given. The property
// n numbers the events by their arrival.
var impliedKeys = regexp.MustCompile(`‹([^›]*)›`)

// tieBreakers returns a statement without its implied keys, and with them.
func tieBreakers(text string) (implicit, explicit string) {
	return impliedKeys.ReplaceAllString(text, ""), impliedKeys.ReplaceAllString(text, "$1")
}

// latestArrival is ORDER BY time DESC where it chooses one event of each contact. Flattening makes that last(…), which takes the latest
// arrival of simultaneous events. The operators take the earliest. Both answers are released, so each is demanded.
const latestArrival = "time DESC‹, time, n DESC›"

// whenNested returns the statement that a form means to the operators, or "" if flattening does not change its meaning.
func whenNested(text string) string {
	if !strings.Contains(text, latestArrival) {
		return ""
	}
	return strings.ReplaceAll(text, latestArrival, "time DESC, n")
}

// simultaneousEvents returns INSERTs of events that arrive out of order, and of which many differ only by their arrival.
func simultaneousEvents(seed uint64) (inserts []string) {
	r := rand.New(rand.NewPCG(seed, 3))
	times := []string{randomTime(r), randomTime(r), randomTime(r)}
	for batch := range 4 {
		var rows []string
		for i := range 4 {
			rows = append(rows, fmt.Sprintf("('c%d', '%s', %d, %d, '%s', true)", r.IntN(3), oneOf(r, times), 100+4*batch+i, 50+r.IntN(2), among("p", "q")(r)))
		}
		inserts = append(inserts, "INSERT INTO buy (contact, time, n, amount, sku, gift) VALUES "+strings.Join(rows, ", "))
	}
	return inserts
}

// wideFactor takes the sum of a few amounts beyond 64 bits. No statement that has it may overflow.
const wideFactor = "900000000000000000"

func init() {
	maps.Copy(sqlRules, thresholdRules)
	maps.Copy(sqlRules, conditionRules)
}

var thresholdRules = map[string][]string{
	// With texts of these lengths, the rows of a small shop are on either side of what the budgets allow a broadcast and a CTE.
	"width":      {"8", "300", "600", "1000", "2000", "4000"},
	"padded":     {"rpad(contact, {width}, 'x')"},
	"tied":       {"gift", "sku", "amount > 20", "amount % 3", "date_trunc('year', time)"},
	"tiedOrder":  {"{otherOrder}", "{otherOrder}", "{otherOrder}", "time DESC"},
	"orderOfOne": {"{otherOrder}‹, time, n›", "{otherOrder}‹, time, n›", latestArrival},
	"otherOrder": {"{tied}{direction}", "{tied}{direction}", "{tied}{direction}, {tied}", "time", "time DESC, {tied}"},
	"owner":      {"contact", "contact", "sku", "gift"},
	"some":       {"", "", " WHERE amount > {small}", " WHERE gift", " WHERE n % 3 > 0"},
	"byPosition": {"row_number()", "lag(n)", "lead(n, 2)", "first_value(n)", "ntile(3)"},
	"wide":       {"sum(amount::numeric(18, 0) * " + wideFactor + ")", "sum(price * " + wideFactor + ")", "(sum(amount) * " + wideFactor + ")"},
	"narrowed":   {"{wide} > 0", "{wide} % 1000003", "{wide} > {wide}"},
	"pageEnd":    {"TRUE", "id > {contactID}", "id >= {contactID}", "id < {contactID}", "{contactID} >= id", "id BETWEEN 'c1' AND {contactID}", "({nullable} IS NULL OR id > {contactID})"},
	"member":     {"TRUE", "age > {small}", "plan = 'pro'", "id IN (SELECT contact FROM buy{some})"},
	"nullable":   {"age", "NULL::text", "{contactID}::text"},
	"pageSize":   {"1", "2", "5", "40"},
	"contactID":  {"'c1'", "'c7'", "'c29'", "'nobody'"},
	"tally":      {"count(*)", "count(*)", "sum(amount)", "count(DISTINCT contact)", "count(*) FILTER (WHERE gift)"},
}

var thresholdForms = []sqlForm{
	{"pages by id", []sqlTable{eventsTable}, []string{
		"SELECT id, age FROM contacts WHERE {member} AND {pageEnd} ORDER BY id{direction} LIMIT {pageSize}",
		"SELECT plan FROM contacts WHERE {pageEnd} AND {member} ORDER BY id{direction}, age LIMIT 2 OFFSET {pageSize}",
	}},
	{"CTEs over broadcasts", []sqlTable{eventsTable}, []string{
		"WITH s AS (SELECT pages, min({padded}) AS source FROM visit GROUP BY 1), w AS (SELECT contact, source FROM buy JOIN s ON s.pages = amount{some} GROUP BY 1, 2) " +
			"SELECT count(*) FROM w a {join} w b USING (contact) WHERE a.source {compare} 'c2'",
		"WITH s AS (SELECT n, max({padded}) AS source FROM visit GROUP BY 1), w AS (SELECT contact, source, {measure} AS v FROM buy {join} s USING (n) GROUP BY 1, 2) " +
			"SELECT a.contact, count(*), max(b.v) FROM w a {join} w b ON a.contact = b.contact AND a.source <= b.source GROUP BY 1 ORDER BY 1 LIMIT 8",
		"WITH s AS (SELECT n, max({padded}) AS source FROM buy{some} GROUP BY 1), w AS (SELECT DISTINCT contact, source FROM visit JOIN s USING (n)) " +
			"SELECT count(*), (SELECT md5(min(source)) FROM s) FROM w a WHERE {exists} (SELECT 1 FROM w b WHERE b.contact = a.contact AND b.source > a.source)",
		"WITH s AS (SELECT n AS m, max({padded}) AS source FROM buy{some} GROUP BY 1) " +
			"SELECT md5(source) FROM buy {join} s ON m = amount {setOperator} SELECT md5(source) FROM visit JOIN s ON m = pages ORDER BY 1 LIMIT 12",
		"WITH w AS (SELECT contact, n, {padded} AS source, rank() OVER (PARTITION BY {owner} ORDER BY n) AS place FROM buy{some}) " +
			"SELECT count(*), sum(a.n - b.n), md5(max(b.source)) FROM w a {join} w b ON a.contact = b.contact AND a.place = b.place + 1",
	}},
	{"ties", []sqlTable{eventsTable}, []string{
		"SELECT n FROM buy{where} ORDER BY {tiedOrder}‹, contact, time, n› LIMIT 20",
		"SELECT n, count(*) OVER (PARTITION BY {owner}) FROM buy{some} ORDER BY {tiedOrder}‹, contact, time, n› LIMIT 20",
		"SELECT DISTINCT ON (contact) n FROM buy{some} ORDER BY contact, {orderOfOne}",
		"SELECT DISTINCT ON (sku) n FROM buy{some} ORDER BY sku, {tiedOrder}‹, contact, time, n›",
		"SELECT id, (SELECT n FROM buy WHERE contact = c.id ORDER BY {orderOfOne} LIMIT 1) FROM contacts c ORDER BY id",
		"SELECT v.n, (SELECT n FROM buy WHERE sku = v.page ORDER BY {tiedOrder}‹, contact, time, n› LIMIT 1 OFFSET 1) FROM visit v ORDER BY 1",
		"SELECT id, b.n FROM contacts c, LATERAL (SELECT n FROM buy WHERE contact = c.id ORDER BY {tiedOrder}‹, time, n› LIMIT 2) b ORDER BY 1, 2",
		"SELECT n, {byPosition} OVER (PARTITION BY {owner} ORDER BY {tiedOrder}‹, contact, time, n›) FROM buy{some} ORDER BY n",
		"SELECT n, sum(n) OVER (ORDER BY {tiedOrder}‹, contact, time, n› ROWS 2 PRECEDING) FROM buy{some} ORDER BY n",
		"SELECT n FROM (SELECT n, row_number() OVER (PARTITION BY contact ORDER BY {orderOfOne}) AS place FROM buy{some}) t WHERE place = 1 ORDER BY n",
		"SELECT {owner}, string_agg(n::text, ',' ORDER BY {tiedOrder}‹, contact, time, n›) FROM buy{some} GROUP BY 1 ORDER BY 1",
		"SELECT {owner}, string_agg(n::text, ','‹ ORDER BY amount, n DESC›) FROM (SELECT * FROM buy{some} ORDER BY amount, n DESC) t GROUP BY 1 ORDER BY 1",
		"SELECT DISTINCT ON (contact) n FROM (SELECT * FROM buy{some} ORDER BY n DESC) t ORDER BY contact, {tiedOrder}‹, n DESC›",
		"SELECT k, row_number() OVER (‹ORDER BY v DESC, k›) FROM (SELECT {owner} AS k, {tally} AS v FROM buy GROUP BY 1 ORDER BY 2 DESC, 1) t ORDER BY k",
	}},
	{"wide sums and single contacts", []sqlTable{eventsTable}, []string{
		"SELECT {owner}, {narrowed} FROM buy{some} GROUP BY 1 ORDER BY {narrowed}{direction}, 1 LIMIT 8",
		"SELECT contact, {narrowed}, rank() OVER (ORDER BY contact) FROM buy{some} GROUP BY 1 ORDER BY 1 LIMIT 8",
		"SELECT {owner}, rank() OVER (ORDER BY {wide}{direction}), lag({narrowed}) OVER (ORDER BY min(n)) FROM buy{some} GROUP BY 1 ORDER BY 1 LIMIT 8",
		"SELECT plan, {narrowed} FROM buy b {join} contacts c ON {equalKeys} GROUP BY 1 HAVING {wide} <> 0 ORDER BY 1",
		"SELECT DISTINCT {narrowed} FROM buy{some} GROUP BY {owner} ORDER BY 1 LIMIT 8",
		"SELECT contact, {exactTotal}, {tally} AS v FROM buy{where} GROUP BY 1 ORDER BY v{direction}, 1 LIMIT 8",
		"SELECT age, ltv, score, email, vip, born, seen FROM contacts WHERE id = {contactID}",
	}},
}

// shopGrowth makes a small shop a large one. A few texts of sku are frequent, and most belong to one contact.
var shopGrowth = []string{
	"INSERT INTO contacts (id, age, ltv, plan, vip) SELECT concat('d', i), i * 7 % 60, i % 90 * 0.25, concat('plan', i % 5), i % 3 = 0 FROM generate_series(1, 2500) g(i)",
	"INSERT INTO buy (contact, time, n, amount, price, sku, gift) SELECT concat('d', 1 + i % 2000), TIMESTAMP '2025-06-01' + (i * 7919 % 5000) * 1m, 1000 + i, " +
		"i * 31 % 53 - 3, i % 41 * 0.5, concat('s', CASE WHEN i % 9 = 0 THEN i * i % 101 ELSE i % 10000 END), i % 7 > 0 FROM generate_series(1, 14000) g(i)",
	"INSERT INTO visit (contact, time, n, pages, page) SELECT concat('d', 1 + i % 2000), TIMESTAMP '2025-06-01' + i * 1m, 1000 + i, i % 17, concat('s', i) " +
		"FROM generate_series(1, 3000) g(i)",
	"INSERT INTO products (sku, category, cost) SELECT concat('s', 3 * i), concat('kind', i % 11), i % 13 FROM generate_series(1, 1500) g(i)",
}

var largeForms = []sqlForm{
	{"contacts", []sqlTable{contactsTable}, []string{
		"SELECT {textColumn}, count(*), sum(age), {exactTotal} FROM contacts{where} GROUP BY 1 ORDER BY 1",
		"SELECT id FROM contacts{where} ORDER BY {sortable}{direction} LIMIT 6",
		"SELECT vip, count(*) FILTER (WHERE age > {small}), sum(ltv) FROM contacts GROUP BY 1",
		"COUNT {behaviour}",
		"FUNNEL (visit THEN {buys} WITHIN {span} THEN {buys})", "FUNNEL FIRST (visit THEN {buys} WITHIN {span} THEN {buys})",
	}},
	{"events", []sqlTable{eventsTable}, []string{
		"SELECT sku, {tally} AS v FROM buy{some} GROUP BY 1 ORDER BY v DESC LIMIT 5",
		"SELECT upper(sku), {tally} AS v FROM buy{some} GROUP BY 1 HAVING count(*) > 20 ORDER BY 1",
		"SELECT gift, count(DISTINCT sku), {tally} FROM buy{some} GROUP BY 1 ORDER BY 1",
		"SELECT contact, {tied}, {tally} AS v FROM buy{some} GROUP BY 1, 2 ORDER BY v{direction} LIMIT 8",
		"SELECT n FROM buy{some} ORDER BY {tiedOrder} LIMIT 8",
		"SELECT category, {tally} FROM buy {join} products USING (sku) WHERE cost > {small} GROUP BY 1 ORDER BY 1",
		"WITH s AS (SELECT page AS sku, min(pages) AS source FROM visit GROUP BY 1), w AS (SELECT contact, source FROM buy JOIN s USING (sku){some} GROUP BY 1, 2) " +
			"SELECT count(*) FROM w a JOIN w b USING (contact) WHERE a.source > {small}",
	}},
}

// shopDefinitions are the named values and segments that conditions read.
var shopDefinitions = []string{
	"CREATE ATTRIBUTE basket AS avg(buy.amount)",
	"CREATE ATTRIBUTE giving AS share(buy[gift])",
	"CREATE ATTRIBUTE bought AS values(buy.sku)",
	"CREATE SEGMENT givers AS giving >= 1 / 3",
	"CREATE STATIC SEGMENT picked ('c1', 'c2', 'c28')",
}

var conditionForms = []sqlForm{{"conditions", []sqlTable{contactsTable}, []string{"{condition}"}}}

// conditionRules are conditions in Muster's own language. Their constants are those at which a rounded quotient would differ.
var conditionRules = map[string][]string{
	"condition": {"{term}", "{term}", "{term}", "NOT ({condition})", "({condition}) AND ({condition})", "({condition}) OR ({condition})"},
	"term": {"{behaviour}", "{behaviour}", "{behaviour}", "{skus} HAS {sku}", "NOT {skus} HAS {sku}", "{skus} HAS NONE ('p', 'q')", "{skus} SUBSET OF {skus}", "size({skus}) < 2",
		"{fraction} {compare} {third}", "{fraction} {compare} {third}", "{fraction} {compare} {fraction}", "{mean} * 3 % 1 = 0", "coalesce({mean}, 0) {compare} age / 3",
		"IN TOP 7 BY {mean}", "ntile(3, {fraction}) = 2", "{mean} > POPULATION(avg, age)", "{mean} >= POPULATION(avg, {mean})",
		"ANY OF SAME plan ({fraction} = {third})",
		"IN SEGMENT givers", "NOT IN SEGMENT picked", "products[last(buy).sku].cost > {small}", "age {compare} 20", "vip"},
	"behaviour": {"DID {buys}{within}", "DID NOT {buys}{within}", "sum({buys}.amount{within}) {compare} 50", "sum(buy.price) BETWEEN 20 AND 150",
		"DID SEQUENCE (visit THEN {buys} WITHIN {span})", "DID visit{within} WITHOUT buy[amount = visit.pages]", "DID {buys} WITHOUT visit[page = buy.sku]",
		"DID buy PER sku [avg(amount) > 20]", "DID buy[gift] FOR ALL OF LAST 2 buy ON sku", "DID {buys} SINCE seen", "sum(buy.amount * buy.price) > 2000"},
	"skus":     {"values({buys}.sku{within})", "values(visit.page)", "bought"},
	"fraction": {"share(buy[{ofBuy}])", "giving", "count({buys}) / count(buy)"},
	"mean":     {"avg({buys}.amount)", "basket", "avg(visit.pages{within})", "sum(buy.amount / 3)", "avg(buy.amount / buy.price)", "max(buy.n / buy.amount)"},
	"third":    {"1 / 3", "2 / 3", "0.333333", "0.5"},
	"buys":     {"buy", "buy[{ofBuy}]"},
	"ofBuy":    {"gift", "amount > 20", "sku = 'p'", "products.category = 'shoes'"},
	"sku":      {"'p'", "'banana'", "plan"},
	"within":   {"", "", " WITHIN 300d", " DURING '2025-03'"},
	"span":     {"1d", "90d"},
}
