package world

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// wish is what a choice says.
type wish string

const (
	unsubscribe wish = "unsubscribe"
	complaint   wish = "complaint"
	bounce      wish = "bounce"    // is about the address alone
	optIn       wish = "opt-in"    // takes an unsubscribe back
	subscribe   wish = "subscribe" // the person has asked the support, which takes every refusal back
	unblock     wish = "unblock"   // by the staff of a provider that has reported no bounce
)

// The ways by which a choice reaches Muster.
const (
	byStatement = "by-statement"
	byProvider  = "by-provider"
	byShop      = "by-shop"
	asAttribute = "as-attribute" // from the browser or in a file
	asEvent     = "as-event"
)

// choice is one report of what a person wants.
type choice struct {
	claim
	wish   wish
	way    string
	person *person
	// account and address are those that the report names. Either may be missing.
	account *account
	address string
	// about is the mailing to whose mail a report of the provider reacts, or nil.
	about *mailing
}

func (c *choice) isRefusal() bool {
	return c.wish == unsubscribe || c.wish == complaint || c.wish == bounce
}

// takesBack says whether this choice can undo a refusal, if it comes later and is about the same person or address.
func (c *choice) takesBack(refusal *choice) bool {
	return c.wish == subscribe || c.wish == optIn && refusal.wish == unsubscribe
}

// noteChoice notes a choice that the turn's person makes now.
func (t turn) noteChoice(c choice) *choice {
	c.person = t.person
	c.at = time.Now()
	t.choices = append(t.choices, &c)
	return &c
}

func (r *record) choose(agrees bool) {
	r.agrees = agrees
	r.choseAt = time.Now()
}

// factsOfRecord returns what a copy of an account's record reports.
func (w *world) factsOfRecord(a *account, way string, undated bool) []*fact {
	r := a.record
	c := &choice{claim: claim{at: r.choseAt, undated: undated}, wish: optIn, way: way, person: a.owner, account: a, address: r.address}
	if !r.agrees {
		c.wish = unsubscribe
		// Who moves in with somebody has not refused for that address.
		if r.movedAt.After(r.choseAt) {
			c.address = ""
		}
	}
	w.choices = append(w.choices, c)
	if a != a.owner.main {
		return []*fact{&c.fact}
	}
	return []*fact{&c.fact, a.owner.reportAddress(addressClaim{claim: claim{at: r.movedAt, undated: undated}, address: r.address})}
}

func (t turn) refuseAtSupport() bool {
	if !t.channel.acknowledgedBy(time.Now()) {
		return false
	}
	c := t.noteChoice(choice{wish: unsubscribe, way: byStatement})
	// The shop has one channel, so both forms mean the same. A draw would change the saved histories.
	from := []string{" FROM mail", ""}[len(t.choices)%2]
	if t.oneIn(2) {
		c.address = t.person.address()
		t.run(fmt.Sprintf("UNSUBSCRIBE ADDRESS '%s'%s AT '%s'", c.address, from, iso(c.at)), &c.fact)
		return true
	}
	c.account = t.person.main
	if t.tryRun(fmt.Sprintf("UNSUBSCRIBE CONTACT '%s'%s AT '%s'", c.account.id, from, iso(c.at)), &c.fact) {
		return true
	}
	hasAddress := slices.ContainsFunc(t.choices, func(earlier *choice) bool {
		return earlier.account == c.account && earlier.wish == optIn && t.knows(&earlier.fact, c.at, time.Now())
	})
	if hasAddress {
		t.violate(requestFailed, nil, "the unsubscribe of %s is rejected", c.account.id)
	}
	return false
}

// refuseAtProvider reacts to any earlier mail, or to one that another system has sent.
func (t turn) refuseAtProvider() bool {
	events := map[wish]string{unsubscribe: "unsubscribe", complaint: "spamreport", bounce: "bounce"}
	about := cmp.Or(pick(t.random, t.mailsTo(t.person)), &mail{address: t.person.address()})
	wish := pick(t.random, []wish{unsubscribe, unsubscribe, complaint, bounce})
	c := t.noteChoice(choice{wish: wish, way: byProvider, account: about.account, address: about.address, about: about.mailing})
	t.report(t.fromSendGrid(events[wish], about, &c.fact))
	return true
}

// refuseAtShop changes the shop's record. Muster hears of it from the shop, from the browser, or only with the next export.
func (t turn) refuseAtShop() bool {
	p := t.person
	if p.guest.record != nil && t.oneIn(2) {
		p.guest.record.choose(false)
		return true
	}
	if !p.isCustomer() {
		return false
	}
	p.main.record.choose(false)
	switch t.random.IntN(3) {
	case 0:
		t.report(t.customerMessage("customers/update", p))
	case 1:
		p.isLoggedIn = true
		c := t.noteChoice(choice{wish: unsubscribe, way: asAttribute, account: p.main})
		t.report(t.fromBrowser(p, fmt.Sprintf(`"type":"identify","traits":{%q:"unsubscribed"}`, t.consentColumn()), &c.fact))
	}
	return true
}

func (t turn) refuseByEvent() bool {
	c := t.noteChoice(choice{wish: unsubscribe, way: asEvent, account: t.person.browsesAs()})
	t.report(t.fromBrowser(t.person, `"type":"track","event":"Goodbye"`, &c.fact))
	return true
}

// unblock is what the provider's staff do so that receipts arrive. The person has asked for no marketing.
func (t turn) unblock() bool {
	const form = `{"RecordType":"SubscriptionChange","Recipient":%q,"MessageStream":"outbound","Origin":"Customer","SuppressSending":false,"ChangedAt":%q}`
	refusal := pick(t.random, where(t.choices, func(c *choice) bool { return c.isRefusal() && c.way != asAttribute }))
	if refusal == nil || refusal.person.isErased() {
		return false
	}
	t.person = refusal.person
	c := t.noteChoice(choice{wish: unblock, way: byProvider, address: t.person.address()})
	t.report(t.newMessage(postmark, fmt.Sprintf(form, c.address, iso(c.at)), &c.fact))
	return true
}

// comeBack opts in at the shop, and sometimes asks the support too.
func (t turn) comeBack() bool {
	p := t.person
	if !p.isCustomer() {
		return false
	}
	p.main.record.choose(true)
	t.report(t.customerMessage("customers/update", p))
	if t.oneIn(2) && t.channel.acknowledgedBy(time.Now()) {
		c := t.noteChoice(choice{wish: subscribe, way: byStatement, address: p.address()})
		t.run(fmt.Sprintf("SUBSCRIBE ADDRESS '%s' TO mail AT '%s'", c.address, iso(c.at)), &c.fact)
	}
	return true
}
