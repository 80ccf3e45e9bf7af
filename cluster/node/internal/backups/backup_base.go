package backups

import (
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// scope is what a backup covers.
type scope struct {
	groups []groupID // ascending, so the catalog's is the last
	bases  []uint32  // nil for all
}

var everything = scope{groups: rpc.AllGroups[:]}

// scopeOf returns that of a base with its system base.
func scopeOf(cat *catalog.Catalog, sch *schema.Schema) scope {
	s := scope{append(rpc.GroupsOfBase(sch), metaGroup), []uint32{uint32(sch.Base)}}
	if system := cat.Annex(sch.Base); system != nil {
		s.bases = append(s.bases, uint32(system.Base))
	}
	return s
}

// currentScope returns that of the base with a name, by the newest catalog. No name is everything.
func (k *Keeper) currentScope(ctx context.Context, base string) (scope, error) {
	if base == "" {
		return everything, nil
	}
	if err := k.host.SyncCatalog(ctx); err != nil {
		return scope{}, err
	}
	sch, err := k.host.Schema(base)
	if err != nil {
		return scope{}, err
	}
	return scopeOf(k.cat, sch), nil
}

// checkBase refuses a backup of one base before it has touched its store.
func (k *Keeper) checkBase(ctx context.Context, base string, store catalog.BackupStore) error {
	if _, err := k.currentScope(ctx, base); err != nil || base == "" {
		return err
	}
	// A store for each tenant would have the catalog forget the main one, which would get no more erasures.
	if known := k.cat.Backups(); !known.HasRoomFor(store) {
		return diag.New(diag.Limit, diag.Span{}, "erasures go to %d stores of backups already, the most there can be", len(known.Stores)).
			WithHint("one store can hold the backups of all bases; muster admin backup forget makes room once a store is deleted")
	}
	return nil
}

// takePointOf is TakePoint for the base with a name, or for all.
func (k *Keeper) takePointOf(ctx context.Context, base string) (Point, error) {
	for {
		before, err := k.currentScope(ctx, base)
		if err != nil {
			return nil, err
		}
		point, err := k.takePoint(ctx, before)
		if err != nil {
			return nil, err
		}
		// The base may have got its system base just before it was pinned.
		if after, err := k.currentScope(ctx, base); err == nil && slices.Equal(before.bases, after.bases) {
			return point, nil
		}
		point.Close()
	}
}
