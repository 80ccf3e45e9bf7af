package consent

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/reach"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/storage/schema"
)

// comparison finds what a restore would undo although the record does not have it: noes that no channel saw as a yes, and merges that
// none saw.
type comparison struct {
	present, restored Record
	facts             reach.Record // of the restored base
	clock, serial     int64
	missing           []tables.Fact
	unsubscribed      map[string][]string
	absent            []string // the restored contacts that the present base lacks
}

// CompareConsents implements node.WriteObserver. With an error it returns what it has found nevertheless.
func (o Observer) CompareConsents(ctx context.Context, present, restored *schema.Schema) (changes node.ConsentChanges, _ error) {
	c := &comparison{present: Of(o.Node, present), restored: Of(o.Node, restored), clock: o.Node.Clock(present), unsubscribed: map[string][]string{}}
	a, err := c.restored.call(silently(ctx), restoreRequest{})
	if err != nil {
		return changes, err
	}
	c.facts, c.serial = c.restored.facts().Record, max(a.Serial+1, c.clock*tables.SerialsPerMs)
	for i := range restored.Channels {
		err = cmp.Or(err, c.compareChannel(ctx, &restored.Channels[i]))
	}
	err = cmp.Or(err, c.findMergers(ctx))
	var rows []tables.Row
	for _, f := range c.missing {
		for _, key := range f.Keys() {
			if key != 0 {
				rows = append(rows, tables.Facts{f}.Row(key))
			}
		}
	}
	return node.ConsentChanges{Missing: catalog.ChangeOfRefusals(tables.FactsTable, rows), Unsubscribed: c.unsubscribed}, err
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

func (book addressBook) has(person int64) bool {
	_, found := slices.BinarySearchFunc(book, addressEntry{person: person}, byPerson)
	return found
}

// hasElsewhere says whether the book has a contact under another address.
func (book addressBook) hasElsewhere(c contact) bool {
	i, found := slices.BinarySearchFunc(book, addressEntry{person: c.Person}, byPerson)
	return found && book[i].address != c.Address.Key
}

// readNoes returns all persons, and the persons and addresses whose consent says no. The no of an address stands for a deleted contact
// that is back under another id, which cannot be one that the backup has elsewhere. declined has the addresses that a contact closes
// whom the backup lacks.
func (ch *channel) readNoes(ctx context.Context, inBackup addressBook) (persons, noes, declined sortedKeys, _ error) {
	cache := ch.refusals()
	err := ch.scan(ctx, nil, func(_ string, c contact) {
		persons = append(persons, c.Person)
		if c.answer != no {
			return
		}
		noes = append(noes, c.Person)
		if c.Address.Key != 0 && ch.hasDeclines() && !inBackup.hasElsewhere(c) {
			noes = append(noes, c.Address.Key)
		}
		if !inBackup.has(c.Person) && slices.ContainsFunc(cache.Choices(c.Address.Key).All, tables.Choice.IsDeclined) {
			declined = append(declined, c.Address.Key)
		}
	})
	slices.Sort(persons)
	slices.Sort(noes)
	slices.Sort(declined)
	return persons, noes, declined, err
}

// compareChannel reads both bases by the restored definition, which is the later one.
func (c *comparison) compareChannel(ctx context.Context, definition *schema.Segment) error {
	present, restored := &channel{Record: c.present, definition: definition}, &channel{Record: c.restored, definition: definition}
	if err := cmp.Or(present.bind(), restored.bind()); err != nil {
		return err
	}
	addresses, err := restored.readAddressBook(ctx)
	if err != nil {
		return err
	}
	persons, noes, declined, err := present.readNoes(ctx, addresses)
	if err != nil {
		return err
	}
	err = restored.scan(ctx, nil, func(id string, was contact) {
		if was.answer != yes {
			return
		}
		isAbsent := !persons.has(was.Person)
		if isAbsent && was.Address.Key != 0 {
			c.absent = append(c.absent, strings.Clone(id))
		}
		if !noes.has(was.Person) && (!isAbsent || !noes.has(was.Address.Key)) {
			if declined.has(was.Address.Key) {
				c.keepDecline(restored, id, was)
			}
			return
		}
		if stands, isTakenBack := c.withdrawalOf(definition, was, 0); !stands && !isTakenBack {
			c.addRefusal(definition, tables.Fact{Kind: tables.Withdrawal, Reason: tables.ReasonWithdrawn, Topic: restored.topic}, was)
		}
	})
	return cmp.Or(err, c.keepUnwatchedNoes(ctx, present, restored, persons, addresses))
}

// keepDecline closes the address of a contact whose duplicate has said no, and is about to go. That may have been the same person.
func (c *comparison) keepDecline(ch *channel, id string, was contact) {
	if len(c.facts.On(ch.definition.Name).Refusals(was.Recipient, nil, false)) == 0 {
		was.Person = 0
		c.addRefusal(ch.definition, tables.Fact{Kind: tables.Withdrawal, Reason: tables.ReasonKeptByRestore}, was)
		c.unsubscribed[ch.definition.Name] = append(c.unsubscribed[ch.definition.Name], strings.Clone(id))
	}
}

// withdrawalOf says whether one stands against a contact, and whether their last was taken back. part is tables.OfRows or 0.
func (c *comparison) withdrawalOf(definition *schema.Segment, was contact, part tables.Traits) (stands, isTakenBack bool) {
	isOfPart := func(f tables.Fact) bool {
		return f.Kind == tables.Withdrawal && f.Traits&tables.OfRows == part && f.Channel == definition.Name
	}
	var last tables.Fact
	for _, f := range c.facts(was.Person) {
		if isOfPart(f) {
			last = f
		}
	}
	person := scalar.Recipient{Person: was.Person, Address: scalar.Address{Medium: was.Address.Medium}}
	standing := c.facts.On(definition.Name).Refusals(person, nil, definition.ConsentOfContact)
	return slices.ContainsFunc(standing, isOfPart), last.Is(tables.TakesBack)
}

// addRefusal dates one so that it overrules all choices of its contact.
func (c *comparison) addRefusal(definition *schema.Segment, f tables.Fact, was contact) {
	f.Channel, f.Person, f.Address, f.Medium, f.Serial = definition.Name, was.Person, was.Address.Key, was.Address.Medium, c.serial
	f.Time = timeAsLatest(c.facts, c.clock, &f, []int64{f.Person, f.Address})
	c.missing = append(c.missing, f)
}

func (c *comparison) findMergers(ctx context.Context) error {
	slices.Sort(c.absent)
	for ids := range slices.Chunk(slices.Compact(c.absent), ReportsAtOnce) {
		current, err := identity.Of(c.present.node, c.present.schema()).Current(linearizable(ctx), ids)
		if err != nil {
			return err
		}
		for i, id := range ids {
			if source, target := personKey(id), personKey(current[i]); !slices.Contains(c.facts.PresentKin(source), target) {
				c.missing = append(c.missing, tables.Fact{Kind: tables.Merger, Person: source, Other: target, Time: c.clock, Serial: c.serial})
			}
		}
	}
	return nil
}
