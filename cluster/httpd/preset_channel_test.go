package httpd

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"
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
		p.must("shop", fmt.Sprintf("UPSERT CONTACT 'n%d' SET email = '%s'", i, address))
		refusals, parked := p.must("shop", "SHOW REFUSALS OF CHANNEL mail"), p.must("shop", "SHOW PARKED OF SOURCE "+c.source)
		refuses := c.reason != ""
		if strings.Contains(refusals, address+","+c.reason) != refuses || refuses && strings.Contains(parked, address) {
			t.Errorf("%s gives %s, and parks %s; want %q", c.body, refusals, parked, c.reason)
		}
	}
	for key, want := range map[string]int{p.keys["mailchimp"]: http.StatusOK, p.keys["ses"]: http.StatusUnauthorized} {
		if r := p.send("GET", "/v1/sources/mailchimp", nil, "Authorization", "Bearer "+key); r.status != want {
			t.Errorf("the check of the URL is answered with %d; want %d", r.status, want)
		}
	}
}

func TestPresetsLiftOnlyWhatTheyMay(t *testing.T) {
	p := withProviders(t, "grid WEBHOOK INTO mail (contact BY email = email) WHERE kind != 'complained' WITH (preset = sendgrid)",
		"mark WEBHOOK INTO mail (contact BY email = email) WITH (preset = postmark)",
		"shop WEBHOOK INTO purchase (contact BY email = email) WITH (preset = shopify)")
	shop := func(second int, state string) {
		consent := fmt.Sprintf(`{"state":%q,"consent_updated_at":%d}`, state, firstSecond+second)
		p.shopify(second, "customers/update", `"id":7,"email":"a@example.com","email_marketing_consent":`+consent)
	}
	staff := func(second int, suppresses bool) {
		const form = `{"RecordType":"SubscriptionChange","Recipient":"a@example.com","MessageStream":"s","Origin":"Customer","SuppressSending":%t,"ChangedAt":%q}`
		p.deliver("mark", fmt.Sprintf(form, suppresses, time.Unix(int64(firstSecond+second), 0).Format(time.RFC3339)))
	}
	group := func(second int, event string, id int) {
		p.deliver("grid", sendGridEvent(second, fmt.Sprintf(`"event":"group_%s","asm_group_id":%d`, event, id)))
	}
	shop(1, "unsubscribed")
	p.must("shop", mailChannel)
	staff(2, false)
	group(2, "resubscribe", 1)
	p.hasWord("true,unsubscribed")
	staff(3, true)
	shop(4, "subscribed")
	p.hasWord("true,suppressed")
	staff(5, false)
	p.hasWord("false,unblocked")

	group(8, "resubscribe", 2)
	group(6, "unsubscribe", 1)
	group(7, "unsubscribe", 2)
	p.hasWord(",grid,1")
	group(9, "resubscribe", 1)
	p.hasWord("false,subscribed")

	// The complaint names a former address, and says nothing about text messages.
	p.must("shop", "UPSERT CONTACT 'u1' SET mobile = '+48600100200'")
	p.must("shop", "CREATE CHANNEL sms ADDRESS mobile CONSENT (TRUE)")
	p.deliver("grid", fmt.Sprintf(`{"email":"former@example.com","contact_id":"u1","event":"spamreport","timestamp":%d}`, firstSecond+10))
	shop(11, "subscribed")
	p.hasWord("a@example.com,false,true,true,complained")
	p.hasWord("48600100200,true")
}

func TestALateWithdrawalHasTheTimeOfItsMessage(t *testing.T) {
	p := withProviders(t, "app TRACKING", "shop WEBHOOK INTO purchase WITH (preset = shopify)")
	optIn := func(second int) {
		const form = `"id":7,"email":"b@example.com","email_marketing_consent":{"state":"subscribed","consent_updated_at":%d}`
		p.shopify(second, "customers/update", fmt.Sprintf(form, firstSecond+second))
	}
	optIn(1)
	p.must("shop", "CREATE CHANNEL mail ADDRESS email CONSENT (email_consent = 'subscribed')")
	const withdrawal = `{"type":"identify","userId":"7","messageId":"m","traits":{"email_consent":"no"},"timestamp":%q}`
	p.track(p.keys["app"], fmt.Sprintf(withdrawal, time.Unix(firstSecond+5, 0).Format(time.RFC3339)))
	p.is("COUNT REACHABLE BY mail", "0")
	optIn(9)
	p.is("COUNT REACHABLE BY mail", "1")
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
	p.must("shop", "ALTER EVENT purchase WITH (role = bought)")
	p.must("shop", "TRACK purchase FOR 'u2' AT now() - 1h (total = 500, test = TRUE)")
	has("REPORT CAMPAIGN c", ",2,2,1,0,1,1,40")
	p.must("shop", "TRACK purchase FOR 'u1' AT now() - 1h (amount = 5)")
	has("REPORT CAMPAIGN c", ",2,2,1,0,1,1,45")
	p.must("shop", "ALTER EVENT purchase WITH (role = none)")
	has("REPORT CAMPAIGN c", ",2,2,1,0,1,1,30")
	p.must("shop", "ALTER EVENT purchase WITH (role_by = channel, role = 'bought: web', amount_by = total)")
	has("SHOW EVENT ROLES", "charge,,false")
}

func TestLoadedEventsOfAProvidersType(t *testing.T) {
	p := withProviders(t)
	for statement := range strings.SplitSeq(mailChannel+`; CREATE CHANNEL news ADDRESS email CONSENT (TRUE);
		CREATE CHANNEL sms ADDRESS phone CONSENT (TRUE); CREATE EVENT bye WITH (role = unsubscribed);
		CREATE CAMPAIGN txt FOR TRUE WITH (channel = sms); CREATE CAMPAIGN letter FOR TRUE WITH (channel = mail)`, ";") {
		p.must("shop", statement)
	}
	for _, source := range []string{
		"grid WEBHOOK INTO mail WITH (preset = sendgrid)", "mark WEBHOOK INTO marked WITH (preset = postmark)", "app TRACKING",
		"g1 WEBHOOK INTO brands WITH (preset = sendgrid, channel = mail)", "g2 WEBHOOK INTO brands WITH (preset = sendgrid, channel = news)",
		"g3 WEBHOOK INTO declared WITH (preset = sendgrid)",
	} {
		p.create(source)
	}
	p.must("shop", "ALTER EVENT declared WITH (role_by = kind, role = 'unsubscribed: unsubscribed, optout')")
	const leaves, returns = "kind = 'unsubscribed'", ";kind = 'resubscribed'"
	const reach = "SELECT REACHABLE BY mail, REACHABLE BY news, REACHABLE BY sms FROM contacts WHERE id = '%v'"
	for i, c := range []struct{ event, history, reachable string }{
		{"mail", leaves + returns, "true,true,true"},
		{"mail", leaves + ", topic = '1'" + returns + ", topic = '1'", "true,true,true"},
		{"mail", leaves + ", topic = '1'" + returns, "false,false,true"},
		{"mail", "kind = 'complained'" + returns, "false,false,true"},
		{"marked", leaves + returns, "false,false,true"},
		{"brands", leaves, "false,false,true"},
		{"mail", leaves + ", campaign = 'txt'", "true,true,false"},
		{"mail", leaves + ", campaign = 'letter'" + returns, "true,true,true"},
		{"declared", leaves, "false,false,false"},
		{"declared", "kind = 'optout'", "false,false,false"},
		{"declared", "kind = 'complained'", "false,false,true"},
		{"bye", "campaign = 'letter', channel = 'sms'", "false,true,false"},
		{"bye", "channel = 'sms'", "true,true,false"},
	} {
		p.must("shop", fmt.Sprintf("UPSERT CONTACT '%d' SET email = '%[1]d@x.example', phone = '+4860010%04[1]d'", i))
		for day, properties := range strings.Split(c.history, ";") {
			p.must("shop", fmt.Sprintf("TRACK %s FOR '%d' AT '2024-01-0%d' (%s)", c.event, i, day+1, properties))
		}
		p.is(fmt.Sprintf(reach, i), c.reachable)
	}
	p.must("shop", "TRACK mail FOR 'u1' AT '2024-01-01' ("+leaves+")")
	p.track(p.keys["app"], `{"type":"track","userId":"u1","event":"mail","properties":{"kind":"resubscribed"}}`)
	p.is("SELECT count(mail), REACHABLE BY mail FROM contacts WHERE id = 'u1'", "2,false")
}
