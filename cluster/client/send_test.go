package client

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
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
	saying := func(status int, reason, retryAfter string) string {
		return serverOf(t, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Retry-After", retryAfter)
			w.WriteHeader(status)
			io.WriteString(w, `{"error":{"code":"UNAVAILABLE","reason":"`+reason+`"}}`)
		})
	}
	for name, tc := range map[string]struct {
		first        string
		safe, unsafe bool // go to the next server
	}{
		"unreachable": {strings.Replace(good, "http:", "https:", 1), true, true},
		"recovering":  {saying(503, "RECOVERING", "0"), true, true},
		"unavailable": {saying(503, "", ""), true, false},
		"unknown":     {saying(503, "OUTCOME_UNKNOWN", "0"), true, false},
		"refusing":    {saying(403, "", ""), false, false},
		"breaking":    {serverOf(t, func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }), true, false},
	} {
		for statement, want := range map[string]bool{"COUNT": tc.safe, "TRACK a FOR 'c'": tc.safe, "UPDATE contacts SET n = n + 1 WHERE TRUE": tc.unsafe} {
			c, _ := New(tc.first + "," + good)
			ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
			if a, err := c.Query(ctx, "shop", statement, "csv"); (err == nil) != want || want && (a.Message != statement || c.URL() != good) {
				t.Errorf("%s, %s: %+v %v", name, statement, a, err)
			}
			cancel()
		}
	}
}

// twoNodes are the hosts first and second, without a network.
type twoNodes struct {
	first func(*http.Request) error // fails its requests, unless it is nil
	got   []string                  // the hosts, without probes
}

func (n *twoNodes) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Method == http.MethodPost {
		n.got = append(n.got, r.URL.Host)
	}
	if r.URL.Host == "first" && n.first != nil {
		return nil, n.first(r)
	}
	return &http.Response{StatusCode: http.StatusOK, Header: http.Header{"Muster-Message": {"done"}}, Body: http.NoBody}, nil
}

func (n *twoNodes) client() *Client {
	c, _ := Open(Config{URL: "http://first,http://second", Transport: n})
	return c
}

func TestSilentServerIsLeftUntilItIsReady(t *testing.T) {
	for statement, want := range map[string]string{
		"COUNT": "first second second first", "UPDATE contacts SET n = n + 1 WHERE TRUE": "first second first",
	} {
		synctest.Test(t, func(t *testing.T) {
			nodes := &twoNodes{first: func(r *http.Request) error { <-r.Context().Done(); return r.Context().Err() }}
			c := nodes.client()
			if _, err := c.Query(t.Context(), "shop", statement, "csv"); (err == nil) != (statement == "COUNT") {
				t.Errorf("%s: %v", statement, err)
			}
			time.Sleep(time.Minute)
			nodes.first = nil
			for range 2 { // the first has the node checked in the background
				c.Query(t.Context(), "shop", statement, "csv")
				synctest.Wait()
			}
			if got := strings.Join(nodes.got, " "); got != want {
				t.Errorf("%s went to %s, want %s", statement, got, want)
			}
		})
	}
}

func TestRowsThatWereReadAreNotSentAgain(t *testing.T) {
	nodes := &twoNodes{first: func(r *http.Request) error { io.ReadAll(r.Body); return io.ErrUnexpectedEOF }}
	if _, err := nodes.client().TryLoad(t.Context(), "shop", Trial{}, strings.NewReader("frames")); err == nil || len(nodes.got) != 1 {
		t.Errorf("the rows went to %v, with %v", nodes.got, err)
	}
}

func TestWhatIsSentAgain(t *testing.T) {
	for statement, want := range map[string]struct{ repeatable, key bool }{
		"OVERLAP a, b": {true, false}, "SHOW AUDIT": {true, false}, "MERGE CONTACT 'a' INTO 'b'": {true, false},
		"DELETE CONTACT 'a'": {true, true}, "DROP SEGMENT a": {}, "UPSERT LOOKUP a 'k' (n = 1)": {}, "COUNT (": {},
	} {
		r := postRequest("/v1/query", "", nil)
		prepareFailover(r, Statement{Text: statement})
		if key := r.Key != ""; r.Repeatable != want.repeatable || key != want.key {
			t.Errorf("%s: repeatable %v, with a key %v; want %+v", statement, r.Repeatable, key, want)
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
