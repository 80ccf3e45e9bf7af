package node

import (
	"context"
	"errors"
	"path/filepath"
	"strings"
	"time"

	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live/feed"
	"github.com/musterdb/muster/query/diag"
)

// All bytes of a backup pass through the node that is asked, so only that node needs the folder or the keys of the bucket.

func (n *Node) serveBackups() {
	storeLedgerCall.serve(n, func(ctx context.Context, _ none) (none, error) {
		if err := n.SyncCatalog(ctx); err != nil {
			return none{}, err
		}
		return none{}, n.storeLedger(ctx)
	})
	if n.network != nil {
		n.network.Handle(cutStream, n.servePoint)
	}
}

// Backup writes a data folder with all that the cluster holds at one moment, while it goes on serving. Writers wait for the
// milliseconds that it takes to pin all groups: what was answered before is in the backup whole. The folder must be new or
// empty; it is a data folder once its marker is there, which is written last.
func (n *Node) Backup(ctx context.Context, dir string) error {
	if err := n.checkBackupFolder(dir); err != nil {
		return err
	}
	folder, err := newFolderWriter(dir)
	if err != nil {
		return err
	}
	folder.paced, folder.limits = true, n.cfg.Limits
	_, format, err := n.copyPoint(ctx, folder.add)
	if err == nil {
		err = folder.finish(format)
	}
	if err != nil {
		return notWritten(dir, err).WithHint("delete the folder, see to what is wrong, and begin again; the server's own data is as it was")
	}
	return nil
}

// storeAttempts is how often a backup to a store begins with a new cut when a node goes away. What was written is not written again.
const storeAttempts = 3

// BackupToStore is Backup into a store of backups, which is made if need be. Unless it is full, it writes only what the store lacks.
func (n *Node) BackupToStore(ctx context.Context, location string, full bool) (done backup.Summary, err error) {
	if !backup.IsURL(location) {
		if err := n.checkBackupFolder(location); err != nil {
			return done, err
		}
	}
	store, err := backup.Create(ctx, location)
	if err != nil {
		return done, diag.New(diag.Invalid, diag.Span{}, "%v", err)
	}
	// Before the backup point, so that an erasure is either in the backup point or on its way to the store.
	err = n.addToBackups(ctx, catalog.Backups{Salt: string(backup.NewSalt()), Stores: []catalog.BackupStore{{Node: n.id, Location: location}}})
	if err != nil {
		return done, err
	}
	for range storeAttempts {
		if done, err = n.writeToStore(ctx, store, full); !misrouted(err) && !errors.Is(err, feed.ErrClosed) {
			break
		}
	}
	if err != nil {
		return done, notWritten(location, err).WithHint("see to what is wrong and begin again; earlier backups and the server's own data are as they were")
	}
	return done, nil
}

func (n *Node) writeToStore(ctx context.Context, store *backup.Store, full bool) (backup.Summary, error) {
	w, err := store.Begin(ctx, full)
	if err != nil {
		return backup.Summary{}, err
	}
	defer w.Close()
	at, format, err := n.copyPoint(ctx, w.Add)
	if err != nil {
		return backup.Summary{}, err
	}
	known := n.cat.Backups()
	return w.Commit(at, format, backup.Salt(known.Salt), known.Ledger)
}

// copyPoint takes a backup point and gives its files to a sink. It returns when the backup point was, and the format of the data.
func (n *Node) copyPoint(ctx context.Context, to fileSink) (at time.Time, format int, err error) {
	c, err := n.takeBackupPoint(ctx)
	if err != nil {
		return at, 0, err
	}
	defer c.close()
	at = time.UnixMilli(n.Wall())
	if err := n.SyncCatalog(ctx); err != nil {
		return at, 0, err
	}
	return at, formatOf(n.cat.ClusterVersion()), c.copy(ctx, to)
}

func notWritten(location string, err error) *diag.Error {
	return diag.New(diag.Unavailable, diag.Span{}, "the backup in %s could not be finished: %v", location, err)
}

func (n *Node) checkBackupFolder(dir string) error {
	if !filepath.IsAbs(dir) {
		return diag.New(diag.Invalid, diag.Span{}, "%q is no absolute path; the server writes the backup, from a folder of its own", dir).
			WithHint("write the whole path, such as /backups/monday")
	}
	if own, err := filepath.Abs(n.cfg.Dir); n.cfg.Dir != "" && err == nil && (dir == own || strings.HasPrefix(filepath.Clean(dir)+"/", own+"/")) {
		return diag.New(diag.Invalid, diag.Span{}, "%s lies in the data folder", dir).WithHint("choose a folder elsewhere, best on another disk")
	}
	return nil
}
