package scenario_test

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// campaigning has 200 contacts with n from 0, who have consented, and the channels mail and sms. Those below 20 have phones. It is noon.
type campaigning struct{ *mailing }

func newCampaigning(t *testing.T) campaigning {
	f := campaigning{newMailing(t)}
	f.do("DROP EVENT sent; DROP EVENT open; DELETE CONTACT 'old'; CREATE ATTRIBUTE email TEXT PERSONAL; CREATE ATTRIBUTE phone TEXT")
	rows := ""
	for n := range 200 {
		rows += fmt.Sprintf(`{"id": "c%d", "n": %[1]d, "email": "c%[1]d@example.com", "opt_in": true}`+"\n", n)
	}
	if _, err := f.s.Ingest(t.Context(), intake.Request{Base: "shop", Target: "contacts", Body: strings.NewReader(rows)}); err != nil {
		t.Fatal(err)
	}
	f.do("UPDATE contacts SET phone = concat('+48', n) WHERE n < 20")
	f.do("CREATE EVENT open (campaign TEXT) WITH (role = opened); CREATE EVENT purchase (amount DECIMAL(2)) WITH (role = bought)")
	f.do("CREATE CHANNEL mail ADDRESS email CONSENT (opt_in)" + f.to + "; CREATE CHANNEL sms ADDRESS phone CONSENT (TRUE)" + f.to)
	return f
}

// becomes waits until the row of the campaign c goes on so after its name. The columns are state, version, recipients, held_out,
// waiting, sent, held_back, failed and fallback_sent.
func (f campaigning) becomes(row string) {
	f.Helper()
	for end := time.Now().Add(30 * time.Second); ; time.Sleep(10 * time.Millisecond) {
		got := f.do("SHOW CAMPAIGN c")
		if strings.HasPrefix(got, "c | "+row) {
			return
		}
		if time.Now().After(end) {
			f.Fatalf("the campaign is not %q:\n%s", row, got)
		}
	}
}

// arrived returns the mails since the last call and their keys, each sorted.
func (f campaigning) arrived(want int) (mails, keys []string) {
	f.Helper()
	f.mu.Lock()
	defer f.mu.Unlock()
	mails, keys = slices.Sorted(slices.Values(f.received)), slices.Sorted(slices.Values(f.keys))
	f.received, f.keys = nil, nil
	if keys = slices.Compact(keys); len(keys) != want {
		f.Fatalf("%d keys have arrived, not %d: %q", len(keys), want, mails)
	}
	return mails, keys
}

func (f campaigning) says(statement, want string) {
	f.Helper()
	if got := f.do(statement); !strings.Contains(got, want) {
		f.Fatalf("%s answers\n%s\nwithout %q", statement, got, want)
	}
}

func (f campaigning) awaitNoTriggers() {
	if !fixture.Eventually(func() bool { return len(f.node.Catalog().AllTriggers()) == 0 }) {
		f.Fatal("the triggers outlive their campaign")
	}
}

func TestCampaignGoesOutOnce(t *testing.T) {
	f := newCampaigning(t)
	f.do("CREATE WATERFALL stage AS few: n < 1, many; UPSERT CONTACT 'c0' SET channel = 'web'; UPSERT CONTACT 'c3' SET opt_in = FALSE")
	for _, statement := range []string{
		"CREATE CAMPAIGN c FOR n < 4 WITH (channel = mail, variant = stage, fields = (channel, count(purchase) AS orders))",
		"ALTER CAMPAIGN c SET (at = now() + 1h) WITH (if_version = 1)", "SEND CAMPAIGN c WITH (if_version = 2, if_recipients = 3)",
		"PAUSE CAMPAIGN c", "RESUME CAMPAIGN c",
	} {
		f.do(statement)
		f.says(statement, "nothing changed")
	}
	f.do("CREATE CAMPAIGN other FOR TRUE WITH (channel = mail, at = now() + 9d); SEND CAMPAIGN other")
	f.becomes("scheduled | 2 | 3 | 0 | 3 | 0 |")
	f.do("UNSUBSCRIBE CONTACT 'c2' FROM mail")
	f.restart()
	f.pass(2 * time.Hour)
	f.becomes("done | 2 | 3 | 0 | 0 | 2 | 1 | 0 | 0 |")
	want := []string{`c0:event{"campaign":"c","variant":"few","channel":"web","orders":0}`, `c1:event{"campaign":"c","variant":"many","channel":null,"orders":0}`}
	if mails, _ := f.arrived(2); !slices.Equal(mails, want) {
		t.Errorf("the mails are %q", mails)
	}
	f.do("CANCEL CAMPAIGN other; DROP CAMPAIGN c; CREATE CAMPAIGN c FOR TRUE WITH (channel = mail)")
	f.refuses("SEND CAMPAIGN c", "was sent before")
	f.awaitNoTriggers()
}

func TestCancelStopsWhatIsDueAndWaits(t *testing.T) {
	f := newCampaigning(t)
	f.do("ALTER CHANNEL mail SET (hours = '14:00-20:00'); CREATE CAMPAIGN c FOR TRUE WITH (channel = mail); SEND CAMPAIGN c")
	f.becomes("sending | 1 | 200 | 0 | 200 | 0 |")
	for _, statement := range []string{`DROP TRIGGER "campaign c"`, `RESUME TRIGGER "campaign c" FROM NOW`, `ALTER TRIGGER "campaign c" UNSET (record)`} {
		f.refuses(statement, "belongs to the campaign")
	}
	f.refuses("ALTER EVENT campaign_plan DROP ID event_id", "used by the campaign")
	f.refuses("DROP CHANNEL mail", "campaign")
	f.refuses("DROP CAMPAIGN c", "under way")
	f.do("CANCEL CAMPAIGN c")
	f.refuses("RESUME CAMPAIGN c", "is cancelled")
	f.refuses("SEND CAMPAIGN c", "is cancelled")
	f.refuses(`RESUME TRIGGER "campaign c"`, "trigger")
	f.pass(3 * time.Hour)
	f.awaitNoTriggers()
	f.becomes("cancelled | 1 | 200 | 0 | 0 | 0 | 200 |")
	f.says("SHOW CAMPAIGN c", "| cancelled 200")
	f.arrived(0)
}

func TestNoRequestBeginsAfterCancel(t *testing.T) {
	f := newCampaigning(t)
	var requests atomic.Int64
	third, cancelled := make(chan struct{}), make(chan struct{})
	f.busy.Store(new(func(string) bool {
		if requests.Add(1) == 3 {
			close(third)
			<-cancelled
		}
		return false
	}))
	f.do("CREATE CAMPAIGN c FOR TRUE WITH (channel = mail, batch = 1); SEND CAMPAIGN c")
	<-third
	f.do("CANCEL CAMPAIGN c")
	close(cancelled)
	f.awaitNoTriggers()
	f.becomes("cancelled | 1 | 200 | 0 | 0 | 3 | 197 |") // the request that was cut off may have arrived
	if n := requests.Load(); n != 3 {
		t.Errorf("%d requests", n)
	}
}

func TestSendNamesWhatWasReviewed(t *testing.T) {
	testseed.SkipIfQuick(t)
	f := newCampaigning(t)
	f.do("CREATE SEGMENT inner_circle AS n < 20; CREATE SEGMENT s AS IN SEGMENT inner_circle; CREATE CAMPAIGN c FOR IN SEGMENT s WITH (channel = mail)")
	f.says("SEND CAMPAIGN c WITH (dry_run)", "mail | 20 | 0 | 0 | 0 |")
	f.refuses("CREATE CAMPAIGN c FOR TRUE WITH (channel = mail)", "already")
	f.refuses("DROP SEGMENT s", "used by the campaign")
	f.do("CREATE OR REPLACE SEGMENT inner_circle AS n >= 180")
	f.refuses("SEND CAMPAIGN c WITH (if_version = 1, if_recipients = 20)", "has version 2")
	f.refuses("ALTER CAMPAIGN c FOR TRUE WITH (if_version = 1)", "has version 2")
	f.do("UPSERT CONTACT 'c0' SET n = 500")
	f.refuses("SEND CAMPAIGN c WITH (if_version = 2, if_recipients = 20)", "21 recipients now")
	f.refuses("COUNT DID campaign_plan", "campaign_plan")
	f.do("SEND CAMPAIGN c WITH (if_version = 2, if_recipients = 20, tolerance = 5)")
	f.becomes("done | 2 | 21 |")
	f.arrived(21)
}

func TestMovedCampaignKeepsItsKeysThroughARestore(t *testing.T) {
	testseed.SkipIfQuick(t)
	f := newCampaigning(t)
	f.do("CREATE CAMPAIGN c FOR TRUE WITH (channel = mail, split = (a = 50, b = 50), at = now() + CASE WHEN n < 50 THEN 1h ELSE 9h END); SEND CAMPAIGN c")
	restore := f.backUp()
	f.pass(2 * time.Hour)
	f.becomes("sending | 1 | 200 | 0 | 150 | 50 |")
	f.refuses("ALTER CAMPAIGN c SET (holdout = 5)", "cannot change")
	f.do("UPSERT CONTACT 'late' SET email = 'late@example.com', opt_in = TRUE; PAUSE CAMPAIGN c; ALTER CAMPAIGN c UNSET (at)")
	f.becomes("paused | 2 | 200 | 0 | 150 | 50 |")
	f.do("RESUME CAMPAIGN c")
	f.becomes("done | 2 | 200 | 0 | 0 | 200 | 0 |")
	f.answers("SELECT count(*) FROM campaign_plan", "200")
	mails, keys := f.arrived(200)
	restore()
	f.pass(24 * time.Hour)
	f.do("RESUME CAMPAIGN c")
	f.becomes("done | 1 | 200 | 0 | 0 | 200 | 0 |")
	if again, keysAgain := f.arrived(200); !slices.Equal(keys, keysAgain) || !slices.Equal(mails, again) {
		t.Error("the copy has sent other mails, or under other keys")
	}
}

func TestCampaignMailsAnAddressOnce(t *testing.T) {
	f := newCampaigning(t)
	f.do("UPDATE contacts SET email = ' C0@Example.com' WHERE n IN (1, 2)")
	f.do("CREATE CAMPAIGN c FOR n < 10 WITH (channel = mail, at = now() + CASE WHEN n < 4 THEN 0h ELSE 1h END)")
	f.says("SEND CAMPAIGN c WITH (dry_run)", "mail | 8 | 0 | 2 | 0 |")
	f.do("SEND CAMPAIGN c")
	f.becomes("sending | 1 | 8 | 0 | 6 | 2 |")
	f.do("UPSERT CONTACT 'c4' SET email = 'c0@example.com'; UPSERT CONTACT 'c5' SET email = 'C6@example.com'")
	f.do("MERGE CONTACT 'c3' INTO 'c7'; MERGE CONTACT 'c8' INTO 'c100'; DELETE CONTACT 'c9' NOW")
	f.restart()
	f.pass(2 * time.Hour)
	f.becomes("done | 1 | 8 | 0 | 0 | 4 | 4 |")
	f.arrived(4)
	f.answers("SELECT lower(trim(contact.email)) FROM sent ORDER BY 1", "c0@example.com", "c100@example.com", "c6@example.com", "c7@example.com")
}

func TestCampaignFallsBack(t *testing.T) {
	testseed.SkipIfQuick(t)
	f := newCampaigning(t)
	f.do("UPDATE contacts SET opt_in = FALSE WHERE n IN (14, 21); UPSERT CONTACT 'c15' SET phone = '+4814'; TRACK open FOR 'c19' AT now() - 1h")
	f.do("CREATE CAMPAIGN c FOR n BETWEEN 14 AND 21 WITH (channel = mail, fallback = sms, fallback_after = 2d); SEND CAMPAIGN c")
	f.becomes("sending | 1 | 7 | 0 | 6 | 7 | 0 | 0 | 1 |")
	f.pass(time.Hour)
	f.do("TRACK open FOR 'c16' (campaign = 'c'); TRACK open FOR 'c17'; TRACK open FOR 'c18' (campaign = 'another')")
	f.pass(48 * time.Hour)
	f.becomes("done | 1 | 7 | 0 | 0 | 7 | 0 | 0 | 3 |")
	f.arrived(9)
	f.answers("SELECT contact FROM sent WHERE trigger <> 'campaign c' ORDER BY 1", "c14", "c18", "c19")
}

func TestResumeRetriesWhatHasFailed(t *testing.T) {
	f := newCampaigning(t)
	f.reject.Store(true)
	f.do("CREATE CAMPAIGN c FOR n < 1 WITH (channel = mail, retry = 1ms); SEND CAMPAIGN c")
	f.becomes("done | 1 | 1 | 0 | 0 | 0 | 0 | 1 |")
	f.says("SHOW CAMPAIGNS", "422")
	f.reject.Store(false)
	f.do("RESUME CAMPAIGN c")
	f.awaitNoTriggers()
	f.becomes("done | 1 | 1 | 0 | 0 | 1 | 0 | 0 |")
}

func TestCampaignIsNotDoneWhileItRetries(t *testing.T) {
	testseed.SkipIfQuick(t)
	f := newCampaigning(t)
	f.reject.Store(true)
	f.do("CREATE CAMPAIGN c FOR n < 2 WITH (channel = mail); SEND CAMPAIGN c")
	f.becomes("sending | 1 | 2 | 0 | 0 | 0 | 0 | 2 |")
	failures := func() uint64 {
		own := f.trigger("campaign c")
		senders, _ := f.node.TriggerStatus(t.Context(), f.node.Catalog().BaseByID(own.Base))
		return senders[own.ID].Failures
	}
	before := failures()
	if !fixture.Eventually(func() bool { return failures() > before+2 }) {
		t.Fatal("the failed mails are not retried")
	}
	f.becomes("sending")
	f.reject.Store(false)
	f.becomes("done | 1 | 2 | 0 | 0 | 2 | 0 | 0 |")
}

func TestADraftIsTestedAsItWouldBeSent(t *testing.T) {
	testseed.SkipIfQuick(t)
	f := newCampaigning(t)
	f.do(`CREATE CAMPAIGN c FOR n < 2 WITH (channel = mail, split = (a = 50, b = 50), fields = (n + 1 AS more, count(purchase) AS orders),
		fallback = sms, fallback_body = '{"to": {address}, "more": {more}, "of": {campaign}}')`)
	f.says(`TEST TRIGGER "campaign c"`, "accepted")
	f.arrived(1)
	f.do(`TEST TRIGGER "campaign c" FOR 'c0'; TEST TRIGGER "campaign c" FOR 'c1'`)
	tested, _ := f.arrived(2)
	f.says(`TEST TRIGGER "fallback of c" FOR 'c1' WITH (dry_run)`, `"+481"`)
	f.refuses(`TEST TRIGGER "fallback of c" FOR 'c50'`, "address")
	f.refuses(`TEST TRIGGER "follow-up of c"`, "would have no trigger")
	f.refuses("COUNT DID campaign_plan", "campaign_plan")
	f.do("SEND CAMPAIGN c")
	f.becomes("done")
	if sent, _ := f.arrived(2); !slices.Equal(tested, sent) {
		t.Errorf("the tests were %q, and the mails %q", tested, sent)
	}
}

func TestPlanningGoesOnWithoutItsStatement(t *testing.T) {
	testseed.SkipIfQuick(t)
	f := newCampaigning(t)
	f.do("UPSERT CONTACT 'c0' SET wanted = 'soon'; CREATE CAMPAIGN c FOR n < 100 WITH (channel = mail, at = CAST(wanted AS TIMESTAMP))")
	f.refuses("SEND CAMPAIGN c WITH (if_recipients = 100)", "not planned yet")
	f.do("UPDATE contacts SET n = 1 WHERE TRUE; UPSERT CONTACT 'c0' SET wanted = NULL")
	f.restart()
	f.becomes("paused | 1 | 200 |")
	f.says("SHOW CAMPAIGNS", "since the review")
	f.arrived(0)
	f.do("RESUME CAMPAIGN c")
	f.becomes("done | 1 | 200 | 0 | 0 | 200 |")
}

func TestTimesOfACampaign(t *testing.T) {
	f := newCampaigning(t)
	f.do("UPSERT CONTACT 'c0' SET tz = 'Tokyo Standard Time'; UPSERT CONTACT 'c1' SET tz = '-05:00'; UPSERT CONTACT 'c2' SET tz = 'Mars'")
	f.do("TRACK open FOR 'c0' AT now() - 4h; TRACK open FOR 'c1' AT now() - 16h")
	today := calendar.FormatTimestamp(f.now.Load())[:10]
	for i, c := range []struct{ options, want string }{
		{"at = '$ 15:00'", "01 15, 01 15, 01 15"},
		{"at = '$ 15:00', zone = tz", "01 12, 01 20, 01 15"},
		{"at = '$ 15:00', zone = tz, next_day", "02 06, 01 20, 01 15"},
		{"at = '$ 15:00', best_hour", "02 08, 01 20, 01 15"},
		{"at = today() + 1d, best_hour", "02 08, 02 20, 02 00"},
		{"best_hour", "02 08, 01 20, 01 12"},
	} {
		f.do(fmt.Sprintf("CREATE CAMPAIGN c%d FOR n < 3 WITH (channel = mail, %s); SEND CAMPAIGN c%[1]d", i, strings.Replace(c.options, "$", today, 1)))
		f.answers(fmt.Sprintf("SELECT to_char(due, 'DD HH24') FROM campaign_plan WHERE campaign = 'c%d' ORDER BY contact", i), strings.Split(c.want, ", ")...)
	}
	f.do("CREATE CAMPAIGN c FOR TRUE WITH (channel = mail, batches = 3, batch_gap = 2h); SEND CAMPAIGN c")
	f.answers("SELECT DISTINCT hour(due) FROM campaign_plan WHERE campaign = 'c' ORDER BY 1", "12", "14", "16")
}

func TestBestHourFollowsTheClocksChange(t *testing.T) {
	f := newCampaigning(t)
	f.do("DROP BASE shop; CREATE BASE shop WITH (timezone = 'Europe/Warsaw'); CREATE EVENT open WITH (role = opened)")
	f.do("TRACK open FOR 'a' AT today() - 1h; TRACK open FOR 'b' AT today() - 21h; UPDATE contacts SET email = id WHERE TRUE")
	f.do("CREATE CHANNEL mail ADDRESS email CONSENT (TRUE)")
	for _, eve := range []string{"2090-03-25", "2090-10-28"} {
		f.do(fmt.Sprintf(`CREATE CAMPAIGN "%s" FOR TRUE WITH (channel = mail, at = '%[1]s 20:00', best_hour); SEND CAMPAIGN "%[1]s"`, eve))
		f.answers("SELECT hour(due) FROM campaign_plan WHERE campaign = '"+eve+"' ORDER BY contact", "23", "3")
	}
}

func TestCampaignRefusals(t *testing.T) {
	f := newCampaigning(t)
	for options, why := range map[string]string{
		"channel = post": "no channel", "holdout = 101": "percentage", "holdout = -1": "cannot be", "holdout = 1, holdout = 2": "twice",
		"split = (a = 60, b = 60)": "at most 100", "split = (a = 1, a = 1)": "different", "split": "needs a value", "variant = n": "TEXT",
		"variant = 'a', split = (a = 1)": "draws", "at = 'soon'": "soon", "at": "needs a value", "batches = 3": "batch_gap",
		"channel = mail, fallback = mail": "own channel", "fields = (nothing)": "nothing", "rate = 5": "period", "if_version = 1": "dropped",
		"variant = max(phone)": "max",
	} {
		f.refuses("CREATE CAMPAIGN c FOR TRUE WITH ("+options+")", why)
	}
	f.do("CREATE CAMPAIGN c FOR TRUE")
	f.refuses("SEND CAMPAIGN c", "has no channel")
	f.refuses("PAUSE CAMPAIGN c", "is a draft")
	f.do("ALTER CAMPAIGN c SET (channel = mail, best_hour); ALTER EVENT open WITH (role = none)")
	f.refuses("SEND CAMPAIGN c", "role opened")
	f.do("ALTER CAMPAIGN c SET (record = purchase)")
	f.refuses("SEND CAMPAIGN c", "another role")
	f.becomes("draft")
}

func TestCampaignsUnderMasks(t *testing.T) {
	f := newCampaigning(t)
	f.do("CREATE WATERFALL w AS a: email = 'hush', b; CREATE CAMPAIGN c FOR email <> 'hush' WITH (channel = sms, at = now() + 1d); SEND CAMPAIGN c")
	masked := withToken(t, f.s, "k ROLES define, export, ingest ON shop")
	mustDo(t, masked, "CREATE CAMPAIGN plain FOR TRUE WITH (channel = mail)")
	mustDo(t, masked, "PAUSE CAMPAIGN c")
	for _, text := range []string{
		"CREATE CAMPAIGN d FOR email = 'x'", "CREATE CAMPAIGN d FOR TRUE WITH (variant = w)", "ALTER CAMPAIGN plain SET (fields = (email))",
		"ALTER CAMPAIGN c UNSET (at)", "RESUME CAMPAIGN c", `RESUME TRIGGER "campaign c"`, "SEND CAMPAIGN c WITH (dry_run)", "SEND CAMPAIGN plain", "REPORT CAMPAIGN c BY WATERFALL w",
		"REPORT CAMPAIGN c BY SEGMENT w.a",
	} {
		if _, err := do(masked, text); !hasCode(err, diag.Forbidden) {
			t.Errorf("%s: %v", text, err)
		}
	}
	if _, err := do(withToken(t, f.s, "d ROLES define, personal ON shop"), "ALTER CAMPAIGN c UNSET (at)"); !hasCode(err, diag.Forbidden) {
		t.Errorf("a change of the time without the roles to send: %v", err)
	}
	mustDo(t, masked, "CANCEL CAMPAIGN c")
	f.do("DROP WATERFALL w; DROP CAMPAIGN plain; DROP CHANNEL mail; RENAME ATTRIBUTE email TO address")
	if shown := mustDo(t, masked, "SHOW CAMPAIGNS"); strings.Contains(shown, "hush") || !strings.Contains(shown, "c | cancelled") {
		t.Errorf("SHOW CAMPAIGNS answers %s", shown)
	}
}

func TestCampaignTakesParameters(t *testing.T) {
	f := newCampaigning(t)
	params := map[string]schema.Value{"n": {Kind: schema.KindInt, I: 5}}
	for name, text := range map[string]string{"channel": "mail", "at": "2090-01-01 09:00", "gap": "2h", "text": "it's"} {
		params[name] = schema.Value{Kind: schema.KindText, S: text}
	}
	const options = "(channel = $channel, at = $at, batches = $n, batch_gap = $gap, variant = $text, fields = (n + $n AS more))"
	for _, text := range []string{"CREATE CAMPAIGN c FOR n > $n WITH " + options, "ALTER CAMPAIGN c FOR n < $n SET " + options} {
		if _, err := f.s.Query(t.Context(), api.Request{Base: "shop", Text: text, Params: params}, &answers{}); err != nil {
			t.Fatal(err)
		}
	}
	f.do("SEND CAMPAIGN c")
	f.answers("SELECT variant, year(due), count(*) FROM campaign_plan GROUP BY 1, 2", "it's | 2090 | 5")
}
