package backups

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/storage/schema"
)

// refusalTables has the tables of refusals of one base by their names.
type refusalTables map[string]*tables.Table

func (all refusalTables) named(name string) *tables.Table {
	return cmp.Or(all[name], catalog.NoRefusals())
}

func refusalsOf(cat *catalog.Catalog, base schema.BaseID) refusalTables {
	all := refusalTables{}
	sch := cat.BaseByID(base)
	if sch == nil {
		return all
	}
	for _, t := range sch.Tables {
		if t.Refusals {
			all[t.Name] = cat.Tables(sch).Table(t.ID)
		}
	}
	return all
}

// keepRefusalsOfMerged gives the contacts that were merged after the backup the refusals of their targets.
func (pr *protector) keepRefusalsOfMerged(ctx context.Context, inBackup, later refusalTables) error {
	mergers := tables.MergersBetween(inBackup.named(tables.CommonRefusals), later.named(tables.CommonRefusals))
	for _, name := range slices.Sorted(maps.Keys(later)) {
		rows := mergers.RefusalsOfSources(inBackup.named(name), later.named(name))
		if rows == nil {
			continue
		}
		if err := pr.keepRefusals(ctx, nil, catalog.ChangeOfRefusals(name, rows)); err != nil {
			return err
		}
		pr.note("contacts that were merged after the backup are separate again, and each keeps their refusals since; SUBSCRIBE lifts these")
	}
	return nil
}

// keepInFolder is keep for a base that is itself the only copy of the backup's tables. The merges come first, because a replay that
// is begun again cannot tell the rows of keep from those of the backup.
func (pr *protector) keepInFolder(ctx context.Context, later []catalog.Protection) (err error) {
	changed := refusalTables{}
	for _, p := range catalog.MergeProtections(later) {
		if p.Kind != catalog.RefusalsSubject {
			continue
		}
		changed[p.Name], err = p.ChangedRows()
		if err != nil {
			return err
		}
	}
	if err := pr.keepRefusalsOfMerged(ctx, refusalsOf(pr.cat, pr.base), changed); err != nil {
		return err
	}
	return pr.keep(ctx, later)
}
