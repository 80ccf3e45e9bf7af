package main

import (
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/musterdb/muster/bench"
)

// question is one of the benchmark's questions with its words in SQL. Muster's words are in package bench.
type question struct {
	bench.Question
	raw sqlText // over contacts, tags and the events as they happened, in the order of time

	mayWantContacts bool      // events in the order of contacts may serve it better
	byContact       bool      // it is asked over those
	saysLess        bool      // the peers' one row has some of the numbers in Muster's answer
	check           *question // shows what a write has done
}

// eventTables are the tables of events in the order of time. Those in the order of contacts have the ending byContact.
var eventTables = []string{"open", "visit", "click", "add_to_cart", "purchase"}

const byContact = "_by_contact"

var eventTable = func() *regexp.Regexp {
	names := strings.Join(eventTables, "|")
	for _, table := range wideTables {
		names += "|" + table.name
	}
	return regexp.MustCompile(`(FROM|JOIN) (` + names + `)\b`)
}()

// in returns the question in a dialect, which is empty if that has no words for it.
func (q *question) in(s *dialect, c *bench.Constants) string {
	if q.byContact {
		return eventTable.ReplaceAllString(q.raw(s, c), "${0}"+byContact)
	}
	return q.raw(s, c)
}

// sqlText is a question in SQL with constants. Windows are said by their two ends, so that no database computes them.
type sqlText func(s *dialect, c *bench.Constants) string

// dialect is what databases say each in their own way.
type dialect struct {
	instant func(t time.Time) string
	after   func(column string, d time.Duration) string // the instant so long after a column's
	tagged  func(tags []string) string                  // a contact has one of the tags
	choice  string                                      // $1 or $2: which of two wordings it takes (everyday.go)
	// attributes are the columns of a contact in the order in which Muster answers them.
	attributes string
}

const day = 24 * time.Hour

// within says that an event lies in the window (now − d, now], as WITHIN does.
func (s *dialect) within(d time.Duration, c *bench.Constants) string { return s.rolls("time", d, c) }

func (s *dialect) rolls(column string, d time.Duration, c *bench.Constants) string {
	return fmt.Sprintf("%s > %s AND %[1]s <= %[3]s", column, s.instant(c.Clock.Add(-d)), s.instant(c.Clock))
}

// who are the contacts with an event of a type within d.
func (s *dialect) who(event string, d time.Duration, c *bench.Constants) string {
	return fmt.Sprintf("(SELECT contact FROM %s WHERE %s)", event, s.within(d, c))
}

func list(of []string) string { return "('" + strings.Join(of, "', '") + "')" }

func q2(c *bench.Constants) string {
	return fmt.Sprintf("country IN %s AND age BETWEEN %d AND %d AND email_opt_in", list(c.Five), c.Age, c.Age+15)
}

func q3(c *bench.Constants) string { return fmt.Sprintf("ltv > %d AND orders >= 3", c.LTV) }

func q8(s *dialect, c *bench.Constants) string {
	return fmt.Sprintf("country IN %s AND id IN %s AND id NOT IN %s", list(c.Three), s.who("open", 30*day, c), s.who("purchase", 90*day, c))
}

func q13(s *dialect, c *bench.Constants) string {
	return fmt.Sprintf(`((country IN %s AND age BETWEEN 18 AND 30 AND gender = 'F')
    OR (country IN ('US', 'GB') AND ltv > %d AND plan IN ('pro', 'enterprise'))
    OR (orders >= 5 AND %s)
    OR (city IN %s AND email_opt_in))
  AND ((email_opt_in AND NOT sms_opt_in AND age >= 21) OR (sms_opt_in AND %s AND ltv < 1000) OR %s)
  AND (gender IS NULL OR gender <> 'X') AND age IS NOT NULL AND plan <> 'starter'`,
		list(c.Three), c.Spend, s.rolls("last_open", 60*day, c), list(c.Cities), s.rolls("signup_date", 730*day, c), s.tagged(c.Tags[:2]))
}

// soon joins visits to later events of the same contact within an hour. All of them lie in the window.
func soon(s *dialect, event string, window time.Duration, c *bench.Constants) string {
	return fmt.Sprintf("SELECT count(DISTINCT v.contact) FROM visit AS v JOIN %s AS e ON e.contact = v.contact AND e.time >= v.time AND e.time <= %s\nWHERE %s AND e.time <= %s",
		event, s.after("v.time", time.Hour), s.rolls("v.time", window, c), s.instant(c.Clock))
}

func dense(s *dialect, c *bench.Constants) string { return soon(s, "click", 90*day, c) }

// q15 leaves out carts of the last day: whether a purchase follows is not known yet.
func q15(s *dialect, c *bench.Constants) string {
	return soon(s, "add_to_cart", 30*day, c) + fmt.Sprintf(` AND e.category = v.category AND e.time <= %s
  AND NOT EXISTS (SELECT 1 FROM purchase AS p WHERE p.contact = e.contact AND p.time >= e.time AND p.time <= %s)`,
		s.instant(c.Clock.Add(-day)), s.after("e.time", day))
}

// regions counts the contacts in each combination of Q2, Q3 and Q5. Those of Muster are stored segments, which keep the
// published constants.
func regions(c *bench.Constants, q5 string) string {
	stored := published(c)
	return fmt.Sprintf(`SELECT q2, q3, q5, count(*) FROM (SELECT coalesce(%s, FALSE) AS q2, %s AS q3, %s AS q5 FROM contacts) AS r
WHERE q2 OR q3 OR q5 GROUP BY q2, q3, q5`, q2(&stored), q3(&stored), q5)
}

// published are the constants of the published answers, with the clock of c.
func published(c *bench.Constants) bench.Constants {
	fixed := bench.Fixed(generated(1))
	fixed.Clock = c.Clock
	return fixed
}

// where counts the contacts that fit a condition without a window.
func where(cond func(*bench.Constants) string) sqlText {
	return func(_ *dialect, c *bench.Constants) string {
		return "SELECT count(*) FROM contacts WHERE " + cond(c)
	}
}

// distinct counts the contacts in the rows that fit a condition. Databases group faster than they count what is distinct.
func distinct(table, cond string) string {
	return "SELECT count(*) FROM (SELECT contact FROM " + table + " WHERE " + cond + " GROUP BY contact) AS d"
}

func spent(_ *dialect, c *bench.Constants) string {
	return fmt.Sprintf("sum(amount) > %d", c.Spend)
}

// buyers counts the contacts whose purchases within 90 days fit a condition.
func buyers(having func(*dialect, *bench.Constants) string) sqlText {
	return func(s *dialect, c *bench.Constants) string {
		return fmt.Sprintf("SELECT count(*) FROM (SELECT contact FROM purchase WHERE %s GROUP BY contact HAVING %s) AS b", s.within(90*day, c), having(s, c))
	}
}

// inSQL returns the questions with nothing of Muster but their names.
func inSQL() []question {
	named := func(name string) bench.Question { return bench.Question{Name: name} }
	export := func(_ *dialect, c *bench.Constants) string {
		return "SELECT id, country, age, ltv FROM contacts WHERE " + q2(c)
	}
	one := func(s *dialect, c *bench.Constants) string {
		return "SELECT " + s.attributes + " FROM contacts WHERE id = " + c.Contact
	}
	tagged := func(_ *dialect, c *bench.Constants) string { return distinct("tags", "tag IN "+list(c.Tags)) }
	return []question{
		{Question: named("Q1"), raw: where(func(c *bench.Constants) string { return "country = '" + c.Country + "'" })},
		{Question: named("Q2"), raw: where(q2)},
		{Question: named("Q3"), raw: where(q3)},
		{Question: named("Q4"), raw: tagged},
		{
			Question: named("Q5"),
			raw: func(s *dialect, c *bench.Constants) string {
				return distinct("purchase", s.within(30*day, c))
			},
		},
		{
			Question: named("Q6"),
			raw:      buyers(func(*dialect, *bench.Constants) string { return "count(*) >= 2" }),
		},
		{
			Question: named("Q7"),
			raw:      buyers(spent),
		},
		{
			Question: named("Q8"),
			raw:      func(s *dialect, c *bench.Constants) string { return "SELECT count(*) FROM contacts WHERE " + q8(s, c) },
		},
		{
			Question: named("Q9"),
			// Who has bought before the window has done so before the cart: only purchases within it can come after.
			raw: func(s *dialect, c *bench.Constants) string {
				last := "(SELECT contact, max(time) AS at FROM %s WHERE " + s.within(2*time.Hour, c) + " GROUP BY contact)"
				return fmt.Sprintf("SELECT count(*) FROM "+last+" AS cart LEFT JOIN "+last+" AS bought ON bought.contact = cart.contact WHERE bought.at IS NULL OR bought.at < cart.at",
					"add_to_cart", "purchase")
			},
		},
		{
			Question: named("Q10"),
			raw: func(s *dialect, c *bench.Constants) string {
				return "SELECT country, count(*) FROM contacts WHERE " + q8(s, c) + " GROUP BY country"
			},
		},
		{
			Question: named("Q11"),
			raw: func(s *dialect, c *bench.Constants) string {
				return regions(c, "id IN "+s.who("purchase", 30*day, c))
			},
		},
		{Question: named("Q12"), raw: export},
		{Question: named("Q12 csv"), raw: export},
		{Question: named("Q13"), raw: func(s *dialect, c *bench.Constants) string { return "SELECT count(*) FROM contacts WHERE " + q13(s, c) }},
		{Question: named("Q14"), raw: one},
		{Question: named("Q15"), raw: q15},
		{Question: named("Q18"), raw: where(func(c *bench.Constants) string { return "city LIKE '%" + c.Digits + "%'" })},
		{Question: named("Q18 plain"), raw: where(func(c *bench.Constants) string { return "email LIKE '%" + c.Domain + "'" })},
		{Question: named("dense"), raw: dense},
	}
}
