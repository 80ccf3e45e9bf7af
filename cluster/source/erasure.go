package source

import (
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// soughtAtOnce is how many contacts one scan of an annex looks for.
const idsPerScan = 10_000

// Forgotten is what Forget has deleted.
type Forgotten struct {
	systemBase *schema.Schema
	// Visitors were the contacts' own, with the ids that were merged into them. They are deleted from the base too, in case that their merges were not finished.
	// The ids that hold the tombstones of the contacts' addresses are among them.
	Visitors  []string
	systemIDs []string
}

// Forget removes what sources keep of contacts: their aliases and their parked messages. It comes before the contacts are deleted,
// since after that an unfinished merge would bring them back. Their visitors leave tombstones of the kind that they will.
func (w *Writer) Forget(ctx context.Context, sch *schema.Schema, ids []string, tombstone change.Tombstone) (f Forgotten, err error) {
	if f.systemBase = w.node.Catalog().Annex(sch.Base); f.systemBase == nil {
		return f, nil
	}
	for page := range slices.Chunk(ids, idsPerScan) {
		list, values := placeholders(0, len(page)), make([]schema.Value, len(page))
		for i, id := range page {
			values[i] = textValue(id)
		}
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
		// An id that was merged into one of them needs a tombstone too, unless it is another contact's by now.
		if merged, err = w.absentIDs(ctx, sch, merged); err != nil {
			return f, err
		}
		addresses, err := w.addressTombstones(ctx, sch, page)
		if err != nil {
			return f, err
		}
		visitors = slices.Concat(visitors, merged, addresses)
		// The aliases go last: a call that is repeated finds the visitors by them.
		if len(visitors) > 0 {
			part := deletion(visitors...)
			part.Tombstone = tombstone
			if part.MergedIDs, err = w.mergedIDs(ctx, sch, page, part); err != nil {
				return f, err
			}
			if _, err := w.apply(ctx, sch, part); err != nil {
				return f, err
			}
		}
		if _, err := w.apply(ctx, f.systemBase, deletion(systemIDs...)); err != nil {
			return f, err
		}
		f.Visitors, f.systemIDs = append(f.Visitors, visitors...), append(f.systemIDs, systemIDs...)
	}
	return f, nil
}

// maxMergedIDs bounds what the tombstones of one contact's visitors remember together. Anybody can link any number of devices.
const maxMergedIDs = 1 << 14

// mergedIDs returns the ids that the visitors of an erasure must know their messages by. Their merges have given them to the contacts.
func (w *Writer) mergedIDs(ctx context.Context, sch *schema.Schema, contacts []string, visitors *change.Delete) (ids []uint64, _ error) {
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

// EraseNow makes what was forgotten of the annex vanish from all disks, and from backups when they are restored.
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

// Merged gives the aliases and the parked messages of a contact to the one that it is merged into.
func (w *Writer) Merged(ctx context.Context, sch *schema.Schema, from, into string) error {
	systemBase := w.node.Catalog().Annex(sch.Base)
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
		for i, attr := range []schema.AttrID{catalog.AnnexOwner, catalog.AnnexHeir, catalog.AnnexFormer} {
			switch {
			case r[0].S == into && r[1+i].S == from: // a contact is no alias of itself
				u.rows.Put(uint32(attr), textType, change.OpNull, schema.Value{})
			case r[0].S == from && attr != catalog.AnnexFormer, r[1+i].S == from:
				u.set(attr, textValue(into))
			}
		}
	}
	return w.applyUpserts(ctx, systemBase, &u, true)
}
