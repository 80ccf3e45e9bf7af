package preset

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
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
	stripePayments: {Fields: chargeFields},
	stripeRefunds:  {Name: "_refunds", Fields: chargeFields},
	stripeFailures: {Name: "_failures", Fields: slices.Concat(chargeFields, fields(textType, "reason"))},
	stripeSubscriptions: {Kind: Objects, Name: "subscription", Fields: slices.Concat(
		fields(textType, "status", "price_id", "product_id"), fields(instantType, "started_at", "period_end", "trial_end", "ended_at"), fields(boolType, "cancels"),
	)},
	stripeCustomers: {Kind: Contacts, Name: "contacts", Fields: fields(textType, KeyEmail, "name", "phone", "country")},
}

// stripe reads a snapshot event, which has its object as it was then.
func stripe(t *translation, r value) error {
	eventType, object := r.at("type").text(), r.at("data", "object")
	if eventType == "" {
		return notOf("Stripe", "type")
	}
	contact := func(customer value) string {
		if t.ContactKey != "" {
			return object.at("metadata", t.ContactKey).text()
		}
		return firstText(customer, customer.at("id"))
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
	switch {
	case strings.HasPrefix(eventType, "charge."):
		return stripeCharge(t, r, contact(object.at("customer")))
	case strings.HasPrefix(eventType, "customer.subscription."):
		item := object.at("items", "data").first()
		t.add(stripeSubscriptions, at, keys{
			KeyContact: contact(object.at("customer")), "id": object.at("id"), "status": object.at("status"),
			"price_id": item.at("price", "id"), "product_id": item.at("price", "product"), "started_at": object.at("start_date").instant(),
			// Newer versions of the API have the period in the items.
			"period_end": firstInstant(item.at("current_period_end"), object.at("current_period_end")),
			"trial_end":  object.at("trial_end").instant(), "ended_at": object.at("ended_at").instant(),
			"cancels": object.at("cancel_at_period_end").isTrue() || !object.at("cancel_at").instant().IsZero(),
		})
	case eventType == "customer.created", eventType == "customer.updated":
		t.add(stripeCustomers, at, keys{
			KeyContact: contact(object.at("id")), KeyEmail: object.at("email"), "name": object.at("name"), "phone": object.at("phone"),
			"country": object.at("address", "country"),
			"event":   r.at("id"), // it is not stored, and tells a repetition from a change back within one second
		})
	}
	return nil
}

// stripeCharge adds the money that a charge has moved. Invoices, sessions and payment intents report the same money, and are ignored.
func stripeCharge(t *translation, r value, contact string) error {
	charge := r.at("data", "object")
	id := []string{charge.at("id").text()}
	row := keys{
		KeyContact: contact, KeyEmail: firstText(charge.at("billing_details", "email"), charge.at("receipt_email")),
		"charge_id": id[0], "test": r.at("livemode").text() == "false",
	}
	var target int
	var amount, before string
	switch r.at("type").text() {
	case "charge.succeeded", "charge.captured":
		if charge.at("captured").text() == "false" { // the money is only reserved
			return nil
		}
		target, amount = stripePayments, firstText(charge.at("amount_captured"), charge.at("amount"))
	case "charge.refunded":
		if charge.at("captured").text() == "false" { // the reservation has ended
			return nil
		}
		// amount_refunded is cumulative. This refund is the difference from the previous sum, and the new sum identifies it.
		target, amount = stripeRefunds, charge.at("amount_refunded").text()
		before = r.at("data", "previous_attributes", "amount_refunded").text()
		id = append(id, amount)
	case "charge.failed":
		target, amount = stripeFailures, charge.at("amount").text()
		row["reason"] = charge.at("failure_code")
	default:
		return nil
	}
	if id[0] == "" {
		return notOf("Stripe's charges", "data.object.id")
	}
	units, err := strconv.ParseUint(amount, 10, 63)
	earlier, _ := strconv.ParseUint(before, 10, 63) // 0 if there was none
	if err != nil || earlier > units {
		return errors.New("the amount of the charge is no whole number, or less than before")
	}
	currency := strings.ToUpper(charge.at("currency").text())
	row["currency"] = currency
	row["amount"] = inMajorUnits(units-earlier, currency)
	t.addEvent(target, firstInstant(r.at("created"), charge.at("created")), row, id...)
	return nil
}

// The currencies whose amounts Stripe does not give in hundredths. It does so for ISK and UGX, though they have no decimals.
var (
	stripeWholeUnits  = strings.Fields("BIF CLP DJF GNF JPY KMF KRW MGA PYG RWF VND VUV XAF XOF XPF")
	stripeThousandths = strings.Fields("BHD JOD KWD OMR TND")
)

// inMajorUnits returns 19.99 for 1999 cents.
func inMajorUnits(units uint64, currency string) json.Number {
	switch {
	case slices.Contains(stripeWholeUnits, currency):
		return json.Number(strconv.FormatUint(units, 10))
	case slices.Contains(stripeThousandths, currency):
		return json.Number(fmt.Sprintf("%d.%03d", units/1000, units%1000))
	}
	return json.Number(fmt.Sprintf("%d.%02d", units/100, units%100))
}
