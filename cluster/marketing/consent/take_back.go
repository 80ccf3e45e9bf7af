package consent

import (
	"context"
	"maps"
	"slices"

	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/storage/schema"
)

// Undo takes back some rows of a listing. A copy that several rows show goes with the row of its person, or else only with all of them.
type Undo struct {
	ByKind map[string]int // the chosen rows
	Shared int            // those of them that stay at their address, because another contact's row was not chosen
	Folded int            // those that stand for several statements

	// These count a contact once for each declared channel.
	Freed        int // no refusal stands any more
	StillRefused int
	RefusedAgain int

	record Record
	tables []tableUndo
}

type tableUndo struct {
	*listedTable
	removed   places
	refused   []string                 // the contacts that lose a choice, and refuse afterwards
	addresses map[int64]scalar.Address // of these, by person
}

// PrepareUndo returns when the record can take choices back.
func (r Record) PrepareUndo(ctx context.Context) error {
	if tableNames(r.base) == nil {
		return nil
	}
	return r.awaitUpgrade(ctx)
}

// PlanUndo changes nothing. The listing must have all contacts.
func (r Record) PlanUndo(l Listing, isChosen func(row []schema.Value) bool) *Undo {
	u := &Undo{ByKind: map[string]int{}, record: r}
	for _, t := range l {
		undo := tableUndo{listedTable: t, removed: u.choose(t, isChosen)}
		if t.definition != nil {
			u.countContacts(&undo)
		}
		u.tables = append(u.tables, undo)
	}
	return u
}

// choose returns the copies that go.
func (u *Undo) choose(t *listedTable, isChosen func([]schema.Value) bool) places {
	removed, kept := places{}, places{}
	var shared [][]place
	var hidden []*listedChoice
	var values []schema.Value
	for e := range t.entries {
		values = e.appendValues(values[:0], t.name)
		switch {
		case e.isHidden:
			hidden = append(hidden, e)
		case isChosen(values):
			u.ByKind[e.Kind.String()]++
			if e.SpansRecordings() {
				u.Folded++
			}
			removed.add(e.own)
			shared = append(shared, e.shared)
		default:
			kept.add(e.own)
			kept.add(e.shared)
		}
	}
	stays := func(p place) bool { return kept.has(p) && !removed.has(p) }
	for _, some := range shared {
		if slices.ContainsFunc(some, stays) {
			u.Shared++
		}
		removed.add(slices.DeleteFunc(some, stays))
	}
	for _, e := range hidden {
		if !slices.ContainsFunc(e.shared, stays) {
			removed.add(e.own)
		}
	}
	return removed
}

func (t tableUndo) tombstones(key int64) (all []tables.Choice) {
	for i, c := range t.stored.Choices(key).All {
		if t.removed.has(place{key, i}) {
			all = append(all, c.Tombstone())
		}
	}
	return all
}

// countContacts also finds those that refuse afterwards.
func (u *Undo) countContacts(t *tableUndo) {
	t.addresses = map[int64]scalar.Address{}
	for _, c := range t.contacts {
		r := scalar.Recipient{Person: c.person}
		if c.addresses != nil {
			r.Address = c.addresses[0].Address
		}
		if t.removed[r.Person]|t.removed[r.Address.Key]|t.removed[r.Address.Spelled] == 0 {
			continue
		}
		before := t.stored.Standing(r).InScopeOf(t.definition)
		after := before
		after.Person = after.Person.With(t.tombstones(r.Person)...)
		for _, key := range (listedAddress{Address: r.Address}).keys() {
			after.Address = after.Address.With(t.tombstones(key)...)
		}
		didRefuse, refuses := len(before.Refusals()) > 0, len(after.Refusals()) > 0
		switch {
		case didRefuse && refuses:
			u.StillRefused++
		case didRefuse:
			u.Freed++
		case refuses:
			u.RefusedAgain++
		}
		if refuses {
			t.refused = append(t.refused, c.id)
			t.addresses[r.Person] = r.Address
		}
	}
}

// Store takes the choices back, a page at a time. If it fails, the same condition finds the rest.
func (u *Undo) Store(ctx context.Context) error {
	for _, t := range u.tables {
		// Persons have negative keys. They go last, because their copies at addresses are found through them.
		keys := slices.Sorted(maps.Keys(t.removed))
		slices.Reverse(keys)
		if err := u.record.editKeys(ctx, t.name, keys, t.takeBack); err != nil {
			return err
		}
		if err := u.record.blockPresentAddresses(ctx, t.name, t.refused); err != nil {
			return err
		}
	}
	return nil
}

// takeBack changes one row. An edit ignores tombstones that remove nothing, so a person who was erased meanwhile gets none.
func (t tableUndo) takeBack(e *edit, key int64) {
	e.add(key, t.tombstones(key)...)
	// This belongs to the same edit, because a repetition no longer finds the person.
	if address, refuses := t.addresses[key]; refuses {
		e.bringRefusals(scalar.Recipient{Person: key, Address: address}, true)
	}
}

// blockPresentAddresses brings the refusals that stand again to the addresses that some contacts have got during the undo.
func (r Record) blockPresentAddresses(ctx context.Context, table string, ids []string) error {
	ch, err := r.declared(table)
	if err != nil || ch == nil {
		return err
	}
	for page := range slices.Chunk(ids, pageSizeOf(ctx)) {
		if err := ch.editPage(ctx, page, func(e *edit, c contact) { e.bringRefusals(c.Recipient, true) }); err != nil {
			return err
		}
	}
	return nil
}

// hasTakenBackNo says whether the last that the record has seen of a person's consent is a withdrawal which was taken back.
func (e *edit) hasTakenBackNo(person int64) bool {
	row := e.choices(person)
	return slices.ContainsFunc(row.TakenBack, func(tombstone tables.Choice) bool {
		isLater := func(c tables.Choice) bool { return c.IsConsentValue() && c.Time > tombstone.Time }
		return isWithdrawn(tombstone) && !slices.ContainsFunc(row.All, isLater)
	})
}
