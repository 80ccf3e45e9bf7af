package node

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// A deleted contact may leave a tombstone: a hash of its id with the time. Its shard then drops older messages that a source delivers
// late, which would otherwise create the contact again.

// TombstoneOf returns what a deletion of contacts leaves. An erasure always leaves a tombstone. Other deletions need one only in a
// base that has had a source.
func (n *Node) TombstoneOf(sch *schema.Schema, erasure bool) change.Tombstone {
	switch {
	case erasure:
		return change.LastingTombstone
	case n.cat.HadSource(sch.Base):
		return change.ExpiringTombstone
	}
	return change.NoTombstone
}

// Deletion is the tombstone of an id.
type Deletion struct {
	At       int64 // ms
	Returned bool  // a contact has the id again
	Lasting  bool  // the id was erased, by this deletion or an earlier one
}

var deletionsInspection = inspection[[]string, map[string]Deletion]{"deletions", readDeletions}

func readDeletions(_ context.Context, in inspected, ids []string) (map[string]Deletion, error) {
	found := map[string]Deletion{}
	return found, in.eachID(ids, func(i int, view *storage.View) {
		if at, deleted := view.DeletedAt([]byte(ids[i])); deleted {
			_, returned := view.Lookup([]byte(ids[i]))
			found[ids[i]] = Deletion{At: at, Returned: returned, Lasting: view.WasErased([]byte(ids[i]))}
		}
	})
}

// Deletions returns the tombstones that some ids have.
func (n *Node) Deletions(ctx context.Context, sch *schema.Schema, ids []string) (map[string]Deletion, error) {
	all := map[string]Deletion{}
	if len(ids) == 0 {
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

// keyTombstones gives the shards of a base a key for their tombstones. Those that have one keep it.
func (n *Node) keyTombstones(ctx context.Context, sch *schema.Schema) error {
	if catalog.IsAnnex(sch.Name) {
		return nil
	}
	var random [16]byte
	_, _ = rand.Read(random[:]) // never fails
	key := change.HashKey{binary.LittleEndian.Uint64(random[:8]), binary.LittleEndian.Uint64(random[8:])}
	_, err := n.Write(ctx, sch, &change.Change{Parts: []change.Part{&change.SetHashKey{Key: key}}}, Batch{Critical: true})
	return err
}

// ErasedKeys has the change.TombstoneKey of each erased id of one shard, under that shard's HashKey.
type ErasedKeys struct {
	HashKey change.HashKey
	Keys    []uint64
}

var erasedKeysInspection = inspection[none, []ErasedKeys]{"erased keys", readErasedKeys}

func readErasedKeys(_ context.Context, in inspected, _ none) (keys []ErasedKeys, _ error) {
	for _, g := range in.groups {
		shard := g.sm.Shard(in.schema.Base)
		if shard == nil {
			continue
		}
		err := shard.Read(func(view *storage.View) error {
			keys = append(keys, ErasedKeys{view.HashKey(), view.AppendErasedKeys(nil)})
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return keys, nil
}

// ErasedKeys returns those of each shard of a base.
func (n *Node) ErasedKeys(ctx context.Context, sch *schema.Schema) ([]ErasedKeys, error) {
	fragments, err := erasedKeysInspection.read(ctx, n, groupsOfBase(sch), sch, none{})
	return slices.Concat(fragments...), err
}

var latestErasureInspection = inspection[none, int64]{"latest erasure", readLatestErasure}

func readLatestErasure(_ context.Context, in inspected, _ none) (latest int64, _ error) {
	for _, g := range in.groups {
		shard := g.sm.Shard(in.schema.Base)
		if shard == nil {
			continue
		}
		err := shard.Read(func(view *storage.View) error {
			latest = max(latest, view.LatestErasure())
			return nil
		})
		if err != nil {
			return 0, err
		}
	}
	return latest, nil
}

// LatestErasure returns the time of the latest lasting tombstone in a base, in ms, or 0. It needs catalog.VersionOfSafeDefaults.
func (n *Node) LatestErasure(ctx context.Context, sch *schema.Schema) (int64, error) {
	fragments, err := latestErasureInspection.read(ctx, n, groupsOfBase(sch), sch, none{})
	return slices.Max(append(fragments, 0)), err
}
