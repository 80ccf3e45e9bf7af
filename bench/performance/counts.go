package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/musterdb/muster/bench"
)

// maxRules is the most rules that a drawn segment has.
const maxRules = 8

// atClock are the constants of questions that need only the instant at which the generated events end.
var atClock = &bench.Constants{Clock: bench.Clock}

// rule is a condition in Muster's language, and in the SQL that sqlOf takes.
type rule struct{ muster, sql string }

// drawRules returns one rule of each kind, with random constants and in a random order. Half of the kinds read events.
func drawRules(r *rand.Rand) []rule {
	one := func(of ...string) string { return of[r.IntN(len(of))] }
	same := func(format string, args ...any) rule {
		text := fmt.Sprintf(format, args...)
		return rule{text, text}
	}
	// ofEvents fills in an event type, a window and a constant.
	ofEvents := func(muster, sql string, constant any) rule {
		fill := strings.NewReplacer("$event", one(eventTables...), "$days", fmt.Sprint(1+r.IntN(120), "d"), "$x", fmt.Sprint(constant))
		return rule{fill.Replace(muster), fill.Replace(sql)}
	}
	const did = "id IN (SELECT contact FROM $event WHERE {$days}"
	const bought = "id IN (SELECT contact FROM purchase WHERE {$days}"
	c := bench.Drawn(generated(1), r.IntN(1<<20))
	rules := []rule{
		same("country IN %s", list(c.Five)),
		same("age BETWEEN %d AND %d", c.Age, c.Age+10+r.IntN(30)),
		same("ltv > %d", r.IntN(400)),
		same("plan %s '%s'", one("=", "<>"), one("free", "starter", "basic", "pro")),
		same("%s", one("email_opt_in", "NOT sms_opt_in", "phone IS NOT NULL")),
		same("email %s '%%%s'", one("LIKE", "NOT LIKE"), c.Domain),
		{"tags HAS ANY " + list(c.Tags), "id IN (SELECT contact FROM tags WHERE tag IN " + list(c.Tags) + ")"},
		ofEvents("DID $event WITHIN $days", did+")", nil),
		ofEvents("DID NOT $event WITHIN $days", "NOT ("+did+"))", nil),
		ofEvents("DID $event[category = '$x'] WITHIN $days", did+" AND category = '$x')", fmt.Sprintf("cat_%02d", r.IntN(30))),
		ofEvents("DID $event AT LEAST $x TIMES WITHIN $days", did+" GROUP BY contact HAVING count(*) >= $x)", 2+r.IntN(4)),
		ofEvents("distinct($event.category WITHIN $days) > $x", did+" GROUP BY contact HAVING "+distinctCategories+" > $x)", 1+r.IntN(3)),
		ofEvents("sum(purchase.amount WITHIN $days) > $x", bought+" GROUP BY contact HAVING sum(amount) > $x)", c.Spend),
		ofEvents("DID SEQUENCE (add_to_cart THEN purchase WITHIN $xh) WITHIN $days",
			"id IN (SELECT c.contact FROM add_to_cart AS c JOIN purchase AS p ON p.contact = c.contact "+
				"WHERE {c.$days} AND {p.$days} AND p.time BETWEEN c.time AND c.time + INTERVAL $x HOUR)", 1+r.IntN(72)),
	}
	r.Shuffle(len(rules), func(i, j int) { rules[i], rules[j] = rules[j], rules[i] })
	return rules
}

// drawCounts returns counts of segments with 1 to maxRules rules. As in a form, groups of alternatives must all hold.
func drawCounts(seed uint64, n int) []question {
	r := rand.New(rand.NewPCG(seed, 0))
	counts := make([]question, n)
	for i := range counts {
		rules := drawRules(r)[:1+i%maxRules]
		segment := rules[0]
		for _, next := range rules[1:] {
			joint := []string{") AND (", " OR "}[r.IntN(2)]
			segment.muster += joint + next.muster
			segment.sql += joint + next.sql
		}
		counts[i] = questionOf("count", "COUNT ("+segment.muster+")", "SELECT count(*) FROM contacts WHERE ("+segment.sql+")")
	}
	return counts
}

// questionOf pairs Muster's statement, which gets the clock, with its SQL.
func questionOf(name, statement, sql string) question {
	q := sqlOf(name, sql)
	q.Text = func(c *bench.Constants) string { return statement + " AS OF '" + c.Clock.Format(instant) + "Z'" }
	return q
}

// comparedCounts are counts to which every database must give the answers of the first.
type comparedCounts struct {
	questions []question
	answers   []answer
}

// ask returns the processor time of a range of the counts. The first database must be asked the ranges in their order.
func (c *comparedCounts) ask(ctx context.Context, by peer, from, to int) (total time.Duration, err error) {
	for i := from; i < to; i++ {
		q := &c.questions[i]
		got, took, _, err := by.ask(ctx, q, atClock)
		if err != nil {
			return 0, fmt.Errorf("%s: %w", by.name(), err)
		}
		if i == len(c.answers) {
			c.answers = append(c.answers, got)
		}
		if !got.agrees(c.answers[i], q) {
			return 0, fmt.Errorf("%s answers %v, but the first database answered %v: %s", by.name(), got, c.answers[i], q.Text(atClock))
		}
		total += took
	}
	return total, nil
}
