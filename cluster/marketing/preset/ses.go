package preset

import (
	"cmp"
	"fmt"
	"net/mail"
	"regexp"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/catalog/tables"
)

// sesTypes has the kind of each type of event, the key of its details, and the key there of the recipients that it is about.
var sesTypes = map[string]struct{ kind, details, recipients string }{
	"Send":              {sent, "send", ""},
	"DeliveryDelay":     {deferred, "deliveryDelay", "delayedRecipients"},
	"Delivery":          {delivered, "delivery", "recipients"},
	"Bounce":            {bounced, "bounce", "bouncedRecipients"},
	"Reject":            {dropped, "reject", ""},
	"Rendering Failure": {dropped, "failure", ""},
	"Open":              {opened, "open", ""},
	"Click":             {clicked, "click", ""},
	"Complaint":         {complained, "complaint", "complainedRecipients"},
	"Subscription":      {"", "subscription", ""},
}

// sesDeadAddress has the subtypes of the permanent bounces that find fault with the address.
var sesDeadAddress = []string{"General", "NoEmail", ""}

// sesUnsubscribed is the subtype of a mail that SES has withheld from someone who has left its topic, or all of them.
const sesUnsubscribed = "UnsubscribedRecipient"

// ses reads an event of Amazon SES, which has the MessageId of its notification among its keys.
func ses(t *translation, r value) error {
	eventType := firstText(r.at("eventType"), r.at("notificationType"))
	if eventType == "" {
		return notOf("Amazon SES", "eventType")
	}
	typ := sesTypes[eventType]
	message, details := r.at("mail"), r.at(typ.details)
	tags := message.at("tags")
	e := mailEvent{
		contact: tags.at(t.contactKey()).first().text(), email: sesAddressee(message),
		time: firstInstant(details.at("timestamp"), message.at("timestamp"), r.at("Timestamp")), kind: typ.kind,
		message: message.at("messageId").text(), campaign: tags.at(campaignKey).first().text(), url: details.at("link").text(),
		reason:  firstText(details.at("bounceSubType"), details.at("delayType"), details.at("complaintFeedbackType"), details.at("reason")),
		machine: details.at("isBotEvent").text() == "Likely", permanent: details.at("bounceType").text() == "Permanent",
	}
	// SES reports a mail that it has withheld as a bounce or a complaint.
	if list := firstText(details.at("bounceSubType"), details.at("complaintSubType")); strings.Contains(list, "Suppress") || list == sesUnsubscribed {
		e.kind = suppressed
		e.reason = list
		e.permanent = false
	}
	if e.reason == sesUnsubscribed {
		e.impliedTopic = tables.SomeTopic
	}
	if e.permanent && !slices.Contains(sesDeadAddress, e.reason) {
		e.permanent = false
		e.notice = fmt.Sprintf("the permanent bounce has the unknown subtype %.100q; if the address is dead or its owner has left, UNSUBSCRIBE it", e.reason)
	}
	id := r.at("MessageId").text()
	if id == "" {
		return notOf("SNS", "MessageId")
	}
	recipients := details.at(typ.recipients).items()
	switch {
	case eventType == "Subscription":
		sesSubscription(t, e, details, id)
	case e.reason == "not-spam": // it takes a complaint back
	case len(recipients) == 0, len(message.at("destination").items()) == 1: // a bounce may name the address that the mail was forwarded to
		t.addMail(&e, id)
	default:
		// The tags are those of the mail, and so of its addressee. Of the others only the address is known.
		for _, recipient := range recipients {
			address := bareAddress(firstText(recipient.at("emailAddress"), recipient))
			if strings.EqualFold(address, e.email) {
				t.addMail(&e, id)
			} else if t.ByEmail || len(e.choices()) > 0 { // a refusal needs no contact
				other := e
				other.contact, other.email = "", address
				t.addMail(&other, id, address)
			}
		}
	}
	return nil
}

// sesAddressee returns the only recipient of a mail, or else the first address in To, or else the first recipient.
func sesAddressee(message value) string {
	destinations := message.at("destination")
	first := bareAddress(destinations.first().text())
	to := bareAddress(message.at("commonHeaders", "to").first().text())
	isOnlyRecipient := len(destinations.items()) == 1 && !strings.EqualFold(first, to) // To may name a list, or the sender
	if isOnlyRecipient || !strings.Contains(to, "@") {
		return cmp.Or(first, to)
	}
	return to
}

var bracketedAddress = regexp.MustCompile(`<([^<>\s]+@[^<>\s]+)>`)

// bareAddress returns the first address of a header, without the name before it.
func bareAddress(header string) string {
	if all, err := mail.ParseAddressList(header); err == nil && len(all) > 0 {
		return all[0].Address
	}
	// The name may be malformed, or in a character set that net/mail lacks.
	if match := bracketedAddress.FindStringSubmatch(header); match != nil {
		return match[1]
	}
	return header
}

// sesSubscription adds an event for each preference that has changed.
func sesSubscription(t *translation, e mailEvent, details value, id string) {
	change := func(topic string, wasOut, isOut bool) {
		e.topic = topic
		switch {
		case isOut && !wasOut:
			e.kind = unsubscribed
		case wasOut && !isOut:
			e.kind = resubscribed
		default:
			return
		}
		t.addMail(&e, id, topic)
	}
	isOut := func(status value) bool { return status.at("subscriptionStatus").text() == "OptOut" }
	before, now := details.at("oldTopicPreferences"), details.at("newTopicPreferences")
	wasOutOfAll, isOutOfAll := before.at("unsubscribeAll").isTrue(), now.at("unsubscribeAll").isTrue()
	change("", wasOutOfAll, isOutOfAll)
	wasOut := map[string]bool{}
	for _, status := range before.at("topicSubscriptionStatus").items() {
		wasOut[status.at("topicName").text()] = isOut(status)
	}
	for _, status := range now.at("topicSubscriptionStatus").items() {
		topic := status.at("topicName").text()
		change(topic, wasOut[topic], isOut(status))
		// The opt-in to everything must not lift the topics that the person stays out of.
		if wasOutOfAll && !isOutOfAll && wasOut[topic] && isOut(status) {
			optIn := t.messages[0]
			optIn.Choices = append(optIn.Choices, Choice{Address: e.email, Reason: Unsubscribed, Topic: topic, Time: milliseconds(e.time)})
		}
	}
}
