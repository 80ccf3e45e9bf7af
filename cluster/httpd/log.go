package httpd

import (
	"log/slog"
	"net/http"
	"regexp"
	"time"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/query/complete"
)

// defaultSlow is from when on a statement is slow.
const defaultSlow = time.Second

// diary tells an operator what goes wrong and who sent it, never what contacts have: of a statement that was refused not even
// its words, which may be values that somebody forgot to quote.
type diary struct {
	log  *slog.Logger
	slow time.Duration
}

func newDiary(cfg Config) diary {
	d := diary{cfg.Logger, cfg.Slow}
	if d.log == nil {
		d.log = slog.New(slog.DiscardHandler)
	}
	if d.slow == 0 {
		d.slow = defaultSlow
	}
	return d
}

// from says who sent a request.
func from(r *http.Request) []any {
	agent := r.UserAgent()
	said := []any{"client", r.RemoteAddr, "agent", agent[:min(len(agent), 200)]}
	if trace := traceParent.FindStringSubmatch(r.Header.Get("Traceparent")); trace != nil {
		said = append(said, "trace_id", trace[1])
	}
	return said
}

// traceParent is the header of W3C Trace Context.
var traceParent = regexp.MustCompile(`^[0-9a-f]{2}-([0-9a-f]{32})-[0-9a-f]{16}-`)

// statement notes one that failed or took long.
func (d diary) statement(r *http.Request, in *asked, stats api.Stats, err error) {
	slow := d.slow > 0 && stats.Elapsed >= d.slow && stats.Kind != api.KindWatch
	if err == nil && !slow {
		return
	}
	said := append(from(r), "base", in.Base, "kind", stats.Kind.String(), "took", stats.Elapsed)
	if err != nil {
		p := ProblemOf(err)
		level := slog.LevelInfo
		if p.status() >= http.StatusInternalServerError {
			level = slog.LevelWarn
		}
		d.log.Log(r.Context(), level, "statement failed", append(said, "code", p.Code, "line", p.Line, "column", p.Column)...)
		return
	}
	d.log.InfoContext(r.Context(), "slow statement", append(said, "rows", stats.Rows, "statement", complete.WithoutValues(in.Statement))...)
}

// rows notes rows that were rejected, or a body that was refused.
func (d diary) rows(r *http.Request, res *intake.Result, err error) {
	said := append(from(r), "path", r.URL.Path)
	switch {
	case err != nil:
		d.log.InfoContext(r.Context(), "rows refused", append(said, "code", ProblemOf(err).Code)...)
	case res != nil && res.Rejected > 0:
		d.log.InfoContext(r.Context(), "rows rejected", append(said, "rows", res.Rows, "rejected", res.Rejected)...)
	}
}
