package server

import (
	"time"

	"github.com/musterdb/muster/cluster/flightd"
	"github.com/musterdb/muster/cluster/listener"
)

// flightFrontend serves cluster/flightd.
type flightFrontend struct {
	*flightd.Server
	port    *listener.Listener
	ownPort bool
}

// sharesPort says whether Flight SQL is served on the port of HTTP.
func (c *Config) sharesPort() bool { return c.Flight == nil && !c.NoFlight }

// FlightScheme returns what the URLs of Flight SQL begin with.
func (c *Config) FlightScheme() string {
	if c.Certificate != nil {
		return "grpc+tls://"
	}
	return "grpc://"
}

func newFlight(cfg *Config, httpPort *listener.Listener) *flightFrontend {
	f := &flightFrontend{port: httpPort, ownPort: cfg.Flight != nil, Server: flightd.New(flightd.Config{
		Version: cfg.Version, Stall: cfg.Stall, Slow: cfg.Slow, CurrentSlow: cfg.CurrentSlow, Proxies: cfg.Proxies, Logger: cfg.Logger,
		Exposed: cfg.exposed(),
	})}
	if f.ownPort {
		speaks := "This port of Muster speaks Arrow Flight SQL. Use an ADBC or JDBC driver with " + cfg.FlightScheme() + ", or the port of --http for HTTP"
		f.port = listener.Guard(cfg.Flight, listener.Config{
			TLS: cfg.tlsFor("http/1.1", "h2"), Plain: listener.HTTP2, GRPC: true, Speaks: speaks, MaxConnections: cfg.MaxConnections,
		})
		go f.port.RefuseOthers()
	}
	return f
}

func (f *flightFrontend) Serve() error { return f.Server.Serve(f.port.GRPC()) }

func (f *flightFrontend) Stop(grace time.Duration) error {
	f.Server.Stop(grace)
	if f.ownPort {
		return f.port.Close()
	}
	return nil
}
