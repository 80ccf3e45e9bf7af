package world

import (
	"fmt"
	"slices"
	"time"
)

// Answers to the question whether a person wants offers. They are events, and the one with the latest time is the channel's consent.

// loadAnswers gives the accounts with which the shop opens a yes.
func (w *world) loadAnswers() {
	ch := w.channelOfAnswers()
	if ch == nil {
		return
	}
	now := time.Now()
	var facts []*fact
	for _, p := range w.people {
		for _, a := range p.accountsAtShop() {
			c := turn{w, p, w.random}.noteChoice(choice{wish: answerYes, way: asEvent, channel: ch, account: a})
			facts = append(facts, &c.fact)
		}
	}
	w.run(fmt.Sprintf("INSERT INTO answer (contact, time, event_id, given) SELECT id, TIMESTAMP '%s', 'first', TRUE FROM contacts", iso(now)), facts...)
}

// answer is given in the browser, or to the support for one of the person's accounts.
func (t turn) answer() bool {
	ch := t.channelOfAnswers()
	if ch == nil {
		return false
	}
	c := t.noteChoice(choice{wish: pick(t.random, []wish{answerYes, answerNo}), way: asEvent, channel: ch, account: t.person.browsesAs()})
	isYes := c.wish == answerYes
	if a := pick(t.random, t.person.accountsAtShop()); a != nil && !t.oneIn(3) {
		c.account = a
		// TRACK would create a merged guest again.
		const form = "INSERT INTO answer (contact, time, event_id, given) VALUES ('%s', TIMESTAMP '%s', 'a%d', %t) ON CONFLICT DO NOTHING"
		t.run(fmt.Sprintf(form, a.id, iso(c.at), t.newID(), isYes), &c.fact)
		return true
	}
	t.report(t.fromBrowser(t.person, fmt.Sprintf(`"type":"track","event":"Answer","properties":{"given":%t}`, isYes), &c.fact))
	return true
}

// answerForbids is law 1 for an answer that says no: it says whether that forbids a mail to an account at an address, for all of some time.
func (ch *channel) answerForbids(r *choice, a *account, address string, from, to time.Time) bool {
	isStored := ch.knows(&r.fact, from, to)
	if r.person.main.erased.sentBy(to) || !isStored && !ch.withdrawsAnswer(r) {
		return false
	}
	isOfPerson := ch.knowsAsOne(r.account, a, from)
	if !isOfPerson && (ch.hasContactScope || !ch.answersFor(r, address, from, to)) {
		return false
	}
	return !slices.ContainsFunc(ch.ownChoices(), func(c *choice) bool {
		switch {
		case !c.sentBy(to) || !c.takesBack(r) || !c.mayFollow(r.at):
			return false
		case c.wish == answerYes: // the dates decide, also among the contacts at one address
			return c.person == r.person || !isOfPerson && c.person.hasHad(address)
		case isOfPerson && isStored: // nothing but an answer makes the consent true
			return false
		}
		return c.person == r.person || c.wish == subscribe && r.person.hasHad(c.address) || !isOfPerson && c.address == address
	})
}

// withdrawsAnswer says whether the channel has seen a yes turn into this no, which no restore may then discard.
func (ch *channel) withdrawsAnswer(r *choice) bool {
	first := r.firstSent()
	for _, c := range ch.choices {
		if c.person == r.person && c.wish == answerNo && c.sentBy(first) {
			first = c.firstSent()
		}
	}
	return ch.declared.acknowledgedBy(first) && slices.ContainsFunc(ch.choices, func(c *choice) bool {
		return c.account == r.account && c.wish == answerYes && ch.knows(&c.fact, first, r.firstAcknowledged())
	})
}

// answersFor says whether Muster must have known that the account of a no has an address, or had it when it withdrew its consent.
func (ch *channel) answersFor(r *choice, address string, from, to time.Time) bool {
	hasAddress := func(from, to time.Time) bool {
		hasStayed := !r.person.hasMoved() || r.person.firstMove.After(to)
		return hasStayed && slices.Contains(ch.knownAddresses(r.account, from, to), address)
	}
	return ch.knows(&r.fact, from, to) && hasAddress(from, to) || ch.withdrawsAnswer(r) && hasAddress(r.firstSent(), r.firstAcknowledged())
}
