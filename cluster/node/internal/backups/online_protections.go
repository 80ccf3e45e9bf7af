package backups

import (
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/branch"
)

// keepStoredProtections applies those that the ledger has of the backup's tenant.
func (o *onlineRestore) keepStoredProtections(ctx context.Context, erasures backup.Ledger) error {
	objects, err := o.protectionsOf(ctx, o.sourceTenant())
	if err != nil {
		return err
	}
	later, err := protectionsAfter(o.source.cat, o.source.base, objects)
	if err != nil {
		return err
	}
	later, err = o.followCopies(ctx, erasures, later)
	if err != nil {
		return err
	}
	return o.protector.keep(ctx, append(later, o.presentProtections()...))
}

// protectionsOf returns the objects of a tenant for protectionsAfter.
func (o *onlineRestore) protectionsOf(ctx context.Context, tenant catalog.TenantID) (objects [][]byte, _ error) {
	if o.sameDatabase {
		// The catalog comes first, since it forgets a protection once the stores have it.
		objects = append(objects, encodeProtections(byTenant(o.cat.ProtectionLog().Pending)[tenant]))
		objects = append(objects, o.protectionsElsewhere(ctx, tenant)...)
	}
	stored, err := o.source.storedProtections(ctx, string(tenant))
	return append(objects, stored...), err
}

// protectionsElsewhere reads the database's stores, if the backup is in none of them: a copy of a store lacks what came later.
func (o *onlineRestore) protectionsElsewhere(ctx context.Context, tenant catalog.TenantID) (objects [][]byte) {
	locations := map[string]bool{}
	for _, s := range o.cat.Backups().Stores {
		locations[s.Location] = true
	}
	if locations[o.job.Location] {
		return nil
	}
	for location := range locations {
		some, err := o.protectionsIn(ctx, location, tenant)
		if err != nil && o.replaces == 0 {
			o.protector.note("the unsubscribes that only %s has are not kept: %v", location, err)
		}
		objects = append(objects, some...)
	}
	return objects
}

func (o *onlineRestore) protectionsIn(ctx context.Context, location string, tenant catalog.TenantID) ([][]byte, error) {
	store, err := backup.Open(ctx, location)
	if err != nil {
		return nil, err
	}
	selected, err := store.RestoredInto(o.source.from.Salt, o.ownHistory()).Select(ctx, o.source.from)
	if err != nil {
		return nil, err
	}
	return store.Only(selected).Protections(ctx, o.source.from.Salt, string(tenant))
}

// ownHistory returns the branch that this server's restores follow. A restored server has none until its first backup, and so goes on
// getting the entries of its original.
func (o *onlineRestore) ownHistory() branch.History {
	known := o.cat.Backups()
	if !slices.ContainsFunc(known.Stores, func(s catalog.BackupStore) bool { return o.isOwnNode(s.Node) }) {
		return nil
	}
	return known.History()
}

// presentProtections returns those that the tenant has here and now, but for its refusals.
func (o *onlineRestore) presentProtections() []catalog.Protection {
	if o.original == nil {
		return nil
	}
	present := o.cat.Protections(o.original.Base)
	return append(catalog.DroppedBetween(o.source.cat.Protections(o.source.base.Base), present), present...)
}
