package main

// adminCmd has the commands of operators.
type adminCmd struct {
	Certs adminCertsCmd `cmd:"" help:"Make or renew the certificates of servers."`
}
