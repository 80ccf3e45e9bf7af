package main

import (
	"encoding/base64"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"
)

type object = map[string]any

// message is something that happened to a customer. Each kind of source writes it in its own way.
type message struct {
	number   int
	customer string
	at       time.Time
	consent  bool
	plan     any // a text or nil
}

func (m message) id() string { return fmt.Sprint("m", m.number) }

func (m message) contact() object {
	return object{"id": m.customer, "consent": m.consent, "plan": m.plan, "version": m.number}
}

func (m message) event() object {
	return object{"contact": m.customer, "time": m.at, "event_id": m.id(), "plan": m.plan, "amount": float64(m.number) / 4}
}

func messages(r *rand.Rand) []message {
	all := make([]message, 240)
	for i := range all {
		all[i] = message{i, customer(r), firstDay.Add(time.Duration(i) * time.Second), r.IntN(2) == 0, oneOf[any](r, "free", "plus", "pro", nil)}
	}
	return all
}

// deliveries are the ways in which messages arrive.
var deliveries = map[string]func(*rand.Rand, []message) []message{
	"in-order": func(_ *rand.Rand, all []message) []message { return all },
	"late":     func(_ *rand.Rand, all []message) []message { return slices.Concat(all[:60], all[100:], all[60:100]) },
	"repeated": func(_ *rand.Rand, all []message) []message { return slices.Concat(all[:150], all[120:], all[:30]) },
	"shuffled": func(r *rand.Rand, all []message) []message {
		r.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
		return all
	},
	"skewed-clocks": func(r *rand.Rand, all []message) []message {
		for i := range all {
			all[i].at = all[i].at.Add(oneOf(r, 0, time.Minute))
		}
		return all
	},
}

// feed is a source with what its senders write.
type feed struct {
	source string // what follows CREATE SOURCE s
	route  string // to which they post; empty for a topic
	write  func(message) any
}

const (
	trackingRoute = "/v1/batch"
	webhookRoute  = "/v1/sources/s"
	fromTopic     = "FROM '" + topicPlaceholder + "' "
)

var feeds = map[string]feed{
	"tracking/users": {"TRACKING", trackingRoute, func(m message) any { return tracked(m, object{"userId": m.customer}) }},
	"tracking/visitors": {"TRACKING", trackingRoute, func(m message) any {
		who := object{"anonymousId": "device-" + m.customer}
		if m.number%5 == 0 {
			who["userId"] = m.customer
		}
		return tracked(m, who)
	}},
	"webhook/events":   {"WEBHOOK INTO payment (*) WHERE plan IS NOT NULL", webhookRoute, func(m message) any { return m.event() }},
	"webhook/contacts": {"WEBHOOK INTO contacts", webhookRoute, func(m message) any { return m.contact() }},
	"webhook/timed":    {"WEBHOOK INTO contacts (id = contact, plan = plan) WITH (time = time)", webhookRoute, func(m message) any { return m.event() }},
	"webhook/sendgrid": {"WEBHOOK INTO mail WITH (preset = sendgrid)", webhookRoute, func(m message) any {
		kinds := []string{"delivered", "open", "click", "bounce", "unsubscribe", "spamreport", "dropped"}
		return object{"contact_id": m.customer, "email": m.customer + "@example.com", "timestamp": m.at.Unix(), "sg_event_id": m.id(), "event": kinds[m.number%len(kinds)]}
	}},
	"kafka/events":   {fromTopic + "INTO payment", "", func(m message) any { return m.event() }},
	"kafka/contacts": {fromTopic + "INTO contacts", "", func(m message) any { return m.contact() }},
	"kafka/debezium": {fromTopic + "INTO contacts WITH (envelope = debezium)", "", changeEvent},
}

func tracked(m message, sent object) object {
	maps.Copy(sent, object{"messageId": m.id(), "timestamp": m.at})
	if m.number%2 == 0 {
		maps.Copy(sent, object{"type": "identify", "traits": object{"consent": m.consent, "billing": object{"plan": m.plan}}})
	} else {
		maps.Copy(sent, object{"type": "track", "event": "Order Completed", "properties": object{"revenue": m.number, "products": []object{{"sku": m.plan}}}})
	}
	return sent
}

// changeEvent writes a message as Debezium does. The first ones are its snapshot.
func changeEvent(m message) any {
	operation := "u"
	if m.number < customers {
		operation = "r"
	}
	columns := []object{{"field": "id", "type": "string"}, {"field": "consent", "type": "boolean"}, {"field": "plan", "type": "string"}, {"field": "version", "type": "int32"}}
	return object{
		"schema":  object{"type": "struct", "fields": []object{{"field": "after", "type": "struct", "fields": columns}, {"field": "op", "type": "string"}}},
		"payload": object{"after": m.contact(), "op": operation, "source": object{"ts_ms": m.at.UnixMilli()}},
	}
}

var sourceKey = regexp.MustCompile(`msk_\w+`)

// createSource keeps the source's key for the messages that follow.
func createSource(f feed) step {
	text := "CREATE SOURCE s " + f.source
	return step{text: text, do: func(in *instance) (outcome, error) {
		o, err := statement(shopBase, strings.ReplaceAll(text, topicPlaceholder, in.topicURL())).do(in)
		in.sourceKey = sourceKey.FindString(o.answer + o.message)
		return o, err
	}}
}

func (f feed) send(in *instance, batch []message) (outcome, error) {
	if f.route == "" {
		return in.produce(batch, f.write)
	}
	var records []any
	for _, m := range batch {
		records = append(records, f.write(m))
	}
	login, body := "muster:"+in.sourceKey, jsonOf(records)
	if f.route == trackingRoute {
		login, body = in.sourceKey+":", jsonOf(object{"batch": records})
	}
	header := http.Header{"Content-Type": {"application/json"}, "Authorization": {"Basic " + base64.StdEncoding.EncodeToString([]byte(login))}}
	return in.request(http.MethodPost, f.route, header, body)
}

// sourceScenarios send each feed by each delivery, in three batches. Before the last, a person changes some contacts.
func sourceScenarios(seed uint64) (all []scenario) {
	const schema = "CREATE ATTRIBUTE consent BOOL; CREATE ATTRIBUTE plan TEXT; CREATE LIVE SEGMENT mailable AS consent"
	const byHand = "UPSERT CONTACT 'c1' SET consent = FALSE; UPSERT CONTACT 'c2' SET plan = 'own'; DELETE CONTACT 'c3' NOW; MERGE CONTACT 'c4' INTO 'c2'"
	for _, kind := range slices.Sorted(maps.Keys(feeds)) {
		for _, delivery := range slices.Sorted(maps.Keys(deliveries)) {
			f, name := feeds[kind], "source/"+kind+"/"+delivery
			r := randomFor(seed, name)
			sent := deliveries[delivery](r, messages(r))
			steps := []step{setUp(schema), createSource(f)}
			for batch := range slices.Chunk(sent, len(sent)/3+1) {
				steps = append(steps, step{text: fmt.Sprint(len(batch), " messages"), do: func(in *instance) (outcome, error) { return f.send(in, batch) }})
			}
			steps = slices.Insert(steps, len(steps)-1, script(shopBase, byHand))
			all = append(all, scenario{name: name, steps: steps, kafka: f.route == ""})
		}
	}
	return all
}
