// Package bench has what all benchmarks share: the questions with their constants, the client that sends them, and the loops that time
// them. `muster bench` runs them on a server in its own process, and bench/performance has all measurements for contributors.
// The base comes from bench/gen.
package bench

import (
	"fmt"
	"slices"
	"strings"
)

// Question is one of the benchmark's questions.
type Question struct {
	Name string
	What string                  // in words
	Text func(*Constants) string // in the language, with constants
	// Format is the form in which the HTTP frontend answers it, for questions that are an export; empty: the answer
	// is taken as records.
	Format   string
	Prepared bool // the statement is prepared once, and the contact's id is its parameter
	Fuller   bool // asks an attribute that only the fuller base of 20 attributes has
	Ordered  bool // the order of its rows is a part of the answer
	Writes   bool
	Times    int // how many statements make the question, with Constants.Segment counting up; 0: one
}

// condition is a condition with constants, which stands in a question and in stored segments.
type condition func(c *Constants) string

func q1(c *Constants) string { return "country = " + quoted(c.Country) }

func q2(c *Constants) string {
	return fmt.Sprintf("country IN %s AND age BETWEEN %d AND %d AND email_opt_in", list(c.Five), c.Age, c.Age+15)
}

func q3(c *Constants) string { return fmt.Sprintf("ltv > %d AND orders >= 3", c.LTV) }

func q4(c *Constants) string { return "tags HAS ANY " + list(c.Tags) }

func q5(*Constants) string { return "DID purchase WITHIN 30d" }

func q6(*Constants) string { return "DID purchase AT LEAST 2 TIMES WITHIN 90d" }

func q7(c *Constants) string { return fmt.Sprintf("sum(purchase.amount WITHIN 90d) > %d", c.Spend) }

func q8(c *Constants) string {
	return fmt.Sprintf("country IN %s AND DID open WITHIN 30d AND DID NOT purchase WITHIN 90d", list(c.Three))
}

func q9(*Constants) string {
	return "DID add_to_cart WITHIN 2h AND (NEVER DID purchase OR last(purchase).time < last(add_to_cart).time)"
}

func q13(c *Constants) string {
	return fmt.Sprintf(`((country IN %s AND age BETWEEN 18 AND 30 AND gender = 'F')
    OR (country IN ('US', 'GB') AND ltv > %d AND plan IN ('pro', 'enterprise'))
    OR (orders >= 5 AND last_open WITHIN 60d)
    OR (city IN %s AND email_opt_in))
  AND ((email_opt_in AND NOT sms_opt_in AND age >= 21) OR (sms_opt_in AND signup_date WITHIN 730d AND ltv < 1000)
    OR tags HAS %s OR tags HAS %s)
  AND (gender IS NULL OR gender <> 'X') AND age IS NOT NULL AND plan <> 'starter'`,
		list(c.Three), c.Spend, list(c.Cities), quoted(c.Tags[0]), quoted(c.Tags[1]))
}

// Segments are the statements that make the segments which the questions name.
func Segments(fixed Constants) []string {
	out := []string{
		"CREATE OR REPLACE SEGMENT q2 AS " + q2(&fixed), "CREATE OR REPLACE SEGMENT q3 AS " + q3(&fixed), "CREATE OR REPLACE SEGMENT q5 AS " + q5(&fixed),
	}
	return append(out, stored()...)
}

// Questions are those of the workload that one client asks one after the other, Q1–Q19, and three of dense
// sequences, parts and overlaps. They need Segments.
func Questions() []Question {
	count := func(name, what string, cond condition) Question {
		return Question{Name: name, What: what, Text: func(c *Constants) string { return "COUNT " + cond(c) + asOf(c) }}
	}
	always := func(text string) condition { return func(*Constants) string { return text } }
	export := func(c *Constants) string {
		return "SELECT id, country, age, ltv FROM contacts WHERE " + q2(c) + asOf(c)
	}
	one := func(c *Constants) string { return "SELECT * FROM contacts WHERE id = " + quoted(c.Contact) }
	return []Question{
		count("Q1", "country", q1),
		count("Q2", "5 countries, age range, opt-in", q2),
		count("Q3", "ltv and orders", q3),
		count("Q4", "any of 3 tags", q4),
		count("Q5", "bought within 30 days", q5),
		count("Q6", "bought twice within 90 days", q6),
		count("Q7", "spent over 200 within 90 days", q7),
		count("Q8", "3 countries, opened 30 d, no purchase 90 d", q8),
		count("Q9", "cart within 2 h, no purchase since", q9),
		{Name: "Q10", What: "Q8 by country", Text: func(c *Constants) string {
			return "SELECT country, count(*) FROM contacts WHERE " + q8(c) + " GROUP BY country ORDER BY 2 DESC" + asOf(c)
		}},
		{Name: "Q11", What: "overlap of Q2, Q3 and Q5", Text: func(c *Constants) string { return "OVERLAP q2, q3, q5" + asOf(c) }},
		{Name: "Q12", What: "export 4 columns of Q2, Arrow", Text: export, Format: "arrow"},
		{Name: "Q12 csv", What: "the same as CSV", Text: export, Format: "csv"},
		count("Q13", "20 predicates", q13),
		{Name: "Q14", What: "one contact by id, all attributes", Text: one},
		{Name: "Q14 prepared", What: "the same, prepared", Text: func(*Constants) string { return "SELECT * FROM contacts WHERE id = $id" }, Prepared: true},
		count("Q15", "visit, cart of the same category, no purchase",
			always("DID SEQUENCE (visit THEN add_to_cart[category = visit.category] WITHIN 1h THEN NOT purchase WITHIN 24h) WITHIN 30d")),
		count("Q16", "top 5 % by spend", always("IN TOP 5 PERCENT BY sum(purchase.amount WITHIN 365d)")),
		count("Q16b", "top 5 % by opens, a million ties", always("IN TOP 5 PERCENT BY count(open)")),
		count("Q17", "none of the last 5 visits led to a cart", always("DID add_to_cart FOR NONE OF LAST 5 visit ON category")),
		count("Q18", "text in a dictionary: a city's name has 99", func(c *Constants) string { return "city LIKE '%" + c.Digits + "%'" }),
		fuller(count("Q18 plain", "text of its own: the end of an e-mail address", func(c *Constants) string { return "email LIKE '%" + c.Domain + "'" })),
		{Name: "Q19", What: "contacts in each of 100 segments", Text: func(c *Constants) string {
			return "SELECT segment, count(*) FROM contacts GROUP BY SEGMENT (" + storedNames(storedSegments) + ")" + asOf(c)
		}},
		{Name: "Q19 singly", What: "the same 100 segments one by one", Times: storedSegments, Text: func(c *Constants) string {
			return "COUNT IN SEGMENT " + storedName(c.Segment) + asOf(c)
		}},
		count("dense", "visit, then a click within 1 h, 90 d", always("DID SEQUENCE (visit THEN click WITHIN 1h) WITHIN 90d")),
		count("ntile", "third of three parts by ltv", always("ntile(3, ltv) = 3")),
		{Name: "overlap 8", What: "overlap of 8 segments", Text: func(c *Constants) string { return "OVERLAP " + storedNames(8) + asOf(c) }},
	}
}

func fuller(q Question) Question {
	q.Fuller = true
	return q
}

// ForPlain returns the questions that the base of 12 attributes can answer.
func ForPlain(all []Question) []Question {
	return slices.DeleteFunc(slices.Clone(all), func(q Question) bool { return q.Fuller })
}

// Named returns the questions of these names, in their order; all for no names.
func Named(all []Question, names []string) ([]Question, error) {
	if len(names) == 0 {
		return all, nil
	}
	var out []Question
	for _, name := range names {
		i := slices.IndexFunc(all, func(q Question) bool { return strings.EqualFold(q.Name, name) })
		if i < 0 {
			return nil, fmt.Errorf("there is no question %q", name)
		}
		out = append(out, all[i])
	}
	return out, nil
}

// asOf ends a statement with its clock.
func asOf(c *Constants) string {
	return " AS OF '" + c.Clock.UTC().Format(instant) + "'"
}

// instant is how a time is written in statements.
const instant = "2006-01-02 15:04:05.000Z"

func quoted(s string) string { return "'" + s + "'" }

func list(of []string) string { return "('" + strings.Join(of, "', '") + "')" }
