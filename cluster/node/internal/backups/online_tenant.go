package backups

import (
	"crypto/rand"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// The arguments of an online restore alone say whether it continues the backup's tenant or makes a new one. A tenant that continues
// keeps its id, so its later erasures and protections reach its earlier backups, and its mails keep their keys.

// asksForCopy says that the new base is a new tenant, whatever has become of the original.
func (job OnlineRestore) asksForCopy() bool { return job.As != job.Base && !job.Replace }

func (o *onlineRestore) sourceTenant() catalog.TenantID { return o.source.cat.Tenant(o.source.base) }

// idHoldsHere says whether the id of the backup's tenant means the same in this database.
func (o *onlineRestore) idHoldsHere() bool { return o.sameDatabase || o.sourceTenant().IsRandom() }

// findOriginal goes by the tenant's id, never by the name, and checks that the new name is free or may be taken.
func (o *onlineRestore) findOriginal() error {
	o.sameDatabase = string(o.source.from.Salt) == o.cat.Backups().Salt
	var living *schema.Schema
	if o.idHoldsHere() {
		living = o.cat.BaseOfTenant(o.sourceTenant())
	}
	if o.sameDatabase { // the erasures of a tenant that has moved here are not in the terms of that backup
		o.original = living
	}
	named, taken := o.cat.Base(o.job.As)
	switch {
	case !taken && living != nil && !o.job.asksForCopy():
		return diag.New(diag.Conflict, diag.Span{}, "the base %q of the backup %s is here under the name %q", o.job.Base, o.source.from.ID, living.Name).
			WithHint("--as %s --replace rolls it back; --as with a new name and without --replace makes a copy", phrase.Name(living.Name))
	case !taken:
	case !o.job.Replace:
		return diag.New(diag.Exists, diag.Span{}, "there is already a base %q", o.job.As).
			WithHint("--as restores a copy beside it; --replace drops it, with all that was written since the backup")
	case o.original == nil || o.original.Base != named.Base:
		return diag.New(diag.Conflict, diag.Span{}, "the base %q is not the one that the backup %s has, so it is not replaced", o.job.As, o.source.from.ID).
			WithHint("its erasures and unsubscribes could not be kept; drop or rename it first, or choose another name with --as")
	default:
		o.replaces = named.Base
	}
	return nil
}

// identity returns the id of the new base, unless it keeps that of the backup, and its numbers in the ledger of erasures.
func (o *onlineRestore) identity() (catalog.TenantID, schema.Lineage) {
	from := o.source.base
	// The number of a base from before random ids is a counter, so another base may have it here.
	isNumberFree := o.cat.Successor(from.LedgerID()) == nil
	switch {
	case o.replaces != 0:
		return "", lineageOf(o.cat, o.original)
	case !o.job.asksForCopy() && o.idHoldsHere() && isNumberFree:
		return "", lineageOf(o.source.cat, from)
	}
	return o.cat.NewTenant(rand.Reader)
}

func lineageOf(cat *catalog.Catalog, sch *schema.Schema) schema.Lineage {
	lineage := schema.Lineage{Ledger: sch.LedgerID(), SystemLedger: sch.Options.Lineage.SystemLedger}
	if system := cat.Annex(sch.Base); system != nil {
		lineage.SystemLedger = system.LedgerID()
	}
	return lineage
}

// assignTenant takes the result of identity.
func (o *onlineRestore) assignTenant(id catalog.TenantID) {
	if id == "" {
		return
	}
	o.rebased.SetTenant(o.target.Base, id)
	if o.job.asksForCopy() {
		o.rebased.RenewKeys(o.target.Base, min(o.source.from.Time.UnixMilli(), o.member.Clock())+1)
	}
}
