package main

import (
	"fmt"
	"path/filepath"

	"github.com/musterdb/muster/cluster/replica"
)

// adminSkipEntryCmd gives up the log entry at which all replicas of a group panic.
type adminSkipEntryCmd struct {
	Data  string `help:"Data folder of a stopped server." required:"" placeholder:"DIR"`
	Group string `arg:"" help:"The group that the server's error names, such as d03."`
	Index uint64 `arg:"" help:"The index that the error names."`
}

// Help is the example that --help shows.
func (adminSkipEntryCmd) Help() string {
	return "Example:\n  muster admin skip-entry --data data d03 1742\n\nThe write in that entry is lost. In a cluster, run it on every node that names the entry, and only if the group has no leader."
}

// Run notes the skip in the group's directory.
func (c *adminSkipEntryCmd) Run(io streams) error {
	if !filepath.IsLocal(c.Group) {
		return usagef("%q is not the name of a group, such as d03 or meta", c.Group)
	}
	if err := replica.SkipEntry(filepath.Join(c.Data, c.Group), c.Index); err != nil {
		return err
	}
	fmt.Fprintf(io.out, "group %s skips entry %d from the next start on; stop the client that sent it, or it may send it again\n", c.Group, c.Index)
	return nil
}
