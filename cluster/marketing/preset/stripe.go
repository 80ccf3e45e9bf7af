package preset

import (
	"encoding/json"
	"errors"
	"maps"
	"math/big"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/zeebo/xxh3"
)

// The indexes of stripeTargets.
const (
	stripePayments = iota
	stripeRefunds
	stripeFailures
	stripeSubscriptions
	stripeCustomers
)

var chargeFields = slices.Concat(fields(textType, "charge_id", "currency"), fields(moneyType, "amount"), fields(boolType, "test"))

var stripeTargets = []Target{
	stripePayments: {EntityKey: "charge_id", Coverage: TheOnly, KeepsTime: true, Fields: chargeFields, Meaning: boughtFor("amount"), IsPayment: true},
	stripeRefunds: {Name: "_refunds", EntityKey: "charge_id", KeepsTime: true, Fields: slices.Concat(
		chargeFields, []Field{{Name: "reason", Type: textType, Optional: true}},
	)},
	stripeFailures: {Name: "_failures", EntityKey: "charge_id", Coverage: TheOnly, KeepsTime: true, Fields: slices.Concat(chargeFields, fields(textType, "reason"))},
	stripeSubscriptions: {Kind: Objects, Name: "subscription", Fields: slices.Concat(
		fields(textType, "status", "price_id", "product_id"), fields(instantType, "started_at", "period_end", "trial_end", "ended_at"), fields(boolType, "cancels"),
		optionalTest,
	)},
	stripeCustomers: {Kind: Contacts, Name: "contacts", Fields: fields(textType, KeyEmail, "name", "phone", "country")},
}

// stripe reads a snapshot event, which has its object as it was then.
func stripe(t *translation, r value) error {
	eventType, object := r.at("type").text(), r.at("data", "object")
	if eventType == "" {
		return notOf("Stripe", "type")
	}
	if r.at("object").text() == "v2.core.event" {
		return errors.New("the record is a thin event, which lacks its object; choose the payload style Snapshot for this destination at Stripe")
	}
	at := r.at("created").instant()
	// Stripe's times are whole seconds, and an object is often created and changed within one. Add milliseconds, so that the writes are
	// ordered created, updated, deleted, whichever arrives first.
	switch {
	case at.IsZero(), strings.HasSuffix(eventType, ".created"):
	case strings.HasSuffix(eventType, ".deleted"):
		at = at.Add(2 * time.Millisecond)
	default:
		at = at.Add(time.Millisecond)
	}
	m := Message{Version: milliseconds(at), Test: r.at("livemode").text() == "false"}
	switch eventType[:max(0, strings.LastIndexByte(eventType, '.'))] {
	case "charge":
		m.Person = stripePayer(t, object)
		return stripeCharge(t, r, m)
	case "refund", "charge.refund":
		return stripeFailedRefund(t, r, m)
	case "charge.dispute":
		return stripeDispute(t, r, m)
	case "customer.subscription":
		m.Person = stripePayer(t, object)
		m.OmitsEmail = m.Email == "" // only an expanded customer has one
		m.Entity = Entity{stripeSubscriptions, object.at("id").text()}
		update := t.begin(m)
		row := stripeSubscriptionFields(object)
		row[KeyTest] = m.Test
		update.Step = stripeStep(t, r, t.add(stripeSubscriptions, at, row))
	case "customer":
		stripeCustomer(t, r, m, at)
	}
	return nil
}

func stripeSubscriptionFields(object value) keys {
	item := object.at("items", "data").first()
	return keys{
		"id": object.at("id"), "status": object.at("status"),
		"price_id": item.at("price", "id"), "product_id": item.at("price", "product"), "started_at": object.at("start_date").instant(),
		// Newer versions of the API have the period in the items.
		"period_end": firstInstant(item.at("current_period_end"), object.at("current_period_end")),
		"trial_end":  object.at("trial_end").instant(), "ended_at": object.at("ended_at").instant(),
		"cancels": object.at("cancel_at_period_end").isTrue() || !object.at("cancel_at").instant().IsZero(),
	}
}

// stripeStep returns what an update has done to a subscription. It lists the former values of the fields that it has changed.
func stripeStep(t *translation, r value, row *Row) Step {
	changed, _ := r.at("data", "previous_attributes").raw.(map[string]any)
	current, _ := r.at("data", "object").raw.(map[string]any)
	if changed == nil || current == nil {
		return Step{}
	}
	former := maps.Clone(current)
	maps.Copy(former, changed)
	hash := func(object map[string]any) uint64 {
		return xxh3.Hash(t.encode(stripeSubscriptions, time.Time{}, stripeSubscriptionFields(value{object})).JSON)
	}
	step := Step{From: hash(former), To: hash(current), Row: string(row.JSON)}
	if id := r.at("id").text(); id != "" {
		step.ID = xxh3.HashString(id)
	}
	return step
}

// stripeID returns the id of an object that may be expanded.
func stripeID(reference value) string { return firstText(reference, reference.at("id")) }

func stripePerson(t *translation, object value, customer string) Person {
	if t.ContactKey != "" {
		return Person{Customer: customer, Contact: object.at("metadata", t.ContactKey).text()}
	}
	return Person{Customer: customer, Contact: customer}
}

func stripePayer(t *translation, object value) Person {
	who := stripePerson(t, object, stripeID(object.at("customer")))
	who.Email = firstText(object.at("customer", "email"), object.at("billing_details", "email"), object.at("receipt_email"))
	who.Incidental = true
	return who
}

func stripeCustomer(t *translation, r value, m Message, at time.Time) {
	customer := r.at("data", "object")
	m.Person = stripePerson(t, customer, customer.at("id").text())
	m.Email = customer.at("email").text()
	m.FormerEmail = r.at("data", "previous_attributes", "email").text()
	switch r.at("type").text() {
	case "customer.deleted":
		m.Notice = NoticeOfDeletion
		t.begin(m)
	case "customer.created", "customer.updated":
		row := stripeCustomerFields(customer)
		m.Profile = stripeProfile(row, r.at("data", "previous_attributes"))
		row[KeyContact] = m.Contact
		row["event"] = r.at("id") // it is not stored, and tells a repetition from a change back within one second
		t.begin(m)
		t.add(stripeCustomers, at, row)
	}
}

func stripeCustomerFields(customer value) keys {
	return keys{KeyEmail: customer.at("email"), "name": customer.at("name"), "phone": customer.at("phone"), "country": customer.at("address", "country")}
}

// stripeProfile describes the fields of a customer. In an update, previous has the former values of exactly those that have changed.
func stripeProfile(row keys, previous value) []ProfileField {
	_, listsChanges := previous.raw.(map[string]any)
	formerRow := stripeCustomerFields(previous)
	profile := profileOf(&stripeTargets[stripeCustomers], row)
	for i := range profile {
		field := &profile[i]
		field.ForBilling = field.Name == KeyEmail || field.Name == "phone"
		former := formerRow[field.Name].(value)
		switch {
		case !listsChanges:
		case former.raw == absent, former.text() == field.Value:
			field.Change = Unchanged
		default:
			field.Change = Changed
			field.Former = former.text()
		}
	}
	return profile
}

// The aspects of a charge, beside those of its disputes. They are stored.
const (
	aspectCapture      = "capture"
	aspectFailedRefund = "failed refund"
)

var errStripeAmount = errors.New("the amount of the charge is no whole number, or less than before")

// units returns an amount in the smallest unit of its currency, or -1.
func (v value) units() int64 {
	n, err := strconv.ParseUint(v.text(), 10, 63)
	if err != nil {
		return -1
	}
	return int64(n)
}

// beginCharge starts a message about a charge, unless the record lacks the charge's id or an amount.
func (t *translation) beginCharge(m Message, charge string, units int64) error {
	switch {
	case charge == "":
		return notOf("Stripe's charges", "id of a charge")
	case units < 0:
		return errStripeAmount
	}
	m.Entity = Entity{stripePayments, charge}
	t.begin(m)
	return nil
}

// addMoney adds an event to the message of a charge. id tells it from the charge's others in the target.
func (t *translation) addMoney(target int, r value, units int64, row keys, id ...string) *Row {
	m, object := t.messages[len(t.messages)-1], r.at("data", "object")
	currency := strings.ToUpper(object.at("currency").text())
	maps.Copy(row, keys{"charge_id": m.Entity.ID, KeyTest: m.Test, "currency": currency, "amount": inMajorUnits(units, currency)})
	return t.addEvent(target, firstInstant(r.at("created"), object.at("created")), row, append([]string{m.Entity.ID}, id...)...)
}

// stripeCharge adds the money that a charge has moved. Invoices, sessions and payment intents report the same money, and are ignored.
func stripeCharge(t *translation, r value, m Message) error {
	eventType, charge := r.at("type").text(), r.at("data", "object")
	id := charge.at("id").text()
	target, row := stripePayments, keys{}
	units := value{firstText(charge.at("amount_captured"), charge.at("amount"))}.units()
	switch {
	case eventType == "charge.failed":
		target = stripeFailures
		units = charge.at("amount").units()
		row["reason"] = charge.at("failure_code")
	case charge.at("captured").text() == "false": // the money is, or was, only reserved
		return nil
	case eventType == "charge.refunded":
		return stripeRefund(t, r, m)
	case eventType == "charge.updated": // it may name another owner
		return t.beginCharge(m, id, 0)
	case eventType == "charge.captured":
		m.Aspect = aspectCapture
	case eventType != "charge.succeeded":
		return nil
	}
	if err := t.beginCharge(m, id, units); err != nil {
		return err
	}
	t.addMoney(target, r, units, row)
	return nil
}

// stripeRefund adds the difference between two sums of refunds. The new sum identifies it, until a failed refund lowers that again.
func stripeRefund(t *translation, r value, m Message) error {
	charge := r.at("data", "object")
	sum := charge.at("amount_refunded").units()
	before := max(0, r.at("data", "previous_attributes", "amount_refunded").units())
	if err := t.beginCharge(m, charge.at("id").text(), sum-before); err != nil {
		return err
	}
	released := releasedUnits(r, before, sum)
	if released > 0 {
		stored := t.addMoney(stripeRefunds, r, released, keys{}, strconv.FormatInt(released, 10)) // by a program before data format 14
		stored.Void = true
	}
	if sum > released {
		added := t.addMoney(stripeRefunds, r, sum-max(before, released), keys{}, strconv.FormatInt(sum, 10))
		added.RecursAfter = aspectFailedRefund
	}
	return nil
}

// releasedUnits returns how much of a sum of refunds was never captured. Stripe counted that as refunded before this version of its API.
func releasedUnits(r value, before, sum int64) int64 {
	const firstVersionWithout = "2025-03-31"
	charge := r.at("data", "object")
	captured := charge.at("amount_captured").units()
	released := charge.at("amount").units() - captured
	isCounted := r.at("api_version").text() < firstVersionWithout || sum > captured
	if !isCounted || captured <= 0 || released <= 0 || sum < released || before > 0 && before < released {
		return 0
	}
	return released
}

// stripeFailedRefund adds a negative refund for money that has come back. Nothing says which of a charge's sums had included it.
func stripeFailedRefund(t *translation, r value, m Message) error {
	refund := r.at("data", "object")
	if status := refund.at("status").text(); status != "failed" && status != "canceled" {
		return nil
	}
	m.OnlyOfEntity = true
	m.Aspect = aspectFailedRefund + " " + refund.at("id").text()
	units := refund.at("amount").units()
	if err := t.beginCharge(m, stripeID(refund.at("charge")), units); err != nil {
		return err
	}
	t.addMoney(stripeRefunds, r, -units, keys{"reason": "failed"}, refund.at("id").text())
	return nil
}

// stripeDispute adds a lost dispute as a refund. A bank may still decide otherwise later.
func stripeDispute(t *translation, r value, m Message) error {
	dispute := r.at("data", "object")
	status := dispute.at("status").text()
	if status != "lost" && status != "won" {
		return nil
	}
	m.OnlyOfEntity = true
	m.Aspect = dispute.at("id").text()
	units := dispute.at("amount").units()
	if err := t.beginCharge(m, stripeID(dispute.at("charge")), units); err != nil {
		return err
	}
	added := t.addMoney(stripeRefunds, r, units, keys{"reason": "dispute"}, m.Aspect)
	added.Void = status == "won"
	return nil
}

// The currencies whose amounts Stripe does not give in hundredths. It does so for ISK and UGX, though they have no decimals.
var (
	stripeWholeUnits  = strings.Fields("BIF CLP DJF GNF JPY KMF KRW MGA PYG RWF VND VUV XAF XOF XPF")
	stripeThousandths = strings.Fields("BHD JOD KWD OMR TND")
)

// inMajorUnits returns 19.99 for 1999 cents.
func inMajorUnits(units int64, currency string) json.Number {
	switch {
	case slices.Contains(stripeWholeUnits, currency):
		return json.Number(strconv.FormatInt(units, 10))
	case slices.Contains(stripeThousandths, currency):
		return json.Number(big.NewRat(units, 1000).FloatString(3))
	}
	return json.Number(big.NewRat(units, 100).FloatString(2))
}
