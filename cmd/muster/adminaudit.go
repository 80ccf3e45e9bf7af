package main

import (
	"fmt"
	"time"

	"github.com/musterdb/muster/cluster/api/audit"
)

// auditFolder is the folder of the audit log in a data folder.
const auditFolder = "audit"

// auditFlags are the options of serve that bound the audit log.
type auditFlags struct {
	AuditSize uint32 `help:"Maximum size of the audit log in MiB; 0 is unlimited." default:"1024" placeholder:"MIB" env:"MUSTER_AUDIT_SIZE"`
	AuditDays uint16 `help:"Days after which entries of the audit log are removed; 0 sets no limit." placeholder:"DAYS" env:"MUSTER_AUDIT_DAYS"`
}

func (f auditFlags) retention() audit.Retention {
	return audit.Retention{Bytes: int64(f.AuditSize) << 20, Age: time.Duration(f.AuditDays) * 24 * time.Hour}
}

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
