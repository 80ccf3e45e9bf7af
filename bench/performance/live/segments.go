package live

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
)

// form is a condition with holes, such as {window}, and how often it is drawn beside the others of its list.
type form struct {
	weight int
	text   string
}

// forms are the corpus's kinds of segments over the benchmark's base. Marketers use few lengths of windows and many constants.
var forms = map[string][]form{
	"segment": {
		{7, "{attribute}"}, {9, "{attribute} AND {attribute}"}, {9, "{attribute} AND {attribute} AND {attribute}"},
		{20, "{behaviour}"}, {14, "{behaviour} AND {attribute}"}, {13, "{behaviour} AND {attribute} AND {attribute}"},
		{13, "{behaviour} AND {attribute} AND {attribute} AND {attribute}"},
		{12, "{behaviour} AND {behaviour} AND {attribute}"}, {3, "({behaviour} OR {attribute}) AND {attribute}"},
	},
	"attribute": {
		{1, "country = '{country}'"}, {2, "country IN ('{country}', '{country}', '{country}')"}, {1, "age BETWEEN {18-40} AND {41-70}"},
		{1, "{email_opt_in|sms_opt_in|NOT sms_opt_in}"}, {1, "tags HAS ANY ('tag_0{10-59}', 'tag_0{10-99}')"}, {1, "ltv > {1-10}{00|50}"},
		{1, "orders >= {1-6}"}, {1, "plan = '{free|starter|basic|pro}'"}, {1, "gender = '{F|M}'"},
		{1, "signup_date WITHIN {7|30|90|365}d"}, {1, "last_open WITHIN {7|30|60|90}d"},
	},
	"behaviour": {
		{34, "DID {selector} WITHIN {window}"}, {20, "DID NOT {selector} WITHIN {window}"},
		{5, "{NEVER DID purchase|NEVER DID add_to_cart|DID purchase|DID click}"},
		{17, "DID {selector} AT LEAST {2-6} TIMES WITHIN {7|14|30|90}d"},
		{9, "sum(purchase.amount WITHIN {30|90|180}d) > {1-5}{00|50}"},
		{6, "DID SEQUENCE ({add_to_cart|visit|click} THEN NOT purchase WITHIN {1|24}h) WITHIN {7|14}d"},
		{2, "DID SEQUENCE (visit THEN add_to_cart[category = visit.category] WITHIN 1h) WITHIN 30d"},
		{2, "recency({event}) > {1-9}0d"}, {2, "DID {event} ON AT LEAST {2-5} DAYS WITHIN 30d"},
		{1, "distinct({event}.category WITHIN 30d) >= {2-4}"}, {1, "DID add_to_cart FOR NONE OF LAST 5 visit ON category"},
		{1, "count(click WITHIN 90d) / count(open WITHIN 90d) > 0.{1-6}"},
	},
	"selector": {{65, "{event}"}, {35, "{event}[category = 'cat_{0-2}{0-9}']"}},
	"event":    {{3, "open"}, {3, "click"}, {3, "visit"}, {2, "add_to_cart"}, {3, "purchase"}},
	"window":   {{1, "{1h|24h|7d|7d|14d|30d|30d|30d|60d|90d|90d|180d}"}},
	"country":  {{1, "{US|GB|DE|PL|FR|ES|IT|NL|BR|CZ|SE|CA}"}},
}

// rarer are the kinds that are not drawn: each stands once. The first segment is s0.
var rarer = []string{
	"DID SEQUENCE (add_to_cart THEN NOT purchase WITHIN 2h) WITHIN 24h",
	"country = 'DE' AND NOT IN SEGMENT s0",
	"ANNIVERSARY(birthday) WITHIN NEXT 30d",
	"local_hour(timezone) = 9",
	"distance_km(lat, lon, 52.23, 21.01) < 50",
	"bucket('hold-out') < 1000 AND email_opt_in",
	"DID purchase IN EACH OF LAST 3 CALENDAR MONTHS",
	"DID click DURING TODAY",
	"DID purchase WITHIN 7d AFTER signup_date",
	"FIRST purchase WITHIN 1mo",
	"last(purchase).category = 'cat_03'",
	"DID add_to_cart WITHIN 14d WITHOUT purchase[category = add_to_cart.category]",
	"share(purchase[amount > 100]) >= 80 PERCENT",
	"median(purchase.amount) > 100",
	"IN TOP 5 PERCENT BY ltv",
	"ntile(3, sum(purchase.amount WITHIN 60d)) = 3",
	"ltv > POPULATION(avg, ltv) AND DID purchase WITHIN 4mo",
	"NONE OF SAME city (DID purchase WITHIN 24h)",
}

// conditions returns those of n segments, always the same.
func conditions(n int) []string {
	r := rand.New(rand.NewPCG(15, 0))
	all := append([]string(nil), rarer[:min(n, len(rarer))]...)
	for len(all) < n {
		all = append(all, fill(r, "{segment}"))
	}
	return all
}

var hole = regexp.MustCompile(`\{[^}]*\}`)

// fill draws what stands in the holes of a text: a form by its name, a number of a range, or one of several texts.
func fill(r *rand.Rand, text string) string {
	return hole.ReplaceAllStringFunc(text, func(h string) string {
		name := strings.Trim(h, "{}")
		var lo, hi int
		if n, _ := fmt.Sscanf(name, "%d-%d", &lo, &hi); n == 2 {
			return fmt.Sprint(lo + r.IntN(hi-lo+1))
		}
		var choices []string
		for _, f := range forms[name] {
			for range f.weight {
				choices = append(choices, f.text)
			}
		}
		if choices == nil {
			choices = strings.Split(name, "|")
		}
		return fill(r, choices[r.IntN(len(choices))])
	})
}
