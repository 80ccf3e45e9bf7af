package scenario_test

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/webhook"
	"github.com/musterdb/muster/query/diag"
)

// request is what a receiver got.
type request struct {
	http.Header
	body []byte
}

// signedBy says whether the request has the signatures of these secrets and no others.
func (r request) signedBy(secrets ...string) bool {
	got := r.Get("Webhook-Signature")
	for _, secret := range secrets {
		key, _ := webhook.ParseSecret(secret)
		mac := hmac.New(sha256.New, key)
		fmt.Fprintf(mac, "%s.%s.%s", r.Get("Webhook-Id"), r.Get("Webhook-Timestamp"), r.body)
		if !strings.Contains(got, "v1,"+base64.StdEncoding.EncodeToString(mac.Sum(nil))) {
			return false
		}
	}
	return len(strings.Fields(got)) == len(secrets)
}

func TestTriggerHeadersAndRotation(t *testing.T) {
	t.Parallel()
	requests := make(chan request, 10)
	receiver := fixture.NewReceiver(t, func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		requests <- request{r.Header, body}
	})
	f := newTriggered(t)
	f.close()
	f.cfg.TriggerGuard, _ = webhook.NewGuard([]string{receiver.Address})
	f.open()
	sent := 0
	next := func() (r request) {
		sent++
		f.do(fmt.Sprintf("UPSERT CONTACT 'c%d' SET age = 20", sent))
		select {
		case r = <-requests:
		case <-time.After(time.Minute):
			t.Fatal("no request came")
		}
		f.shows(fmt.Sprintf("active | %d |", sent))
		return r
	}
	lastWord := func(answer string) string { return answer[strings.LastIndexByte(answer, ' ')+1:] }
	create := "CREATE OR REPLACE TRIGGER t ON SEGMENT adult POST '" + receiver.URL + "'"
	first := lastWord(f.do(create + " WITH (headers = ('authorization' = 'Bearer token'))"))
	second := lastWord(f.do("ROTATE SECRET OF TRIGGER t"))
	f.close()
	f.open()
	f.shows("headers = ('Authorization' = '…'), an old secret signs until 2")
	if r := next(); r.Get("Authorization") != "Bearer token" || !r.signedBy(first, second) {
		t.Errorf("after a rotation and a restart: %v", r.Header)
	}
	third := webhook.NewSecret()
	f.do("ROTATE SECRET OF TRIGGER t TO '" + third + "' OVERLAP 1h; ROTATE SECRET OF TRIGGER t TO '" + third + "'")
	if answer := f.do(create); !strings.Contains(answer, "no longer sends the header Authorization") {
		t.Errorf("the answer is %s", answer)
	}
	if r := next(); r.Get("Authorization") != "" || !r.signedBy(first, second, third) {
		t.Errorf("after another rotation and a replacement: %v", r.Header)
	}
	f.do("ROTATE SECRET OF TRIGGER t; ROTATE SECRET OF TRIGGER t")
	if _, err := do(f.s, "ROTATE SECRET OF TRIGGER t"); err == nil || !strings.Contains(err.Error(), "still sign") {
		t.Errorf("a fifth old secret: %v", err)
	}
	if f.do("ROTATE SECRET OF TRIGGER t TO '" + first + "' OVERLAP 0s"); !next().signedBy(first) {
		t.Error("an old secret signs without an overlap")
	}
	if f.do("ROTATE SECRET OF TRIGGER t; " + create + " WITH (secret = '" + second + "')"); !next().signedBy(second) {
		t.Error("an old secret signs beside one that a replacement gave")
	}
	with := func(headers string) string { return create + " WITH (headers = (" + headers + "))" }
	for text, want := range map[string]string{
		with("'Webhook-Id' = 'token'"): "the server's to set", with("'A' = 'token', 'a' = 'token'"): "twice", with("'A' = 'token\n'"): "one line",
		with("'A: token' = 'x'"): "name of a header", with(strings.Repeat("'A' = 'token', ", 20) + "'B' = 'token'"): "at most 20",
		strings.Replace(with("'Authorization' = 'token'"), "://", "://u:token@", 1): "has a user",
		"ROTATE SECRET OF TRIGGER t TO 'token'":                                     "whsec_", "ROTATE SECRET OF TRIGGER t OVERLAP 1y": "at most 30d",
	} {
		_, err := do(f.s, text)
		for _, err := range []error{err, f.s.Check(t.Context(), "shop", text).Err} {
			if kind, msg := code(err); kind == diag.Internal || !strings.Contains(msg, want) || strings.Contains(strings.TrimSuffix(msg, "a token that was read from a file often ends with a line break"), "token") {
				t.Errorf("%s: %v, want %q", text, err, want)
			}
		}
	}
}

func TestResumeFromNow(t *testing.T) {
	t.Parallel()
	f := newTriggered(t)
	f.reject.Store(true)
	f.do("CREATE TRIGGER t" + f.post + " WITH (retry = 1ms); UPSERT CONTACT 'parked' SET age = 20")
	f.shows("| 0 | 1 |")
	f.do("PAUSE TRIGGER t; UPSERT CONTACT 'skipped' SET age = 20")
	f.reject.Store(false)
	if answer := f.do("RESUME TRIGGER t FROM NOW"); answer != "trigger t resumed from now, and dropped 1 parked" {
		t.Errorf("the answer is %s", answer)
	}
	f.do("UPSERT CONTACT 'a' SET age = 20")
	f.receives(1, "a:entered")
}

func TestStartWithPausedTriggers(t *testing.T) {
	t.Parallel()
	f := newTriggered(t)
	f.reject.Store(true)
	f.do("CREATE TRIGGER t" + f.post + "; UPSERT CONTACT 'a' SET age = 20")
	f.close()
	f.reject.Store(false)
	for _, f.cfg.PauseTriggers = range []bool{true, false} {
		f.open()
		if got := f.do("SHOW TRIGGERS"); !strings.Contains(got, "paused | 0 | 0 |") || !strings.Contains(got, "--pause-triggers") {
			t.Errorf("after the start: %s", got)
		}
		f.close()
	}
	f.open()
	f.do("RESUME TRIGGER t")
	f.receives(1, "a:entered")
}
