package server

import (
	"cmp"
	"crypto/tls"
	"log/slog"
	"net/http"
	"time"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/httpd"
	"github.com/musterdb/muster/cluster/listener"
)

// sourcesFrontend serves the routes of sources on a port of their own. Some providers speak only TLS 1.2, which is accepted here
// and on no port that takes a login.
type sourcesFrontend struct {
	port   *listener.Listener
	server *http.Server
}

// newSources serves a part of what the gate of HTTP does, which opens and drains for both.
func newSources(cfg *Config, gate *httpd.Gate) *sourcesFrontend {
	secured := cfg.tlsFor("h2", "http/1.1")
	if secured != nil {
		secured.MinVersion = tls.VersionTLS12
	}
	return &sourcesFrontend{
		port: listener.Guard(cfg.Sources, listener.Config{
			TLS: secured, Plain: listener.HTTP1, MaxConnections: cfg.MaxConnections,
			Speaks: "This port of Muster takes webhooks and tracking messages. Use a URL that begins with " + cfg.HTTPScheme(),
		}),
		server: httpServer(httpd.OnlySources(gate), cmp.Or(cfg.Logger, slog.New(slog.DiscardHandler))),
	}
}

func (f *sourcesFrontend) Serve() error { return f.server.Serve(f.port) }

func (*sourcesFrontend) Open(*api.Service) {}

func (*sourcesFrontend) Drain() {}

func (f *sourcesFrontend) Stop(grace time.Duration) error { return stopHTTP(f.server, f.port, grace) }
