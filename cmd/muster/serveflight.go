package main

import (
	"context"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/musterdb/muster/cluster/flightd"
	"github.com/musterdb/muster/cluster/listener"
)

// flightFlags say where Arrow Flight SQL is served.
type flightFlags struct {
	Flight string `help:"Address of a port for Arrow Flight SQL alone, or off. Without it Flight SQL shares the port of --http." placeholder:"HOST:PORT" env:"MUSTER_FLIGHT"`
}

// shared says that Flight SQL is served on the port of HTTP.
func (f *flightFlags) shared() bool { return f.Flight == "" }

// address returns that of Flight's own port, or "".
func (f *flightFlags) address() string {
	if f.Flight == "off" {
		return ""
	}
	return f.Flight
}

// listenFlight takes Flight's connections, and answers that the server recovers until openFlight.
func (c *serveCmd) listenFlight(_ context.Context, s *serving) (err error) {
	port := s.http.listener
	if !c.Flight.shared() {
		if c.Flight.address() == "" {
			return nil
		}
		if port, err = c.flightPort(s); err != nil {
			return err
		}
	}
	s.flight = flightd.New(flightd.Config{
		Version: version, Stall: c.Stall, Slow: c.Slow, Proxies: c.Door.Proxies, Logger: s.logger,
		Exposed: s.security.tls || s.security.remote || len(c.Door.Proxies) > 0,
	})
	go func() { s.failed <- s.flight.Serve(port.GRPC()) }()
	s.onStop(func() error {
		s.flight.Stop(0)
		return nil
	})
	return nil
}

// flightPort opens the port of --flight, which tells clients of HTTP where to go.
func (c *serveCmd) flightPort(s *serving) (*listener.Listener, error) {
	socket, err := listenOn("--flight", c.Flight.address())
	if err != nil {
		return nil, err
	}
	speaks := "This port of Muster speaks Arrow Flight SQL. Use an ADBC or JDBC driver with " + flightScheme(s.security.tls) + ", or the port of --http for HTTP"
	port := listener.Guard(socket, listener.Config{
		TLS: s.security.doorTLS("http/1.1", "h2"), Plain: listener.HTTP2, GRPC: true, Speaks: speaks, MaxConnections: int(c.Door.MaxConnections),
	})
	go port.RefuseOthers()
	s.onStop(port.Close)
	announce(s.io, "Flight SQL is at %s%s", flightScheme(s.security.tls), socket.Addr())
	return port, nil
}

func flightScheme(withTLS bool) string {
	if withTLS {
		return "grpc+tls://"
	}
	return "grpc://"
}

// openFlight lets calls through to the service.
func (c *serveCmd) openFlight(_ context.Context, s *serving) error {
	if s.flight == nil {
		return nil
	}
	s.flight.Open(s.service)
	s.onStop(func() error {
		s.flight.Stop(20 * time.Second)
		return nil
	})
	return nil
}

// shareWithFlight serves Flight SQL on the demo's socket, and returns the connections of HTTP.
func shareWithFlight(socket net.Listener, door *flightd.Server) net.Listener {
	port := listener.Guard(socket, listener.Config{GRPC: true})
	go door.Serve(port.GRPC()) //nolint:errcheck // it ends with the socket, whose end the HTTP server reports
	return port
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
