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
	"github.com/musterdb/muster/cluster/node/internal/datadir"
	"github.com/musterdb/muster/query/diag"
)

// All bytes of a backup pass through the node that is asked, so only that node needs the folder or the keys of the bucket.

func (bk *backupKeeper) serve() {
	n := bk.node
	bk.serveStores()
	backupTurnCall.Handle(n.router, bk.answerTurn)
	if n.network != nil {
		n.network.Handle(cutStream, bk.servePoint)
	}
}

// Backup writes a data folder with all that the cluster holds at one moment, while it goes on serving. Writers wait for the
// milliseconds that it takes to pin all groups: what was answered before is in the backup whole. The folder must be new or
// empty; it is a data folder once its marker is there, which is written last.
func (n *Node) Backup(ctx context.Context, dir string) (err error) {
	if err := checkBackupFolder(dir, n.cfg.Dir); err != nil {
		return err
	}
	end := n.backups.begin(dir, false)
	defer func() { end(backup.Summary{}, err) }()
	folder, err := newFolderWriter(dir)
	if err != nil {
		return err
	}
	folder.paced, folder.limits = true, n.cfg.Limits
	_, format, err := n.backups.copyPoint(ctx, folder.add)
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
func (n *Node) BackupToStore(ctx context.Context, location string, full bool) (backup.Summary, error) {
	return n.BackupWith(ctx, StoreBackup{Location: location, Full: full})
}

// StoreBackup asks for a backup into a store.
type StoreBackup struct {
	Location string
	Full     bool
	// Shared accepts a store that has backups of other databases only.
	Shared bool
	// Recipients are public keys of age, for a node that has none in its configuration.
	Recipients []string

	scheduled bool
	to        backup.Recipients // set by openStore
}

// BackupWith is BackupToStore with all options.
func (n *Node) BackupWith(ctx context.Context, job StoreBackup) (done backup.Summary, err error) {
	if err := checkStore(job.Location, n.cfg.Dir); err != nil {
		return done, err
	}
	began, end := n.cfg.Elapsed(), n.backups.begin(job.Location, job.scheduled)
	defer func() { end(done, err) }()
	store, err := n.backups.openStore(ctx, &job)
	if err != nil {
		return done, err
	}
	// Before the backup point, so that an erasure is either in the backup point or on its way to the store.
	own := catalog.BackupStore{Node: n.id, Location: job.Location}
	if err := n.backups.addToBackups(ctx, catalog.Backups{Salt: string(backup.NewSalt()), Stores: []catalog.BackupStore{own}}); err != nil {
		return done, err
	}
	if err := n.SyncCatalog(ctx); err != nil {
		return done, err
	}
	erasures := len(n.cat.Backups().Ledger) // the backup writes at least these
	if err = n.backups.markStore(ctx, store, job.Location); err == nil {
		done, err = n.backups.writeToStore(ctx, store, job)
	}
	if err != nil {
		return done, notWritten(job.Location, err).WithHint("see to what is wrong and begin again; earlier backups and the server's own data are as they were")
	}
	made := catalog.BackupMade{Time: done.Time.UnixMilli(), Millis: (n.cfg.Elapsed() - began).Milliseconds(), Bytes: done.Bytes, Added: done.Added}
	unnoted := errors.Join(n.backups.noteStore(ctx, own, catalog.StoreState{Has: erasures, Last: made}),
		n.backups.carryErasures(ctx, carryTimeout, func(s catalog.BackupStore) bool { return s.Location == job.Location && s.Lacks() }))
	if unnoted != nil {
		n.cfg.Logger.Warn("the backup is whole, but metrics and alarms do not know of it", "store", job.Location, "err", unnoted)
	}
	return done, nil
}

// openStore opens or makes the store of a job, and settles its recipients.
func (bk *backupKeeper) openStore(ctx context.Context, job *StoreBackup) (store *backup.Store, err error) {
	n := bk.node
	if job.to = n.cfg.BackupRecipients; len(job.Recipients) > 0 {
		if !job.to.IsZero() {
			return nil, diag.New(diag.Invalid, diag.Span{}, "this server encrypts all backups to the keys of its --backup-recipient").WithHint("name no recipient")
		}
		job.to, err = backup.ParseRecipients(job.Recipients)
	}
	if err == nil {
		store, err = backup.CreateFor(ctx, job.Location, job.to)
	}
	if err != nil {
		return nil, diag.New(diag.Invalid, diag.Span{}, "%v", err)
	}
	if err := n.SyncCatalog(ctx); err != nil || job.Shared {
		return store, err
	}
	switch id, err := store.Foreign(ctx, backup.Salt(n.cat.Backups().Salt)); {
	case err != nil:
		return nil, notWritten(job.Location, err)
	case id != "":
		return nil, diag.New(diag.Invalid, diag.Span{}, "%s has backups of another database, the newest of which is %s, and none of this one", job.Location, id).
			WithHint("if this server should have that data, it has started on a wrong or empty folder; else choose a store of its own, or make one backup with --shared")
	}
	return store, nil
}

func (bk *backupKeeper) writeToStore(ctx context.Context, store *backup.Store, job StoreBackup) (done backup.Summary, err error) {
	for range storeAttempts {
		if done, err = bk.writeOnce(ctx, store, job); !misrouted(err) && !errors.Is(err, feed.ErrClosed) {
			break
		}
	}
	return done, err
}

func (bk *backupKeeper) writeOnce(ctx context.Context, store *backup.Store, job StoreBackup) (backup.Summary, error) {
	w, err := store.BeginWith(ctx, backup.Options{Full: job.Full, Scheduled: job.scheduled, Recipients: job.to, Salt: backup.Salt(bk.node.cat.Backups().Salt)})
	if err != nil {
		return backup.Summary{}, err
	}
	defer w.Close()
	at, format, err := bk.copyPoint(ctx, w.Add)
	if err != nil {
		return backup.Summary{}, err
	}
	known := bk.node.cat.Backups()
	return w.Commit(at, format, backup.Salt(known.Salt), known.Ledger)
}

// copyPoint takes a backup point and gives its files to a sink. It returns when the backup point was, and the format of the data.
func (bk *backupKeeper) copyPoint(ctx context.Context, to fileSink) (at time.Time, format int, err error) {
	n := bk.node
	c, err := bk.takeBackupPoint(ctx)
	if err != nil {
		return at, 0, err
	}
	defer c.close()
	at = time.UnixMilli(n.Wall())
	if err := n.SyncCatalog(ctx); err != nil {
		return at, 0, err
	}
	return at, datadir.FormatOf(n.cat.ClusterVersion()), c.copy(ctx, to)
}

func notWritten(location string, err error) *diag.Error {
	return diag.New(diag.Unavailable, diag.Span{}, "the backup in %s could not be finished: %v", location, err)
}

func checkStore(location, dataDir string) error {
	if !backup.IsURL(location) {
		return checkBackupFolder(location, dataDir)
	}
	if err := backup.CheckURL(location); err != nil {
		return diag.New(diag.Invalid, diag.Span{}, "%v", err)
	}
	return nil
}

func checkBackupFolder(dir, dataDir string) error {
	if !filepath.IsAbs(dir) {
		return diag.New(diag.Invalid, diag.Span{}, "%q is no absolute path; the server writes the backup, from a folder of its own", dir).
			WithHint("write the whole path, such as /backups/monday")
	}
	if own, err := filepath.Abs(dataDir); dataDir != "" && err == nil && (dir == own || strings.HasPrefix(filepath.Clean(dir)+"/", own+"/")) {
		return diag.New(diag.Invalid, diag.Span{}, "%s lies in the data folder", dir).WithHint("choose a folder elsewhere, best on another disk")
	}
	return nil
}
