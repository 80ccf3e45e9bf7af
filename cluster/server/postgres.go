package server

import (
	"time"

	"github.com/musterdb/muster/cluster/listener"
	"github.com/musterdb/muster/cluster/server/pgd"
)

// postgresFrontend serves cluster/server/pgd.
type postgresFrontend struct {
	*pgd.Server
	port    *listener.Listener
	ownPort bool
}

func (c *Config) postgresSharesPort() bool { return c.Postgres == nil && !c.NoPostgres }

func newPostgres(cfg *Config, httpPort *listener.Listener) *postgresFrontend {
	f := &postgresFrontend{port: httpPort, ownPort: cfg.Postgres != nil, Server: pgd.New(pgd.Config{
		Version: cfg.Version, Stall: cfg.Stall, Exposed: cfg.exposed(), Slow: cfg.Slow, CurrentSlow: cfg.CurrentSlow,
		Dialect: cfg.Dialect, Logger: cfg.Logger,
	})}
	if f.ownPort {
		f.port = listener.Guard(cfg.Postgres, listener.Config{
			TLS: cfg.tlsFor("http/1.1"), Plain: listener.Postgres, Postgres: true, MaxConnections: cfg.MaxConnections,
			Speaks: "This port of Muster speaks PostgreSQL's protocol. Use psql or a driver for PostgreSQL, or the port of --http for HTTP",
		})
		go f.port.RefuseOthers()
	}
	return f
}

func (f *postgresFrontend) Serve() error { return f.Server.Serve(f.port.Postgres()) }

// Drain has nothing to do: the protocol has no health check, and a load balancer asks /readyz.
func (*postgresFrontend) Drain() {}

func (f *postgresFrontend) Stop(grace time.Duration) (err error) {
	if f.ownPort {
		err = f.port.Close()
	}
	f.Server.Stop(grace)
	return err
}
