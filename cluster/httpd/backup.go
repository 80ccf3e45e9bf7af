package httpd

import (
	"net/http"
	"time"
)

func init() {
	register(route{pattern: "POST /v1/backup", name: "backup", summary: "Write a backup", handle: (*server).backup, body: backupRequest{}, answer: backupResult{}})
}

type backupResult struct {
	Seconds float64 `json:"seconds"`
	To      string  `json:"to"`
}

type backupRequest struct {
	To string `json:"to"`
}

// backup writes a data folder of this moment on the server's machine and answers once it is durable.
func (s *server) backup(w http.ResponseWriter, r *http.Request) {
	var in backupRequest
	if !readJSON(w, r, &in) {
		return
	}
	begin := time.Now()
	if err := s.session(r).Backup(r.Context(), in.To); err != nil {
		fail(w, err)
		return
	}
	writeJSON(w, http.StatusOK, backupResult{To: in.To, Seconds: time.Since(begin).Seconds()})
}
