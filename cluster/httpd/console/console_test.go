package console

import (
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"
)

var build = fstest.MapFS{
	"index.html":       {Data: []byte(`<meta nonce="MUSTER_NONCE">`)},
	"assets/a-1234.js": {Data: []byte("a()")},
	"builder.js":       {Data: []byte("b()")},
}

// ask returns nil if the site leaves the request to others.
func ask(s *Site, method, path, header, value string) *httptest.ResponseRecorder {
	w, r := httptest.NewRecorder(), httptest.NewRequest(method, path, nil)
	if r.Header.Set(header, value); !s.Serve(w, r) {
		return nil
	}
	return w
}

func TestEachPageHasItsOwnNonce(t *testing.T) {
	s, seen := New(build), map[string]bool{}
	for range 2 {
		w := ask(s, http.MethodGet, "/", "Accept", "text/html,*/*;q=0.8")
		nonce := regexp.MustCompile(`^default-src 'self'; style-src 'self' 'nonce-(\w{20,})';.* frame-ancestors 'none'`).FindStringSubmatch(w.Header().Get("Content-Security-Policy"))
		if nonce == nil || seen[nonce[1]] || w.Body.String() != `<meta nonce="`+nonce[1]+`">` || w.Header().Get("Cache-Control") != "no-cache" {
			t.Fatalf("%v\n%s", w.Header(), w.Body)
		}
		seen[nonce[1]] = true
	}
}

func TestCaching(t *testing.T) {
	s := New(build)
	h := ask(s, http.MethodGet, "/assets/a-1234.js", "Accept", "*/*").Header()
	if !strings.Contains(h.Get("Cache-Control"), "immutable") || !strings.HasPrefix(h.Get("Content-Type"), "text/javascript") {
		t.Errorf("a file with a hash in its name: %v", h)
	}
	first := ask(s, http.MethodGet, "/builder.js", "If-None-Match", `W/"0"`)
	again := ask(s, http.MethodGet, "/builder.js", "If-None-Match", first.Header().Get("ETag"))
	if first.Body.String() != "b()" || first.Header().Get("Cache-Control") != "no-cache" || again.Code != http.StatusNotModified {
		t.Errorf("a file with a fixed name: %v, then %d", first.Header(), again.Code)
	}
}

func TestOtherRequestsAreLeftAlone(t *testing.T) {
	for _, r := range [][3]string{
		{"GET", "/", "*/*"}, {"POST", "/", htmlMedia}, {"GET", "/v1/query", htmlMedia}, {"GET", "/assets/", htmlMedia}, {"GET", "/../README", htmlMedia},
	} {
		if ask(New(build), r[0], r[1], "Accept", r[2]) != nil {
			t.Errorf("%v was answered", r)
		}
	}
}

func TestWithoutABuildThePageSaysHowToGetOne(t *testing.T) {
	s := New(fstest.MapFS{})
	if page := ask(s, http.MethodGet, "/", "Accept", htmlMedia).Body.String(); s.Built() || !New(build).Built() || !strings.Contains(page, "make build") {
		t.Error(page)
	}
}
