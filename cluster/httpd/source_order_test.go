package httpd

import (
	"encoding/csv"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/intake/source"
	"github.com/musterdb/muster/storage/testseed"
)

// ago returns the member of a message that was made some time ago.
func ago(d time.Duration) string {
	return fmt.Sprintf(`,"timestamp":%q`, time.Now().Add(-d).UTC().Format(time.RFC3339Nano))
}

// identify returns a message; who may have further members behind it.
func identify(who, id, traits string) string {
	return fmt.Sprintf(`{"type":"identify",%s,"messageId":%q,"traits":{%s}}`, who, id, traits)
}

// figure checks one column of SHOW SOURCES for the first source.
func (d *sourceFrontend) figure(column, want string) {
	d.t.Helper()
	rows, err := csv.NewReader(strings.NewReader(d.ask("shop", "SHOW SOURCES", "csv").body)).ReadAll()
	if err != nil {
		d.t.Fatal(err)
	}
	if got := rows[1][slices.Index(rows[0], column)]; got != want && (column != "error" || !strings.Contains(got, want)) {
		d.t.Errorf("%s is %q, want %q", column, got, want)
	}
}

func TestRepeatedAndLateMessagesUndoNothing(t *testing.T) {
	d, key := openSources(t, "", "TRACKING")
	for i, when := range [][2]string{{"", ""}, {ago(5 * time.Hour), ago(time.Hour)}, {`,"timestamp":"2026-01-01T10:00:00Z"`, `,"timestamp":"2026-01-01T10:00:00Z"`}} {
		user := fmt.Sprintf(`"userId":"u%d"`, i)
		first := identify(user+when[0], "m1", `"opt_in":true`)
		d.track(key, first)
		d.track(key, identify(user+when[1], "m2", `"opt_in":false`))
		d.track(key, first)
	}
	d.is("COUNT opt_in", "0")
	d.figure("duplicates", "3")

	// Each attribute has its own time, also within a batch, and a null is a value too.
	d.track(key, identify(ann+ago(time.Hour), "new", `"opt_in":false,"city":null`), identify(ann+ago(2*time.Hour), "old", `"opt_in":true,"city":"Oslo","plan":"pro"`))
	d.must("shop", "UPDATE contacts SET plan = 'free' WHERE id = 'ann'")
	d.must("shop", "ALTER ATTRIBUTE opt_in TYPE TEXT")
	d.track(key, identify(ann+ago(90*time.Minute), "late", `"plan":"gold","opt_in":"yes","age":3`))
	d.is("SELECT opt_in, city, plan, age FROM contacts WHERE id = 'ann'", "false,,free,3")
	d.figure("outdated", "2")
	d.track(key, identify(ann, "now", `"plan":"gold"`))
	d.is("SELECT plan FROM contacts WHERE id = 'ann'", "gold")

	d.track(d.key("CREATE SOURCE backfill TRACKING WITH (order = arrival)"), identify(ann+ago(900*time.Hour), "history", `"plan":"trial"`))
	d.is("SELECT plan FROM contacts WHERE id = 'ann'", "trial")
	d.has("SHOW STORAGE", "write times")
}

func TestOldMessageLeavesWhatWasLoadedBeforeItsSource(t *testing.T) {
	t.Parallel()
	d := serveSources(t, "")
	d.must("", "CREATE BASE shop WITH (spread = 1)")
	d.must("shop", "UPSERT CONTACT 'ann' SET opt_in = FALSE")
	d.track(d.key("CREATE SOURCE web TRACKING"), identify(ann+ago(time.Hour), "m", `"opt_in":true,"city":"Oslo"`))
	d.is("SELECT opt_in, city FROM contacts", "false,Oslo")
}

func TestNewestValueWinsAtALogin(t *testing.T) {
	d, key := openSources(t, "", "TRACKING")
	d.track(key, identify(ann+ago(3*time.Hour), "a1", `"opt_in":true,"topics":["news"],"phone":"+47"`), identify(ann+ago(time.Hour), "a2", `"city":"Bergen"`))
	untimed := identify(device, "d2", `"plan":"trial"`)
	d.track(key, identify(device+ago(2*time.Hour), "d1", `"opt_in":false,"topics":["sale"],"phone":null,"city":"Oslo"`), untimed)
	d.track(key, annLogsIn)
	d.track(key, identify(ann, "a3", `"plan":"pro"`))
	d.track(key, untimed, identify(ann+ago(150*time.Minute), "a4", `"opt_in":true,"phone":"+46"`))
	d.is("SELECT id, opt_in, topics HAS 'news' AS news, phone, city, plan FROM contacts", "ann,false,false,,Bergen,pro")
}

func TestLateRecordsUndoNothing(t *testing.T) {
	d, key := openSources(t, "", "WEBHOOK INTO contacts (id = c, opt_in = v) WITH (time = timestamp)")
	d.must("shop", "CREATE OBJECT plan (state TEXT)")
	plans := d.key("CREATE SOURCE plans WEBHOOK INTO plan (contact = c, id = o, state = s) WITH (time = timestamp)")
	post := func(age time.Duration, optIn bool, state string) {
		record := fmt.Sprintf(`{"c":"ann","o":"p","v":%v,"s":%q%s}`, optIn, state, ago(age))
		d.answers(http.StatusOK, "/v1/sources/web", key, record)
		d.answers(http.StatusOK, "/v1/sources/plans", plans, record)
	}
	const question = "SELECT contact.opt_in, state FROM plan"
	post(time.Hour, false, "canceled")
	post(2*time.Hour, true, "active")
	d.is(question, "false,canceled")
	d.must("shop", "UPSERT OBJECT plan 'p' FOR 'ann' (state = 'refunded')")
	post(time.Minute, true, "active")
	d.is(question, "true,refunded")
}

func TestRequestIsOneStep(t *testing.T) {
	d, key := openSources(t, "", "TRACKING")
	d.must("shop", "CREATE ATTRIBUTE email TEXT")
	d.must("shop", "CREATE EVENT viewed ID event_id")
	d.must("shop", "CREATE LIVE SEGMENT unseen AS email IS NOT NULL AND NEVER DID viewed")
	const email = `"email":"a@example.com"`
	d.track(key, event(device, "1", ""))
	d.track(key, identify(ann+","+device, "login", email))

	long := []string{identify(`"userId":"bob"`, "b", email)}
	for i := range 4200 {
		long = append(long, fmt.Sprintf(`{"type":"page","userId":"other","messageId":"%d"}`, i))
	}
	d.track(key, append(long, event(`"userId":"bob"`, "2", ""))...)

	// The request that has written the alias fails, and its sender repeats it.
	d.track(key, event(`"anonymousId":"tablet"`, "3", ""))
	if _, err := d.svc.Sources().Identify(t.Context(), d.node.Catalog().AllSources()[0], []source.Sender{{User: "cy", Visitor: "anon:tablet"}}); err != nil {
		t.Fatal(err)
	}
	d.track(key, identify(`"userId":"cy","anonymousId":"tablet"`, "again", email))

	d.track(key, identify(`"userId":"dee"`, "d", email))
	d.is("SELECT id FROM contacts WHERE ENTERED SEGMENT unseen WITHIN 1d", "dee")
}

func TestErasureLasts(t *testing.T) {
	d, key := openSources(t, "", "TRACKING")
	hook := d.key("CREATE SOURCE esp WEBHOOK INTO mail (contact = c, time = timestamp, event_id = e)")
	open := `{"c":"ann","e":"e1"` + ago(time.Hour) + `}`
	old := []string{
		event(device+ago(time.Hour), "1", `"n":1`), identify(ann+","+device+ago(time.Hour), "2", `"email":"ann@example.com"`),
		event(ann+ago(time.Hour), "3", `"n":"no number"`), identify(ann, "untimed", `"city":"Oslo"`), event(ann, "untimed too", ""),
		// A retry that keeps its first sentAt looks like a clock that is behind.
		identify(ann+strings.Replace(ago(time.Hour), "timestamp", "sentAt", 1)+ago(time.Hour), "retried", `"city":"Oslo"`),
	}
	for _, m := range old {
		d.track(key, m)
	}
	d.answers(http.StatusOK, "/v1/sources/esp", hook, open)
	d.must("shop", "DELETE CONTACT 'ann' NOW")
	d.ahead.Add(5)
	d.track(key, event(`"anonymousId":"phone"`+ago(time.Hour), "4", ""))
	for _, m := range append(old, identify(ann+`,"anonymousId":"phone"`+ago(time.Hour), "late login", "")) {
		d.track(key, m)
	}
	d.answers(http.StatusOK, "/v1/sources/esp", hook, open)
	d.answers(http.StatusOK, "/v1/sources/esp", hook, `{"c":"ann","timestamp":"some day"}`)
	d.tend(time.Second)
	d.is("SELECT id FROM contacts", "anon:phone")
	d.is("SHOW PARKED OF SOURCE web", "")
	d.is("SHOW PARKED OF SOURCE esp", "")
	d.figure("erased", "7")

	// She may come back, and what was erased still does not.
	d.track(key, identify(ann, "back", `"plan":"pro"`), old[1])
	d.is("SELECT plan, email FROM contacts WHERE id = 'ann'", "pro,")
	d.must("shop", "DELETE FROM contacts WHERE plan = 'pro'")
	d.track(key, event(ann+ago(0), "before the deletion", ""))
	d.is("COUNT id = 'ann'", "0")
}

func TestNumbersAreNeverLeftOut(t *testing.T) {
	d, key := openSources(t, "", "TRACKING")
	d.must("shop", "CREATE EVENT viewed (fixed DECIMAL(2), whole INT) ID event_id")
	d.track(key, event(ann, "1", `"revenue":25.5,"small":1.5,"large":1,"price":"19.90","product_id":17`))
	d.track(key, event(ann, "2", `"revenue":16.798319327731093,"small":0.19999999999998863,"large":1e30,"fixed":42.415,"whole":-2.5,"price":5,"product_id":"gift-card"`))
	d.is("SELECT sum(revenue) a, sum(small) b, max(large) > 1e29 c, sum(fixed) d, sum(whole) e, sum(price) f, max(product_id) g FROM viewed",
		"42.298319328,1.70,true,42.42,-3,24.90,gift-card")
	d.figure("rounded", "4")
	for _, name := range []string{"2026-12-24", "winter"} {
		d.track(key, `{"type":"page",`+ann+`,"context":{"campaign":{"name":"`+name+`"}}}`)
	}
	d.is("SHOW PARKED OF SOURCE web", "")
}

func TestElementsFollowTheirEvent(t *testing.T) {
	d, key := openSources(t, "", "TRACKING")
	d.must("shop", "CREATE EVENT viewed (order_id TEXT) ID order_id")
	for id, order := range []string{"o1", "o1", "o2"} {
		d.track(key, event(ann, fmt.Sprint(id), `"order_id":"`+order+`","currency":"EUR","products":[{"price":10},{"price":20}]`))
	}
	d.is("SELECT currency, sum(price) AS s FROM viewed_products GROUP BY 1", "EUR,60")
}

func TestNullClearsWhatCameFromItsObject(t *testing.T) {
	d, key := openSources(t, "", "TRACKING")
	d.track(key, identify(ann, "1", `"consent":{"email":true,"sms":{"day":true}},"consent_note":"flat","email_opt_in":true`))
	d.track(key, identify(ann, "2", `"consent":null,"email":null`))
	d.is("SELECT consent_email a, consent_sms_day b, consent_note c, email_opt_in d FROM contacts", ",,flat,true")

	group := func(id, traits string) string {
		return `{"type":"group",` + ann + `,"groupId":"` + id + `","traits":{` + traits + `}}`
	}
	const question = "SELECT group_id a, group_plan b FROM contacts"
	d.track(key, group("acme", `"plan":"enterprise"`))
	d.track(key, group("acme", ""))
	d.is(question, "acme,enterprise")
	d.track(key, group("tiny", `"name":"Tiny"`))
	d.is(question, "tiny,")
}

func TestContextTakesNothingOfTheBudget(t *testing.T) {
	d, key := openSources(t, "", "TRACKING WITH (new_properties = 1)")
	d.track(key, `{"type":"page",`+ann+`,"context":{"locale":"nb","page":{"path":"/"},"campaign":{"source":"s"}}}`)
	d.track(key, event(ann, "1", `"revenue":5`))
	d.is("SELECT sum(viewed.revenue) a, last(page).locale b FROM contacts", "5,nb")
	d.track(key, event(ann, "2", `"tax":1`))
	d.figure("error", "has made as many as it may")
}

func TestResentMessagesCompleteTheirEvents(t *testing.T) {
	d, key := openSources(t, "", "TRACKING")
	hook := d.key("CREATE SOURCE esp WEBHOOK INTO mail (contact = c, time = t, event_id = e, size = s)")
	d.track(key, event(ann, "1", `"size":1,"n":1`), identify(ann, "i1", `"age":1`))
	d.tend(time.Second)
	d.track(key, event(ann, "2", `"size":"XL","n":2`), event(ann, "3", `"n":"never"`),
		identify(ann, "i2", `"age":"old","plan":"trial"`), identify(ann, "i3", `"plan":"pro"`))
	d.answers(http.StatusOK, "/v1/sources/esp", hook, `{"c":"ann","t":"2026-01-01","e":"1","s":1}`)
	d.answers(http.StatusOK, "/v1/sources/esp", hook, `[{"c":"ann","t":"2026-01-01","e":"2","s":"XL"},{"c":"ann","t":"never","e":"3"}]`)
	for _, alter := range []string{"EVENT viewed size", "EVENT mail size", "ATTRIBUTE age"} {
		d.must("shop", "ALTER "+alter+" TYPE TEXT")
	}
	d.has("RESEND PARKED OF SOURCE web", "stored 2 parked, and 1 stay")
	d.has("RESEND PARKED OF SOURCE web", "stored 0 parked, and 1 stay")
	d.has("RESEND PARKED OF SOURCE esp", "stored 1 parked, and 1 stay")
	d.is("SELECT count(viewed) a, count(viewed[size = 'XL' AND n = 2]) b, count(mail) c, age, plan FROM contacts", "3,1,2,old,pro")
}

func TestRequestsToSourcesWaitForMemory(t *testing.T) {
	d, key := openSources(t, "", "TRACKING")
	w := d.svc.Sources()
	var releases []func()
	for range 100 << 30 / 8 / (64 << 20) {
		release, err := w.Reserve(t.Context(), 8<<20)
		if err != nil {
			t.Fatal(err)
		}
		releases = append(releases, release)
	}
	answered := make(chan struct{})
	go func() {
		defer close(answered)
		d.track(key, event(ann, "1", ""))
	}()
	select {
	case <-answered:
		t.Error("a request was decoded while others had all memory")
	case <-time.After(100 * time.Millisecond):
	}
	releases[0]()
	<-answered
	d.is("COUNT DID viewed", "1")
}

func TestSuppressionLastsUntilItIsLifted(t *testing.T) {
	testseed.SkipIfQuick(t)
	dir := t.TempDir()
	d, key := openSources(t, dir, "TRACKING")
	const erased, address = "erased-user-4711", "erased-4712@example.com"
	d.must("shop", "UPSERT CONTACT 'ben' SET email = 'ben@example.com'")
	store := filepath.Join(t.TempDir(), "store")
	if _, err := d.node.BackupToStore(t.Context(), store, false); err != nil {
		t.Fatal(err)
	}
	old := identify(`"userId":"cy"`+ago(time.Hour), "1", "")
	d.track(key, old, identify(`"userId":"`+erased+`"`, "2", `"email":"`+address+`"`))
	d.must("shop", "DELETE CONTACT 'cy' NOW")
	d.has("DELETE CONTACT '"+erased+"' NOW SUPPRESS (id, email)", "1 contact deleted; suppressed: id, email")
	d.must("shop", "DELETE CONTACT 'ben' NOW SUPPRESS (id, email)")
	d.has("UNSUPPRESS (id = 'ben', id = 'nobody')", "1 suppression lifted")
	d.stop()
	if paths := filesWith(dir, erased, address); paths != nil {
		t.Errorf("%v have the erased contact", paths)
	}

	// The backup is older than two of the contacts.
	for _, d := range []*sourceFrontend{serveSources(t, dir), serveSources(t, restoredBase(t, store))} {
		d.must("shop", "RENAME ATTRIBUTE email TO mail")
		for _, statement := range []string{
			"UPSERT CONTACT '" + erased + "'", "TRACK bought FOR '" + erased + "'", "UPSERT CONTACT 'new' SET mail = ' ERASED-4712@example.com'",
			"UPSERT CONTACT 'ben' SET mail = 'ben@example.com'",
		} {
			if r := d.ask("shop", statement, "csv"); r.status != http.StatusBadRequest || !strings.Contains(r.body, "UNSUPPRESS") {
				t.Errorf("%s: %d %s", statement, r.status, r.body)
			}
		}
		d.track(key, old, identify(`"userId":"`+erased+`",`+device, "3", `"a":[[]]`), identify(ann, "4", `"mail":"`+address+`","a":[[]]`))
		d.figure("suppressed", "2")
		d.is("SHOW PARKED OF SOURCE web", "")
		d.must("shop", "UPSERT CONTACT 'ben'")
		d.must("shop", "UNSUPPRESS (mail = '"+address+"')")
		d.must("shop", "UPSERT CONTACT 'new' SET mail = '"+address+"'")
		d.is("SELECT id FROM contacts ORDER BY id", "ben\nnew")
	}
}
