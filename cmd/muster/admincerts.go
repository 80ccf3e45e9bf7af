package main

import (
	"fmt"
	"strings"
	"time"

	"github.com/musterdb/muster/cluster/transport/certs"
)

// adminCertsCmd makes or renews a set of certificates.
type adminCertsCmd struct {
	Dir        string   `help:"Certificate folder, created if it does not exist." required:"" placeholder:"DIR"`
	Host       []string `help:"Names and addresses by which clients reach the servers. A renewal adds them to the old ones." placeholder:"HOST"`
	DropHost   []string `help:"Names and addresses that a renewal leaves out." placeholder:"HOST"`
	ForServers string   `help:"Folder for the servers' copy, without the CA private keys." placeholder:"DIR"`
	Days       uint16   `help:"How long the certificates are valid." default:"365"`
}

// Help is the example that --help shows.
func (adminCertsCmd) Help() string {
	return "Example:\n  muster admin certs --dir authority --for-servers certs --host db.example.com,10.0.0.5\n\n" +
		"Run it again to renew, and copy the files to every server. Servers use them without a restart, and clients keep their ca.crt."
}

// Run writes the files and says who needs which.
func (c *adminCertsCmd) Run(io streams) error {
	if c.Days == 0 {
		return usagef("--days must be at least 1")
	}
	if c.ForServers != "" {
		if err := certs.CheckServersFolder(c.Dir, c.ForServers); err != nil {
			return usagef("--for-servers: %v", err)
		}
	}
	made, err := certs.Make(c.Dir, certs.Options{Hosts: c.Host, Drop: c.DropHost, Validity: time.Duration(c.Days) * 24 * time.Hour})
	if err == nil && c.ForServers != "" {
		err = certs.CopyForServers(c.Dir, c.ForServers)
	}
	if err != nil {
		return err
	}
	verb := "made"
	if made.Renewed {
		verb = "renewed"
	}
	fmt.Fprintf(io.out, "certificates %s for %s, valid until %s\n", verb, strings.Join(made.Hosts, ", "), made.Expires.Format(time.DateOnly))
	if c.ForServers == "" {
		fmt.Fprintf(io.out, "servers take --certs %s; clients need %s; only a renewal needs ca.key and peer-ca.key\n", c.Dir, certs.AuthorityFile(c.Dir))
	} else {
		fmt.Fprintf(io.out, "copy %s to every server; clients need %s; keep %s away from the servers, for the renewal\n", c.ForServers, certs.AuthorityFile(c.ForServers), c.Dir)
	}
	return nil
}
