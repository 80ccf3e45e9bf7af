package main

import "github.com/musterdb/muster/query/ast"

// postgresFlags say where PostgreSQL's protocol is served.
type postgresFlags struct {
	Postgres string `help:"Address of a port for PostgreSQL's protocol alone, or off. Without it that protocol shares the port of --http." placeholder:"HOST:PORT" env:"MUSTER_POSTGRES"`
	Dialect  string `help:"Default SQL dialect of PostgreSQL connections: muster, or postgresql for compatible results." enum:"muster,postgresql" default:"muster" env:"MUSTER_DIALECT"`
}

// address returns that of the protocol's own port, or "".
func (f *postgresFlags) address() string {
	if f.Postgres == "off" {
		return ""
	}
	return f.Postgres
}

func (f *postgresFlags) dialect() ast.Dialect {
	dialect, _ := ast.DialectNamed(f.Dialect) // the flag takes no other name
	return dialect
}
