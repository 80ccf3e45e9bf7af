package main

import (
	"context"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"time"

	"github.com/musterdb/muster/cluster/httpd"
	"github.com/musterdb/muster/cluster/listener"
)

// httpFlags describe the HTTP door beyond its address.
type httpFlags struct {
	MaxConnections uint32         `help:"Open connections of a port, at most; one address may have half of them." default:"4096" placeholder:"N" env:"MUSTER_MAX_CONNECTIONS"`
	Proxies        []netip.Prefix `help:"Networks of proxies whose X-Forwarded-For names the client, like 127.0.0.1/32." placeholder:"CIDR" env:"MUSTER_PROXIES"`
	Drain          time.Duration  `help:"How long /readyz fails before a stop begins, for a load balancer to notice." placeholder:"TIME" env:"MUSTER_DRAIN"`
}

// httpDoor is the HTTP door of serve.
type httpDoor struct {
	url    string
	cfg    httpd.Config
	gate   *httpd.Gate
	server *http.Server

	listener *listener.Listener
}

// listenHTTP opens the socket, and answers that the server recovers until openHTTP.
func (c *serveCmd) listenHTTP(_ context.Context, s *serving) error {
	d := &httpDoor{cfg: httpd.Config{
		Version: version, Stall: c.Stall, Logger: s.logger, Slow: c.Slow,
		Hosts: c.Security.Hosts, Remote: s.security.remote, Origins: c.Security.CORS, Proxies: c.Door.Proxies,
	}}
	if c.Slow == 0 {
		d.cfg.Slow = -1
	}
	socket, err := listenOn("--http", c.HTTP)
	if err != nil {
		return err
	}
	scheme, speaks := "http://", "HTTP/1.1 without TLS"
	if s.security.tls {
		scheme, speaks = "https://", "HTTP over TLS 1.3"
		d.cfg.CertificateExpires = s.security.server.Expires
	}
	speaks = "This port of Muster speaks " + speaks + ". Use a URL that begins with " + scheme
	if c.Flight.shared() {
		speaks += ", or with " + flightScheme(s.security.tls) + " for Arrow Flight SQL"
	}
	guarded := listener.Guard(socket, listener.Config{
		TLS: s.security.doorTLS("h2", "http/1.1"), Plain: listener.HTTP1, MaxConnections: int(c.Door.MaxConnections),
		Speaks: speaks, GRPC: c.Flight.shared(),
	})
	d.cfg.Connections = guarded.Stats
	d.url, d.gate = scheme+socket.Addr().String(), httpd.NewGate(d.cfg)
	d.server = httpServer(refuseGRPC(d.gate), s.logger)
	go func() { s.failed <- d.server.Serve(guarded) }()
	s.onStop(func() error {
		defer guarded.Close() //nolint:errcheck // closed already, unless Serve has not begun
		return d.server.Close()
	})
	s.http, d.listener = d, guarded
	return nil
}

// openHTTP lets requests through to the service.
func (c *serveCmd) openHTTP(_ context.Context, s *serving) error {
	s.http.gate.Open(httpd.New(s.service, s.http.cfg))
	s.onStop(func() error { return drainHTTP(s.http.server) })
	return nil
}

// httpServer returns a server that a stranger cannot hold up with headers that never end.
func httpServer(handler http.Handler, logger *slog.Logger) *http.Server {
	return &http.Server{
		Handler: handler, ReadHeaderTimeout: 5 * time.Second, ConnContext: listener.WithProbation,
		HTTP2:       &http.HTTP2Config{MaxConcurrentStreams: 128, MaxReadFrameSize: 16 << 10, WriteByteTimeout: time.Minute},
		IdleTimeout: time.Minute, MaxHeaderBytes: 64 << 10, ErrorLog: slog.NewLogLogger(logger.Handler(), slog.LevelWarn),
	}
}

// untilDone waits until ctx ends, or serving fails, then lets requests that run finish.
func untilDone(ctx context.Context, server *http.Server, failed <-chan error) error {
	select {
	case err := <-failed:
		return err
	case <-ctx.Done():
		return drainHTTP(server)
	}
}

// drainHTTP takes no more requests, and lets those that run finish.
func drainHTTP(server *http.Server) error {
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	if err := server.Shutdown(ctx); err != nil {
		return server.Close()
	}
	return nil
}

// listen opens the socket of the demo or a benchmark, which have neither TLS nor login.
func listen(addr string) (net.Listener, error) {
	local, err := httpd.Loopback(addr)
	if err != nil {
		return nil, usagef("%v", err)
	}
	if !local {
		return nil, usagef("%s can be reached from other machines, and only muster serve has TLS and login; listen on 127.0.0.1", addr)
	}
	return listenOn("--http", addr)
}
