package consent

import (
	"slices"

	"github.com/musterdb/muster/cluster/catalog/tables"
)

// One choice is stored under its person and under each address that they have had since. A listing shows it once for each contact whom
// it concerns, and once without a contact where it concerns none.

// place is where a copy of a choice is stored: the key of a row, and the index among its at most 64 choices.
type place struct {
	key   int64
	index int
}

// places is a set, with a bit for each index.
type places map[int64]uint64

func (ps places) has(p place) bool { return ps[p.key]>>p.index&1 != 0 }

func (ps places) add(more []place) {
	for _, p := range more {
		ps[p.key] |= 1 << p.index
	}
}

// listedChoice is a row of names.ChoicesTable.
type listedChoice struct {
	tables.Choice
	contact, address string
	stands           bool
	isOfPerson       bool
	isInherited      bool
	// isHidden marks what a merged or deleted contact has left, if other rows show its shared copies. It is taken back with those.
	isHidden bool

	own    []place // the copies in the person's row, and those in their name at addresses
	shared []place // those that are about whoever has the address
}

// isListed leaves out the record's own books.
func isListed(c tables.Choice) bool {
	isNote := c.Kind == tables.Consent && (c.Topic == byLeaving || c.Time == 0)
	return c.Kind.String() != "" && !isNote
}

// entries yields those of the contacts, and then what these have not shown.
func (t *listedTable) entries(yield func(*listedChoice) bool) {
	shown := places{}
	for _, c := range t.contacts {
		for _, e := range t.entriesOf(c) {
			shown.add(e.own)
			shown.add(e.shared)
			if !yield(e) {
				return
			}
		}
	}
	if t.isPartial {
		return
	}
	for key, row := range t.stored.AllChoices() {
		var rest []*listedChoice
		if !row.OfPerson {
			rest = t.entriesOfAddress(key, row, shown)
		} else if shown[key] == 0 && key != tables.UpgradedKey {
			rest = t.entriesOfAbsent(key)
		}
		for _, e := range rest {
			if !yield(e) {
				return
			}
		}
	}
}

func (t *listedTable) entriesOf(c listedContact) []*listedChoice {
	row := t.stored.Choices(c.person)
	all := t.entriesOfPerson(c, row)
	t.addFormerAddresses(all, c, row)
	for _, a := range c.addresses {
		for _, key := range a.keys() {
			all = t.addPresentAddress(all, key, a.text)
		}
	}
	for _, e := range all {
		e.contact = c.id
		if t.definition != nil && c.addresses != nil {
			e.address = c.addresses[0].text
		}
	}
	return all
}

// entriesOfPerson groups the copies in a person's row.
func (t *listedTable) entriesOfPerson(c listedContact, row tables.Choices) (all []*listedChoice) {
	var standing []tables.Choice
	if t.definition != nil && c.addresses != nil {
		standing = row.InScopeOf(t.definition).Standing(c.addresses[0].Medium)
	} else {
		standing = row.InScopeOf(t.definition).StandingAnywhere()
	}
	for i, stored := range row.All {
		if !isListed(stored) {
			continue
		}
		at := slices.IndexFunc(all, func(e *listedChoice) bool { return e.IsCopyOf(stored) })
		if at < 0 {
			at = len(all)
			all = append(all, &listedChoice{Choice: stored, isOfPerson: !stored.IsOfAddress(), isInherited: isInherited(stored, row)})
		}
		all[at].own = append(all[at].own, place{c.person, i})
		all[at].stands = all[at].stands || slices.Contains(standing, stored)
	}
	return all
}

// isInherited says whether a person has a refusal only because data format 16 gave them those of their first address.
func isInherited(c tables.Choice, row tables.Choices) (inherited bool) {
	for _, stored := range row.All {
		if !stored.IsCopyOf(c) || stored.Stay != 0 {
			continue
		}
		if !stored.IsAdopted {
			return false
		}
		inherited = true
	}
	return inherited
}

// addFormerAddresses gives a person's entries the copies under any of their ids, at all addresses that their row names.
func (t *listedTable) addFormerAddresses(all []*listedChoice, c listedContact, row tables.Choices) {
	var keys []int64
	ids := []int64{c.person}
	for _, stored := range row.WithoutMergers().All {
		if stored.Person != 0 {
			keys = append(keys, stored.Address)
			ids = append(ids, stored.Person)
		}
	}
	slices.Sort(keys)
	for _, key := range slices.Compact(keys) {
		for i, stored := range t.stored.Choices(key).All {
			at := slices.IndexFunc(all, func(e *listedChoice) bool { return e.IsCopyOf(stored) })
			if at >= 0 && slices.Contains(ids, stored.Person) {
				all[at].own = append(all[at].own, place{key, i})
			}
		}
	}
}

// addPresentAddress adds the choices at a contact's address. Of those in the names of others, only standing refusals concern it.
func (t *listedTable) addPresentAddress(all []*listedChoice, key int64, address string) []*listedChoice {
	row := t.stored.Choices(key)
	standing := row.InScopeOf(t.definition).StandingAnywhere()
	for i, stored := range row.All {
		here := place{key, i}
		stands := slices.Contains(standing, stored)
		at := slices.IndexFunc(all, func(e *listedChoice) bool { return slices.Contains(e.own, here) })
		if at < 0 {
			if !isListed(stored) || stored.Person != 0 && !stands {
				continue
			}
			// The address keeps its refusal when an inherited copy is taken back, so these are two rows.
			at = slices.IndexFunc(all, func(e *listedChoice) bool { return e.IsCopyOf(stored) && !e.isInherited })
			if at < 0 {
				at = len(all)
				all = append(all, &listedChoice{Choice: stored})
			}
			all[at].shared = append(all[at].shared, here)
		}
		all[at].address = address
		all[at].stands = all[at].stands || stands
	}
	return all
}

// entriesOfAddress returns the choices at an address that no contact has shown.
func (t *listedTable) entriesOfAddress(key int64, row tables.Choices, shown places) (all []*listedChoice) {
	for i, stored := range row.All {
		if here := (place{key, i}); isListed(stored) && !shown.has(here) {
			stands := slices.Contains(row.InScopeOf(t.definition).StandingAnywhere(), stored)
			all = append(all, &listedChoice{Choice: stored, stands: stands, shared: []place{here}})
		}
	}
	return all
}

// entriesOfAbsent returns the choices under an id that no contact has. A load or a restore may bring that contact back.
func (t *listedTable) entriesOfAbsent(person int64) []*listedChoice {
	row := t.stored.Choices(person)
	all := t.entriesOfPerson(listedContact{person: person}, row)
	for _, e := range all {
		var brought []place
		for _, p := range e.own {
			own := row.All[p.index]
			for i, stored := range t.stored.Choices(own.Address).All {
				switch {
				case !stored.IsCopyOf(own), stored.Person != 0 && stored.Person != own.Person:
				case !e.isInherited:
					e.shared = append(e.shared, place{own.Address, i})
				case own.Stay != 0 && stored.IsAdopted:
					brought = append(brought, place{own.Address, i})
				}
			}
		}
		e.own = append(e.own, brought...)
		e.isHidden = e.shared != nil
	}
	return all
}
