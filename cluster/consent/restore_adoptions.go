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
		if failure == nil && (found.Retractions.Rows != nil || found.Kept != nil) {
			all = append(all, found)
		}
		err = cmp.Or(err, failure)
	}
	return all, err
}

// adoptionSearch compares the table of a channel with that of the backup.
type adoptionSearch struct {
	table, inBackup *tables.Table
	// These describe the restored contacts, as far as the table has rows for them.
	contacts map[int64]restoredContact
	hasOwner map[int64]bool // by address

	found       node.Adoptions
	retractions []tables.Row
}

type restoredContact struct {
	id      string
	address int64
}

func (ch *channel) findAdoptions(ctx context.Context, inBackup *tables.Table) (node.Adoptions, error) {
	s := adoptionSearch{table: ch.table(ch.definition.Name), inBackup: inBackup, contacts: map[int64]restoredContact{}, hasOwner: map[int64]bool{}}
	err := ch.scan(ctx, nil, func(id string, c contact) {
		if s.table.Choices(c.Person).All != nil {
			s.contacts[c.Person] = restoredContact{strings.Clone(id), c.Address.Key}
		}
		if s.table.Choices(c.Address.Key).All != nil {
			s.hasOwner[c.Address.Key] = true
		}
	})
	if err != nil {
		return s.found, err
	}
	// This includes the contacts that were created after the backup, since a corrected load creates them again.
	for key, choices := range s.table.AllChoices() {
		if choices.OfPerson {
			s.visitPerson(key, choices)
		}
	}
	s.found.Retractions = catalog.ChangeOfRefusals(ch.definition.Name, s.retractions)
	return s.found, nil
}

func (s *adoptionSearch) visitPerson(person int64, choices tables.Choices) {
	restored, isRestored := s.contacts[person]
	adopted := adoptedByPerson(choices, s.inBackup.Choices(person))
	if slices.ContainsFunc(adopted.All, func(c tables.Choice) bool { return s.mayBeOwn(c, isRestored) }) {
		adopted.All = nil
		if isRestored {
			s.found.Kept = append(s.found.Kept, restored.id)
		}
	}
	for _, c := range choices.All {
		isUndone := slices.Contains(adopted.All, c)
		hasLeft := isRestored && c.Address != restored.address
		if c.Stay != 0 && (isUndone || hasLeft) {
			s.retract(c.Address, broughtBy(person, s.table.Choices(c.Address), adopted))
			s.retract(c.Address, s.adoptedByAddress(c.Address, choices))
		}
		if c.IsAdopted && isUndone && hasLeft {
			s.found.Undone = append(s.found.Undone, restored.id)
		}
	}
	s.retract(person, adopted.All)
}

// mayBeOwn says whether nothing shows that an adopted refusal was somebody else's. The backup shows that if it has an owner for the
// address, or if it has both the refusal and, elsewhere, the adopter.
func (s *adoptionSearch) mayBeOwn(c tables.Choice, isRestored bool) bool {
	if !c.IsAdopted || s.hasOwner[c.Address] {
		return false
	}
	return !isRestored || !s.inBackup.Choices(c.Address).Knows(c)
}

func (s *adoptionSearch) retract(key int64, refusals []tables.Choice) {
	for _, c := range refusals {
		s.retractions = append(s.retractions, tables.RetractionRow(key, c))
	}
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
// An address without a restored contact keeps them, since the person may come back there under another id.
func (s *adoptionSearch) adoptedByAddress(address int64, ofPerson tables.Choices) (adopted []tables.Choice) {
	if !s.hasOwner[address] {
		return nil
	}
	stood := tables.Choices{All: s.inBackup.Choices(address).StandingAnywhere()}
	for _, c := range s.table.Choices(address).All {
		if c.IsAdopted && ofPerson.Knows(c) && !stood.Knows(c) {
			adopted = append(adopted, c)
		}
	}
	return adopted
}
