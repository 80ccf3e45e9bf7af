package httpd

import (
	"net/http"
	"time"
)

func init() {
	register(route{pattern: "POST /v1/backup", name: "backup", summary: "Write a backup", handle: (*server).backup, body: backupRequest{}, answer: backupResult{}})
	register(route{
		pattern: "POST /v1/backups", name: "backupToStore", summary: "Add a backup to a store", handle: (*server).backupToStore,
		body: storeBackupRequest{}, answer: storeBackupResult{},
	})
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

type storeBackupRequest struct {
	To   string `json:"to"`
	Full bool   `json:"full,omitempty"`
}

type storeBackupResult struct {
	ID      string  `json:"id"`
	Bytes   int64   `json:"bytes"`
	Added   int64   `json:"added_bytes"`
	Seconds float64 `json:"seconds"`
}

// backupToStore answers once the store has the backup's manifest.
func (s *server) backupToStore(w http.ResponseWriter, r *http.Request) {
	var in storeBackupRequest
	if !readJSON(w, r, &in) {
		return
	}
	begin := time.Now()
	done, err := s.session(r).BackupToStore(r.Context(), in.To, in.Full)
	if err != nil {
		fail(w, err)
		return
	}
	writeJSON(w, http.StatusOK, storeBackupResult{done.ID, done.Bytes, done.Added, time.Since(begin).Seconds()})
}
