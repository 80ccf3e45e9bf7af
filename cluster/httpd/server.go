package httpd

import (
	"log/slog"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/listener"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// Config describes the frontend.
type Config struct {
	// Lobby, if not nil, lets a Gate speak for a node that waits for a cluster.
	Lobby   *Lobby
	Version string
	// Revision is the commit that the program was built from, for the metrics.
	Revision string
	// DroppedLogLines, if not nil, counts the lines that the reader of the log has missed, for the metrics.
	DroppedLogLines func() uint64
	// BulkBytes bounds the bodies of rows that are taken at the same time, as they are sent; default 256 MiB.
	BulkBytes int64
	// Stall is how long a client may send next to nothing of a body, or read nothing of a WATCH, before it is given up; default a minute.
	Stall time.Duration
	// Logger gets statements that fail or take Slow and rows that are rejected, with who sent them; default none. Slow is a
	// second by default, none are slow if it is negative.
	Logger *slog.Logger
	Slow   time.Duration
	// CurrentSlow, if not nil, is asked in place of Slow, which can then change while the frontend serves. With 0 none are slow.
	CurrentSlow func() time.Duration

	// Hosts are the names, beside those of loopback, under which requests without TLS are answered, as those of a proxy.
	Hosts []string
	// Remote says that the frontend listens beyond loopback, so that any IP address may name it.
	Remote bool
	// Origins are those whose pages may use the server from a browser.
	Origins []string
	// Proxies are the addresses whose X-Forwarded-For is believed.
	Proxies []netip.Prefix
	// Connections and CertificateExpires, if not nil, are for the metrics.
	CertificateExpires func() time.Time
	Connections        func() listener.Stats
}

// server is the frontend's handlers.
type server struct {
	svc        *api.Service
	cfg        Config
	requestLog requestLog
	prometheus http.Handler
	handler    http.Handler // all routes, for selfClient

	copyFiles inFlight      // the uploaded files on disk
	copies    chan struct{} // has a place for each COPY that runs
}

// New returns the frontend's handler.
func New(svc *api.Service, cfg Config) http.Handler {
	if cfg.Stall <= 0 {
		cfg.Stall = defaultStall
	}
	if cfg.BulkBytes <= 0 {
		cfg.BulkBytes = defaultBulkBytes
	}
	s := &server{
		svc: svc, cfg: cfg, requestLog: newRequestLog(cfg), prometheus: promhttp.HandlerFor(newRegistry(svc, cfg), promhttp.HandlerOpts{}),
		copyFiles: inFlight{most: maxCopyFiles}, copies: make(chan struct{}, maxCopies),
	}
	bulk := newBulkRoom(cfg.BulkBytes)
	mux, paths := http.NewServeMux(), map[string]methods{}
	for _, route := range routes {
		handle := func(w http.ResponseWriter, r *http.Request) { route.handle(s, w, r) }
		if !route.public && !route.probe {
			handle = withKnownParameters(&route, handle)
		}
		if !slices.Contains(route.params, ast.OptionTriggers) {
			handle = withoutEffects(handle)
		}
		if route.bulk {
			handle = bulk.bounded(handle)
		}
		if !route.public {
			handle = s.loggedIn(refusable(consistent(handle)), route.statement)
		}
		mux.HandleFunc(route.pattern, func(w http.ResponseWriter, r *http.Request) {
			outcomeOf(w).route = route.pattern
			handle(w, r)
		})
		method, path, _ := strings.Cut(route.pattern, " ")
		paths[path] = append(paths[path], method)
	}
	// A mux of their own, because a path without a method conflicts with a more general path that has one.
	unrouted := http.NewServeMux()
	for path, taken := range paths {
		unrouted.HandleFunc(path, taken.others)
	}
	unrouted.HandleFunc("/", s.nothing)
	mux.HandleFunc("/", s.loggedIn(unrouted.ServeHTTP, false))
	s.handler = negotiated(patient(cfg, identified(cfg, s.observed(guard(cfg, s.sharedWithPages(withConsole(mux)))))))
	return s.handler
}

type health struct {
	Notes   []string `json:"notes,omitempty"`
	Reason  string   `json:"reason,omitempty"`
	Status  string   `json:"status"`
	Version string   `json:"version,omitempty"`
}

// health says that the process answers.
func (s *server) health(w http.ResponseWriter, _ *http.Request) {
	writeJSON(w, http.StatusOK, health{Status: "ok", Version: s.cfg.Version})
}

// ready says whether every group serves. Reasons and notes may name bases and folders, so only those who may monitor get them.
func (s *server) ready(w http.ResponseWriter, r *http.Request) {
	status, answer := http.StatusOK, health{Status: "ready", Notes: s.svc.Notes()}
	if err := s.svc.Ready(); err != nil {
		status, answer = http.StatusServiceUnavailable, health{Status: "not ready", Reason: err.Error()}
	}
	if answer.Reason != "" || len(answer.Notes) > 0 {
		session, err := s.svc.Login(r.Context(), credentialsOf(r), r.RemoteAddr)
		if err != nil || session.RequireMonitor(r.Context(), "readiness") != nil {
			answer = health{Status: answer.Status}
		}
	}
	writeJSON(w, status, answer)
}

// nothing answers paths and methods that do not exist.
func (s *server) nothing(w http.ResponseWriter, r *http.Request) {
	refuse(w, http.StatusNotFound, "there is nothing at "+r.Method+" "+r.URL.Path,
		"the URL of a server has no path, like http://127.0.0.1:7070; under it are POST /v1/query, POST /v1/bases/{base}/contacts, "+
			"POST /v1/bases/{base}/events/{type}, objects/{type}, lookups/{name} and lists/{name}, POST /v1/statements, GET /healthz, /readyz and /metrics")
}

// methods are those that one path takes.
type methods []string

// others answers the methods that a path does not take.
func (m methods) others(w http.ResponseWriter, r *http.Request) {
	taken := slices.Sorted(slices.Values(m))
	allow := strings.Join(taken, ", ")
	if slices.Contains(m, http.MethodGet) {
		allow = strings.Replace(allow, "GET", "GET, HEAD", 1)
	}
	hint := "send the rows as the body: curl --data-binary @rows.csv -H 'Content-Type: text/csv' " + r.URL.Path
	switch {
	case strings.HasPrefix(r.URL.Path, "/v1/statements"):
		hint = "POST /v1/statements prepares a statement and GET lists them; POST /v1/statements/ID carries one out and DELETE forgets it"
	case r.URL.Path == "/v1/complete":
		hint = `send the text and the cursor as the body: {"text": "COUNT cou", "cursor": 9}`
	case r.URL.Path == "/v1/query", r.URL.Path == "/v1/check":
		hint = "send the statement as the body: curl 'http://127.0.0.1:7070" + r.URL.Path + "?base=shop' --data \"COUNT country = 'PL'\""
	case strings.HasSuffix(r.Pattern, "/merge"):
		hint = `send {"from": "anonymous-7"} as the body`
	case slices.Contains(m, http.MethodPatch):
		hint = "GET reads it, PATCH creates or changes it, DELETE deletes it"
	case slices.Contains(m, http.MethodGet):
		hint = "send no body: curl " + r.URL.Path
	}
	w.Header().Set("Allow", allow)
	refuse(w, http.StatusMethodNotAllowed, r.URL.Path+" takes "+strings.Join(taken, " and ")+", not "+r.Method, hint)
}

func (s *server) schema(w http.ResponseWriter, r *http.Request) {
	sch, err := s.session(r).Schema(r.PathValue("base"))
	if err != nil {
		fail(w, err)
		return
	}
	answer := described(sch)
	withAddresses, err := switchParam(r, addressesParam)
	if withAddresses {
		answer.Addresses, err = s.session(r).AddressAttributes(r.Context(), sch.Name)
	}
	if err != nil {
		fail(w, err)
		return
	}
	writeJSON(w, http.StatusOK, answer)
}

type fitRequest struct {
	Target string        `json:"target"`
	Fields []write.Field `json:"fields"`
}

// fit makes a place for the fields of rows that are to come, and answers the schema after it.
func (s *server) fit(w http.ResponseWriter, r *http.Request) {
	var in fitRequest
	if !readJSON(w, r, &in) {
		return
	}
	sch, err := s.session(r).Fit(r.Context(), r.PathValue("base"), in.Target, in.Fields)
	if err != nil {
		fail(w, err)
		return
	}
	writeJSON(w, http.StatusOK, lean(sch))
}

// lean returns a schema to be sent.
func lean(sch *schema.Schema) *schema.Schema {
	lean := *sch         // conditions may be many megabytes together
	lean.Originals = nil // they name other tenants
	lean.Segments = slices.Clone(sch.Segments)
	lean.Values = slices.Clone(sch.Values)
	lean.Channels = slices.Clone(sch.Channels)
	lean.Views = slices.Clone(sch.Views)
	shorten := func(text *string) {
		if len(*text) > shownCondition {
			*text = strings.ToValidUTF8((*text)[:shownCondition], "") + "…"
		}
	}
	for d := range lean.Definitions() {
		shorten(&d.Text)
	}
	for i := range lean.Views {
		shorten(&lean.Views[i].Text)
	}
	return &lean
}

// shownCondition is how many bytes of a segment's condition are among the schema; SHOW SEGMENTS has the whole.
const shownCondition = 500

// maxStatementBody lets the parser refuse a statement that is too long with its own words, and cuts off
// what is far beyond.
const maxStatementBody = 4 * schema.MaxStatementBytes
