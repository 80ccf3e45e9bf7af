package httpd

import (
	"cmp"
	"net/http"
	"regexp"
)

const (
	idempotencyHeader = "Idempotency-Key"
	batchHeader       = "Muster-Batch"
	replayedHeader    = "Idempotent-Replayed"
)

// idempotencyKey returns the key of a request. The IETF's draft puts it in quotes, and most clients do not.
func idempotencyKey(r *http.Request) string {
	key := r.Header.Get(idempotencyHeader)
	if last := len(key) - 1; last > 1 && key[0] == '"' && key[last] == '"' {
		return key[1:last]
	}
	return key
}

// batchKey returns the key of a batch of rows, under either of its names.
func batchKey(r *http.Request) string { return cmp.Or(r.Header.Get(batchHeader), idempotencyKey(r)) }

// takesEffectOnce says whether a request has a key or belongs to a load, so that it may be sent again whatever became of it.
func takesEffectOnce(r *http.Request) bool {
	return r != nil && (batchKey(r) != "" || r.URL.Query().Has("load") || loadSteps.MatchString(r.URL.EscapedPath()))
}

var loadSteps = regexp.MustCompile(`^/v1/bases/[^/]+/loads\b`)

func markReplayed(w http.ResponseWriter) { w.Header().Set(replayedHeader, "true") }
