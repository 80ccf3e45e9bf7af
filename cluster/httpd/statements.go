package httpd

import (
	"net/http"

	"github.com/musterdb/muster/cluster/api"
)

// prepare parses a statement once, to be carried out often.
func (s *server) prepare(w http.ResponseWriter, r *http.Request) {
	in, err := readAsked(w, r)
	if err != nil {
		fail(w, err)
		return
	}
	p, err := s.session(r).PrepareIn(r.Context(), in.Base, in.Statement, in.dialect)
	if err != nil {
		fail(w, err)
		return
	}
	writeJSON(w, http.StatusOK, p)
}

// prepared lists the statements that are prepared.
func (s *server) prepared(w http.ResponseWriter, r *http.Request) {
	writeJSON(w, http.StatusOK, map[string]any{"statements": s.session(r).PreparedStatements()})
}

// execute carries out a prepared statement.
func (s *server) execute(w http.ResponseWriter, r *http.Request) {
	s.answer(w, r, func(in *asked, to api.Sink) (api.Stats, error) {
		return s.session(r).Execute(r.Context(), r.PathValue("id"), in.request(), to)
	})
}

// unprepare forgets a prepared statement.
func (s *server) unprepare(w http.ResponseWriter, r *http.Request) {
	if err := s.session(r).Unprepare(r.PathValue("id")); err != nil {
		fail(w, err)
		return
	}
	writeJSON(w, http.StatusOK, map[string]string{"message": "statement forgotten"})
}
