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
	later = catalog.MergeProtections(later)
	for _, p := range later {
		if p.Kind != catalog.RefusalsSubject {
			continue
		}
		changed[p.Name], err = p.ChangedRows()
		if err != nil {
			return err
		}
	}
	inBackup := refusalsOf(pr.cat, pr.base)
	restoredAt := pr.member.Clock()
	if err := pr.keepRefusalsOfMerged(ctx, inBackup, changed); err != nil {
		return err
	}
	if err := pr.keep(ctx, later); err != nil {
		return err
	}
	if err := pr.recordRestoredMergers(ctx, inBackup, restoredAt); err != nil {
		return err
	}
	return pr.followAddresses(ctx, inBackup)
}

// recordRestoredMergers tells later restores who is one person from now on. It follows keepRefusalsOfMerged in a base that writes to
// the ledger.
func (pr *protector) recordRestoredMergers(ctx context.Context, inBackup refusalTables, restoredAt int64) error {
	now := refusalsOf(pr.cat, pr.base)
	changes := tables.RestoredMergers(inBackup.named(tables.CommonRefusals), now.named(tables.CommonRefusals), restoredAt)
	sources := slices.Sorted(maps.Keys(changes))
	// The ledger first gets what the sources have inherited, which a clock that is ahead may have dated after the separation.
	channels := slices.DeleteFunc(slices.Sorted(maps.Keys(now)), func(name string) bool { return name == tables.CommonRefusals })
	for _, name := range append(channels, tables.CommonRefusals) {
		var rows []tables.Row
		for _, source := range sources {
			choices := now.named(name).Choices(source)
			if name == tables.CommonRefusals {
				choices = choices.With(changes[source]...)
			}
			if len(choices.All) > 0 {
				rows = append(rows, choices.Row(source))
			}
		}
		p := catalog.ChangeOfRefusals(name, rows)
		p.IsNew = true
		if err := pr.keepRefusals(ctx, nil, p); err != nil {
			return err
		}
	}
	return nil
}
