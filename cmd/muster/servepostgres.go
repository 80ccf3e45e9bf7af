package main

// postgresFlags say where PostgreSQL's protocol is served.
type postgresFlags struct {
	Postgres string `help:"Address of a port for PostgreSQL's protocol alone, or off. Without it that protocol shares the port of --http." placeholder:"HOST:PORT" env:"MUSTER_POSTGRES"`
}

// address returns that of the protocol's own port, or "".
func (f *postgresFlags) address() string {
	if f.Postgres == "off" {
		return ""
	}
	return f.Postgres
}
