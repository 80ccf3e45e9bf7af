package source

import (
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// When a contact is deleted or merged, what the sources keep about it must follow: the aliases that link devices to it (alias.go), and its
// parked messages (park.go). Both are in the base's hidden system base. A deletion leaves tombstones, which make the shards drop older
// messages, so that a late retry does not bring the contact back.

// idsPerScan is how many ids go into the IN list of one query.
const idsPerScan = 10_000

// Forgotten lists what Forget has deleted, so that the caller can also purge it from disk.
type Forgotten struct {
	systemBase *schema.Schema
	// DeletedIDs are the ids that Forget has deleted from the base: the contacts' visitors and leads, the ids that were merged into the
	// contacts, and the ids that carry the tombstones of their addresses.
	DeletedIDs []string
	systemIDs  []string // the ids that were deleted from the system base
}

// Forget deletes what sources keep about some contacts: their aliases, their visitors and their parked messages. The visitors get the given
// kind of tombstone, which should be the contacts' own. After an error it may be called again.
//
// It must be called before the contacts themselves are deleted. Otherwise the pending merge of a visitor could create them again.
func (w *Writer) Forget(ctx context.Context, sch *schema.Schema, ids []string, tombstone change.Tombstone) (f Forgotten, err error) {
	f.systemBase = w.systemBaseOf(sch.Base)
	if f.systemBase == nil {
		return f, nil
	}
	for page := range slices.Chunk(ids, idsPerScan) {
		list := placeholders(0, len(page))
		values := make([]schema.Value, len(page))
		for i, id := range page {
			values[i] = textValue(id)
		}
		// Find every alias that names one of the contacts: as owner, as merge target ("heir") or as former owner.
		rows, err := w.query(ctx, f.systemBase, "SELECT id FROM contacts WHERE owner IN "+list+" OR heir IN "+list+" OR former IN "+list, values...)
		if err != nil {
			return f, err
		}
		var visitors, merged []string
		systemIDs := slices.Clone(page)
		for _, r := range rows {
			systemIDs = append(systemIDs, r[0].S)
			if catalog.IsVisitor(r[0].S) || isLead(r[0].S) {
				visitors = append(visitors, r[0].S)
			} else {
				merged = append(merged, r[0].S)
			}
		}
		// An id that was merged into one of the contacts needs a tombstone too: without its alias, a late message would create it again.
		// But if a contact has that id by now, it is somebody else, and stays.
		merged, err = w.absentIDs(ctx, sch, merged)
		if err != nil {
			return f, err
		}
		// A late message with only an address would bring the person back as a lead. The addresses can be read only while the contacts
		// exist.
		addresses, err := w.addressTombstones(ctx, sch, page)
		if err != nil {
			return f, err
		}
		visitors = slices.Concat(visitors, merged, addresses)
		// Delete the visitors from the base. One whose merge is unfinished still has events, and the others need the tombstone.
		if len(visitors) > 0 {
			part := deletion(visitors...)
			part.Tombstone = tombstone
			part.MergedIDs, err = w.recentMessageIDs(ctx, sch, page, part)
			if err != nil {
				return f, err
			}
			if _, err := w.apply(ctx, sch, part); err != nil {
				return f, err
			}
		}
		// The aliases go last, because a retry finds the visitors by them. The parked messages are events of the same ids, and go with
		// them.
		if _, err := w.apply(ctx, f.systemBase, deletion(systemIDs...)); err != nil {
			return f, err
		}
		f.DeletedIDs = append(f.DeletedIDs, visitors...)
		f.systemIDs = append(f.systemIDs, systemIDs...)
	}
	return f, nil
}

// maxMergedIDs bounds the message ids in the tombstones of one deletion's visitors, taken together. Anybody with the write key can link any
// number of devices to a contact.
const maxMergedIDs = 1 << 14

// recentMessageIDs returns the message ids for the visitors' tombstones, by which a retry is recognised whatever time it claims. The
// merges have moved these ids to the contacts, so they are read there. Only the tombstone of an erasure, a LastingTombstone, keeps ids.
func (w *Writer) recentMessageIDs(ctx context.Context, sch *schema.Schema, contacts []string, visitors *change.Delete) (ids []uint64, _ error) {
	if visitors.Tombstone != change.LastingTombstone {
		return nil, nil
	}
	for _, contact := range contacts {
		recent, err := w.node.RecentIDs(ctx, sch, contact)
		if err != nil {
			return nil, err
		}
		ids = append(ids, recent...)
	}
	return ids[:min(len(ids), maxMergedIDs/visitors.IDs.Len())], nil
}

// EraseNow purges what Forget has deleted in the system base from all disks, and from backups when they are restored.
func (w *Writer) EraseNow(ctx context.Context, f Forgotten) error {
	if f.systemBase == nil {
		return nil
	}
	ids := make([][]byte, len(f.systemIDs))
	for i, id := range f.systemIDs {
		ids[i] = []byte(id)
	}
	return w.node.EraseNow(ctx, f.systemBase, ids)
}

// Merged updates the system base after a merge: every alias that names from now names into. The row of from, which holds its parked
// messages, gets into as its owner, so that Forget finds it when into is deleted.
func (w *Writer) Merged(ctx context.Context, sch *schema.Schema, from, into string) error {
	systemBase := w.systemBaseOf(sch.Base)
	if systemBase == nil {
		return nil
	}
	rows, err := w.query(ctx, systemBase, "SELECT id, owner, heir, former FROM contacts WHERE id = $1 OR owner = $1 OR heir = $1 OR former = $1", textValue(from))
	if err != nil {
		return err
	}
	var u upsertBuilder
	for _, r := range rows {
		u.begin(r[0].S)
		// The attributes are in the order of the SELECT, where "heir" is the merge target.
		for i, attr := range []schema.AttrID{attrOwner, attrMergeTarget, attrFormer} {
			switch {
			case r[0].S == into && r[1+i].S == from: // a contact is no alias of itself
				u.rows.Put(uint32(attr), textType, change.OpNull, schema.Value{})
			case r[1+i].S == from: // an alias that named from
				u.set(attr, textValue(into))
			case r[0].S == from && attr != attrFormer: // the row of from itself, which gains an owner but no former one
				u.set(attr, textValue(into))
			}
		}
	}
	// Update only: an alias that was erased since the SELECT must not come back.
	return w.applyUpserts(ctx, systemBase, &u, true)
}
