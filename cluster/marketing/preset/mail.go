package preset

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/musterdb/muster/storage/schema"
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
	suppressed   = "suppressed" // it sends no more to the address, which is on a list of its own
	autoReplied  = "auto_replied"
)

// mailMeaning counts a delivery as sent, since not every provider reports both.
var mailMeaning = schema.Meaning{
	RoleBy: "kind", IgnoreIf: "machine", Role: "sent: sent, delivered; opened: opened; clicked: clicked; unsubscribed: unsubscribed, complained",
	Writer: schema.WrittenByProvider,
}

var mailTargets = []Target{{Meaning: mailMeaning, Fields: slices.Concat(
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
	notice         string // as Message.Notice

	// These are for the choice alone, and are not stored with the event.
	impliedTopic string // stands in for an empty topic
	byStaff      bool   // it is not the recipient who has resubscribed
}

func (t *translation) addMail(e *mailEvent, id ...string) {
	if e.kind == "" {
		return
	}
	m := t.begin(Message{Person: Person{Contact: e.contact, Email: e.email}, Notice: e.notice})
	row := t.addEvent(0, e.time, keys{
		KeyContact: e.contact, KeyEmail: e.email, "kind": e.kind, "message": e.message, "campaign": e.campaign, "url": e.url,
		"topic": e.topic, "reason": e.reason, "machine": e.machine, "permanent": e.permanent,
	}, id...)
	m.IsBounce = e.permanent
	m.Choices = e.choices()
	if slices.ContainsFunc(m.Choices, Choice.Refuses) {
		m.Refusal = row
	}
}

// choices returns the choice that the event reports, if any.
func (e *mailEvent) choices() []Choice {
	c := Choice{Address: e.email, Reason: ReasonOfMail(e.kind, e.reason, e.permanent), Topic: cmp.Or(e.topic, e.impliedTopic), Time: milliseconds(e.time)}
	switch {
	case c.Reason == "":
		return nil
	case c.Reason == Complained, c.Reason == Bounced:
		c.Topic = ""
	case c.Reason == Subscribed && e.byStaff:
		c.Reason = Unblocked
	case c.Reason == Unsubscribed && c.Topic != "":
		c.Campaign = e.campaign
	}
	return []Choice{c}
}

// KindsWithChoices are those for which ReasonOfMail may return a reason.
var KindsWithChoices = []string{unsubscribed, complained, suppressed, resubscribed, bounced}

// ReasonOfMail returns the reason of the choice in a mail event with some properties, or "". A suppression repeats the choice that has
// caused it.
func ReasonOfMail(kind, reason string, permanent bool) string {
	switch {
	case kind == resubscribed:
		return Subscribed
	case kind == suppressed:
		return cmp.Or(suppressionCause(reason), Suppressed)
	case kind == unsubscribed, kind == complained, kind == bounced && permanent:
		return kind
	}
	return ""
}

// suppressionCause returns the kind of event for which a provider has listed an address, by its own word for that, or "".
func suppressionCause(reason string) string {
	switch strings.ToLower(reason) {
	case "unsubscribed address", "group unsubscribe", "suppress-unsubscribe", "unsubscribedrecipient":
		return unsubscribed
	case "spam reporting address", "suppress-complaint", "spamcomplaint":
		return complained
	case "bounced address", "invalid", "suppress-bounce", "hardbounce":
		return bounced
	}
	return ""
}

// blamelessStatuses begin the SMTP statuses that find no fault with the address: temporary ones, a full mailbox, the size or the content of
// the mail, its age, and the receiver's policy.
var blamelessStatuses = []string{"4", "552", "5.2.2", "5.2.3", "5.3.", "5.4.7", "5.6.", "5.7."}

// sparesAddress says whether the status of a failure shows that the address is not at fault. The first one that is given counts.
func sparesAddress(statuses ...value) bool {
	status := firstText(statuses...)
	return slices.ContainsFunc(blamelessStatuses, func(prefix string) bool { return strings.HasPrefix(status, prefix) })
}

// blamelessReasons are the providers' words for a bounce that is about the sender or the one mail.
var blamelessReasons = []string{
	"blocked", "expired", "Reputation", "Content", "Frequency or Volume Too High", // SendGrid
	"old", "espblock", "blacklisted", "greylisted", "soft", // Mailgun
}

func isBlameless(reasons ...value) bool {
	return slices.ContainsFunc(reasons, func(v value) bool { return slices.Contains(blamelessReasons, v.text()) })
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
		e.permanent = !isBlameless(r.at("type"), r.at("bounce_classification")) && !sparesAddress(r.at("status"))
		e.reason = firstText(r.at("bounce_classification"), r.at("type"))
	case "dropped":
		if reason := r.at("reason").text(); suppressionCause(reason) != "" {
			e.kind = suppressed
			e.reason = reason
		}
		if strings.EqualFold(e.reason, "Group Unsubscribe") {
			e.impliedTopic = r.at("asm_group_id").text()
		}
	case "group_unsubscribe", "group_resubscribe":
		e.topic = r.at("asm_group_id").text()
		e.impliedTopic = unnamedTopic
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
		case strings.HasPrefix(e.reason, "suppress-"):
			e.kind = suppressed
		default:
			e.kind = bounced
			// To Mailgun, permanent means only that it has given this mail up.
			status := r.at("delivery-status")
			e.permanent = !isBlameless(r.at("reason"), status.at("bounce-type")) && !sparesAddress(status.at("enhanced-code"), status.at("code"))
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
	"ManuallyDeactivated": suppressed, "SMTPApiError": dropped, "TemplateRenderingFailed": dropped,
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
		url: r.at("OriginalLink").text(), impliedTopic: cmp.Or(r.at("MessageStream").text(), unnamedTopic),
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
			e.byStaff = r.at("Origin").text() != "Recipient"
		case e.reason == "HardBounce", e.reason == "SpamComplaint": // that has a record of its own
			e.kind = suppressed
		case r.at("Origin").text() == "Customer", r.at("Origin").text() == "Admin": // the recipient has done nothing
			e.kind = suppressed
		default:
			e.kind = unsubscribed
		}
	}
	// Only bounces and complaints have an ID.
	t.addMail(&e, e.message, recordType, e.kind, at, r.at("ID").text(), e.email, e.url, e.topic)
	return nil
}
