package consent

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/schema"
)

// comparison finds what a restore would undo although the record does not have it: noes that no channel saw as a yes, and merges that
// none saw.
type comparison struct {
	present, restored Record
	changes           node.ConsentChanges
	absent            []string // the restored contacts that the present base lacks
}

// CompareConsents implements node.WriteObserver. With an error it returns what it has found nevertheless.
func (o Observer) CompareConsents(ctx context.Context, present, restored *schema.Schema, inBackup func(name string) *tables.Table) (_ node.ConsentChanges, err error) {
	c := &comparison{present: Of(o.Node, present), restored: Of(o.Node, restored)}
	c.changes.Renewed = map[string][]string{}
	c.changes.Unsubscribed = map[string][]string{}
	for i := range restored.Channels {
		definition := &restored.Channels[i]
		err = cmp.Or(err, c.compareChannel(ctx, definition, inBackup(definition.Name)))
	}
	err = cmp.Or(err, c.findMergers(ctx))
	return c.changes, err
}

// sortedKeys is a set of persons and addresses, which may have all of a base.
type sortedKeys []int64

func (keys sortedKeys) has(key int64) bool {
	_, found := slices.BinarySearch(keys, key)
	return found
}

// addressBook has the keys of the contacts that have an address, sorted by person.
type addressBook []addressEntry

type addressEntry struct{ person, address int64 }

func byPerson(a, b addressEntry) int { return cmp.Compare(a.person, b.person) }

func (ch *channel) readAddressBook(ctx context.Context) (book addressBook, _ error) {
	err := ch.scan(ctx, nil, func(_ string, c contact) {
		if c.Address.Key != 0 {
			book = append(book, addressEntry{c.Person, c.Address.Key})
		}
	})
	slices.SortFunc(book, byPerson)
	return book, err
}

// hasElsewhere says whether the book has a contact under another address.
func (book addressBook) hasElsewhere(c contact) bool {
	i, found := slices.BinarySearchFunc(book, addressEntry{person: c.Person}, byPerson)
	return found && book[i].address != c.Address.Key
}

// readNoes returns all persons, and the persons and addresses whose consent says no. The no of an address stands for a deleted contact
// that is back under another id, which cannot be one that the backup has elsewhere.
func (ch *channel) readNoes(ctx context.Context, inBackup addressBook) (persons, noes sortedKeys, _ error) {
	err := ch.scan(ctx, nil, func(_ string, c contact) {
		persons = append(persons, c.Person)
		if c.answer != no {
			return
		}
		noes = append(noes, c.Person)
		if c.Address.Key != 0 && ch.hasDeclines() && !inBackup.hasElsewhere(c) {
			noes = append(noes, c.Address.Key)
		}
	})
	slices.Sort(persons)
	slices.Sort(noes)
	return persons, noes, err
}

// compareChannel reads both bases by the restored definition, which is the later one.
func (c *comparison) compareChannel(ctx context.Context, definition *schema.Segment, inBackup *tables.Table) error {
	present, restored := &channel{Record: c.present, definition: definition}, &channel{Record: c.restored, definition: definition}
	if err := cmp.Or(present.bind(), restored.bind()); err != nil {
		return err
	}
	addresses, err := restored.readAddressBook(ctx)
	if err != nil {
		return err
	}
	persons, noes, err := present.readNoes(ctx, addresses)
	if err != nil {
		return err
	}
	e := c.restored.newEdit(definition.Name)
	err = restored.scan(ctx, nil, func(id string, was contact) {
		if was.answer != yes {
			return
		}
		isAbsent := !persons.has(was.Person)
		if isAbsent && was.Address.Key != 0 {
			c.absent = append(c.absent, strings.Clone(id))
		}
		switch {
		case restored.hasWithdrawn(e, was), e.hasTakenBackNo(was.Person):
		case noes.has(was.Person), isAbsent && noes.has(was.Address.Key):
			if !restored.renewWithdrawal(e, was, inBackup) {
				restored.withdraw(e, was.Recipient, true)
			}
		case e.wasRenewed(was, inBackup) && !restored.refuses(e, was):
			c.changes.Renewed[e.name] = append(c.changes.Renewed[e.name], strings.Clone(id))
		}
	})
	err = cmp.Or(err, c.keepUnwatchedNoes(ctx, e, present, restored, persons, addresses))
	c.changes.Missing = append(c.changes.Missing, catalog.ChangeOfRefusals(e.name, e.rows()))
	return err
}

func isWithdrawn(c tables.Choice) bool { return c.Kind == tables.Withdrawal && !c.IsDeclined() }

func (ch *channel) refuses(e *edit, c contact) bool {
	return len(e.standing(c.Recipient).InScopeOf(ch.definition).Refusals()) > 0
}

func (ch *channel) hasWithdrawn(e *edit, c contact) bool {
	return slices.ContainsFunc(e.choices(c.Person).InScopeOf(ch.definition).Standing(c.Address.Medium), isWithdrawn)
}

// wasRenewed says whether the withdrawal of a contact has ended only because its consent was written as true after a backup.
func (e *edit) wasRenewed(c contact, inBackup *tables.Table) bool {
	choices := e.choices(c.Person)
	choices.All = slices.DeleteFunc(slices.Clone(choices.All), func(later tables.Choice) bool {
		return later.Kind == tables.Consent && later.Topic != byLeaving
	})
	choices = choices.With(inBackup.Choices(c.Person).All...)
	return slices.ContainsFunc(choices.Standing(c.Address.Medium), isWithdrawn)
}

func (c *comparison) findMergers(ctx context.Context) error {
	slices.Sort(c.absent)
	e := c.restored.newEdit(commonTable)
	e.clock-- // these merges precede the restore, which may undo them in this very millisecond
	for ids := range slices.Chunk(slices.Compact(c.absent), ReportsAtOnce) {
		current, err := identity.Of(c.present.node, c.present.schema()).Current(linearizable(ctx), ids)
		if err != nil {
			return err
		}
		for i, id := range ids {
			if current[i] != id {
				e.noteMerger(id, current[i])
			}
		}
	}
	c.changes.Missing = append(c.changes.Missing, catalog.ChangeOfRefusals(e.name, e.rows()))
	return nil
}
