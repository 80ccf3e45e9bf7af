package identity

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// A deletion takes a contact's aliases away, and leaves tombstones of them, so that no late message brings the person back under
// another id. Logs, snapshots and backups still have data under those ids. So the aliases are kept as retired rows until an erasure, which
// may come at any later time, has reached all of these.

// Forgotten is what Forget has found.
type Forgotten struct {
	system   *schema.Schema // nil if the base has none
	contacts []string
	aliases  aliasSet
	// wereAliases says that one of the contacts' own ids stood for another contact.
	wereAliases bool
	// bare has the ids of leaveBareTombstones, with their times in ms.
	bare map[string]int64
	// otherHolders has, for an erasure, the rows by which one of the ids has led to somebody else.
	otherHolders []row
}

// Forget retires the aliases of some contacts, and deletes their visitors and parked messages. The aliases and the addresses get the given
// kind of tombstone, which should be the contacts' own. After an error it may be called again.
//
// It must be called before the contacts themselves are deleted. Otherwise the pending merge of a visitor could create them again.
func (r Registry) Forget(ctx context.Context, contacts []string, addresses Addresses, tombstone change.Tombstone) (f Forgotten, err error) {
	f = Forgotten{contacts: contacts, bare: map[string]int64{}}
	system, err := r.systemBase(ctx)
	if err == nil && system != nil {
		f.system, err = r.writableSystemBase(ctx)
	}
	if err == nil && system != nil {
		f.aliases, err = r.search(ctx, f.system, contacts)
	}
	if err == nil && tombstone == change.LastingTombstone {
		err = r.noteUnaddressed(ctx, &f, addresses.Lacking)
	}
	// Without sources, no row and no parked message has ever been stored under an address.
	if err == nil && tombstone == change.LastingTombstone && !r.node.Catalog().HadSource(r.base.Base) {
		err = r.leaveBareTombstones(ctx, &f, addresses.tombstones(), r.node.Clock(r.base))
		addresses.Keys = nil
	}
	if err != nil || system == nil {
		return f, err
	}
	own, err := r.readRows(ctx, f.system, contactIDs(contacts))
	if err != nil {
		return f, err
	}
	f.wereAliases = len(own) > 0
	active := slices.DeleteFunc(sortedRows(f.aliases.rows), row.isRetired)

	// 1. Retire whatever the last step deletes.
	now := r.node.Clock(r.base)
	retired := retiredRows(slices.Concat(active, sortedRows(own)), now)
	for contact, keys := range addresses.Keys {
		for _, key := range keys {
			a := retiredRow(contact, string(key), now)
			retired = append(retired, a)
			f.aliases.rows[a.id] = a
			delete(f.aliases.reused, a.alias)
		}
	}
	if err := r.store(ctx, f.system, retired); err != nil {
		return f, err
	}

	if tombstone == change.LastingTombstone {
		if f.otherHolders, err = r.findOtherHolders(ctx, &f); err != nil {
			return f, err
		}
	}

	// 2. Delete the aliases from the base. A visitor whose merge is unfinished still has events, and the others need the tombstone.
	if err := r.leaveTombstones(ctx, &f, tombstone); err != nil {
		return f, err
	}

	// 3. Delete the rows. The parked messages are their events, and go with them. Those that wait for an address are under its tombstone's id.
	ids := slices.Concat(contacts, addresses.tombstones())
	for _, a := range active {
		ids = append(ids, a.id)
	}
	if err := r.deleteRows(ctx, f.system, ids); err != nil || tombstone == change.LastingTombstone {
		return f, err
	}

	// 4. A deleted contact's id may also be the former id of somebody who stays, and whose old rows must go on finding them.
	maps.DeleteFunc(own, func(id string, a row) bool { return !a.isFormerID() || f.aliases.rows[id].id != "" })
	return f, r.store(ctx, f.system, sortedRows(own))
}

// retiredRows returns a retired row for each contact that one of some rows names.
func retiredRows(rows []row, now int64) (retired []row) {
	for _, a := range rows {
		for _, contact := range a.contacts() {
			retired = append(retired, retiredRow(contact, a.subject(), a.heldUntil(now)))
		}
	}
	return retired
}

func retiredRow(contact, alias string, heldUntil int64) row {
	return row{id: retiredPrefix + digest("%q/%s", contact, alias), owner: contact, alias: alias, linked: heldUntil}
}

// heldUntil returns until when the data under a row's alias was that of its owner, in ms.
func (a row) heldUntil(now int64) int64 {
	if a.isRetired() || a.isFormerID() {
		return mergeOf(a).At
	}
	return now
}

// unusedAliases returns the aliases that nobody else has taken.
func (f *Forgotten) unusedAliases() (ids []string) {
	isContact := make(map[string]bool, len(f.contacts))
	for _, id := range f.contacts {
		isContact[id] = true
	}
	for _, a := range f.aliases.rows {
		if id := a.subject(); !f.aliases.reused[id] && !isContact[id] {
			ids = append(ids, id)
		}
	}
	return distinct(ids)
}

// store writes rows for a deletion.
func (r Registry) store(ctx context.Context, system *schema.Schema, rows []row) error {
	for page := range slices.Chunk(rows, idsPerScan) {
		if err := r.write(ctx, system, node.Batch{Critical: true}, upsertOf(page...)); err != nil {
			return err
		}
	}
	return nil
}

func (r Registry) deleteRows(ctx context.Context, system *schema.Schema, ids []string) error {
	for page := range slices.Chunk(ids, idsPerScan) {
		if err := r.write(ctx, system, node.Batch{}, deletionOf(page...)); err != nil {
			return err
		}
	}
	return nil
}

// maxMergedIDs bounds the message ids in the tombstones of one person's aliases, taken together. Anybody with a write key can link any
// number of devices to a contact.
const maxMergedIDs = 1 << 14

// leaveTombstones deletes the aliases of forgotten contacts from the base.
func (r Registry) leaveTombstones(ctx context.Context, f *Forgotten, tombstone change.Tombstone) error {
	// The tombstone of an erasure knows a retry by its id, whatever time it claims. The merges have moved these ids to the contacts, so each
	// alias gets those of its owners.
	type senders struct{ owners, ids []string }
	byOwners := map[string]senders{}
	var plain []string
	owners := f.ownersOfAliases()
	for _, alias := range f.unusedAliases() {
		id := Key(alias).Tombstone()
		if tombstone != change.LastingTombstone || isReserved(id) { // no row can come under a reserved id
			plain = append(plain, id)
			continue
		}
		key := fmt.Sprintf("%q", owners[alias])
		byOwners[key] = senders{owners[alias], append(byOwners[key].ids, id)}
	}
	for _, s := range byOwners {
		var messageIDs []uint64
		for _, contact := range s.owners {
			recent, err := r.node.RecentIDs(ctx, r.base, contact)
			if err != nil {
				return err
			}
			messageIDs = append(messageIDs, recent...)
		}
		messageIDs = messageIDs[:min(len(messageIDs), maxMergedIDs/len(s.ids))]
		if len(messageIDs) == 0 {
			plain = append(plain, s.ids...)
		} else if err := r.deleteContacts(ctx, s.ids, tombstone, messageIDs); err != nil {
			return err
		}
	}
	return r.deleteContacts(ctx, plain, tombstone, nil)
}

// ownersOfAliases returns for each alias the forgotten contacts that it leads to, directly or through former ids.
func (f *Forgotten) ownersOfAliases() map[string][]string {
	direct := map[string][]string{}
	for _, a := range f.aliases.rows {
		for _, named := range a.contacts() {
			direct[named] = append(direct[named], a.subject())
		}
	}
	owners := map[string][]string{}
	for _, contact := range f.contacts {
		for pending := slices.Clone(direct[contact]); len(pending) > 0; pending = pending[1:] {
			alias := pending[0]
			if known := owners[alias]; len(known) == 0 || known[len(known)-1] != contact {
				owners[alias] = append(known, contact)
				pending = append(pending, direct[alias]...)
			}
		}
	}
	return owners
}

func (r Registry) deleteContacts(ctx context.Context, ids []string, tombstone change.Tombstone, messageIDs []uint64) error {
	for page := range slices.Chunk(ids, idsPerScan) {
		part := deletionOf(page...)
		part.Tombstone = tombstone
		part.MergedIDs = messageIDs
		if err := r.write(ctx, r.base, node.Batch{}, part); err != nil {
			return err
		}
	}
	return nil
}
