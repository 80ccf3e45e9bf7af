package main

import (
	"fmt"

	"github.com/musterdb/muster/cluster/api/audit"
)

// auditFolder is the folder of the audit log in a data folder.
const auditFolder = "audit"

// adminAuditCmd checks the chain of hashes of an audit log.
type adminAuditCmd struct {
	Dir    string `help:"The folder audit of a data folder, or a copy of it. The server may be running." required:"" placeholder:"DIR"`
	Anchor string `help:"A hash from an earlier check or from SHOW AUDIT, which the log must still have." placeholder:"HASH"`
}

// Help is the example that --help shows.
func (adminAuditCmd) Help() string { return "Example:\n  muster admin audit --dir data/audit" }

// Run says which entries there are, or where the chain breaks.
func (c *adminAuditCmd) Run(io streams) error {
	first, last, err := audit.Verify(c.Dir, c.Anchor)
	if err == nil {
		fmt.Fprintf(io.out, "entries %d to %d follow from each other; the last hash is %s\n", first.Number, last.Number, last.Hash)
	}
	return err
}
