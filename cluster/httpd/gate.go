package httpd

import (
	"fmt"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/musterdb/muster/cluster/listener"
	"github.com/musterdb/muster/query/diag"
)

// Gate is the frontend's handler from before there is a service behind it: while the node recovers it answers
// every request at once with 503 and why, instead of letting clients wait for they do not know what.
type Gate struct {
	cfg      *Config
	begin    time.Time
	opened   chan struct{}
	open     atomic.Pointer[http.Handler]
	shut     http.Handler
	draining atomic.Bool
}

// NewGate returns a gate that is shut.
func NewGate(cfg Config) *Gate {
	g := &Gate{cfg: &cfg, begin: time.Now(), opened: make(chan struct{})}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /healthz", (&server{cfg: cfg}).health)
	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, r *http.Request) {
		reason := g.why()
		if waits := g.whyWaiting(r); waits != nil {
			reason = waits.Error()
		}
		writeJSON(w, http.StatusServiceUnavailable, health{Status: "not ready", Reason: reason})
	})
	mux.HandleFunc("POST /v1/cluster", g.initialise)
	mux.HandleFunc("/", g.refuse)
	g.shut = negotiated(patient(cfg, guard(cfg, withConsole(mux))))
	return g
}

func (g *Gate) refuse(w http.ResponseWriter, r *http.Request) {
	var err error = diag.New(diag.Unavailable, diag.Span{}, "%s", g.why()).WithHint("try again in a moment; GET /readyz says when it serves").Because(diag.Recovering)
	if waits := g.whyWaiting(r); waits != nil {
		err = waits
	}
	if !isOfSource(r.URL.Path) {
		fail(w, err)
		return
	}
	w.Header().Set("Retry-After", sourceRetryAfter)
	writeProblem(w, statusForRetry(r), ProblemOf(err))
}

// Drain has /readyz fail from now on, so that a load balancer sends requests elsewhere. All others are still served.
func (g *Gate) Drain() { g.draining.Store(true) }

func (g *Gate) why() string {
	if g.draining.Load() {
		return "stopping"
	}
	return fmt.Sprintf("recovering: the server has read its data folder for %s", time.Since(g.begin).Round(100*time.Millisecond))
}

// Open lets requests through to a handler from now on.
func (g *Gate) Open(to http.Handler) {
	if g.open.Swap(&to) == nil {
		close(g.opened)
	}
}

// ServeHTTP answers a request.
func (g *Gate) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if open := g.open.Load(); open != nil && (!g.draining.Load() || r.URL.Path != "/readyz") {
		(*open).ServeHTTP(w, r)
		return
	}
	listener.ProbationIn(r.Context()).Lift() // nobody can log in yet, and what is sent meanwhile must not count against the client later
	g.shut.ServeHTTP(w, r)
}
