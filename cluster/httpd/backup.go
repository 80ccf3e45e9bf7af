package httpd

import (
	"net/http"
	"time"

	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/diag"
)

func init() {
	register(route{pattern: "POST /v1/backup", name: "backup", summary: "Write a backup", handle: (*server).backup, body: backupRequest{}, answer: backupResult{}})
	register(route{
		pattern: "POST /v1/backups", name: "backupToStore", summary: "Add a backup to a store", handle: (*server).backupToStore,
		body: storeBackupRequest{}, answer: storeBackupResult{},
	})
	register(route{
		pattern: "POST /v1/backups/forget", name: "forgetStore", summary: "Forget a store of backups that is gone", handle: (*server).forgetStore,
		body: forgottenStore{}, answer: forgottenStore{},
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
	if !readBackupRequest(w, r, &in) {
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
	To         string   `json:"to"`
	Full       bool     `json:"full,omitempty"`
	Shared     bool     `json:"shared,omitempty"`
	Recipients []string `json:"recipients,omitempty"`
}

type storeBackupResult struct {
	ID        string  `json:"id"`
	Bytes     int64   `json:"bytes"`
	Added     int64   `json:"added_bytes"`
	Encrypted bool    `json:"encrypted,omitempty"`
	Seconds   float64 `json:"seconds"`
}

// backupToStore answers once the store has the backup's manifest.
func (s *server) backupToStore(w http.ResponseWriter, r *http.Request) {
	var in storeBackupRequest
	if !readBackupRequest(w, r, &in) {
		return
	}
	begin := time.Now()
	done, err := s.session(r).BackupWith(r.Context(), node.StoreBackup{Location: in.To, Full: in.Full, Shared: in.Shared, Recipients: in.Recipients})
	if err != nil {
		fail(w, err)
		return
	}
	writeJSON(w, http.StatusOK, storeBackupResult{done.ID, done.Bytes, done.Added, done.Encrypted, time.Since(begin).Seconds()})
}

type forgottenStore struct {
	Store string `json:"store"`
}

func (s *server) forgetStore(w http.ResponseWriter, r *http.Request) {
	var in forgottenStore
	if !readJSON(w, r, &in) {
		return
	}
	if err := s.session(r).ForgetStore(r.Context(), in.Store); err != nil {
		fail(w, err)
		return
	}
	writeJSON(w, http.StatusOK, in)
}

// readBackupRequest is readJSON that also refuses a base in the URL, where other routes take it.
func readBackupRequest(w http.ResponseWriter, r *http.Request, into any) bool {
	if r.URL.Query().Has("base") {
		fail(w, diag.New(diag.Invalid, diag.Span{}, "a backup has all bases").WithHint("leave base out; muster restore --base takes one base from a backup"))
		return false
	}
	return readJSON(w, r, into)
}
