package node

import (
	"context"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// A deleted contact may leave a tombstone: a hash of its id with the time. Its shard then drops older messages that a source delivers
// late, which would otherwise create the contact again.

// KnowsOrder says whether all nodes know messages, tombstones and suppressions. Until then none may be written.
func (n *Node) KnowsOrder() bool { return n.cat.ClusterVersion() >= catalog.VersionOfOrder }

// TombstoneOf returns what a deletion of contacts leaves. An erasure always leaves a tombstone. Other deletions need one only in a
// base that has had a source.
func (n *Node) TombstoneOf(sch *schema.Schema, erasure bool) change.Tombstone {
	switch {
	case !n.KnowsOrder():
		return change.NoTombstone
	case erasure:
		return change.LastingTombstone
	case n.cat.Annex(sch.Base) != nil:
		return change.ExpiringTombstone
	}
	return change.NoTombstone
}

// Deletion is the tombstone of an id.
type Deletion struct {
	At       int64 // ms
	Returned bool  // a contact has the id again
}

var deletionsInspection = inspection[[]string, map[string]Deletion]{"deletions", readDeletions}

func readDeletions(_ context.Context, in inspected, ids []string) (map[string]Deletion, error) {
	found := map[string]Deletion{}
	return found, in.eachID(ids, func(i int, view *storage.View) {
		if at, deleted := view.DeletedAt([]byte(ids[i])); deleted {
			_, returned := view.Lookup([]byte(ids[i]))
			found[ids[i]] = Deletion{at, returned}
		}
	})
}

// Deletions returns the tombstones that some ids have.
func (n *Node) Deletions(ctx context.Context, sch *schema.Schema, ids []string) (map[string]Deletion, error) {
	all := map[string]Deletion{}
	if len(ids) == 0 || !n.KnowsOrder() {
		return all, nil
	}
	fragments, err := deletionsInspection.read(ctx, n, groupsOfContacts(ids, sch), sch, ids)
	for _, found := range fragments {
		for id, deletion := range found {
			all[id] = deletion
		}
	}
	return all, err
}
