package httpd

import (
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/storage/testseed"
)

func TestSuppressionSparesWhoHasTheValue(t *testing.T) {
	d, key := openSources(t, "", "TRACKING")
	const email = `"email":"Family@example.com"`
	d.track(key, identify(`"userId":"u"`, "1", email), identify(`"userId":"v"`, "2", email+`,"opt_in":true,"age":1`), identify(device, "3", email), event(device, "4", ""))
	d.must("shop", "DELETE CONTACT 'u' NOW SUPPRESS (id, email)")
	d.track(key, identify(`"userId":"v"`, "5", strings.ToLower(email)+`,"opt_in":false,"age":"old"`), identify(`"userId":"w"`, "6", email))
	d.track(key, annLogsIn)
	d.is("SELECT id, email, opt_in, count(viewed) n FROM contacts ORDER BY id", "ann,,,1\nv,family@example.com,false,0")
	d.wantParked("web", 1, "age")
	d.figure("suppressed", "1")
	if r := d.ask("shop", "UPDATE contacts SET email = 'family@example.com' WHERE TRUE", "csv"); !strings.Contains(r.body, "INVALID") || strings.Contains(r.body, "wider") {
		t.Errorf("UPDATE: %s", r.body)
	}
}

func TestSuppressedValuesAreNotParked(t *testing.T) {
	d, key := openSources(t, "", "WEBHOOK INTO contacts (id = c, email = lower(to.mail), age = age)")
	d.must("shop", "UPSERT CONTACT 'u' SET email = 'u@example.com'")
	d.must("shop", "CREATE ATTRIBUTE age INT")
	d.must("shop", "DELETE CONTACT 'u' NOW SUPPRESS (id, email)")
	d.post("web", key, `{"c":"w","to":{"mail":"U\u0040example.com"},"age":"old"}`, `{"c":"u","age":"old"}`,
		`{"c":"x","inner":"{\"to\":\"u@example.com\"}","age":"old"}`, `{"c":"y","to":{"mail":"y@example.com"},"age":"old"}`)
	d.wantParked("web", 1, "y@example.com")
	d.figure("suppressed", "3")
}

func TestRepeatedMessagesOfTheErasedReachNoDisk(t *testing.T) {
	dir := t.TempDir()
	d, key := openSources(t, dir, "TRACKING")
	hook := d.key("CREATE SOURCE hook WEBHOOK INTO contacts (id = c, email = e) WITH (time = timestamp)")
	d.must("shop", "CREATE ATTRIBUTE age INT")
	const secret = "erased-4711"
	const email = `"email":"` + secret + `@example.com"`
	record := `{"c":"ann","e":"` + secret + `"` + ago(time.Hour) + `}`
	messages := []string{
		identify(device, "before the login", email), event(device, "1", email), identify(ann+ago(time.Hour), "timed", email),
		identify(ann, "parked too", email+`,"age":"old"`), identify(`"userId":"bob"`, "other", `"age":1`),
	}
	d.track(key, messages...)
	d.track(key, annLogsIn)
	d.must("shop", "DELETE CONTACT 'ann' NOW")
	d.ahead.Add(5)
	d.track(key, messages...)
	d.post("hook", hook, record)
	d.is("SELECT id FROM contacts", "bob")
	if paths := filesWith(dir, secret); paths != nil {
		t.Errorf("%v have the erased address", paths)
	}
}

func TestRestoreKnowsErasedMessagesWithoutATime(t *testing.T) {
	testseed.SkipIfQuick(t)
	d, key := openSources(t, t.TempDir(), "TRACKING")
	untimed := identify(ann, "1", `"opt_in":true`)
	d.track(key, untimed)
	store := filepath.Join(t.TempDir(), "store")
	if _, err := d.node.BackupToStore(t.Context(), store, false); err != nil {
		t.Fatal(err)
	}
	d.must("shop", "DELETE CONTACT 'ann' NOW")
	time.Sleep(2 * time.Millisecond)
	afterTheErasure := identify(ann+ago(0), "2", `"plan":"pro"`)
	d.stop()

	d = serveSources(t, restoredBase(t, store))
	d.answers(http.StatusOK, "/v1/batch", key, `{"batch":[`+untimed+","+afterTheErasure+`]}`)
	d.is("SELECT opt_in, plan FROM contacts", ",pro")
}

func TestErasureInBulkKnowsTheMessagesOfEachDevice(t *testing.T) {
	d, key := openSources(t, "", "TRACKING")
	var anonymous, logins []string
	for i := range 150 {
		device := fmt.Sprintf(`"anonymousId":"d%d"`, i)
		anonymous = append(anonymous, identify(device, fmt.Sprint("before ", i), `"opt_in":true`))
		logins = append(logins, identify(fmt.Sprintf(`%s,"userId":"u%d"`, device, i), fmt.Sprint("login ", i), `"plan":"pro"`))
	}
	d.track(key, anonymous...)
	for some := range slices.Chunk(logins, 10) {
		d.track(key, some...)
	}
	d.must("shop", "DELETE FROM contacts WHERE TRUE NOW")
	d.ahead.Add(5)
	d.track(key, anonymous...)
	d.is("COUNT", "0")
}
