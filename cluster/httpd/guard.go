package httpd

import (
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
)

// Loopback says whether a listening address is reachable from this machine only. An empty host listens
// on every interface and is not.
func Loopback(addr string) (bool, error) {
	host, _, err := net.SplitHostPort(addr)
	if err != nil {
		return false, fmt.Errorf("%q is not an address to listen on; write host:port, for example 127.0.0.1:7070", addr)
	}
	if host == "localhost" {
		return true, nil
	}
	ip := net.ParseIP(host)
	return ip != nil && ip.IsLoopback(), nil
}

// guard refuses what a foreign page could send through a browser: requests under a foreign Host (DNS rebinding) and with
// an Origin that is neither this server's nor allowed. Browsers name the Origin of all that may change something; programs
// have none.
func guard(cfg Config, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !cfg.answersTo(r) {
			refuse(w, http.StatusMisdirectedRequest, fmt.Sprintf("the Host %q is not this machine", r.Host),
				"this server answers to localhost, 127.0.0.1, [::1] and the names of serve --hosts")
			return
		}
		if len(cfg.Origins) > 0 {
			w.Header().Add("Vary", "Origin")
		}
		switch origin := r.Header.Get("Origin"); {
		case strings.HasPrefix(r.Header.Get("Content-Type"), "application/grpc"):
			refuseGRPC(w)
			return
		case origin == "", cfg.ownOrigin(origin, r), isOfTracking(r.URL.Path): // sources have origins of their own
		case !cfg.allowsOrigin(origin):
			refuse(w, http.StatusForbidden, fmt.Sprintf("pages of %s may not use this server", origin),
				"send the request without a browser, or name the origin in serve --cors")
			return
		case shareWith(origin, w, r):
			return
		}
		next.ServeHTTP(w, r)
	})
}

// answersTo says whether the Host is this server's. Over TLS the browser has checked that against the certificate.
func (cfg *Config) answersTo(r *http.Request) bool {
	if r.TLS != nil || r.Host == "" { // HTTP/1.0 needs none, and no browser sends that
		return true
	}
	host := hostName(r.Host)
	ip := net.ParseIP(host)
	return ip != nil && (cfg.Remote || ip.IsLoopback()) || strings.EqualFold(host, "localhost") || cfg.hasHost(host)
}

func (cfg *Config) hasHost(host string) bool {
	return slices.ContainsFunc(cfg.Hosts, func(h string) bool { return strings.EqualFold(hostName(h), host) })
}

// hostName returns a host without its port and brackets.
func hostName(host string) string {
	if name, _, err := net.SplitHostPort(host); err == nil {
		return name
	}
	return strings.Trim(host, "[]")
}

// ownOrigin says whether an origin, which is scheme, host and port, is that of the server that a request went to. A proxy is
// taken to speak TLS.
func (cfg *Config) ownOrigin(origin string, r *http.Request) bool {
	scheme := "http://"
	if r.TLS != nil || cfg.hasHost(hostName(r.Host)) {
		scheme = "https://"
	}
	return r.Host != "" && sameOrigin(origin, scheme+r.Host)
}

// refuseGRPC tells a client of Flight SQL, in the form that it shows, that it has the wrong port.
func refuseGRPC(w http.ResponseWriter) {
	w.Header().Set("Content-Type", "application/grpc")
	w.Header().Set("Grpc-Status", "12") // UNIMPLEMENTED
	w.Header().Set("Grpc-Message", "This port of Muster speaks HTTP, not gRPC. Flight SQL has the port of serve --flight")
}
