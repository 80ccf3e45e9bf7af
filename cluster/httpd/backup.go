package httpd

import (
	"net/http"
	"time"
)

// backup writes a data folder of this moment on the server's machine and answers once it is durable.
func (s *server) backup(w http.ResponseWriter, r *http.Request) {
	var in struct {
		To string `json:"to"`
	}
	if !readJSON(w, r, &in) {
		return
	}
	begin := time.Now()
	if err := s.session(r).Backup(r.Context(), in.To); err != nil {
		fail(w, err)
		return
	}
	writeJSON(w, http.StatusOK, map[string]any{"to": in.To, "seconds": time.Since(begin).Seconds()})
}
