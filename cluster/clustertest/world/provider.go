package world

import (
	"fmt"
	"slices"
	"time"
)

// message is a request of a provider or a browser. It says what was true when it was made, however late or often it comes.
type message struct {
	request
	facts []*fact
}

func (w *world) newMessage(source, body string, facts ...*fact) *message {
	header := map[string]string{"Authorization": "Bearer " + w.secrets[source]}
	return &message{request{path: "/v1/sources/" + source, body: body, header: header, shown: source + " posts " + body}, facts}
}

// report delivers a message now, or leaves it for later.
func (t turn) report(m *message) {
	if t.has(lateMessages) && t.oneIn(3) {
		t.delayed = append(t.delayed, m)
		return
	}
	t.deliver(m)
}

func (w *world) deliver(m *message) {
	w.posted = append(w.posted, m)
	w.must(m.request, m.facts...)
}

func (w *world) deliverDelayed(i int) {
	m := w.delayed[i]
	w.delayed = slices.Delete(w.delayed, i, i+1)
	w.deliver(m)
}

// redeliver brings a message that is late, or one that has come before.
func (t turn) redeliver() bool {
	switch {
	case len(t.delayed) > 0 && !t.oneIn(3):
		t.deliverDelayed(t.random.IntN(len(t.delayed)))
	case len(t.posted) > 0:
		t.deliver(pick(t.random, t.posted))
	default:
		return false
	}
	return true
}

// fromBrowser returns a message of the tracking SDK. After a login, each one tells whose the device is.
func (w *world) fromBrowser(p *person, members string, facts ...*fact) *message {
	if p.isLoggedIn {
		members += fmt.Sprintf(`,"userId":%q`, p.main.id)
		facts = append(facts, &p.visitor.merged)
	}
	const form = `{"batch":[{%s,"anonymousId":%q,"messageId":"m%d","timestamp":%q}]}`
	m := w.newMessage(sdk, fmt.Sprintf(form, members, p.device(), w.newID(), iso(time.Now())), facts...)
	m.path = "/v1/batch"
	return m
}

func inWholeSeconds(t time.Time) string { return t.UTC().Format(time.RFC3339) }

// fromShopify returns a webhook of the shop. Only its header has more than whole seconds.
func (w *world) fromShopify(topic, members string, facts ...*fact) *message {
	now := time.Now()
	m := w.newMessage(shopify, fmt.Sprintf(`{%s,"updated_at":%q}`, members, inWholeSeconds(now)), facts...)
	m.header["X-Shopify-Topic"] = topic
	m.header["X-Shopify-Triggered-At"] = iso(now)
	m.shown += " as " + topic + " of " + iso(now)
	return m
}

func (w *world) customerMessage(topic string, p *person) *message {
	const form = `"id":%s,"email":%q,"email_marketing_consent":{"state":%q,"consent_updated_at":%q}`
	r := p.main.record
	return w.fromShopify(topic, fmt.Sprintf(form, p.main.id, r.address, r.consent(), inWholeSeconds(r.choseAt)), w.factsOfRecord(p.main, byShop, false)...)
}

func (w *world) fromStripe(event, object string, facts ...*fact) *message {
	const form = `{"id":"evt_%d","type":%q,"created":%d,"api_version":"2025-06-30.basil","livemode":true,"data":{"object":{%s}}}`
	return w.newMessage(stripe, fmt.Sprintf(form, w.newID(), event, time.Now().Unix(), object), facts...)
}

// fromSendGrid returns an event about a mail, with the metadata that the mail had. The topic may be empty.
func (w *world) fromSendGrid(event, topic string, about *mail, facts ...*fact) *message {
	metadata := ""
	if about.account != nil {
		metadata = fmt.Sprintf(`,"contact_id":%q`, about.account.id)
	}
	if about.mailing != nil && about.mailing.isCampaign() {
		metadata += fmt.Sprintf(`,"campaign":%q`, about.mailing.name)
	}
	if topic != "" {
		metadata += `,"asm_group_id":` + topic
	}
	const form = `[{"event":%q,"email":%q,"timestamp":%d,"sg_event_id":"e%d"%s}]`
	return w.newMessage(sendgrid, fmt.Sprintf(form, event, about.address, time.Now().Unix(), w.newID(), metadata), facts...)
}
