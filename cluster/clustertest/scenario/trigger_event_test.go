package scenario_test

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// mailing is clocked without a live segment, and with the events of a newsletter.
type mailing struct {
	*clocked
	to string // POST '…'
}

func newMailing(t *testing.T) *mailing {
	t.Parallel()
	f := &mailing{clocked: newClocked(t)}
	f.to = strings.Replace(f.post, "ON SEGMENT adult ", "", 1)
	f.do("DROP SEGMENT adult; CREATE EVENT planned (campaign TEXT, hour INT) ID event_id; CREATE EVENT open (message TEXT)")
	f.do("CREATE EVENT sent (message TEXT, campaign TEXT, trigger TEXT) ID message")
	return f
}

// answers compares the rows of an answer.
func (f *mailing) answers(statement string, rows ...string) {
	f.Helper()
	got := strings.Split(strings.TrimSpace(f.do(statement)), "\n")
	if !slices.Equal(got, rows) {
		f.Fatalf("%s answers %q; want %q", statement, got, rows)
	}
}

func (f *mailing) ingest(req intake.Request, rows string) {
	f.Helper()
	rows = strings.ReplaceAll(rows, "}", fmt.Sprintf(`, "time": %q}`, calendar.FormatTimestamp(f.now.Load())))
	req.Base, req.Event, req.Body = "shop", true, strings.NewReader(rows)
	if _, err := f.s.Ingest(f.Context(), req); err != nil {
		f.Fatal(err)
	}
}

func TestEventTriggerFiresForEachUnopenedMail(t *testing.T) {
	f := newMailing(t)
	f.do("TRACK sent FOR 'a' (message = 'before')")
	f.do("CREATE TRIGGER sms ON EVENT sent AS s AFTER 2d WHERE NOT DID open[message = s.message]" + f.to + " WITH (fields = (s.message, score))")
	f.do("UPSERT CONTACT 'a' SET score = 7; TRACK sent FOR 'a' (message = 'm1'); TRACK sent FOR 'a' (message = 'm1')")
	f.do("TRACK sent FOR 'a' (message = 'm2'); TRACK sent FOR 'b' (message = 'm1'); TRACK sent FOR 'c' (message = 'deleted')")
	f.pass(24 * time.Hour)
	f.do("TRACK sent FOR 'a' (message = 'm3'); TRACK open FOR 'a' (message = 'm2'); DELETE FROM sent WHERE message = 'deleted'")
	f.shows("| 5 | after 5 | 0 |")
	f.restart()
	f.pass(24 * time.Hour)
	f.gets(2, `a:event{"message":"m1","score":7}`, `b:event{"message":"m1","score":null}`)
	f.shows("| 1 | after 1 | 2 | deleted 1, condition 1")
	f.lists("sms", "a | event | waiting | after |", "a | event | held back | condition |")
	f.pass(24 * time.Hour)
	f.gets(3, `a:event{"message":"m3","score":7}`)
	f.shows("ON EVENT sent AS s AFTER 2d WHERE NOT DID open[message = s.message]")
	f.shows("fields = (s.message AS message, contact.score AS score)")
}

func TestEventsAreDueAtTheirOwnHours(t *testing.T) {
	for _, after := range []string{"(p.hour - 12) * 1h", "date_trunc('day', time) + hour * 1h"} {
		t.Run(after, func(t *testing.T) {
			f := newMailing(t) // at noon
			f.do("CREATE TRIGGER t ON EVENT planned AS p AFTER " + after + f.to)
			f.do("TRACK planned FOR 'late' (hour = 18); TRACK planned FOR 'soon' (hour = 13); TRACK planned FOR 'past' (hour = 9); TRACK planned FOR 'null'")
			f.do("TRACK planned FOR 'ahead' AT now() + 2h (hour = 14)")
			f.gets(2, `null:event{"campaign":null,"hour":null}`, `past:event{"campaign":null,"hour":9}`)
			f.pass(time.Hour)
			f.gets(3, `soon:event{"campaign":null,"hour":13}`)
			f.shows("| 2 | after 2 |")
			f.pass(5 * time.Hour)
			f.gets(5, `ahead:event{"campaign":null,"hour":14}`, `late:event{"campaign":null,"hour":18}`)
		})
	}
}

func TestDelayOfEventsMayBeAParameter(t *testing.T) {
	f := newMailing(t)
	req := api.Request{Base: "shop", Text: "CREATE TRIGGER t ON EVENT open AFTER $delay" + f.to, Params: map[string]schema.Value{"delay": {Kind: schema.KindText, S: "90m"}}}
	if _, err := f.s.Query(f.Context(), req, &answers{}); err != nil {
		t.Fatal(err)
	}
	f.do("TRACK open FOR 'a' (message = 'm')")
	f.shows("| 1 | after 1 |")
	f.pass(90 * time.Minute)
	f.gets(1, `a:event{"message":"m"}`)
}

func TestEventsOfOneInstantAreToldApart(t *testing.T) {
	f := newMailing(t)
	f.do("CREATE EVENT line (sku TEXT, n INT, price FLOAT, tags SET, note TEXT, who KEY); CREATE TRIGGER t ON EVENT line AFTER 1h WHERE sku != 'x'" + f.to + " WITH (fields = (sku))")
	for _, props := range []string{"sku = 'a', n = 1", "sku = 'a', n = 1", "sku = 'b', price = -0.5, tags = set('q', 'p'), who = 'k'", "sku = 'x', n = 1", "sku = 'c', note = 'gone'"} {
		f.do("TRACK line FOR 'c' (" + props + ")")
	}
	f.do("TRACK line FOR 'c' (sku = 'deleted'); DELETE FROM line WHERE sku = 'deleted'")
	f.do("ALTER EVENT line n TYPE TEXT; ALTER EVENT line DROP note")
	f.pass(time.Hour)
	f.gets(4, `c:event{"sku":"a"}`, `c:event{"sku":"a"}`, `c:event{"sku":"b"}`, `c:event{"sku":"c"}`)
	f.shows("deleted 1, condition 1")
	if keys := f.takeKeys(); len(slices.Compact(keys)) != 4 {
		t.Errorf("the keys are %q; want four different ones", keys)
	}
}

func TestDeletedEventIsNotTakenForItsTwin(t *testing.T) {
	f := newMailing(t)
	f.do("CREATE TRIGGER t ON EVENT planned AFTER 1h" + f.to + " WITH (fields = (hour))")
	f.do("TRACK planned FOR 'c' ID 'a' (hour = 1); TRACK planned FOR 'c' ID 'b' (hour = 1); DELETE FROM planned WHERE event_id = 'a'")
	f.pass(time.Hour)
	f.shows("| 0 | null | 1 | deleted 1")
	f.gets(1, `c:event{"hour":1}`)

	// An event that has lost its id is still the same.
	f.do("DROP TRIGGER t; CREATE TRIGGER t ON EVENT sent AFTER 1h" + f.to + " WITH (fields = (message))")
	f.do("TRACK sent FOR 'c' (message = 'm'); ALTER EVENT sent DROP ID message")
	f.pass(time.Hour)
	f.gets(1, `c:event{"message":"m"}`)
}

func TestHistoryFiresOnlyWhenAsked(t *testing.T) {
	f := newMailing(t)
	f.do("CREATE TRIGGER t ON EVENT open" + f.to)
	f.ingest(intake.Request{Target: "open", Bulk: true}, `{"contact": "loaded", "message": "m"}`)
	f.do("TRACK open FOR 'visitor' (message = 'm')")
	f.gets(1, `visitor:event{"message":"m"}`)
	f.do("MERGE CONTACT 'visitor' INTO 'user'; TRACK open FOR 'last' (message = 'm')")
	f.gets(2, `last:event{"message":"m"}`)

	f.do("CREATE OR REPLACE TRIGGER t ON EVENT open" + f.to + " WITH (causes = (load, merge))")
	f.ingest(intake.Request{Target: "open", Bulk: true}, `{"contact": "wanted", "message": "m"}`)
	f.do("TRACK open FOR 'written' (message = 'm'); MERGE CONTACT 'user' INTO 'heir'")
	f.pass(time.Minute) // an event that is read while its load or merge is open is looked at again later
	f.gets(4, `heir:event{"message":"m"}`, `wanted:event{"message":"m"}`)

	f.do("DROP TRIGGER t")
	if sch, _ := f.node.Schema("shop"); sch.HasEventFeeds() {
		t.Error("events are still recorded after their last trigger was dropped")
	}
}

func TestWaitingEventsOfMergedAndErasedContacts(t *testing.T) {
	f := newMailing(t)
	f.do("CREATE TRIGGER t ON EVENT open AFTER 1h" + f.to)
	for _, id := range []string{"stays", "merged", "anew", "erased"} {
		f.do("TRACK open FOR '" + id + "' (message = 'm')")
	}
	f.shows("| 4 | after 4 |")
	f.do("MERGE CONTACT 'merged' INTO 'stays'; DELETE CONTACT 'anew'; DELETE CONTACT 'erased' NOW; TRACK open FOR 'anew' (message = 'm')")
	f.pass(time.Hour)
	f.gets(3, `anew:event{"message":"m"}`, `stays:event{"message":"m"}`, `stays:event{"message":"m"}`)
	f.shows("| 0 | null | 1 | deleted 1")
	if held := f.do("SHOW HELD OF TRIGGER t"); strings.Contains(held, "erased") {
		t.Errorf("an erased id is listed:\n%s", held)
	}
}

func TestEventsKeepTheirKeysAfterARestore(t *testing.T) {
	f := newMailing(t)
	f.do("CREATE TRIGGER weekly ON EVENT planned AFTER 1h" + f.to + " WITH (fields = (hour), record = sent); TRACK planned FOR 'a' (hour = 1)")
	restore := f.backUp()
	send := func() []string {
		f.pass(time.Minute)
		f.do("TRACK planned FOR 'b' ID 'w51' (hour = 2)")
		f.pass(time.Hour)
		f.gets(2, `a:event{"hour":1}`, `b:event{"hour":2}`)
		keys := f.takeKeys()
		f.answers("SELECT message FROM sent ORDER BY message", keys...)
		return keys
	}
	first := send()
	restore()
	f.do("TRACK open FOR 'b'")
	if again := send(); !slices.Equal(again, first) {
		t.Errorf("the copy has sent the keys %q; want %q", again, first)
	}
}

func TestMailsAreRecordedOnce(t *testing.T) {
	f := newMailing(t)
	f.do("CREATE EVENT mailed (key TEXT, trigger TEXT, campaign TEXT, hour TEXT)")
	f.do("CREATE TRIGGER t ON EVENT planned" + f.to + " WITH (fields = (hour), record = mailed, retry = 1ms)")
	start := f.node.Catalog().AllTriggers()[0].Position
	f.reject.Store(true)
	f.do("TRACK planned FOR 'a' (campaign = 'w51', hour = 9)")
	f.shows("| 0 | 1 |")
	f.answers("SELECT count(*) FROM mailed", "0")
	f.reject.Store(false)
	f.restart()
	f.do("RESEND PARKED OF TRIGGER t")
	f.gets(1, `a:event{"hour":9}`)
	f.do("RESUME TRIGGER t FROM '" + start + "'")
	f.gets(2, `a:event{"hour":9}`)
	f.answers("SELECT contact, key, trigger, campaign, hour FROM mailed", "a | "+f.takeKeys()[0]+" | t | w51 | null")
}

func TestConditionIsCheckedBeforeEachAttempt(t *testing.T) {
	f := newMailing(t)
	f.do("CREATE TRIGGER t ON EVENT planned WHERE age = 70" + f.to + " WITH (record = sent, once = TRUE, fields = (hour))")
	busy := func(string) bool { return true }
	f.busy.Store(&busy)
	f.do("TRACK planned FOR 'old' (hour = 1)")
	f.shows("retrying")
	f.set(71, "old")
	f.shows("condition 1")
	f.busy.Store(nil)
	f.set(70, "old")
	f.do("TRACK planned FOR 'old' (hour = 2)")
	f.gets(1, `old:event{"hour":2}`)
	f.answers("SELECT count(*) FROM sent", "1")
}

// TestOneCapOverAllMail has two triggers and a newsletter compete for the places of each contact, and counts against a model.
func TestOneCapOverAllMail(t *testing.T) {
	const contacts, limit, days = 12, 3, 3
	f := newMailing(t)
	random := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	guards := f.to + fmt.Sprintf(" WITH (cap = %d PER %dd OF sent, record = sent, batch = 5)", limit, days)
	f.do("CREATE LIVE SEGMENT adult AS age >= 18; CREATE TRIGGER a ON EVENT planned AFTER 1h" + guards + "; CREATE TRIGGER b ON SEGMENT adult ENTERED" + guards[:len(guards)-1] + ", after = 1h)")
	var sent [contacts][]int // by day
	for day := range 6 {
		waiting := 0
		for c := range contacts {
			letters, planned, enters := random.IntN(4)/3, random.IntN(3), random.IntN(2)
			for range letters {
				f.do(fmt.Sprintf("TRACK sent FOR 'c%d' (message = 'letter%d')", c, day))
			}
			for range planned {
				f.do(fmt.Sprintf("TRACK planned FOR 'c%d'", c))
			}
			for range enters {
				f.reenter(fmt.Sprint("c", c))
			}
			had := letters
			for _, n := range sent[c][max(0, day-days+1):] {
				had += n
			}
			sent[c] = append(sent[c], letters+max(0, min(planned+enters, limit-had)))
			waiting += planned + enters
		}
		f.awaitWaiting(waiting)
		if day%3 == 1 {
			f.restart()
		}
		f.pass(time.Hour)
		f.awaitWaiting(0)
		f.pass(24 * time.Hour)
	}
	for c, byDay := range sent {
		want := 0
		for _, n := range byDay {
			want += n
		}
		f.answers(fmt.Sprintf("SELECT count(*) FROM sent WHERE contact = 'c%d'", c), fmt.Sprint(want))
	}
	f.answers("SELECT message FROM sent WHERE trigger IS NOT NULL ORDER BY message", f.takeKeys()...)
}

// awaitWaiting returns when so many transitions wait in all triggers together.
func (f *mailing) awaitWaiting(want int) {
	f.Helper()
	sch, _ := f.node.Schema("shop")
	for end := time.Now().Add(time.Minute); ; time.Sleep(5 * time.Millisecond) {
		summaries, err := f.node.GuardSummaries(f.Context(), sch)
		waiting := 0
		for _, s := range summaries {
			for reason, n := range s.All {
				if reason.Waits() {
					waiting += int(n)
				}
			}
		}
		if err == nil && waiting == want {
			return
		}
		if want == 0 { // what waits for another trigger's answer is looked at again a second later
			f.pass(time.Second)
		}
		if time.Now().After(end) {
			f.Fatalf("never do %d transitions wait:\n%s", want, f.do("SHOW TRIGGERS"))
		}
	}
}

func TestDueEventsPassThoseThatWaitOnDisk(t *testing.T) {
	testseed.SkipIfQuick(t)
	const events, limit, bound = 4000, 1 << 30, 700_000
	f := newMailing(t)
	resident := f.withMemory(limit, 1)
	f.do("CREATE TRIGGER t ON EVENT planned AFTER hour * 1h" + f.to + " WITH (fields = (hour), batch = 1000); PAUSE TRIGGER t")
	var rows strings.Builder
	for i := range events {
		fmt.Fprintf(&rows, `{"contact": "c%d", "hour": %d}`+"\n", i, []int{1, 2, 2, 9, 9, 9, 9, 9, 9, 9}[i%10])
	}
	resident.Store(limit * 3 / 4)
	f.restart() // which samples the memory
	f.ingest(intake.Request{Target: "planned"}, rows.String())
	f.do("RESUME TRIGGER t")
	for _, at := range []struct {
		hours     time.Duration
		delivered int
	}{{0, 0}, {1, events / 10}, {1, 3 * events / 10}} {
		f.pass(at.hours * time.Hour)
		f.shows(fmt.Sprintf("active | %d | 0 |", at.delivered))
		f.shows("memory is short")
		if bytes := f.storageOf("t"); bytes > bound {
			t.Errorf("the trigger holds %d bytes; want at most %d", bytes, bound)
		}
		f.restart()
	}
	f.pass(7 * time.Hour)
	f.shows(fmt.Sprintf("active | %d | 0 |", events))
	f.awaitWaiting(0)
	if keys := f.takeKeys(); len(keys) != events || len(slices.Compact(keys)) != events {
		t.Errorf("%d events were sent, or some twice; want each of %d once", len(keys), events)
	}
}

func TestLoopsOfTriggersAreRefused(t *testing.T) {
	f := newMailing(t)
	f.refuses("CREATE TRIGGER t ON EVENT sent"+f.to+" WITH (record = sent)", "t records sent, which fires t")
	f.do("CREATE TRIGGER weekly ON EVENT planned" + f.to + " WITH (record = sent); CREATE SEGMENT mailed AS DID sent; CREATE LIVE SEGMENT tired AS IN SEGMENT mailed")
	f.refuses("CREATE TRIGGER more ON SEGMENT tired ENTERED"+f.to+" WITH (record = planned)",
		"more records planned, which fires weekly; weekly records sent, which moves the live segment tired, which fires more")
	f.do("CREATE OR REPLACE SEGMENT mailed AS age > 1; CREATE TRIGGER more ON SEGMENT tired ENTERED" + f.to + " WITH (record = planned)")
	f.refuses("CREATE OR REPLACE SEGMENT mailed AS DID ANY EVENT WITHIN 1d", "loop of triggers")
}

func TestEventTriggersKeepWhatTheyName(t *testing.T) {
	f := newMailing(t)
	f.do("CREATE EVENT counted (); CREATE EVENT brief () KEEP 1d; CREATE SEGMENT vip AS score > 1; CREATE OBJECT pet ()")
	f.do("CREATE TRIGGER t ON EVENT planned AFTER hour * 1h WHERE age > 1 AND IN SEGMENT vip AND DID NOT open" + f.to + " WITH (record = sent, cap = 1 PER 1d OF counted)")
	for _, statement := range []string{
		"DROP EVENT planned", "DROP EVENT sent", "DROP EVENT counted", "DROP EVENT open",
		"ALTER EVENT planned DROP hour", "ALTER EVENT planned hour TYPE TEXT", "DROP ATTRIBUTE age", "DROP SEGMENT vip",
	} {
		f.refuses(statement, "trigger")
	}
	for rest, why := range map[string]string{
		"plnned" + f.to:                                          "did you mean planned",
		"pet" + f.to:                                             "are objects",
		"planned AFTER hour" + f.to:                              "a duration or an instant",
		"planned WHERE hour" + f.to:                              "hour",
		"planned WHERE IN TOP 5 BY age" + f.to:                   "",
		"planned" + f.to + " WITH (fields = (count(*)))":         "aggregate over all events",
		"planned" + f.to + " WITH (causes = (time))":             "no event has the cause time",
		"planned" + f.to + " WITH (cap = 1 PER 2d OF brief)":     "kept for 1d",
		"planned" + f.to + " WITH (record = pet)":                "are objects",
		"brief AFTER 2d" + f.to:                                  "kept for 1d",
		"planned" + f.to + " WITH (fields = (age, contact.age))": "two columns",
	} {
		f.refuses("CREATE TRIGGER u ON EVENT "+rest, why)
	}
	f.refuses("RESUME TRIGGER t FROM START", "no members")
	f.refuses("CREATE OR REPLACE TRIGGER t ON EVENT open"+f.to, "on the event planned")
	f.do("CREATE TRIGGER monthly ON EVENT planned AFTER 1mo" + f.to)
}

func TestEventTriggersUnderMasksAndRoles(t *testing.T) {
	f := newMailing(t)
	f.do("CREATE ATTRIBUTE phone TEXT PERSONAL; CREATE SEGMENT callable AS phone IS NOT NULL; CREATE TRIGGER hidden ON EVENT open WHERE phone = '1'" + f.to)
	marketer := withToken(t, f.s, "marketer ROLES define, export ON shop")
	for _, rest := range []string{
		"WHERE phone = '1'" + f.to, "WHERE DID sent[contact.phone = message]" + f.to, "AFTER length(phone) * 1h" + f.to, "WHERE IN SEGMENT callable" + f.to,
		f.to + " WITH (fields = (phone))", f.to + " WITH (record = sent)",
	} {
		_, err := do(marketer, "CREATE TRIGGER t ON EVENT open "+rest)
		wantCode(t, err, diag.Forbidden)
	}
	mustDo(t, marketer, "CREATE TRIGGER t ON EVENT open WHERE age > 1"+f.to)
	if shown := mustDo(t, marketer, "SHOW TRIGGERS"); strings.Contains(shown, "hidden") {
		t.Errorf("a trigger that reads a PERSONAL attribute is shown:\n%s", shown)
	}
}

func TestEventTriggersAreAlteredAndTested(t *testing.T) {
	f := newMailing(t)
	f.do("CREATE TRIGGER t ON EVENT planned AS p AFTER 1h WHERE hour > 0" + f.to + " WITH (fields = (p.hour), cap = 2 PER 1d OF sent, record = sent)")
	f.do("UPSERT CONTACT 'none'; TRACK planned FOR 'a' AT now() - 1m (campaign = 'older', hour = 1); TRACK planned FOR 'a' (campaign = 'newer', hour = 2)")
	f.shows("| 2 | after 2 |")
	has := func(statement string, parts ...string) {
		t.Helper()
		got := f.do(statement)
		for _, part := range parts {
			if !strings.Contains(got, part) {
				t.Errorf("%s answers %s; want %s in it", statement, got, part)
			}
		}
	}
	f.do("ALTER TRIGGER t ADD (fields = (p.hour, campaign))")
	has("SHOW TRIGGERS", "ON EVENT planned AS p AFTER 1h WHERE hour > 0", "fields = (p.hour AS hour, campaign)", "cap = 2 PER 1d OF sent, record = sent")
	has("ALTER TRIGGER t UNSET (record, cap) WITH (dry_run)", "no longer have cap = 2 PER 1d OF sent, record = sent", "leave 2 waiting, as far as the guards go")
	has("CREATE OR REPLACE TRIGGER t ON EVENT planned AFTER 2h"+f.to+" WITH (cap = 2 PER 1d OF sent, record = sent, dry_run)", "stay due as the earlier AFTER had it")
	has("TEST TRIGGER t FOR 'a' WITH (dry_run)", `"event":"planned"`, `"fields":{"hour":2,"campaign":"newer"}`)
	has("TEST TRIGGER t WITH (dry_run)", `"fields":{"hour":null,"campaign":null}`)
	f.refuses("TEST TRIGGER t FOR 'none' WITH (dry_run)", "the contact has no event planned")
	f.refuses("ALTER TRIGGER t SET (record = planned)", "loop")
	f.warns("ALTER TRIGGER t SET (after = 2h) WITH (dry_run)", "AFTER 1h, and then for the option after = 2h")

	f.do("ALTER TRIGGER t SET (cap = 1 PER 1d OF sent)")
	f.pass(time.Hour)
	f.gets(1, `a:event{"hour":1,"campaign":"older"}`)
	f.answers("SELECT campaign, trigger FROM sent", "older | t")

	f.do(`CREATE TRIGGER form ON EVENT sent AS s` + f.to + ` WITH (fields = (s.campaign), body = '[{event}, {campaign}, {trigger}]')`)
	has("TEST TRIGGER form FOR 'a' WITH (dry_run)", `["sent","older","form"]`)
}

func TestDefaultFieldsAreAlteredAndNamedInForms(t *testing.T) {
	f := newMailing(t)
	f.do("UPSERT CONTACT 'a' SET age = 7; TRACK sent FOR 'a' (message = 'm', campaign = 'c', trigger = 'x')")
	for _, c := range []struct{ change, want string }{
		{"ADD (fields = (age))", `"fields":{"message":"m","campaign":"c","trigger":"x","age":7}`},
		{"UNSET (fields = (campaign))", `"fields":{"message":"m","trigger":"x"}`},
		{"SET (body = '[{campaign}, {trigger}]')", `["c","t"]`},
		{"SET (path = '/{message}/{trigger}')", `"fields":{"message":"m","campaign":"c"}`},
	} {
		f.do("CREATE OR REPLACE TRIGGER t ON EVENT sent" + f.to + "; ALTER TRIGGER t " + c.change)
		if got := f.do("TEST TRIGGER t FOR 'a' WITH (dry_run)"); !strings.Contains(got, c.want) {
			t.Errorf("after %s the request is %s; want %s in it", c.change, got, c.want)
		}
	}
	f.refuses("ALTER EVENT sent DROP campaign", "trigger")
}

func TestSendsGoOutAtTheHoursOfANamedValue(t *testing.T) {
	f := newMailing(t) // at noon
	f.do("CREATE ATTRIBUTE best_hour AS mode(hour(open.time) WITHIN 90d); CREATE ATTRIBUTE mails AS count(sent)")
	f.do("TRACK open FOR 'a' AT now() - 23h; TRACK open FOR 'b' AT now() - 21h; UPSERT CONTACT 'held' SET age = 1")
	f.do("CREATE TRIGGER t ON EVENT planned AFTER date_trunc('day', time) + best_hour * 1h WHERE mails = 0" + f.to + " WITH (fields = (best_hour), record = sent)")
	for range 2 {
		f.do("TRACK planned FOR contacts WHERE age IS NULL ID 'w51' (campaign = 'w51') AGAIN")
	}
	f.pass(time.Hour)
	f.gets(1, `a:event{"best_hour":13}`)
	f.pass(2 * time.Hour)
	f.gets(2, `b:event{"best_hour":15}`)
	f.refuses("DROP ATTRIBUTE mails", "trigger")
	f.refuses("CREATE OR REPLACE ATTRIBUTE best_hour AS 'noon'", "trigger")
	f.do("CREATE LIVE SEGMENT tired AS mails > 3")
	f.refuses("CREATE TRIGGER more ON SEGMENT tired ENTERED"+f.to+" WITH (record = planned)", "loop of triggers")
}

// TestAttemptThatMayHaveArrivedIsRecorded ends each contact's mail in another way, after a request that got no answer.
func TestAttemptThatMayHaveArrivedIsRecorded(t *testing.T) {
	f := newMailing(t)
	f.do("CREATE TRIGGER t ON EVENT planned WHERE age IS NULL" + f.to + " WITH (record = sent, cap = 1 PER 1d OF sent, fields = (hour))")
	f.do("PAUSE TRIGGER t")
	for _, id := range []string{"retried", "unmet", "merged", "anew"} {
		f.do("TRACK planned FOR '" + id + "' (hour = 1)")
	}
	f.shows("| 4 | turn 4 |")
	cutOff := func(string) bool { panic(http.ErrAbortHandler) }
	f.busy.Store(&cutOff)
	f.do("RESUME TRIGGER t")
	f.shows("retrying")
	f.do("PAUSE TRIGGER t; UPSERT CONTACT 'unmet' SET age = 1; MERGE CONTACT 'merged' INTO 'heir'; DELETE CONTACT 'anew'; UPSERT CONTACT 'anew'")
	f.answers("SELECT contact FROM sent", "heir")
	f.do("TRACK sent FOR 'retried' (message = 'fills the cap')")
	f.busy.Store(nil)
	f.do("RESUME TRIGGER t")
	f.gets(1, `retried:event{"hour":1}`)
	f.shows("| 0 | null | 3 | deleted 1, cap 1, condition 1")
	f.answers("SELECT contact FROM sent ORDER BY contact", "heir", "retried", "retried", "unmet")
}

func TestDefinitionsSayWhatCannotBeMadeAgain(t *testing.T) {
	f := newMailing(t)
	since := "brief SINCE '" + calendar.FormatTimestamp(f.now.Load()) + "'"
	f.do("CREATE EVENT brief KEEP 2d; CREATE LIVE SEGMENT fine AS DID brief WITHIN 1d; CREATE LIVE SEGMENT aged AS DID " + since)
	f.do("CREATE ATTRIBUTE n AS count(" + since + "); CREATE WATERFALL w AS a: DID " + since + ", b")
	f.do("CREATE TRIGGER t ON EVENT open WHERE DID " + since + f.to + "; CREATE TRIGGER u ON SEGMENT fine" + f.to + " WITH (fields = (count(" + since + ") AS c))")
	if script := f.do("SHOW DEFINITIONS"); strings.Contains(script, "Warning") {
		t.Errorf("a valid definition has a warning:\n%s", script)
	}
	f.pass(72 * time.Hour)
	script := f.do("SHOW DEFINITIONS")
	if strings.Count(script, "-- Warning: the script stops at the ") != 5 || !strings.Contains(script, "aged, until you change that: the window reaches back") {
		t.Errorf("want a warning for each of five definitions:\n%s", script)
	}
}
