package httpd

import (
	"net/http"
	"strings"
	"testing"
)

func TestRudderStackInABrowser(t *testing.T) {
	const page = "https://shop.example"
	d, key := openSources(t, "", "TRACKING WITH (origins = ('"+page+"'))")
	batch := `{"batch":[` + event(ann, "1", "") + `]}`
	for _, c := range []struct {
		method, path, origin, body string
		status                     int
		has                        string
	}{
		{"GET", "/sourceConfig/?p=npm&writeKey=" + key, page, "", http.StatusOK, `"destinations":[]`},
		{"GET", "/sourceConfig?writeKey=" + key, page, "", http.StatusOK, `"enabled":true`},
		{"GET", "/sourceConfig/?writeKey=" + key, "https://other.example", "", http.StatusForbidden, "may not use"},
		{"GET", "/sourceConfig/?writeKey=wrong", page, "", http.StatusUnauthorized, "key"},
		{"POST", "/beacon/v1/batch?writeKey=wrong", page, batch, http.StatusUnauthorized, "key"},
		{"POST", "/beacon/v1/batch?writeKey=" + key, page, batch, http.StatusOK, "success"},
	} {
		got := d.send(c.method, c.path, strings.NewReader(c.body), "Origin", c.origin)
		if got.status != c.status || !strings.Contains(got.body, c.has) {
			t.Errorf("%s %s from %s: %d %s; want %d with %s", c.method, c.path, c.origin, got.status, got.body, c.status, c.has)
		}
	}
	d.is("COUNT DID viewed", "1")
}
