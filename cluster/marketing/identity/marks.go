package identity

import (
	"context"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// What a load must know of the merges that run beside it.

// Mark leaves a mark on an id, and changes nothing else.
func (r Registry) Mark(ctx context.Context, id string, mark change.Mark) error {
	part := &change.Upsert{Existing: true}
	part.IDs.AppendString(id)
	_, err := r.node.Write(ctx, r.base, &change.Change{Parts: []change.Part{part}}, node.Batch{Leaves: mark, Critical: true})
	return err
}

// JournalHash is the hash behind a JournalKey, which a restore leaves as it is.
func JournalHash(sch *schema.Schema, id string) [16]byte {
	return xxh3.HashString128(fmt.Sprintf("%d/%s", sch.OriginID(), id)).Bytes()
}

// JournalKey names a contact in the journal of a merge. That is in the catalog, which must not keep the id of one who is erased.
func JournalKey(sch *schema.Schema, id string) string {
	hash := sch.Scoped(JournalHash(sch, id))
	return hex.EncodeToString(hash[:])
}

// MergedSince is Merged for those ids that were merged away since a horizon.
func (r Registry) MergedSince(ctx context.Context, h node.Horizon, ids []string) (map[string]Past, error) {
	marks, err := node.MarksSince(ctx, r.node, r.base, h, ids, change.MergedAway)
	if err != nil || len(marks) == 0 {
		return nil, err
	}
	return r.Merged(ctx, slices.Collect(maps.Keys(marks)))
}

// InMergeSince returns those ids that have taken part in a merge at any time since a horizon. A load must remove nothing of theirs,
// because it may have seen an event at both contacts, or its own source may have it under the other id.
func (r Registry) InMergeSince(ctx context.Context, h node.Horizon, ids []string) (map[string]bool, error) {
	if h == (node.Horizon{}) {
		return nil, nil
	}
	// A merge marks its contacts before it removes its journal, so the journals are read first.
	if err := r.node.SyncCatalog(ctx); err != nil {
		return nil, err
	}
	unfinished := map[string]bool{}
	for source, journal := range r.node.Catalog().Merges() {
		if journal.Base == r.base.Base {
			unfinished[source] = true
			unfinished[journal.Target] = true
		}
	}
	marks, err := node.MarksSince(ctx, r.node, r.base, h, ids, change.MergedInto|change.MergedAway)
	merging := map[string]bool{}
	for _, id := range ids {
		if marks[id] != 0 || len(unfinished) > 0 && unfinished[JournalKey(r.base, id)] {
			merging[id] = true
		}
	}
	return merging, err
}
