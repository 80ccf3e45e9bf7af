package client

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
)

func serverOf(t *testing.T, handle http.HandlerFunc) string {
	srv := httptest.NewServer(handle)
	t.Cleanup(srv.Close)
	return srv.URL
}

func TestNextServer(t *testing.T) {
	good := serverOf(t, func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		w.Header().Set("Muster-Message", string(body))
	})
	saying := func(status int, reason string) string {
		return serverOf(t, func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(status)
			io.WriteString(w, `{"error":{"reason":"`+reason+`"}}`)
		})
	}
	for name, tc := range map[string]struct {
		first        string
		safe, unsafe bool // go to the next server
	}{
		"unreachable": {strings.Replace(good, "http:", "https:", 1), true, true},
		"recovering":  {saying(503, "RECOVERING"), true, true},
		"unavailable": {saying(503, ""), true, false},
		"refusing":    {saying(403, ""), false, false},
		"breaking":    {serverOf(t, func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }), true, false},
		"hanging":     {serverOf(t, func(_ http.ResponseWriter, r *http.Request) { io.ReadAll(r.Body); <-r.Context().Done() }), true, false},
	} {
		for statement, want := range map[string]bool{"COUNT": tc.safe, "TRACK a FOR 'c'": tc.safe, "UPDATE contacts SET n = n + 1 WHERE TRUE": tc.unsafe} {
			c, _ := New(tc.first + "," + good)
			if name == "hanging" {
				c.probeEvery = 200 * time.Millisecond
			}
			ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
			if a, err := c.Query(ctx, "shop", statement, "csv"); (err == nil) != want || want && (a.Message != statement || c.URL() != good) {
				t.Errorf("%s, %s: %+v %v", name, statement, a, err)
			}
			cancel()
		}
	}
}

func TestWhatIsSentAgain(t *testing.T) {
	for statement, want := range map[string]struct{ repeatable, key bool }{
		"OVERLAP a, b": {true, false}, "SHOW AUDIT": {true, false}, "MERGE CONTACT 'a' INTO 'b'": {true, false},
		"DELETE CONTACT 'a'": {true, true}, "DROP SEGMENT a": {}, "UPSERT LOOKUP a 'k' (n = 1)": {}, "COUNT (": {},
	} {
		r := newRequest(http.MethodPost, "/v1/query", "", nil)
		r.prepareFailover(Statement{Text: statement})
		if key := r.header.Get("Idempotency-Key") != ""; r.repeatable != want.repeatable || key != want.key {
			t.Errorf("%s: repeatable %v, with a key %v; want %+v", statement, r.repeatable, key, want)
		}
	}
}

func TestCredentialsStayWithTheServer(t *testing.T) {
	if _, err := Open(Config{URL: "https://a.example,http://b.example", Token: "t"}); err == nil { // Open connects to nothing
		t.Error("a token may go to another machine without TLS")
	}
	other := serverOf(t, func(_ http.ResponseWriter, r *http.Request) { t.Errorf("a redirect was followed with %v", r.Header) })
	url := serverOf(t, http.RedirectHandler(other, http.StatusFound).ServeHTTP)
	c, _ := New(strings.Replace(url, "//", "//ann:secret@", 1))
	if _, err := c.Schema(t.Context(), "shop"); err == nil || c.URL() != url {
		t.Error(c.URL(), err)
	}
}
