package readtest

import (
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/httpd"
)

// The login of a request that is one statement shares that statement's round trip, and still sees what another node has just changed.
func TestALoginSharesTheRoundTrip(t *testing.T) {
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		c := startShop(t, nil)
		leader := c.Leader("meta")
		through := 1
		if leader == through {
			through = 2
		}
		server := httpd.New(c.Service(through), httpd.Config{})
		for _, request := range []struct {
			method, path, body string
			trips              int
		}{
			{http.MethodPost, "/v1/query?base=shop", "SELECT n FROM contacts", 1},
			{http.MethodGet, "/v1/bases/shop/contacts/c1", "", 1},
			{http.MethodGet, "/v1/bases/shop/contacts/c1/segments", "", 1},
			{http.MethodPost, "/v1/bases/shop/memberships", `{"ids": ["c1", "c2"]}`, 1},
			{http.MethodPost, "/v1/query?base=shop&consistency=local", "SELECT n FROM contacts", 1}, // that of the login
			{http.MethodPost, "/v1/query?base=shop&format=csv&excel=true", "SELECT n FROM contacts", 2},
		} {
			token := regexp.MustCompile(`mst_\w+`).FindString(c.Ask(leader, "", "CREATE TOKEN app ROLES read ON shop"))
			expect := func(status int, after string) {
				r, w := httptest.NewRequestWithContext(t.Context(), request.method, "http://localhost"+request.path, strings.NewReader(request.body)), httptest.NewRecorder()
				r.Header.Set("Authorization", "Bearer "+token)
				if server.ServeHTTP(w, r); w.Code != status {
					t.Errorf("%s after %s: %d %s, want %d", request.path, after, w.Code, w.Body, status)
				}
			}
			expect(http.StatusOK, "its creation")
			if got := roundTrips(func() { expect(http.StatusOK, "nothing") }); got != request.trips {
				t.Errorf("%s: %d round trips, want %d", request.path, got, request.trips)
			}
			for _, change := range []struct {
				text   string
				status int
			}{
				{"REVOKE read ON shop FROM app", http.StatusForbidden},
				{"GRANT read ON shop TO app", http.StatusOK},
				{"DROP TOKEN app", http.StatusUnauthorized},
			} {
				c.Ask(leader, "", change.text)
				expect(change.status, change.text)
			}
		}
		// The hint of a syntax error says whether the other dialect could bind the text.
		token := regexp.MustCompile(`mst_\w+`).FindString(c.Ask(leader, "", "CREATE TOKEN app ROLES read ON shop"))
		for _, status := range []int{http.StatusBadRequest, http.StatusUnauthorized} {
			r, w := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "http://localhost/v1/query?base=shop", strings.NewReader("SELECT ALL n + 1 AS a FROM contacts")), httptest.NewRecorder()
			r.Header.Set("Authorization", "Bearer "+token)
			if server.ServeHTTP(w, r); w.Code != status {
				t.Errorf("a syntax error: %d %s, want %d", w.Code, w.Body, status)
			}
			c.Ask(leader, "", "DROP TOKEN IF EXISTS app")
		}
	})
}
