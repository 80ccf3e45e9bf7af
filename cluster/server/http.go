package server

import (
	"cmp"
	"context"
	"log/slog"
	"net/http"
	"strings"
	"time"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/httpd"
	"github.com/musterdb/muster/cluster/listener"
)

// httpFrontend serves cluster/httpd.
type httpFrontend struct {
	url    string
	cfg    httpd.Config
	port   *listener.Listener
	gate   *httpd.Gate
	routes http.Handler
	server *http.Server
}

func newHTTP(cfg *Config) *httpFrontend {
	f := &httpFrontend{cfg: httpd.Config{
		Version: cfg.Version, Revision: cfg.Revision, DroppedLogLines: cfg.DroppedLogLines,
		Stall: cfg.Stall, Logger: cfg.Logger, Slow: cmp.Or(cfg.Slow, -1), CurrentSlow: cfg.CurrentSlow,
		Hosts: cfg.Hosts, Remote: cfg.Remote, Origins: cfg.Origins, Proxies: cfg.Proxies,
	}}
	if c := cfg.Node.Cluster; c != nil {
		f.cfg.Lobby = &httpd.Lobby{Lobby: c.Lobby, Login: cfg.Service.RequireLogin, AdminToken: cfg.AdminToken, TrustForwarded: cfg.Service.TrustForwarded}
	}
	scheme, speaks := cfg.HTTPScheme(), "HTTP/1.1 without TLS"
	if cfg.Certificate != nil {
		speaks = "HTTP over TLS 1.3"
		f.cfg.CertificateExpires = cfg.Certificate.Expires
	}
	speaks = "This port of Muster speaks " + speaks + ". Use a URL that begins with " + scheme
	if cfg.sharesPort() {
		speaks += ", or with " + cfg.FlightScheme() + " for Arrow Flight SQL"
	}
	f.port = listener.Guard(cfg.HTTP, listener.Config{
		TLS: cfg.tlsFor("h2", "http/1.1"), Plain: listener.HTTP1, MaxConnections: cfg.MaxConnections, Speaks: speaks, GRPC: cfg.sharesPort(),
		Postgres: cfg.postgresSharesPort(),
	})
	f.cfg.Connections = f.port.Stats
	f.url, f.gate = scheme+cfg.HTTP.Addr().String(), httpd.NewGate(f.cfg)
	f.server = httpServer(refuseGRPC(f.gate), cmp.Or(cfg.Logger, slog.New(slog.DiscardHandler)))
	return f
}

func (f *httpFrontend) Serve() error { return f.server.Serve(f.port) }

func (f *httpFrontend) Open(svc *api.Service) {
	f.routes = httpd.New(svc, f.cfg)
	f.gate.Open(f.routes)
}

func (f *httpFrontend) Drain() { f.gate.Drain() }

func (f *httpFrontend) Stop(grace time.Duration) error { return stopHTTP(f.server, f.port, grace) }

// HTTPScheme returns what the URLs of HTTP begin with.
func (c *Config) HTTPScheme() string {
	if c.Certificate != nil {
		return "https://"
	}
	return "http://"
}

func stopHTTP(server *http.Server, port *listener.Listener, grace time.Duration) error {
	defer port.Close() //nolint:errcheck // closed already, unless Serve has not begun
	ctx, cancel := context.WithTimeout(context.Background(), grace)
	defer cancel()
	if err := server.Shutdown(ctx); err != nil {
		return server.Close()
	}
	return nil
}

// httpServer returns a server that a client cannot hold up with headers that never end.
func httpServer(handler http.Handler, logger *slog.Logger) *http.Server {
	return &http.Server{
		Handler: handler, ReadHeaderTimeout: 5 * time.Second, ConnContext: listener.WithProbation,
		HTTP2:       &http.HTTP2Config{MaxConcurrentStreams: 128, MaxReadFrameSize: 16 << 10, WriteByteTimeout: time.Minute},
		IdleTimeout: time.Minute, MaxHeaderBytes: 64 << 10, ErrorLog: slog.NewLogLogger(logger.Handler(), slog.LevelWarn),
	}
}

// refuseGRPC tells a gRPC client that has reached the HTTP server where it is. Such a client shows no body.
func refuseGRPC(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.ProtoMajor != 2 || !strings.HasPrefix(r.Header.Get("Content-Type"), "application/grpc") {
			next.ServeHTTP(w, r)
			return
		}
		w.Header().Set("Content-Type", "application/grpc")
		w.Header().Set("Grpc-Status", "12") // UNIMPLEMENTED
		w.Header().Set("Grpc-Message", "This port of Muster speaks HTTP to this client. Use the port of muster serve --flight for Arrow Flight SQL")
	})
}
