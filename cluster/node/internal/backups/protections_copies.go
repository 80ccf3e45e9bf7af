package backups

import (
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// A restore also repeats the erasures and opt-outs of the copies that have stood in for its tenant (catalog.CopyLink).
//
// A successor was in service, so all its erasures, choices and masks count. A survivor may be a test, so it lifts nothing, and counts only
// if it has erased or refused somebody since it outlived the original. DROP BASE … NOW of a survivor says that it was a test.

// copyReader reads the ledger for one backup.
type copyReader struct {
	cat      *catalog.Catalog // of the backup
	erasures backup.Ledger
	objects  func(catalog.TenantID) ([][]byte, error)
	// isForCopy says that the restore makes a new tenant. A survivor may then be another customer with the same template, whose opt-outs
	// and suppressions are its own.
	isForCopy bool
}

// follow adds to the later protections of a base those of its copies. It keeps only the links whose erasures are to be repeated, and
// returns those of all copies that count.
func (r copyReader) follow(later []catalog.Protection) (all, counting []catalog.Protection, _ error) {
	var inherited []catalog.Protection
	subjects := catalog.BySubject(later)
	for _, p := range later {
		if !p.IsLink() {
			all = append(all, p)
			continue
		}
		_, isSuccessor := subjects[catalog.Subject{Kind: catalog.SuccessorSubject, Name: p.Name}]
		if p.Dropped || p.Copy == nil || isSuccessor && p.Kind == catalog.SurvivorSubject {
			continue
		}
		some, err := r.inheritedFrom(p)
		if err != nil {
			return nil, nil, err
		}
		if len(some) > 0 {
			counting = append(counting, p)
		}
		for _, one := range some {
			one.Tenant = p.Tenant
			inherited = append(inherited, one)
		}
	}
	return append(all, inherited...), counting, nil
}

// inheritedFrom returns what counts of one copy, including the link if its erasures do.
func (r copyReader) inheritedFrom(link catalog.Protection) (inherited []catalog.Protection, _ error) {
	isSuccessor, since := link.Kind == catalog.SuccessorSubject, link.Sequence/1000
	isErased, hasErased := false, false
	for e := range r.erasures.All() {
		if schema.BaseID(e.Base()) == link.Copy.Ledger {
			isErased = isErased || e.Kind() == backup.ErasedBase
			hasErased = hasErased || e.Kind() == backup.Tombstone && e.Time() >= since
		}
	}
	switch {
	case isErased && isSuccessor:
		return []catalog.Protection{link, catalog.GapOfErasedSuccessor.On("")}, nil
	case isErased:
		return nil, nil
	case isSuccessor || hasErased:
		inherited = append(inherited, link)
	}
	if r.isForCopy && !isSuccessor {
		return inherited, nil
	}
	objects, err := r.objects(catalog.TenantID(link.Name))
	if err != nil {
		return nil, err
	}
	own, err := decodeProtections(objects...)
	if err != nil {
		return nil, err
	}
	known := r.cat.ProtectionLog().Sequence
	for _, p := range catalog.MergeProtections(own) {
		areFacts := p.Kind == catalog.RefusalsSubject && p.Name == tables.FactsTable
		isGap := p.Kind == catalog.GapSubject
		var counts bool
		switch {
		case isSuccessor:
			counts = areFacts || p.Sequence > known && (isGap || p.Mask != nil)
		case areFacts:
			if err := p.KeepRefusalsSince(since); err != nil {
				return nil, err
			}
			counts = len(p.Rows) > 0
		default:
			counts = isGap && p.Name != "" && p.Sequence > link.Sequence
		}
		if counts {
			inherited = append(inherited, p)
		}
	}
	return inherited, nil
}

// noteCopy tells the operator why contacts of the backup are missing.
func (pr *protector) noteCopy(_ context.Context, _ *schema.Schema, link catalog.Protection) error {
	how := "has outlived this base"
	if link.Kind == catalog.SuccessorSubject {
		how = "has taken the place of this base"
	}
	pr.note("a restored base called %s %s, so its erasures are repeated too", phrase.Name(link.Copy.Base), how)
	return nil
}

// erasuresOf returns the entries for a base or its system base, in one list for each number under which the ledger has them. links
// may have other protections too.
func erasuresOf(entries map[schema.BaseID][]backup.Erasure, sch *schema.Schema, links []catalog.Protection) [][]backup.Erasure {
	all := [][]backup.Erasure{entries[sch.LedgerID()]}
	for _, p := range links {
		if !p.IsLink() {
			continue
		}
		number := p.Copy.Ledger
		if catalog.IsAnnex(sch.Name) {
			number = p.Copy.SystemLedger
		}
		all = append(all, entries[number])
	}
	return all
}

// followCopies is copyReader.follow for an online restore. It refuses to bring a base back beside a survivor that counts: as a test, that
// would go on erasing in the base's backups, and if it is in service, the base is not needed.
func (o *onlineRestore) followCopies(ctx context.Context, erasures backup.Ledger, later []catalog.Protection) ([]catalog.Protection, error) {
	if o.sameDatabase {
		erasures = slices.Concat(erasures, o.cat.Backups().Ledger)
	}
	objects := func(tenant catalog.TenantID) ([][]byte, error) { return o.protectionsOf(ctx, tenant) }
	later, counting, err := copyReader{o.source.cat, erasures, objects, o.job.asksForCopy()}.follow(later)
	if err != nil {
		return nil, err
	}
	o.links = slices.DeleteFunc(slices.Clone(later), func(p catalog.Protection) bool { return !p.IsLink() })
	o.hasStandIn = len(counting) > 0
	if !o.sameDatabase || o.job.asksForCopy() || o.replaces != 0 {
		return later, nil
	}
	for _, link := range counting {
		tenant := catalog.TenantID(link.Name)
		if living := o.cat.BaseOfTenant(tenant); living == nil {
			o.succeeds = append(o.succeeds, tenant)
		} else if link.Kind == catalog.SurvivorSubject {
			return nil, diag.New(diag.Conflict, diag.Span{}, "the copy %q has had erasures or opt-outs since %q was dropped, and it is not known whether they are real", living.Name, o.job.Base).
				WithHint("nothing was changed; if they are, run DROP BASE %s, and the restore keeps them; if the copy is a test, run DROP BASE %[1]s NOW; "+
					"--as with a new name restores another copy", phrase.Name(living.Name))
		}
	}
	return later, nil
}

// outlivesOriginal is catalog.RestoreChange.OutlivesOriginal.
func (o *onlineRestore) outlivesOriginal() bool {
	return o.job.asksForCopy() && o.sameDatabase && o.original == nil && len(o.target.Originals) > len(o.source.base.Originals)
}

// withoutSuppressionsOfSurvivors is for copyReader.isForCopy.
func withoutSuppressionsOfSurvivors(entries map[schema.BaseID][]backup.Erasure, links []catalog.Protection) {
	for _, p := range links {
		if p.Kind == catalog.SurvivorSubject {
			entries[p.Copy.Ledger] = slices.DeleteFunc(entries[p.Copy.Ledger], func(e backup.Erasure) bool { return !erasesContact(e) })
		}
	}
}
