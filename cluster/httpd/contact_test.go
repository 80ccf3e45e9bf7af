package httpd

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
)

// says sends a request, given as method and path, and looks for a text in its answer.
func (d *frontend) says(request, body string, status int, want string, headers ...string) reply {
	d.t.Helper()
	method, path, _ := strings.Cut(request, " ")
	r := d.send(method, path, strings.NewReader(body), headers...)
	if r.status != status || !strings.Contains(r.body, want) {
		d.t.Errorf("%.100s %.100q: %d %.400s, want %d %s", request, body, r.status, r.body, status, want)
	}
	return r
}

func TestOneContact(t *testing.T) {
	t.Parallel()
	d := openFrontend(t)
	d.must("shop", "CREATE ATTRIBUTE age INT")
	for _, id := range []string{"c1", "007", "a/b?c#d%", `o'k "ü" \`, " x ", "2026-01-01", "null", "merge"} {
		path := " " + contactsPath + "/" + url.PathEscape(id)
		d.says("GET"+path, "", 404, "NO_CONTACT")
		d.says("PATCH"+path, ` { } `, 200, `"created":1`)
		d.says("PATCH"+path, `{"age": 31, "address": {"city": "Oslo"}, "tags": ["a"]}`, 200, `"updated":1`)
		d.says("PATCH"+path, `{"address": null}`, 200, `"updated":1`)
		d.says("PATCH"+path, `{"tags": null, "age": "many"}`, 400, "age: ")
		before := d.says("GET"+path, "", 200, `"age":31,"address.city":null,"tags":["a"]}`)
		d.says("PATCH"+path, before.body, 200, `"updated":1`)
		d.says("GET"+path, "", 200, before.body)
		d.says("DELETE"+path+"?now=yes", "", 400, "true or false")
		d.says("DELETE"+path+"?now=true", "", 200, `{"deleted":true}`)
		d.says("DELETE"+path, "", 200, `{"deleted":false}`)
	}
	for _, body := range []string{"", "null", "[{}]", `{} {"id":"x"}`, `{"id":"x"}`, `{"id":"x","id":"c"}`, `{"\u0069d":"x"}`} {
		d.says("PATCH "+contactsPath+"/c", body, 400, "INVALID")
	}
	d.says("PATCH "+contactsPath+"/%ff", "{}", 400, "UTF-8")
	d.is("COUNT", "0")
	d.send("PATCH", contactsPath+"/c", strings.NewReader(`{"ID":"x"}`))
	d.is("COUNT id != 'c'", "0")
	d.must("shop", "TRACK visit FOR 'anon'")
	d.says("POST "+contactsPath+"/c/merge", `{"from":"anon"}`, 200, `"merged":true,"events":1`)
	d.says("POST "+contactsPath+"/c/merge", `{"form":"anon"}`, 400, "from")
	d.is("SELECT id, count(visit) FROM contacts", "c,1")
}

func TestIdempotencyKeySurvivesRestart(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	d, stop := newFrontend(t, dir)
	d.must("", "CREATE BASE shop")
	d.must("shop", "UPSERT CONTACT 'c' SET n = 0")
	const query = "POST /v1/query?base=shop"
	sendAll := func(key, replayed string) {
		for _, w := range [][3]string{
			{query, "UPSERT CONTACT 'c' SET n = n + 1"},
			{query + "&param.p=a", "TRACK visit FOR 'c' (page = $p)"}, {query + "&param.p=b", "TRACK visit FOR 'c' (page = $p)"},
			{query, "UPSERT OBJECT pet 'p' FOR 'c' (age = 1)"},
			{"POST /v1/bases/shop/events/visit", `{"contact":"c","time":"2026-01-01"}`, jsonMedia},
			{"PATCH " + contactsPath + "/c", `{"city":"Oslo"}`},
			{"DELETE " + contactsPath + "/gone"},
		} {
			if r := d.says(w[0], w[1], http.StatusOK, "", idempotencyHeader, key, "Content-Type", w[2]); r.head.Get(replayedHeader) != replayed {
				t.Errorf("%q with %s: %v", w, key, r.head)
			}
		}
	}
	sendAll("k1", "")
	d.must("shop", "UPSERT CONTACT 'c' SET city = 'Rome'")
	stop()
	d, _ = newFrontend(t, dir)
	sendAll(`"k1"`, "true")
	d.is("SELECT n, count(visit), city FROM contacts", "1,3,Rome")
	sendAll("k2", "")
	d.says(query, "UPDATE contacts SET n = n + 1 WHERE TRUE", 400, "idempotency key", idempotencyHeader, "k3")
	d.says(query, "SELECT n, count(visit), city FROM contacts", 200, `[2,6,"Oslo"]`, idempotencyHeader, "k3")
}

func TestLargeIntegersAsTexts(t *testing.T) {
	d := openFrontend(t)
	d.must("shop", `UPSERT CONTACT 'c' SET a = 9007199254740991, b = -9007199254740992, t = '" 9007199254740993 ', ok = TRUE`)
	d.says("POST /v1/query?base=shop&int64=string", "SELECT a, b, t, ok FROM contacts", 200, `[9007199254740991,"-9007199254740992","\" 9007199254740993 ",true]`)
	d.says("GET "+contactsPath+"/c?int64=string", "", 200, `"b":"-9007199254740992"`)
	d.says("GET "+contactsPath+"/c", "", 200, `"b":-9007199254740992`)
}
