package backups

import (
	"errors"
	"slices"
	"time"

	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/query/diag"
)

// BackupStats is what a node knows of backups. The counts are of those that it made itself since its start.
type BackupStats struct {
	Succeeded, Failed, PrunesFailed, Running int64
	Stores                                   []StoreStats
}

// StoreStats describes a store of the database, or the one of this node's schedule.
type StoreStats struct {
	Location        string
	Last            catalog.BackupMade // zero before the first backup
	Every           time.Duration      // 0 without a schedule
	MissingErasures int
}

// Stats returns the figures of now.
func (k *Keeper) Stats() BackupStats {

	st := BackupStats{Succeeded: k.succeeded.Load(), Failed: k.failed.Load(), PrunesFailed: k.prunesFailed.Load(), Running: k.running.Load()}
	if s := k.cfg.Schedule; s.Location != "" {
		st.Stores = []StoreStats{{Location: s.Location, Every: s.Every, Last: catalog.BackupMade{Time: k.withSchedule(nil).found}}}
	}
	stores := k.stores()
	ledger := k.cat.Backups().Ledger // after the stores, so that it has all that they need
	for _, s := range stores {
		i := slices.IndexFunc(st.Stores, func(known StoreStats) bool { return known.Location == s.Location })
		if i < 0 {
			i = len(st.Stores)
			st.Stores = append(st.Stores, StoreStats{Location: s.Location})
		}
		if s.Last.Time >= st.Stores[i].Last.Time {
			st.Stores[i].Last = s.Last
		}
		st.Stores[i].MissingErasures = max(st.Stores[i].MissingErasures, missingErasures(ledger, s.Has, s.Needs))
	}
	return st
}

// missingErasures counts the erased contacts between two offsets of the ledger. Tombstones and suppressions come with an erasure and
// are not counted, but a store that lacks only such entries lacks one.
func missingErasures(ledger backup.Ledger, has, needs int) int {
	needs = min(needs, len(ledger))
	if has >= needs {
		return 0
	}
	erased := 0
	for e := range ledger[has:needs].All() {
		if e.Kind() == backup.ErasedContact {
			erased++
		}
	}
	return max(erased, 1)
}

// begin returns the function that counts and logs the end of a backup.
func (k *Keeper) begin(location string, scheduled bool) (end func(backup.Summary, error)) {
	logger := k.cfg.Logger.With("store", location, "scheduled", scheduled)
	began := k.cfg.Elapsed()
	logger.Info("a backup begins")
	k.running.Add(1)
	return func(done backup.Summary, err error) {
		defer k.running.Add(-1)
		took := (k.cfg.Elapsed() - began).Round(time.Millisecond)
		if err != nil {
			k.failed.Add(1)
			logger.Error("a backup has failed", "took", took, "err", withHint(err))
			return
		}
		k.succeeded.Add(1)
		if done.ID != "" { // a data folder has none of these
			logger = logger.With("id", done.ID, "bytes", done.Bytes, "written_bytes", done.Added)
		}
		logger.Info("a backup is made", "took", took)
	}
}

// withHint returns an error's text with what to do about it.
func withHint(err error) string {
	if d := (*diag.Error)(nil); errors.As(err, &d) && d.Hint != "" {
		return d.Msg + "; " + d.Hint
	}
	return err.Error()
}
