package backups

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live/feed"
	"github.com/musterdb/muster/cluster/node/internal/fsm"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
)

// A restore repeats the erasures that came after its backup. The ledger has only salted hashes of ids (ledger.go), so every id in the
// restored data is hashed to find them. The ledger also has tombstones, which keep late messages from creating an erased contact again,
// and suppressions, which keep imports from doing so.

const (
	// erasuresAtOnce keeps the commands of a replay small, also with the longest ids.
	erasuresAtOnce = 128
	// tombstonesAtOnce is how many tombstones, or suppressed values, one command of a replay has.
	tombstonesAtOnce = 4096
	// erasuresPerImage is how many hashes fit into one command for a feed, with a margin.
	erasuresPerImage = 100_000
)

// replayErasures repeats the erasures of a store's ledger that the restored catalog does not know. It runs on the catalog's leader,
// and may be interrupted and begun again.
func (rs *Restorer) replayErasures(ctx context.Context, stored storedLedger) error {
	known := rs.cat.Backups()
	salt := backup.Salt(cmp.Or(stored.ForeignSalt, known.Salt))
	later := stored.Entries.Without(known.Ledger)
	if salt == "" && len(later) > 0 {
		return fmt.Errorf("the contacts that were erased after the backup cannot be found, because the file %s is gone; restore it again", ledgerSaltName)
	}
	if err := rs.replayErasedBases(ctx, later); err != nil {
		return err
	}
	protections, err := decodeProtections(stored.Protections...)
	if err != nil {
		return err
	}
	entries, links := byBase(later), byTenant(protections)
	erasuresIn := func(sch *schema.Schema) [][]backup.Erasure {
		owner := cmp.Or(rs.cat.BaseByID(catalog.AnnexOf(sch.Name)), sch)
		return erasuresOf(entries, sch, links[rs.cat.Tenant(owner)])
	}
	for _, sch := range rs.cat.Bases() {
		for _, some := range erasuresIn(sch) {
			note, err := rs.eraseHeirs(ctx, sch, salt, some)
			if err != nil {
				return err
			}
			if note != "" {
				rs.cfg.Logger.Warn(note, "base", sch.Name)
			}
		}
	}
	for _, sch := range rs.cat.Bases() {
		for _, some := range erasuresIn(sch) {
			if err := rs.replayEntries(ctx, sch, salt, some); err != nil {
				return err
			}
		}
	}
	if stored.ForeignSalt != "" { // they are another database's
		return nil
	}
	// The catalog gets the entries last. Until then a replay that is interrupted finds them missing, and begins again.
	for entries := range slices.Chunk(later, erasuresAtOnce*len(backup.Erasure{})) {
		if err := rs.addToBackups(ctx, catalog.Backups{Ledger: entries}); err != nil {
			return err
		}
	}
	return nil
}

func byBase(ledger backup.Ledger) map[schema.BaseID][]backup.Erasure {
	entries := map[schema.BaseID][]backup.Erasure{}
	for e := range ledger.All() {
		base := schema.BaseID(e.Base())
		entries[base] = append(entries[base], e)
	}
	return entries
}

// replayEntries repeats in a base the entries that a ledger has under one id.
func (rs *Restorer) replayEntries(ctx context.Context, sch *schema.Schema, salt backup.Salt, entries []backup.Erasure) error {
	q := queryOfErased(sch.Base, salt, entries)
	tombstones := slices.DeleteFunc(slices.Clone(entries), func(e backup.Erasure) bool { return erasesContact(e) || e.Kind() == backup.ErasedBase })
	// Tombstones go first, so that the deletions below find the original times in them.
	if err := rs.replayTombstones(ctx, sch, salt, tombstones); err != nil {
		return fmt.Errorf("repeat the tombstones and suppressions that base %s got after the backup: %w", rs.cat.ShownName(sch), err)
	}
	if len(q.Hashes) == 0 {
		return nil
	}
	if err := rs.replayIn(ctx, sch, q, change.LastingTombstone); err != nil {
		return fmt.Errorf("erase the contacts of base %s that were erased after the backup: %w", rs.cat.ShownName(sch), err)
	}
	return nil
}

// replayErasedBases drops the bases that were erased as a whole, and purges them.
func (rs *Restorer) replayErasedBases(ctx context.Context, later backup.Ledger) error {
	for e := range later.All() {
		if e.Kind() != backup.ErasedBase {
			continue
		}
		sch := rs.cat.Successor(schema.BaseID(e.Base()))
		if sch == nil || rs.cat.CreatedAt(sch.Base) != e.Time() {
			continue
		}
		if err := rs.host.ProposeCatalog(ctx, &catalog.Command{Op: catalog.OpDropBase, Name: sch.Name, Base: sch.Base}); err != nil {
			return fmt.Errorf("drop the base %s, which was erased after the backup: %w", sch.Name, err)
		}
		rs.cfg.Logger.Info("a base that was erased after the backup is erased again", "base", sch.Name)
	}
	return rs.host.PurgeDropped(ctx)
}

// replayTombstones repeats the tombstones and the changes of suppressions among the entries of one base, in the order of their times.
func (rs *Restorer) replayTombstones(ctx context.Context, sch *schema.Schema, salt backup.Salt, entries []backup.Erasure) error {
	slices.SortStableFunc(entries, func(a, b backup.Erasure) int { return cmp.Compare(a.Time(), b.Time()) })
	for some := range slices.Chunk(entries, tombstonesAtOnce) {
		tombstones := &change.Tombstones{}
		lastChange := map[backup.ContactHash]backup.EntryKind{}
		for _, e := range some {
			if e.Kind() == backup.Tombstone {
				tombstones.Keys = append(tombstones.Keys, salt.TombstoneKey(e))
				tombstones.Times = append(tombstones.Times, e.Time())
			} else {
				lastChange[e.Contact()] = e.Kind()
			}
		}
		if err := rs.host.Write(ctx, sch, tombstones); err != nil {
			return err
		}
		if len(lastChange) == 0 {
			continue
		}
		// A base that got its key after the backup got the salt.
		suppressions := &catalog.SuppressionChange{Key: string(salt)}
		for hash, kind := range lastChange {
			if kind == backup.Suppressed {
				suppressions.Add = append(suppressions.Add, hash[:]...)
			} else {
				suppressions.Lift = append(suppressions.Lift, hash[:]...)
			}
		}
		cmd := &catalog.Command{Op: catalog.OpChangeSuppressions, Name: sch.Name, Base: sch.Base, Suppression: suppressions}
		if err := rs.host.ProposeCatalog(ctx, cmd); err != nil {
			return err
		}
	}
	return nil
}

// replayIn repeats the erasures of one base. In a system base, where sources keep the aliases of visitors, it also erases the aliases
// that name an erased contact. The ledger lacks those that no longer did when the contact was erased.
func (rs *Restorer) replayIn(ctx context.Context, sch *schema.Schema, q erasedQuery, tombstone change.Tombstone) error {
	ids, err := rs.findErased(ctx, sch, q)
	if err != nil {
		return err
	}
	if of := rs.cat.BaseByID(catalog.AnnexOf(sch.Name)); of != nil {
		aliases, err := rs.callGroups(ctx, sch, findAliasesCall, q)
		if err != nil {
			return err
		}
		// Visitors whose merges were not finished go first, because a replay that is begun again finds them by their aliases.
		visitors := slices.DeleteFunc(slices.Clone(aliases), func(id []byte) bool { return !catalog.IsVisitor(string(id)) })
		if len(visitors) > 0 {
			if err := rs.eraseAgain(ctx, of, visitors, tombstone); err != nil {
				return err
			}
		}
		ids = append(ids, aliases...)
		slices.SortFunc(ids, bytes.Compare)
		ids = slices.CompactFunc(ids, bytes.Equal)
	}
	return rs.eraseAgain(ctx, sch, ids, tombstone)
}

func (rs *Restorer) eraseAgain(ctx context.Context, sch *schema.Schema, ids [][]byte, tombstone change.Tombstone) error {
	for some := range slices.Chunk(ids, erasuresAtOnce) {
		part := &change.Delete{}
		if tombstone != change.NoTombstone && !catalog.IsAnnex(sch.Name) {
			// The tombstones get the ids of the messages that the backup has, and keep the times that the ledger has given them.
			part.Tombstone = tombstone
			part.Times = make([]int64, len(some))
		}
		for _, id := range some {
			part.IDs.AppendString(string(id))
		}
		if err := rs.host.Write(ctx, sch, part); err != nil {
			return err
		}
	}
	rs.cfg.Logger.Info("contacts that were erased after the backup are erased again", "base", rs.cat.ShownName(sch), "contacts", len(ids))
	// This runs even without ids: the backup may have the bytes of contacts that were deleted before it, and erased after it.
	for {
		some := ids[:min(len(ids), erasuresPerImage)]
		if err := rs.host.EraseAgain(ctx, sch, some); err != nil || len(some) == len(ids) {
			return err
		}
		ids = ids[len(some):]
	}
}

// erasedQuery selects the ids of a base that have one of some hashes.
type erasedQuery struct {
	Base     schema.BaseID
	LedgerID uint32 // that the hashes were made with
	Salt     backup.Salt
	Hashes   []backup.ContactHash
}

func erasesContact(e backup.Erasure) bool {
	return e.Kind() == backup.ErasedContact || e.Kind() == backup.ErasedEarlier
}

// queryOfErased takes the entries that a ledger has under one id.
func queryOfErased(base schema.BaseID, salt backup.Salt, entries []backup.Erasure) erasedQuery {
	q := erasedQuery{Base: base, Salt: salt}
	for _, e := range entries {
		if erasesContact(e) {
			q.LedgerID = e.Base()
			q.Hashes = append(q.Hashes, e.Contact())
		}
	}
	return q
}

func (q erasedQuery) wanted() map[backup.ContactHash]bool {
	wanted := make(map[backup.ContactHash]bool, len(q.Hashes))
	for _, h := range q.Hashes {
		wanted[h] = true
	}
	return wanted
}

// matches returns those of the ids that each visits whose hashes are wanted, each once.
func (q erasedQuery) matches(each func(visit func(id []byte)) error) (ids [][]byte, _ error) {
	wanted := q.wanted()
	err := each(func(id []byte) {
		if h := q.Salt.Hash(q.LedgerID, id); wanted[h] {
			delete(wanted, h)
			ids = append(ids, bytes.Clone(id))
		}
	})
	return ids, err
}

// callGroups returns the ids that the groups of a base answer.
func (rs *Restorer) callGroups(ctx context.Context, sch *schema.Schema, call rpc.GroupCall[erasedQuery, [][]byte], q erasedQuery) ([][]byte, error) {
	groups := rpc.GroupsOfBase(sch)
	found := make([][][]byte, len(groups))
	err := rpc.ForGroups(groups, func(i int, id groupID) (err error) {
		found[i], err = call.Call(ctx, rs.router, id, q)
		return err
	})
	return slices.Concat(found...), err
}

// findErased looks in a base's shards, feeds and triggers. The last two also know contacts that are deleted.
func (rs *Restorer) findErased(ctx context.Context, sch *schema.Schema, q erasedQuery) ([][]byte, error) {
	found, err := rs.callGroups(ctx, sch, findErasedCall, q)
	if err != nil {
		return nil, err
	}
	return q.matches(func(visit func(id []byte)) error {
		for _, id := range found {
			visit(id)
		}
		for _, id := range rs.cat.Erasing(sch.Base) {
			visit([]byte(id))
		}
		for _, t := range rs.cat.Triggers(sch.Base) {
			for _, tr := range slices.Concat(t.Parked, t.Outbox) {
				visit([]byte(tr.Contact))
			}
		}
		return nil
	})
}

func findErasedHere(ctx context.Context, g fsm.Replica, q erasedQuery) ([][]byte, error) {
	if err := g.ReadIndex(ctx); err != nil {
		return nil, err
	}
	return q.matches(func(visit func(id []byte)) error { return visitIDs(g.State, q.Base, visit) })
}

// attrsWithIDs are the attributes of a system base whose values are ids of contacts.
var attrsWithIDs = []schema.AttrID{catalog.AnnexOwner, catalog.AnnexHeir, catalog.AnnexFormer, catalog.AnnexAlias}

// findAliasesHere returns the aliases in the group's shard of a system base that name one of the wanted contacts.
func findAliasesHere(ctx context.Context, g fsm.Replica, q erasedQuery) (aliases [][]byte, _ error) {
	if err := g.ReadIndex(ctx); err != nil {
		return nil, err
	}
	shard := g.State.Shard(q.Base)
	wanted := q.wanted()
	if shard == nil {
		return nil, nil
	}
	err := shard.Read(func(v *storage.View) error {
		var buf column.TextBuffer
		for row := range uint32(v.Rows()) {
			namesErased := func(attr schema.AttrID) bool {
				col, i := v.Cell(attr, row)
				return col != nil && wanted[q.Salt.Hash(q.LedgerID, col.TextIn(&buf, i))]
			}
			if v.Alive(row) && slices.ContainsFunc(attrsWithIDs, namesErased) {
				aliases = append(aliases, v.ID(row))
			}
		}
		return nil
	})
	return aliases, err
}

// visitIDs passes the ids in the group's shard of a base, in its guards and in its feed.
func visitIDs(state *fsm.Machine, base schema.BaseID, visit func(id []byte)) error {
	shard := state.Shard(base)
	if shard == nil {
		return nil
	}
	err := visitContacts(shard, visit)
	state.Guards(base).VisitIDs(visit)
	if f := state.Feed(base); f != nil && err == nil {
		err = f.Visit(func(r *feed.Record) bool {
			visit(r.ID)
			return true
		})
	}
	return err
}

func visitContacts(shard *engine.Shard, visit func(id []byte)) error {
	return shard.Read(func(v *storage.View) error {
		var id []byte
		for row := range uint32(v.Rows()) {
			if v.Alive(row) {
				id = v.AppendID(id[:0], row)
				visit(id)
			}
		}
		return nil
	})
}
