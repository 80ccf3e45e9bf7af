package httpd

import (
	"bytes"
	"errors"
	"io"
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// Config describes the door.
type Config struct {
	Version string
	// BulkBytes bounds the bodies of rows that are taken at the same time, as they are sent; default 256 MiB.
	BulkBytes int64
	// Stall is how long a client may send next to nothing of a body, or read nothing of a WATCH, before it is given up; default a minute.
	Stall time.Duration
	// Logger gets statements that fail or take Slow and rows that are rejected, with who sent them; default none. Slow is a
	// second by default, none are slow if it is negative.
	Logger *slog.Logger
	Slow   time.Duration
}

// server is the door's handlers.
type server struct {
	svc   *api.Service
	cfg   Config
	diary diary
}

// New returns the door's handler.
func New(svc *api.Service, cfg Config) http.Handler {
	if cfg.Stall <= 0 {
		cfg.Stall = defaultStall
	}
	s := &server{svc, cfg, newDiary(cfg)}
	bulk := &inFlight{most: cfg.BulkBytes}
	if bulk.most <= 0 {
		bulk.most = defaultBulkBytes
	}
	mux := http.NewServeMux()
	get := func(h http.HandlerFunc) methods { return methods{http.MethodGet: h} }
	post := func(h http.HandlerFunc) methods { return methods{http.MethodPost: h} }
	for path, m := range map[string]methods{
		"/v1/query":                           post(s.query),
		"/v1/statements":                      {http.MethodGet: s.prepared, http.MethodPost: s.prepare},
		"/v1/statements/{id}":                 {http.MethodPost: s.execute, http.MethodDelete: s.unprepare},
		"/v1/complete":                        post(s.complete),
		"/v1/check":                           post(s.check),
		"/v1/backup":                          post(s.backup),
		"/v1/bases/{base}/contacts":           post(bulk.bounded(s.contacts)),
		"/v1/bases/{base}/events/{type}":      post(bulk.bounded(s.events)),
		"/v1/bases/{base}/objects/{type}":     post(bulk.bounded(s.objects)),
		"/v1/bases/{base}/lookups/{lookup}":   post(bulk.bounded(s.lookups)),
		"/v1/bases/{base}/lists/{list}":       post(bulk.bounded(s.list)),
		"/v1/bases/{base}/segments/{segment}": post(bulk.bounded(s.segment)),
		"/v1/bases/{base}/watch":              get(s.watch),
		"/v1/bases/{base}/schema":             get(s.schema),
		"/v1/bases/{base}/schema/fit":         post(s.fit),
		"/v1/bases/{base}/loads":              post(s.openLoad),
		"/v1/bases/{base}/loads/advance":      post(s.advanceLoad),
		"/healthz":                            get(s.health),
		"/readyz":                             get(s.ready),
		"/metrics":                            get(metricsHandler(svc, cfg.Version).ServeHTTP),
	} {
		for method, handle := range m {
			mux.HandleFunc(method+" "+path, handle)
		}
		mux.HandleFunc(path, m.others)
	}
	mux.HandleFunc("/", s.nothing)
	return guard(patient(cfg.Stall, mux))
}

// health says that the process answers.
func (s *server) health(w http.ResponseWriter, _ *http.Request) {
	writeJSON(w, http.StatusOK, map[string]string{"status": "ok", "version": s.cfg.Version})
}

// ready says whether every group serves.
func (s *server) ready(w http.ResponseWriter, _ *http.Request) {
	if err := s.svc.Ready(); err != nil {
		writeJSON(w, http.StatusServiceUnavailable, map[string]string{"status": "not ready", "reason": err.Error()})
		return
	}
	answer := map[string]any{"status": "ready"}
	if notes := s.svc.Notes(); len(notes) > 0 {
		answer["notes"] = notes
	}
	writeJSON(w, http.StatusOK, answer)
}

// nothing answers paths and methods that do not exist.
func (s *server) nothing(w http.ResponseWriter, r *http.Request) {
	refuse(w, http.StatusNotFound, "there is nothing at "+r.Method+" "+r.URL.Path,
		"the URL of a server has no path, like http://127.0.0.1:7070; under it are POST /v1/query, POST /v1/bases/{base}/contacts, "+
			"POST /v1/bases/{base}/events/{type}, objects/{type}, lookups/{name} and lists/{name}, POST /v1/statements, GET /healthz, /readyz and /metrics")
}

// methods are the handlers of one path.
type methods map[string]http.HandlerFunc

// others answers the methods that a path does not take.
func (m methods) others(w http.ResponseWriter, r *http.Request) {
	taken := slices.Sorted(maps.Keys(m))
	allow := strings.Join(taken, ", ")
	if m[http.MethodGet] != nil {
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
	case m[http.MethodGet] != nil:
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
	writeJSON(w, http.StatusOK, described(lean(sch)))
}

// fit makes a place for the fields of rows that are to come, and answers the schema after it.
func (s *server) fit(w http.ResponseWriter, r *http.Request) {
	var in struct {
		Target string        `json:"target"`
		Fields []write.Field `json:"fields"`
	}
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
	lean := *sch // conditions may be many megabytes together
	lean.Segments = slices.Clone(sch.Segments)
	for i := range lean.Segments {
		if text := &lean.Segments[i].Text; len(*text) > shownCondition {
			*text = strings.ToValidUTF8((*text)[:shownCondition], "") + "…"
		}
	}
	return &lean
}

// shownCondition is how many bytes of a segment's condition are among the schema; SHOW SEGMENTS has the whole.
const shownCondition = 500

// readBody reads a body that must be whole in memory.
func readBody(w http.ResponseWriter, r *http.Request, most int64) ([]byte, error) {
	var text bytes.Buffer
	if 0 < r.ContentLength && r.ContentLength <= most {
		text.Grow(int(r.ContentLength) + bytes.MinRead)
	}
	_, err := text.ReadFrom(http.MaxBytesReader(w, r.Body, most))
	var tooLarge *http.MaxBytesError
	switch {
	case errors.As(err, &tooLarge):
		return nil, bodyTooLarge(most)
	case errors.Is(err, io.ErrUnexpectedEOF):
		return nil, diag.New(diag.Invalid, diag.Span{}, "the body ends after %d bytes, before its end", text.Len()).WithHint("send it again")
	}
	return text.Bytes(), err
}

// maxStatementBody lets the parser refuse a statement that is too long with its own words, and cuts off
// what is far beyond.
const maxStatementBody = 4 * schema.MaxStatementBytes

// session returns the service as the sender of a request uses it.
func (s *server) session(r *http.Request) *api.Session {
	return s.svc.As(api.Caller{Client: r.RemoteAddr})
}
