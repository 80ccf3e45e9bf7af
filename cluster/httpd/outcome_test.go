package httpd

import (
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/transport/certs"
)

// observedServer is asked without a socket, so a request is counted and logged when its call returns.
type observedServer struct {
	t       *testing.T
	svc     *api.Service
	handler http.Handler
	log     logged
	level   slog.LevelVar
	token   string
}

func openObserved(t *testing.T, login bool, configure ...func(*node.Config)) *observedServer {
	s := &observedServer{t: t}
	logger := slog.New(slog.NewTextHandler(&s.log, &slog.HandlerOptions{Level: &s.level}))
	cfg := node.Config{Logger: logger}
	for _, change := range configure {
		change(&cfg)
	}
	n := fixture.Node(t, cfg)
	s.svc = api.New(n, api.Config{RequireLogin: login, Logger: logger, LogLevel: &s.level})
	var err error
	if login {
		if s.token, err = s.svc.FirstAdmin(t.Context(), ""); err != nil {
			t.Fatal(err)
		}
	}
	s.handler = New(s.svc, Config{Logger: logger, Slow: -1})
	return s
}

// send takes a method and a path. A body that begins with a brace is JSON, and one that begins with "id" is CSV.
func (s *observedServer) send(request, body string, status int) string {
	s.t.Helper()
	method, path, _ := strings.Cut(request, " ")
	r, w := httptest.NewRequest(method, "http://localhost"+path, strings.NewReader(body)), httptest.NewRecorder()
	if s.token != "" {
		r.Header.Set("Authorization", "Bearer "+s.token)
	}
	if strings.HasPrefix(body, "{") {
		r.Header.Set("Content-Type", jsonMedia)
	} else if strings.HasPrefix(body, "id") {
		r.Header.Set("Content-Type", "text/csv")
	}
	if s.handler.ServeHTTP(w, r); w.Code != status {
		s.t.Fatalf("%s %s: %d %.300s", request, body, w.Code, w.Body)
	}
	return w.Body.String()
}

func (s *observedServer) run(statements ...string) (answer string) {
	s.t.Helper()
	for _, statement := range statements {
		answer = s.send("POST /v1/query?base=shop&format=csv", statement, http.StatusOK)
	}
	return answer
}

func (s *observedServer) metrics() string { return s.send("GET /metrics", "", http.StatusOK) }

func wantAll(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("no %s in\n%s", part, regexp.MustCompile(`(?m)^(#|go_|.*_bucket).*\n`).ReplaceAllString(text, ""))
		}
	}
}

func TestRequestsAreCountedUnderBoundedLabels(t *testing.T) {
	t.Parallel()
	s := openObserved(t, false)
	s.run("CREATE BASE shop WITH (spread = 1)")
	s.send("POST /v1/bases/shop/contacts", "id\nc1\n", http.StatusOK)
	for i := range 30 {
		s.send(fmt.Sprint("GET /chosen", i), "", http.StatusNotFound)
		s.send(fmt.Sprintf("CHOSEN%d /v1/query", i), "", http.StatusMethodNotAllowed)
		s.send(fmt.Sprintf("POST /v1/bases/chosen%d/contacts", i), "id\nc1\n", http.StatusNotFound)
	}
	metrics := s.metrics()
	wantAll(t, metrics,
		`muster_requests_total{protocol="http",route="POST /v1/bases/{base}/contacts",status="200"} 1`+"\n",
		`muster_requests_total{protocol="http",route="POST /v1/bases/{base}/contacts",status="404"} 30`,
		`muster_requests_total{protocol="http",route="other",status="404"} 30`, `muster_requests_total{protocol="http",route="other",status="405"} 30`,
		`muster_requests_failed_total{code="UNKNOWN_NAME",reason=""} 30`, `muster_requests_failed_total{code="UNAVAILABLE",reason="NO_LEADER"} 0`,
		`muster_batch_duration_seconds_count{kind="rows"} 31`, `muster_node_info{cluster_id="",node="",node_id="`+s.svc.Identity().ID, `muster_group_log_bytes{group="meta"} `)
	for _, none := range []string{"chosen", "muster_commit_duration_seconds_count 0", "muster_log_sync_duration_seconds_count 0"} {
		if strings.Contains(strings.ToLower(metrics), none) {
			t.Errorf("the metrics have %s", none)
		}
	}
	if log := s.log.take(); strings.Count(log, "rows refused") == 30 {
		t.Errorf("the same failure was logged each time:\n%s", log)
	}
}

func TestRefusalsHaveTheirReasonInMetricsAndLog(t *testing.T) {
	t.Parallel()
	var resident atomic.Int64
	s := openObserved(t, false, func(cfg *node.Config) { cfg.Memory, cfg.Resident = 1<<30, resident.Load })
	s.run("CREATE BASE shop WITH (spread = 1)", "CREATE ATTRIBUTE age INT")
	resident.Store(850 << 20)
	for !s.svc.Room().WritesRefused {
		time.Sleep(time.Millisecond)
	}
	s.log.take()
	s.send("POST /v1/query?base=shop", "UPSERT CONTACT 'secret' SET age = 1", http.StatusInsufficientStorage)
	s.send("POST /v1/bases/shop/contacts", "id\nsecret\n", http.StatusInsufficientStorage)
	s.send("PATCH /v1/bases/shop/contacts/secret", `{"age": 1}`, http.StatusInsufficientStorage)
	wantAll(t, s.metrics(), `muster_requests_failed_total{code="UNAVAILABLE",reason="MEMORY_FULL"} 3`, `route="PATCH /v1/bases/{base}/contacts/{id}",status="507"} 1`)
	log := s.log.take()
	wantAll(t, log, `level=WARN msg="statement failed"`, `level=WARN msg="rows refused"`)
	if strings.Count(log, "code=UNAVAILABLE reason=MEMORY_FULL") != 3 || strings.Contains(log, "secret") {
		t.Errorf("want one line for each request, and no id:\n%s", log)
	}
}

// noAnswer is the sink of a statement without rows.
type noAnswer struct{ api.Sink }

func (noAnswer) Message(string) error { return nil }

func TestMetricsOfTransitionsThatWait(t *testing.T) {
	t.Parallel()
	s := openObserved(t, false)
	s.run("CREATE BASE shop WITH (spread = 1)", "UPSERT CONTACT 'a' SET n = 5", "CREATE LIVE SEGMENT big AS n > 5",
		"CREATE TRIGGER t ON SEGMENT big ENTERED POST 'https://receiver.invalid/' WITH (after = 1d)", "UPSERT CONTACT 'a' SET n = 6", "UPSERT CONTACT 'b' SET n = 6")
	await := func(line string) {
		t.Helper()
		if !fixture.Eventually(func() bool { return strings.Contains(s.metrics(), line) }) {
			t.Fatalf("no %s in\n%s", line, s.metrics())
		}
	}
	await(`muster_trigger_waiting{base="shop",reason="after",trigger="t"} 2`)
	s.run("UPSERT CONTACT 'b' SET n = 0")
	await(`muster_trigger_held_back_total{base="shop",reason="overtaken",trigger="t"} 1`)

	series := &api.Series{}
	if _, err := s.svc.Local().Query(t.Context(), api.Request{Base: "shop", Text: "UPSERT CONTACT 'c' SET n = 9", Series: series}, noAnswer{}); err != nil {
		t.Fatal(err)
	}
	await(`muster_live_waiting_transitions{base="shop"} 1`)
	if err := series.End(t.Context()); err != nil {
		t.Fatal(err)
	}
	await(`muster_live_waiting_transitions{base="shop"} 0`)
}

func TestCertificateThatEndsSoon(t *testing.T) {
	t.Parallel()
	soon, late := time.Now().Add(29*24*time.Hour), time.Now().Add(31*24*time.Hour)
	s := openObserved(t, false, func(cfg *node.Config) {
		cfg.Certificates = func() []certs.End { return []certs.End{{Name: "server", At: late}, {Name: "peer", At: soon}} }
	})
	wantAll(t, s.metrics(), `muster_cluster_alarms_by_kind{kind="certificate"} 1`, fmt.Sprintf(`muster_certificate_end_timestamp_seconds{certificate="peer"} %g`, float64(soon.Unix())))
	wantAll(t, s.send("GET /readyz", "", http.StatusOK), `the certificate \"peer\" ends on `+soon.UTC().Format(time.DateOnly))
	wantAll(t, s.log.take(), `level=WARN msg="a certificate ends soon; renew it" certificate=peer`)
}

func TestProfilesAndLogLevelAreForAdministrators(t *testing.T) {
	t.Parallel()
	s := openObserved(t, true)
	admin, watcher := s.token, regexp.MustCompile(`mst_\w+`).FindString(s.run("CREATE TOKEN watcher ROLES monitor ON *"))
	s.token = watcher
	s.send("GET /debug/pprof/heap", "", http.StatusForbidden)
	s.send("GET /debug/pprof/profile?seconds=1", "", http.StatusForbidden)
	s.send("POST /v1/log", `{"level": "debug"}`, http.StatusForbidden)
	s.token = admin
	if heap := s.send("GET /debug/pprof/heap", "", http.StatusOK); !strings.HasPrefix(heap, "\x1f\x8b") {
		t.Errorf("a profile is gzip, not %.20q", heap)
	}
	wantAll(t, s.send("GET /debug/pprof/goroutine?debug=1", "", http.StatusOK), "TestProfilesAndLogLevelAreForAdministrators")
	s.send("GET /debug/pprof/cmdline", "", http.StatusNotFound)
	for _, wrong := range []string{"profile?seconds=301", "profile?seconds=-1", "profile?seconds=99999999999", "profile?debug=1", "heap?seconds=5", "heap?debug=x"} {
		s.send("GET /debug/pprof/"+wrong, "", http.StatusBadRequest)
	}
	s.svc.EndWatches() // as at a stop, which ends a profile of the CPU
	if cpu := s.send("GET /debug/pprof/profile?seconds=300", "", http.StatusOK); !strings.HasPrefix(cpu, "\x1f\x8b") {
		t.Errorf("a profile is gzip, not %.20q", cpu)
	}

	s.send("POST /v1/log", `{"level": "loud"}`, http.StatusBadRequest)
	if s.send("POST /v1/log", `{"level": "error"}`, http.StatusOK); s.level.Level() != slog.LevelError {
		t.Errorf("the level is %v", s.level.Level())
	}
	wantAll(t, s.log.take(), `msg="an operator takes a profile" profile=heap who=admin`, `msg="an operator sets the log level" from=info to=error who=admin`)
	audit := s.run("SHOW AUDIT")
	wantAll(t, audit, "profile heap,started", "profile heap,FORBIDDEN", "log level error,ok")
}
