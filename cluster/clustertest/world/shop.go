package world

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
)

const shopBase = "shop"

const shopSchema = `CREATE ATTRIBUTE email TEXT WITH (history = 30d)
CREATE ATTRIBUTE news BOOL WITH (history = 30d)
CREATE ATTRIBUTE level INT WITH (history = 30d)
CREATE OBJECT card (points INT)
CREATE EVENT order_completed (order_id TEXT, total INT) ID order_id
CREATE EVENT goodbye (channel TEXT) ID event_id WITH (role = unsubscribed)
CREATE EVENT answer (given BOOL) ID event_id
CREATE EVENT sent (message TEXT, campaign TEXT, variant TEXT, trigger TEXT, step INT) ID message
CREATE LIVE SEGMENT readers AS news`

// The sources, by their providers.
const (
	sdk      = "sdk"
	shopify  = "shopify"
	stripe   = "stripe"
	sendgrid = "sendgrid"
	postmark = "postmark"
)

var sources = []struct{ name, definition string }{
	{sdk, "TRACKING"},
	{shopify, "WEBHOOK INTO purchase WITH (preset = shopify)"},
	{stripe, "WEBHOOK INTO payment WITH (preset = stripe, contact_key = 'account')"},
	{sendgrid, "WEBHOOK INTO mail (contact BY email = email) WITH (preset = sendgrid)"},
	{postmark, "WEBHOOK INTO mail (contact BY email = email) WITH (preset = postmark)"},
}

const (
	analyst      = "analyst"
	draft        = "farewell" // the last campaign of the first channel
	welcomeSteps = 3
)

var secretInAnswer = regexp.MustCompile(`ms[kt]_\w+`)

func (w *world) consentColumn() string {
	if w.has(ownConsent) {
		return "accepts_marketing"
	}
	return "email_consent"
}

// openShop defines the base, and loads the two thirds of the people who are customers already.
func (w *world) openShop() {
	spread, invoiceID := 1, ""
	if w.has(wideSpread) {
		spread = 4
	}
	if w.has(invoicesWithID) {
		invoiceID = " ID order_id"
	}
	w.run(fmt.Sprintf("CREATE BASE %s WITH (spread = %d)", shopBase, spread))
	w.run("CREATE ATTRIBUTE " + w.consentColumn() + " TEXT")
	w.run("CREATE EVENT invoice (order_id TEXT, total INT)" + invoiceID)
	for statement := range strings.SplitSeq(shopSchema, "\n") {
		w.run(statement)
	}
	for _, s := range sources {
		w.secrets[s.name] = secretInAnswer.FindString(w.run("CREATE SOURCE " + s.name + " " + s.definition))
	}
	w.secrets[analyst] = secretInAnswer.FindString(w.run("CREATE TOKEN " + analyst + " ROLES read, export ON " + shopBase))
	w.planChannels()
	w.welcome = &mailing{kind: "TRIGGER", name: "welcome", channel: w.channels[0]}
	w.receipt = &mailing{kind: "TRIGGER", name: "receipt", channel: w.channels[0]}
	if !w.has(lateChannel) {
		w.declareChannels()
	}
	for number := range peopleInWorld {
		p := w.newPerson(number)
		if number%3 > 0 {
			p.main.record = newRecord(p.address())
		}
		if w.has(oldGuests) && number%2 == 0 {
			turn{w, p, w.random}.buyAsGuest()
		}
	}
	w.loadExport(w.takeExport())
	w.loadAnswers()
	w.run("INSERT INTO card (contact, id, points) SELECT id, 'first', 1 FROM contacts")
	// If this failed without a mask, its failure with one would prove nothing.
	w.must(w.analystsQuestion())
}

// joinConsent runs the statements that Muster proposes for the channel. It asks again, since the answer to CREATE may have been lost.
func (w *world) joinConsent() {
	var answer struct{ Warnings []struct{ Hint string } }
	if err := json.Unmarshal([]byte(w.run("ALTER CHANNEL mail ADDRESS email WITH (dry_run)")), &answer); err != nil {
		w.violate(requestFailed, nil, "the dry run of the channel: %v", err)
	}
	for _, warning := range answer.Warnings {
		w.run(warning.Hint)
	}
}

// declareChannels creates the channels and their triggers, unless they exist.
func (w *world) declareChannels() {
	if w.declared.wasSent() {
		return
	}
	for _, ch := range w.channels[1:] {
		w.run(ch.definition())
	}
	w.run(w.channels[0].definition(), &w.declared)
	w.joinConsent()
	w.run("CREATE TRIGGER IF NOT EXISTS welcome ON SEGMENT readers ENTERED WITH (channel = mail, once = TRUE, record = sent) THEN AFTER 3s THEN AFTER 2s", &w.welcome.started)
	w.run("CREATE TRIGGER IF NOT EXISTS receipt ON EVENT purchase AFTER 2s WITH (channel = mail, fields = (order_id), record = sent)", &w.receipt.started)
	for _, ch := range w.channels {
		w.run(fmt.Sprintf("CREATE CAMPAIGN IF NOT EXISTS %s FOR TRUE WITH (channel = %s)", ch.farewell, ch.name))
	}
}
