package preset

import (
	"encoding/json"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"
	"testing"
)

// brief returns the rows of a record in one line each: the index of the target, and the values that are neither null nor false.
func brief(name, record string, opt Options) string {
	messages, err := Named(name).Translate([]byte(record), opt)
	if err != nil {
		return err.Error()
	}
	var lines []string
	for m, r := range rowsOf(messages) {
		dec := json.NewDecoder(strings.NewReader(string(r.JSON)))
		dec.UseNumber()
		var members map[string]any
		_ = dec.Decode(&members) // the fuzz target checks that
		maps.Copy(members, keys{KeyContact: nullIfEmpty(m.Contact), "void": r.Void})
		var values []string
		for key, v := range members {
			if v != nil && v != false && key != "event_id" && key != "time" {
				values = append(values, fmt.Sprint(key, "=", v))
			}
		}
		slices.Sort(values)
		lines = append(lines, fmt.Sprint(r.Target, " ", r.Time, " ", strings.Join(values, " ")))
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}

func rowsOf(messages []*Message) iter.Seq2[*Message, Row] {
	return func(yield func(*Message, Row) bool) {
		for _, m := range messages {
			for _, r := range m.Rows {
				if !yield(m, r) {
					return
				}
			}
		}
	}
}

func ofSES(eventType, details string) string {
	return `{"MessageId":"n","eventType":"` + eventType + `","mail":{"timestamp":"1970-01-01T00:00:01Z","destination":["cc@x","a@x"],` +
		`"commonHeaders":{"to":["Ann <A@x>"]},"tags":{"contact_id":["c"]}},` + details + `}`
}

func ofShopify(topic, members string) string {
	return `{"_record":{"headers.x-shopify-topic":"` + topic + `"},` + members + `}`
}

func ofStripe(eventType, object, more string) string {
	return `{"type":"` + eventType + `","created":2,"livemode":true,"data":{"object":{"id":"x","customer":"c",` + object + `}` + more + `}}`
}

const secondBounces = `"bounce":{"bounceType":"Permanent","timestamp":"1970-01-01T00:00:02Z","bouncedRecipients":[{"emailAddress":"cc@x"}]}`

var records = []struct{ preset, record, want string }{
	{"sendgrid", `{"event":"open","contact_id":7,"timestamp":1,"sg_machine_open":true,"sg_message_id":"m","category":["a","b"]}`, "0 1000 campaign=a contact=7 kind=opened machine=true message=m"},
	{"sendgrid", `{"event":"open","timestamp":1591726752372,"singlesend_name":"s","category":[]}`, "0 1591726752372 campaign=s kind=opened"},
	{"sendgrid", `{"event":"bounce","type":"bounce","timestamp":"1"}`, "0 1000 kind=bounced permanent=true reason=bounce"},
	{"sendgrid", `{"event":"bounce","type":"blocked","timestamp":1}`, "0 1000 kind=bounced reason=blocked"},
	{"sendgrid", `{"event":"group_unsubscribe","asm_group_id":4,"timestamp":1}`, "0 1000 kind=unsubscribed topic=4"},
	{"sendgrid", `{"event":"account_status_change"}`, ""},
	{"sendgrid", `{"RecordType":"Open"}`, "the record has no event, so it is none of SendGrid"},

	{"mailgun", `{"event-data":{"event":"opened","timestamp":1.5,"client-info":{"bot":"apple"},"tags":["t"],"user-variables":{"contact_id":"c"},"message":{"headers":{"message-id":"m"}}}}`,
		"0 1500 campaign=t contact=c kind=opened machine=true message=m"},
	{"mailgun", `{"event-data":{"event":"failed","severity":"temporary","timestamp":1,"user-variables":[]}}`, "0 1000 kind=deferred"},
	{"mailgun", `{"event-data":{"event":"failed","severity":"permanent","reason":"bounce","timestamp":1}}`, "0 1000 kind=bounced permanent=true reason=bounce"},
	{"mailgun", `{"event-data":{"event":"failed","severity":"permanent","reason":"suppress-unsubscribe","timestamp":1}}`, "0 1000 kind=suppressed reason=suppress-unsubscribe"},

	{"postmark", `{"RecordType":"Bounce","Type":"HardBounce","BouncedAt":"1970-01-01T01:00:01+01:00","Email":"a@x","Tag":"t"}`, "0 1000 campaign=t email=a@x kind=bounced permanent=true reason=HardBounce"},
	{"postmark", `{"RecordType":"Bounce","Type":"SoftBounce"}`, "0 0 kind=bounced reason=SoftBounce"},
	{"postmark", `{"RecordType":"Bounce","Type":"AutoResponder"}`, "0 0 kind=auto_replied machine=true reason=AutoResponder"},
	{"postmark", `{"RecordType":"SubscriptionChange","SuppressSending":true,"SuppressionReason":"ManualSuppression"}`, "0 0 kind=unsubscribed reason=ManualSuppression"},
	{"postmark", `{"RecordType":"SubscriptionChange","SuppressSending":true,"SuppressionReason":"HardBounce"}`, "0 0 kind=suppressed reason=HardBounce"},
	{"postmark", `{"RecordType":"SubscriptionChange","SuppressSending":false,"SuppressionReason":null}`, "0 0 kind=resubscribed"},

	{"ses", ofSES("Bounce", secondBounces), "0 2000 email=cc@x kind=bounced permanent=true"},
	{"ses", ofSES("Bounce", `"bounce":{"bounceType":"Transient","bouncedRecipients":[{"emailAddress":"cc@x"},{"emailAddress":"a@x"}]}`), "0 1000 contact=c email=A@x kind=bounced"},
	{"ses", strings.Replace(ofSES("Bounce", secondBounces), `"cc@x",`, "", 1), "0 2000 contact=c email=A@x kind=bounced permanent=true"},
	{"ses", ofSES("Delivery", `"delivery":{"recipients":["cc@x"]}`), ""},
	{"ses", ofSES("Click", `"click":{"link":"u","isBotEvent":"Likely"}`), "0 1000 contact=c email=A@x kind=clicked machine=true url=u"},
	{"ses", ofSES("Complaint", `"complaint":{"complaintFeedbackType":"not-spam"}`), ""},
	{"ses", ofSES("Subscription", `"subscription":{"oldTopicPreferences":{"unsubscribeAll":true},`+
		`"newTopicPreferences":{"topicSubscriptionStatus":[{"topicName":"a","subscriptionStatus":"OptOut"},{"topicName":"b","subscriptionStatus":"OptIn"}]}}`),
		"0 1000 contact=c email=A@x kind=resubscribed\n0 1000 contact=c email=A@x kind=unsubscribed topic=a"},

	{"shopify", ofShopify("orders/updated", `"id":820982911946154508,"created_at":1,"cancelled_at":3,"customer":{"id":9},"total_price":"1.50","line_items":[{"sku":"A","quantity":2}],`+
		`"refunds":[{"created_at":2,"transactions":[{"kind":"refund","status":"success","amount":"1.00"},{"kind":"refund","status":"pending","amount":"0.50"}]}]`),
		"0 1000 contact=9 order_id=820982911946154508 total=1.50\n1 1000 contact=9 order_id=820982911946154508 quantity=2 sku=A\n" +
			"2 2000 amount=1.00 contact=9 order_id=820982911946154508\n3 3000 contact=9 order_id=820982911946154508"},
	{"shopify", ofShopify("customers_email_marketing_consent/update", `"customer_id":9,"email_marketing_consent":{"state":"unsubscribed","consent_updated_at":1}`), "4 1000 contact=9 email_consent=unsubscribed"},
	{"shopify", ofShopify("checkouts/update", `"token":"t","created_at":1,"customer":{"id":9},"total_price":"1.50","line_items":[{"title":"Hat"}]`), "5 1000 contact=9 title=Hat total=1.50"},
	{"shopify", ofShopify("checkouts/create", `"token":"t","created_at":1,"email":null`), ""},
	{"shopify", ofShopify("orders/updated", `"id":1,"currency":"EUR","total_price":"100.00",`+
		`"total_price_set":{"shop_money":{"amount":"100.00"},"presentment_money":{"amount":"15000","currency_code":"JPY"}},"refunds":[`+
		strings.Repeat(`{"transactions":[{"kind":"refund","status":"success","amount":"5000","currency":"JPY"}]},`, 3)+`{}]`),
		"0 0 currency=EUR order_id=1 total=100.00\n" + strings.Repeat("2 0 amount=33.33 currency=EUR order_id=1\n", 2) + "2 0 amount=33.34 currency=EUR order_id=1"},
	{"shopify", ofShopify("orders/updated", `"id":1,"total_price":"130.00","current_total_price":"90.00","line_items":[{"id":2,"quantity":1},{"id":3,"quantity":2}],`+
		`"refunds":[{"refund_line_items":[{"line_item_id":2,"quantity":1}]},`+
		`{"refund_line_items":[{"line_item_id":3,"quantity":1}],"transactions":[{"kind":"refund","status":"success","amount":"10.00"}]}]`),
		"0 0 order_id=1 total=100.00\n1 0 order_id=1 quantity=0 void=true\n1 0 order_id=1 quantity=2\n2 0 amount=10.00 order_id=1"},
	{"shopify", ofShopify("products/update", `"id":1`), ""},
	{"shopify", ofShopify("orders/create", `"id":1,"currency":"`+strings.Repeat("x", 1000)+`","line_items":[`+strings.Repeat("{},", 100)+`{}]`), "the rows of the record would be more than 8 times as large as it is"},
	{"shopify", `{"id":1}`, "the record has no header X-Shopify-Topic, so it is none of Shopify"},

	{"stripe", ofStripe("charge.succeeded", `"captured":true,"amount":2000,"amount_captured":1905,"currency":"eur"`, ""), "0 2000 amount=19.05 charge_id=x contact=c currency=EUR"},
	{"stripe", ofStripe("charge.succeeded", `"captured":false,"amount":2000`, ""), ""},
	{"stripe", ofStripe("charge.captured", `"captured":true,"amount_captured":500,"currency":"jpy"`, ""), "0 2000 amount=500 charge_id=x contact=c currency=JPY"},
	{"stripe", ofStripe("charge.refunded", `"amount_refunded":5120,"currency":"kwd"`, `,"previous_attributes":{"amount_refunded":100}`), "1 2000 amount=5.020 charge_id=x contact=c currency=KWD"},
	{"stripe", ofStripe("charge.failed", `"amount":1,"failure_code":"expired_card"`, ""), "2 2000 amount=0.01 charge_id=x contact=c reason=expired_card"},
	{"stripe", ofStripe("customer.subscription.deleted", `"status":"canceled","items":{"data":[{"current_period_end":1,"price":{"id":"p"}}]}`, ""),
		"3 2002 contact=c id=x period_end=1970-01-01T00:00:01.000Z price_id=p status=canceled"},
	{"stripe", ofStripe("charge.refunded", `"amount":100,"amount_captured":60,"amount_refunded":50`, ""),
		"1 2000 amount=0.10 charge_id=x contact=c\n1 2000 amount=0.40 charge_id=x contact=c void=true"},
	{"stripe", `{"api_version":"2025-03-31.basil",` + ofStripe("charge.refunded", `"amount":100,"amount_captured":60,"amount_refunded":40`, "")[1:],
		"1 2000 amount=0.40 charge_id=x contact=c"},
	{"stripe", ofStripe("refund.failed", `"charge":"ch","status":"failed","amount":5`, ""), "1 2000 amount=-0.05 charge_id=ch reason=failed"},
	{"stripe", ofStripe("charge.dispute.created", `"charge":"ch","status":"needs_response","amount":5`, ""), ""},
	{"stripe", ofStripe("invoice.paid", `"amount_paid":1`, ""), ""},
}

func TestRecordsOfProviders(t *testing.T) {
	for _, r := range records {
		if got := brief(r.preset, r.record, Options{}); got != r.want {
			t.Errorf("%.300s\n got %s\nwant %s", r.record, got, r.want)
		}
	}
}

func TestOtherWaysToTheContact(t *testing.T) {
	if got := brief("ses", ofSES("Delivery", `"delivery":{"recipients":["cc@x"]}`), Options{ByEmail: true}); got != "0 1000 email=cc@x kind=delivered" {
		t.Errorf("the second recipient is %s", got)
	}
	if got := brief("stripe", ofStripe("customer.updated", `"metadata":{"user":"u"}`, ""), Options{ContactKey: "user"}); got != "4 2001 contact=u" {
		t.Errorf("the customer is %s", got)
	}
}

func FuzzTranslate(f *testing.F) {
	for _, r := range records {
		f.Add(uint8(slices.Index(Names(), r.preset)), []byte(r.record))
	}
	f.Fuzz(func(t *testing.T, which uint8, record []byte) {
		p := Named(Names()[int(which)%len(Names())])
		messages, _ := p.Translate(record, Options{ByEmail: which > 127})
		for _, r := range rowsOf(messages) {
			var members map[string]any
			if err := json.Unmarshal(r.JSON, &members); err != nil {
				t.Fatalf("the row %q: %v", r.JSON, err)
			}
			for key := range members {
				isField := slices.ContainsFunc(p.Targets[r.Target].Fields, func(f Field) bool { return f.Name == key })
				if !isField && !slices.Contains([]string{KeyContact, KeyEmail, "time", "event_id", "id"}, key) {
					t.Fatalf("no list reads %s of %s", key, r.JSON)
				}
			}
		}
	})
}
