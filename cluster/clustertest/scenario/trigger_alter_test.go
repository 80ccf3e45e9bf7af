package scenario_test

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"reflect"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/webhook"
	"github.com/musterdb/muster/query/diag"
)

// notingReceiver is a receiver that notes each request as one line.
type notingReceiver struct {
	*httptest.Server
	mu     sync.Mutex
	lines  []string
	answer func(http.ResponseWriter, *http.Request) // nil answers 200
}

// withNotingReceiver lets the node post to a new notingReceiver, and no longer to the usual receiver.
func (f *clocked) withNotingReceiver(answer func(http.ResponseWriter, *http.Request)) *notingReceiver {
	r := &notingReceiver{answer: answer}
	r.Server = httptest.NewServer(r)
	f.Cleanup(r.Close)
	f.cfg.TriggerGuard, _ = webhook.NewGuard([]string{r.Listener.Addr().String()})
	f.restart()
	return r
}

func (r *notingReceiver) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	body, _ := io.ReadAll(req.Body)
	line := strings.Join(strings.Fields(fmt.Sprintf("%s %s %s %s", req.Method, req.RequestURI, req.Header.Get(webhook.TestHeader), body)), " ")
	r.mu.Lock()
	r.lines = append(r.lines, line)
	r.mu.Unlock()
	if r.answer != nil {
		r.answer(w, req)
	}
}

// take returns the lines since the last call.
func (r *notingReceiver) take() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	lines := strings.Join(r.lines, "\n")
	r.lines = nil
	return lines
}

func (f *clocked) answers(statement string, parts ...string) (answer string) {
	f.Helper()
	answer = mustDo(f.T, f.s, statement)
	for _, part := range parts {
		if !strings.Contains(answer, part) {
			f.Errorf("%s: the answer lacks %q:\n%s", statement, part, answer)
		}
	}
	return answer
}

func (f *clocked) trigger(name string) *catalog.Trigger {
	sch, _ := f.node.Catalog().Base("shop")
	return f.node.Catalog().Trigger(sch.Base, name)
}

// The oracle of each ALTER is the CREATE that says the same whole.
func TestAlterEqualsCreate(t *testing.T) {
	t.Parallel()
	f := newClocked(t)
	f.do(`UPSERT CONTACT 'old' SET tz = 'UTC', "it's" = 1; CREATE EVENT sent ()`)
	const secret = "secret = 'whsec_MDEyMzQ1Njc4OTAxMjM0NTY3ODkwMTIz'"
	const hook, topic = "POST 'https://u:p@hooks.example/it''s?t=1'", "PRODUCE 'kafka://broker.example:9092/topic'"
	const all = `fields = ("it's", age + 1 AS next), batch = 7, retry = 2m, headers = ('A' = 'it''s', 'B' = 'b'), method = 'PUT', path = '/{next}', ` +
		`body = '{"it''s": {contact}}', accept = (404, 409), causes = (write), after = 1h, expires = 2d, every = 1d, hours = 'Mon-Fri 09:00-20:00', zone = tz, ` +
		`rate = 5 PER 1s, brake = 9 PER 1m, cap = coalesce(score, 3) PER 7d, channel = "my mail", ` + secret
	for i, c := range []struct{ before, alter, after string }{
		{hook + " WITH (" + all + ")", "POST 'https://other.example'", "POST 'https://other.example' WITH (" + all + ")"},
		{hook + " WITH (" + all + ")", "SET (after = 2h)", hook + " WITH (" + strings.Replace(all, "after = 1h", "after = 2h", 1) + ")"},
		{hook + " WITH (" + all + ")", "UNSET (every, accept) SET (once = TRUE)", hook + " WITH (" + strings.NewReplacer("every = 1d", "once = TRUE", "accept = (404, 409), ", "").Replace(all) + ")"},
		{hook + " WITH (cap = score PER 1d, batch = 5, " + secret + ")", "UNSET (cap, batch)", hook + " WITH (" + secret + ")"},
		{hook + " WITH (fields = (age, score), headers = ('A' = 'a', 'B' = 'b'), " + secret + ")", "UNSET (fields = (age), headers = ('a')) ADD (fields = (tz, 1 AS score), headers = ('C' = 'c'))",
			hook + " WITH (fields = (1 AS score, tz), headers = ('B' = 'b', 'C' = 'c'), " + secret + ")"},
		{hook + " WITH (fields = (age, 1 AS one), headers = ('A' = 'a', 'B' = 'b'), " + secret + ")", "UNSET (fields = (one)) ADD (headers = ('b' = 'new'))",
			hook + " WITH (fields = (age), headers = ('A' = 'a', 'B' = 'new'), " + secret + ")"},
		{hook + " WITH (fields = (age), headers = ('A' = 'a'))", "SET (fields = (tz), headers = ('B' = 'b'), " + secret + ")", hook + " WITH (fields = (tz), headers = ('B' = 'b'), " + secret + ")"},
		{topic + " WITH (tls = true, sasl = plain, user = 'Ann', password = 'it''s')", "SET (user = 'Bob')", topic + " WITH (tls = true, sasl = plain, user = 'Bob', password = 'it''s')"},
		{hook + " WITH (headers = ('A' = 'a'))", topic + " UNSET (headers)", topic},
	} {
		altered, created := fmt.Sprint("altered ", i), fmt.Sprint("created", i)
		f.answers(`CREATE TRIGGER "` + altered + `" ON SEGMENT adult LEFT ` + c.before)
		f.answers(`ALTER TRIGGER "`+altered+`" `+c.alter, "changed")
		f.answers("CREATE TRIGGER " + created + " ON SEGMENT adult LEFT " + c.after)
		if got, want := f.trigger(altered).TriggerDefinition, f.trigger(created).TriggerDefinition; !reflect.DeepEqual(got, want) {
			t.Errorf("ALTER TRIGGER %s gives\n%+v, want\n%+v", c.alter, got, want)
		}
	}
}

// A form that may not read the URL and the headers can still change the direction, the delay and the condition.
func TestAlterWhatFires(t *testing.T) {
	t.Parallel()
	f := newClocked(t)
	f.do("CREATE EVENT cart (amount INT); CREATE EVENT other ()")
	const rest = " POST 'https://hooks.example/key' WITH (headers = ('A' = 'a'), expires = 2d, secret = 'whsec_MDEyMzQ1Njc4OTAxMjM0NTY3ODkwMTIz')"
	for i, c := range []struct{ before, after string }{
		{"ON SEGMENT adult LEFT", "ON SEGMENT adult ENTERED"},
		{"ON SEGMENT adult LEFT", "ON SEGMENT adult"},
		{"ON EVENT cart", "ON EVENT cart AS c AFTER 2h WHERE c.amount > 5"},
		{"ON EVENT cart AFTER 2h WHERE amount > 5", "ON EVENT cart WHERE age > 18"},
	} {
		altered, created := fmt.Sprint("altered", i), fmt.Sprint("created", i)
		f.answers("CREATE TRIGGER " + altered + " " + c.before + rest)
		f.answers("ALTER TRIGGER "+altered+" "+c.after, "changed")
		f.answers("CREATE TRIGGER " + created + " " + c.after + rest)
		if got, want := f.trigger(altered).TriggerDefinition, f.trigger(created).TriggerDefinition; !reflect.DeepEqual(got, want) {
			t.Errorf("ALTER TRIGGER %s gives\n%+v, want\n%+v", c.after, got, want)
		}
	}
	f.refuses("ALTER TRIGGER altered2 ON EVENT other", "is on the event cart")
	f.refuses("ALTER TRIGGER altered0 ON EVENT cart", "is on another segment")
}

func TestReceiverOfAnotherTrigger(t *testing.T) {
	t.Parallel()
	f := newClocked(t)
	f.do(`CREATE TRIGGER "step 1" ON SEGMENT adult ENTERED POST 'https://u:p@hooks.example/key' WITH (headers = ('A' = 'a'), batch = 7)`)
	f.do("CREATE TRIGGER topic ON SEGMENT adult PRODUCE 'kafka://broker.example:9092/topic'")
	if answer := f.answers("CREATE TRIGGER next ON SEGMENT adult LEFT POST 'trigger:step 1'", "created"); strings.Contains(answer, "whsec") {
		t.Errorf("the answer shows a secret: %s", answer)
	}
	first := f.trigger("step 1")
	f.do(`DROP TRIGGER "step 1"`)
	f.restart()
	next := f.trigger("next")
	if next.URL != first.URL || next.Secret != first.Secret || next.Headers["A"] != "a" || next.Batch == first.Batch {
		t.Errorf("the copy of\n%+v is\n%+v", first.TriggerDefinition, next.TriggerDefinition)
	}
	const create = "CREATE TRIGGER t ON SEGMENT adult POST "
	f.refuses(create+"'trigger:step 1'", "no trigger")
	f.refuses(create+"'trigger:topic'", "produces to a topic")
	f.refuses(create+"'trigger:next' WITH (headers = ('B' = 'b'))", "those of the trigger next")
}

func TestAlterKeepsTheRest(t *testing.T) {
	t.Parallel()
	f := newClocked(t)
	f.do("CREATE TRIGGER t" + f.entered + " WITH (after = 1h, once = TRUE); ROTATE SECRET OF TRIGGER t")
	before := f.trigger("t")
	f.set(20, "a")
	f.shows("| 1 | after 1 |")
	f.do("ALTER TRIGGER t ADD (fields = (age))")
	f.restart()
	f.pass(time.Hour)
	f.gets(1, `a:entered{"age":20}`)
	if after := f.trigger("t"); after.Secret != before.Secret || len(after.OldSecrets) != 1 {
		t.Error("the secrets have changed")
	}
	for statement, want := range map[string]string{
		"ALTER TRIGGER t":                                "changes nothing",
		"ALTER TRIGGER u SET (batch = 1)":                "no trigger",
		"ALTER TRIGGER t UNSET (secret)":                 "ROTATE SECRET",
		"ALTER TRIGGER t UNSET (fields = (score))":       "none of that name",
		"ALTER TRIGGER t SET (url = 'u')":                "follows POST",
		"ALTER TRIGGER t ADD (batch = 1)":                "write SET",
		"ALTER TRIGGER t WITH (batch = 1)":               "SET (option",
		"ALTER TRIGGER t SET (every = 1d)":               "leave one out",
		"ALTER TRIGGER t POST 'http://127.0.0.1:1/'":     "--trigger-hosts",
		"ALTER TRIGGER t SET (path = '/{nothing_else}')": "no field nothing_else",
	} {
		f.refuses(statement, want)
	}
	f.answers("EXPLAIN ENGLISH ALTER TRIGGER t POST 'https://example.com' UNSET (once) ADD (headers = ('A' = 'a'))", "stays as it is, but for: receiver, headers, once.")
	// The mistake is found at a stored option, which has no place in the caller's text.
	f.do("ALTER TRIGGER t SET (expires = 2h)")
	const longer = "ALTER TRIGGER t SET (after = 3h)"
	if err, ok := errors.AsType[*diag.Error](f.s.Check(t.Context(), "shop", longer).Err); !ok || err.Span.End > len(longer) {
		t.Errorf("%s: %+v", longer, err)
	}
}

func TestAltersAtOnceLoseNothing(t *testing.T) {
	t.Parallel()
	f := newClocked(t)
	f.do("CREATE TRIGGER t" + f.entered)
	var all sync.WaitGroup
	for i := range 6 {
		all.Go(func() {
			if _, err := do(f.s, fmt.Sprintf("ALTER TRIGGER t ADD (headers = ('H%d' = 'x'))", i)); err != nil {
				t.Error(err)
			}
		})
	}
	all.Wait()
	if got := f.trigger("t").Headers; len(got) != 6 {
		t.Errorf("the headers are %v, want six", got)
	}
}

func TestDryRunSaysWhatAChangeReleases(t *testing.T) {
	t.Parallel()
	f := newClocked(t)
	f.do("UPSERT CONTACT 'west' SET tz = '-10:00'; CREATE TRIGGER t" + f.entered + " WITH (after = 1d, once = TRUE)")
	f.set(20, "stale")
	f.pass(3 * time.Hour)
	f.set(20, "a", "b", "west")
	f.pass(time.Hour)
	f.set(20, "new")
	f.shows("| 5 | after 5 |")
	before := f.trigger("t").Revision
	f.answers("ALTER TRIGGER t UNSET (after, once) SET (batch = 50) WITH (dry_run)",
		"would be changed; it would no longer have after = 1d, once = TRUE; of 5 waiting transitions that would release 5, hold back 0 and leave 0 waiting")
	const alter = "ALTER TRIGGER t SET (after = 30m, expires = 2h, hours = '09:00-20:00', zone = tz)"
	f.answers(alter+" WITH (dry_run)", "would be changed; of 5 waiting transitions that would release 2, hold back 1 and leave 2 waiting")
	f.answers("CREATE TRIGGER u"+f.entered+" WITH (dry_run)", "trigger u would be created")
	if f.trigger("t").Revision != before || f.trigger("u") != nil {
		t.Error("a dry run has changed something")
	}
	f.warns(alter, "2 transitions that waited may go out now")
	f.gets(2, "a:entered", "b:entered")
	f.shows("| 2 | after 1, hours 1 | 1 | expires 1")
}

func TestLongerMemoryOfMailsTreatsAllAlike(t *testing.T) {
	for before, after := range map[string]string{"every = 1h": "UNSET (every) SET (once = TRUE)", "cap = 1 PER 1h": "SET (cap = 1 PER 1d)"} {
		t.Run(before, func(t *testing.T) {
			t.Parallel()
			f := newClocked(t)
			f.do("CREATE TRIGGER t" + f.entered + " WITH (" + before + ")")
			// The later mail drops the expired ones of its own shard, and of no other.
			early := []string{"a", "b", "c", "d", "e", "f"}
			entries := strings.Fields(strings.Join(early, ":entered ") + ":entered")
			f.set(20, early...)
			f.gets(6, entries...)
			f.pass(2 * time.Hour)
			f.set(20, "later")
			f.gets(7, "later:entered")
			f.warns("ALTER TRIGGER t "+after, "no mail from before "+time.UnixMilli(f.now.Load()).UTC().Add(-time.Hour).Format("2006-01-02T15:04"))
			f.reenter(append(early, "later")...)
			f.gets(13, entries...)
			option := after[strings.LastIndex(after, "(")+1:]
			f.shows("| 1 | " + option[:3])
		})
	}
}

func TestSkipSparesWhatHappensAfterTheClockWasSetBack(t *testing.T) {
	for _, options := range []string{"batch = 5", "once = TRUE"} {
		t.Run(options, func(t *testing.T) {
			t.Parallel()
			f := newClocked(t)
			f.do("CREATE TRIGGER t" + f.entered + " WITH (" + options + "); PAUSE TRIGGER t")
			f.set(20, "before")
			f.pass(time.Minute)
			f.do("RESUME TRIGGER t SKIP BEFORE now()")
			f.shows("skips what was to be sent before 2")
			f.pass(-time.Hour)
			f.set(20, "after")
			f.gets(1, "after:entered")
		})
	}
}

func TestCapFromAnAttribute(t *testing.T) {
	t.Parallel()
	f := newClocked(t)
	f.do("UPSERT CONTACT 'none' SET most = 0; UPSERT CONTACT 'two' SET most = 2; CREATE TRIGGER t" + f.entered + " WITH (cap = coalesce(most, 1) PER 1d)")
	f.reenter("none", "two", "usual")
	f.gets(2, "two:entered", "usual:entered")
	f.reenter("two", "usual")
	f.gets(3, "two:entered")
	f.reenter("two")
	f.shows("| 3 | cap 3")
	f.do("UPSERT CONTACT 'two' SET most = 3.5") // which widens the attribute
	f.reenter("two")
	f.gets(4, "two:entered")
	f.refuses("DROP ATTRIBUTE most", "has the caps of the trigger")
	f.refuses("ALTER TRIGGER t SET (cap = id PER 1d)", "cannot hold a cap")
}

func TestHoursWithWeekdays(t *testing.T) {
	t.Parallel()
	f := newClocked(t)
	tomorrow := time.UnixMilli(f.now.Load()).UTC().AddDate(0, 0, 1).Weekday()
	f.do(fmt.Sprintf("CREATE TRIGGER t%s WITH (hours = '%s 09:00-20:00')", f.entered, tomorrow))
	f.set(20, "a")
	f.shows("| 1 | hours 1 |")
	f.backUp()()
	f.lists("t", "-07-02 09:00:00")
	f.pass(21 * time.Hour)
	f.gets(1, "a:entered")
}

func TestTestTrigger(t *testing.T) {
	t.Parallel()
	f := newClocked(t)
	r := f.withNotingReceiver(func(w http.ResponseWriter, req *http.Request) {
		if req.Method == http.MethodDelete {
			w.WriteHeader(http.StatusUnauthorized)
		}
		fmt.Fprintf(w, "no key %s for %s", strings.TrimPrefix(req.Header.Get("Authorization"), "Bearer "), req.URL.Path)
	})
	post := " POST '" + r.URL + "/token-of-url' WITH (headers = ('Authorization' = 'Bearer token-of-header'), fields = (age), "
	f.do("CREATE TRIGGER t ON SEGMENT adult ENTERED" + post + "once = TRUE, hours = '03:00-04:00'); PAUSE TRIGGER t")
	answer := f.answers("TEST TRIGGER t FOR 'old'", "accepted | 200 | no key … for …", "POST | "+r.URL+"/… | Muster-Test: true", "Authorization: …", `"contact":"old"`, `"age":70`)
	if got := r.take(); strings.Contains(answer, "token") || !strings.Contains(got, "POST /token-of-url true {") || !strings.Contains(got, `"test":true`) {
		t.Errorf("the receiver got %s, and the answer is\n%s", got, answer)
	}
	f.answers("TEST TRIGGER t", `"contact":"test"`, `"age":null`)
	f.refuses("TEST TRIGGER t FOR 'nobody'", "no contact")
	f.refuses("TEST TRIGGER t LEFT", "does not send")

	// The test was no mail.
	f.do("ALTER TRIGGER t UNSET (hours); RESUME TRIGGER t")
	f.reenter("old")
	f.shows("active | 1 | 0 |")
	f.do("DROP TRIGGER t; CREATE TRIGGER t ON SEGMENT adult" + post + "left_method = 'DELETE', left_path = '/{age}', left_body = '')")
	r.take()
	f.answers("TEST TRIGGER t LEFT FOR 'old' WITH (dry_run)", "not sent", "DELETE | "+r.URL+"/…/20")
	f.answers("TEST TRIGGER t LEFT FOR 'old'", "failed | 401 |", "401 Unauthorized")
	f.refuses("TEST TRIGGER t LEFT", "needs age")
	f.cfg.TriggerGuard = webhook.Guard{}
	f.restart()
	f.answers("TEST TRIGGER t", "failed", "--trigger-hosts")
	if got := r.take(); got != "DELETE /token-of-url/20 true" {
		t.Errorf("the receiver got\n%s", got)
	}
}

func TestAlterAndTestUnderRolesAndMasks(t *testing.T) {
	root := openService(t)
	const on = " ON SEGMENT big POST 'https://example.test/' WITH ("
	converse(t, root, watchable+"\nCREATE ATTRIBUTE mail TEXT PERSONAL\nCREATE ATTRIBUTE most INT PERSONAL"+
		"\nCREATE TRIGGER hashed"+on+"fields = (sha256(mail) AS hash))\nCREATE TRIGGER plain"+on+"headers = ('A' = 'a'))\nPAUSE TRIGGER hashed\nPAUSE TRIGGER plain")
	s := withToken(t, root, "w ROLES export, define ON shop")
	for _, statement := range []string{
		"TEST TRIGGER hashed WITH (dry_run)", "ALTER TRIGGER hashed SET (batch = 1)", "ALTER TRIGGER hashed UNSET (fields)",
		"ALTER TRIGGER plain ADD (fields = (md5(mail) AS hash))", "ALTER TRIGGER plain SET (cap = most PER 1d)",
		"SELECT sha256(mail) FROM contacts", "COUNT md5(mail) = 'x'",
		"ALTER TRIGGER plain POST 'https://other.test/'", "ALTER TRIGGER plain POST 'https://other.test/' ADD (headers = ('B' = 'b'))",
	} {
		if _, err := do(s, statement); !hasCode(err, diag.Forbidden) {
			t.Errorf("%s: %v, want a refusal", statement, err)
		}
	}
	mustDo(t, s, "ALTER TRIGGER plain POST 'https://example.test/other'")
	mustDo(t, s, "ALTER TRIGGER plain POST 'https://other.test/' ADD (headers = ('a' = 'mine'))")
}
