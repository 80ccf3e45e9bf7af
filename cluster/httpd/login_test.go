package httpd

import (
	"encoding/base64"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/listener"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/diag"
)

// lockedHandler requires a login. It returns the Authorization of the administrator.
func lockedHandler(t testing.TB, cfg Config) (http.Handler, string) {
	n := fixture.Node(t, node.Config{})
	svc := api.New(n, api.Config{RequireLogin: true})
	token, err := svc.FirstAdmin(t.Context(), "")
	if err != nil {
		t.Fatal(err)
	}
	return New(svc, cfg), "Bearer " + token
}

func lockedFrontend(t *testing.T, cfg Config) (*frontend, string) {
	handler, admin := lockedHandler(t, cfg)
	srv := httptest.NewServer(handler)
	t.Cleanup(srv.Close)
	return &frontend{t, srv.URL}, admin
}

func basic(pair string) string { return "Basic " + base64.StdEncoding.EncodeToString([]byte(pair)) }

func TestEveryRouteButHealthNeedsALogin(t *testing.T) {
	t.Parallel()
	d, _ := lockedFrontend(t, Config{})
	for _, r := range append([]route{{pattern: "GET /nowhere"}, {pattern: "PUT /v1/query"}}, routes...) {
		method, path := r.split()
		want := http.StatusUnauthorized
		if path == "/healthz" || path == "/readyz" {
			want = http.StatusOK
		}
		for _, wrong := range []string{"", "Bearer", "Bearer mst_" + strings.Repeat("a", 43), "Basic !", "Negotiate x"} {
			got := d.send(method, pathParameter.ReplaceAllString(path, "x"), strings.NewReader("no gzip"), "Authorization", wrong, "Content-Encoding", "gzip")
			if got.status != want || want != http.StatusOK && len(got.head.Values("Www-Authenticate")) != 2 {
				t.Errorf("%s with %q: %d %v", r.pattern, wrong, got.status, got.head)
			}
		}
	}
}

func TestTokenAndPassword(t *testing.T) {
	t.Parallel()
	d, admin := lockedFrontend(t, Config{})
	ask := func(as, statement string, want int) {
		t.Helper()
		if r := d.send("POST", "/v1/query", strings.NewReader(statement), "Authorization", as); r.status != want {
			t.Errorf("%s: %d %s", statement, r.status, r.body)
		}
	}
	ask(strings.Replace(admin, "Bearer", "bearer ", 1), "CREATE USER ann PASSWORD 'a:long pässword'", http.StatusOK)
	ann := basic("ann:a:long pässword")
	ask(ann, "SHOW BASES", http.StatusOK)
	ask(basic("ann:a"), "SHOW BASES", http.StatusUnauthorized)
	d.send("GET", "/metrics", nil, "Authorization", ann).wants(t, http.StatusForbidden, "FORBIDDEN")
	ask(admin, "CREATE BASE shop", http.StatusOK)
	d.says("POST /v1/query?base=shop", "CREATE ATTRIBUTE email TEXT PERSONAL", http.StatusOK, "", "Authorization", admin)
	ask(admin, "GRANT read, ingest ON shop TO ann", http.StatusOK)
	d.says("PATCH "+contactsPath+"/c", `{"email":"c@example.com"}`, http.StatusOK, "", "Authorization", ann)
	d.says("GET "+contactsPath+"/c", "", http.StatusOK, "c@example.com", "Authorization", admin)
	if r := d.says("GET "+contactsPath+"/c", "", http.StatusOK, `"email":null`, "Authorization", ann); !strings.Contains(r.head.Get("Muster-Warning"), "email") {
		t.Errorf("nothing says that it is masked: %v", r.head)
	}
	d.says("DELETE "+contactsPath+"/c", "", http.StatusForbidden, "erase", "Authorization", ann)
	d.says("POST "+contactsPath+"/d/merge", `{"from":"c"}`, http.StatusForbidden, "erase", "Authorization", ann)
	ask(admin, "DROP USER ann", http.StatusOK)
	ask(ann, "SHOW BASES", http.StatusUnauthorized)
}

func TestClientBehindProxies(t *testing.T) {
	t.Parallel()
	proxies := []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8")}
	for _, tc := range [][3]string{
		{"192.0.2.1:5", "192.0.2.9", "192.0.2.1:5"},
		{"10.0.0.1:5", "", "10.0.0.1:5"},
		{"10.0.0.1:5", "192.0.2.66, 192.0.2.9:80, 10.0.0.2", "192.0.2.9"},
		{"10.0.0.1:5", "192.0.2.66, nonsense", "10.0.0.1:5"},
		{"[::ffff:10.0.0.1]:5", "2001:db8::1%any text", "2001:db8::1"},
	} {
		if got := clientOf(&http.Request{RemoteAddr: tc[0], Header: http.Header{"X-Forwarded-For": {tc[1]}}}, proxies); got != tc[2] {
			t.Errorf("%q: %s", tc, got)
		}
	}
}

func TestHostsAndOrigins(t *testing.T) {
	t.Parallel()
	const app = "https://app.example"
	d, _ := lockedFrontend(t, Config{Hosts: []string{"db.example"}, Origins: []string{app + ":443"}})
	for _, tc := range []struct {
		method, host, origin string
		status               int
		shared               bool
	}{
		{"GET", "DB.example:8443", "", 401, false}, {"GET", "db.example.other.example", "", 421, false}, {"GET", "192.0.2.1", "", 421, false},
		{"GET", "db.example", "https://db.example", 401, false}, {"GET", "db.example", "http://db.example", 403, false},
		{"GET", "db.example", app, 401, true}, {"OPTIONS", "db.example", app, 204, true},
		{"OPTIONS", "db.example", app + ".other.example", 403, false}, {"GET", "db.example", "null", 403, false},
	} {
		r := d.send(tc.method, "/v1/statements", nil, "Host", tc.host, "Origin", tc.origin, "Access-Control-Request-Method", "GET")
		if r.status != tc.status || (r.head.Get("Access-Control-Allow-Origin") != "") != tc.shared {
			t.Errorf("%+v: %d %v", tc, r.status, r.head)
		}
	}
}

func TestProblemDetails(t *testing.T) {
	t.Parallel()
	d := openFrontend(t)
	for accept, want := range map[string]string{"*/*": jsonMedia, "text/csv": jsonMedia, jsonMedia: jsonMedia, jsonMedia + "," + problemMedia: problemMedia} {
		r := d.send("GET", "/v1/bases/none/schema", nil, "Accept", accept)
		var p problemDetails
		json.Unmarshal([]byte(r.body), &p)
		form := problemDetails{Error: p.Error}
		if want == problemMedia {
			form = problemDetails{p.Error, "urn:muster:error:UNKNOWN_NAME", "Unknown name", 404, p.Error.Message, diag.Name}
		}
		if r.head.Get("Content-Type") != want || p != form || p.Error.Code != diag.Name {
			t.Errorf("%s: %v %s", accept, r.head, r.body)
		}
	}
	for want, err := range map[string]*diag.Error{"": {Code: diag.Syntax}, "1": {Code: diag.Unavailable}, "3": {Code: diag.RateLimited, RetryAfter: 2100 * time.Millisecond}} {
		w := httptest.NewRecorder()
		if fail(w, err); w.Header().Get("Retry-After") != want {
			t.Errorf("%s: %v", err.Code, w.Header())
		}
	}
}

func TestDrainFailsOnlyReadiness(t *testing.T) {
	t.Parallel()
	gate := NewGate(Config{})
	gate.Open(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	gate.Drain()
	for path, want := range map[string]int{"/readyz": 503, "/v1/query": 200} {
		w := httptest.NewRecorder()
		if gate.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "http://localhost"+path, nil)); w.Code != want {
			t.Errorf("%s: %d", path, w.Code)
		}
	}
}

func TestStrangersArePaced(t *testing.T) {
	handler, admin := lockedHandler(t, Config{Remote: true})
	begin := time.Now()
	for range listener.StrangerBurst + 10 {
		handler.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, "http://localhost/healthz", nil))
	}
	if took := time.Since(begin); took < 9*listener.StrangerInterval {
		t.Errorf("all were answered in %v", took)
	}
	for range 600 {
		r := httptest.NewRequest(http.MethodGet, "http://localhost/v1/statements", nil)
		r.Header.Set("Authorization", admin)
		handler.ServeHTTP(httptest.NewRecorder(), r)
	}
	if time.Since(begin) > 600*listener.StrangerInterval {
		t.Error("a caller who logged in at the same address had to wait")
	}
}

func TestBodiesWithoutRoomArePaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg, begin := Config{Remote: true, BulkBytes: 1 << 20}, time.Now()
		handler := patient(cfg, identified(cfg, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			callerOf(r).session = new(api.Session)
			uploadOf(w, r).buffers.now.Store(cfg.BulkBytes)
			readBody(w, r, maxStatementBody)
		})))
		for range listener.StrangerBurst + 10 {
			for _, size := range []int{10, 2 * freeBuffer} {
				handler.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest(http.MethodPost, "/", strings.NewReader(strings.Repeat(" ", size))))
			}
		}
		if took := time.Since(begin); took != 10*listener.StrangerInterval {
			t.Errorf("all were answered in %v", took)
		}
	})
}
