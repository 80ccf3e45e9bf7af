package httpd

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/csv"
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/clustertest/stories"
	"github.com/musterdb/muster/cluster/intake/source"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/testseed"
)

// sourceFrontend serves a node whose clock can be put forward, and whose sources are tended only when a test asks.
type sourceFrontend struct {
	*frontend
	node  *node.Node
	svc   *api.Service
	ahead atomic.Int64 // ms
	used  atomic.Int64 // GiB of 100
	stop  func()
}

func serveSources(t *testing.T, dir string) *sourceFrontend {
	d := &sourceFrontend{}
	var err error
	d.node, err = node.Open(node.Config{
		Dir: dir, Clock: func() int64 { return time.Now().UnixMilli() + d.ahead.Load() },
		Memory: 100 << 30, Resident: func() int64 { return d.used.Load() << 30 },
	})
	if err != nil {
		t.Fatal(err)
	}
	d.svc = api.New(d.node, api.Config{})
	srv := httptest.NewServer(New(d.svc, Config{}))
	d.frontend, d.stop = &frontend{t, srv.URL}, sync.OnceFunc(func() {
		srv.Close()
		if err := d.node.Close(context.Background()); err != nil {
			t.Error(err)
		}
	})
	t.Cleanup(d.stop)
	return d
}

// openSources returns a frontend with the base shop, and the key of its source web.
func openSources(t *testing.T, dir, definition string) (*sourceFrontend, string) {
	t.Parallel()
	d := serveSources(t, dir)
	d.must("", "CREATE BASE shop WITH (spread = 4)")
	return d, d.key("CREATE SOURCE web " + definition)
}

var sourceKey = regexp.MustCompile(`msk_\w+`)

func (d *sourceFrontend) key(statement string) string {
	d.t.Helper()
	return sourceKey.FindString(d.must("shop", statement))
}

func (d *sourceFrontend) answers(status int, path, key, body string, headers ...string) reply {
	d.t.Helper()
	r := d.send("POST", path, strings.NewReader(body), append(headers, "Authorization", basic(key+":"))...)
	if r.status != status {
		d.t.Errorf("%s %.100s: %d %s, want %d", path, body, r.status, r.body, status)
	}
	return r
}

func (d *sourceFrontend) track(key string, messages ...string) {
	d.t.Helper()
	d.answers(http.StatusOK, "/v1/batch", key, `{"batch":[`+strings.Join(messages, ",")+`]}`)
}

// has asks a question whose answer must have some texts.
func (d *sourceFrontend) has(question string, texts ...string) {
	d.t.Helper()
	got := d.must("shop", question)
	for _, want := range texts {
		if !strings.Contains(got, want) {
			d.t.Errorf("%s lacks %s:\n%s", question, want, got)
		}
	}
}

func (d *sourceFrontend) tend(after time.Duration) {
	d.t.Helper()
	d.ahead.Add(after.Milliseconds())
	if err := d.svc.Sources().Tend(d.t.Context()); err != nil {
		d.t.Fatal(err)
	}
}

func event(who, id, properties string) string {
	return fmt.Sprintf(`{"type":"track","event":"Viewed",%s,"messageId":%q,"properties":{%s}}`, who, id, properties)
}

const (
	ann         = `"userId":"ann"`
	device      = `"anonymousId":"device"`
	annLogsIn   = `{"type":"identify",` + ann + `,` + device + `}`
	allContacts = "SELECT id, count(viewed) FROM contacts ORDER BY id"
)

func TestStoriesOfIdentity(t *testing.T) {
	d, key := openSources(t, "", "TRACKING")
	people := stories.People(6, time.Now().Add(-time.Hour))
	var wg sync.WaitGroup
	var sent atomic.Int64
	for _, p := range people {
		wg.Go(func() {
			p.Tell(func(body string) {
				if d.answers(http.StatusOK, "/v1/batch", key, body); sent.Add(1)%5 == 0 {
					d.answers(http.StatusOK, "/v1/batch", key, body)
				}
			})
		})
	}
	wg.Wait()
	d.tend(0) // a slow machine may have left a merge to the server
	d.is(stories.Query, stories.Outcome(people))
}

// TestVisitorWhoWritesDuringTheLogin takes the steps of two requests in the order in which the login finds nothing to merge.
func TestVisitorWhoWritesDuringTheLogin(t *testing.T) {
	for name, senderStays := range map[string]bool{"the sender merges": true, "the sender gives up": false} {
		t.Run(name, func(t *testing.T) {
			d, key := openSources(t, "", "TRACKING")
			w, src := d.svc.Sources(), d.node.Catalog().AllSources()[0]
			who, err := w.Identify(t.Context(), src, []source.Sender{{Visitor: "anon:device"}})
			if err != nil {
				t.Fatal(err)
			}
			d.track(key, annLogsIn)
			d.tend(0) // it finds nothing, and must look again
			d.must("shop", "TRACK viewed FOR 'anon:device'")
			if !senderStays {
				d.tend(time.Hour)
			} else if err := w.Settle(t.Context(), src, who.Unsure); err != nil {
				t.Fatal(err)
			}
			d.is(allContacts, "ann,1")
		})
	}
}

func TestAliasJoinsNoTwoUsers(t *testing.T) {
	d, key := openSources(t, "", "TRACKING")
	d.track(key, event(`"userId":"bob"`, "1", ""), event(device, "2", ""))
	d.track(key, `{"type":"alias",`+ann+`,"previousId":"bob"}`, `{"type":"alias",`+ann+`,"previousId":"device"}`)
	d.is(allContacts, "ann,1\nbob,1")
	d.has("SHOW PARKED OF SOURCE web", "ann,\"the previousId is that of a known contact")

	d.must("shop", "MERGE CONTACT 'ann' INTO 'bob'")
	d.track(key, event(device, "3", ""))
	d.is(allContacts, "bob,3")
}

func TestLateEventDoesNotBringAFormerOwnerBack(t *testing.T) {
	d, key := openSources(t, "", "TRACKING")
	late := func(id string) string { return event(device+`,"timestamp":"2026-01-01T00:00:00Z"`, id, "") }
	for _, user := range []string{"ann", "bob", "cy"} {
		d.track(key, `{"type":"identify","userId":"`+user+`",`+device+`}`)
		d.ahead.Add(time.Minute.Milliseconds())
	}
	d.must("shop", "MERGE CONTACT 'bob' INTO 'dan'")
	d.track(key, late("1"))
	d.is(allContacts, "ann,0\ncy,0\ndan,1")
	d.must("shop", "DELETE FROM contacts WHERE DID viewed")
	d.track(key, late("2"), event(device, "3", "")) // the first was the deleted contact's
	d.is(allContacts, "ann,0\nanon:device,1\ncy,0")
}

func TestValuesThatDoNotFitAreParked(t *testing.T) {
	d, key := openSources(t, "", "TRACKING")
	d.track(key, event(ann, "1", `"total":3,"at":"2026-01-02","ok":true`))
	bad := event(ann, "3", `"total":"n/a","note":"kept"`)
	d.track(key, event(ann, "2", `"total":59.970000000000006,"at":"2026-01-02T03:04:05Z"`), bad, `{"type":"track"}`, `{"a":tru}`)
	d.track(key, bad, `{"type":"identify",`+ann+`,"traits":{"createdAt":"2020-01-02T00:00:00Z","tags":["a"]}}`)
	d.is("SELECT count(*), sum(total), count(note) FROM viewed", "3,62.97,1")
	d.is("SELECT year(created_at), tags HAS 'a' FROM contacts", "2020,true")
	d.has("SHOW EVENTS", "viewed,total,DECIMAL(2)", "viewed,at,TIMESTAMP", "viewed,ok,BOOL")
	d.has("SHOW PARKED OF SOURCE web", ",ann,\"the value of total is left out, because it is no DECIMAL(2); ALTER EVENT viewed total TYPE TEXT", "n/a", ",,the message has neither")
	d.has("SHOW SOURCES", "web,tracking,,running,", ",7,4,1,3,0,")
	if r := d.send("GET", "/metrics", nil); !strings.Contains(r.body, `muster_source_parked_total{base="shop",source="web"} 3`) || !strings.Contains(r.body, "muster_bases 1") {
		t.Errorf("the metrics lack the source:\n%s", r.body)
	}
	d.is("DROP PARKED OF SOURCE web", "source web dropped 3 parked")
	d.track(key, bad)
	d.tend(catalog.KeepParked + time.Hour)
	d.is("SHOW PARKED OF SOURCE web", "")
}

func TestAValueThatDoesNotFitKeepsNoOtherOut(t *testing.T) {
	d, key := openSources(t, "", "TRACKING")
	d.track(key, event(ann, "1", `"a":1,"b":1,"at":"2026-01-02"`))
	d.track(key, event(ann, "2", `"a":"n/a","b":0.3333333333333333,"at":"never"`), event(ann, "3", `"a":2.5,"b":2.5,"at":"2026-01-02T03:04:05Z"`))
	d.is("SELECT sum(a), sum(b), count(at) FROM viewed", "3.50,3.833333333,2")
}

func TestTextsAreNumbersOnlyIfNothingIsLost(t *testing.T) {
	d, key := openSources(t, "", "TRACKING")
	d.must("shop", "CREATE EVENT viewed (month INT) ID event_id")
	d.track(key, event(ann, "1", `"zip":12345,"price":10`))
	d.track(key, event(ann, "2", `"zip":"01234","price":"12.50","month":"09"`), event(ann, "3", `"zip":"+47"`), event(ann, "4", `"zip":"20000","price":"0.5"`))
	d.is("SELECT sum(zip), sum(price), sum(month) FROM viewed", "32345,23.00,9")
	d.has("SHOW PARKED OF SOURCE web", "ALTER EVENT viewed zip TYPE TEXT", "01234", "+47")
}

// TestEventTakesNoNameOfAnAttribute: count(email) would count the events from then on.
func TestEventTakesNoNameOfAnAttribute(t *testing.T) {
	d, key := openSources(t, "", "TRACKING")
	d.must("shop", "CREATE ATTRIBUTE email TEXT")
	d.track(key, event(ann, "1", ""), `{"type":"track",`+ann+`,"event":"Email","properties":{"a":1}}`, `{"type":"track",`+ann+`,"event":"id"}`)
	d.is("SELECT count(*), count(id), count(email) FROM contacts", "1,1,0")
	d.has("SHOW PARKED OF SOURCE web", "CREATE EVENT email ID event_id")
	d.must("shop", "CREATE EVENT email ID event_id")
	d.track(key, d.parked("web")...)
	d.is("SELECT a FROM email", "1")
}

// TestRepeatedMessageTakesNoMoreMemory: a shard keeps the texts of the events that it drops, and no option would bound those.
func TestRepeatedMessageTakesNoMoreMemory(t *testing.T) {
	d, key := openSources(t, "", "TRACKING")
	const repetitions, size = 40, 30_000
	for round := range repetitions {
		var messages []string
		for i := range repetitions / (round + 1) {
			messages = append(messages, fmt.Sprintf(`{"messageId":"same",%s,"try":"%d/%d%s"}`, ann, round, i, strings.Repeat("x", size)))
		}
		d.track(key, messages...)
	}
	d.track(key, `{"messageId":"same","userId":"bob"}`)
	_, total, _ := strings.Cut(d.must("", "SHOW STORAGE"), "shop (sources),total,")
	taken, err := strconv.Atoi(regexp.MustCompile(`\d+`).FindString(total))
	if parked := len(d.parked("web")); err != nil || parked != 2 || taken > repetitions*size/2 {
		t.Errorf("%d parked messages take %d bytes: %v", parked, taken, err)
	}
}

func TestSendersWaitForAMappingThatIsBroken(t *testing.T) {
	d, _ := openSources(t, "", "TRACKING")
	d.must("shop", "CREATE LIST nordic ('NO')")
	key := d.key("CREATE SOURCE crm WEBHOOK INTO contacts (id = who, near = country IN LIST nordic)")
	const record = `{"who":"ann","country":"NO"}`
	d.must("shop", "DROP LIST nordic")
	d.answers(http.StatusServiceUnavailable, "/v1/sources/crm", key, record)
	d.has("SHOW SOURCES", "failing", "there is no list nordic")
	d.must("shop", "CREATE LIST nordic ('NO')")
	d.answers(http.StatusOK, "/v1/sources/crm", key, record)
	d.is("SELECT id, near FROM contacts", "ann,true")
	d.is("SHOW PARKED OF SOURCE crm", "")
}

func TestUnreadableMessageIsParkedWithItsContact(t *testing.T) {
	d, key := openSources(t, "", "TRACKING WITH (anonymous = none)")
	deep := `{"properties":` + strings.Repeat(`{"a":`, 20) + "1" + strings.Repeat("}", 20)
	d.track(key, annLogsIn, deep+","+ann+"}", deep+","+device+"}", `{"context":{"a":undefined},"userId":7}`, deep+`,"anonymousId":"stranger"}`)
	if parked := d.parked("web"); len(parked) != 3 {
		t.Errorf("parked are %q", parked)
	}
	d.must("shop", "DELETE CONTACT 'ann'")
	d.must("shop", "DELETE CONTACT '7'")
	d.is("SHOW PARKED OF SOURCE web", "")
}

// TestParkedMessagesHaveNoKeys: who may read them need not be allowed to write.
func TestParkedMessagesHaveNoKeys(t *testing.T) {
	d, key := openSources(t, "", "TRACKING")
	d.answers(http.StatusOK, "/v1/t", "", `{"writeKey":"`+key+`",`+ann+`}`)
	if parked := d.parked("web"); len(parked) != 1 || strings.Contains(parked[0], key) {
		t.Errorf("parked are %q", parked)
	}
}

// TestNoValueFailsABatch sends awkward values to names of every type, and to new ones. The rows have few names in common.
func TestNoValueFailsABatch(t *testing.T) {
	d, key := openSources(t, "", "TRACKING")
	names, declared := []string{"created_at"}, []string{}
	for _, typ := range []string{"BOOL", "INT", "FLOAT", "DECIMAL(18)", "TEXT", "DATE", "TIMESTAMP", "SET", "KEY"} {
		names = append(names, fmt.Sprint("old", len(names)))
		declared = append(declared, names[len(names)-1]+" "+typ)
		d.must("shop", "CREATE ATTRIBUTE "+declared[len(declared)-1])
	}
	d.must("shop", "CREATE EVENT viewed ("+strings.Join(declared, ", ")+")")
	var messages []string
	for i, value := range []string{
		`9223372036854775807`, `-9223372036854775808`, `1e999`, `1e-999`, `-0.0`, `1e308`, `123456789012345678901234567890`, `0.1234567890123456789`, `"NaN"`, `"Inf"`,
		`"0000-01-01"`, `"0001-01-01T00:00:00+14:00"`, `"9999-12-31T23:59:59.999-12:00"`, `"2026-02-30"`, `"\u0000\ud800"`, "\"\xff\"", `""`, `[""]`, `[]`, `{}`, `null`, `true`,
		`["` + strings.Repeat("x", 5000) + `"]`,
	} {
		for k, name := range append(names, fmt.Sprint("new", i)) {
			who := fmt.Sprintf(`"userId":"%d/%d"`, i, k)
			messages = append(messages, fmt.Sprintf(`{"type":"identify",%s,"traits":{%q:%s}}`, who, name, value), event(who, "", fmt.Sprintf("%q:%s", name, value)))
		}
	}
	for i := range 300 {
		messages = append(messages, event(ann, fmt.Sprint(i), fmt.Sprintf(`"sparse%d":%d`, i%150, i)))
	}
	d.track(key, messages...)
	d.is("SELECT count(*), sum(sparse0), sum(sparse149) FROM viewed", "553,150,448")
	if got := d.must("shop", "SELECT * FROM contacts"); strings.Count(got, "/") != 253 {
		t.Errorf("the contacts are\n%s", got)
	}
}

func TestBudgetOfNames(t *testing.T) {
	d, key := openSources(t, "", "TRACKING WITH (new_attributes = 2, new_events = 1, new_properties = 1)")
	var wg sync.WaitGroup
	for i := range 6 {
		wg.Go(func() {
			d.track(key, fmt.Sprintf(`{"type":"identify",%s,"traits":{"a%d":1}}`, ann, i), fmt.Sprintf(`{"type":"track",%s,"event":"e%d"}`, ann, i))
		})
	}
	wg.Wait()
	sch, _ := d.node.Schema("shop")
	if len(sch.Attrs) != 2 || len(sch.Events) != 1 {
		t.Fatalf("the source has made %d attributes and %d event types", len(sch.Attrs), len(sch.Events))
	}
	d.has("SHOW PARKED OF SOURCE web", "raise its option new_attributes", "raise its option new_events")
	d.must("shop", "DROP EVENT "+sch.Events[0].Name)
	d.track(key, event(ann, "1", `"a":1,"b":2`))
	d.is("SELECT a FROM viewed", "1")
	d.has("SHOW PARKED OF SOURCE web", "there is no property b")

	d.must("", "CREATE BASE strict WITH (schema = strict, spread = 1)")
	d.track(sourceKey.FindString(d.must("strict", "CREATE SOURCE s TRACKING")), event(ann, "1", ""), `{"type":"identify",`+ann+`,"traits":{"a":1}}`)
	if got := d.must("strict", "SHOW PARKED OF SOURCE s"); strings.Count(got, "the base is strict") != 2 || d.must("strict", "COUNT") != "1" {
		t.Errorf("a strict base has parked:\n%s", got)
	}
}

// TestParkedRecordTakesNothingOfTheBudget: a name that was never made cannot be dropped to get it back.
func TestParkedRecordTakesNothingOfTheBudget(t *testing.T) {
	d, key := openSources(t, "", "WEBHOOK INTO contacts WITH (new_attributes = 2)")
	d.answers(http.StatusOK, "/v1/sources/web", key, `{"id":"ann","a":1,"b":1,"c":1}`)
	d.answers(http.StatusOK, "/v1/sources/web", key, `{"id":"cy","e":1,"f":2}`)
	d.is("SELECT id, e, f FROM contacts", "cy,1,2")
}

func TestAnswersOfSources(t *testing.T) {
	d, key := openSources(t, "", "TRACKING WITH (rate = 1)")
	hook, one := d.key("CREATE SOURCE hook WEBHOOK INTO contacts"), `{"batch":[`+event(ann, "1", "")+`]}`
	for path, wrong := range map[string]string{"/v1/batch": hook, "/v1/sources/hook": key, "/v1/sources/web": hook, "/v1/b": ""} {
		if r := d.answers(http.StatusUnauthorized, path, wrong, one); !strings.Contains(fmt.Sprint(r.head["Www-Authenticate"]), "Basic") {
			t.Errorf("%s has no challenge", path)
		}
	}
	if d.answers(http.StatusUnauthorized, "/v1/sources/hook", "", one); d.svc.Sources().UnknownKeys() != 4 { // as SNS begins each request
		t.Errorf("%d unknown keys are counted", d.svc.Sources().UnknownKeys())
	}
	d.answers(http.StatusBadRequest, "/v1/batch", key, "a=1")
	packed := func(body string) string {
		var b bytes.Buffer
		z := gzip.NewWriter(&b)
		z.Write([]byte(body))
		z.Close()
		return b.String()
	}
	d.answers(http.StatusRequestEntityTooLarge, "/v1/batch", key, packed(one+strings.Repeat(" ", 8<<20)), "Content-Encoding", "gzip")
	d.answers(http.StatusOK, "/v1/batch", key, packed(one), "Content-Encoding", "gzip", "Content-Type", "application/x-www-form-urlencoded")
	d.answers(http.StatusOK, "/v1/t", "", `{"writeKey":"`+key+`",`+ann+`,"event":"Viewed"}`)
	d.is(allContacts, "ann,2")

	putOff := func(status int, path, key string, headers ...string) {
		t.Helper()
		if r := d.answers(status, path, key, one, headers...); r.head.Get("Retry-After") != "30" {
			t.Errorf("Retry-After is %q", r.head.Get("Retry-After"))
		}
	}
	d.answers(http.StatusOK, "/v1/batch", key, `{"batch":[`+strings.Repeat("1,", 3000)+`1]}`)
	putOff(http.StatusTooManyRequests, "/v1/batch", key)
	d.has("SHOW SOURCES", "used up its rate")
	d.must("shop", "PAUSE SOURCE hook")
	putOff(http.StatusServiceUnavailable, "/v1/sources/hook", hook)
	putOff(http.StatusTooManyRequests, "/v1/sources/hook", hook, "User-Agent", "Brevo-webhook/2.0")
	d.must("shop", "RESUME SOURCE hook")

	second := d.key("ROTATE KEY OF SOURCE hook OVERLAP 1h")
	d.answers(http.StatusOK, "/v1/sources/hook", hook, `{"id":"bob"}`)
	d.tend(2 * time.Hour)
	d.answers(http.StatusUnauthorized, "/v1/sources/hook", hook, `{"id":"bob"}`)
	d.must("shop", "CREATE OR REPLACE SOURCE hook WEBHOOK INTO contacts (id = who)")
	d.answers(http.StatusOK, "/v1/sources/hook", second, `{"who":"cy"}`)
	d.is("COUNT", "3")
	d.must("shop", "DROP SOURCE hook")
	d.answers(http.StatusUnauthorized, "/v1/sources/hook", second, `{"who":"cy"}`)
}

func TestOriginsOfSources(t *testing.T) {
	const shop, blog, other = "https://shop.example", "https://blog.example", "https://other.example"
	d, key := openSources(t, "", "TRACKING WITH (origins = ('"+shop+"'))")
	d.key("CREATE SOURCE blog TRACKING WITH (origins = '" + blog + "')")
	shared := func(r reply, status int, origin string) {
		t.Helper()
		if got := r.head.Get("Access-Control-Allow-Origin"); r.status != status || got != origin {
			t.Errorf("%d %s is shared with %q, want %d and %q", r.status, r.body, got, status, origin)
		}
	}
	preflight := func(origin string) reply {
		return d.send("OPTIONS", "/v1/t", nil, "Origin", origin, "Access-Control-Request-Method", "POST")
	}
	shared(preflight(shop), http.StatusNoContent, shop)
	shared(preflight(other), http.StatusForbidden, "")
	message := event(ann, "1", "")
	shared(d.answers(http.StatusForbidden, "/v1/t", key, message, "Origin", blog), http.StatusForbidden, "")
	d.is("COUNT", "0")
	shared(d.answers(http.StatusOK, "/v1/t", key, message, "Origin", shop), http.StatusOK, shop)
	shared(d.answers(http.StatusBadRequest, "/v1/t", key, "x", "Origin", shop), http.StatusBadRequest, shop)
	shared(d.send("GET", "/v1/projects/"+key+"/settings", nil, "Origin", shop), http.StatusOK, shop)
	shared(d.send("POST", "/v1/query?base=shop", strings.NewReader("COUNT"), "Origin", shop), http.StatusForbidden, "")
}

// parked returns the parked messages of a source.
func (d *sourceFrontend) parked(name string) (messages []string) {
	d.t.Helper()
	rows, err := csv.NewReader(strings.NewReader(d.must("shop", "SHOW PARKED OF SOURCE "+name))).ReadAll()
	if err != nil {
		d.t.Fatal(err)
	}
	for _, r := range rows {
		messages = append(messages, r[3])
	}
	return messages
}

// TestParkedMessagesArePostedAgain goes the way that the manual tells, two days later.
func TestParkedMessagesArePostedAgain(t *testing.T) {
	d, key := openSources(t, "", "TRACKING WITH (new_events = 1)")
	now := time.Now().UTC()
	at := func(ago time.Duration) string { return now.Add(-ago).Format(time.RFC3339) }
	d.track(key, event(ann, "1", `"total":1`), event(ann, "2", `"total":"n/a"`))
	d.answers(http.StatusOK, "/v1/t", key, `{`+ann+`,"event":"Paid","timestamp":"`+at(time.Minute)+`","sentAt":"`+at(0)+`"}`)
	d.answers(http.StatusOK, "/v1/b", key, `{"sentAt":"`+at(3*time.Hour)+`","context":{"locale":"nb"},"batch":[`+
		`{"type":"track",`+ann+`,"event":"Paid","timestamp":"`+at(3*time.Hour+time.Minute)+`"}, {"type":"track",`+ann+`,"event":"Paid"}]}`)
	ses := d.key(`CREATE SOURCE ses WEBHOOK INTO mail (contact = user_id, time = now(), event_id = "MessageId") WITH (envelope = sns)`)
	d.answers(http.StatusOK, "/v1/sources/ses", ses, `{"Type":"Notification","MessageId":"m","Message":"{\"who\":\"ann\"}"}`)

	d.tend(48 * time.Hour)
	d.must("shop", "CREATE OR REPLACE SOURCE web TRACKING")
	d.must("shop", "ALTER EVENT viewed total TYPE TEXT")
	d.must("shop", "DELETE FROM viewed WHERE contact = 'ann' AND total IS NULL")
	d.must("shop", `CREATE OR REPLACE SOURCE ses WEBHOOK INTO mail (contact = who, time = now(), event_id = "MessageId") WITH (envelope = sns)`)
	messages, notifications := d.parked("web"), d.parked("ses")
	d.must("shop", "DROP PARKED OF SOURCE web")
	d.track(key, messages...)
	d.track(key, messages...)
	d.answers(http.StatusOK, "/v1/sources/ses", ses, strings.Join(notifications, ""))
	d.is(fmt.Sprintf("SELECT count(*), count(locale) FROM paid WHERE time BETWEEN '%s' AND '%s'", at(time.Hour), at(-time.Hour)), "3,2")
	d.is("SELECT count(viewed[total = 'n/a']), count(paid), count(mail) FROM contacts", "1,3,1")
	d.is("SHOW PARKED OF SOURCE web", "")
}

func TestParkedMessagesAreBounded(t *testing.T) {
	d, key := openSources(t, "", "TRACKING WITH (parked_mib = 1)")
	bad := func(from, to int) (messages []string) {
		for i := from; i < to; i++ {
			messages = append(messages, fmt.Sprintf(`{"n":%d,"text":"%s"}`, i, strings.Repeat("x", 800)))
		}
		return messages
	}
	d.track(key, bad(0, 1100)...)
	for _, id := range []string{"by its own count", "by asking"} {
		d.track(key, append(bad(1100, 1105), event(ann, id, ""))...)
		d.ahead.Add(time.Minute.Milliseconds())
	}
	d.is(allContacts, "ann,2")
	d.has("SHOW SOURCES", ",1100,0,10,", "the 1 MiB of the option parked_mib")
	if listed := len(d.parked("web")); listed != 1100 {
		t.Errorf("%d parked messages are listed", listed)
	}
	d.must("shop", "DROP PARKED OF SOURCE web")
	d.track(key, bad(0, 1)...)
	d.has("SHOW SOURCES", ",1,0,10,")
}

// TestDroppedMessagesLeaveBackups: their texts would else stay in a dictionary, and so in every image, for ever.
func TestDroppedMessagesLeaveBackups(t *testing.T) {
	d, key := openSources(t, t.TempDir(), "TRACKING")
	const dropped, kept = "dropped-value-4711", "kept-value-4712"
	d.track(key, `"`+dropped+`"`)
	d.must("shop", "DROP PARKED OF SOURCE web")
	d.track(key, `"`+kept+`"`)
	d.tend(time.Hour)
	store := filepath.Join(t.TempDir(), "store")
	if _, err := d.node.BackupToStore(t.Context(), store, false); err != nil {
		t.Fatal(err)
	}
	if dir := restoredBase(t, store); filesWith(dir, dropped) != nil || filesWith(dir, kept) == nil {
		t.Errorf("the dropped message is in %v, the other in %v", filesWith(dir, dropped), filesWith(dir, kept))
	}
}

// filesWith returns the files below a folder that have one of some texts.
func filesWith(dir string, texts ...string) (paths []string) {
	filepath.WalkDir(dir, func(path string, _ fs.DirEntry, _ error) error {
		content, _ := os.ReadFile(path)
		if slices.ContainsFunc(texts, func(text string) bool { return bytes.Contains(content, []byte(text)) }) {
			paths = append(paths, path)
		}
		return nil
	})
	return paths
}

func TestPublishedKeyLeavesTheLastMemory(t *testing.T) {
	d, published := openSources(t, "", "TRACKING WITH (origins = '*')")
	secret := d.key("CREATE SOURCE backend TRACKING")
	d.used.Store(75)
	for !d.node.MemoryIsLow() { // until the next sample
		time.Sleep(time.Millisecond)
	}
	d.answers(http.StatusTooManyRequests, "/v1/t", published, event(ann, "1", ""))
	d.track(secret, event(ann, "2", ""))
	d.is(allContacts, "ann,1")
}

func TestVisitorsExpire(t *testing.T) {
	d, key := openSources(t, "", "TRACKING WITH (anonymous = 30d)")
	const day = 24 * time.Hour
	d.track(key, event(`"anonymousId":"gone"`, "1", ""), event(`"anonymousId":"back"`, "2", ""), event(device, "3", ""), annLogsIn)
	d.tend(29 * day)
	d.track(key, event(`"anonymousId":"back"`, "4", ""))
	d.is(allContacts, "ann,1\nanon:back,2\nanon:gone,1")
	d.tend(2 * day)
	d.is(allContacts, "ann,1\nanon:back,2")

	d.must("shop", "CREATE OR REPLACE SOURCE web TRACKING WITH (anonymous = none)")
	d.track(key, event(`"anonymousId":"new"`, "5", `"a":[[]]`), event(device, "6", ""))
	d.is(allContacts, "ann,2\nanon:back,2")
	d.is("SHOW PARKED OF SOURCE web", "")
}

func TestSourcesInErasureAndBackups(t *testing.T) {
	testseed.SkipIfQuick(t)
	dir := t.TempDir()
	d, key := openSources(t, dir, "TRACKING")
	const erased, secret = "erased-user-4711", "secret-value-4712"
	hook := d.key("CREATE SOURCE hook WEBHOOK INTO contacts (id = who, age = age)")
	d.must("shop", "CREATE ATTRIBUTE age INT")
	d.track(key, event(`"anonymousId":"phone"`, "1", `"a":[["`+secret+`"]]`), event(device, "2", `"a":[[]]`))
	d.track(key, `{"type":"identify","userId":"`+erased+`","anonymousId":"phone"}`, annLogsIn)
	d.answers(http.StatusOK, "/v1/sources/hook", hook, `[{"age":1},{"who":"`+erased+`","age":"`+secret+`"}]`)
	d.has("SHOW PARKED OF SOURCE hook", ","+erased+",")
	store := filepath.Join(t.TempDir(), "store")
	if _, err := d.node.BackupToStore(t.Context(), store, false); err != nil {
		t.Fatal(err)
	}
	d.must("shop", "DELETE CONTACT '"+erased+"' NOW")
	d.stop()
	if paths := filesWith(dir, erased, secret, key); paths != nil {
		t.Errorf("%v have the erased contact or the key", paths)
	}

	for _, d := range []*sourceFrontend{serveSources(t, dir), serveSources(t, restoredBase(t, store))} {
		d.track(key, event(`"anonymousId":"phone"`, "3", ""), event(device, "4", ""))
		d.is(allContacts, "ann,2\nanon:phone,1")
		if got := d.must("shop", "SHOW PARKED OF SOURCE web") + d.must("shop", "SHOW PARKED OF SOURCE hook"); strings.Contains(got, secret) || !strings.Contains(got, "anon:device") {
			t.Errorf("parked are:\n%s", got)
		}
	}
}

// TestRestoreErasesAliasesThatWereGone: an erasure finds no alias that has ceased to name its contact, but an older backup has it.
func TestRestoreErasesAliasesThatWereGone(t *testing.T) {
	testseed.SkipIfQuick(t)
	const erased = "erased-user-4711"
	logIn := func(user string) string { return `{"type":"identify","userId":"` + user + `","anonymousId":"phone"}` }
	for name, c := range map[string]struct {
		before, after []string // who logs in, by the backup
		deleted       bool
	}{
		"deleted first":      {before: []string{erased}, deleted: true},
		"owner":              {before: []string{"ben", erased}, after: []string{"cy", "di"}},
		"owner before":       {before: []string{"ben", erased, "cy"}, after: []string{"di"}},
		"first of all three": {before: []string{erased, "ben", "cy"}, deleted: true},
	} {
		t.Run(name, func(t *testing.T) {
			d, key := openSources(t, t.TempDir(), "TRACKING")
			d.track(key, annLogsIn)
			for _, user := range c.before {
				d.track(key, logIn(user))
			}
			store := filepath.Join(t.TempDir(), "store")
			if _, err := d.node.BackupToStore(t.Context(), store, false); err != nil {
				t.Fatal(err)
			}
			for _, user := range c.after {
				d.track(key, logIn(user))
			}
			if c.deleted {
				d.must("shop", "DELETE FROM contacts WHERE id = '"+erased+"'")
			}
			d.must("shop", "DELETE CONTACT '"+erased+"' NOW")

			dir := restoredBase(t, store)
			d = serveSources(t, dir)
			d.track(key, event(`"anonymousId":"phone"`, "1", ""), event(device, "2", ""))
			d.is("SELECT id FROM contacts WHERE DID ANY EVENT ORDER BY id", "ann\nanon:phone")
			if d.stop(); filesWith(dir, erased) != nil {
				t.Errorf("%v have the erased contact", filesWith(dir, erased))
			}
		})
	}
}

func restoredBase(t *testing.T, location string) string {
	dir := filepath.Join(t.TempDir(), "restored")
	store, err := backup.Open(t.Context(), location)
	if err != nil {
		t.Fatal(err)
	}
	m, err := store.Manifest(t.Context(), "")
	if err == nil {
		err = node.RestoreBase(t.Context(), store, m, "shop", dir)
	}
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

func TestAnnexFollowsItsBase(t *testing.T) {
	d, key := openSources(t, "", "TRACKING")
	d.track(key, annLogsIn)
	annex := d.node.Catalog().Annex(d.node.Catalog().AllSources()[0].Base)
	if r := d.ask(annex.Name, "COUNT", "csv"); r.status == http.StatusOK || strings.Contains(d.must("", "SHOW BASES"), "annex") {
		t.Errorf("the annex can be seen: %s", r.body)
	}
	d.must("", "RENAME BASE shop TO store")
	d.track(key, event(device, "1", ""))
	if got := d.must("store", allContacts); got != "ann,1" {
		t.Errorf("after RENAME the base has %s", got)
	}
	d.must("", "DROP BASE store")
	d.answers(http.StatusUnauthorized, "/v1/batch", key, `{"batch":[]}`)
	if left := d.node.Catalog().Bases(); len(left) > 0 {
		t.Errorf("%q is left", left[0].Name)
	}
}

func TestWebhookParksRecordsOneByOne(t *testing.T) {
	d, key := openSources(t, "", "WEBHOOK INTO mail (*, contact = who, time = coalesce(sent, opened), event_id = id) WITH (new_properties = 1)")
	records := `[{"who":"ann","id":"1","sent":"2026-01-02T03:04:05Z","n":1},
		{"who":"bob","id":"2",
		 "opened":"2026-01-03T03:04:05Z"}]`
	d.answers(http.StatusOK, "/v1/sources/web", key, records)
	d.answers(http.StatusOK, "/v1/sources/web", key, records)
	const at = `"sent":"2026-01-04T00:00:00Z"`
	d.answers(http.StatusOK, "/v1/sources/web", key,
		`[{"who":"ann","id":"3",`+at+`,"n":"many"}, 7, {"id":"4",`+at+`}, {"who":"cy","id":"5",`+at+`,"other":1}, {"who":"ann","id":"6",`+at+`,"n":2.5}]`)
	d.is("SELECT contact, day(time), n FROM mail ORDER BY time", "ann,2,1.000000\nbob,3,\nann,4,2.500000")
	d.has("SHOW PARKED OF SOURCE web", ",ann,", "many", ",,the record is no JSON object,7", `""id"":""4""`, ",cy,\"there is no property other")
	if r := d.ask("shop", "DROP EVENT mail", "csv"); !strings.Contains(r.body, `the source \"web\" writes into mail`) {
		t.Errorf("DROP EVENT: %s", r.body)
	}
	d.must("shop", "CREATE ATTRIBUTE phone TEXT PERSONAL")
	d.key("CREATE SOURCE crm WEBHOOK INTO contacts (id = who, phone = number)")
	d.must("shop", "RENAME ATTRIBUTE phone TO mobile")
	if r := d.ask("shop", "DROP ATTRIBUTE mobile", "csv"); !strings.Contains(r.body, `the source \"crm\" writes mobile`) {
		t.Errorf("DROP ATTRIBUTE: %s", r.body)
	}
}

// TestRecordsShareTheirBuffers: each record that is parked may take readers of its own, and a request has only seconds for all.
// It does not run beside other tests, whose memory would count.
func TestRecordsShareTheirBuffers(t *testing.T) {
	d := serveSources(t, "")
	d.must("", "CREATE BASE shop WITH (schema = strict, spread = 1)")
	key := d.key("CREATE SOURCE web WEBHOOK INTO contacts")
	const records, bufferOfAReader = 200, 256 << 10
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	d.answers(http.StatusOK, "/v1/sources/web", key, strings.Repeat(`{"id":"ann","unknown":1}`, records))
	runtime.ReadMemStats(&after)
	if each := (after.TotalAlloc - before.TotalAlloc) / records; each > 2*bufferOfAReader {
		t.Errorf("a record takes %d bytes", each)
	}
}

// recipe finds in the how-to a statement, the body that a provider posts, and a question with its answer.
var recipe = regexp.MustCompile("(?s)```sql[^\n]*\n(CREATE SOURCE (\\w+) .*?);\n```.*?```json[^\n]*\n(.*?)```.*?```text[^\n]*\nshop> (.*?);\n[^\n]*\n(.*?)\n```")

func TestRecipesForMailProviders(t *testing.T) {
	d, _ := openSources(t, "", "TRACKING")
	d.must("shop", "UPSERT CONTACT 'c1' SET email = 'c1@example.com'")
	page, err := os.ReadFile("../../docs/how-to/receive-mail-events.md")
	if err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile("testdata/mail-recipes.md")
	recipes := recipe.FindAllStringSubmatch(string(text), -1)
	if err != nil || len(recipes) != 4 {
		t.Fatalf("%d recipes: %v", len(recipes), err)
	}
	for _, r := range recipes {
		if !strings.Contains(string(page), r[1]) {
			t.Errorf("the how-to does not show %s", r[1])
		}
		key := d.key(r[1])
		for range 2 {
			if got := d.send("POST", "/v1/sources/"+r[2], strings.NewReader(r[3]), "Authorization", basic("muster:"+key)); got.status != http.StatusOK {
				t.Errorf("%s: %d %s", r[2], got.status, got.body)
			}
		}
		d.is("SHOW PARKED OF SOURCE "+r[2], "")
		d.is(r[4], r[5])
	}
}

func TestLoginTakesTheRefusalOfAVisitorWhoIsGone(t *testing.T) {
	d, key := openSources(t, "", "TRACKING")
	d.must("shop", "UPSERT CONTACT 'ann' SET email = 'ann@x.example'")
	d.must("shop", "CREATE EVENT viewed WITH (role = unsubscribed)")
	d.must("shop", "CREATE CHANNEL mail ADDRESS email CONSENT (TRUE)")
	d.track(key, event(device, "1", ""))
	d.must("shop", "DELETE CONTACT 'anon:device'")
	d.is("COUNT REACHABLE BY mail", "1")
	d.ahead.Add(time.Minute.Milliseconds())
	d.track(key, annLogsIn)
	d.is("COUNT REACHABLE BY mail", "0")
}
