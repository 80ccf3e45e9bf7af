package preset

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// The kinds of mail events.
const (
	sent         = "sent"     // the provider has accepted the mail
	deferred     = "deferred" // it will try again
	delivered    = "delivered"
	bounced      = "bounced" // it has given up
	dropped      = "dropped" // it has not tried to deliver
	opened       = "opened"
	clicked      = "clicked"
	complained   = "complained"
	unsubscribed = "unsubscribed"
	resubscribed = "resubscribed"
	suppressed   = "suppressed" // it will send no more, because of a bounce or a complaint
	autoReplied  = "auto_replied"
)

var mailTargets = []Target{{Fields: slices.Concat(
	fields(textType, "kind", "message", "campaign", "url", "topic", "reason"), fields(boolType, "machine", "permanent"),
)}}

// The keys of a mail's metadata.
const (
	defaultContactKey = "contact_id"
	campaignKey       = "campaign"
)

func (t *translation) contactKey() string { return cmp.Or(t.ContactKey, defaultContactKey) }

// mailEvent is the common form of the records of all mail providers.
type mailEvent struct {
	contact, email string
	time           time.Time
	kind           string // empty: the record is not stored
	message        string
	campaign       string
	url            string
	topic          string // what was unsubscribed from, unless it was everything
	reason         string // the provider's own word for a failure. Its free texts are left out, since they repeat the address
	machine        bool
	permanent      bool
}

func (t *translation) addMail(e *mailEvent, id ...string) {
	if e.kind == "" {
		return
	}
	before := len(t.rows)
	t.addEvent(0, e.time, keys{
		KeyContact: e.contact, KeyEmail: e.email, "kind": e.kind, "message": e.message, "campaign": e.campaign, "url": e.url,
		"topic": e.topic, "reason": e.reason, "machine": e.machine, "permanent": e.permanent,
	}, id...)
	if len(t.rows) > before {
		t.rows[before].HasSendersID = e.contact != ""
	}
}

var sendGridKinds = map[string]string{
	"processed": sent, "deferred": deferred, "delivered": delivered, "bounce": bounced, "dropped": dropped, "open": opened, "click": clicked,
	"spamreport": complained, "unsubscribe": unsubscribed, "group_unsubscribe": unsubscribed, "group_resubscribe": resubscribed,
}

// sendGrid reads the Event Webhook. The custom arguments of a mail stand beside SendGrid's own keys.
func sendGrid(t *translation, r value) error {
	event := strings.ToLower(r.at("event").text())
	if event == "" {
		return notOf("SendGrid", "event")
	}
	e := mailEvent{
		contact: r.at(t.contactKey()).text(), email: r.at("email").text(), time: r.at("timestamp").instant(), kind: sendGridKinds[event],
		message:  r.at("sg_message_id").text(),
		campaign: firstText(r.at(campaignKey), r.at("singlesend_name"), r.at("marketing_campaign_name"), r.at("category").first()),
		machine:  r.at("sg_machine_open").isTrue(),
	}
	switch event {
	case "click":
		e.url = r.at("url").text()
	case "bounce":
		e.permanent = r.at("type").text() != "blocked"
		e.reason = firstText(r.at("bounce_classification"), r.at("type"))
	case "group_unsubscribe", "group_resubscribe":
		e.topic = r.at("asm_group_id").text()
	}
	if id := r.at("sg_event_id").text(); id != "" {
		t.addMail(&e, id)
	} else {
		t.addMail(&e, e.message, event, r.at("timestamp").text(), e.url, e.topic)
	}
	return nil
}

var mailgunKinds = map[string]string{
	"accepted": sent, "delivered": delivered, "rejected": dropped, "dropped": dropped, "opened": opened, "clicked": clicked,
	"complained": complained, "unsubscribed": unsubscribed,
}

func mailgun(t *translation, record value) error {
	r := record.at("event-data")
	event := r.at("event").text()
	if event == "" {
		return notOf("Mailgun", "event-data.event")
	}
	variables, client := r.at("user-variables"), r.at("client-info")
	e := mailEvent{
		contact: variables.at(t.contactKey()).text(), email: r.at("recipient").text(), time: r.at("timestamp").instant(), kind: mailgunKinds[event],
		message:  r.at("message", "headers", "message-id").text(),
		campaign: firstText(variables.at(campaignKey), r.at("tags").first()),
		url:      r.at("url").text(),
		machine:  client.at("bot").text() != "" || client.at("client-type").text() == "robot",
	}
	if event == "failed" {
		e.reason = r.at("reason").text()
		switch {
		case r.at("severity").text() != "permanent":
			e.kind = deferred
		case e.reason == "suppress-unsubscribe", e.reason == "suppress-complaint": // nothing is wrong with the address
			e.kind = dropped
		default:
			e.kind = bounced
			e.permanent = true
		}
	}
	// Mailgun's id is unique only within a day.
	t.addMail(&e, r.at("id").text(), r.at("timestamp").text(), event)
	return nil
}

var postmarkKinds = map[string]string{"Delivery": delivered, "Open": opened, "Click": clicked, "SpamComplaint": complained}

// postmarkNoBounces maps the types that Postmark reports as bounces, though no delivery has failed, to their real kinds.
var postmarkNoBounces = map[string]string{
	"AutoResponder": autoReplied, "SpamComplaint": complained, "Unsubscribe": unsubscribed,
	"ManuallyDeactivated": dropped, "SMTPApiError": dropped, "TemplateRenderingFailed": dropped,
	"Subscribe": "", "AddressChange": "", "OpenRelayTest": "", "InboundError": "",
}

func postmark(t *translation, r value) error {
	recordType := r.at("RecordType").text()
	if recordType == "" {
		return notOf("Postmark", "RecordType")
	}
	at := firstText(r.at("ReceivedAt"), r.at("DeliveredAt"), r.at("BouncedAt"), r.at("ChangedAt"))
	e := mailEvent{
		contact: r.at("Metadata", t.contactKey()).text(), email: firstText(r.at("Recipient"), r.at("Email")), time: value{at}.instant(),
		kind: postmarkKinds[recordType], message: r.at("MessageID").text(), campaign: firstText(r.at("Metadata", campaignKey), r.at("Tag")),
		url: r.at("OriginalLink").text(),
	}
	switch recordType {
	case "Bounce":
		e.reason = r.at("Type").text()
		kind, isOther := postmarkNoBounces[e.reason]
		if !isOther {
			kind = bounced
		}
		e.kind = kind
		e.machine = kind == autoReplied
		e.permanent = e.reason == "HardBounce" || e.reason == "BadEmailAddress"
	case "SubscriptionChange":
		e.reason = r.at("SuppressionReason").text()
		e.topic = r.at("MessageStream").text()
		switch {
		case !r.at("SuppressSending").isTrue():
			e.kind = resubscribed
		case e.reason == "HardBounce", e.reason == "SpamComplaint": // that has a record of its own
			e.kind = suppressed
		default:
			e.kind = unsubscribed
		}
	}
	// Only bounces and complaints have an ID.
	t.addMail(&e, e.message, recordType, e.kind, at, r.at("ID").text(), e.email, e.url, e.topic)
	return nil
}
