package httpd

import (
	"cmp"
	"net/http"
	"strings"

	"github.com/musterdb/muster/cluster/protocol/consistency"
)

// consistent makes a request follow the consistency that it names, and gives its answer the session token.
func consistent(next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		level := r.Header.Get(consistency.LevelHeader)
		if strings.Contains(r.URL.RawQuery, "consistency=") { // most requests are spared the parsing
			level = cmp.Or(r.URL.Query().Get("consistency"), level)
		}
		demand, err := consistency.Parse(level, r.Header.Get(consistency.TokenHeader))
		if err != nil {
			fail(w, err)
			return
		}
		ctx, request := consistency.With(r.Context(), demand)
		out := &tokenWriter{ResponseWriter: w, request: request}
		next(out, r.WithContext(ctx))
		out.begin()
		if token := request.Token(); token != out.sent { // a long answer has read on since its header
			w.Header().Set(http.TrailerPrefix+consistency.TokenHeader, token.String())
		}
	}
}

// tokenWriter sets the header with the session token as late as it can.
type tokenWriter struct {
	http.ResponseWriter
	request *consistency.Request
	begun   bool
	sent    consistency.Token
}

func (w *tokenWriter) begin() {
	if w.begun {
		return
	}
	w.begun = true
	w.sent = w.request.Token()
	if text := w.sent.String(); text != "" {
		w.Header().Set(consistency.TokenHeader, text)
	}
}

// Write sends a part of the body. The header leaves with the first, because response holds it back.
func (w *tokenWriter) Write(p []byte) (int, error) {
	w.begin()
	return w.ResponseWriter.Write(p)
}

// Unwrap lets http.ResponseController flush and set deadlines.
func (w *tokenWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }
