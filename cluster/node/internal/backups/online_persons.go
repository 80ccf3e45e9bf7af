package backups

import (
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/storage/schema"
)

// A copy is a new tenant, which may give an unused id to somebody else. So it keeps the choices of a person only with the contact.
// Those about addresses all stay. For the same reason, the original's later erasures reach only the contacts that are marked as its own.

// addOriginal records in the target of which tenant it is a copy. It returns the attribute of the marks, or 0 if none are needed.
func (o *onlineRestore) addOriginal() schema.AttrID {
	if len(o.persons) == 0 || !o.idHoldsHere() || o.cat.ClusterVersion() < catalog.VersionOfSafeDefaults {
		return 0
	}
	original := schema.Original{Tenant: string(o.sourceTenant()), Taken: o.source.from.Time.UnixMilli()}
	if o.sameDatabase {
		original.Names = append(original.Names, o.job.Base)
	}
	if o.original != nil && o.original.Name != o.job.Base {
		original.Names = append(original.Names, o.original.Name)
	}
	if original.Names != nil {
		original.Known = o.cat.ProtectionLog().Sequence // the protections are read after this
	}
	return o.target.AddOriginal(original)
}

// collectPersons takes nil for a group that has no shard of the base.
func (o *onlineRestore) collectPersons(shard *engine.Shard) error {
	if shard == nil || !o.job.asksForCopy() {
		return nil
	}
	return visitContacts(shard, func(id []byte) { o.persons = append(o.persons, scalar.PersonKey(id)) })
}

// dropAbsentPersons is for the tables of an older release. Restoration.IsCopy does the same for the facts.
func (o *onlineRestore) dropAbsentPersons(ctx context.Context) error {
	if !o.job.asksForCopy() {
		return nil
	}
	sch := o.cat.BaseByID(o.target.Base)
	if sch == nil {
		return catalog.ErrRestoreAborted
	}
	slices.Sort(o.persons)
	for _, t := range sch.Tables {
		if !t.Refusals || t.Name == tables.FactsTable || o.cat.Tables(sch).Facts().IsComplete() {
			continue
		}
		var removals []tables.Row
		for key := range o.cat.Tables(sch).Table(t.ID).AllChoices() {
			if _, hasContact := slices.BinarySearch(o.persons, key); key < tables.UpgradedKey && !hasContact {
				removals = append(removals, tables.ErasureRow(key, key))
			}
		}
		if err := o.protector.keepRefusals(ctx, sch, catalog.ChangeOfRefusals(t.Name, removals)); err != nil {
			return err
		}
	}
	return nil
}
