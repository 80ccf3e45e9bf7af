package backups

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
)

// Scheduled backups need no leader. Every node with a schedule sees when a backup is due. The one with the lowest id that is up and has
// not failed at it makes it, so a store in a local folder keeps its writer. Nodes that cannot reach each other may both make one, which
// is harmless.

// BackupSchedule says when backups are made by themselves, and which of them stay.
type BackupSchedule struct {
	// Location is the store: an absolute path, or s3://BUCKET/PREFIX. Empty makes none.
	Location string
	// A backup is due at every multiple of Every since 1970 UTC, plus Offset.
	Every, Offset time.Duration
	Keep          backup.Retention
}

// Check says what is wrong with a schedule for a node with a data folder.
func (s BackupSchedule) Check(dataDir string) error {
	switch {
	case s.Location == "":
		return nil
	case s.Every < time.Second:
		return errors.New("backups must be at least a second apart")
	}
	return errors.Join(checkStore(s.Location, dataDir), s.Keep.Check())
}

// dueSince returns the last instant up to now at which a backup became due, in ms.
func (s BackupSchedule) dueSince(now int64) int64 {
	every := s.Every.Milliseconds()
	return now - ((now-s.Offset.Milliseconds())%every+every)%every
}

const (
	scheduleStatusCall rpc.NodeCall[BackupSchedule, scheduleStatus] = "backup-turn"

	longestScheduleTick = 10 * time.Second
	// The pause after a failure doubles from the first to the longest.
	firstBackupPause, longestBackupPause = 30 * time.Second, 15 * time.Minute
	// futureSlack is how far a backup's time may lie ahead. A later one was made by a wrong clock, and must not hold the schedule up.
	futureSlack = 5 * time.Minute
)

// scheduleState is guarded by backupKeeper.mu.
type scheduleState struct {
	running bool
	failure error // of the last attempt, while the backup is still due
	pause   time.Duration
	retryAt time.Duration // by Config.Elapsed
	found   int64         // the time of the newest backup that the store was seen to have, ms
}

// scheduleStatus is a node's answer to another one that finds a backup due.
type scheduleStatus struct {
	Running bool // it is making the backup, or no node may
	Willing bool // it has the same schedule, and has not failed at it
}

func (k *Keeper) withSchedule(edit func(*scheduleState)) scheduleState {
	k.mu.Lock()
	defer k.mu.Unlock()
	if edit != nil {
		edit(&k.schedule)
	}
	return k.schedule
}

func (k *Keeper) scheduleStatusHere(_ context.Context, other BackupSchedule) (scheduleStatus, error) {
	own := k.cfg.Schedule
	state := k.withSchedule(nil)
	if own.Location != other.Location {
		return scheduleStatus{}, nil
	}
	// Nodes that have joined a recovered one have the same losses.
	return scheduleStatus{Running: state.running || k.hasLosses(), Willing: own.Every == other.Every && own.Offset == other.Offset && state.failure == nil && k.canBackUp()}, nil
}

func (k *Keeper) canBackUp() bool {
	return !k.member.Leaving() && k.host.Ready() == nil && !k.hasLosses()
}

// Start starts the loops that tend the stores and keep the schedule.
func (k *Keeper) Start() {
	k.announceLosses()
	k.startWatching()
	k.host.Every(sendProtectionsEvery, k.sendLeftProtections)
	k.host.Every(maintainEvery, func() { k.maintainStores(k.cfg.Running) })
	k.host.Every(maintainEvery, k.updateOwnFolders)
	if s := k.cfg.Schedule; s.Location != "" {
		k.cfg.Logger.Info("backups are scheduled", "store", s.Location, "every", s.Every, "encrypted", !k.cfg.Recipients.IsZero())
		k.host.Every(min(s.Every/10, longestScheduleTick), func() { k.runSchedule(k.cfg.Running) })
	}
}

func (k *Keeper) backupIsDue() bool {
	s := k.cfg.Schedule
	now := k.member.Clock()
	covers := func(at int64) bool { return at >= s.dueSince(now) && at <= now+futureSlack.Milliseconds() }
	return !covers(k.withSchedule(nil).found) &&
		!slices.ContainsFunc(k.stores(), func(known catalog.BackupStore) bool { return known.Location == s.Location && covers(known.Last.Time) })
}

// runSchedule makes the scheduled backup if it is due and this node's to make. After a failure it backs off exponentially.
func (k *Keeper) runSchedule(ctx context.Context) {
	if !k.backupIsDue() {
		k.withSchedule(func(s *scheduleState) { *s = scheduleState{found: s.found} })
		return
	}
	if k.cfg.Elapsed() < k.withSchedule(nil).retryAt || !k.canBackUp() || !k.isResponsible(ctx) {
		return
	}
	k.withSchedule(func(s *scheduleState) { s.running = true })
	err := k.backUpAndPrune(ctx)
	k.withSchedule(func(s *scheduleState) {
		s.running, s.failure = false, err
		if err != nil {
			s.pause = min(max(2*s.pause, firstBackupPause), longestBackupPause, k.cfg.Schedule.Every)
			s.retryAt = k.cfg.Elapsed() + s.pause
		}
	})
}

// isResponsible says whether this node is to make the backup that is due: no other is making it, and none with a lower id is willing.
// Nodes that do not answer are passed over.
func (k *Keeper) isResponsible(ctx context.Context) bool {
	return !slices.ContainsFunc(k.member.NodesNotDown(), func(node string) bool {
		ctx, cancel := context.WithTimeout(ctx, peerTimeout)
		defer cancel()
		other, err := scheduleStatusCall.Call(ctx, k.router, node, k.cfg.Schedule)
		return err == nil && (other.Running || other.Willing && node < k.id)
	})
}

func (k *Keeper) backUpAndPrune(ctx context.Context) error {
	s := k.cfg.Schedule
	job := StoreBackup{Location: s.Location, scheduled: true}
	store, err := k.openStore(ctx, &job)
	if err == nil {
		err = k.findLatest(ctx, store)
	}
	if err != nil {
		k.begin(s.Location, true)(backup.Summary{}, err)
		return err
	}
	// The store may have shown that another node has made it.
	if !k.backupIsDue() {
		return nil
	}
	if _, err := k.BackupToStore(ctx, job); err != nil {
		return err
	}
	k.prune(ctx, store)
	return nil
}

// prune applies the retention of the schedule.
func (k *Keeper) prune(ctx context.Context, store *backup.Store) {
	s := k.cfg.Schedule
	dropped, err := store.RetainScheduled(ctx, backup.Salt(k.cat.Backups().Salt), s.Keep)
	if len(dropped) > 0 {
		k.cfg.Logger.Info("old backups were dropped", "store", s.Location, "ids", dropped)
	}
	if err != nil && ctx.Err() == nil {
		k.prunesFailed.Add(1)
		k.cfg.Logger.Warn("old backups could not be dropped; it is tried again after the next backup", "store", s.Location, "err", err)
	}
}

// findLatest reads the store, which knows of backups that this node has not heard of. It stops the schedule of a restored copy that was
// started with its original's options, which would put its own backups among the real ones and prune those.
func (k *Keeper) findLatest(ctx context.Context, store *backup.Store) error {
	latest, err := store.Latest(ctx, backup.Salt(k.cat.Backups().Salt))
	if err != nil || latest.ID == "" {
		return err
	}
	writers, err := store.Writers(ctx)
	if err != nil {
		return err
	}
	location := k.cfg.Schedule.Location
	if !k.isAmong(writers) && !slices.ContainsFunc(k.stores(), func(s catalog.BackupStore) bool { return s.Location == location && k.isOwnNode(s.Node) }) {
		return fmt.Errorf("%w; if it has taken the original's place, run: muster admin backup --to %s", errRestoredCopy, location)
	}
	// The backup of a copied folder is none of this server.
	known := k.cat.Backups()
	latest, err = store.UsedBy(known.History()).Latest(ctx, backup.Salt(known.Salt))
	if latest.ID != "" {
		k.withSchedule(func(s *scheduleState) { s.found = latest.Time.UnixMilli() })
	}
	return err
}

func (k *Keeper) scheduleAlarms() []string {
	if failure := k.withSchedule(nil).failure; failure != nil && k.backupIsDue() {
		return []string{fmt.Sprintf("the scheduled backup to %s has failed, and is tried again: %s", k.cfg.Schedule.Location, withHint(failure))}
	}
	return nil
}
