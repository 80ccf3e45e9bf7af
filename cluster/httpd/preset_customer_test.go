package httpd

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"
)

const (
	shopByAddress   = "shop WEBHOOK INTO purchase (contact BY email = email) WITH (preset = shopify, unmatched = create)"
	stripeByAddress = "pay WEBHOOK INTO payment (contact BY email = email) WITH (preset = stripe, unmatched = create)"
)

// firstSecond is when the providers' histories begin, in seconds since 1970.
const firstSecond = 1767258000

// providers is a base with sources, and with the contact u1 from before their histories.
type providers struct {
	*sourceFrontend
	keys map[string]string // by source
}

func withProviders(t *testing.T, sources ...string) *providers {
	t.Parallel()
	p := &providers{serveSources(t, ""), map[string]string{}}
	p.must("", "CREATE BASE shop WITH (spread = 4)")
	p.must("shop", "UPSERT CONTACT 'u1' SET email = 'a@example.com', phone = '+4712345678', created_at = '2020-01-01T00:00:00Z'")
	for _, source := range sources {
		p.create(source)
	}
	return p
}

func (p *providers) create(source string) {
	p.keys[strings.Fields(source)[0]] = p.key("CREATE SOURCE " + source)
}

func (p *providers) deliver(source, body string, headers ...string) {
	p.t.Helper()
	login := "Basic " + base64.StdEncoding.EncodeToString([]byte("any:"+p.keys[source]))
	r := p.send("POST", "/v1/sources/"+source, strings.NewReader(body), append(headers, "Authorization", login)...)
	if r.status != http.StatusOK {
		p.t.Errorf("%s: %d\n%s", body, r.status, p.must("shop", "SHOW SOURCES"))
	}
}

func (p *providers) shopify(second int, topic, members string) {
	p.t.Helper()
	p.deliver("shop", fmt.Sprintf(`{"created_at":%d,"updated_at":%d,%s}`, firstSecond, firstSecond+second, members), "X-Shopify-Topic", topic)
}

func stripeEvent(second int, eventType, object string) string {
	return fmt.Sprintf(`{"created":%d,"api_version":"2024-06-20","type":%q,"data":{"object":{"currency":"eur",%s}}}`, firstSecond+second, eventType, object)
}

func (p *providers) stripe(second int, eventType, object string) {
	p.t.Helper()
	p.deliver("pay", stripeEvent(second, eventType, object))
}

func TestProvidersNullClearsOnlyItsOwnValue(t *testing.T) {
	p := withProviders(t, shopByAddress, stripeByAddress)
	const customer, values = `"id":7,"email":"a@example.com",`, "SELECT phone, first_name, last_name, country FROM contacts"
	p.shopify(1, "customers/create", customer+`"phone":null,"first_name":"Ann"`)
	p.is(values, "+4712345678,Ann,,")

	p.shopify(5, "customers/update", customer+`"phone":"","first_name":null,"last_name":null,"default_address":null`)
	p.shopify(2, "customers/update", customer+`"first_name":"Anna","last_name":"Late"`)
	p.stripe(3, "customer.created", `"id":"cus_1","email":"a@example.com","address":{"country":"NO"}`)
	p.shopify(6, "customers/update", customer+`"default_address":null`)
	p.is(values, "+4712345678,,,NO")

	p.must("shop", "MERGE CONTACT 'u1' INTO 'u2'")
	p.stripe(7, "customer.updated", `"id":"cus_1","email":"a@example.com","phone":null,"address":null`)
	p.is(values, "+4712345678,,,")
}

func consentOf(customer int, address, state string) string {
	return fmt.Sprintf(`"id":%d,"email":%q,"email_marketing_consent":{"state":%q}`, customer, address, state)
}

func orderOf(customer int, address string, order, total int) string {
	return fmt.Sprintf(`"id":%d,"customer":{"id":%d,"email":%q},"email":"gift@example.com","total_price":"%d","line_items":[{"id":1,"sku":"hat","price":"%[4]d"}]`,
		order, customer, address, total)
}

func TestCustomerIsRemembered(t *testing.T) {
	p := withProviders(t, shopByAddress, "pay WEBHOOK INTO payment WITH (preset = stripe)")
	p.shopify(1, "orders/create", orderOf(7, "a@example.com", 1, 10))
	p.stripe(2, "customer.created", `"id":"cus_1","email":"a@example.com"`)
	p.shopify(3, "orders/create", orderOf(7, "a@example.com", 2, 20))
	p.shopify(4, "customers/update", consentOf(7, "new@example.com", "unsubscribed"))
	p.is("SELECT id, email, email_consent, count(purchase) FROM contacts ORDER BY id", "cus_1,a@example.com,,0\nu1,new@example.com,unsubscribed,2")
	p.wantParked("shop", 0)
}

func TestFirstRecordHasANewAddress(t *testing.T) {
	p := withProviders(t, shopByAddress)
	p.must("shop", "UPSERT CONTACT 'u2' SET email = 'b@example.com', created_at = '2020-01-01T00:00:00Z'")
	p.must("shop", "MERGE CONTACT '8' INTO 'u2'")
	p.shopify(int(time.Now().Unix())+1-firstSecond, "customers/update", consentOf(8, "b2@example.com", "unsubscribed"))
	p.is("SELECT id, email, email_consent FROM contacts ORDER BY id", "u1,a@example.com,\nu2,b2@example.com,unsubscribed")

	p.shopify(5, "customers/update", consentOf(7, "a2@example.com", "unsubscribed"))
	p.shopify(4, "customers/update", consentOf(7, "a2@example.com", "subscribed"))
	p.wantParked("shop", 0)
	p.shopify(1, "customers/create", consentOf(7, "a@example.com", "subscribed"))
	p.wantParked("shop", 1, "earlier address")
	p.must("shop", "MERGE CONTACT '7' INTO 'u1'")
	p.must("shop", "RESEND PARKED OF SOURCE shop")
	p.wantParked("shop", 0)
	p.is("SELECT id, email_consent FROM contacts ORDER BY id", "u1,unsubscribed\nu2,unsubscribed")
}

func TestRefusalReachesAllWithTheAddress(t *testing.T) {
	p := withProviders(t, shopByAddress, "grid WEBHOOK INTO mail (contact BY email = email) WITH (preset = sendgrid)", "plain WEBHOOK INTO mail WITH (preset = sendgrid)")
	p.must("shop", "UPSERT CONTACT 'u2' SET email = 'A@example.com'")
	p.shopify(1, "customers/update", consentOf(7, "a@example.com", "unsubscribed")+`,"first_name":"Ann"`)
	for _, source := range []string{"grid", "plain", "grid"} {
		for i, more := range []string{`"spamreport"`, `"unsubscribe","contact_id":"u1"`, `"group_resubscribe","contact_id":"u1"`} {
			p.deliver(source, fmt.Sprintf(`{"email":"a@example.com","timestamp":%d,"sg_event_id":"%s%d","event":%s}`, firstSecond, source, i, more))
		}
		p.wantParked(source, 0)
	}
	p.is("SELECT id, email_consent, first_name, count(mail) FROM contacts ORDER BY id", "u1,unsubscribed,,6\nu2,unsubscribed,,4")
	p.wantParked("shop", 0)
	p.shopify(2, "customers/update", consentOf(7, "a@example.com", "subscribed"))
	p.wantParked("shop", 1, "several contacts")
}

func TestRefusalCountsThoughItsRecordDoesNotFit(t *testing.T) {
	p := withProviders(t)
	p.must("shop", "CREATE ATTRIBUTE country INT")
	p.create(shopByAddress)
	p.shopify(1, "customers/update", consentOf(7, "a@example.com", "unsubscribed")+`,"default_address":{"country_code":"NO"}`)
	p.is("SELECT email_consent FROM contacts", "unsubscribed")
	p.wantParked("shop", 1)
}

func TestOneAddressBecomesOneContact(t *testing.T) {
	p := withProviders(t, shopByAddress, stripeByAddress, "form WEBHOOK INTO answer (contact BY email = to, time = now()) WITH (unmatched = create)")
	web := p.key("CREATE SOURCE web TRACKING WITH (address = email)")
	for i := range 20 {
		address := fmt.Sprintf("p%d@example.com", i)
		var all sync.WaitGroup
		all.Go(func() { p.shopify(1, "checkouts/update", fmt.Sprintf(`"token":"t%d","email":%q`, i, address)) })
		all.Go(func() { p.shopify(1, "customers/create", consentOf(100+i, address, "subscribed")) })
		all.Go(func() { p.stripe(1, "customer.created", fmt.Sprintf(`"id":"cus_%d","email":%q`, i, address)) })
		all.Go(func() { p.deliver("form", fmt.Sprintf(`{"to":%q}`, address)) })
		all.Go(func() {
			p.send("POST", "/v1/identify?writeKey="+web, strings.NewReader(fmt.Sprintf(`{"anonymousId":"d%d","traits":{"email":%q,"seen":true}}`, i, address)))
		})
		all.Wait()
	}
	p.is("SELECT count(*) FROM contacts", "21")
	p.is("SELECT count(*) FROM contacts WHERE seen AND DID answer AND DID purchase_checkouts AND email_consent = 'subscribed'", "20")

	// An address that its contact has given up is free again, for the records from then on.
	p.must("shop", "UPDATE contacts SET email = 'other@example.com' WHERE email = 'p0@example.com'")
	p.shopify(2, "customers/create", consentOf(9, "p0@example.com", "subscribed"))
	p.is("SELECT count(*) FROM contacts WHERE email = 'p0@example.com'", "0")
	later := int(time.Now().Unix()) - firstSecond + 1
	p.ahead.Store(2000)
	p.shopify(later, "customers/update", consentOf(9, "p0@example.com", "subscribed"))
	p.is("SELECT id FROM contacts WHERE email = 'p0@example.com'", "9")
}

func TestRequestForErasureNamesTheContact(t *testing.T) {
	p := withProviders(t, shopByAddress, stripeByAddress)
	history := func() {
		p.shopify(1, "orders/create", orderOf(7, "a@example.com", 1, 10))
		p.stripe(1, "customer.created", `"id":"cus_1","email":"a@example.com"`)
		p.shopify(2, "customers/update", consentOf(7, "new@example.com", "subscribed"))
		p.shopify(3, "customers/redact", `"customer":{"id":7,"email":"a@example.com"}`)
		p.shopify(3, "customers/data_request", `"customer":{"id":7}`)
		p.stripe(3, "customer.deleted", `"id":"cus_1"`)
	}
	history()
	p.wantParked("shop", 2, `,u1,"the customer was deleted`, ",u1,the customer asks")
	p.wantParked("pay", 1, `,u1,"the customer was deleted`)
	p.must("shop", "DELETE CONTACT 'u1' NOW")
	history()
	later := int(time.Now().Unix()) + 5
	p.shopify(later-firstSecond, "orders/updated", orderOf(7, "a@example.com", 1, 10)+
		fmt.Sprintf(`,"refunds":[{"created_at":%d,"transactions":[{"kind":"refund","status":"success","amount":"10"}]}]`, later))
	p.is("SELECT count(*) FROM contacts", "0")
	p.wantParked("shop", 0)
	p.wantParked("pay", 0)
}

func TestStripesRecordsWaitForTheirCustomer(t *testing.T) {
	for _, source := range []string{
		stripeByAddress, "pay WEBHOOK INTO payment (contact BY email = email) WITH (preset = stripe)", "pay WEBHOOK INTO payment WITH (preset = stripe, contact_key = 'user_id')",
	} {
		t.Run(source, func(t *testing.T) {
			p := withProviders(t, source)
			p.stripe(4, "charge.dispute.closed", `"id":"dp_1","charge":"ch_1","status":"lost","amount":300`)
			p.stripe(3, "charge.succeeded", `"id":"ch_1","customer":"cus_1","amount":1000`)
			p.stripe(2, "customer.subscription.created", `"id":"sub_1","customer":"cus_1"`)
			p.wantParked("pay", 3, "is not known")
			p.stripe(1, "customer.created", `"id":"cus_1","email":"a@example.com","metadata":{"user_id":"u1"}`)
			p.is("SELECT id, sum(payment.amount), sum(payment_refunds.amount), count(subscription) FROM contacts", "u1,10.00,3.00,1")
			p.wantParked("pay", 0)
		})
	}
}

func TestAddressOfOnePaymentDoesNotDecideTheCustomer(t *testing.T) {
	p := withProviders(t, stripeByAddress)
	p.stripe(2, "charge.succeeded", `"id":"ch_1","customer":"cus_1","amount":1000,"receipt_email":"a@example.com"`)
	p.stripe(1, "customer.created", `"id":"cus_1","email":"spouse@example.com"`)
	p.is("SELECT id, email FROM contacts ORDER BY id", "cus_1,spouse@example.com\nu1,a@example.com")
}

func TestCustomersAreMergedInTheShop(t *testing.T) {
	p := withProviders(t, shopByAddress)
	for range 2 {
		p.shopify(1, "orders/create", orderOf(7, "a@example.com", 1, 10))
		p.shopify(1, "orders/create", orderOf(8, "b@example.com", 2, 20))
		p.shopify(2, "customers/merge",
			`"status":"completed","admin_graphql_api_customer_kept_id":"gid://shopify/Customer/7","admin_graphql_api_customer_deleted_id":"gid://shopify/Customer/8"`)
		p.shopify(1, "customers/update", consentOf(8, "b@example.com", "subscribed"))
		p.shopify(3, "customers/delete", `"id":8`)
		p.is("SELECT id, email, count(purchase), count(purchase_items) FROM contacts ORDER BY id", "8,b@example.com,0,0\nu1,a@example.com,2,2")
		p.wantParked("shop", 1, "MERGE CONTACT joins the rest")
	}
}
