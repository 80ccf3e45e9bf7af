package main

import (
	"context"
	"fmt"
	"path/filepath"
)

// backupCmd has a server write a backup while it runs.
type backupCmd struct {
	To string `help:"Folder for the backup, new or empty, on the server's machine." required:"" placeholder:"DIR"`

	Server serverFlags `embed:""`
}

// Help is the example that --help shows.
func (backupCmd) Help() string {
	return "Example:\n  muster backup --to /backups/monday\n\nThe backup is a data folder: muster serve --data /backups/monday serves it."
}

// Run asks for the backup and waits for it.
func (c *backupCmd) Run(ctx context.Context, io streams) error {
	server, err := c.Server.connect(ctx, io)
	if err != nil {
		return err
	}
	dir, err := filepath.Abs(c.To)
	if err != nil {
		return err
	}
	if err := server.Backup(ctx, dir); err != nil {
		return err
	}
	fmt.Fprintln(io.err, "later erasures reach this folder; if you move or copy it, its first start needs this server's data folder to find them")
	_, err = fmt.Fprintf(io.out, "all bases are in %s\n", c.To)
	return err
}
