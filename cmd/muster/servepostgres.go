package main

// postgresFlags say where PostgreSQL's protocol is served.
type postgresFlags struct {
	Postgres string `help:"Address of a port for PostgreSQL's protocol alone, or off. Without it that protocol shares the port of --http." placeholder:"HOST:PORT" env:"MUSTER_POSTGRES"`
	Dialect  string `help:"SQL dialect of PostgreSQL connections that choose none: muster or postgresql. Without it they speak postgresql, and a division of integers in COUNT, a definition or a DELETE is refused." enum:"muster,postgresql," default:"" placeholder:"NAME" env:"MUSTER_DIALECT"`
}

// address returns that of the protocol's own port, or "".
func (f *postgresFlags) address() string {
	if f.Postgres == "off" {
		return ""
	}
	return f.Postgres
}
