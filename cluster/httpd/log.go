package httpd

import (
	"cmp"
	"log/slog"
	"net/http"
	"time"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/cluster/internal/telemetry"
	"github.com/musterdb/muster/cluster/internal/usererror"
	"github.com/musterdb/muster/query/complete"
	"github.com/musterdb/muster/query/pattern"
	"github.com/musterdb/muster/query/phrase"
)

// defaultSlow is from when on a statement is slow.
const defaultSlow = time.Second

// requestLog tells an operator what goes wrong and who sent it, never what contacts have: of a statement that was refused not even
// its words, which may be values that somebody forgot to quote.
type requestLog struct {
	log      *slog.Logger
	slow     func() time.Duration
	failures *telemetry.FailureLog
}

func newRequestLog(cfg Config) requestLog {
	l := requestLog{log: cfg.Logger, slow: cfg.CurrentSlow}
	if l.log == nil {
		l.log = slog.New(slog.DiscardHandler)
	}
	if l.slow == nil {
		l.slow = func() time.Duration { return cmp.Or(cfg.Slow, defaultSlow) }
	}
	l.failures = telemetry.NewFailureLog(l.log)
	return l
}

// from says who sent a request.
func from(r *http.Request) []any {
	said := []any{"client", r.RemoteAddr, "agent", cut(r.UserAgent())}
	if trace := traceParent().FindStringSubmatch(r.Header.Get("Traceparent")); trace != nil {
		said = append(said, "trace_id", trace[1])
	}
	return said
}

// cut bounds a text that the client has chosen.
func cut(text string) string { return text[:min(len(text), 200)] }

// traceParent is the header of W3C Trace Context.
var traceParent = pattern.Lazy(`^[0-9a-f]{2}-([0-9a-f]{32})-[0-9a-f]{16}-`)

// noteLogged keeps observed from logging the failure of a request once more.
func noteLogged(r *http.Request) {
	if who, ok := r.Context().Value(callerKey{}).(*caller); ok {
		who.failureLogged = true
	}
}

// statement notes one that failed or took long.
func (l requestLog) statement(r *http.Request, in *asked, stats api.Stats, err error) {
	if err == nil && !stats.Slow(l.slow()) {
		return
	}
	said := append(from(r), "base", phrase.Short(in.Base), "kind", stats.Kind.String(), "took", stats.Elapsed)
	if err != nil {
		line, column := usererror.Of(err, "request").Position()
		noteLogged(r)
		l.failures.Log(r.Context(), "statement failed", failureOf(err), append(said, "line", line, "column", column)...)
		return
	}
	l.log.InfoContext(r.Context(), "slow statement", append(said, "rows", stats.Rows, "statement", complete.WithoutValues(in.Statement))...)
}

// rows notes rows that were rejected, or a body that was refused.
func (l requestLog) rows(r *http.Request, res *intake.Result, err error) {
	if err == nil && (res == nil || res.Rejected == 0) {
		return
	}
	said := append(from(r), "path", cut(r.URL.Path))
	if err != nil {
		noteLogged(r)
		l.failures.Log(r.Context(), "rows refused", failureOf(err), said...)
		return
	}
	l.failures.Log(r.Context(), "rows rejected", telemetry.Failure{}, append(said, "rows", res.Rows, "rejected", res.Rejected)...)
}
