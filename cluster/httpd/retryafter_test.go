package httpd

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/musterdb/muster/query/diag"
)

func TestRetryAfterOnlyWhereARepetitionIsSafe(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		reason          diag.Reason
		path, key, want string
	}{
		{diag.Busy, "/v1/query", "", "1"},
		{diag.OutcomeUnknown, "/v1/query", "", ""},
		{diag.OutcomeUnknown, "/v1/bases/a/events/loads", "", ""},
		{diag.OutcomeUnknown, "/v1/query", "k", "1"},
		{diag.OutcomeUnknown, "/v1/bases/a/contacts?load=1", "", "1"},
		{diag.OutcomeUnknown, "/v1/bases/a/loads/advance", "", "1"},
	} {
		w, r := httptest.NewRecorder(), httptest.NewRequest(http.MethodPost, c.path, nil)
		r.Header.Set(idempotencyHeader, c.key)
		negotiated(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			fail(w, diag.New(diag.Unavailable, diag.Span{}, "no").Because(c.reason))
		})).ServeHTTP(w, r)
		if got := w.Header().Get("Retry-After"); got != c.want {
			t.Errorf("%+v: %q", c, got)
		}
	}
}
