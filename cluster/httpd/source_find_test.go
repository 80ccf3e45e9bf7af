package httpd

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// withAddresses serves a base in which ann has an address of her own, and bob and ben share one.
func withAddresses(t *testing.T) *sourceFrontend {
	d, _ := openSources(t, "", "TRACKING")
	d.must("shop", "DROP SOURCE web")
	for id, address := range map[string]string{"ann": "Ann@example.com", "anon:1": "ann@example.com", "bob": "b@example.com", "ben": "b@example.com"} {
		d.must("shop", fmt.Sprintf("UPSERT CONTACT '%s' SET email = '%s', phone = '007%[1]s'", id, address))
	}
	return d
}

func TestRecordsFindTheirContactsByAnAttribute(t *testing.T) {
	d := withAddresses(t)
	d.must("shop", "CREATE EVENT mail (n INT) ID event_id")
	key := d.key("CREATE SOURCE web WEBHOOK INTO mail (*, contact BY email = to, time = now(), event_id = id) WITH (unmatched = skip)")
	records := []string{
		`{"to":" ANN@example.com","id":"1","n":1}`, `{"to":"ann@example.com","id":"2","n":"x"}`, `{"to":"b@example.com","id":"3","n":3}`,
		`{"to":"nobody@example.com","id":"4","n":4,"stray":1}`, `{"id":"5","n":5}`,
	}
	for range 2 {
		d.post("web", key, records...)
	}
	d.is("SELECT contact, n FROM mail", "ann,1")
	d.is("SELECT count(*) FROM contacts", "4")
	d.figure("unmatched", "2")
	d.wantParked("web", 3, ",ann,", ",ben,several contacts have the email", "is empty")
	if events := d.must("shop", "SHOW EVENTS"); strings.Contains(events, "stray") {
		t.Errorf("a record without a contact has added a name:\n%s", events)
	}

	// The index follows the base, and an erasure reaches what was parked by address.
	d.must("shop", "UPSERT CONTACT 'bob' SET email = 'bob@example.com'")
	d.must("shop", "RESEND PARKED OF SOURCE web")
	d.is("SELECT contact, n FROM mail ORDER BY n", "ann,1\nben,3")
	d.must("shop", "DELETE CONTACT 'anon:1'")
	d.must("shop", "DELETE CONTACT 'ann' NOW")
	d.post("web", key, records...)
	d.wantParked("web", 1, "is empty")
	d.is("SELECT count(*) FROM contacts", "2")

	if r := d.ask("shop", "DROP ATTRIBUTE email", "csv"); !strings.Contains(r.body, "finds contacts by email") {
		t.Errorf("DROP ATTRIBUTE: %s", r.body)
	}
}

func TestUnmatchedRecordsCanWaitForTheirContacts(t *testing.T) {
	d := withAddresses(t)
	key := d.key("CREATE SOURCE web WEBHOOK INTO contacts (id BY email = email, tier = tier) WITH (unmatched = park)")
	d.must("shop", "DELETE CONTACT 'ben' NOW SUPPRESS (email)")
	d.must("shop", "UPSERT CONTACT 'bob' SET email = NULL")
	d.post("web", key, `{"email":"ann@example.com","tier":"gold"}`, `{"email":"cy@example.com","tier":"blue"}`, `{"email":"B@example.com","tier":"red"}`)
	d.wantParked("web", 1, "no contact has the email")
	d.figure("suppressed", "1")
	d.must("shop", "UPSERT CONTACT 'cy' SET email = 'cy@example.com'")
	d.must("shop", "RESEND PARKED OF SOURCE web")
	d.is("SELECT id, tier FROM contacts WHERE tier IS NOT NULL ORDER BY id", "ann,gold\ncy,blue")
	d.wantParked("web", 0)
}

func TestUnmatchedRecordsCanMakeTheirContacts(t *testing.T) {
	d := withAddresses(t)
	d.must("shop", "CREATE EVENT signup (n INT) ID event_id")
	key := d.key("CREATE SOURCE web WEBHOOK INTO signup (contact BY email = to, time = at, event_id = to, n = n) WITH (unmatched = create)")
	record := func(to, n string) string { return `{"at":"2026-01-02T10:00:00Z","to":"` + to + `","n":` + n + `}` }
	records := []string{record("ann@example.com", "1"), record("cy@example.com", "2"), record("CY@example.com", "3"), record("n/a", "4"), record("di@example.com", `"x"`)}
	d.post("web", key, records...)
	d.is("SELECT email, sum(signup.n) FROM contacts WHERE DID signup ORDER BY 2", "Ann@example.com,1\ncy@example.com,5")
	d.wantParked("web", 2, "none can be made of it")

	// What was parked goes with its new contact, and a repetition brings nobody back.
	d.must("shop", "DELETE FROM contacts WHERE email IN ('cy@example.com', 'di@example.com')")
	d.post("web", key, records...)
	d.is("SELECT count(*) FROM contacts", "4")
	d.wantParked("web", 1)
}

func TestOtherAttributesFindContacts(t *testing.T) {
	d := withAddresses(t)
	d.must("shop", "UPSERT CONTACT 'bob' SET number = 17, phone = '0.50'")
	for i, c := range []struct{ by, value string }{{"id", `"bob"`}, {"number", "17"}, {"phone", `"0.50"`}} {
		name := fmt.Sprint("s", i)
		key := d.key(fmt.Sprintf("CREATE SOURCE %s WEBHOOK INTO %[1]s (contact BY %s = who, time = now(), event_id = n)", name, c.by))
		d.post(name, key, `{"n":1,"who":`+c.value+`}`, `{"n":2,"who":"4711"}`)
		d.is("SELECT contact FROM "+name, "bob")
		d.wantParked(name, 1, "4711")
	}
	for statement, want := range map[string]string{
		"WEBHOOK INTO mail (contact BY mial = to, time = now())":                 "no attribute",
		"WEBHOOK INTO mail (contact = to, time = now()) WITH (unmatched = park)": "unmatched is for a list that finds contacts BY",
		"WEBHOOK INTO mail (n BY email = to)":                                    "BY finds the contact",
	} {
		if r := d.ask("shop", "CREATE SOURCE wrong "+statement, "csv"); !strings.Contains(r.body, want) {
			t.Errorf("%s: %s", statement, r.body)
		}
	}
}

func TestMailPresetFallsBackOnTheAddress(t *testing.T) {
	d := withAddresses(t)
	key := d.key("CREATE SOURCE web WEBHOOK INTO mail (contact BY email = email) WITH (preset = sendgrid)")
	for range 2 {
		d.post("web", key,
			`{"event":"delivered","timestamp":1767258000,"sg_event_id":"1","email":"b@example.com","contact_id":"bob"}`,
			`{"event":"bounce","timestamp":1767258001,"sg_event_id":"2","email":"ann@example.com"}`,
			`{"event":"bounce","timestamp":1767258002,"sg_event_id":"3","email":"gone@example.com"}`)
	}
	d.is("SELECT contact, kind FROM mail ORDER BY time", "bob,delivered\nann,bounced")
	d.wantParked("web", 1, "gone@example.com")
	d.must("shop", "UPSERT CONTACT 'cy' SET email = 'gone@example.com'")
	d.tend(0)
	d.is("SELECT kind FROM mail WHERE contact = 'cy'", "bounced")
	d.wantParked("web", 0)
}

func TestResentRecordsKeepTheirTimes(t *testing.T) {
	d, key := openSources(t, "", "WEBHOOK INTO contacts")
	d.must("shop", "CREATE ATTRIBUTE size INT")
	d.must("shop", "CREATE EVENT line (size INT)")
	lines := d.key("CREATE SOURCE lines WEBHOOK INTO line (contact = contact, time = now(), size = items.size) WITH (each = 'items')")
	d.post("web", key, `{"id":"ann","opt_in":true,"size":"L"}`)
	d.post("lines", lines, `{"contact":"ann","items":[{"size":1},{"size":"L"}]}`)
	d.tend(time.Hour)
	d.post("web", key, `{"id":"ann","opt_in":false}`)

	d.must("shop", "ALTER ATTRIBUTE size TYPE TEXT")
	d.must("shop", "ALTER EVENT line size TYPE TEXT")
	d.must("shop", "RESEND PARKED OF SOURCE web")
	d.must("shop", "RESEND PARKED OF SOURCE lines")
	d.is("SELECT opt_in, size, count(line), count(line WITHIN 30m) FROM contacts", "false,L,2,0")
	d.wantParked("lines", 0)
}

func TestAWaitingRecordExpiresAndIsCounted(t *testing.T) {
	d := withAddresses(t)
	key := d.key("CREATE SOURCE web WEBHOOK INTO contacts (id BY email = email, tier = tier)")
	d.post("web", key, `{"email":"cy@example.com","tier":"blue"}`)
	d.tend(6 * 24 * time.Hour)
	d.figure("waiting", "1")
	d.tend(24*time.Hour - time.Minute)
	d.figure("waiting", "0")
	d.figure("expired", "1")
}
