package webhook

import (
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"
)

func TestHeadersStayWithTheirReceiver(t *testing.T) {
	seen := make(chan string, maxRedirects+1)
	m := newMockNetwork(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Webhook-Signature") == "" {
			t.Errorf("%s is not signed", r.URL)
		}
		seen <- "[" + r.Header.Get("Authorization") + r.Header.Get("X-Key") + "]"
		if status, err := strconv.Atoi(r.URL.Path[1:]); err == nil {
			w.Header().Set("Location", r.URL.RawQuery)
			w.WriteHeader(status)
		}
	})
	m.names["other.test"], m.names["sub.public.test"] = "203.0.113.9", "203.0.113.10"
	for url, want := range map[string]string{
		"http://public.test/307?/moved":                                    "[ak][ak]",
		"http://public.test/308?http://public.test:80/":                    "[ak][ak]",
		"http://public.test/307?http://other.test/":                        "[ak][]",
		"http://public.test/307?http://sub.public.test/":                   "[ak][]",
		"http://public.test/307?http://public.test:81/":                    "[ak][]",
		"http://public.test/307?http://other.test/307?http://public.test/": "[ak][][]",
	} {
		err := m.Post(t.Context(), Message{URL: url, Secret: NewSecret(), ID: "m", Body: []byte("{}"), Headers: map[string]string{"authorization": "a", "X-Key": "k"}})
		got := ""
		for len(seen) > 0 {
			got += <-seen
		}
		if err != nil || got != want {
			t.Errorf("%s: %s, %v; want %s", url, got, err, want)
		}
	}
}

func TestHeadersThatAreRefused(t *testing.T) {
	m := newMockNetwork(t, func(_ http.ResponseWriter, r *http.Request) { t.Errorf("received %v", r.Header) })
	for _, h := range [][2]string{
		{"", "hidden"}, {"A: hidden", "x"}, {"A\r\nhidden", "x"}, {"webhook-SIGNATURE", "hidden"}, {"host", "hidden"}, {"Transfer-Encoding", "hidden"},
		{"A", ""}, {"A", "hidden\r\nB: c"}, {"A", "hidden\x00"}, {"A", "hidden "}, {"A", "hiddeń"}, {"A", strings.Repeat("hidden", maxHeaderValueBytes)},
	} {
		err := m.Post(t.Context(), Message{URL: "http://public.test/", Secret: NewSecret(), Headers: map[string]string{h[0]: h[1]}})
		if err == nil || strings.Contains(err.Error(), "hidde") {
			t.Errorf("%.40q: %v", h, err)
		}
	}
}

func TestOldSecretsSignUntilTheirEnd(t *testing.T) {
	now := time.UnixMilli(1767225600000)
	m := Message{Secret: NewSecret(), ID: "m", Body: []byte("{}"), OldSecrets: map[string]time.Time{NewSecret(): now}}
	old := NewSecret()
	m.OldSecrets[old] = now.Add(time.Millisecond)
	var want []string
	for _, secret := range []string{m.Secret, old} {
		key, _ := ParseSecret(secret)
		want = append(want, signature(key, "m", "1767225600", m.Body))
	}
	if got, err := m.signatures(now); err != nil || got != strings.Join(want, " ") {
		t.Errorf("the signatures are %s, %v; want %s", got, err, want)
	}
}
