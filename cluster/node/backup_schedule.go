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

// scheduleState is guarded by backupState.mu.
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

func (n *Node) withSchedule(edit func(*scheduleState)) scheduleState {
	n.backups.mu.Lock()
	defer n.backups.mu.Unlock()
	if edit != nil {
		edit(&n.backups.schedule)
	}
	return n.backups.schedule
}

func (n *Node) answerTurn(_ context.Context, other BackupSchedule) (backupTurn, error) {
	own, state := n.cfg.BackupSchedule, n.withSchedule(nil)
	if own.Location != other.Location {
		return backupTurn{}, nil
	}
	return backupTurn{Running: state.running, Willing: own.Every == other.Every && own.Offset == other.Offset && state.failure == nil && n.canBackUp()}, nil
}

func (n *Node) canBackUp() bool { return !n.stopping.Load() && !n.removed.Load() && n.Ready() == nil }

// startBackups starts the loops that tend the stores and keep the schedule.
func (n *Node) startBackups() {
	if n.cfg.offline {
		return
	}
	n.upkeep.every(tendEvery, func() { n.tendStores(n.upkeep.ctx) })
	if s := n.cfg.BackupSchedule; s.Location != "" {
		n.cfg.Logger.Info("backups are scheduled", "store", s.Location, "every", s.Every, "encrypted", !n.cfg.BackupRecipients.IsZero())
		n.upkeep.every(min(s.Every/10, longestScheduleTick), func() { n.keepSchedule(n.upkeep.ctx) })
	}
}

func (n *Node) backupIsDue() bool {
	s, now := n.cfg.BackupSchedule, n.Wall()
	covers := func(at int64) bool { return at >= s.dueSince(now) && at <= now+futureSlack.Milliseconds() }
	return !covers(n.withSchedule(nil).found) &&
		!slices.ContainsFunc(n.stores(), func(known catalog.BackupStore) bool { return known.Location == s.Location && covers(known.Last.Time) })
}

func (n *Node) keepSchedule(ctx context.Context) {
	if !n.backupIsDue() {
		n.withSchedule(func(s *scheduleState) { *s = scheduleState{found: s.found} })
		return
	}
	if n.cfg.Elapsed() < n.withSchedule(nil).retryAt || !n.canBackUp() || !n.hasTurn(ctx) {
		return
	}
	n.withSchedule(func(s *scheduleState) { s.running = true })
	err := n.backUpAndPrune(ctx)
	n.withSchedule(func(s *scheduleState) {
		if s.running, s.failure = false, err; err != nil {
			s.pause = min(max(2*s.pause, firstBackupPause), longestBackupPause, n.cfg.BackupSchedule.Every)
			s.retryAt = n.cfg.Elapsed() + s.pause
		}
	})
}

// hasTurn passes over nodes that do not answer.
func (n *Node) hasTurn(ctx context.Context) bool {
	return !slices.ContainsFunc(n.nodesAtHand(), func(node string) bool {
		ctx, cancel := context.WithTimeout(ctx, probeTimeout)
		defer cancel()
		other, err := backupTurnCall.ask(ctx, n, node, n.cfg.BackupSchedule)
		return err == nil && (other.Running || other.Willing && node < n.id)
	})
}

func (n *Node) backUpAndPrune(ctx context.Context) error {
	s := n.cfg.BackupSchedule
	job := StoreBackup{Location: s.Location, scheduled: true}
	store, err := n.openStore(ctx, &job)
	if err == nil {
		err = n.findLatest(ctx, store)
	}
	if err != nil {
		n.beginBackup(s.Location, true)(backup.Summary{}, err)
		return err
	}
	if !n.backupIsDue() {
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
		n.backups.prunesFailed.Add(1)
		n.cfg.Logger.Warn("old backups could not be dropped; it is tried again after the next backup", "store", s.Location, "err", err)
	}
	return nil
}

// findLatest asks the store, which knows of backups that this node has not heard of. It stops the schedule of a restored copy that was
// started with its original's options, which would put its own backups among the real ones and prune those.
func (n *Node) findLatest(ctx context.Context, store *backup.Store) error {
	latest, err := store.Latest(ctx, backup.Salt(n.cat.Backups().Salt))
	if err != nil || latest.ID == "" {
		return err
	}
	writers, err := store.Writers(ctx)
	if err != nil {
		return err
	}
	location := n.cfg.BackupSchedule.Location
	if !n.isAmong(writers) && !slices.ContainsFunc(n.stores(), func(s catalog.BackupStore) bool { return s.Location == location && n.isOwnNode(s.Node) }) {
		return fmt.Errorf("%w; if it has taken the original's place, run: muster admin backup --to %s", errRestoredCopy, location)
	}
	n.withSchedule(func(s *scheduleState) { s.found = latest.Time.UnixMilli() })
	return nil
}

func (n *Node) scheduleAlarms() []string {
	if failure := n.withSchedule(nil).failure; failure != nil && n.backupIsDue() {
		return []string{fmt.Sprintf("the scheduled backup to %s has failed, and is tried again: %s", n.cfg.BackupSchedule.Location, withHint(failure))}
	}
	return nil
}
