package preset

import (
	"time"
)

// mailchimp reads the webhook of an audience. That is a form, whose names have their brackets.
func mailchimp(t *translation, r value) error {
	event := r.at("type").text()
	if event == "" {
		return notOf("Mailchimp", "type")
	}
	firedAt := r.at("fired_at").text()
	at, _ := time.Parse(time.DateTime, firedAt) // in UTC; a record without one has the time of its arrival
	moved := Person{Email: r.at("data[new_email]").text(), FormerEmail: r.at("data[old_email]").text()}
	if event == "upemail" && moved.Email != "" && moved.FormerEmail != "" {
		t.begin(Message{Person: moved, Audience: r.at("data[list_id]").text(), Version: milliseconds(at)})
		return nil
	}
	e := mailEvent{
		email: r.at("data[email]").text(), time: at, campaign: r.at("data[campaign_id]").text(), topic: r.at("data[list_id]").text(),
		reason: r.at("data[reason]").text(), impliedTopic: unnamedTopic,
	}
	switch action := r.at("data[action]").text(); {
	case event == "subscribe":
		e.kind = resubscribed
	case event != "unsubscribe" && event != "cleaned":
	case e.reason == "abuse":
		e.kind = complained
	case event == "cleaned":
		e.kind = bounced
		e.permanent = true
	case action != "delete" && action != "archive": // those are the doing of the audience's owner, or of a trigger
		e.kind = unsubscribed
	}
	t.addMail(&e, event, firedAt, e.topic, e.email)
	return nil
}
