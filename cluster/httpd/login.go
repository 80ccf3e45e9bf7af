package httpd

import (
	"context"
	"hash/maphash"
	"net/http"
	"net/netip"
	"strings"
	"sync/atomic"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/internal/telemetry"
	"github.com/musterdb/muster/cluster/listener"
	"github.com/musterdb/muster/cluster/protocol/consistency"
)

// caller is who sends a request. It has a session once it has logged in.
type caller struct {
	session       *api.Session
	keyed         bool // it has the key of a source, and so no session
	failureLogged bool // by the handler, with more than observed knows
	// served counts the requests from its host that have logged in and are in progress. It is nil where nobody is paced.
	served *atomic.Int32
}

type callerKey struct{}

func callerOf(r *http.Request) *caller { return r.Context().Value(callerKey{}).(*caller) }

// identified gives a request its caller, a place for the group to blame, and the client's address in place of a proxy's. Where other
// machines reach the frontend, it paces callers that do not log in, and those whose body found no room: each of their tries costs a new
// connection.
func identified(cfg Config, next http.Handler) http.Handler {
	pacer := new(listener.Strangers)
	served := &hostCounters{seed: maphash.MakeSeed()}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		who := &caller{}
		r = r.WithContext(telemetry.WithBlame(context.WithValue(r.Context(), callerKey{}, who)))
		r.RemoteAddr = clientOf(r, cfg.Proxies)
		if r.TLS != nil || cfg.Remote || len(cfg.Proxies) > 0 {
			who.served = served.of(r.RemoteAddr)
		}
		next.ServeHTTP(w, r)
		body, _ := r.Body.(*upload)
		refused := body != nil && body.noRoom
		if refused {
			body.unreserve(body.buffered) // not only after the wait
		}
		if (who.session != nil || who.keyed) && !refused || who.served == nil {
			return
		}
		// Clients ask this while a request of theirs waits, and leave a server that is slow to answer.
		if r.URL.Path == "/healthz" && who.served.Load() > 0 {
			return
		}
		listener.ProbationIn(r.Context()).CountRequest()
		if !pacer.HoldBack(r.Context(), r.RemoteAddr) { // the answer is short, and so still in the server's buffer
			panic(http.ErrAbortHandler)
		}
	})
}

// hostCounters has a counter for each host. Hosts share them by a hash, so its size is fixed.
type hostCounters struct {
	seed  maphash.Seed
	slots [1 << 14]atomic.Int32
}

func (c *hostCounters) of(address string) *atomic.Int32 {
	return &c.slots[maphash.String(c.seed, hostName(address))%uint64(len(c.slots))]
}

// loggedIn lets a request through if the service accepts its credentials. Nothing of the body is read before.
func (s *server) loggedIn(next http.HandlerFunc, isStatement bool) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		ctx := r.Context()
		if isStatement {
			ctx = consistency.BeforeStatement(ctx)
		}
		session, err := s.svc.Login(ctx, credentialsOf(r), r.RemoteAddr)
		if err != nil {
			// A stranger keeps no connection, and the listener paces new ones. In HTTP/2 the GOAWAY would come before the
			// answer, which curl then drops; identified paces such a caller.
			if r.ProtoMajor == 1 {
				w.Header().Set("Connection", "close")
			}
			fail(w, err)
			return
		}
		who := callerOf(r)
		who.session = session
		if who.served != nil {
			who.served.Add(1)
			defer who.served.Add(-1)
		}
		listener.ProbationIn(r.Context()).Lift()
		next(w, r)
	}
}

// session returns the service as the sender of a request uses it. Public routes have none.
func (*server) session(r *http.Request) *api.Session {
	return callerOf(r).session
}

// credentialsOf returns what decides who the sender of a request is.
func credentialsOf(r *http.Request) auth.Credentials {
	given := authorizationOf(r)
	given.Forwarded = listener.IsForwarded(func(header string) []string { return r.Header[header] })
	return given
}

// authorizationOf reads Authorization. What is neither Basic nor Bearer counts as a wrong token, not as none.
func authorizationOf(r *http.Request) auth.Credentials {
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
