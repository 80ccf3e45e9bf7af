package httpd

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"
)

// holds wants an answer with the status 200 that has some texts.
func (r reply) holds(t *testing.T, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if r.status != http.StatusOK || !strings.Contains(r.body, part) {
			t.Errorf("answered %d without %s: %.600s", r.status, part, r.body)
		}
	}
}

func TestBrowsersGetTheConsoleWithoutALogin(t *testing.T) {
	t.Parallel()
	d, admin := lockedFrontend(t, Config{})
	d.send("GET", "/", nil, "Accept", "text/html").holds(t, "<title>Muster</title>")
	d.send("GET", "/", nil).wants(t, http.StatusUnauthorized, "UNAUTHENTICATED")
	d.send("GET", "/", nil, "Authorization", admin).wants(t, http.StatusNotFound, "INVALID", "there is nothing at GET /")
	d.send("GET", "/", nil, "Accept", "text/html", "Origin", "https://other.example").wants(t, http.StatusForbidden, "INVALID")
}

func TestAPasswordIsExchangedForATicket(t *testing.T) {
	t.Parallel()
	d, admin := lockedFrontend(t, Config{})
	run := func(statement string) {
		d.send("POST", "/v1/query", strings.NewReader(statement), "Authorization", admin).holds(t, "message")
	}
	login := func(as string) string {
		var got ticket
		r := d.send("POST", "/v1/login", nil, "Authorization", as)
		if err := json.Unmarshal([]byte(r.body), &got); err != nil || r.head.Get("Cache-Control") != "no-store" {
			t.Fatalf("%v %s", r.head, r.body)
		}
		return "Bearer " + got.Ticket
	}
	run("CREATE BASE shop")
	run("CREATE BASE hidden")
	run("CREATE USER ann PASSWORD 'a long password' ROLES read ON shop")
	ann := login(basic("ann:a long password"))
	if !strings.HasPrefix(ann, "Bearer mstk_") || login(ann) != ann {
		t.Errorf("%s is no ticket, or was extended", ann)
	}
	d.send("GET", "/v1/whoami", nil, "Authorization", ann).
		holds(t, `{"name":"ann","kind":"user","roles":[],"bases":[{"name":"shop","roles":["count","read"]}]}`)
	d.send("GET", "/v1/whoami", nil, "Authorization", admin).holds(t, `"kind":"token"`, `"admin","monitor"]`, `"hidden"`)
	run("ALTER USER ann PASSWORD 'another password'")
	d.send("GET", "/v1/whoami", nil, "Authorization", ann).wants(t, http.StatusUnauthorized, "UNAUTHENTICATED")
}
