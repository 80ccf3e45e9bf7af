package node

import (
	"context"

	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/node/internal/backups"
)

// The types of backups and restores.
type (
	// BackupSchedule says when backups are made by themselves, and which of them stay.
	BackupSchedule = backups.BackupSchedule
	// StoreBackup describes a backup into a store.
	StoreBackup = backups.StoreBackup
	// BackupStats is what a node knows of backups.
	BackupStats = backups.BackupStats
	// StoreStats describes a store of backups.
	StoreStats = backups.StoreStats
	// RestorePlan says which backup becomes which cluster.
	RestorePlan = backups.RestorePlan
	// OnlineRestore describes the restore of one base into a running cluster.
	OnlineRestore = backups.OnlineRestore
	// RestoredBase is its result.
	RestoredBase = backups.RestoredBase
	// PlannedNode is a node of the cluster that a backup is restored into.
	PlannedNode = backups.PlannedNode
)

// openBackups makes the parts that back up and restore, which registers their calls.
func (n *Node) openBackups() {
	cfg := backups.Config{
		Dir:        n.cfg.Dir,
		Marker:     &n.marker,
		Member:     n.member,
		Catalog:    n.cat,
		Alloc:      n.alloc,
		Memory:     n.limiters.memory,
		Logger:     n.cfg.Logger,
		Elapsed:    n.cfg.Elapsed,
		Running:    n.running,
		Limits:     n.cfg.Limits,
		Schedule:   n.cfg.BackupSchedule,
		Recipients: n.cfg.BackupRecipients,
	}
	n.backups = backups.NewKeeper(cfg, host{n})
	n.restorer = backups.NewRestorer(cfg, host{n})
}

// Backup writes a data folder with all that the cluster holds at one moment, while it goes on serving. Writers wait for the
// milliseconds that it takes to pin all groups. Every write that was acknowledged before is in the backup whole. The folder must be
// new or empty.
func (n *Node) Backup(ctx context.Context, dir string) error { return n.backups.Backup(ctx, dir) }

// BackupToStore is Backup into a store of backups, which is made if need be. Unless it is full, it writes only what the store lacks.
func (n *Node) BackupToStore(ctx context.Context, location string, full bool) (backup.Summary, error) {
	return n.BackupWith(ctx, StoreBackup{Location: location, Full: full})
}

// BackupWith is BackupToStore with all options.
func (n *Node) BackupWith(ctx context.Context, job StoreBackup) (backup.Summary, error) {
	return n.backups.BackupToStore(ctx, job)
}

// RestoreOnline brings one base of a backup into the running cluster, whole or not at all. Its triggers and sources arrive paused, and
// the contacts that were erased after the backup stay erased.
func (n *Node) RestoreOnline(ctx context.Context, job OnlineRestore) (RestoredBase, error) {
	return n.restorer.RestoreOnline(ctx, job)
}

// BackupStats returns the current figures.
func (n *Node) BackupStats() BackupStats { return n.backups.Stats() }

// StoresWithoutErasures returns the locations of the stores that erasures have failed to reach.
func (n *Node) StoresWithoutErasures(ctx context.Context) []string {
	return n.backups.StoresWithoutErasures(ctx)
}

// ForgetStore ends the alarm about a store that is gone. It refuses one that erasures can still reach.
func (n *Node) ForgetStore(ctx context.Context, location string) error {
	return n.backups.ForgetStore(ctx, location)
}

// ForgetBranch declares another branch of a store's ledger that of a copy, which ends its alarm.
func ForgetBranch(ctx context.Context, n *Node, location, branch string) error {
	return n.backups.ForgetBranch(ctx, location, branch)
}

// Restore writes a backup into a new or empty folder. A node starts alone on it, and first erases the contacts that were erased
// after the backup. Other nodes may then join.
func Restore(ctx context.Context, store *backup.Store, m *backup.Manifest, dir string) error {
	return backups.Restore(ctx, store, m, dir)
}

// RestoreBase is Restore of one base, with the tokens and users. Nothing of other bases reaches the folder. What starts on it is a
// new database, whose backups are not taken for those of the whole.
func RestoreBase(ctx context.Context, store *backup.Store, m *backup.Manifest, base, dir string) error {
	return backups.RestoreBase(ctx, store, m, base, dir)
}

// TriggersInBackup counts the triggers of a backup, or those of one of its bases if base is not nil.
func TriggersInBackup(ctx context.Context, store *backup.Store, m *backup.Manifest, base *string) (int, error) {
	return backups.TriggersInBackup(ctx, store, m, base)
}

// RestoreWarnings says where a restored folder will differ from its backup, and what it cannot keep. base is nil for all bases.
func RestoreWarnings(ctx context.Context, store *backup.Store, m *backup.Manifest, base *string) ([]string, error) {
	return backups.RestoreWarnings(ctx, store, m, base)
}

// PlanRestore spreads the groups of a backup over some nodes. If base is not nil, only that one is restored.
func PlanRestore(m *backup.Manifest, base *string, voters int, nodes []PlannedNode) (*RestorePlan, error) {
	return backups.PlanRestore(m, base, voters, nodes)
}

// ReadRestorePlan reads a plan that this release has made.
func ReadRestorePlan(text []byte) (*RestorePlan, error) { return backups.ReadRestorePlan(text) }
