package consent

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/node"
)

// editAll changes each table in turn, including those that are created meanwhile.
func (r Record) editAll(ctx context.Context, apply func(*edit) error) error {
	for i := 0; i < len(oldTableNames(r.schema())); i++ {
		if err := r.edit(ctx, oldTableNames(r.schema())[i], apply); err != nil {
			return err
		}
	}
	return nil
}

// edit changes one table.
func (r Record) edit(ctx context.Context, name string, apply func(*edit) error) error {
	e := r.newEdit(name)
	if err := apply(e); err != nil {
		return err
	}
	return r.store(ctx, name, e.rows())
}

func (r Record) newEdit(name string) *edit {
	return &edit{
		name: name, stored: r.table(name), changed: map[int64]tables.Choices{}, clock: r.node.Clock(r.base),
		isUpgrading: r.needsUpgrade(),
	}
}

// rows returns the changed ones. They may take several commands. Those of persons, whose keys are negative, come last, because a
// repetition goes by them to tell whether a choice is recorded.
func (e *edit) rows() (rows []tables.Row) {
	rows = slices.Clone(e.retractions)
	for _, key := range slices.Backward(slices.Sorted(maps.Keys(e.changed))) {
		if choices := e.changed[key]; len(choices.Stored()) > 0 { // a retraction may have emptied it
			rows = append(rows, choices.Row(key))
		}
	}
	return rows
}

func (r Record) store(ctx context.Context, table string, rows []tables.Row) error {
	if len(rows) == 0 {
		return nil
	}
	return inCommands(ctx, rows, func(rows []tables.Row) error {
		// A refusal does not wait for the end of the load or the merge that has brought it.
		_, err := r.node.ChangeRows(node.OutsideOperation(ctx), r.base.Base, r.schema().Refusals(table), &tables.Change{Rows: rows})
		return err
	})
}

// inCommands calls store with all rows, or with a few at a time under SmallPages.
func inCommands(ctx context.Context, rows []tables.Row, store func([]tables.Row) error) error {
	pages, areSmall := ctx.Value(smallPagesKey{}).(SmallPages)
	if !areSmall {
		return store(rows)
	}
	for some := range slices.Chunk(rows, 2*pages.Size) {
		if err := pages.BeforeEach(); err != nil {
			return err
		}
		if err := store(some); err != nil {
			return err
		}
	}
	return nil
}

// editKeys calls apply for each of some keys of a table.
func (r Record) editKeys(ctx context.Context, table string, keys []int64, apply func(e *edit, key int64)) error {
	for page := range slices.Chunk(keys, pageSizeOf(ctx)) {
		err := r.edit(ctx, table, func(e *edit) error {
			for _, key := range page {
				apply(e, key)
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// editContacts stores what apply changes for each contact. That may be called twice, so it must change only the edit.
func (ch *channel) editContacts(ctx context.Context, apply func(*edit, contact)) error {
	scanning, stopScan := context.WithCancel(ctx)
	defer stopScan()
	var page []string
	var failure error
	dryRun := ch.newDryRun(math.MaxInt)
	scanned := 0 // for this page
	err := ch.scan(scanning, nil, func(id string, c contact) {
		scanned++
		apply(dryRun, c)
		if len(dryRun.changed) == 0 || failure != nil {
			return
		}
		clear(dryRun.changed)
		page = append(page, strings.Clone(id))
		if len(page) < pageSizeOf(ctx) {
			return
		}
		failure = ch.editPage(ctx, page, apply)
		if failure != nil {
			stopScan()
		}
		page = page[:0]
		dryRun = ch.newDryRun(scanned) // the old one would keep the table's replaced rows in memory
		scanned = 0
	})
	if err := cmp.Or(failure, err); err != nil {
		return err
	}
	return ch.editPage(ctx, page, apply)
}

// newDryRun returns an edit that is tried on about so many contacts, and is not stored.
func (ch *channel) newDryRun(contacts int) *edit {
	e := ch.newEdit(ch.definition.Name)
	e.hasRow = e.stored.KeyTest(contacts)
	return e
}

// mayHaveRow is false if a dry run's table has no row for a contact or its address, as for most contacts.
func (e *edit) mayHaveRow(c contact) bool {
	return e.hasRow == nil || e.hasRow(c.Person) || e.hasRow(c.Address.Key) || e.hasRow(c.Address.Spelled)
}

// editPage reads its contacts again, because they may have been changed or erased since the scan began.
func (ch *channel) editPage(ctx context.Context, ids []string, apply func(*edit, contact)) error {
	contacts, err := ch.read(ctx, ids)
	if err != nil {
		return err
	}
	var decliners []string
	err = ch.edit(ctx, ch.definition.Name, func(e *edit) error {
		for _, c := range contacts {
			if c.exists() {
				apply(e, c)
			}
		}
		// Any other caller may have a definition that writes do not follow yet.
		if e.isUpgrading {
			decliners = e.changedDecliners(ids)
		}
		return nil
	})
	return cmp.Or(err, ch.checkDeclines(ctx, decliners))
}
