package httpd

import (
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
)

// AnyOrigin among Config.Origins allows the pages of every site.
const AnyOrigin = "*"

// CheckOrigin refuses a text that no browser would send as its Origin.
func CheckOrigin(origin string) error {
	u, err := url.Parse(origin)
	if origin == AnyOrigin || err == nil && u.Host != "" && origin == u.Scheme+"://"+u.Host && !strings.Contains(origin, "*") {
		return nil
	}
	return fmt.Errorf("%q is not an origin; write scheme and host without a path, like https://app.example.com", origin)
}

func (cfg *Config) allowsOrigin(origin string) bool {
	return slices.ContainsFunc(cfg.Origins, func(o string) bool { return o == AnyOrigin || sameOrigin(o, origin) })
}

func sameOrigin(a, b string) bool {
	return strings.EqualFold(withoutDefaultPort(a), withoutDefaultPort(b))
}

func withoutDefaultPort(origin string) string {
	if strings.HasPrefix(origin, "https:") {
		return strings.TrimSuffix(origin, ":443")
	}
	return strings.TrimSuffix(origin, ":80")
}

// shareWith lets a page of an allowed origin read the answer, and answers the request itself if it is a preflight. The page must
// send Authorization: credentials that the browser remembers are never allowed.
func shareWith(origin string, w http.ResponseWriter, r *http.Request) (answered bool) {
	h := w.Header()
	h.Set("Access-Control-Allow-Origin", origin)
	if r.Method != http.MethodOptions || r.Header.Get("Access-Control-Request-Method") == "" {
		h.Set("Access-Control-Expose-Headers", strings.Join(append(slices.Sorted(maps.Keys(answerHeaders)), "Retry-After"), ", "))
		return false
	}
	h.Set("Access-Control-Allow-Methods", "GET, POST, PUT, PATCH, DELETE")
	h.Set("Access-Control-Allow-Headers", "Authorization, *") // the wildcard does not include it
	h.Set("Access-Control-Max-Age", "600")
	w.WriteHeader(http.StatusNoContent)
	return true
}
