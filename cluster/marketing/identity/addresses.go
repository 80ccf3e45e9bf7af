package identity

import (
	"context"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// The tombstone of an address keeps a source from creating a deleted person again under another id. Some erasures leave none: the contact
// had no address any more, or an older program erased it. Any older record may then be that person's. So the base remembers the time of
// the latest such erasure, as the tombstone of unaddressedID.
//
// The first erasure under catalog.VersionOfSafeDefaults creates that tombstone. Until then every erasure counts as one without an address.

// unaddressedID has only a tombstone, and no row. It is stored.
const unaddressedID = reservedPrefix + "unaddressed"

// AddressOf returns the key under which a deletion leaves the tombstone of a folded address. It outlasts a restore.
func AddressOf(sch *schema.Schema, address string) Key { return Address(sch.OriginID(), address) }

// Addresses are those of some contacts that are about to be deleted.
type Addresses struct {
	Keys    map[string][]Key // by contact
	Lacking []string         // the contacts without an address that a source could create them by, including those that do not exist
}

// AddressesErased is WereErased for references whose ids are folded addresses.
func (r Registry) AddressesErased(ctx context.Context, addresses []Ref) ([]bool, error) {
	// In a restored base, programs before data format 19 left these tombstones under the new id of the base.
	var refs []Ref
	for _, a := range addresses {
		refs = append(refs, Ref{AddressOf(r.base, a.ID).Tombstone(), a.Earliest}, Ref{Address(r.base.Base, a.ID).Tombstone(), a.Earliest})
	}
	both, err := r.WereErased(ctx, refs)
	if err != nil {
		return nil, err
	}
	erased := make([]bool, len(addresses))
	for i := range erased {
		erased[i] = both[2*i] || both[2*i+1]
	}
	return erased, nil
}

// LatestUnaddressedErasure returns the time of the latest erasure that may have left no tombstone of an address, in ms. It is before any
// real time if there was none.
func (r Registry) LatestUnaddressedErasure(ctx context.Context) (int64, error) {
	at, _, err := r.unaddressedErasure(ctx)
	return at, err
}

func (r Registry) unaddressedErasure(ctx context.Context) (at int64, isStored bool, _ error) {
	if r.node.Catalog().ClusterVersion() < catalog.VersionOfSafeDefaults {
		return 0, true, nil
	}
	found, err := r.node.Deletions(ctx, r.base, []string{unaddressedID})
	if err != nil || len(found) > 0 {
		return found[unaddressedID].At, true, err
	}
	at, err = r.node.LatestErasure(ctx, r.base)
	return at, false, err
}

// noteUnaddressed brings the tombstone of unaddressedID up to date. It must come before the tombstones of the erasure itself. lacking is as
// in Addresses.
func (r Registry) noteUnaddressed(ctx context.Context, f *Forgotten, lacking []string) error {
	if r.node.Catalog().ClusterVersion() < catalog.VersionOfSafeDefaults {
		return nil
	}
	at, isStored, err := r.unaddressedErasure(ctx)
	if err != nil {
		return err
	}
	deletions, err := r.node.Deletions(ctx, r.base, lacking)
	if err != nil {
		return err
	}
	// An earlier deletion may have kept the address, and an earlier erasure has been noted.
	hadAddress := map[string]bool{}
	for _, a := range f.aliases.rows {
		hadAddress[a.owner] = hadAddress[a.owner] || strings.HasPrefix(a.subject(), addressPrefix)
	}
	leavesNone := slices.ContainsFunc(lacking, func(id string) bool { return !hadAddress[id] && (!deletions[id].Lasting || deletions[id].Returned) })
	switch {
	case leavesNone:
		at = r.node.Clock(r.base)
	case isStored:
		return nil
	}
	return r.leaveBareTombstones(ctx, f, []string{unaddressedID}, max(at, 1))
}

// leaveBareTombstones leaves lasting tombstones of ids under which nothing was ever stored, so that an erasure has nothing to purge.
func (r Registry) leaveBareTombstones(ctx context.Context, f *Forgotten, ids []string, at int64) error {
	for page := range slices.Chunk(ids, idsPerScan) {
		part := &change.Tombstones{}
		for _, id := range page {
			f.bare[id] = at
			part.Keys = append(part.Keys, change.TombstoneKey([]byte(id)))
			part.Times = append(part.Times, at)
		}
		if err := r.write(ctx, r.base, node.Batch{Critical: true}, part); err != nil {
			return err
		}
	}
	return nil
}

// tombstones returns the ids that get the tombstones of the addresses.
func (a Addresses) tombstones() (ids []string) {
	for _, keys := range a.Keys {
		for _, key := range keys {
			ids = append(ids, key.Tombstone())
		}
	}
	return distinct(ids)
}

// ErasuresOfAddresses returns when some folded addresses were last erased with their contacts, in ms. It omits those that never were.
func (r Registry) ErasuresOfAddresses(ctx context.Context, addresses []string) (map[string]int64, error) {
	tombstones := make([]string, len(addresses))
	for i, address := range addresses {
		tombstones[i] = AddressOf(r.base, address).Tombstone()
	}
	deletions, err := r.node.Deletions(ctx, r.base, tombstones)
	erased := map[string]int64{}
	for i, address := range addresses {
		if d := deletions[tombstones[i]]; d.Lasting {
			erased[address] = d.At
		}
	}
	return erased, err
}
