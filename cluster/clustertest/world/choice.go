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
	bounce      wish = "bounce"     // is about the address alone
	optIn       wish = "opt-in"     // takes an unsubscribe back
	subscribe   wish = "subscribe"  // the person has asked the support, which takes every refusal back
	unblock     wish = "unblock"    // by the staff of a provider that has reported no bounce
	rejoin      wish = "rejoin"     // takes back an unsubscribe from its topic, and no other
	answerYes   wish = "answer-yes" // see answer.go
	answerNo    wish = "answer-no"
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
	// channel is the only one that the choice is for, or nil. topic is the provider's group, or empty.
	channel *channel
	topic   string
}

func (c *choice) isRefusal() bool {
	return c.wish == unsubscribe || c.wish == complaint || c.wish == bounce || c.wish == answerNo
}

// takesBack says whether this choice can undo a refusal, if it comes later and is about the same person or address.
func (c *choice) takesBack(refusal *choice) bool {
	switch c.wish {
	case optIn:
		return refusal.wish == unsubscribe || refusal.wish == answerNo
	case rejoin:
		return refusal.topic == c.topic
	case answerYes:
		return refusal.wish == answerNo
	default:
		return c.wish == subscribe
	}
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
	if !t.declared.acknowledgedBy(time.Now()) {
		return false
	}
	c := t.noteChoice(choice{wish: unsubscribe, way: byStatement})
	from := ""
	if len(t.choices)%2 == 0 { // a random number would change the saved histories
		c.channel = t.anyChannel()
		from = " FROM " + c.channel.name
	}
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
	t.report(t.fromSendGrid(events[wish], "", about, &c.fact))
	return true
}

// topics are the provider's groups. Each channel sends mails of both.
var topics = []string{"11", "12"}

// leaveTopic follows the link in a mail. Only the mail of a campaign names its channel.
func (t turn) leaveTopic() bool {
	about := pick(t.random, t.mailsTo(t.person))
	if about == nil {
		return false
	}
	c := t.noteChoice(choice{wish: unsubscribe, way: byProvider, account: about.account, address: about.address, about: about.mailing, topic: pick(t.random, topics)})
	if about.mailing.isCampaign() {
		c.channel = about.mailing.channel
	}
	t.report(t.fromSendGrid("group_unsubscribe", c.topic, about, &c.fact))
	return true
}

// rejoinTopic prefers a person who has left a topic, but may join the other one.
func (t turn) rejoinTopic() bool {
	left := pick(t.random, where(t.choices, func(c *choice) bool { return c.isRefusal() && c.topic != "" && !c.person.isErased() }))
	if left != nil {
		t.person = left.person
	}
	about := pick(t.random, t.mailsTo(t.person))
	if about == nil {
		return false
	}
	c := t.noteChoice(choice{wish: rejoin, way: byProvider, account: about.account, address: about.address, about: about.mailing, topic: pick(t.random, topics)})
	t.report(t.fromSendGrid("group_resubscribe", c.topic, about, &c.fact))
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
	members := `"type":"track","event":"Goodbye"`
	if len(t.channels) > 1 && t.declared.acknowledgedBy(c.at) && t.oneIn(2) {
		c.channel = t.anyChannel()
		members += fmt.Sprintf(`,"properties":{"channel":%q}`, c.channel.name)
	}
	t.report(t.fromBrowser(t.person, members, &c.fact))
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
	if t.oneIn(2) && t.declared.acknowledgedBy(time.Now()) {
		c := t.noteChoice(choice{wish: subscribe, way: byStatement, address: p.address(), channel: t.anyChannel()})
		t.run(fmt.Sprintf("SUBSCRIBE ADDRESS '%s' TO %s AT '%s'", c.address, c.channel.name, iso(c.at)), &c.fact)
	}
	return true
}
