package identity

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/change"
)

// An export keeps the rows of people who have since been merged or erased here. These are the rules by which a load gives them to the right
// contact, or to none. A plain deletion does not count for files: deleting and loading again is how a mistake is undone.

// Pasts returns the past of those ids that were merged away or erased, without what only sources need.
func (r Registry) Pasts(ctx context.Context, ids []string) (map[string]Past, error) {
	merged, err := r.Merged(ctx, ids)
	if err != nil {
		return nil, err
	}
	erased, err := r.erasures(ctx, ids)
	if err != nil {
		return nil, err
	}
	pasts := make(map[string]Past, len(merged)+len(erased))
	for id, erasure := range erased {
		pasts[id] = Past{Deletion: erasure, Exists: erasure.Returned}
	}
	for id, past := range merged {
		past.Deletion = erased[id]
		for i := range past.Merges {
			past.Merges[i].Overruled = nil
		}
		pasts[id] = past
	}
	suppressions := r.node.Catalog().Suppressions(r.base.Base)
	for id := range pasts {
		if suppressions.Has("id", []byte(id)) {
			pasts[id] = Past{Suppressed: true}
		}
	}
	return pasts, nil
}

// RecentPasts is Pasts for a write under a horizon from node.RecentHorizon. It asks no leader about ids without a trace.
func (r Registry) RecentPasts(ctx context.Context, h node.Horizon, ids *change.Strings) (map[string]Past, error) {
	if !node.MayHavePasts(r.node, r.base, h) {
		return nil, nil
	}
	traced := node.IDsWithTraces(r.node, r.base, h, ids)
	if traced == nil {
		return nil, nil
	}
	return r.Pasts(ctx, distinct(traced))
}

// erasures returns the tombstones of those ids that were erased, and not readmitted since.
func (r Registry) erasures(ctx context.Context, ids []string) (map[string]node.Deletion, error) {
	erased, err := r.node.Deletions(ctx, r.base, ids)
	if err != nil {
		return nil, err
	}
	maps.DeleteFunc(erased, func(_ string, d node.Deletion) bool { return !d.Lasting })
	var marks []string
	for id, erasure := range erased {
		marks = append(marks, readmissionID(id, erasure))
	}
	readmitted, err := r.node.Deletions(ctx, r.base, marks)
	maps.DeleteFunc(erased, func(id string, erasure node.Deletion) bool { return readmitted[readmissionID(id, erasure)].Lasting })
	return erased, err
}

// readmissionID returns the id whose tombstone says that one erasure of an id no longer counts for files.
func readmissionID(id string, erasure node.Deletion) string {
	return readmittedPrefix + digest("%d/%s", erasure.At, id)
}

// Readmit lets files bring an erased id back, until it is erased again.
func (r Registry) Readmit(ctx context.Context, id string) error {
	erased, err := r.erasures(ctx, []string{id})
	if err != nil || len(erased) == 0 {
		return err
	}
	return r.deleteContacts(ctx, []string{readmissionID(id, erased[id])}, change.LastingTombstone, nil)
}

// AsOf returns a past without what has happened after a time, in ms.
func (p Past) AsOf(ms int64) Past {
	for len(p.Merges) > 0 && p.Merges[0].At > ms {
		p.Merges = p.Merges[1:]
		p.Owner = ""
	}
	if p.Deletion.At > ms {
		p.Deletion = node.Deletion{}
	}
	return p
}

// ContactOfEvent returns who gets an event of the id at a time in ms, or "" if it is that of an erased person. An exporting system never
// learns of a merge, so its newer events follow it too, until a contact has the id again.
func (p Past) ContactOfEvent(id string, ms int64) string {
	if p.ExtendsMerge(id, ms) {
		return p.Merges[0].Into
	}
	return p.HolderAt(id, ms)
}

// ExtendsMerge says whether an event follows a merge only because no contact has the id yet.
func (p Past) ExtendsMerge(id string, ms int64) bool {
	return p.HolderAt(id, ms) == id && !p.Exists && len(p.Merges) > 0 && p.Deletion.At < p.Merges[0].At
}

// ExtendMerges raises Merge.LastEvent of some former ids, unless a contact has such an id again.
func (r Registry) ExtendMerges(ctx context.Context, lastEvents map[string]int64) error {
	if len(lastEvents) == 0 {
		return nil
	}
	pasts, err := r.Merged(ctx, slices.Collect(maps.Keys(lastEvents)))
	if err != nil {
		return err
	}
	// Only one cell of existing rows is written, because merges and erasures go on meanwhile.
	part := &change.Upsert{Existing: true}
	var values change.Rows
	for id, past := range pasts {
		if !past.ExtendsMerge(id, lastEvents[id]) {
			continue
		}
		merge := past.Merges[0]
		merge.LastEvent = max(merge.LastEvent, lastEvents[id])
		part.IDs.AppendString(id)
		values.Begin()
		putText(&values, catalog.AnnexDetail, merge.row(id).detail)
	}
	if part.IDs.Len() == 0 {
		return nil
	}
	part.Cols = values.Columns()
	system, err := r.writableSystemBase(ctx)
	if err != nil {
		return err
	}
	return r.write(ctx, system, node.Batch{}, part)
}

// HolderAt returns the contact of the person who had the id at a time in ms, or "" if that person was erased.
func (p Past) HolderAt(id string, ms int64) string {
	if p.Deletion.Lasting && ms <= p.Deletion.At {
		return ""
	}
	if m := p.mergeAfter(ms); m != nil && ms <= max(m.At, m.LastEvent) {
		return m.Into
	}
	return cmp.Or(p.Owner, id)
}

// ContactOfRecord is ContactOfEvent for attributes or an object, which have no time. They count as old, unless the contact exists again
// or the row says that it was created later. createdAt is 0 if it does not say.
func (p Past) ContactOfRecord(id string, createdAt int64) string {
	switch {
	case p.Exists:
		return id
	case createdAt != 0:
		return p.HolderAt(id, createdAt)
	case len(p.Merges) > 0:
		return cmp.Or(p.Owner, p.Merges[0].Into)
	case p.Deletion.Lasting:
		return ""
	}
	return id
}

// HasPasts is false if no id of the base has a past.
func (r Registry) HasPasts(ctx context.Context) (bool, error) {
	if system, err := r.systemBase(ctx); err != nil || system != nil {
		return true, err
	}
	erased, err := r.node.ErasedKeys(ctx, r.base)
	return slices.ContainsFunc(erased, func(shard node.ErasedKeys) bool { return len(shard.Keys) > 0 }), err
}
