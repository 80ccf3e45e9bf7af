package backups

import (
	"context"
	"crypto/rand"
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/wait"
	"github.com/musterdb/muster/cluster/live/feed"
	"github.com/musterdb/muster/cluster/node/internal/datadir"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/query/diag"
)

// All bytes of a backup pass through the node that got the request, so only that node needs the folder or the keys of the bucket.

// Keeper makes backups, keeps their schedule, and carries erasures to their stores.
type Keeper struct {
	*localNode

	// These count the backups of this node since its start.
	succeeded, failed, prunesFailed, running atomic.Int64

	sending wait.Mutex // held while protections go to the stores that are well

	folders writtenFolders

	watch  branchWatch
	marked sync.Map // by location: the cluster whose id this node has left there
	parts  sync.Map // by location: the *backup.Parts of this node's last backup

	mu       sync.Mutex // guards schedule
	schedule scheduleState
}

// NewKeeper returns a keeper and registers the handlers of its calls.
func NewKeeper(cfg Config, host Host) *Keeper {
	k := &Keeper{localNode: newLocalNode(cfg, host)}
	k.serveStores()
	k.serveFolders()
	scheduleStatusCall.Handle(k.router, k.scheduleStatusHere)
	if network := k.member.Network(); network != nil {
		network.Handle(pointStream, k.servePoint)
	}
	return k
}

// Backup writes a data folder with all that the cluster holds at one moment, while it goes on serving. Writers wait for the
// milliseconds that it takes to pin all groups: what was answered before is in the backup whole. The folder must be new or
// empty; it is a data folder once its marker is there, which is written last.
func (k *Keeper) Backup(ctx context.Context, dir string) (err error) {
	if err := checkBackupFolder(dir, k.cfg.Dir); err != nil {
		return err
	}
	end := k.begin(dir, false)
	defer func() { end(backup.Summary{}, err) }()
	folder, err := newFolderWriter(dir)
	if err != nil {
		return err
	}
	folder.paced, folder.limits = true, k.cfg.Limits
	folder.mark = rand.Text()
	// The ledger begins before the backup point. Every erasure is then either in the backup, or in the ledger after these bytes.
	erasures := len(k.cat.Backups().Ledger)
	if k.cat.Backups().Salt == "" {
		if err := k.addToBackups(ctx, catalog.Backups{Salt: string(backup.NewSalt())}); err != nil {
			return err
		}
	}
	at, format, err := k.copyPoint(ctx, "", folder.add)
	if err == nil {
		err = k.writeOrigin(dir, at)
	}
	if err == nil {
		// The marker comes last, so that no node starts on a backup that was cut short.
		err = folder.finish(format)
	}
	if err != nil {
		return notWritten(dir, err).WithHint("delete the folder, see to what is wrong, and begin again; the server's own data is as it was")
	}
	k.acceptLosses(dir)
	if err := k.updateFolders(writtenFolder{Path: dir, Mark: folder.mark, Time: at, From: erasures, To: erasures}); err != nil {
		k.cfg.Logger.Warn("the backup is whole, but later erasures may not reach it", "folder", dir, "err", err)
	}
	return nil
}

// storeAttempts is how often a backup to a store begins with a new backup point when a node goes away. What was written is not written again.
const storeAttempts = 3

// StoreBackup describes a backup into a store.
type StoreBackup struct {
	Location string
	Full     bool
	// Shared accepts a store that has backups of other databases only.
	Shared bool
	// Recipients are public keys of age, for a node that has none in its configuration.
	Recipients []string
	// Base, unless it is empty, is the only base that is backed up.
	Base string

	scheduled bool
	to        backup.Recipients // set by openStore
}

// BackupToStore is Backup into a store of backups, which is made if need be.
func (k *Keeper) BackupToStore(ctx context.Context, job StoreBackup) (done backup.Summary, err error) {
	if err := checkStore(job.Location, k.cfg.Dir); err != nil {
		return done, err
	}
	own := catalog.BackupStore{Node: k.id, Location: job.Location}
	if err := k.checkBase(ctx, job.Base, own); err != nil {
		return done, err
	}
	began := k.cfg.Elapsed()
	end := k.begin(job.Location, job.scheduled)
	defer func() { end(done, err) }()
	store, err := k.openStore(ctx, &job)
	if err != nil {
		return done, err
	}
	if err := k.ensureRun(ctx); err != nil {
		return done, err
	}
	// The store is registered before the backup point. Every erasure is then either in the backup, or sent to the store.
	if err := k.addToBackups(ctx, catalog.Backups{Salt: string(backup.NewSalt()), Stores: []catalog.BackupStore{own}}); err != nil {
		return done, err
	}
	if err := k.host.SyncCatalog(ctx); err != nil {
		return done, err
	}
	// The length is read before the backup, so the store is never recorded as having more of the ledger than it got.
	erasures := len(k.cat.Backups().Ledger)
	err = k.markStore(ctx, store, job.Location)
	if err == nil {
		done, err = k.writeToStore(ctx, store, job)
	}
	// That frees the pieces of this attempt for the ledger, and applies a retention that was shortened to make room.
	if job.scheduled && backup.IsFull(err) {
		k.prune(ctx, store)
	}
	if err != nil {
		return done, notWritten(job.Location, err).WithHint("see to what is wrong and begin again; earlier backups and the server's own data are as they were")
	}
	// The backup is committed. What follows is bookkeeping, whose failure does not fail it.
	made := catalog.BackupMade{Time: done.Time.UnixMilli(), Millis: (k.cfg.Elapsed() - began).Milliseconds(), Bytes: done.Bytes, Added: done.Added}
	if job.Base != "" { // schedules and alerts go by whole backups
		made = catalog.BackupMade{}
	} else {
		k.acceptLosses(job.Location)
	}
	unrecorded := errors.Join(k.noteStore(ctx, own, catalog.StoreState{Has: erasures, Last: made}),
		k.sendErasures(ctx, ledgerTimeout, func(s catalog.BackupStore) bool { return s.Location == job.Location && s.Lacks() }))
	if unrecorded != nil {
		k.cfg.Logger.Warn("the backup is whole, but metrics and alarms do not know of it", "store", job.Location, "err", unrecorded)
	}
	k.sendProtections(ctx, func(s catalog.BackupStore) bool { return s.Location == job.Location })
	known := k.cat.Backups()
	if err := store.UsedBy(known.History()).CompactProtections(ctx, backup.Salt(known.Salt), "", mergeObjects); err != nil {
		k.cfg.Logger.Warn("the backup is whole, but the ledger of unsubscribes could not be compacted", "store", job.Location, "err", err)
	}
	return done, nil
}

// openStore opens or makes the store of a job, and settles its recipients.
func (k *Keeper) openStore(ctx context.Context, job *StoreBackup) (store *backup.Store, err error) {
	job.to = k.cfg.Recipients
	if len(job.Recipients) > 0 {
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
	if err := k.host.SyncCatalog(ctx); err != nil || job.Shared {
		return store, err
	}
	// A server on a wrong or empty folder must not add its backups to the real ones, where it would make the newest.
	switch id, err := store.Foreign(ctx, backup.Salt(k.cat.Backups().Salt)); {
	case err != nil:
		return nil, notWritten(job.Location, err)
	case id != "":
		return nil, diag.New(diag.Invalid, diag.Span{}, "%s has backups of another database, the newest of which is %s, and none of this one", job.Location, id).
			WithHint("if this server should have that data, it has started on a wrong or empty folder; else choose a store of its own, or make one backup with --shared")
	}
	return store, nil
}

func (k *Keeper) writeToStore(ctx context.Context, store *backup.Store, job StoreBackup) (done backup.Summary, err error) {
	store, err = k.joinStore(ctx, store, job.Location)
	if err != nil {
		return done, err
	}
	for range storeAttempts {
		done, err = k.writeOnce(ctx, store, job)
		if !rpc.Misrouted(err) && !errors.Is(err, feed.ErrClosed) {
			break
		}
	}
	return done, err
}

func (k *Keeper) writeOnce(ctx context.Context, store *backup.Store, job StoreBackup) (backup.Summary, error) {
	opt := backup.Options{Full: job.Full, Scheduled: job.scheduled, Base: job.Base, Recipients: job.to, Salt: backup.Salt(k.cat.Backups().Salt)}
	if earlier, ok := k.parts.Load(job.Location); ok {
		opt.Earlier = earlier.(*backup.Parts)
	}
	w, err := store.BeginWith(ctx, opt)
	if err != nil {
		return backup.Summary{}, err
	}
	defer w.Close()
	at, format, err := k.copyPoint(ctx, job.Base, w.Add)
	if err != nil {
		return backup.Summary{}, err
	}
	if job.Base == "" {
		k.rememberParts(job.Location, w.Parts())
	}
	// The ledger is read after the copy, so that it has the erasures that happened during it.
	known := k.cat.Backups()
	return w.Commit(at, format, backup.Salt(known.Salt), known.Ledger)
}

// rememberParts keeps the parts of a backup for the next one, for as long as the catalog remembers its store.
func (k *Keeper) rememberParts(location string, parts *backup.Parts) {
	k.parts.Store(location, parts)
	stores := k.cat.Backups().Stores
	for known := range k.parts.Range {
		if !slices.ContainsFunc(stores, func(s catalog.BackupStore) bool { return s.Location == known }) {
			k.parts.Delete(known)
		}
	}
}

// copyPoint takes a backup point and gives its files to a sink. It returns when the backup point was, and the format of the data.
func (k *Keeper) copyPoint(ctx context.Context, base string, to FileSink) (at time.Time, format int, err error) {
	c, err := k.takePointOf(ctx, base)
	if err != nil {
		return at, 0, err
	}
	defer c.Close()
	at = time.UnixMilli(k.member.Clock())
	// The version is read after the pins, so the backup's format is never lower than that of its data.
	if err := k.host.SyncCatalog(ctx); err != nil {
		return at, 0, err
	}
	return at, datadir.FormatOf(k.cat.ClusterVersion()), c.Copy(ctx, to)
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
	own, err := filepath.Abs(dataDir)
	inside := dir == own || strings.HasPrefix(filepath.Clean(dir)+"/", own+"/")
	if dataDir != "" && err == nil && inside {
		return diag.New(diag.Invalid, diag.Span{}, "%s lies in the data folder", dir).WithHint("choose a folder elsewhere, best on another disk")
	}
	return nil
}
