package consent

import (
	"slices"

	"github.com/musterdb/muster/cluster/catalog/reach"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/engine/scalar"
)

// Whose choice a report is. Only this is decided when it arrives, because the holders of its address change.

// consenting has the traits of a SUBSCRIBE that hold for one person.
const consenting = tables.Consenting | tables.ConsentingInRows

func (s *reporting) addFacts(report *Report, f tables.Fact, at scalar.Address, views []*view) {
	if report.IsOfAddress() && at.Key != 0 {
		f.Person = 0
	}
	earlier, isRepeated := s.storedAs(report, &f)
	if isRepeated && !report.IsStatement { // a message that comes again is the same choice
		f.Time, f.Serial, f.FoldedSince = earlier.Time, earlier.Serial, earlier.FoldedSince
	}
	others, traits := s.othersOf(report, &f, isRepeated, views)
	if isRepeated && !report.IsStatement && (f.Person == 0 || earlier.Person == f.Person) {
		s.bind(f, slices.DeleteFunc(others, func(person int64) bool { return s.hasReport(person, &f) }), traits, views)
		return
	}
	switch {
	case f.Person == 0 && len(others) == 1 && f.IsOptIn():
		f.Person, others = others[0], nil
	case f.Person == 0 && len(others) == 1:
		f, others = s.guessed(f, others[0], traits), nil
	case f.Person == 0 && others != nil && f.Kind == tables.Subscribe:
		f.Traits |= tables.Guessed // see bindLaterSubscriptions
	}
	s.addOfPerson(f, views)
	s.bind(f, others, traits, views)
	if f.Lifts() && at.Spelled != at.Key && s.row(at.Spelled) != nil { // data formats before 16 knew a phone number by its spelling
		f.Person, f.Other, f.Address, f.Traits = 0, 0, at.Spelled, f.Traits&^(tables.Guessed|consenting)
		s.add(f)
	}
}

// storedAs finds the fact of a dated report that has come before.
func (s *reporting) storedAs(report *Report, f *tables.Fact) (earlier tables.Fact, found bool) {
	if report.IsLatest {
		return earlier, false
	}
	for _, key := range []int64{f.Person, f.Address} {
		for _, old := range s.row(key) {
			isHere := old.Address == f.Address && f.Address != 0 || report.At.Key == 0 && (old.Medium == f.Medium || f.Origin == "")
			if isHere && !old.Is(tables.TakesBack|tables.OnlyPerson) && old.Channel == f.Channel && old.Reason == f.Reason && report.isStoredAs(old.Choice(0)) {
				return old, true
			}
		}
	}
	return earlier, false
}

func (s *reporting) hasReport(person int64, f *tables.Fact) bool {
	return slices.ContainsFunc(s.row(person), func(old tables.Fact) bool {
		return old.Repeats(f) && old.Channel == f.Channel && !old.Is(tables.TakesBack)
	})
}

// othersOf returns the persons whom a report concerns without naming them.
func (s *reporting) othersOf(report *Report, f *tables.Fact, isRepeated bool, views []*view) (others []int64, _ tables.Traits) {
	if report.IsOfAddress() {
		return nil, 0
	}
	add := func(person int64) {
		if person != f.Person && !slices.Contains(others, person) {
			others = append(others, person)
		}
	}
	for _, id := range report.Others {
		add(personKey(id))
	}
	if !report.isForHolders() {
		return others, tables.Guessed
	}
	isHeld := false
	for _, v := range views {
		for _, h := range v.byAddress[f.Address] {
			isHeld = true
			// A refusal that comes again has gone to the holders of its time, and is not about later ones.
			if isNews := !f.Refuses() || !isRepeated && !s.wasListedBefore(f, h.Person); isNews || report.IsStatement && s.hasReport(h.Person, f) {
				add(h.Person)
			}
		}
	}
	if isHeld || others != nil || !f.Refuses() || isRepeated {
		return others, tables.Guessed
	}
	for _, t := range s.deleted[f.Address] {
		if slices.ContainsFunc(views, func(v *view) bool { return v.table == t.Channel }) {
			add(t.Person)
		}
	}
	for _, old := range s.row(f.Address) {
		if old.Kind == tables.Deletion && s.record().DeletedSince(old.Person) != 0 {
			add(old.Person)
		}
	}
	return others, tables.Guessed | tables.OfDeleted
}

// wasListedBefore says whether a list without dates only repeats a refusal that an address had before a person got it.
func (s *reporting) wasListedBefore(f *tables.Fact, person int64) (was bool) {
	if !f.Is(tables.Undated) {
		return false
	}
	for _, old := range s.record().On(f.Channel).Closing(f.Address, nil) {
		if old.Kind != f.Kind || old.Address != f.Address || old.Person != 0 && !old.Is(tables.Guessed) {
			continue
		}
		if slices.ContainsFunc(s.record().PresentKin(person), func(id int64) bool { return s.hasReport(id, &old) }) {
			return false
		}
		was = true
	}
	return was
}

// guessed gives a fact to somebody who had its address.
func (d *draft) guessed(f tables.Fact, person int64, traits tables.Traits) tables.Fact {
	f.Person, f.Other, f.Traits = person, 0, f.Traits&^consenting|traits
	for _, note := range d.row(person) {
		if note.Kind == tables.Arrival && note.Address == f.Address && f.Refuses() && f.Is(tables.MadeNow) {
			f.Other = note.Serial
		}
	}
	return f
}

// bind gives a fact to further persons. One whose verdict depends on the address must be in its row too.
func (d *draft) bind(f tables.Fact, persons []int64, traits tables.Traits, views []*view) {
	for _, person := range persons {
		bound := d.guessed(f, person, traits)
		if !bound.Is(tables.OfDeleted) && bound.Other == 0 {
			bound.Traits |= tables.OnlyPerson
		}
		d.addOfPerson(bound, views)
	}
}

func (d *draft) addOfPerson(f tables.Fact, views []*view) {
	for _, v := range views {
		h := v.byPerson[f.Person]
		if f.Kind == tables.Subscribe && h.exists() {
			f.Traits |= traitIf(h.answer == yes, tables.Consenting) | traitIf(!h.rowsSayNo, tables.ConsentingInRows)
		}
		if f.Refuses() && f.Person != 0 && (h.Address.Key == f.Address || h.Address.Key == 0) {
			d.bindLaterSubscriptions(v, &f)
		}
	}
	d.add(f)
}

// bindLaterSubscriptions gives a person those of their address that are later than a refusal. Only those count that came while nobody had the
// address, and only for somebody who has refused at no other.
func (d *draft) bindLaterSubscriptions(v *view, refusal *tables.Fact) {
	isForNobody := func(f tables.Fact) bool {
		return f.Kind == tables.Subscribe && f.Channel == v.name() && f.Person == 0 && !f.Is(tables.TakesBack|tables.Guessed) && f.Time > refusal.Time
	}
	isElsewhere := func(f tables.Fact) bool { return f.Address != 0 && f.Address != refusal.Address }
	if !slices.ContainsFunc(d.row(refusal.Address), isForNobody) || slices.ContainsFunc(d.on(v).Against(refusal.Person, refusal.Medium), isElsewhere) {
		return
	}
	for _, f := range d.row(refusal.Address) {
		isOfPerson := func(own tables.Fact) bool { return own.IsOfSameReport(&f) && own.Channel == f.Channel }
		if isForNobody(f) && !slices.ContainsFunc(d.row(refusal.Person), isOfPerson) {
			d.add(d.guessed(f, refusal.Person, tables.Guessed|tables.OnlyPerson))
		}
	}
}

// completeAddress gives the first address of a person to the choices that they have made without one.
func (d *draft) completeAddress(v *view, r scalar.Recipient) {
	if r.Address.Key == 0 {
		return
	}
	for f := range d.on(v).Facts(r.Person) {
		isChoice := f.Lifts() || f.Refuses() && f.Reason != tables.ReasonUnconfirmed
		if !isChoice || f.Address != 0 || f.Is(tables.OnlyPerson) || !reach.Covers(f, r.Address.Medium) {
			continue
		}
		hasOne := slices.ContainsFunc(d.row(r.Person), func(other tables.Fact) bool {
			return other.IsOfSameReport(f) && other.Address != 0 && other.Medium == r.Address.Medium && (other.Channel == f.Channel || other.Channel == v.name())
		})
		if hasOne {
			continue
		}
		complete := *f
		complete.Address, complete.Medium = r.Address.Key, r.Address.Medium
		if slices.ContainsFunc(d.row(r.Person), func(tombstone tables.Fact) bool { return tombstone.Hides(f) }) {
			complete.Channel = v.name() // it was taken back on another one
		}
		if complete.Refuses() {
			d.bindLaterSubscriptions(v, &complete)
		}
		d.add(complete)
	}
}
