package httpd

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/storage/testseed"
)

// proposed runs a statement, and returns those that its warnings propose.
func (p *providers) proposed(statement string) (statements []string) {
	p.t.Helper()
	r := p.ask("shop", statement, "json")
	if r.status != 200 {
		p.t.Fatalf("%s: %s", statement, r.body)
	}
	for _, warning := range r.head.Values("Muster-Warning") {
		statements = append(statements, warning[strings.LastIndex(warning, "; ")+2:])
	}
	return statements
}

func (p *providers) chooses(second, id int, address, state string, chosenAt int) {
	p.t.Helper()
	const customer = `"id":%d,"email":%q,"email_marketing_consent":{"state":%q,"consent_updated_at":%d}`
	p.shopify(second, "customers/update", fmt.Sprintf(customer, id, address, state, firstSecond+chosenAt))
}

func TestShopFollowsItsExport(t *testing.T) {
	const day = 24 * 60 * 60
	p := withProviders(t)
	p.must("shop", "DELETE CONTACT 'u1'")
	p.must("shop", "DROP ATTRIBUTE email")
	p.must("shop", `CREATE ATTRIBUTE "Email" TEXT`)
	p.must("shop", `CREATE ATTRIBUTE "Accepts Mail" BOOL`)
	p.must("shop", `INSERT INTO contacts (id, "Email", "Accepts Mail", created_at) VALUES
		('1', 'a@x.example', TRUE, '2020-01-01'), ('2', 'b@x.example', FALSE, '2020-01-01'),
		('4', 'd@x.example', TRUE, '2020-01-01'), ('5', 'e@x.example', FALSE, '2020-01-01')`)
	p.create(`shop WEBHOOK INTO purchase (contact BY "Email" = email) WITH (preset = shopify, unmatched = create)`)
	p.create(`pay WEBHOOK INTO payment (contact BY "Email" = email, name = NULL) WITH (preset = stripe)`)
	p.chooses(1, 6, "early@x.example", "subscribed", 1)
	for _, statement := range p.proposed(`CREATE CHANNEL mail ADDRESS "Email" CONSENT ("Accepts Mail")`) {
		if again := p.proposed(statement); again != nil {
			t.Errorf("%s is followed by %q", statement, again)
		}
	}
	p.chooses(2, 1, "new@x.example", "unsubscribed", 2)
	// Only an opt-in since the source's creation is known to be later than the export's opt-outs.
	later := int(time.Now().Unix()) - firstSecond + 1
	p.ahead.Store(2000)
	p.chooses(later, 2, "b@x.example", "subscribed", later)
	p.chooses(2, 3, "c@x.example", "subscribed", 2)
	p.chooses(2, 4, "d@x.example", "not_subscribed", 2)
	p.chooses(2, 5, "e@x.example", "subscribed", -2*day)
	p.shopify(3, "customers/update", `"id":3,"email":"moved@x.example"`)
	p.stripe(4, "customer.created", `"id":"cus_1","email":"b@x.example","name":"Bo"`)
	p.chooses(later+1, 2, "b2@x.example", "subscribed", later)
	p.stripeUpdate(6, `"email":"bills@x.example"`, `"email":"b@x.example"`)
	p.is(`SELECT id, "Email", "Accepts Mail", REACHABLE BY mail FROM contacts ORDER BY id`, `1,new@x.example,false,false
2,b2@x.example,true,true
3,moved@x.example,true,true
4,d@x.example,true,true
5,e@x.example,false,false
6,early@x.example,true,true`)
	p.wantParked("shop", 0)
	p.must("shop", "DROP CHANNEL mail")
	for _, refused := range []string{
		"SELECT email FROM contacts", "SELECT name FROM contacts", `DROP ATTRIBUTE "Accepts Mail"`,
		"CREATE SOURCE s WEBHOOK INTO purchase (x = concat(first_name, last_name)) WITH (preset = shopify)",
		"CREATE SOURCE s WEBHOOK INTO purchase (id = email) WITH (preset = shopify)",
		"CREATE SOURCE s WEBHOOK INTO purchase (contact BY emial = email) WITH (preset = shopify)",
	} {
		if r := p.ask("shop", refused, "csv"); r.status/100 != 4 {
			t.Errorf("%s: %d %s", refused, r.status, r.body)
		}
	}
	p.must("shop", "CREATE SOURCE first WEBHOOK INTO purchase (contact BY email = email) WITH (preset = shopify, unmatched = create)")
}

func TestJoiningStatements(t *testing.T) {
	const source = "CREATE OR REPLACE SOURCE shop WEBHOOK INTO purchase WITH (preset = shopify, secret = 'hidden')"
	p := withProviders(t)
	p.must("shop", `UPSERT CONTACT 'u1' SET ok = TRUE, banned = FALSE, state = 'in', flag = 1, token = 't', "E-Mail" = 'a'`)
	p.must("shop", source)
	p.must("shop", "CREATE SEGMENT agreed AS email_consent = 'subscribed'")
	entry := func(attribute, field, yes, no string) string {
		return fmt.Sprintf("%s = CASE WHEN %[2]s = 'subscribed' THEN %[3]s WHEN %[2]s = 'unsubscribed' THEN %[4]s END", attribute, field, yes, no)
	}
	for channel, list := range map[string]string{
		"email CONSENT (TRUE)":                         "",
		"email CONSENT (IN SEGMENT agreed AND ok)":     "",
		"token CONSENT (ok)":                           "",
		"email CONSENT (country = 'DE' AND ok)":        entry("ok", "email_consent", "TRUE", "FALSE"),
		"email CONSENT (banned IS NULL OR NOT banned)": entry("banned", "email_consent", "FALSE", "TRUE"),
		"email CONSENT (state IN ('in', 'yes'))":       entry("state", "email_consent", "'in'", "'unsubscribed'"),
		"email CONSENT (ok AND flag = 1)":              entry("the_consent", "email_consent", "TRUE", "FALSE"),
		"phone CONSENT (flag = 1)":                     entry("flag", "sms_consent", "1", "0"),
		`"E-Mail" CONSENT (IN SEGMENT agreed)`:         `"E-Mail" = email`,
	} {
		p.must("shop", "CREATE OR REPLACE CHANNEL c ADDRESS "+channel)
		got := slices.DeleteFunc(p.proposed(source), func(proposal string) bool { return strings.Contains(proposal, "ALTER CHANNEL") })
		want := "CREATE OR REPLACE SOURCE shop WEBHOOK INTO purchase (" + list + ") WITH (preset = 'shopify', signature = 'shopify')"
		switch {
		case list == "" && len(got) == 0:
		case !slices.Contains(got, want):
			t.Errorf("%s proposes %q; want the list %q", channel, got, list)
		case !strings.HasPrefix(list, "the_consent") && p.proposed(want) != nil:
			t.Errorf("%s is still apart", channel)
		}
	}
}

func TestShopsConsentToTextMessages(t *testing.T) {
	p := withProviders(t, "shop WEBHOOK INTO purchase (contact BY email = email, texts = sms_consent) WITH (preset = shopify)")
	p.must("shop", mailChannel)
	p.must("shop", "CREATE CHANNEL sms ADDRESS phone CONSENT (TRUE)")
	p.chooses(1, 7, "a@example.com", "subscribed", 1)
	p.shopify(2, "customers_marketing_consent/update", fmt.Sprintf(`"id":7,"phone":"+4712345678","sms_marketing_consent":{"state":"unsubscribed","consent_updated_at":%d}`, firstSecond+2))
	p.is("SELECT texts, email_consent, REACHABLE BY mail, REACHABLE BY sms FROM contacts", "unsubscribed,subscribed,true,false")
}

func TestMailchimpsNewAddressSpeaksForTheOld(t *testing.T) {
	p := withProviders(t, "chimp WEBHOOK INTO mail (contact BY email = email) WITH (preset = mailchimp)")
	p.must("shop", mailChannel)
	for second, step := range []struct{ form, reachable string }{
		{"upemail&data[old_email]=A@example.com&data[new_email]=b@example.com", "true"},
		{"upemail&data[old_email]=b@example.com&data[new_email]=c@example.com", "true"},
		{"cleaned&data[email]=b@example.com", "true"},
		{"unsubscribe&data[email]=c@example.com", "false"},
		{"subscribe&data[email]=c@example.com", "true"},
	} {
		p.deliver("chimp", fmt.Sprintf("type=%s&data[list_id]=l&fired_at=2024-03-26+21:40:0%d", step.form, second))
		p.is("SELECT REACHABLE BY mail FROM contacts", step.reachable)
	}
}

// arrivalOrders returns all permutations of the numbers below n.
func arrivalOrders(n int) (all [][]int) {
	if n == 0 {
		return [][]int{nil}
	}
	for _, shorter := range arrivalOrders(n - 1) {
		for i := range n {
			all = append(all, slices.Insert(slices.Clone(shorter), i, n-1))
		}
	}
	return all
}

// mailchimp delivers a step such as "subscribe a" or "move a b", which may end with " in AUDIENCE".
func (p *providers) mailchimp(second int, domain, step string) {
	p.t.Helper()
	step, audience, _ := strings.Cut(step, " in ")
	words := strings.Fields(step)
	form := fmt.Sprintf("%s&data[email]=%s@%s", words[0], words[1], domain)
	switch words[0] {
	case "imported":
		p.must("shop", fmt.Sprintf("UNSUBSCRIBE ADDRESS 'a@%s' FROM mail AT '2024-01-01' REASON '%s'", domain, words[1]))
		return
	case "move":
		form = fmt.Sprintf("upemail&data[old_email]=%s@%s&data[new_email]=%s@%[2]s", words[1], domain, words[2])
	}
	p.deliver("chimp", fmt.Sprintf("type=%s&data[list_id]=l%s&fired_at=2024-03-26+21:40:0%d", form, audience, second))
}

func TestMailchimpsChoicesCountInAnyOrder(t *testing.T) {
	testseed.SkipIfQuick(t)
	p := withProviders(t, "chimp WEBHOOK INTO mail (contact BY email = email) WITH (preset = mailchimp)")
	p.must("shop", mailChannel)
	// Contacts have the addresses a and b. No step overtakes a semicolon.
	for i, c := range []struct{ history, reachable string }{
		{"imported unsubscribed, subscribe a", "b"},
		{"imported complained, subscribe a", "b"},
		{"cleaned a, subscribe a", "ab"},
		{"subscribe a, cleaned a", "b"},
		{"unsubscribe a in 2, subscribe a", "b"},
		{"move a x, unsubscribe x", "b"},
		{"unsubscribe x in 2, move a x", "b"},
		{"move a x, cleaned x", "ab"},
		{"move a x, unsubscribe x, subscribe x", "ab"},
		{"unsubscribe a, move a x, subscribe x", "ab"},
		{"unsubscribe a, subscribe x, move a x", "b"},
		{"cleaned a, move a x, subscribe x", "b"},
		{"cleaned a; move a x, unsubscribe x, subscribe x", "b"},
		{"move a x, move x X, unsubscribe x", "b"},
		{"move a x, unsubscribe x, move x y", "b"},
		{"move a x, move x y, move y z, unsubscribe z", "b"},
		{"unsubscribe a, move a x, move x y, subscribe y", "ab"},
		{"move x y, move a x, unsubscribe y", "ab"},
		{"move a x, move x a, move a x; unsubscribe x", "b"},
		{"move a x, move x y in 2, unsubscribe x", "b"},
		{"move a x, move x y, move b x; unsubscribe x", "a"},
		{"move a b, move b a; unsubscribe a, subscribe b", "b"},
		{"move a b, move b a; unsubscribe b, subscribe a", "a"},
		{"move a b, unsubscribe b, subscribe b", "ab"},
		{"move a b, move b x, unsubscribe x", ""},
	} {
		steps := strings.Split(strings.ReplaceAll(c.history, ";", ","), ", ")
		firstPart, _, _ := strings.Cut(c.history, ";")
		early := strings.Count(firstPart, ",") + 1
		for k, order := range arrivalOrders(len(steps)) {
			if slices.Max(order[:early]) >= early {
				continue
			}
			domain := fmt.Sprintf("case%dorder%d.example", i, k)
			p.must("shop", fmt.Sprintf("INSERT INTO contacts (id, email) VALUES ('a@%s', 'a@%[1]s'), ('b@%[1]s', 'b@%[1]s')", domain))
			for _, second := range append(order, order[0]) { // one comes twice
				p.mailchimp(second, domain, steps[second])
			}
			want := fmt.Sprintf("%t\n%t", strings.Contains(c.reachable, "a"), strings.Contains(c.reachable, "b"))
			p.is(fmt.Sprintf("SELECT REACHABLE BY mail FROM contacts WHERE id IN ('a@%s', 'b@%[1]s') ORDER BY id", domain), want)
		}
	}
}

func TestMailchimpsMovesCountForALaterChannel(t *testing.T) {
	p := withProviders(t, "chimp WEBHOOK INTO mail (contact BY email = email) WITH (preset = mailchimp)")
	p.must("shop", "UPSERT CONTACT 'u2' SET email = 'b@example.com'")
	for second, step := range []string{"unsubscribe a", "move a x", "subscribe x", "move b y", "unsubscribe y"} {
		p.mailchimp(second, "example.com", step)
	}
	p.must("shop", mailChannel)
	p.is("SELECT count(mail), REACHABLE BY mail FROM contacts ORDER BY id", "2,true\n1,false")
}

// consentStep delivers a step such as "old subscribed". The address is also the contact's id.
func (p *providers) consentStep(second, id int, address, step string) {
	p.t.Helper()
	at := time.Unix(int64(firstSecond+second), 0).Format(time.RFC3339)
	switch way, state, _ := strings.Cut(step, " "); way {
	case "own":
		p.deliver("own", fmt.Sprintf(`{"id":%q,"email":%[1]q,"consent":%q,"at":%d}`, address, state, firstSecond+second))
	case "old":
		p.chooses(second, id, address, state, -30*24*60*60)
	case "new":
		p.chooses(second, id, address, state, second)
	case "undated":
		p.shopify(second, "customers/update", consentOf(id, address, state))
	case "topic":
		const form = `{"customer_id":%d,"email_address":%q,"email_marketing_consent":{"state":%q}}`
		p.deliver("shop", fmt.Sprintf(form, id, address, state), "X-Shopify-Topic", "customers_email_marketing_consent/update", "X-Shopify-Triggered-At", at)
	default:
		p.must("shop", fmt.Sprintf("%s '%s' TO mail AT '%s'", step, address, at))
	}
}

func TestShopsConsentCountsInAnyOrder(t *testing.T) {
	p := withProviders(t, ownSystem, "shop WEBHOOK INTO purchase (contact BY email = email, ok = email_consent = 'subscribed') WITH (preset = shopify)")
	p.must("shop", "CREATE ATTRIBUTE IF NOT EXISTS ok BOOL")
	p.must("shop", "CREATE CHANNEL mail ADDRESS email CONSENT (email_consent = 'subscribed')")
	p.must("shop", "CREATE CHANNEL mapped ADDRESS email CONSENT (ok)")
	p.must("shop", "CREATE CHANNEL anybody ADDRESS email CONSENT (TRUE)")
	id := 0
	for _, c := range []struct{ stored, history, reachable string }{
		{"subscribed", "undated not_subscribed, topic not_subscribed, new pending", "true,false,true"},
		{"subscribed", "new not_subscribed, new pending, new subscribed", "true,true,true"},
		{"unsubscribed", "undated subscribed, topic subscribed, undated subscribed", "true,true,true"},
		{"unsubscribed", "new subscribed, new not_subscribed", "false,false,true"},
		{"", "new subscribed, new not_subscribed, new pending", "false,false,true"},
		{"", "undated unsubscribed, new subscribed, undated unsubscribed", "false,false,false"},
		{"", "undated unsubscribed, undated unsubscribed, new subscribed", "true,true,true"},
	} {
		steps := strings.Split(c.history, ", ")
		for _, order := range arrivalOrders(len(steps)) {
			id++
			address := fmt.Sprintf("%d@x.example", id)
			p.consentStep(-1, id, address, "own "+c.stored)
			for _, second := range append(order, order[0]) { // one comes twice
				p.consentStep(second, id, address, steps[second])
			}
			p.is("SELECT REACHABLE BY mail, REACHABLE BY mapped, REACHABLE BY anybody FROM contacts WHERE id = '"+address+"'", c.reachable)
		}
	}
}

func TestShopsOldConsentUndoesNoLaterAnswer(t *testing.T) {
	p := withProviders(t, shopByAddress, ownSystem)
	p.must("shop", "CREATE CHANNEL mail ADDRESS email CONSENT (email_consent = 'subscribed')")
	for id, c := range []struct{ history, want string }{
		{"own unsubscribed, old subscribed", "unsubscribed,false"},
		{"own unsubscribed, undated subscribed", "unsubscribed,false"},
		{"own unsubscribed, old subscribed, new subscribed", "subscribed,true"},
		{"own not_subscribed, old subscribed", "subscribed,true"},
		{"own subscribed, undated not_subscribed", "subscribed,true"},
		{"own subscribed, new not_subscribed", "subscribed,true"},
		{"new not_subscribed, new pending", "pending,false"},
		{"new subscribed, new not_subscribed, own subscribed, SUBSCRIBE CONTACT, new pending", "subscribed,true"},
		{"old unsubscribed, own subscribed, SUBSCRIBE CONTACT, new pending", "subscribed,true"},
		{"undated subscribed, topic subscribed, own unsubscribed, topic subscribed", "unsubscribed,false"},
		{"undated unsubscribed, own subscribed, SUBSCRIBE CONTACT, undated unsubscribed", "subscribed,true"},
		{"undated unsubscribed, own subscribed, SUBSCRIBE CONTACT, topic unsubscribed", "unsubscribed,false"},
		{"undated unsubscribed, SUBSCRIBE CONTACT, undated subscribed, undated unsubscribed", "unsubscribed,false"},
		{"old subscribed, undated not_subscribed", "not_subscribed,false"},
		{"old unsubscribed, own subscribed, old unsubscribed", "unsubscribed,false"},
		{"old unsubscribed, own subscribed, SUBSCRIBE ADDRESS, old unsubscribed", "subscribed,true"},
		{"old unsubscribed, own subscribed, SUBSCRIBE CONTACT, new unsubscribed", "unsubscribed,false"},
		{"own subscribed, SUBSCRIBE CONTACT, old unsubscribed", "subscribed,true"},
		{"own subscribed, SUBSCRIBE ADDRESS, old unsubscribed", "unsubscribed,false"},
	} {
		address := fmt.Sprintf("%d@x.example", id) // also the contact's id
		p.deliver("own", fmt.Sprintf(`{"id":%q,"email":%[1]q,"at":%d}`, address, firstSecond-1))
		for second, step := range strings.Split(c.history, ", ") {
			p.consentStep(second, id, address, step)
		}
		p.is("SELECT email_consent, REACHABLE BY mail FROM contacts WHERE id = '"+address+"'", c.want)
	}
}

func TestLaterOptInAtASharedAddressDoesNotFreeWhoHasOptedOut(t *testing.T) {
	p := withProviders(t, "shop WEBHOOK INTO purchase WITH (preset = shopify)")
	p.must("shop", mailChannel)
	for i, statement := range []string{"SHOW CONTACT '%d'", "DELETE CONTACT '%d'", "DELETE CONTACT '%d' NOW"} {
		author, housemate, newcomer := 10+i, 20+i, 30+i
		address := fmt.Sprintf("home%d@x.example", i)
		for _, id := range []int{author, housemate, newcomer} {
			p.must("shop", fmt.Sprintf("UPSERT CONTACT '%d'", id))
			p.chooses(1, id, fmt.Sprint(id, address), "subscribed", 1)
		}
		p.chooses(2, housemate, address, "subscribed", 1)
		p.chooses(3, author, address, "unsubscribed", 3)
		if i == 0 {
			p.chooses(4, housemate, address, "subscribed", 4)
		}
		p.must("shop", fmt.Sprintf(statement, housemate))
		p.chooses(5, newcomer, address, "subscribed", 5)
		const isReached = "SELECT REACHABLE BY mail FROM contacts WHERE id = '%d'"
		p.is(fmt.Sprintf(isReached, newcomer), "true")
		p.must("shop", fmt.Sprintf("UPSERT CONTACT '%d' SET email_consent = 'subscribed'", author))
		p.is(fmt.Sprintf(isReached, author), "false")
		p.chooses(6, author, address, "subscribed", 6)
		p.is(fmt.Sprintf(isReached, author), "true")
	}
}
