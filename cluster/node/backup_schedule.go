package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/catalog"
)

// Every node with a schedule sees when a backup is due. It is made by the one with the lowest id that is up and has not failed at it,
// so a folder keeps its writer. Nodes that cannot reach each other may both make one, which harms nothing.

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
	backupTurnCall nodeCall[BackupSchedule, backupTurn] = "backup-turn"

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

// backupTurn is what a node says to another one that finds a backup due.
type backupTurn struct {
	Running bool
	Willing bool // it has the same schedule, and has not failed at it
}

func (bk *backupKeeper) withSchedule(edit func(*scheduleState)) scheduleState {
	bk.mu.Lock()
	defer bk.mu.Unlock()
	if edit != nil {
		edit(&bk.schedule)
	}
	return bk.schedule
}

func (bk *backupKeeper) answerTurn(_ context.Context, other BackupSchedule) (backupTurn, error) {
	own, state := bk.node.cfg.BackupSchedule, bk.withSchedule(nil)
	if own.Location != other.Location {
		return backupTurn{}, nil
	}
	return backupTurn{Running: state.running, Willing: own.Every == other.Every && own.Offset == other.Offset && state.failure == nil && bk.canBackUp()}, nil
}

func (bk *backupKeeper) canBackUp() bool {
	return !bk.node.member.Leaving() && bk.node.Ready() == nil
}

// start starts the loops that tend the stores and keep the schedule.
func (bk *backupKeeper) start() {
	n := bk.node
	if n.cfg.offline {
		return
	}
	n.upkeep.every(tendEvery, func() { bk.tendStores(n.upkeep.ctx) })
	if s := n.cfg.BackupSchedule; s.Location != "" {
		n.cfg.Logger.Info("backups are scheduled", "store", s.Location, "every", s.Every, "encrypted", !n.cfg.BackupRecipients.IsZero())
		n.upkeep.every(min(s.Every/10, longestScheduleTick), func() { bk.keepSchedule(n.upkeep.ctx) })
	}
}

func (bk *backupKeeper) backupIsDue() bool {
	s, now := bk.node.cfg.BackupSchedule, bk.node.Wall()
	covers := func(at int64) bool { return at >= s.dueSince(now) && at <= now+futureSlack.Milliseconds() }
	return !covers(bk.withSchedule(nil).found) &&
		!slices.ContainsFunc(bk.stores(), func(known catalog.BackupStore) bool { return known.Location == s.Location && covers(known.Last.Time) })
}

func (bk *backupKeeper) keepSchedule(ctx context.Context) {
	n := bk.node
	if !bk.backupIsDue() {
		bk.withSchedule(func(s *scheduleState) { *s = scheduleState{found: s.found} })
		return
	}
	if n.cfg.Elapsed() < bk.withSchedule(nil).retryAt || !bk.canBackUp() || !bk.hasTurn(ctx) {
		return
	}
	bk.withSchedule(func(s *scheduleState) { s.running = true })
	err := bk.backUpAndPrune(ctx)
	bk.withSchedule(func(s *scheduleState) {
		if s.running, s.failure = false, err; err != nil {
			s.pause = min(max(2*s.pause, firstBackupPause), longestBackupPause, n.cfg.BackupSchedule.Every)
			s.retryAt = n.cfg.Elapsed() + s.pause
		}
	})
}

// hasTurn passes over nodes that do not answer.
func (bk *backupKeeper) hasTurn(ctx context.Context) bool {
	n := bk.node
	return !slices.ContainsFunc(bk.node.member.NodesNotDown(), func(node string) bool {
		ctx, cancel := context.WithTimeout(ctx, peerTimeout)
		defer cancel()
		other, err := backupTurnCall.Call(ctx, n.router, node, n.cfg.BackupSchedule)
		return err == nil && (other.Running || other.Willing && node < n.id)
	})
}

func (bk *backupKeeper) backUpAndPrune(ctx context.Context) error {
	n := bk.node
	s := n.cfg.BackupSchedule
	job := StoreBackup{Location: s.Location, scheduled: true}
	store, err := bk.openStore(ctx, &job)
	if err == nil {
		err = bk.findLatest(ctx, store)
	}
	if err != nil {
		bk.begin(s.Location, true)(backup.Summary{}, err)
		return err
	}
	if !bk.backupIsDue() {
		return nil
	}
	if _, err := n.BackupWith(ctx, job); err != nil {
		return err
	}
	dropped, err := store.RetainScheduled(ctx, backup.Salt(n.cat.Backups().Salt), s.Keep)
	if len(dropped) > 0 {
		n.cfg.Logger.Info("old backups were dropped", "store", s.Location, "ids", dropped)
	}
	if err != nil && ctx.Err() == nil {
		bk.prunesFailed.Add(1)
		n.cfg.Logger.Warn("old backups could not be dropped; it is tried again after the next backup", "store", s.Location, "err", err)
	}
	return nil
}

// findLatest asks the store, which knows of backups that this node has not heard of. It stops the schedule of a restored copy that was
// started with its original's options, which would put its own backups among the real ones and prune those.
func (bk *backupKeeper) findLatest(ctx context.Context, store *backup.Store) error {
	latest, err := store.Latest(ctx, backup.Salt(bk.node.cat.Backups().Salt))
	if err != nil || latest.ID == "" {
		return err
	}
	writers, err := store.Writers(ctx)
	if err != nil {
		return err
	}
	location := bk.node.cfg.BackupSchedule.Location
	if !bk.isAmong(writers) && !slices.ContainsFunc(bk.stores(), func(s catalog.BackupStore) bool { return s.Location == location && bk.isOwnNode(s.Node) }) {
		return fmt.Errorf("%w; if it has taken the original's place, run: muster admin backup --to %s", errRestoredCopy, location)
	}
	bk.withSchedule(func(s *scheduleState) { s.found = latest.Time.UnixMilli() })
	return nil
}

func (bk *backupKeeper) scheduleAlarms() []string {
	if failure := bk.withSchedule(nil).failure; failure != nil && bk.backupIsDue() {
		return []string{fmt.Sprintf("the scheduled backup to %s has failed, and is tried again: %s", bk.node.cfg.BackupSchedule.Location, withHint(failure))}
	}
	return nil
}
