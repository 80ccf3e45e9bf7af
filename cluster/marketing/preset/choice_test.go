package preset

import (
	"fmt"
	"strings"
	"testing"
)

func TestChoicesOfProviders(t *testing.T) {
	grid := func(members string) string { return `{"email":"a@x","timestamp":1,` + members + `}` }
	stream := func(members string) string {
		return `{"RecordType":"SubscriptionChange","Recipient":"a@x","ChangedAt":1,"MessageStream":"s",` + members + `}`
	}
	audience := func(members string) string { return `{"data[email]":"a@x","data[list_id]":"l",` + members + `}` }
	complaint := func(to string) string {
		return strings.Replace(ofSES("Complaint", `"complaint":{"complainedRecipients":[{"emailAddress":"a@x"}]}`), "Ann <A@x>", to, 1)
	}
	preferences := func(before, now string) string {
		return ofSES("Subscription", `"subscription":{"oldTopicPreferences":{`+before+`},"newTopicPreferences":{`+now+`}}`)
	}
	outOf := func(out, in string) string {
		return fmt.Sprintf(`"topicSubscriptionStatus":[{"topicName":%q,"subscriptionStatus":"OptOut"},{"topicName":%q,"subscriptionStatus":"OptIn"}]`, out, in)
	}
	customer := func(topic, email, sms string) string {
		return ofShopify(topic, `"id":9,"updated_at":5,"email":"a@x","phone":"+1","email_marketing_consent":{`+email+`},"sms_marketing_consent":{`+sms+`}`)
	}
	for _, c := range []struct{ preset, record, want string }{
		{"sendgrid", grid(`"event":"unsubscribe","asm_group_id":4`), "{a@x false unsubscribed  1000}"},
		{"sendgrid", grid(`"event":"group_unsubscribe","asm_group_id":4`), "{a@x false unsubscribed 4 1000}"},
		{"sendgrid", grid(`"event":"dropped","reason":"Group Unsubscribe","asm_group_id":4`), "{a@x false unsubscribed 4 1000}"},
		{"sendgrid", grid(`"event":"dropped","reason":"Bounced Address","asm_group_id":4`), "{a@x false bounced  1000}"},
		{"sendgrid", grid(`"event":"group_resubscribe"`), "{a@x false subscribed ? 1000}"},
		{"sendgrid", grid(`"event":"open"`), ""},
		{"postmark", stream(`"SuppressSending":false,"Origin":"Customer"`), "{a@x false unblocked s 1000}"},
		{"postmark", stream(`"SuppressSending":false`), "{a@x false unblocked s 1000}"},
		{"postmark", stream(`"SuppressSending":false,"Origin":"Recipient"`), "{a@x false subscribed s 1000}"},
		{"postmark", stream(`"SuppressSending":true,"Origin":"Admin"`), "{a@x false suppressed s 1000}"},
		{"postmark", stream(`"SuppressSending":true,"Origin":"Recipient","SuppressionReason":"HardBounce"`), "{a@x false bounced  1000}"},
		{"postmark", `{"RecordType":"Bounce","Type":"Unsubscribe","Email":"a@x","MessageStream":"s"}`, "{a@x false unsubscribed s 0}"},
		{"mailchimp", audience(`"type":"subscribe"`), "{a@x false subscribed l 0}"},
		{"mailchimp", audience(`"type":"unsubscribe","data[reason]":"abuse"`), "{a@x false complained  0}"},
		{"ses", complaint("=?iso-8859-2?Q?Caf=E9?= <a@x>"), "{a@x false complained  1000}"},
		{"ses", complaint("Doe, Ann [shop] <a@x>"), "{a@x false complained  1000}"},
		{"ses", complaint("undisclosed-recipients:;"), "{a@x false complained  1000}"},
		{"ses", ofSES("Bounce", secondBounces), "{cc@x false bounced  2000}"},
		{"ses", preferences(outOf("a", "b"), outOf("b", "a")), "{A@x false unsubscribed b 1000}{A@x false subscribed a 1000}"},
		{"ses", preferences(`"unsubscribeAll":true,`+outOf("a", "b"), outOf("a", "b")), "{A@x false subscribed  1000}{A@x false unsubscribed a 1000}"},
		{"shopify", customer("customers/update", `"state":"subscribed","consent_updated_at":1`, `"state":"unsubscribed"`), "{a@x false subscribed  1000}{+1 true unsubscribed  5000}"},
		{"shopify", customer("customers/update", `"state":"not_subscribed","consent_updated_at":1`, `"state":"subscribed"`), ""},
		{"shopify", customer("customers_marketing_consent/update", "", `"state":"unsubscribed","consent_updated_at":2`), "{+1 true unsubscribed  2000}"},
	} {
		messages, err := Named(c.preset).Translate([]byte(c.record), Options{})
		var got strings.Builder
		for _, m := range messages {
			for _, choice := range m.Choices {
				fmt.Fprintf(&got, "{%s %t %s %s %d}", choice.Address, choice.IsPhone, choice.Reason, choice.Topic, choice.Time)
			}
		}
		if err != nil || got.String() != c.want {
			t.Errorf("%s\n got %s, %v\nwant %s", c.record, &got, err, c.want)
		}
	}
}
