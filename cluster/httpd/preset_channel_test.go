package httpd

import (
	"cmp"
	"fmt"
	"net/http"
	"strings"
	"testing"
)

const mailChannel = "CREATE CHANNEL mail ADDRESS email CONSENT (TRUE)"

// hasWord compares the reason of the latest word about the address of u1.
func (p *providers) hasWord(want string) {
	p.t.Helper()
	if got := p.must("shop", "SHOW CHANNELS OF CONTACT 'u1'"); !strings.Contains(got, want) {
		p.t.Errorf("the channel has %s; want %s", got, want)
	}
}

func sendGridEvent(second int, members string) string {
	return fmt.Sprintf(`{"email":"A@example.com","timestamp":%d,%s}`, firstSecond+second, members)
}

func TestPresetsFeedChannels(t *testing.T) {
	p := withProviders(t)
	p.must("shop", mailChannel)
	for _, name := range []string{"sendgrid", "mailgun", "postmark", "ses", "mailchimp"} {
		p.create(name + " WEBHOOK INTO mail WITH (preset = " + name + ", channel = mail)")
	}
	grid := func(members string) string { return `{"email":"WHO",` + members + `}` }
	gun := func(members string) string {
		return `{"event-data":{"event":"failed","severity":"permanent","recipient":"WHO",` + members + `}}`
	}
	withheld := `{"eventType":"Complaint","mail":{"destination":["WHO"]},"complaint":{"complaintSubType":"OnAccountSuppressionList"}}`
	for i, c := range []struct{ source, body, reason string }{
		{"sendgrid", grid(`"event":"bounce","type":"bounce","status":"5.1.1"`), "bounced"},
		{"sendgrid", grid(`"event":"bounce","type":"expired"`), ""},
		{"sendgrid", grid(`"event":"bounce","type":"bounce","status":"5.2.2"`), ""},
		{"sendgrid", grid(`"event":"dropped","reason":"Spam Reporting Address"`), "complained"},
		{"sendgrid", grid(`"event":"dropped","reason":"Spam Content"`), ""},
		{"mailgun", gun(`"reason":"bounce","delivery-status":{"code":550}`), "bounced"},
		{"mailgun", gun(`"reason":"bounce","delivery-status":{"code":552}`), ""},
		{"mailgun", gun(`"reason":"old"`), ""},
		{"mailgun", gun(`"reason":"espblock"`), ""},
		{"mailgun", gun(`"reason":"suppress-unsubscribe"`), "unsubscribed"},
		{"postmark", `{"RecordType":"SubscriptionChange","Recipient":"WHO","Origin":"Customer","SuppressSending":true}`, "suppressed"},
		{"ses", fmt.Sprintf(`{"Type":"Notification","MessageId":"m","Message":%q}`, withheld), "suppressed"},
		{"mailchimp", "type=unsubscribe&fired_at=2024-03-26+21%3A40%3A57&data%5Baction%5D=unsub&data%5Bemail%5D=WHO", "unsubscribed"},
		{"mailchimp", "type=unsubscribe&data[action]=archive&data[email]=WHO", ""},
		{"mailchimp", "type=cleaned&data[reason]=hard&data[email]=WHO", "bounced"},
	} {
		// No contact has the address yet.
		address := fmt.Sprintf("n%d@example.com", i)
		p.deliver(c.source, strings.ReplaceAll(c.body, "WHO", address))
		p.must("shop", "UPSERT CONTACT 'u1' SET email = '"+address+"'")
		refusals, parked := p.must("shop", "SHOW REFUSALS OF CHANNEL mail"), p.must("shop", "SHOW PARKED OF SOURCE "+c.source)
		refuses := c.reason != ""
		if strings.Contains(refusals, address) != refuses || !strings.Contains(refusals, c.reason) || refuses && strings.Contains(parked, address) {
			t.Errorf("%s gives %s, and parks %s; want %q", c.body, refusals, parked, c.reason)
		}
	}
	for key, want := range map[string]int{p.keys["mailchimp"]: http.StatusOK, p.keys["ses"]: http.StatusUnauthorized} {
		if r := p.send("GET", "/v1/sources/mailchimp", nil, "Authorization", "Bearer "+key); r.status != want {
			t.Errorf("the check of the URL is answered with %d; want %d", r.status, want)
		}
	}
}

func TestPresetsLatestWordWins(t *testing.T) {
	p := withProviders(t, "grid WEBHOOK INTO mail (contact BY email = email) WHERE kind != 'complained' WITH (preset = sendgrid)",
		"shop WEBHOOK INTO purchase (contact BY email = email) WITH (preset = shopify)")
	p.deliver("grid", sendGridEvent(1, `"event":"bounce"`))
	p.must("shop", mailChannel)
	p.hasWord("bounced")
	p.deliver("grid", "["+sendGridEvent(3, `"event":"group_resubscribe"`)+","+sendGridEvent(2, `"event":"group_unsubscribe"`)+"]")
	p.hasWord("false,subscribed")
	p.deliver("grid", sendGridEvent(5, `"event":"spamreport"`))
	for second, want := range []string{4: "complained", 6: "false,subscribed"} {
		p.shopify(10, "customers/update", fmt.Sprintf(`"id":7,"email":"a@example.com","email_marketing_consent":{"state":"subscribed","consent_updated_at":%d}`, firstSecond+second))
		p.hasWord(cmp.Or(want, "complained"))
	}
}

func TestPresetsImplyRoles(t *testing.T) {
	p := withProviders(t, "grid WEBHOOK INTO mail (contact BY email = email) WITH (preset = sendgrid)", "pay WEBHOOK INTO charge WITH (preset = stripe)")
	has := func(statement string, rows ...string) {
		t.Helper()
		got := p.must("shop", statement)
		for _, row := range rows {
			if !strings.Contains(got, row) {
				t.Errorf("%s lacks %s:\n%s", statement, row, got)
			}
		}
	}
	has("SHOW EVENT ROLES", "mail,sent,true", "mail,opened,false", "mail,clicked,false", "mail,unsubscribed,false", "charge,bought,false")
	for _, event := range []string{
		"mail FOR 'u1' AT now() - 3h (kind = 'sent', campaign = 'c')", "mail FOR 'u1' AT now() - 3h (kind = 'delivered', campaign = 'c')",
		"mail FOR 'u2' AT now() - 3h (kind = 'delivered', campaign = 'c')", "mail FOR 'u3' AT now() - 3h (kind = 'bounced', campaign = 'c')",
		"mail FOR 'u1' AT now() - 2h (kind = 'opened', campaign = 'c')", "mail FOR 'u2' AT now() - 2h (kind = 'opened', campaign = 'c', machine = TRUE)",
		"mail FOR 'u2' AT now() - 2h (kind = 'complained', campaign = 'c')",
		"charge FOR 'u1' AT now() - 1h (amount = 30)", "charge FOR 'u2' AT now() - 1h (amount = 500, test = TRUE)",
	} {
		p.must("shop", "TRACK "+event)
	}
	// The numbers are mails, sent, opened, clicked, bought, unsubscribed and revenue.
	has("REPORT CAMPAIGN c", ",2,2,1,0,1,1,30")
	p.create("shop WEBHOOK INTO purchase WITH (preset = shopify)")
	p.must("shop", "TRACK purchase FOR 'u1' AT now() - 1h (total = 40)")
	has("REPORT CAMPAIGN c", ",2,2,1,0,1,1,40")
	p.must("shop", "ALTER EVENT purchase WITH (role = none)")
	has("REPORT CAMPAIGN c", ",2,2,1,0,1,1,30")
	p.must("shop", "ALTER EVENT purchase WITH (role_by = channel, role = 'bought: web', amount_by = total)")
	has("SHOW EVENT ROLES", "charge,,false")
}
