package webhook

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"
)

func TestRestriction(t *testing.T) {
	for want, addrs := range map[string]string{
		"":           "203.0.113.7 172.32.0.1 100.128.0.1 2001:db8::1 ::ffff:203.0.113.7 64:ff9b::cb00:7107",
		"loopback":   "127.0.0.1 127.9.9.9 ::1 ::ffff:127.0.0.1 64:ff9b::7f00:1",
		"private":    "10.0.0.1 172.16.0.1 172.31.255.255 192.168.1.1 fd00::1 64:ff9b::a00:1%eth0",
		"link-local": "169.254.1.1 fe80::1 fe80::1%eth0",
		"reserved":   "0.0.0.0 0.1.2.3 :: ::127.0.0.1 100.64.0.1 168.63.129.16 192.0.0.8 198.19.0.1 224.0.0.1 255.255.255.255 ff02::1 fec0::1 2002:7f00:1:: 2001::1 64:ff9b:1::1",
	} {
		for _, addr := range strings.Fields(addrs) {
			if got := restriction(netip.MustParseAddr(addr)); got != want {
				t.Errorf("%s is %q, want %q", addr, got, want)
			}
		}
	}
}

func TestCheckURL(t *testing.T) {
	g, err := NewGuard([]string{"127.0.0.1:8080", "[fd00::1]", "10.0.0.1:443"})
	if err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]string{
		"https://crm.test/token": "", "http://127.0.0.1:8080/": "", "http://[FD00:0::1]:9/": "", "https://10.0.0.1": "",
		"http://10.0.0.1/token": "private", "http://127.0.0.1:8081": "--trigger-hosts 127.0.0.1:8081", "http://LocalHost.:8080": "loopback",
		"http://crm.test@[::1]/": "loopback", "file:///token": "not a URL", "crm.test/token": "not a URL", "http://:80": "not a URL",
		"http://crm.test:70000": "not a URL", "http://crm.test/token\r\nA: b": "not a URL", "http://crm.test/" + strings.Repeat("x", maxURLBytes): "at most",
	} {
		err := g.CheckURL(text)
		if (err == nil) != (want == "") || err != nil && (!strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "token")) {
			t.Errorf("%.40q: %v, want %q", text, err, want)
		}
	}
	for _, host := range []string{"", "http://crm.test", "crm.test/hook", "10.0.0.0/8", "*.test", "crm.test:x"} {
		if _, err := NewGuard([]string{host}); err == nil {
			t.Errorf("%q is taken for a host", host)
		}
	}
}

// mockNetwork resolves names from a table. Whatever address is dialled, the connection goes to the test's own receiver.
type mockNetwork struct {
	*Client
	mu      sync.Mutex
	names   map[string]string
	dialled []string
}

func newMockNetwork(t *testing.T, receive http.HandlerFunc, allowed ...string) *mockNetwork {
	receiver := httptest.NewUnstartedServer(receive)
	receiver.Config.SetKeepAlivesEnabled(false)
	receiver.Start()
	t.Cleanup(receiver.Close)
	m := &mockNetwork{names: map[string]string{
		"public.test": "203.0.113.7", "changing.test": "203.0.113.8", "inner.test": "10.0.0.1", "named.test": "10.0.0.2", "mixed.test": "203.0.113.7 ::1",
	}}
	g, err := NewGuard(allowed)
	if err != nil {
		t.Fatal(err)
	}
	g.resolve = func(_ context.Context, _, host string) (addrs []netip.Addr, _ error) {
		m.mu.Lock()
		defer m.mu.Unlock()
		for _, a := range strings.Fields(m.names[host]) {
			addrs = append(addrs, netip.MustParseAddr(a))
		}
		if host == "changing.test" {
			m.names[host] = "10.0.0.3"
		}
		return addrs, nil
	}
	g.connect = func(_ context.Context, _, address string) (net.Conn, error) {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.dialled = append(m.dialled, address)
		return net.Dial("tcp", receiver.Listener.Addr().String())
	}
	m.Client = NewClient(g)
	if transport := m.http.Transport.(*http.Transport); transport.DialContext == nil || transport.Proxy != nil {
		t.Fatal("the client has a way round the guard")
	}
	return m
}

func (m *mockNetwork) post(url string) (dialled []string, err error) {
	err = m.Post(context.Background(), Message{URL: url, Secret: NewSecret(), ID: "m", Body: []byte("{}")})
	m.mu.Lock()
	defer m.mu.Unlock()
	dialled, m.dialled = m.dialled, nil
	return dialled, err
}

func TestGuardAtDialTime(t *testing.T) {
	m := newMockNetwork(t, func(w http.ResponseWriter, r *http.Request) {
		if body, _ := io.ReadAll(r.Body); string(body) != "{}" || r.Referer() != "" {
			t.Errorf("%s %s has the body %q and the referrer %q", r.Method, r.URL, body, r.Referer())
		}
		if status, err := strconv.Atoi(r.URL.Path[1:]); err == nil {
			w.Header().Set("Location", r.URL.RawQuery)
			w.WriteHeader(status)
		}
	}, "Named.test:81")
	const public = "203.0.113.7:80 "
	for _, c := range []struct{ url, dialled, err string }{
		{"http://public.test/", public, ""},
		{"http://inner.test/token", "", "private"},
		{"http://mixed.test/", "", "loopback"},
		{"http://named.test:81/", "10.0.0.2:81", ""},
		{"http://named.test:82/", "", "private"},
		{"http://changing.test/", "203.0.113.8:80", ""},
		{"http://changing.test/", "", "private"},
		{"http://unknown.test/token", "", "no address"},
		{"http://public.test/307?http://inner.test/token", public, "private"},
		{"http://named.test:81/308?http://inner.test:81/", "10.0.0.2:81", "private"},
		{"http://public.test/308?http://named.test:81/", public + "10.0.0.2:81", ""},
		{"http://public.test/302?/", public, "302"},
		{"http://public.test/307?/307?/307?/307?/", strings.Repeat(public, 4), "307"},
		{"http://public.test/307?http://[token", public, "Location"},
	} {
		dialled, err := m.post(c.url)
		if !slices.Equal(dialled, strings.Fields(c.dialled)) {
			t.Errorf("%s dialled %v, want %s", c.url, dialled, c.dialled)
		}
		if (err == nil) != (c.err == "") || err != nil && (!strings.Contains(err.Error(), c.err) || strings.Contains(err.Error(), "token")) {
			t.Errorf("%s: %v, want %q", c.url, err, c.err)
		}
	}
}

func TestNoRedirectOutOfTLS(t *testing.T) {
	from := httptest.NewRequest(http.MethodPost, "https://public.test/", nil)
	if checkRedirect(httptest.NewRequest(http.MethodPost, "http://public.test/", nil), []*http.Request{from}) == nil {
		t.Error("a redirect from https to http is followed")
	}
}

func TestRetryAfter(t *testing.T) {
	now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	for header, want := range map[string]time.Duration{
		"": 0, "-1": 0, "soon": 0, "99999999999999999999": time.Hour, "Thu, 01 Jan 2026 00:02:00 GMT": 2 * time.Minute, "Wed, 01 Jan 2025 00:00:00 GMT": 0,
	} {
		if got := retryAfter(header, now); got != want {
			t.Errorf("%q is %v, want %v", header, got, want)
		}
	}
	_, err := newMockNetwork(t, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Retry-After", "7")
		w.WriteHeader(http.StatusTooManyRequests)
	}).post("http://public.test/")
	var got *StatusError
	if !errors.As(err, &got) || *got != (StatusError{Status: 429, RetryAfter: 7 * time.Second}) {
		t.Errorf("the answer is %#v", err)
	}
}

// TestSignature compares with what the Python package standardwebhooks computes.
func TestSignature(t *testing.T) {
	key, err := ParseSecret("whsec_YW4gZXhhbXBsZSwgbm90IGEgc2VjcmV0")
	if got := signature(key, "msg_1", "1767225600", []byte(`{"a":"ż"}`)); err != nil || got != "v1,liX971Yw/6GL9pErpIv35UDD5vqgcx1FwGDlO6CEae0=" {
		t.Errorf("the signature is %s, %v", got, err)
	}
	for _, secret := range []string{"", "whsec_c2hvcnQ=", strings.Repeat("A", 32), "whsec_" + strings.Repeat("A", 88), "whsec_" + strings.Repeat("A", 32) + "!"} {
		if _, err := ParseSecret(secret); err == nil {
			t.Errorf("%q is taken for a secret", secret)
		}
	}
}

func TestHTTPS(t *testing.T) {
	plain := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("a request went from https to http") }))
	defer plain.Close()
	receiver := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if body, _ := io.ReadAll(r.Body); string(body) != "{}" || r.Header.Get("Webhook-Signature") == "" {
			t.Errorf("received %q with %v", body, r.Header)
		}
		if r.URL.Path == "/moved" {
			http.Redirect(w, r, plain.URL, http.StatusTemporaryRedirect)
		}
	}))
	defer receiver.Close()
	g, err := NewGuard([]string{receiver.Listener.Addr().String(), plain.Listener.Addr().String()})
	if err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]string{"/": "", "/moved": "answered 307", "/untrusted": "certificate"} {
		c := NewClient(g)
		if path != "/untrusted" {
			c.http.Transport.(*http.Transport).TLSClientConfig = receiver.Client().Transport.(*http.Transport).TLSClientConfig
		}
		err := c.Post(t.Context(), Message{URL: receiver.URL + path, Secret: NewSecret(), ID: "m", Body: []byte("{}")})
		if c.Close(); (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", path, err, want)
		}
	}
}
