package consent

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/schema"
)

// An adopted refusal is an effect of a write, and no new choice. So a restore undoes it with the write, and leaves the original.

// FindAdoptions implements node.WriteObserver. With an error it returns those of the other channels nevertheless.
func (o Observer) FindAdoptions(ctx context.Context, restored *schema.Schema, inBackup func(name string) *tables.Table) (all []node.Adoptions, _ error) {
	channels, err := Of(o.Node, restored).channels()
	for _, ch := range channels {
		found, failure := ch.findAdoptions(ctx, inBackup(ch.definition.Name))
		if failure == nil && found.Retractions.Rows != nil {
			all = append(all, found)
		}
		err = cmp.Or(err, failure)
	}
	return all, err
}

func (ch *channel) findAdoptions(ctx context.Context, inBackup *tables.Table) (found node.Adoptions, _ error) {
	table := ch.table(ch.definition.Name)
	var rows []tables.Row
	retract := func(key int64, refusals []tables.Choice) {
		for _, c := range refusals {
			rows = append(rows, tables.RetractionRow(key, c))
		}
	}
	err := ch.scan(ctx, nil, func(id string, c contact) {
		choices := table.Choices(c.Person)
		if choices.All == nil {
			return
		}
		adopted := adoptedByPerson(choices, inBackup.Choices(c.Person))
		for _, refusal := range choices.All {
			isUndone := slices.Contains(adopted.All, refusal)
			isElsewhere := refusal.Address != c.Address.Key
			if refusal.Stay != 0 && (isUndone || isElsewhere) {
				there := table.Choices(refusal.Address)
				retract(refusal.Address, broughtBy(c.Person, there, adopted))
				retract(refusal.Address, adoptedByAddress(there, inBackup.Choices(refusal.Address), choices))
			}
			if refusal.IsAdopted && isUndone && isElsewhere {
				found.Contacts = append(found.Contacts, strings.Clone(id))
			}
		}
		retract(c.Person, adopted.All)
	})
	found.Retractions = catalog.ChangeOfRefusals(ch.definition.Name, rows)
	return found, err
}

// adoptedByPerson returns the refusals that a person has adopted since a backup, and the copies that they have brought to further
// addresses. It returns none if the person also refuses by choice, since those copies may then stand for both.
func adoptedByPerson(choices, inBackup tables.Choices) tables.Choices {
	refusals := slices.DeleteFunc(choices.StandingAnywhere(), tables.Choice.IsConsentValue)
	var adopted tables.Choices
	for _, c := range refusals {
		if c.IsAdopted && !slices.Contains(inBackup.All, c) {
			adopted.All = append(adopted.All, c)
		}
	}
	for _, c := range refusals {
		isBrought := c.Stay != 0 && adopted.Knows(c)
		if !isBrought && !slices.Contains(adopted.All, c) {
			return tables.Choices{}
		}
	}
	return tables.Choices{All: refusals}
}

// broughtBy returns the copies of some refusals that a person has brought to an address. Their own row names only the latest.
func broughtBy(person int64, ofAddress, refusals tables.Choices) (brought []tables.Choice) {
	for _, c := range ofAddress.All {
		if c.Person == person && c.Stay != 0 && refusals.Knows(c) {
			brought = append(brought, c)
		}
	}
	return brought
}

// adoptedByAddress returns the refusals that a person has brought to an address since a backup, and has left there by a deletion.
func adoptedByAddress(choices, inBackup, ofPerson tables.Choices) (adopted []tables.Choice) {
	for _, c := range choices.All {
		if c.IsAdopted && ofPerson.Knows(c) && !inBackup.Knows(c) {
			adopted = append(adopted, c)
		}
	}
	return adopted
}
