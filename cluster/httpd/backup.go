package httpd

import (
	"net/http"
	"time"

	"github.com/musterdb/muster/cluster/node"
)

func init() {
	register(route{pattern: "POST /v1/backup", name: "backup", summary: "Write a backup", handle: (*server).backup, body: backupRequest{}, answer: backupResult{}})
	register(route{
		pattern: "POST /v1/backups", name: "backupToStore", summary: "Add a backup to a store", handle: (*server).backupToStore,
		body: storeBackupRequest{}, answer: storeBackupResult{},
	})
	register(route{
		pattern: "POST /v1/backups/restore", name: "restoreBase", summary: "Restore one base from a store", handle: (*server).restoreBase,
		body: restoreRequest{}, answer: restoreResult{},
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
	To         string   `json:"to"`
	Full       bool     `json:"full,omitempty"`
	Shared     bool     `json:"shared,omitempty"`
	Recipients []string `json:"recipients,omitempty"`
	Base       string   `json:"base,omitempty"`
}

type storeBackupResult struct {
	ID        string  `json:"id"`
	Bytes     int64   `json:"bytes"`
	Added     int64   `json:"added_bytes"`
	Encrypted bool    `json:"encrypted,omitempty"`
	Base      string  `json:"base,omitempty"`
	Seconds   float64 `json:"seconds"`
}

// backupToStore answers once the store has the backup's manifest.
func (s *server) backupToStore(w http.ResponseWriter, r *http.Request) {
	var in storeBackupRequest
	if !readJSON(w, r, &in) {
		return
	}
	begin := time.Now()
	done, err := s.session(r).BackupWith(r.Context(), node.StoreBackup{Location: in.To, Full: in.Full, Shared: in.Shared, Recipients: in.Recipients, Base: in.Base})
	if err != nil {
		fail(w, err)
		return
	}
	writeJSON(w, http.StatusOK, storeBackupResult{done.ID, done.Bytes, done.Added, done.Encrypted, done.Base, time.Since(begin).Seconds()})
}

type restoreRequest struct {
	Location string `json:"from"`
	Backup   string `json:"backup,omitempty"`
	Identity string `json:"identity,omitempty"`
	Base     string `json:"base"`
	As       string `json:"as,omitempty"`
	Spread   int    `json:"spread,omitempty"`
	Replace  bool   `json:"replace,omitempty"`
	Branch   string `json:"branch,omitempty"`
}

type restoreResult struct {
	Backup   string   `json:"backup"`
	Base     string   `json:"base"`
	Spread   int      `json:"spread"`
	Resume   []string `json:"resume,omitempty"`
	Warnings []string `json:"warnings,omitempty"`
}

// restoreBase answers once the base serves.
func (s *server) restoreBase(w http.ResponseWriter, r *http.Request) {
	var in restoreRequest
	if !readJSON(w, r, &in) {
		return
	}
	done, err := s.session(r).RestoreOnline(r.Context(), node.OnlineRestore(in))
	if err != nil {
		fail(w, err)
		return
	}
	writeJSON(w, http.StatusOK, restoreResult(done))
}

type forgottenStore struct {
	Store  string `json:"store"`
	Branch string `json:"branch,omitempty"`
}

func (s *server) forgetStore(w http.ResponseWriter, r *http.Request) {
	var in forgottenStore
	if !readJSON(w, r, &in) {
		return
	}
	var err error
	if in.Branch == "" {
		err = s.session(r).ForgetStore(r.Context(), in.Store)
	} else {
		err = s.session(r).ForgetBranch(r.Context(), in.Store, in.Branch)
	}
	if err != nil {
		fail(w, err)
		return
	}
	writeJSON(w, http.StatusOK, in)
}
