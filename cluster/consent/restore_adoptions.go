package consent

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/storage/schema"
)

// A contact adopts the refusals of its first address. That is an effect of a write, and no new choice. If a backup has the refusal, it
// also says whom that covers, so its restore undoes the adoption with the write.

// FindAdoptions implements node.WriteObserver. With an error it returns those of the other channels nevertheless.
func (o Observer) FindAdoptions(ctx context.Context, restored *schema.Schema, inBackup func(name string) *tables.Table) (all []node.Adoptions, _ error) {
	channels, err := Of(o.Node, restored).channels()
	for _, ch := range channels {
		found, failure := ch.findAdoptions(ctx, inBackup(ch.definition.Name))
		if failure == nil && found.Contacts != nil {
			all = append(all, found)
		}
		err = cmp.Or(err, failure)
	}
	return all, err
}

func (ch *channel) findAdoptions(ctx context.Context, inBackup *tables.Table) (found node.Adoptions, _ error) {
	table := ch.table(ch.definition.Name)
	isMerged := ch.mergedPersons()
	var rows []tables.Row
	err := ch.scan(ctx, nil, func(id string, c contact) {
		adopted := adoptedRefusals(c.Recipient, table, inBackup)
		if len(adopted) == 0 || isMerged[c.Person] || ch.mustKeep(c.Recipient, adopted) {
			return
		}
		found.Contacts = append(found.Contacts, strings.Clone(id))
		for _, refusal := range adopted {
			if refusal.Stay != 0 {
				rows = append(rows, tables.RetractionRow(refusal.Address, refusal))
			}
			rows = append(rows, tables.RetractionRow(c.Person, refusal))
		}
	})
	found.Retractions = catalog.ChangeOfRefusals(ch.definition.Name, rows)
	return found, err
}

// adoptedRefusals returns those that a person has adopted from other addresses since a backup which has them, and the copies that they
// have brought to further ones. It returns none if the person has any other unsubscribe or complaint.
func adoptedRefusals(r scalar.Recipient, table, inBackup *tables.Table) []tables.Choice {
	refusals := table.Choices(r.Person).Standing(r.Address.Medium)
	refusals = slices.DeleteFunc(refusals, func(c tables.Choice) bool { return c.Kind == tables.Withdrawal })
	if len(refusals) == 0 {
		return nil
	}
	// An adoption may have taken the place of an earlier refusal.
	if slices.ContainsFunc(inBackup.Choices(r.Person).Standing(r.Address.Medium), func(c tables.Choice) bool { return c.Kind != tables.Withdrawal }) {
		return nil
	}
	var adopted []tables.Choice
	for _, c := range refusals {
		isOfOtherAddress := c.Person == 0 && c.Address != r.Address.Key && c.Address != r.Address.Spelled
		if isOfOtherAddress && hasOriginal(inBackup.Choices(c.Address).All, c) {
			adopted = append(adopted, c)
		}
	}
	for _, c := range refusals {
		isBrought := c.Stay != 0 && c.Person == r.Person && hasOriginal(adopted, c)
		if !isBrought && !slices.Contains(adopted, c) {
			return nil
		}
	}
	return refusals
}

// hasOriginal says whether a refusal is a copy of one of some others.
func hasOriginal(others []tables.Choice, c tables.Choice) bool {
	return slices.ContainsFunc(others, func(other tables.Choice) bool {
		isSameTopic := other.Origin == c.Origin && other.Topic == c.Topic || other.Origin == tables.UnknownOrigin
		return other.Kind == c.Kind && other.Time == c.Time && other.IsRepeat == c.IsRepeat && isSameTopic
	})
}

// mustKeep says whether some adopted refusals may be all that the record has of a person's own no.
func (ch *channel) mustKeep(r scalar.Recipient, adopted []tables.Choice) bool {
	// The refusing address is the only one that they are known to have had.
	if r.Address.Key == 0 {
		return true
	}
	// No withdrawal is recorded while a shop's opt-out stands.
	return slices.ContainsFunc(adopted, func(c tables.Choice) bool { return ch.isShop(c.Origin) })
}

// mergedPersons returns the sources and the targets of the recorded merges. What one has inherited from the other looks like an adoption.
func (r Record) mergedPersons() map[int64]bool {
	merged := map[int64]bool{}
	for source, choices := range r.table(commonTable).AllChoices() {
		for _, c := range choices.All {
			if c.Kind == tables.Merger {
				merged[source] = true
				merged[c.Person] = true
			}
		}
	}
	return merged
}
