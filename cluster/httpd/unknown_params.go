package httpd

import (
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
)

// withKnownParameters refuses a URL with a parameter that its route does not declare. Ignored, a misspelt dry_run or only_new would have
// the request do the opposite of what it asks.
func withKnownParameters(of *route, next http.HandlerFunc) http.HandlerFunc {
	known := slices.DeleteFunc(slices.Clone(of.params), func(name string) bool { return isHeader(name) || name == paramPrefix })
	takesValues := slices.Contains(of.params, paramPrefix)
	check := func(query string) error {
		// The query is not parsed into a map, which would cost every small request several allocations.
		for pair := range strings.SplitSeq(query, "&") {
			escaped, value, _ := strings.Cut(pair, "=")
			name, err := url.QueryUnescape(escaped)
			if err == nil && strings.Contains(value, "%") {
				_, err = url.QueryUnescape(value)
			}
			switch {
			case err != nil, strings.Contains(pair, ";"): // net/url skips such a pair
				return diag.New(diag.Invalid, diag.Span{}, "the URL's parameter %.64q cannot be read; nothing was done", escaped).
					WithHint("write %%25 for a percent sign, and %%3B for a semicolon")
			case pair == "", name == consistencyParam, slices.Contains(known, name), takesValues && strings.HasPrefix(name, paramPrefix):
			default:
				return unknownParameter(name, known)
			}
		}
		return nil
	}
	return func(w http.ResponseWriter, r *http.Request) {
		if err := check(r.URL.RawQuery); err != nil {
			fail(w, err)
			return
		}
		next(w, r)
	}
}

// consistencyParam is known to every route that needs a login.
const consistencyParam = "consistency"

func unknownParameter(name string, known []string) error {
	refusal := diag.New(diag.Invalid, diag.Span{}, "this route has no URL parameter %.64q; nothing was done", name)
	if len(known) == 0 {
		return refusal.WithHint("it takes none")
	}
	if hint := phrase.Unknown(diag.Span{}, "parameter", name, known).Hint; hint != "" {
		return refusal.WithHint("%s", hint)
	}
	return refusal.WithHint("it takes %s", strings.Join(known, ", "))
}
