package httpd

import (
	"bytes"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"
)

// logged is what a logger wrote.
type logged struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (l *logged) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(p)
}

// take returns what was written since it was last called.
func (l *logged) take() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	defer l.text.Reset()
	return l.text.String()
}

// TestDiary: the log says what was refused, rejected or slow, and who sent it; it holds nothing of the contacts.
func TestDiary(t *testing.T) {
	t.Parallel()
	var log logged
	d, _ := configured(t, "", Config{Logger: slog.New(slog.NewTextHandler(&log, nil)), Slow: time.Nanosecond})
	d.must("", "CREATE BASE shop")
	d.must("shop", "CREATE ATTRIBUTE age INT")
	log.take()
	for _, c := range []struct {
		path, media, body string
		want              []string
	}{
		{"/v1/query?base=shop", "text/plain", "COUNT id = 'secret' AND age > 4711 /* secret */ -- secret", []string{"slow statement", "kind=count", `"COUNT id = ? AND age > ?"`}},
		{"/v1/query?base=shop", "text/plain", "UPSERT CONTACT 'secret' SET email = 'secret'", []string{"slow statement", "kind=write", "CONTACT ? SET email = ?"}},
		{"/v1/query?base=shop", "text/plain", "COUNT secret = 1", []string{"statement failed", "code=UNKNOWN_NAME", "line=1", "column=7"}},
		{"/v1/query?base=shop", "text/plain", "COUNT id = secret@example.com", []string{"statement failed", "code=SYNTAX"}},
		{"/v1/bases/shop/contacts", "text/csv", "id,age\nsecret,secret\nc1,5\n", []string{"rows rejected", "path=/v1/bases/shop/contacts", "rejected=1"}},
		{"/v1/bases/shop/contacts", "application/json", `[{"secret": `, []string{"rows refused"}},
		{"/v1/bases/shop/contacts", "text/plain", "secret", []string{"rows refused"}},
		{"/v1/bases/shop/segments/s", "text/csv", "secret\nc1\n", []string{"rows refused", "path=/v1/bases/shop/segments/s", "code=INVALID"}},
		{"/v1/bases/shop/lists/l", "application/json", `[{"secret": `, []string{"rows refused", "path=/v1/bases/shop/lists/l"}},
	} {
		d.send("POST", c.path, strings.NewReader(c.body), "Content-Type", c.media, "User-Agent", "importer/7")
		got := log.take()
		for _, want := range append(c.want, "client=127.0.0.1:", "agent=importer/7") {
			if !strings.Contains(got, want) {
				t.Errorf("%s: no %s in %s", c.body, want, got)
			}
		}
		if strings.Contains(got, "secret") || strings.Contains(got, "4711") {
			t.Errorf("%s: the log holds values: %s", c.body, got)
		}
	}
}

// TestMetricsOfBases: what each base holds, how long statements took and which version runs.
func TestMetricsOfBases(t *testing.T) {
	t.Parallel()
	d := openFrontend(t)
	d.must("shop", "UPSERT CONTACT 'a' SET n = 1")
	d.must("shop", "CREATE LIVE SEGMENT unknown AS n IS NULL")
	d.must("shop", "TRACK seen FOR 'b'")
	d.must("shop", "COUNT")
	d.must("shop", "CREATE TRIGGER t ON SEGMENT unknown POST 'https://receiver.invalid/'")
	r := d.send(http.MethodGet, "/metrics", nil)
	for _, want := range []string{
		`muster_base_contacts{base="shop"} 2`, `muster_base_events{base="shop"} 1`, `muster_base_memory_bytes{base="shop"} `, "muster_bases 1",
		`muster_live_segments{base="shop"} 1`, `muster_live_transitions_total{base="shop"} 1`, `muster_live_lag_seconds{base="shop"} 0`,
		`muster_live_stalled_segments{base="shop"} 0`, `muster_live_oldest_transition_age_seconds{base="shop"} `, `muster_trigger_parked{base="shop",trigger="t"} 0`,
		`muster_trigger_state{base="shop",state="active",trigger="t"} 1`, `muster_trigger_state{base="shop",state="paused",trigger="t"} 0`,
		`muster_trigger_lag_seconds{base="shop",trigger="t"} `, `muster_trigger_failures_total{base="shop",trigger="t"} 0`, `muster_trigger_delivered_total{base="shop",trigger="t"} 0`,
		`muster_build_info{go="go`, `version="test"} 1`, `muster_statement_duration_seconds_count{kind="count"} 1`,
		`muster_statement_duration_seconds_bucket{kind="write",le="+Inf"} 2`, "muster_statements_total ",
	} {
		if !strings.Contains(r.body, want) {
			t.Errorf("no %s in\n%s", want, r.body)
		}
	}
}
