package consent

import (
	"cmp"
	"context"
	"math"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/catalog/tables"
)

// Changing a whole table. An edit takes several times the memory of its stored rows, so this works a page at a time.

// pageSize is the number of contacts or keys in a page. A contact mostly changes two rows, so a page is one command of the catalog.
const pageSize = 2000

// SmallPages lets a test interrupt a statement between any two commands that a large table would need.
type SmallPages struct {
	Size       int
	BeforeEach func() error // is called before each command; its error ends the statement
}

type smallPagesKey struct{}

// WithSmallPages returns a context whose changes of the record use them.
func WithSmallPages(ctx context.Context, pages SmallPages) context.Context {
	return context.WithValue(ctx, smallPagesKey{}, pages)
}

func pageSizeOf(ctx context.Context) int {
	pages, _ := ctx.Value(smallPagesKey{}).(SmallPages)
	return cmp.Or(pages.Size, pageSize)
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
