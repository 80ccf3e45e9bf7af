package httpd

import (
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
)

func TestForwardedRequestsMustLogIn(t *testing.T) {
	t.Parallel()
	n := fixture.Node(t, node.Config{})
	handler := New(api.New(n, api.Config{}), Config{})
	send := func(want int, request, body string, headers ...string) string {
		t.Helper()
		method, path, _ := strings.Cut(request, " ")
		r := httptest.NewRequest(method, "http://127.0.0.1"+path, strings.NewReader(body))
		for i := 0; i < len(headers); i += 2 {
			r.Header.Set(headers[i], headers[i+1])
		}
		w := httptest.NewRecorder()
		handler.ServeHTTP(w, r)
		if w.Code != want {
			t.Errorf("%s %s with %q: %d %s", request, body, headers, w.Code, w.Body)
		}
		return w.Body.String()
	}
	const query, forwardedFor, client = "POST /v1/query?base=shop", "X-Forwarded-For", "192.0.2.1"
	send(http.StatusOK, query, "CREATE BASE shop WITH (spread = 1)")
	for _, header := range []string{forwardedFor, "Forwarded", "X-Real-IP", "X-Forwarded-Host", "X-Forwarded-Proto", "Via", "CF-Connecting-IP"} {
		wantAll(t, send(http.StatusUnauthorized, query, "COUNT", header, client), "--login")
	}
	send(http.StatusUnauthorized, query, "COUNT", forwardedFor, "")
	send(http.StatusUnauthorized, query, "COUNT", forwardedFor, client, "Authorization", "Bearer anything")
	send(http.StatusUnauthorized, "GET /metrics", "", forwardedFor, client)
	send(http.StatusOK, "GET /healthz", "", forwardedFor, client)
	send(http.StatusOK, "GET /readyz", "", forwardedFor, client)

	secretOf := func(statement string) string {
		return "Bearer " + regexp.MustCompile(`only now: ([\w-]+)`).FindStringSubmatch(send(http.StatusOK, query, statement))[1]
	}
	key := secretOf("CREATE SOURCE crm WEBHOOK INTO contacts")
	send(http.StatusOK, "POST /v1/sources/crm", `{"id": "c1"}`, forwardedFor, client, "Authorization", key, "Content-Type", "application/json")
	token := secretOf("CREATE TOKEN counter ROLES count ON shop")
	send(http.StatusOK, query, "COUNT", forwardedFor, client, "Authorization", token)
	send(http.StatusForbidden, query, "SELECT id FROM contacts", forwardedFor, client, "Authorization", token)
	send(http.StatusUnauthorized, query, "COUNT", forwardedFor, client)
	send(http.StatusOK, query, "COUNT")

	handler = New(api.New(fixture.Node(t, node.Config{}), api.Config{TrustForwarded: true}), Config{})
	send(http.StatusOK, "POST /v1/query", "SHOW BASES", forwardedFor, client)
}
