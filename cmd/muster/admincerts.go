package main

import (
	"fmt"
	"strings"
	"time"

	"github.com/musterdb/muster/cluster/transport/certs"
)

// adminCertsCmd makes or renews a set of certificates.
type adminCertsCmd struct {
	Dir  string   `help:"Folder of the set, made if it does not exist." required:"" placeholder:"DIR"`
	Host []string `help:"Names and addresses by which clients reach the servers. A renewal without any keeps the old ones." placeholder:"HOST"`
	Days uint16   `help:"How long the certificates are valid." default:"365"`
}

// Help is the example that --help shows.
func (adminCertsCmd) Help() string {
	return "Example:\n  muster admin certs --dir certs --host db.example.com,10.0.0.5\n\nRun it again to renew. Servers use the new files without a restart, and clients keep their ca.crt."
}

// Run writes the files and says who needs which.
func (c *adminCertsCmd) Run(io streams) error {
	if c.Days == 0 {
		return usagef("--days must be at least 1")
	}
	made, err := certs.Make(c.Dir, certs.Options{Hosts: c.Host, Validity: time.Duration(c.Days) * 24 * time.Hour})
	if err != nil {
		return err
	}
	verb := "made"
	if made.Renewed {
		verb = "renewed"
	}
	fmt.Fprintf(io.out, "certificates %s for %s, valid until %s\n", verb, strings.Join(made.Hosts, ", "), made.Expires.Format(time.DateOnly))
	fmt.Fprintf(io.out, "servers take --certs %s; clients need %s; only a renewal needs ca.key and peer-ca.key\n", c.Dir, certs.AuthorityFile(c.Dir))
	return nil
}
