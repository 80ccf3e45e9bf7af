package node

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/durable"
	"github.com/musterdb/muster/cluster/live/feed"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// From the first backup to a store on, the catalog has a ledger of erased contacts, and each store has a copy beside its backups.
// What a store's ledger has beyond that in a backup's catalog was erased after that backup. Only those erasures are repeated when
// it is restored, so a contact that was made anew after its erasure stays in the backups that have it.

const (
	// ledgerName is the store's ledger in a restored data folder, until the first start has applied it.
	ledgerName = "erasures"
	// ledgerSaltName stands beside it if the folder has only a part of the database, and so not its salt.
	ledgerSaltName = "erasures-salt"
	// erasuresAtOnce keeps the commands of a replay small, also with the longest ids.
	erasuresAtOnce = 128
	// erasuresPerImage is how many hashes fit into one command for a feed, with room to spare.
	erasuresPerImage = 100_000
)

func (bk *backupKeeper) addToBackups(ctx context.Context, more catalog.Backups) error {
	_, err := bk.node.proposeCatalog(ctx, &catalogCommand{Op: catalog.OpAddToBackups, Backups: more})
	return err
}

// recordErasure enters contacts into the ledger, once their groups are rid of them, and has it written to the stores. A store that
// cannot be reached does not fail the erasure.
func (bk *backupKeeper) recordErasure(ctx context.Context, e erasure) error {
	if err := bk.node.SyncCatalog(ctx); err != nil {
		return err
	}
	known := bk.node.cat.Backups()
	if known.Salt == "" || e.replayed {
		return nil
	}
	var entries backup.Ledger
	for _, id := range e.IDs {
		entry := backup.Salt(known.Salt).NewErasure(uint32(e.Schema.Base), id)
		entries = append(entries, entry[:]...)
	}
	if err := bk.addToBackups(ctx, catalog.Backups{Ledger: entries}); err != nil {
		return err
	}
	return bk.carryErasures(ctx, carryTimeout, func(catalog.BackupStore) bool { return true })
}

// replayErasures applies the ledger of a restored folder, before the node serves. A start that is cut off does it again.
func (bk *backupKeeper) replayErasures(ctx context.Context) error {
	n := bk.node
	if n.cfg.Dir == "" || n.membership() != nil {
		return nil
	}
	path := filepath.Join(n.cfg.Dir, ledgerName)
	stored, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	known := n.cat.Backups()
	saltPath := filepath.Join(n.cfg.Dir, ledgerSaltName)
	foreign, err := os.ReadFile(saltPath)
	if err != nil && (known.Salt == "" || !errors.Is(err, fs.ErrNotExist)) {
		return fmt.Errorf("the contacts that were erased after the backup cannot be found: %w; restore it again", err)
	}
	salt := backup.Salt(cmp.Or(string(foreign), known.Salt))
	later := backup.Ledger(stored).Without(known.Ledger)
	hashes, bases := map[backup.ContactHash]bool{}, map[schema.BaseID]bool{}
	for e := range later.All() {
		hashes[e.Contact()], bases[schema.BaseID(e.Base())] = true, true
	}
	for _, sch := range n.cat.Bases() {
		if !bases[sch.Base] {
			continue
		}
		erased := func(id []byte) bool { return hashes[salt.Hash(uint32(sch.Base), id)] }
		if err := bk.eraseWhere(ctx, sch, erased); err != nil {
			return fmt.Errorf("erase the contacts of base %s that were erased after the backup: %w", sch.Name, err)
		}
	}
	if foreign != nil { // the salt goes last: the ledger must never be there without it
		if err := errors.Join(os.Remove(path), durable.Sync(n.cfg.Dir)); err != nil {
			return err
		}
		return os.Remove(saltPath)
	}
	for entries := range slices.Chunk(later, erasuresAtOnce*len(backup.Erasure{})) {
		if err := bk.addToBackups(ctx, catalog.Backups{Ledger: entries}); err != nil {
			return err
		}
	}
	return os.Remove(path) // should it come back after a crash, it has nothing new
}

// eraseWhere erases the contacts of a base whose ids pass a test, on a node that is alone.
func (bk *backupKeeper) eraseWhere(ctx context.Context, sch *schema.Schema, erased func(id []byte) bool) error {
	n := bk.node
	found := map[string][]byte{}
	err := bk.visitIDs(sch, func(id []byte) {
		if erased(id) {
			found[string(id)] = bytes.Clone(id)
		}
	})
	if err != nil {
		return err
	}
	ids := slices.Collect(maps.Values(found))
	for some := range slices.Chunk(ids, erasuresAtOnce) {
		part := &change.Delete{}
		for _, id := range some {
			part.IDs.AppendString(string(id))
		}
		if _, err := n.Write(ctx, sch, &change.Change{Parts: []change.Part{part}}, Batch{}); err != nil {
			return err
		}
	}
	n.cfg.Logger.Info("contacts that were erased after the backup are erased again", "base", sch.Name, "contacts", len(ids))
	for {
		some := ids[:min(len(ids), erasuresPerImage)]
		if err := n.eraseHere(ctx, erasure{Schema: refOf(sch), IDs: some, replayed: true}); err != nil || len(some) == len(ids) {
			return err
		}
		ids = ids[len(some):]
	}
}

// visitIDs passes the ids in a base's shards, feeds and triggers. The last two also know contacts that are deleted.
func (bk *backupKeeper) visitIDs(sch *schema.Schema, visit func(id []byte)) error {
	for _, t := range bk.node.cat.Triggers(sch.Base) {
		for _, tr := range slices.Concat(t.Parked, t.Outbox) {
			visit([]byte(tr.Contact))
		}
	}
	for _, group := range groupsOfBase(sch) {
		g := bk.node.local(group)
		shard := g.sm.Shard(sch.Base)
		if shard == nil {
			continue
		}
		err := shard.Read(func(v *storage.View) error {
			var id []byte
			for row := range uint32(v.Rows()) {
				if v.Alive(row) {
					id = v.AppendID(id[:0], row)
					visit(id)
				}
			}
			return nil
		})
		g.ledger(sch.Base).VisitIDs(visit)
		if f := g.feed(sch.Base); f != nil && err == nil {
			err = f.Visit(func(r *feed.Record) bool {
				visit(r.ID)
				return true
			})
		}
		if err != nil {
			return err
		}
	}
	return nil
}
