package world

import (
	"net/http"
	"time"
)

// Law 8: AS OF finds the values that a query has found at that time.

// pastQuestion has the attributes with a history.
const pastQuestion = "SELECT id, created_at, now() AS clock, email, news, level FROM contacts"

// census is an answer to pastQuestion.
type census struct {
	period
	clock    string
	contacts map[string]row
}

// takeCensus asks without drawing a node, so that it changes no other choice of a history.
func (w *world) takeCensus() {
	c := &census{period: *beginPeriod(), contacts: map[string]row{}}
	r := statementIn(shopBase, pastQuestion)
	url := w.deployment.URL(len(w.censuses)%w.deployment.Nodes()) + r.path
	var answer string
	var err error
	w.outside(func() { answer, err = w.call(http.MethodPost, url, r) })
	if err != nil {
		return
	}
	c.end()
	for _, r := range w.rowsOf(answer) {
		c.contacts[r["id"]] = r
		c.clock = r["clock"]
	}
	w.censuses = append(w.censuses, c)
}

// judgePast asks again for the instants of some censuses. A write has its time before it can be read, so a value counts only if the next
// census still has it, and no fault has held up writes meanwhile.
func (w *world) judgePast() {
	const mostAsked = 20
	for i := 0; i+1 < len(w.censuses); i += 1 + len(w.censuses)/mostAsked {
		then, next := w.censuses[i], w.censuses[i+1]
		isDisturbed := anyOverlaps(w.interruptions, then.began.Add(-time.Second), next.ended) || anyOverlaps(w.shortages, then.began, next.ended)
		if then.clock == "" || isDisturbed || w.rollbacksOver(&period{then.began, next.ended}, time.Now()) != nil {
			continue
		}
		for _, r := range w.ask(pastQuestion + " AS OF '" + then.clock + "'") {
			w.judgePastRow(r, then, next)
		}
	}
}

func (w *world) judgePastRow(r row, then, next *census) {
	counted, later := then.contacts[r["id"]], next.contacts[r["id"]]
	if counted != nil && r["created_at"] > counted["created_at"] { // it was deleted, and another contact has its id
		return
	}
	for _, attribute := range []string{"email", "news", "level"} {
		if (counted == nil) != (later == nil) || counted[attribute] != later[attribute] {
			continue
		}
		w.Judged[lawOfPast]++
		if r[attribute] != counted[attribute] {
			w.violate(wrongPast, nil, "%s of %s was %q at %s, and AS OF finds %q", attribute, r["id"], counted[attribute], w.clock(then.began), r[attribute])
		}
	}
}
