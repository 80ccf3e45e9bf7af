package httpd

import (
	"context"
	"net/http"
	"net/netip"
	"strings"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/listener"
)

type sessionKey struct{}

// loggedIn lets a request through if the service accepts its credentials. Nothing of the body is read before.
func (s *server) loggedIn(next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		client := clientOf(r, s.cfg.Proxies)
		session, err := s.svc.Login(r.Context(), credentialsOf(r), client)
		r = r.WithContext(context.WithValue(r.Context(), sessionKey{}, session))
		r.RemoteAddr = client
		if err != nil {
			w.Header().Set("Connection", "close") // a stranger keeps no connection, and the listener paces new ones
			fail(w, err)
			return
		}
		next(w, r)
	}
}

// session returns the service as the sender of a request uses it. Public routes have none.
func (*server) session(r *http.Request) *api.Session {
	return r.Context().Value(sessionKey{}).(*api.Session)
}

// credentialsOf reads Authorization. What is neither Basic nor Bearer counts as a wrong token, not as none.
func credentialsOf(r *http.Request) auth.Credentials {
	if user, password, ok := r.BasicAuth(); ok && user+password != "" {
		return auth.Credentials{User: user, Password: password}
	}
	header := r.Header.Get("Authorization")
	if scheme, token, _ := strings.Cut(header, " "); strings.EqualFold(scheme, "Bearer") && strings.TrimSpace(token) != "" {
		return auth.Credentials{Token: strings.TrimSpace(token)}
	}
	return auth.Credentials{Token: header}
}

// clientOf returns where a request comes from.
func clientOf(r *http.Request, proxies []netip.Prefix) string {
	return listener.ClientBehind(proxies, r.RemoteAddr, r.Header.Values("X-Forwarded-For"))
}
