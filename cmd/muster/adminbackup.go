package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/node"
)

// adminBackupCmd has the commands about a store of backups. Only the first needs a server.
type adminBackupCmd struct {
	Create  backupCreateCmd  `cmd:"" default:"withargs" help:"Have a server back up the whole cluster while it runs (the default)."`
	List    backupListCmd    `cmd:"" help:"List the backups of a store."`
	Verify  backupVerifyCmd  `cmd:"" help:"Read a backup and compare it with its checksums."`
	Restore backupRestoreCmd `cmd:"" help:"Make a data folder of a backup."`
	Prune   backupPruneCmd   `cmd:"" help:"Drop all but the newest backups."`
}

// Help is the example that --help shows.
func (adminBackupCmd) Help() string {
	return "Example:\n  muster admin backup --to /backups\n  muster admin backup restore --from /backups --data ./data\n\n" +
		"A bucket needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, and AWS_ENDPOINT_URL unless it is Amazon's."
}

type backupCreateCmd struct {
	To   string `help:"Store: a folder on the server's machine, or s3://BUCKET/PREFIX." required:"" placeholder:"STORE"`
	Full bool   `help:"Also write what the store has already, which repairs it."`

	Server serverFlags `embed:""`
}

// Run asks for the backup and waits for it.
func (c *backupCreateCmd) Run(ctx context.Context, io streams) error {
	server, err := c.Server.connect(ctx, io)
	if err != nil {
		return err
	}
	to := c.To
	if !backup.IsURL(to) {
		if to, err = filepath.Abs(to); err != nil {
			return err
		}
	}
	done, err := server.BackupToStore(ctx, to, c.Full)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(io.out, "backup %s is in %s: %s\n", done.ID, c.To, backupSizes(done.Bytes, done.Added))
	return err
}

func backupSizes(bytes, added int64) string {
	return fmt.Sprintf("%.1f MB of data, %.1f MB written", float64(bytes)/1e6, float64(added)/1e6)
}

type storeFlag struct {
	From string `help:"Store: a folder, or s3://BUCKET/PREFIX." required:"" placeholder:"STORE"`
}

type backupListCmd struct{ storeFlag }

// Run prints a line for each backup, the oldest first. One that is damaged does not hide the others.
func (c *backupListCmd) Run(ctx context.Context, io streams) error {
	store, err := backup.Open(ctx, c.From)
	if err != nil {
		return err
	}
	ids, failed := store.IDs(ctx)
	for _, id := range ids {
		m, err := store.Manifest(ctx, id)
		if failed = errors.Join(failed, err); err == nil {
			fmt.Fprintf(io.out, "%s  %s\n", m.ID, backupSizes(m.Bytes, m.Added))
		}
	}
	return failed
}

// backupChoice names one backup.
type backupChoice struct {
	storeFlag
	ID string `arg:"" optional:"" help:"Backup; the default is the newest."`
}

func (c *backupChoice) open(ctx context.Context) (*backup.Store, *backup.Manifest, error) {
	store, err := backup.Open(ctx, c.From)
	if err != nil {
		return nil, nil, err
	}
	m, err := store.Manifest(ctx, c.ID)
	return store, m, err
}

type backupVerifyCmd struct{ backupChoice }

// Run fails if the backup could not be restored.
func (c *backupVerifyCmd) Run(ctx context.Context, io streams) error {
	store, m, err := c.open(ctx)
	if err != nil {
		return err
	}
	if err := store.Verify(ctx, m); errors.Is(err, backup.ErrDamaged) {
		return fmt.Errorf("the backup %s cannot be restored: %w; delete that file, and make a new backup with --full", m.ID, err)
	} else if err != nil {
		return err
	}
	_, err = fmt.Fprintf(io.out, "backup %s is intact\n", m.ID)
	return err
}

type backupRestoreCmd struct {
	backupChoice
	Data string `help:"Data folder to make, new or empty." required:"" placeholder:"DIR"`
}

// Run writes the data folder.
func (c *backupRestoreCmd) Run(ctx context.Context, io streams) error {
	store, m, err := c.open(ctx)
	if err != nil {
		return err
	}
	if err := node.Restore(ctx, store, m, c.Data); err != nil {
		return err
	}
	_, err = fmt.Fprintf(io.out, "backup %s is restored; start it with: muster serve --data %s\n", m.ID, c.Data)
	return err
}

type backupPruneCmd struct {
	storeFlag
	Keep int `help:"How many of the newest backups stay." required:"" placeholder:"N"`
}

// Run prints the backups that it dropped.
func (c *backupPruneCmd) Run(ctx context.Context, io streams) error {
	if c.Keep < 1 {
		return usagef("--keep must be at least 1; to drop all backups, delete the store")
	}
	store, err := backup.Open(ctx, c.From)
	if err != nil {
		return err
	}
	dropped, err := store.Prune(ctx, c.Keep)
	for _, id := range dropped {
		fmt.Fprintf(io.out, "dropped %s\n", id)
	}
	return err
}
