package consent

import (
	"cmp"
	"hash/maphash"
	"slices"

	"github.com/musterdb/muster/cluster/catalog/reach"
	"github.com/musterdb/muster/cluster/catalog/tables"
)

// A listing shows a report once for each contact whom it concerns, and once without a contact where it concerns none.

// factSet has the hashes of some facts.
type factSet map[uint64]struct{}

var factSeed = maphash.MakeSeed()

func (s factSet) has(f tables.Fact) bool {
	_, has := s[maphash.Comparable(factSeed, f)]
	return has
}

func (s factSet) add(facts []tables.Fact) {
	for _, f := range facts {
		s[maphash.Comparable(factSeed, f)] = struct{}{}
	}
}

// listedChoice is a row of names.ChoicesTable.
type listedChoice struct {
	tables.Fact
	contact, address string
	stands           bool
	isOfPerson       bool
	// isHidden marks what a deleted contact has left, if other rows show its shared facts. It is taken back with those.
	isHidden bool

	own []tables.Fact // in the person's name
	// shared are those about whoever has the address. A row without any fact shows what another holder's refusal or no does there.
	shared []tables.Fact
}

// isListed leaves out the record's own books.
func isListed(f *tables.Fact) bool { return f.Kind <= tables.Return && f.Kind.String() != "" }

// entries yields those of the contacts, and then what these have not shown.
func (t *listedTable) entries(yield func(*listedChoice) bool) {
	shown := factSet{}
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
	for key := range t.facts.keys {
		rest := t.entriesOfAbsent
		if key > 0 {
			rest = t.entriesOfAddress
		}
		for _, e := range rest(key, shown) {
			if !yield(e) {
				return
			}
		}
	}
}

func (t *listedTable) entriesOf(c listedContact) []*listedChoice {
	all := t.entriesOfPerson(c, t.facts.Kin(c.person))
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

func (t *listedTable) inScope(key int64, refusals []tables.Fact) []tables.Fact {
	if t.definition != nil && t.definition.ConsentOfContact {
		return tables.InContactScope(key, refusals)
	}
	return refusals
}

// entriesOfPerson groups the facts under some ids of a contact by their reports, the latest first.
func (t *listedTable) entriesOfPerson(c listedContact, ids []int64) (all []*listedChoice) {
	standing := t.rules.AgainstAnywhere(c.person)
	if t.definition != nil && c.addresses != nil {
		standing = t.rules.Against(c.person, c.addresses[0].Medium)
	}
	standing = t.inScope(c.person, standing)
	for _, id := range ids {
		for f := range t.rules.Facts(id) {
			isOfOtherMedium := t.definition != nil && c.addresses != nil && f.Is(tables.Guessed) && !f.IsFromProvider() && !reach.Covers(f, c.addresses[0].Medium)
			if !isListed(f) || !t.rules.Reaches(f, c.person) || isOfOtherMedium {
				continue
			}
			at := slices.IndexFunc(all, func(e *listedChoice) bool { return e.IsOfSameReport(f) })
			if at < 0 {
				at, all = len(all), append(all, &listedChoice{Fact: *f, isOfPerson: f.Kind != tables.Block && f.Kind != tables.Unblock})
			}
			e := all[at]
			e.own, e.stands = append(e.own, *f), e.stands || slices.Contains(standing, *f)
			for twin := range t.rules.Facts(f.Address) {
				if twin.Is(tables.OnlyAddress) && twin.IsOfSameReport(f) && (slices.Contains(ids, twin.Person) || twin.Person == f.Other) {
					e.own = append(e.own, *twin)
				}
			}
		}
	}
	slices.SortStableFunc(all, func(a, b *listedChoice) int { return cmp.Compare(b.Time, a.Time) })
	return all
}

// closing returns the refusals that stand at an address.
func (t *listedTable) closing(address int64) (standing []tables.Choice) {
	if t.definition != nil {
		return t.cache.Choices(address).InScopeOf(t.definition).StandingAnywhere()
	}
	for _, f := range t.rules.Closing(address, nil) {
		standing = append(standing, f.Choice(address))
	}
	return standing
}

func isSameRefusal(c tables.Choice, f *tables.Fact) bool {
	return c.Kind == f.Kind && c.MadeAt() == f.Time && c.Reason == f.Reason && c.Origin == f.Origin && c.Topic == f.Topic
}

// addPresentAddress adds the choices at a contact's address. Of those in the names of others, only standing refusals and opt-ins concern it.
func (t *listedTable) addPresentAddress(all []*listedChoice, key int64, address string) []*listedChoice {
	standing := t.closing(key)
	for f := range t.rules.Facts(key) {
		stands := slices.ContainsFunc(standing, func(c tables.Choice) bool { return isSameRefusal(c, f) })
		at := slices.IndexFunc(all, func(e *listedChoice) bool { return slices.Contains(e.own, *f) })
		if at < 0 {
			// The address keeps its refusal when an inherited copy is taken back, so these are two rows.
			at = slices.IndexFunc(all, func(e *listedChoice) bool { return e.IsOfSameReport(f) && !e.Is(tables.Inherited) })
			if !isListed(f) || f.Person != 0 && !stands && !f.Lifts() && !f.Is(tables.Guessed) {
				continue
			}
			if at < 0 {
				at, all = len(all), append(all, &listedChoice{Fact: *f})
			}
			all[at].shared = append(all[at].shared, *f)
		}
		all[at].address, all[at].stands = address, all[at].stands || stands
	}
	for _, c := range standing {
		if !slices.ContainsFunc(all, func(e *listedChoice) bool { return isSameRefusal(c, &e.Fact) }) {
			f := tables.Fact{Kind: c.Kind, Time: c.MadeAt(), Reason: c.Reason, Origin: c.Origin, Topic: c.Topic, Traits: traitIf(c.IsUndated, tables.Undated)}
			all = append(all, &listedChoice{Fact: f, address: address, stands: true})
		}
	}
	return all
}

// entriesOfAddress returns the choices at an address that no contact has shown.
func (t *listedTable) entriesOfAddress(key int64, shown factSet) (all []*listedChoice) {
	for f := range t.rules.Facts(key) {
		if isListed(f) && !shown.has(*f) {
			stands := slices.ContainsFunc(t.closing(key), func(c tables.Choice) bool { return isSameRefusal(c, f) })
			all = append(all, &listedChoice{Fact: *f, stands: stands, shared: []tables.Fact{*f}})
		}
	}
	return all
}

// entriesOfAbsent returns the choices under an id that no contact has. A load or a restore may bring that contact back.
func (t *listedTable) entriesOfAbsent(person int64, shown factSet) []*listedChoice {
	all := slices.DeleteFunc(t.entriesOfPerson(listedContact{person: person}, []int64{person}), func(e *listedChoice) bool {
		return !slices.ContainsFunc(e.own, func(f tables.Fact) bool { return !shown.has(f) })
	})
	for _, e := range all {
		for _, own := range e.own {
			for f := range t.rules.Facts(own.Address) {
				if f.IsOfSameReport(&own) && (f.Person == 0 || f.Person == person) && !e.Is(tables.Inherited) {
					e.shared = append(e.shared, *f)
				}
			}
		}
		e.isHidden = e.shared != nil
	}
	return all
}
