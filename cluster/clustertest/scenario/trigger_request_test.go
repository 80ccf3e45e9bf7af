package scenario_test

import (
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

func TestRequestsOfOneContact(t *testing.T) {
	for _, guards := range []string{"", ", expires = 1d"} {
		t.Run(guards, func(t *testing.T) {
			t.Parallel()
			f := newClocked(t)
			r := f.withNotingReceiver(func(w http.ResponseWriter, req *http.Request) {
				if req.Method == http.MethodDelete || strings.Contains(req.URL.Path, "unknown") {
					w.WriteHeader(http.StatusNotFound)
				}
			})
			f.do("CREATE ATTRIBUTE name TEXT; CREATE TRIGGER t ON SEGMENT adult POST '" + r.URL + "/list?k=1' WITH (fields = (name), method = put, path = '/{name}', " +
				`body = '{"name": {name}, "id": {contact}}', left_method = delete, left_body = '', left_accept = (404)` + guards + ")")
			f.do(`UPSERT CONTACT 'a' SET age = 20, name = 'a/b?"'`)
			f.shows("active | 1 | 0 |")
			f.set(1, "a")
			f.shows("active | 2 | 0 |")
			if got, want := r.take(), `PUT /list/a%2Fb%3F%22?k=1 {"name":"a/b?\"","id":"a"}`+"\nDELETE /list/a%2Fb%3F%22?k=1"; got != want {
				t.Errorf("the receiver got\n%s\nwant\n%s", got, want)
			}
			f.set(20, "nameless")
			f.shows("the request needs name, which is null or empty")
			f.do("UPSERT CONTACT 'up' SET age = 20, name = '..'; UPSERT CONTACT 'u' SET age = 20, name = 'unknown'")
			f.shows("active | 2 | 2 |")
			f.answers("SHOW PARKED OF TRIGGER t", "another resource", "404 Not Found")
			if skipped := f.trigger("t").Skipped; skipped != 1 {
				t.Errorf("%d transitions are skipped, want 1", skipped)
			}
			f.shows("| 0 | null | 0 | null") // nothing waits
			f.do("UPDATE contacts SET name = 'mended' WHERE name IN ('..', 'unknown'); RESEND PARKED OF TRIGGER t")
			f.shows("active | 4 | 0 |")
		})
	}
}

func TestBatchesKeepTheOrderOfAContact(t *testing.T) {
	t.Parallel()
	f := newClocked(t)
	r := f.withNotingReceiver(nil)
	f.do("CREATE TRIGGER t ON SEGMENT adult POST '" + r.URL + "' WITH (body = '[{contact}, ...]', left_method = 'DELETE'); PAUSE TRIGGER t")
	for _, step := range []func(){
		func() { f.set(20, "a") }, func() { f.set(1, "a") }, func() { f.set(20, "a") }, func() { f.set(20, "b") }, func() { f.set(1, "old") },
	} {
		f.pass(time.Second)
		step()
	}
	f.do("RESUME TRIGGER t")
	f.shows("active | 5 | 0 |")
	var ofA []string
	lines := strings.Split(r.take(), "\n")
	for _, line := range lines {
		if method, _, _ := strings.Cut(line, " "); strings.Contains(line, `"a"`) {
			ofA = append(ofA, strings.Repeat(method, strings.Count(line, `"a"`)))
		}
	}
	if strings.Join(ofA, " ") != "POST DELETE POST" || len(lines) > 4 {
		t.Errorf("the receiver got %q", lines)
	}
}

func TestRetryAfterOutlastsAnErasure(t *testing.T) {
	t.Parallel()
	f := newClocked(t)
	var requests atomic.Int64
	r := f.withNotingReceiver(func(w http.ResponseWriter, _ *http.Request) {
		if requests.Add(1) == 1 {
			w.Header().Set("Retry-After", "3000")
			w.WriteHeader(http.StatusTooManyRequests)
		}
	})
	f.do("UPSERT CONTACT 'other' SET age = 1; CREATE TRIGGER t ON SEGMENT adult POST '" + r.URL + "' WITH (path = '/{contact}')")
	f.set(20, "a")
	f.shows("429")
	f.do("DELETE CONTACT 'other' NOW")
	time.Sleep(300 * time.Millisecond) // in which a sender that had forgotten the wait would post
	if n := requests.Load(); n != 1 {
		t.Errorf("the receiver got %d requests, want 1", n)
	}
	f.do("PAUSE TRIGGER t; RESUME TRIGGER t")
	f.shows("active | 1 | 0 |")
}
