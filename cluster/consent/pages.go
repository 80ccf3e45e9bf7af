package consent

import (
	"cmp"
	"context"
	"math"
	"slices"
	"strings"
)

// Changing a whole table. An edit takes several times the memory of its stored rows, so this works a page at a time.

// pageSize is the number of contacts or keys in a page. A contact mostly changes two rows, so a page is one command of the catalog.
const pageSize = 2000

// editKeys calls apply for each of some keys of a table.
func (r Record) editKeys(ctx context.Context, table string, keys []int64, apply func(e *edit, key int64)) error {
	for page := range slices.Chunk(keys, pageSize) {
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
		if len(page) < pageSize {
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
