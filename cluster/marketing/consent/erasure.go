package consent

import (
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/catalog/reach"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/storage/schema"
)

// An erasure takes some ids out of all facts. What stands stays with their addresses, and with the contacts that a restore has separated
// from them. It is the only rewriting of the record.

// BeforeErasure implements node.WriteObserver.
func (o Observer) BeforeErasure(ctx context.Context, sch *schema.Schema, ids [][]byte) error {
	r := Of(o.Node, sch)
	if err := o.Node.SyncCatalog(ctx); err != nil || tableNames(r.schema()) == nil {
		return err
	}
	if isDone, err := r.tryOldWriter(func() error { return r.leaveToAddresses(ctx, ids, true) }); isDone {
		return err
	}
	var q erasureRequest
	for _, id := range ids {
		q.Persons = append(q.Persons, scalar.PersonKey(id))
	}
	_, err := r.call(ctx, q)
	return err
}

type erasureRequest struct{ Persons []int64 }

func (q erasureRequest) apply(d *draft, _ *reply) error {
	return d.erase(slices.DeleteFunc(slices.Clone(q.Persons), func(person int64) bool { return !d.stored.HasChoices(person) }))
}

func (d *draft) erase(persons []int64) error {
	slices.Sort(persons)
	for page := range slices.Chunk(persons, pageSizeOf(d.ctx)) {
		var kin []int64
		for _, person := range page {
			kin = append(kin, d.record().PresentKin(person)...)
		}
		for _, v := range d.views {
			if err := v.loadPersons(d.ctx, kin); err != nil {
				return err
			}
		}
		for _, person := range page {
			if len(d.row(person)) > 0 {
				// The other ids of the person go now if they go at all, since only their links lead to their addresses.
				d.erasePerson(slices.DeleteFunc(d.record().PresentKin(person), func(id int64) bool { return !sortedKeys(persons).has(id) }))
			}
			if err := d.flushIfFull(); err != nil {
				return err
			}
		}
	}
	return nil
}

func (d *draft) erasePerson(ids []int64) {
	keys := d.record().Kin(ids[0])
	for _, id := range ids {
		for _, f := range d.row(id) {
			keys = append(keys, f.Address)
		}
		for _, v := range d.views {
			keys = append(keys, v.byPerson[id].Address.Key)
		}
	}
	slices.Sort(keys)
	keys = slices.DeleteFunc(slices.Compact(keys), func(key int64) bool { return key == 0 })
	var left []tables.Fact
	for _, key := range keys {
		if key > 0 {
			left = append(left, d.leftAtAddress(key, ids)...)
		} else if !slices.Contains(ids, key) {
			left = append(left, d.leftWithKin(key, ids)...)
		}
	}
	for _, key := range keys {
		for _, id := range ids {
			erasure := tables.Fact{Kind: tables.Erasure, Person: id}
			if _, hasPerson := d.row(key).With(key, erasure); hasPerson {
				d.erasures = append(d.erasures, tables.Facts{erasure}.Row(key))
				d.addTo(key, erasure)
			}
		}
	}
	for _, f := range left {
		d.add(f)
	}
	d.dirty = append(d.dirty, keys...)
	for _, name := range oldTableNames(d.schema()) { // a definition that was never stored may have left a cache
		for i := 0; i < len(ids) && d.view(name) == nil; i++ {
			d.cache(d.schema().Refusals(name), d.table(name), ids[i], nil)
		}
	}
}

// leftAtAddress returns the facts that keep an address as it is, once some ids are gone.
func (d *draft) leftAtAddress(address int64, ids []int64) (left []tables.Fact) {
	d.nextSerial()
	for _, f := range d.row(address) {
		// One that lifts may be taken back on a channel, and its tombstone follows it.
		if f.Lifts() && slices.Contains(ids, f.Person) && (!f.Is(tables.TakesBack) || f.Channel != "") {
			left = append(left, anonymous(f, address))
		}
	}
	return append(left, d.standingOnEach(func(channel string) (standing []tables.Fact) {
		var holders []reach.Holder
		for _, id := range ids {
			for _, v := range d.views {
				if h := v.byPerson[id]; h.Address.Key == address && (channel == "" || channel == v.name()) {
					holders = append(holders, reach.Holder{Person: id, Medium: h.Address.Medium})
				}
			}
		}
		for _, f := range d.row(address) { // a deleted contact keeps its last address
			if f.Kind == tables.Deletion && slices.Contains(ids, f.Person) && d.record().IsDeletedBy(&f) {
				holders = append(holders, reach.Holder{Person: f.Person, Medium: f.Medium})
			}
		}
		for _, f := range d.record().On(channel).Closing(address, holders) {
			if !slices.Contains(ids, f.Person) && (f.Address == address || len(holders) == 0) {
				continue
			}
			if f.Kind == tables.Withdrawal { // an earlier yes of another contact at the address was no answer to it
				f.Serial, f.FoldedSince = d.Serial, 0
			}
			standing = append(standing, anonymous(f, address))
		}
		return standing
	})...)
}

// anonymous returns a fact as one of an address alone.
func anonymous(f tables.Fact, address int64) tables.Fact {
	if f.Person == 0 {
		return f
	}
	f.Person, f.Other, f.Address = 0, 0, address
	f.Traits &^= tables.OnlyPerson | tables.OnlyAddress | tables.Guessed | tables.OfDeleted | tables.Awaited | consenting
	f.Traits |= traitIf(f.Kind == tables.Subscribe, tables.Guessed)
	return f
}

// leftWithKin returns the refusals of some ids that stand against another.
func (d *draft) leftWithKin(person int64, ids []int64) []tables.Fact {
	return d.standingOnEach(func(channel string) (standing []tables.Fact) {
		for _, f := range d.record().On(channel).AgainstAnywhere(person) {
			if slices.Contains(ids, f.Person) {
				f.Person, f.Other, f.Address, f.Traits = person, 0, 0, f.Traits&^tables.Awaited|tables.OnlyPerson
				standing = append(standing, f)
			}
		}
		return standing
	})
}

// standingOnEach returns the facts and the tombstones by which some refusals stand on each channel, and no others do.
func (d *draft) standingOnEach(standingOn func(channel string) []tables.Fact) []tables.Fact {
	general := standingOn("")
	all := slices.Clone(general)
	for _, name := range tableNames(d.schema())[1:] {
		all = append(all, differencesOn(name, general, standingOn(name))...)
	}
	return all
}

// differencesOn returns what must be stored beside the general facts so that exactly the wanted ones stand on a channel:
// a tombstone for each general fact that is not wanted, and a fact of the channel for each wanted one that is not general.
func differencesOn(channel string, general, wanted []tables.Fact) (differences []tables.Fact) {
	for _, f := range general {
		if !slices.Contains(wanted, f) {
			differences = append(differences, f.TakenBackOn(channel))
		}
	}
	for _, f := range wanted {
		if !slices.Contains(general, f) {
			f.Channel = channel
			differences = append(differences, f)
		}
	}
	return differences
}
