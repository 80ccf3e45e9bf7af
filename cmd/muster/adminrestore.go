package main

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/query/phrase"
)

type onlineRestoreFlags struct {
	As      *string `help:"Name of the base in the running server; the default is that in the backup." placeholder:"NAME"`
	Spread  int     `help:"Number of groups to spread it over: 1, 4 or 16; the default is that in the backup." placeholder:"N"`
	Replace bool    `help:"Replace the base that was backed up, which undoes all writes since."`
}

// online has a running server restore one base.
func (c *backupRestoreCmd) online(ctx context.Context, io streams) error {
	job, err := c.onlineJob()
	if err != nil {
		return err
	}
	server, err := c.Server.connect(ctx, io)
	if err != nil {
		return err
	}
	done, err := server.RestoreOnline(ctx, job)
	if err != nil {
		return err
	}
	printRestoreWarnings(io, done.Warnings)
	text := fmt.Sprintf("the base %s is restored from backup %s, with spread %d\n", phrase.Name(done.Base), done.Backup, done.Spread)
	if len(done.Resume) > 0 {
		text += "these statements start what is paused:\n  " + strings.Join(done.Resume, ";\n  ") + ";\n"
	}
	_, err = fmt.Fprint(io.out, text)
	return err
}

func (c *backupRestoreCmd) onlineJob() (job client.OnlineRestore, err error) {
	if c.Base == nil || c.Plan != nil || c.Name != "" {
		return job, usagef("say where to restore: --data DIR makes a data folder, and --base NAME alone restores into a running server")
	}
	job = client.OnlineRestore{Backup: c.ID, Base: *c.Base, As: *cmp.Or(c.Online.As, c.Base), Spread: c.Online.Spread, Replace: c.Online.Replace}
	if job.Base == "" || job.As == "" { // as from a variable that is not set
		return job, usagef("--base and --as need a name")
	}
	job.Branch = strings.Join(c.Branch, ",")
	job.Identity, err = c.secretKeys()
	if err == nil {
		job.From, err = storeLocation(c.From)
	}
	return job, err
}
