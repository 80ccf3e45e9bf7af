package scenario_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"

	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/storage/testseed"
)

func TestANoHolds(t *testing.T) {
	f := newMailing(t)
	const (
		channel     = "CREATE CHANNEL mail ADDRESS email CONSENT (ok);"
		moves       = "UPSERT CONTACT 'a' SET email = 'new@x';"
		refuses     = "UNSUBSCRIBE CONTACT 'a' FROM mail;"
		saysNo      = "UPSERT CONTACT 'a' SET ok = FALSE;"
		saysYes     = "UPSERT CONTACT 'a' SET ok = TRUE;"
		bye         = "CREATE EVENT bye (campaign TEXT) WITH (role = unsubscribed);"
		doubleOptIn = "UPDATE contacts SET known = email WHERE TRUE; CREATE CHANNEL mail ADDRESS email CONSENT (known = email);"
		listed      = "UNSUBSCRIBE ADDRESS 'a@x' FROM mail AT '2020-01-01';"
		strays      = "UPSERT CONTACT 'a' SET email = 'b@x';"
		arrives     = "UPSERT CONTACT 'c' SET email = 'c@x', ok = TRUE;"
	)
	// At first a, twin and b consent, and the first two share an address.
	for name, c := range map[string]struct{ history, reachable string }{
		"a new address":              {channel + refuses + moves, "b"},
		"the housemate moves out":    {channel + refuses + "UPSERT CONTACT 'twin' SET email = 'new@x'", "b twin"},
		"refused by the address":     {channel + "UNSUBSCRIBE ADDRESS 'a@x' FROM mail;" + moves, "b"},
		"a corrected bounce":         {channel + "UNSUBSCRIBE CONTACT 'a' FROM mail REASON 'bounced';" + moves, "a b"},
		"a bounce after a no":        {channel + refuses + "UNSUBSCRIBE CONTACT 'a' FROM mail REASON 'bounced'; MERGE CONTACT 'a' INTO 'b'", ""},
		"back at the new address":    {channel + refuses + moves + "SUBSCRIBE ADDRESS 'new@x' TO mail", "a b"},
		"back by name":               {channel + refuses + moves + "SUBSCRIBE CONTACT 'a' TO mail", "a b twin"},
		"before the contact":         {channel + "UNSUBSCRIBE ADDRESS 'c@x' FROM mail;" + arrives + "UPSERT CONTACT 'c' SET email = 'd@x'", "a b c twin"},
		"another definition":         {channel + refuses + "CREATE ATTRIBUTE long AS concat(email, '.example'); ALTER CHANNEL mail ADDRESS long", "b"},
		"a consent lifts no refusal": {channel + refuses + saysNo + saysYes, "b"},
		"older than a subscription":  {channel + "SUBSCRIBE ADDRESS 'c@x' TO mail;" + arrives + "UNSUBSCRIBE CONTACT 'c' FROM mail AT now() - 1d", "a b c twin"},
		"a duplicate at the new one": {channel + refuses + "UPSERT CONTACT 'a' SET email = 'b@x'", ""},
		"a subscriber is merged in":  {channel + "UNSUBSCRIBE CONTACT 'a' FROM mail AT now() - 1h; SUBSCRIBE CONTACT 'b' TO mail; MERGE CONTACT 'b' INTO 'a'", ""},
		"merged into a subscriber":   {channel + "UNSUBSCRIBE CONTACT 'a' FROM mail AT now() - 1h; SUBSCRIBE CONTACT 'b' TO mail; MERGE CONTACT 'a' INTO 'b'", "b"},
		"a bounce is respelled":      {channel + "UNSUBSCRIBE ADDRESS 'b@x' FROM mail REASON 'bounced'; CREATE ATTRIBUTE long AS concat(email, '.example'); ALTER CHANNEL mail ADDRESS long", "a twin"},
		"an erasure":                 {channel + refuses + "DELETE CONTACT 'a' NOW;" + moves + saysYes, "a b"},

		"a stranger has subscribed":    {channel + "UNSUBSCRIBE CONTACT 'a' FROM mail AT now() - 1h; SUBSCRIBE ADDRESS 'c@x' TO mail; UPSERT CONTACT 'a' SET email = NULL; UPSERT CONTACT 'a' SET email = 'c@x'", "b"},
		"a wrong address is corrected": {channel + refuses + strays + moves, "b"},
		"it is cleared first":          {channel + refuses + strays + "UPSERT CONTACT 'a' SET email = NULL;" + moves, "b"},
		"it is only cleared":           {channel + refuses + strays + "UPSERT CONTACT 'a' SET email = NULL", "b"},
		"a list is repeated meanwhile": {channel + listed + "UPSERT CONTACT 'b' SET email = 'a@x';" + listed + "UPSERT CONTACT 'b' SET email = 'b@x'", "b"},
		"it was right after all":       {channel + refuses + strays + moves + strays, ""},
		"refused there too":            {channel + refuses + strays + refuses + moves, ""},
		"erased there":                 {channel + refuses + strays + "DELETE CONTACT 'a' NOW", ""},
		"erased after the correction":  {channel + refuses + strays + moves + "DELETE CONTACT 'a' NOW", "b"},

		"never confirmed":               {doubleOptIn + strays + moves, "b twin"},
		"not yet confirmed":             {doubleOptIn + strays, "b twin"},
		"the same in a file's row":      {doubleOptIn + "UPSERT CONTACT 'a' SET email = 'b@x', known = 'a@x'; DELETE CONTACT 'a'", "b twin"},
		"merged into who has confirmed": {doubleOptIn + strays + "MERGE CONTACT 'a' INTO 'b'", "b twin"},
		"confirmed again":               {doubleOptIn + strays + "UPSERT CONTACT 'a' SET known = 'b@x'", "a b twin"},
		"a confirmation is revoked":     {doubleOptIn + "UPSERT CONTACT 'a' SET known = 'revoked'", "b"},

		"a withdrawal":                     {channel + saysNo, "b"},
		"by an UPDATE":                     {channel + "UPDATE contacts SET ok = NOT ok WHERE id = 'a'", "b"},
		"before the channel":               {saysNo + channel, "b"},
		"before the housemate":             {channel + "UPSERT CONTACT 'd' SET email = 'c@x', ok = FALSE;" + arrives, "a b twin"},
		"taken back":                       {channel + saysNo + saysYes, "a b twin"},
		"withdrawn, then null":             {channel + saysNo + "UPSERT CONTACT 'a' SET ok = NULL", "b"},
		"withdrawn, then deleted":          {channel + saysNo + "DELETE CONTACT 'a'", "b"},
		"signed up again":                  {channel + saysNo + "DELETE CONTACT 'a' NOW; UPSERT CONTACT 'c' SET email = 'a@x', ok = TRUE", "b c twin"},
		"declined, then null":              {saysNo + channel + "UPSERT CONTACT 'a' SET ok = NULL", "b twin"},
		"declined, then deleted":           {saysNo + channel + "DELETE CONTACT 'a'", "b twin"},
		"declined, then moved":             {saysNo + channel + "UPSERT CONTACT 'a' SET email = 'b@x'", "twin"},
		"not confirmed yet":                {"UPDATE contacts SET confirmed = id <> 'a' WHERE TRUE; CREATE CHANNEL mail ADDRESS email CONSENT (ok AND confirmed)", "b twin"},
		"a wider segment":                  {"CREATE SEGMENT may AS ok; CREATE CHANNEL mail ADDRESS email CONSENT (IN SEGMENT may);" + saysNo + "CREATE OR REPLACE SEGMENT may AS TRUE", "a b twin"},
		"never asked":                      {channel + "UPSERT CONTACT 'a' SET ok = NULL", "b twin"},
		"repeated after support":           {channel + saysNo + "SUBSCRIBE CONTACT 'twin' TO mail;" + saysNo, "b twin"},
		"of another consent":               {channel + saysNo + "ALTER CHANNEL mail CONSENT (TRUE)", "a b twin"},
		"an expiry":                        {"UPDATE contacts SET since = now() WHERE TRUE; CREATE CHANNEL mail ADDRESS email CONSENT (since > now() - 9d); UPSERT CONTACT 'a' SET since = now() - 10d", "b twin"},
		"a merged no outlasts a stale yes": {channel + saysNo + "MERGE CONTACT 'a' INTO 'b'; UPSERT CONTACT 'b' SET ok = NULL; UPSERT CONTACT 'b' SET ok = TRUE", ""},
		"lifted before the merge":          {channel + saysNo + "SUBSCRIBE CONTACT 'twin' TO mail; MERGE CONTACT 'a' INTO 'twin'", "b twin"},
		"lifted for another address":       {channel + saysNo + "SUBSCRIBE CONTACT 'twin' TO mail; MERGE CONTACT 'a' INTO 'b'", ""},
		"taken back after merges":          {channel + saysNo + "MERGE CONTACT 'a' INTO 'c'; UPSERT CONTACT 'c' SET ok = TRUE", "b c twin"},

		"an event":             {channel + bye + "TRACK bye FOR 'a';" + moves, "b"},
		"an early event":       {bye + "TRACK bye FOR 'a'; TRACK bye FOR 'c';" + channel + arrives, "b"},
		"a role that is later": {channel + "CREATE EVENT e (k TEXT); TRACK e FOR 'a' (k = 'in'); TRACK e FOR 'b' (k = 'out'); ALTER EVENT e WITH (role_by = k, role = 'unsubscribed: out')", "a b twin"},
		"back after an event":  {channel + bye + "TRACK bye FOR 'a'; SUBSCRIBE CONTACT 'a' TO mail; MERGE CONTACT 'a' INTO 'b'", "b twin"},
		"of another channel": {channel + bye + "CREATE CHANNEL push ADDRESS id CONSENT (TRUE)" + f.to +
			"; CREATE CAMPAIGN x FOR TRUE WITH (channel = push); TRACK bye FOR 'a' (campaign = 'x')", "a b twin"},
		"of one of a campaign's channels": {channel + bye + "CREATE CHANNEL push ADDRESS id CONSENT (TRUE);" +
			"CREATE CAMPAIGN x FOR TRUE WITH (channel = mail, fallback = push); TRACK bye FOR 'a' (campaign = 'x', channel = 'push'); TRACK bye FOR 'b' (campaign = 'x')", "a twin"},
		"of a follow-up": {channel + bye + "CREATE CHANNEL push ADDRESS id CONSENT (TRUE); CREATE CAMPAIGN x FOR TRUE WITH (channel = push);" +
			"CREATE EVENT click; CREATE TRIGGER t ON EVENT click" + f.to + " WITH (channel = mail); TRACK bye FOR 'a' (campaign = 'x', trigger = 't')", "b"},
	} {
		f.do("DROP BASE shop; CREATE BASE shop WITH (spread = 4)")
		f.do("UPSERT CONTACT 'a' SET email = 'a@x', ok = TRUE; UPSERT CONTACT 'twin' SET email = 'A@x', ok = TRUE; UPSERT CONTACT 'b' SET email = 'b@x', ok = TRUE")
		for statement := range strings.SplitSeq(strings.TrimSuffix(c.history, ";"), ";") {
			f.do(statement)
		}
		if got := strings.Join(strings.Fields(f.do("SELECT id FROM contacts WHERE REACHABLE BY mail ORDER BY id")), " "); got != c.reachable {
			t.Errorf("%s: %q are reachable; want %q", name, got, c.reachable)
		}
	}
}

// The trigger t is on REACHABLE BY mail, which has b, c, d and e. The addresses of a and c have unsubscribed, that of c in another
// spelling. b and e have an event with the role unsubscribed; b has moved since, and e has subscribed again.
func TestRefusalsAreUpgradedWithoutAMail(t *testing.T) {
	f := newMailing(t)
	f.upgrade("15-reachable")
	f.do("UPSERT CONTACT 'a' SET email = 'new@x'")
	f.awaitUpgrade("shop")
	f.reaches("b", "d", "e") // the upgrade makes no refusal of a stored event
	f.do("UNSUBSCRIBE CONTACT 'd' FROM mail")
	f.gets(1, "d:left")
}

// Batches of this size overflow the journal from which the shards refresh their index of addresses.
func TestSharedAddressesAreFoundInLargeBatches(t *testing.T) {
	const batches, rows = 6, 3000
	f := newMailing(t)
	f.do("DROP BASE shop; CREATE BASE shop WITH (spread = 1); UPSERT CONTACT 'a' SET email = '', ok = TRUE; CREATE CHANNEL mail ADDRESS email CONSENT (ok)")
	for batch := range batches {
		var body strings.Builder
		for i := range rows {
			// The second half of the batches moves the contacts of the first. One in a hundred says no for the next contact's address.
			n, saysNo := batch*rows+i, i%100 == 0
			if saysNo {
				n++
			}
			fmt.Fprintf(&body, `{"id": "c%d-%d", "email": "Person%d@example.com", "ok": %t}`+"\n", batch%(batches/2), i, n, !saysNo)
		}
		if _, err := f.s.Ingest(t.Context(), intake.Request{Base: "shop", Target: "contacts", Body: strings.NewReader(body.String())}); err != nil {
			t.Fatal(err)
		}
	}
	f.answers("COUNT REACHABLE BY mail", fmt.Sprint(batches/2*rows*98/100))
}

// The parts of a load are written side by side, so each finds the contacts of the others before or after their change.
func TestDeclinesFollowConcurrentWrites(t *testing.T) {
	testseed.SkipIfQuick(t)
	const writers, contacts, addresses, nights = 8, 400, 200, 6
	f := newMailing(t)
	f.do("DROP BASE shop; CREATE BASE shop WITH (spread = 4); UPSERT CONTACT 'a' SET email = '', ok = TRUE; CREATE CHANNEL mail ADDRESS email CONSENT (ok)")
	random := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	var consents [contacts]bool
	for range nights {
		var bodies [writers]strings.Builder
		for id := range contacts {
			consents[id] = consents[id] || random.IntN(4) == 0
			fmt.Fprintf(&bodies[id%writers], `{"id": "c%d", "email": "%d@x", "ok": %t}`+"\n", id, random.IntN(addresses), consents[id])
		}
		var writes sync.WaitGroup
		for i := range bodies {
			writes.Go(func() {
				if _, err := f.s.Ingest(t.Context(), intake.Request{Base: "shop", Target: "contacts", Body: strings.NewReader(bodies[i].String())}); err != nil {
					t.Error(err)
				}
			})
		}
		writes.Wait()
		want := f.do("SELECT id FROM contacts WHERE email != '' AND email NOT IN (SELECT email FROM contacts WHERE NOT ok) ORDER BY id")
		f.reaches(strings.Fields(want)...)
	}
}
