package httpd

import (
	"net/http"

	"github.com/musterdb/muster/cluster/api"
)

func init() {
	register(
		route{pattern: "POST /v1/login", name: "login", summary: "Exchange a password for a ticket that expires", handle: (*server).login, answer: ticket{}},
		route{pattern: "GET /v1/whoami", name: "whoami", summary: "Return the caller's name and roles", handle: (*server).whoami, answer: api.Whoami{}},
	)
}

// ticket is a bearer. It is empty if the server needed no login.
type ticket struct {
	Ticket string `json:"ticket"`
}

// login lets a page forget the password. A token or a ticket gets itself back, so a ticket cannot be extended.
func (s *server) login(w http.ResponseWriter, r *http.Request) {
	bearer, err := s.session(r).Ticket()
	if err != nil {
		fail(w, err)
		return
	}
	w.Header().Set("Cache-Control", "no-store")
	writeJSON(w, http.StatusOK, ticket{bearer})
}

func (s *server) whoami(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Cache-Control", "no-store")
	writeJSON(w, http.StatusOK, s.session(r).Whoami(r.Context()))
}
