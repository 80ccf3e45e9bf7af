package backups

import (
	"context"
	"maps"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// A restore takes the backup's contacts with their yeses, and all other facts from the ledger. Who is refused then follows from these.

// Restoration is what the record of choices needs to know of a restore.
type Restoration struct {
	// InBackup is the backup's table of facts. It is nil while the base is not published.
	InBackup *tables.Table
	// Yeses are those since the backup, which the restore has undone.
	Yeses tables.Facts
	// IsCopy says that the base is a new tenant, which may give an unused id to somebody else.
	IsCopy bool
	// IsFolder says that the shards are images of the backup, whose logs of consents have reached the ledger long ago.
	IsFolder bool
}

func hasRefusals(sch *schema.Schema) bool {
	return sch != nil && slices.ContainsFunc(sch.Tables, func(t schema.Table) bool { return t.Refusals })
}

func (pr *protector) keepRefusals(ctx context.Context, _ *schema.Schema, p catalog.Protection) error {
	yeses, err := p.WithoutData()
	if err != nil {
		return err
	}
	pr.yeses = append(pr.yeses, yeses...)
	for piece := range slices.Chunk(p.Rows, 1) {
		p.Rows = piece
		if err := pr.propose(ctx, p); err != nil {
			return err
		}
	}
	return nil
}

// followRestore leaves the undone consents to the operator: a mistaken write looks like a person's own choice.
func (pr *protector) followRestore(ctx context.Context, how Restoration) error {
	sch := pr.cat.BaseByID(pr.base)
	if !hasRefusals(sch) {
		return nil
	}
	undone, err := pr.host.FollowRestore(ctx, sch, how)
	for _, channel := range slices.Sorted(maps.Keys(undone)) {
		pr.note("the channel %s no longer reaches those who withdrew their consent, and had it written as true again after the backup (%s); "+
			"if that write was no mistake, repeat it with UPDATE", phrase.Name(channel), describeContacts(undone[channel]))
	}
	return err
}

// withoutConvertedRefusals leaves out the tables of an older release, once the facts have all their content. An erasure no longer
// reaches them.
func withoutConvertedRefusals(merged []catalog.Protection) ([]catalog.Protection, error) {
	isOfFacts := func(p catalog.Protection) bool {
		return p.Kind == catalog.RefusalsSubject && p.Name == tables.FactsTable
	}
	isOfOther := func(p catalog.Protection) bool {
		return p.Kind == catalog.RefusalsSubject && p.Name != tables.FactsTable
	}
	i := slices.IndexFunc(merged, isOfFacts)
	if i < 0 || !slices.ContainsFunc(merged, isOfOther) {
		return merged, nil
	}
	facts, err := merged[i].ChangedRows()
	if err != nil || !facts.IsComplete() {
		return merged, err
	}
	return slices.DeleteFunc(merged, isOfOther), nil
}
