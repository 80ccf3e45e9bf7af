package backups

import (
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Backups are never rewritten, so an erased contact stays in the older ones. From the first backup on, the catalog therefore
// has a ledger of erased contacts, as salted hashes, and each store has a copy beside its backups. Whatever the store's ledger has beyond
// the one in a backup's own catalog was erased after that backup, and a restore erases it again (replay.go). A contact that was created
// anew after its erasure stays in the backups that have it.

const (
	// ledgerName is the store's ledger in a restored data folder, until the first start has applied it.
	ledgerName = "erasures"
	// ledgerSaltName stands beside it if the folder has only a part of the database, and so not its salt.
	ledgerSaltName = "erasures-salt"
	// protectionsName stands beside it if bases have got protections after the backup.
	protectionsName = "protections"
	// historyName stands beside it with the runs whose entries it has.
	historyName = "erasures-history"
)

func (n *localNode) addToBackups(ctx context.Context, more catalog.Backups) error {
	return n.host.ProposeCatalog(ctx, &catalog.Command{Op: catalog.OpAddToBackups, Backups: more})
}

// RecordErasure enters contacts into the ledger, once their groups are rid of them. Each also gets an entry for its tombstone,
// which a backup needs even if it is older than the contact. heldSince has the backup.Erasure.HeldSince of the ids for which it is known.
func (k *Keeper) RecordErasure(ctx context.Context, sch *schema.Schema, ids [][]byte, heldSince map[string]int64) error {
	hasTombstones := !catalog.IsAnnex(sch.Name)
	return k.Record(ctx, func(salt backup.Salt) (entries backup.Ledger) {
		for _, id := range ids {
			entry := salt.NewErasure(uint32(sch.LedgerID()), id)
			entries = append(entries, entry[:]...)
			if hasTombstones {
				entry = tombstoneOfErased(salt, sch, string(id), k.host.Clock(sch), heldSince)
				entries = append(entries, entry[:]...)
			}
		}
		return entries
	})
}

// RecordReused is RecordErasure for ids that were an erased person's only until some times, in ms.
func (k *Keeper) RecordReused(ctx context.Context, sch *schema.Schema, heldSince, heldUntil map[string]int64) error {
	base := uint32(sch.LedgerID())
	return k.Record(ctx, func(salt backup.Salt) (entries backup.Ledger) {
		for id, until := range heldUntil {
			erasure := backup.NewEntry(backup.ErasedEarlier, base, salt.Hash(base, []byte(id)), until)
			tombstone := tombstoneOfErased(salt, sch, id, until, heldSince)
			entries = append(entries, erasure[:]...)
			entries = append(entries, tombstone[:]...)
		}
		return entries
	})
}

func tombstoneOfErased(salt backup.Salt, sch *schema.Schema, id string, ms int64, heldSince map[string]int64) backup.Erasure {
	tombstone := salt.NewTombstone(uint32(sch.LedgerID()), change.TombstoneKey([]byte(id)), ms)
	if since, isKnown := heldSince[id]; isKnown {
		return tombstone.WithHeldSince(since)
	}
	return tombstone
}

// RecordTombstones enters the tombstones of ids that no contact has had, with their times in ms.
func (k *Keeper) RecordTombstones(ctx context.Context, sch *schema.Schema, times map[string]int64) error {
	if len(times) == 0 {
		return nil
	}
	return k.Record(ctx, func(salt backup.Salt) (entries backup.Ledger) {
		for id, at := range times {
			tombstone := salt.NewTombstone(uint32(sch.LedgerID()), change.TombstoneKey([]byte(id)), at)
			entries = append(entries, tombstone[:]...)
		}
		return entries
	})
}

// DropErased drops a base in the catalog and enters it into the ledger, in one step: a repetition could not name the base after the drop,
// and an entry without the drop would erase a living base from its backups. dropped is false if nothing is known to have changed.
func (k *Keeper) DropErased(ctx context.Context, sch *schema.Schema) (dropped bool, _ error) {
	entry := backup.NewEntry(backup.ErasedBase, uint32(sch.LedgerID()), backup.ContactHash{}, k.cat.CreatedAt(sch.Base))
	cmd := &catalog.Command{Op: catalog.OpDropBase, Name: sch.Name, Base: sch.Base, Backups: catalog.Backups{Ledger: entry[:]}}
	if err := k.host.ProposeCatalog(ctx, cmd); err != nil {
		return false, err
	}
	k.sendProtections(ctx, isWell)
	k.sendErasuresToFolders(ctx)
	return true, k.sendErasures(ctx, ledgerTimeout, func(catalog.BackupStore) bool { return true })
}

// Record adds entries to the ledger, if there is one, and has it written to the stores. A store that cannot be reached is no failure.
func (k *Keeper) Record(ctx context.Context, entries func(backup.Salt) backup.Ledger) error {
	// A catalog that lags might not know of the first backup yet, and the erasure would never reach its store.
	if err := k.host.SyncCatalog(ctx); err != nil {
		return err
	}
	salt := backup.Salt(k.cat.Backups().Salt)
	if salt == "" {
		return nil
	}
	// The catalog comes first: what it has is sent again until every store has it.
	for some := range slices.Chunk(entries(salt), tombstonesAtOnce*len(backup.Erasure{})) {
		if err := k.addToBackups(ctx, catalog.Backups{Ledger: some}); err != nil {
			return err
		}
	}
	k.awaitLinks(ctx)
	k.sendErasuresToFolders(ctx)
	return k.sendErasures(ctx, ledgerTimeout, func(catalog.BackupStore) bool { return true })
}
