package consent

import (
	"context"
	"iter"
	"slices"
	"strconv"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/reach"
	"github.com/musterdb/muster/cluster/catalog/tables"
)

// A dump has each row of the record as a text, which UNSUBSCRIBE ADDRESS takes in place of an address. The table of all channels has the
// general facts, and each other table has how its channel differs from these.
//
// The dump may be the template for a base in which other people have the same ids. So the row of an address names nobody, and the facts of
// a person are tables.Awaited: they count once a contact has both that id and one of the person's addresses. Only a person whose
// contact has no address, or of whom none is known, is recognised by the id alone.

const (
	dumpedMark = "muster-choices:"
	// dumpedFactsMark precedes the facts of a row. It is no character of base64url, in which 0.3.0 has written the choices of a row.
	dumpedFactsMark = "."
)

// dump is a record, and what its persons' contacts add to it.
type dump struct {
	facts storedFacts
	keys  []int64 // sorted
	// decoded has the rows that were read for the key at hand. The rules read each of them many times.
	decoded map[int64]tables.Facts
	// holders has those of the persons who have a contact, by the Channel of the facts and by address.
	holders   map[string]map[int64][]reach.Holder
	addresses map[int64][]int64 // by person, on all channels; it has each person who has a contact
}

// Dump yields the name of each table with the texts of its rows, a part at a time. rows belongs to the record's schema.
func (r Record) Dump(ctx context.Context, rows catalog.Tables) (iter.Seq2[string, []string], error) {
	const bytesAtOnce = 256 << 10
	d := &dump{facts: factsIn(r.base, rows), holders: map[string]map[int64][]reach.Holder{"": {}}, addresses: map[int64][]int64{}}
	d.keys = slices.Sorted(d.facts.keys)
	if err := d.readContacts(ctx, r); err != nil {
		return nil, err
	}
	d.decodeOnce()
	return func(yield func(string, []string) bool) {
		hasRows := false
		for _, name := range slices.Sorted(slices.Values(tableNames(r.base))) {
			var texts []string
			size := 0
			for _, key := range d.keys {
				row := d.row(channelOf(name), key)
				if len(row) == 0 {
					continue
				}
				if size > bytesAtOnce {
					if !yield(name, texts) {
						return
					}
					texts, size = nil, 0
				}
				text := dumpedText(key, row)
				texts, size, hasRows = append(texts, text), size+len(text), true
			}
			// Without a table, the channel would count as new, and so would not get the general refusals that the others have lifted.
			if texts == nil && hasRows {
				texts = []string{dumpedText(0, nil)}
			}
			if texts != nil && !yield(name, texts) {
				return
			}
		}
	}, nil
}

func (d *dump) decodeOnce() {
	stored := d.facts.Record
	d.decoded = map[int64]tables.Facts{}
	d.facts.Record = func(key int64) tables.Facts {
		row, isDecoded := d.decoded[key]
		if !isDecoded {
			row = stored(key)
			d.decoded[key] = row
		}
		return row
	}
}

func dumpedText(key int64, row tables.Facts) string {
	return dumpedMark + strconv.FormatInt(key, 10) + ":" + dumpedFactsMark + row.Encode(key)
}

// readContacts finds the present addresses of the persons, which the record need not have.
func (d *dump) readContacts(ctx context.Context, r Record) error {
	persons := sortedKeys(slices.DeleteFunc(slices.Clone(personsAmong(d.keys)), d.isOnlyAwaited))
	if len(persons) == 0 {
		return nil
	}
	channels, err := r.channels()
	if err != nil {
		return err
	}
	scanned := map[string]map[int64][]reach.Holder{} // by the name of the address
	for _, ch := range channels {
		holders, isScanned := scanned[ch.definition.Address]
		if !isScanned {
			holders = map[int64][]reach.Holder{}
			err := ch.scan(ctx, nil, func(_ string, c contact) {
				if persons.has(c.Person) {
					d.addContact(c, holders)
				}
			})
			if err != nil {
				return err
			}
		}
		scanned[ch.definition.Address], d.holders[ch.definition.Name] = holders, holders
	}
	for address := range d.holders[""] {
		d.keys = append(d.keys, address)
	}
	slices.Sort(d.keys)
	d.keys = slices.Compact(d.keys)
	return nil
}

// addContact takes the holders of one channel.
func (d *dump) addContact(c contact, holders map[int64][]reach.Holder) {
	addresses := d.addresses[c.Person]
	if at := c.Address.Key; at != 0 {
		holder := reach.Holder{Person: c.Person, Medium: c.Address.Medium}
		holders[at], d.holders[""][at] = append(holders[at], holder), append(d.holders[""][at], holder)
		addresses = append(addresses, at)
	}
	d.addresses[c.Person] = addresses
}

// isOnlyAwaited says whether all choices under an id are from an earlier dump, whose person has not come. A contact with that id is
// somebody else.
func (d *dump) isOnlyAwaited(person int64) bool {
	row := d.facts.Record(person)
	isOwn := func(f tables.Fact) bool { return !f.Is(tables.Awaited) && (f.Refuses() || f.Lifts() || f.IsLink()) }
	return row.IsAwaiting() && !slices.ContainsFunc(row, isOwn)
}

// row returns the facts of a key in the table of a channel. They do not name that channel, since their statement does.
func (d *dump) row(channel string, key int64) []tables.Fact {
	clear(d.decoded)
	choicesOn := d.choicesAt
	if key < 0 {
		choicesOn = d.choicesOf
	}
	row := choicesOn("", key)
	if channel != "" {
		row = differencesOn(channel, row, choicesOn(channel, key))
	}
	for i := range row {
		row[i].Channel = ""
	}
	if key > 0 || len(row) == 0 {
		return row
	}
	return d.awaiting(key, row)
}

// choicesAt returns those that count at an address, including the refusals that its holders have brought.
func (d *dump) choicesAt(channel string, address int64) []tables.Fact {
	rules := d.facts.On(channel)
	var lifts, refusals []tables.Fact
	for f := range rules.Facts(address) {
		if f.Lifts() {
			lifts = append(lifts, withoutChannel(anonymous(*f, address)))
		} else if f.Refuses() {
			refusals = append(refusals, withoutChannel(anonymous(*f, address)))
		}
	}
	// A lifted refusal is history, which is kept if it stays lifted without what the dump leaves out.
	refusals = slices.DeleteFunc(refusals, func(f tables.Fact) bool { return rulesOfRow(address, lifts).StandsAtAddress(&f, nil) })
	for _, f := range rules.Closing(address, d.holders[channel][address]) {
		refusals = append(refusals, withoutChannel(anonymous(f, address)))
	}
	return append(lifts, refusals...)
}

// choicesOf returns those that count for a person, including the refusals that merges have brought.
func (d *dump) choicesOf(channel string, person int64) []tables.Fact {
	record := d.facts.Record
	if d.isOnlyAwaited(person) {
		record = record.With(tables.Fact{Kind: tables.Recognition, Person: person})
	}
	rules := record.On(channel)
	standing := slices.DeleteFunc(rules.AgainstAnywhere(person), func(f tables.Fact) bool { return f.Reason == tables.ReasonUnconfirmed })
	var lifts, refusals []tables.Fact
	for f := range rules.Facts(person) {
		// Under one id, it would lift a refusal that it does not lift across a merge.
		mayLiftMore := slices.ContainsFunc(standing, func(refusal tables.Fact) bool { return refusal.Person != person && refusal.Time < f.Time })
		if f.Lifts() && !mayLiftMore {
			lifts = append(lifts, ownedBy(person, *f))
		} else if f.Refuses() && f.Kind != tables.Block {
			refusals = append(refusals, ownedBy(person, *f))
		}
	}
	refusals = slices.DeleteFunc(refusals, func(f tables.Fact) bool { // as in choicesAt
		return len(rulesOfRow(person, append(slices.Clip(lifts), f)).AgainstAnywhere(person)) > 0
	})
	for _, f := range standing {
		refusals = append(refusals, ownedBy(person, f))
	}
	return append(lifts, refusals...)
}

// rulesOfRow reads a record that has a single row.
func rulesOfRow(key int64, row tables.Facts) *reach.Rules {
	return reach.Record(func(other int64) tables.Facts {
		if other != key {
			return nil
		}
		return row
	}).On("")
}

func withoutChannel(f tables.Fact) tables.Fact {
	f.Channel = ""
	return f
}

// ownedBy returns a fact under one of a person's ids as it counts without links and arrivals.
func ownedBy(person int64, f tables.Fact) tables.Fact {
	switch {
	case f.Kind == tables.Withdrawal && f.Person != person: // the yes with which the person is loaded again is no answer to it
		f.Other, f.Traits = f.Person, f.Traits|tables.Dropped
	case f.Is(tables.Guessed):
		f.Other = 0
	}
	f.Person, f.Traits = person, f.Traits&^(tables.OnlyAddress|tables.Awaited)
	// Any yes at its address ends a withdrawal that names nobody, so that row needs the person's too.
	f.Traits |= traitIf(f.Address != 0 && f.Kind != tables.Withdrawal, tables.OnlyPerson)
	return withoutChannel(f)
}

// awaiting has the facts of a person wait for a contact at one of their addresses, if any is known.
func (d *dump) awaiting(person int64, row []tables.Fact) []tables.Fact {
	addresses, hasContact := d.addresses[person]
	if hasContact && addresses == nil { // it will be loaded without the addresses that it once had
		for i := range row {
			row[i].Address, row[i].Traits = 0, row[i].Traits&^tables.OnlyPerson
		}
		return row
	}
	addresses = slices.Clone(addresses)
	stored, isOnlyAwaited := d.facts.Record(person), d.isOnlyAwaited(person)
	for _, f := range stored {
		if f.Address != 0 && (!stored.IsAwaiting() || f.Is(tables.Awaited) == isOnlyAwaited) {
			addresses = append(addresses, f.Address)
		}
	}
	for _, address := range addresses {
		if !slices.ContainsFunc(row, func(f tables.Fact) bool { return f.Address == address }) {
			row = append(row, tables.Fact{Kind: tables.Expectation, Traits: tables.OnlyPerson, Person: person, Address: address})
		}
	}
	for i := range row {
		row[i].Traits |= traitIf(len(addresses) > 0, tables.Awaited)
	}
	return row
}
