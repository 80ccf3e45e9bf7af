package httpd

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/marketing/preset"
)

func TestMailPresetTakesAListAndACondition(t *testing.T) {
	d, key := openSources(t, "", "WEBHOOK INTO mail (url = NULL, via = 'grid', at = domain(email)) WHERE kind != 'sent' WITH (preset = sendgrid, contact_key = 'User')")
	var events []string
	for i, more := range []string{
		`"event":"processed"`, `"event":"open","sg_machine_open":true,"campaign":"2026-12-24"`, `"event":"open","campaign":"winter"`,
		`"event":"click","url":"https://shop.example"`, `"event":"account_status_change"`,
	} {
		events = append(events, fmt.Sprintf(`{"User":"ann","email":"a@example.com","timestamp":%d,"sg_event_id":"e%[1]d",%s}`, 1767258000+i, more))
	}
	for range 2 {
		d.post("web", key, append(events, `{"event":"bounce","timestamp":1767258000,"email":"late@example.com"}`, `{"n":1}`)...)
	}
	d.is("SELECT kind, campaign, machine, permanent, via, at FROM mail ORDER BY time",
		"opened,2026-12-24,true,false,grid,example.com\nopened,winter,false,false,grid,example.com\nclicked,,false,false,grid,example.com")
	d.wantParked("web", 2, "the contact is empty", `""email"":""late@example.com""`, "none of SendGrid")
	if events := d.must("shop", "SHOW EVENTS"); strings.Contains(events, "email") || strings.Contains(events, "url") {
		t.Errorf("too much is stored:\n%s", events)
	}
}

func TestShopifyPresetWithItsSignature(t *testing.T) {
	d, key := openSources(t, "", "WEBHOOK INTO purchase WITH (preset = shopify, secret = 'Hunter2')")
	send := func(status int, topic, secret, body string) {
		t.Helper()
		mac := hmac.New(sha256.New, []byte(secret))
		mac.Write([]byte(body))
		r := d.send("POST", "/v1/sources/web?key="+key, strings.NewReader(body),
			"X-Shopify-Topic", topic, "X-Shopify-Hmac-Sha256", base64.StdEncoding.EncodeToString(mac.Sum(nil)))
		if r.status != status {
			t.Errorf("%s: %d %s", topic, r.status, r.body)
		}
	}
	const order = `{"id":820982911946154508,"created_at":"2026-01-02T10:00:00-05:00","currency":"KWD","total_price":"1.200","customer":{"id":115310627314723954},
		"line_items":[{"id":1,"sku":"17","price":"0.205","quantity":1},{"id":2,"sku":"gift-card","price":"0.995","quantity":1}]`
	send(http.StatusUnauthorized, "orders/create", "other", order+"}")
	d.has("SHOW SOURCES", "does not match", "secret = '…'", "signature = shopify")
	d.is("SELECT count(*) FROM contacts", "0")

	send(http.StatusOK, "orders/create", "Hunter2", order+"}")
	for range 2 {
		send(http.StatusOK, "orders/updated", "Hunter2", order+`,"refunds":[{"id":5,"created_at":"2026-01-03T00:00:00Z","transactions":[{"id":6,"kind":"refund","status":"success","amount":"0.20"}]}]}`)
	}
	send(http.StatusOK, "customers/update", "Hunter2", `{"id":115310627314723954,"email":"a@example.com","phone":"4712345678","default_address":{"country_code":"NO"}}`)
	d.is("SELECT id, phone, country, count(purchase), sum(purchase.total) = 1.2, sum(purchase_items.price) = 1.2, sum(purchase_refunds.amount) FROM contacts",
		"115310627314723954,4712345678,NO,1,true,true,0.20")

	send(http.StatusOK, "orders/create", "Hunter2", strings.NewReplacer(`{"id":115310627314723954}`, "null", "4508", "4509").Replace(order)+"}")
	send(http.StatusOK, "customers/delete", "Hunter2", `{"id":115310627314723954}`)
	d.wantParked("web", 2, "the contact is empty", ",115310627314723954,\"the customer was deleted")
	d.key("CREATE OR REPLACE SOURCE web WEBHOOK INTO purchase (contact = coalesce(contact, 'guest')) WITH (preset = shopify)")
	d.must("shop", "RESEND PARKED OF SOURCE web")
	d.is("SELECT count(purchase), count(purchase_items) FROM contacts WHERE id = 'guest'", "1,2")
	d.wantParked("web", 1)
	if r := d.ask("shop", "DROP EVENT purchase_items", "csv"); !strings.Contains(r.body, "writes into purchase_items") {
		t.Errorf("DROP EVENT: %s", r.body)
	}
}

func TestStrictBaseNeedsNoCheckouts(t *testing.T) {
	t.Parallel()
	d := serveSources(t, "")
	d.must("", "CREATE BASE shop WITH (spread = 1, schema = strict)")
	for _, target := range preset.Named("shopify").Targets {
		var fields []string
		for _, f := range target.Fields {
			if f.Optional {
				continue
			}
			fields = append(fields, fmt.Sprintf("%q %s", f.Name, f.Type))
			if target.Kind == preset.Contacts {
				d.must("shop", "CREATE ATTRIBUTE "+fields[len(fields)-1])
			}
		}
		if target.Kind == preset.Events && !target.Optional {
			d.must("shop", fmt.Sprintf("CREATE EVENT %s (%s) ID event_id", target.NameBeside("purchase"), strings.Join(fields, ", ")))
		}
	}
	key := d.key("CREATE SOURCE web WEBHOOK INTO purchase WITH (preset = shopify)")
	checkout := func() {
		t.Helper()
		login := "Basic " + base64.StdEncoding.EncodeToString([]byte("any:"+key))
		body := strings.NewReader(`{"token":"t","created_at":"2026-01-02T09:00:00Z","customer":{"id":7}}`)
		if r := d.send("POST", "/v1/sources/web", body, "Authorization", login, "X-Shopify-Topic", "checkouts/create"); r.status != http.StatusOK {
			t.Errorf("%d %s", r.status, r.body)
		}
		d.wantParked("web", 0)
	}
	checkout()
	d.is("SELECT count(*) FROM contacts", "0")

	d.must("shop", "CREATE EVENT purchase_checkouts (currency TEXT, title TEXT, total DECIMAL(2)) ID event_id")
	d.must("shop", "CREATE OR REPLACE SOURCE web WEBHOOK INTO purchase WITH (preset = shopify)")
	checkout()
	d.is("SELECT contact FROM purchase_checkouts", "7")
}

func TestShopifyFindsByAddressOrCreates(t *testing.T) {
	d := withAddresses(t)
	key := d.key("CREATE SOURCE web WEBHOOK INTO purchase (contact BY email = email) WITH (preset = shopify, unmatched = create)")
	send := func(topic, body string) {
		t.Helper()
		login := "Basic " + base64.StdEncoding.EncodeToString([]byte("any:"+key))
		if r := d.send("POST", "/v1/sources/web", strings.NewReader(body), "Authorization", login, "X-Shopify-Topic", topic); r.status != http.StatusOK {
			t.Errorf("%s: %d %s", topic, r.status, r.body)
		}
	}
	order := func(id int, whose string) {
		t.Helper()
		send("orders/create", fmt.Sprintf(`{"id":%d,"created_at":"2026-01-02T10:00:00Z","total_price":"%[1]d","line_items":[{"id":1}],%s}`, id, whose))
	}
	const totals = "SELECT email, sum(purchase.total), count(purchase_items) FROM contacts WHERE DID purchase ORDER BY 2"
	for range 2 {
		order(1, `"email":"ann@example.com","customer":{"id":71}`)
		order(2, `"email":"cy@example.com","customer":{"id":72}`)
		order(4, `"email":null,"customer":{"id":73}`)
		send("checkouts/update", `{"token":"t","created_at":"2026-01-02T09:00:00Z","email":"guest@example.com"}`)
		order(8, `"email":"Guest@example.com","customer":{"id":74}`)
	}
	d.is(totals, "Ann@example.com,1.00,1\ncy@example.com,2.00,1\n,4.00,1\nguest@example.com,8.00,1")
	d.is("SELECT email FROM contacts WHERE DID purchase_checkouts", "guest@example.com")
	d.is("SELECT count(*) FROM contacts", "7")

	// A customer is made with their attributes, and stays one contact under another address.
	send("customers/create", `{"id":75,"email":"di@example.com","first_name":"Di","updated_at":"2026-01-03T00:00:00Z"}`)
	send("customers/update", `{"id":72,"email":"cy@other.example","first_name":"Cy","updated_at":"2026-01-03T00:00:00Z"}`)
	d.is("SELECT id, email, first_name FROM contacts WHERE first_name IS NOT NULL ORDER BY id", "72,cy@other.example,Cy\n75,di@example.com,Di")

	// Neither an id that was merged away nor an erased person comes back.
	d.must("shop", "MERGE CONTACT '72' INTO 'ann'")
	order(16, `"email":"cy@other.example","customer":{"id":72}`)
	d.is("SELECT sum(purchase.total) FROM contacts WHERE id = 'ann'", "19.00")
	d.must("shop", "DELETE CONTACT 'anon:1'")
	d.must("shop", "DELETE CONTACT 'ann' NOW")
	order(1, `"email":"ann@example.com","customer":{"id":71}`)
	d.is("SELECT count(*) FROM contacts", "5")
	d.wantParked("web", 0)
}

func TestStripePreset(t *testing.T) {
	d, key := openSources(t, "", "WEBHOOK INTO payment (contact = concat('stripe:', contact)) WITH (preset = stripe)")
	event := func(created int, eventType, object string) string {
		return fmt.Sprintf(`{"created":%d,"type":%q,"data":{"object":{"customer":"cus_1",%s}}}`, 1767258000+created, eventType, object)
	}
	const charge = `"id":"ch_1","captured":true,"amount_captured":1999,"amount_refunded":500,"currency":"eur"`
	d.post("web", key, event(0, "charge.succeeded", charge), event(1, "charge.captured", charge), event(2, "charge.refunded", charge), event(2, "invoice.paid", `"id":"in_1"`),
		event(3, "customer.subscription.created", `"id":"sub_1","status":"active"`), event(4, "customer.subscription.deleted", `"id":"sub_1","status":"canceled"`),
		event(5, "customer.updated", `"id":"cus_1","email":"a@example.com"`))
	d.is("SELECT id, email, sum(payment.amount), sum(payment_refunds.amount) FROM contacts", "stripe:cus_1,a@example.com,19.99,5.00")
	d.is("SELECT id, status FROM subscription", "sub_1,canceled")
	d.wantParked("web", 0)

	// Stripe keeps no order, and repeats for days.
	d.must("shop", "UPSERT CONTACT 'stripe:cus_1' SET email = 'new@example.com'")
	late := []string{
		event(3, "customer.subscription.updated", `"id":"sub_1","status":"active"`), event(6, "customer.updated", `"id":"cus_1","email":"old@example.com"`),
		event(0, "charge.succeeded", charge),
	}
	d.post("web", key, late...)
	d.is("SELECT status FROM subscription", "canceled")
	d.is("SELECT email FROM contacts", "new@example.com")
	d.must("shop", "DELETE CONTACT 'stripe:cus_1' NOW")
	d.post("web", key, late...)
	d.is("SELECT count(*) FROM contacts", "0")
}

func TestAKeyInTheURLNeedsASignedBody(t *testing.T) {
	d, key := openSources(t, "", "WEBHOOK INTO contacts")
	for name, key := range map[string]string{"web": key, "gun": d.key("CREATE SOURCE gun WEBHOOK INTO contacts WITH (signature = mailgun, secret = 's')")} {
		r := d.send("POST", "/v1/sources/"+name+"?key="+key, strings.NewReader(`{"id":"ann"}`))
		if r.status != http.StatusUnauthorized || !strings.Contains(r.body, "the key stands in the URL") {
			t.Errorf("%s: %d %s", name, r.status, r.body)
		}
	}
}

func TestMistakesWithPresets(t *testing.T) {
	d, _ := openSources(t, "", "TRACKING")
	d.must("shop", "CREATE EVENT subscription")
	for rest, want := range map[string]string{
		"m WITH (preset = brevo)":                       "mailgun, postmark, sendgrid, ses, shopify or stripe",
		"contacts WITH (preset = ses)":                  "is an event type",
		"m (n = sg_event_id) WITH (preset = sendgrid)":  "have no key sg_event_id",
		"m WHERE total > 0 WITH (preset = shopify)":     "it has no WHERE",
		"m WITH (preset = stripe)":                      "subscription, which is an event type",
		"m WITH (preset = ses, each = 'a')":             "leave the option each out",
		"m WITH (preset = postmark, secret = 'a')":      "no signature to check",
		"m WITH (preset = sendgrid, secret = 'a')":      "verification key",
		"m WITH (preset = shopify, contact_key = 'id')": "passes metadata on",
		"m WITH (signature = stripe)":                   "the secret is empty",
		"m WITH (signature = stripe, secret = Hunter2)": "single quotes",
	} {
		if r := d.ask("shop", "CREATE SOURCE s WEBHOOK INTO "+rest, "csv"); !strings.Contains(r.body, want) {
			t.Errorf("%s: %s, want %s", rest, r.body, want)
		}
	}
}
