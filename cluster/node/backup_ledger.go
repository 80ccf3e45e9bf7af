package node

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live/feed"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// From the first backup to a store on, the catalog has a ledger of erased contacts, and each store has a copy beside its backups.
// What a store's ledger has beyond that in a backup's catalog was erased after that backup. Only those erasures are repeated when
// it is restored, so a contact that was made anew after its erasure stays in the backups that have it.

const (
	storeLedgerCall nodeCall[none, none] = "store-ledger"

	storeLedgerTimeout = 5 * time.Second // an erasure waits no longer for the stores
	storeLedgerEvery   = time.Minute

	// ledgerName is the store's ledger in a restored data folder, until the first start has applied it.
	ledgerName = "erasures"
	// erasuresAtOnce keeps the commands of a replay small, also with the longest ids.
	erasuresAtOnce = 128
	// erasuresPerImage is how many hashes fit into one command for a feed, with room to spare.
	erasuresPerImage = 100_000
)

func (n *Node) addToBackups(ctx context.Context, more catalog.Backups) error {
	_, err := n.proposeCatalog(ctx, &catalogCommand{Op: catalog.OpAddToBackups, Backups: more})
	return err
}

// recordErasure enters contacts into the ledger, once their groups are rid of them, and has it written to the stores. A store that
// cannot be reached does not fail the erasure.
func (n *Node) recordErasure(ctx context.Context, e erasure) error {
	if err := n.SyncCatalog(ctx); err != nil {
		return err
	}
	known := n.cat.Backups()
	if known.Salt == "" || e.replayed {
		return nil
	}
	var entries backup.Ledger
	for _, id := range e.IDs {
		entry := backup.Salt(known.Salt).NewErasure(uint32(e.Schema.Base), id)
		entries = append(entries, entry[:]...)
	}
	if err := n.addToBackups(ctx, catalog.Backups{Ledger: entries}); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, storeLedgerTimeout)
	defer cancel()
	var wg sync.WaitGroup
	asked, table := map[string]bool{}, n.cat.Placement()
	for _, s := range n.cat.Backups().Stores {
		member := s.Node == n.id || table != nil && table.Node(s.Node) != nil
		if asked[s.Node] || !member { // a restored copy must not write to the stores of its original
			continue
		}
		asked[s.Node] = true
		wg.Go(func() {
			if _, err := storeLedgerCall.ask(ctx, n, s.Node, none{}); err != nil {
				n.cfg.Logger.Warn("an erasure has not reached a store of backups; until it does, a restore from there brings the contact back",
					"node", n.nameOf(s.Node), "err", err)
			}
		})
	}
	wg.Wait()
	return nil
}

// storeLedger writes what is new in the ledger to the stores that this node has written backups to.
func (n *Node) storeLedger(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, storeLedgerEvery)
	defer cancel()
	known := n.cat.Backups()
	errs := make([]error, len(known.Stores))
	var wg sync.WaitGroup
	for i, s := range known.Stores {
		stored, _ := n.ledgerStored.LoadOrStore(s.Location, 0)
		if s.Node != n.id || stored.(int) >= len(known.Ledger) {
			continue
		}
		wg.Go(func() {
			store, err := backup.Open(ctx, s.Location)
			if err == nil {
				err = store.AddErasures(ctx, backup.Salt(known.Salt), known.Ledger[stored.(int):])
			}
			if errs[i] = err; err == nil {
				n.ledgerStored.Store(s.Location, len(known.Ledger))
			}
		})
	}
	wg.Wait()
	return errors.Join(errs...)
}

// replayErasures applies the ledger of a restored folder, before the node serves. A start that is cut off does it again.
func (n *Node) replayErasures(ctx context.Context) error {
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
	later := backup.Ledger(stored).Without(known.Ledger)
	hashes, bases := map[backup.ContactHash]bool{}, map[schema.BaseID]bool{}
	for e := range later.All() {
		hashes[e.Contact()], bases[schema.BaseID(e.Base())] = true, true
	}
	for _, sch := range n.cat.Bases() {
		if !bases[sch.Base] {
			continue
		}
		erased := func(id []byte) bool { return hashes[backup.Salt(known.Salt).Hash(uint32(sch.Base), id)] }
		if err := n.eraseWhere(ctx, sch, erased); err != nil {
			return fmt.Errorf("erase the contacts of base %s that were erased after the backup: %w", sch.Name, err)
		}
	}
	for entries := range slices.Chunk(later, erasuresAtOnce*len(backup.Erasure{})) {
		if err := n.addToBackups(ctx, catalog.Backups{Ledger: entries}); err != nil {
			return err
		}
	}
	return os.Remove(path) // should it come back after a crash, it has nothing new
}

// eraseWhere erases the contacts of a base whose ids pass a test, on a node that is alone.
func (n *Node) eraseWhere(ctx context.Context, sch *schema.Schema, erased func(id []byte) bool) error {
	found := map[string][]byte{}
	err := n.visitIDs(sch, func(id []byte) {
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
func (n *Node) visitIDs(sch *schema.Schema, visit func(id []byte)) error {
	for _, t := range n.cat.Triggers(sch.Base) {
		for _, tr := range slices.Concat(t.Parked, t.Outbox) {
			visit([]byte(tr.Contact))
		}
	}
	for _, group := range groupsOfBase(sch) {
		g := n.local(group)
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
