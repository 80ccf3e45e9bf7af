package httpd

import (
	"cmp"
	"fmt"
	"net/http"
	"path"
	"strings"

	"github.com/musterdb/muster/query/diag"
)

// An EventSource tries again after the end of a stream, and closes for good at any status but 200. So an error that passes is sent to
// it as a stream with one event, and only one that lasts has a status.

// acceptsEvents says whether a request wants a WATCH as server-sent events.
func acceptsEvents(r *http.Request) bool {
	return !r.URL.Query().Has("format") && strings.Contains(strings.Join(r.Header.Values("Accept"), ","), eventStream)
}

// fromEventSource is false of every request that may write, whose sender must not take a failure for a success.
func fromEventSource(r *http.Request) bool {
	if r == nil || r.Method != http.MethodGet {
		return false
	}
	watches, _ := path.Match("/v1/bases/*/watch", r.URL.EscapedPath()) // the pattern is valid
	return watches && acceptsEvents(r)
}

// mayPass says whether the same request may succeed later.
func (p Problem) mayPass() bool {
	switch p.Code {
	case diag.Unavailable, diag.RateLimited, diag.Conflict, diag.Canceled, diag.Internal:
		return true
	}
	return false
}

// writeErrorEvent answers a whole stream. Its event has no id, so the source keeps the position that it has.
func writeErrorEvent(w http.ResponseWriter, p Problem) {
	seconds := cmp.Or(w.Header().Get("Retry-After"), "1")
	w.Header().Set("Content-Type", eventStream)
	w.Header().Set("Cache-Control", "no-store")
	fmt.Fprintf(w, "retry: %s000\nevent: error\ndata: %s\n\n", seconds, mustJSON(p))
}
