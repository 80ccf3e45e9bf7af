package httpd

import (
	"fmt"
	"testing"
)

// ownSystem writes attributes at a time of its choice, as another system of the shop does.
const ownSystem = "own WEBHOOK INTO contacts (id = id, email = email, country = country, email_consent = consent) WITH (time = at)"

func (p *providers) movesAndRefuses(second int) {
	p.t.Helper()
	p.deliver("own", fmt.Sprintf(`{"id":"u1","email":"new@example.com","country":"SE","consent":"unsubscribed","at":%d}`, firstSecond+second))
}

func (p *providers) stripeUpdate(second int, fields, previous string) {
	p.t.Helper()
	const event = `{"created":%d,"type":"customer.updated","data":{"object":{"id":"cus_1","metadata":{"user":"u1"},%s},"previous_attributes":{%s}}}`
	p.deliver("pay", fmt.Sprintf(event, firstSecond+second, fields, previous))
}

func TestStripeRestoresNoOldAddress(t *testing.T) {
	p := withProviders(t, stripeByAddress, ownSystem)
	const profile = `"email":"a@example.com","address":{"country":"NO"}`
	p.must("shop", "CREATE CHANNEL mail ADDRESS email CONSENT (TRUE)")
	p.stripe(1, "customer.created", `"id":"cus_1",`+profile)
	p.movesAndRefuses(2)
	p.must("shop", "UNSUBSCRIBE CONTACT 'u1' FROM mail")
	p.stripeUpdate(3, profile, `"delinquent":false`)
	p.stripeUpdate(4, profile+`,"name":"Ann"`, `"name":null,"address":{"city":"Oslo"}`)
	p.stripe(5, "customer.updated", `"id":"cus_1",`+profile)
	p.stripeUpdate(6, `"email":"bills@example.com"`, `"email":"a@example.com"`)
	p.is("SELECT email, country, name FROM contacts", "new@example.com,SE,Ann")
	p.is("SELECT count(*) FROM contacts WHERE REACHABLE BY mail", "0")
}

func TestBillingAddressReplacesOnlyItself(t *testing.T) {
	p := withProviders(t, "pay WEBHOOK INTO payment WITH (preset = stripe, contact_key = 'user')")
	p.stripe(1, "customer.created", `"id":"cus_1","metadata":{"user":"u1"},"email":"a@example.com","phone":"+15550100"`)
	p.stripeUpdate(3, `"email":"c@example.com","phone":"+15550101"`, `"email":"b@example.com","phone":"+15550100"`)
	p.stripeUpdate(2, `"email":"b@example.com"`, `"email":"a@example.com"`)
	p.is("SELECT email, phone FROM contacts", "c@example.com,+4712345678")
}

func TestStripesFirstRecordFillsWhatItHasNotChanged(t *testing.T) {
	p := withProviders(t, "pay WEBHOOK INTO payment WITH (preset = stripe, contact_key = 'user')", ownSystem)
	p.movesAndRefuses(1)
	p.stripeUpdate(2, `"email":"a@example.com","name":"Ann","address":{"country":"NO"}`, `"delinquent":false`)
	p.is("SELECT email, country, name FROM contacts", "new@example.com,SE,Ann")
}

func TestShopifyWritesOnlyWhatChangedThere(t *testing.T) {
	p := withProviders(t, shopByAddress, ownSystem)
	const values = "SELECT email, country, email_consent FROM contacts"
	update := func(second int, address, country string, consented int) {
		const profile = `"id":7,"email":%q,"default_address":{"country_code":%q},"email_marketing_consent":{"state":"subscribed","consent_updated_at":%d}`
		p.shopify(second, "customers/update", fmt.Sprintf(profile, address, country, firstSecond+consented))
	}
	update(1, "a@example.com", "NO", 1)
	p.movesAndRefuses(2)
	update(3, "a@example.com", "NO", 1)
	p.is(values, "new@example.com,SE,unsubscribed")
	p.must("shop", "MERGE CONTACT 'u1' INTO 'u2'")
	update(4, "a@example.com", "DK", 1)
	p.is(values, "new@example.com,DK,unsubscribed")
	update(5, "b@example.com", "DK", 5)
	p.is(values, "b@example.com,DK,subscribed")
}

func TestOrderShowsTheShopsAddress(t *testing.T) {
	p := withProviders(t, shopByAddress, ownSystem)
	p.shopify(1, "orders/create", orderOf(7, "a@example.com", 1, 10))
	p.movesAndRefuses(2)
	p.shopify(3, "customers/update", `"id":7,"email":"a@example.com","first_name":"Ann"`)
	p.is("SELECT email, first_name FROM contacts", "new@example.com,Ann")
}

func TestChangeOfAParkedRecordComesWithTheNext(t *testing.T) {
	p := withProviders(t)
	p.must("shop", "CREATE ATTRIBUTE country INT")
	p.create(shopByAddress)
	const profile = `"id":7,"email":"a@example.com","first_name":"Ann"`
	p.shopify(1, "customers/update", profile+`,"default_address":{"country_code":"NO"}`)
	p.wantParked("shop", 1)
	p.shopify(2, "customers/update", profile)
	p.is("SELECT first_name FROM contacts", "Ann")
}
