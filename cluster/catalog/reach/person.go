package reach

import (
	"slices"

	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/engine/scalar"
)

// Against returns the refusals that stand against a person, wherever they have an address of some medium.
func (r *Rules) Against(person int64, medium scalar.Medium) (standing []tables.Fact) {
	if person == 0 {
		return nil
	}
	for _, id := range r.record.Kin(person) {
		for refusal := range r.Facts(id) {
			if !refusal.Refuses() || refusal.Kind == tables.Block || !Covers(refusal, medium) || !r.Reaches(refusal, person) || !r.binds(refusal) {
				continue
			}
			if !r.isLifted(refusal, person, medium) && (id == person || !r.isLifted(refusal, id, medium)) {
				standing = append(standing, *refusal)
			}
		}
	}
	return standing
}

// AgainstAnywhere is Against for all media.
func (r *Rules) AgainstAnywhere(person int64) []tables.Fact {
	standing := r.Against(person, scalar.Email)
	for _, f := range slices.Concat(r.Against(person, scalar.Phone), r.Against(person, scalar.OtherMedium)) {
		if !slices.Contains(standing, f) {
			standing = append(standing, f)
		}
	}
	return standing
}

// Reaches says whether a fact under some id is a person's too. A missing confirmation concerns only its own contact.
func (r *Rules) Reaches(f *tables.Fact, person int64) bool {
	return f.Person == person || f.Reason != tables.ReasonUnconfirmed && slices.Contains(r.record.KinSince(person, f.Serial), f.Person)
}

// Covers says whether a person's choice applies to their addresses of some medium. Neither a mail provider nor a list of email
// addresses says anything about text messages.
func Covers(f *tables.Fact, medium scalar.Medium) bool {
	isOfOneMedium := f.IsFromProvider() || f.Is(tables.Guessed) && f.Channel == "" && f.Address != 0
	return !isOfOneMedium || f.Medium == medium
}

// binds is false if a refusal only repeats that of somebody else, which stood at its address when its person came there.
func (r *Rules) binds(refusal *tables.Fact) bool {
	if !refusal.Is(tables.Guessed) || refusal.Other == 0 {
		return true
	}
	for earlier := range r.Facts(refusal.Address) {
		isOfAnother := earlier.Person != 0 && earlier.Person != refusal.Person
		if isOfAnother && earlier.Kind == refusal.Kind && earlier.Serial < refusal.Other && r.standsAtAddress(earlier, nil, refusal.Time) {
			return false
		}
	}
	return true
}

// lifting narrows what may lift a refusal.
type lifting struct {
	medium scalar.Medium
	until  int64 // the latest time that counts
	// byName leaves out the SUBSCRIBEs of addresses. Those may be a housemate's, who cannot speak for the person's other addresses.
	// It also leaves out the opt-ins of a person who is only guessed to have made the refusal.
	byName bool
}

func (r *Rules) isLifted(refusal *tables.Fact, person int64, medium scalar.Medium) bool {
	return r.isLiftedBy(refusal, person, lifting{medium: medium, until: always}) || refusal.Is(tables.OfDeleted) && r.isReopened(refusal, refusal.Address, nil, always)
}

func (r *Rules) isLiftedBy(refusal *tables.Fact, person int64, by lifting) bool {
	hasLifter := func(on *Rules, counts func(*tables.Fact) bool) bool {
		for _, id := range r.record.Kin(person) {
			for f := range on.Facts(id) {
				if !f.Refuses() && f.Time <= by.until && counts(f) && Covers(f, by.medium) && r.lifts(f, refusal, person, by.byName) {
					return true
				}
			}
		}
		return false
	}
	return hasLifter(r, func(*tables.Fact) bool { return true }) || r.isWaived(refusal, func(peer *Rules, before int64) bool {
		return hasLifter(peer, func(f *tables.Fact) bool { return f.Kind == tables.Subscribe && f.Serial < before })
	})
}

// lifts says whether a fact under one of a person's ids ends a refusal for that person.
func (r *Rules) lifts(f, refusal *tables.Fact, person int64, byName bool) bool {
	// A SUBSCRIBE or a yes speaks for the ids that its contact had at that time, and not for those that were merged into it later.
	speaksForPerson := func() bool { return f.Person == person || slices.Contains(r.record.kinAt(f.Person, f.Serial), person) }
	switch {
	case f.Kind == tables.Release:
		return refusal.Kind == tables.Withdrawal && f.Person == refusal.Person && f.Serial > refusal.Serial
	case answers(f, refusal) && refusal.Is(tables.Dropped):
		return f.Person == refusal.Person && refusal.Other == 0
	case answers(f, refusal):
		return f.Person == refusal.Person || speaksForPerson()
	case !canLift(f, refusal):
		return false
	case f.Kind == tables.Subscribe:
		consented := f.Is(tables.Consenting) && !refusal.Is(tables.OfRows) || f.Is(tables.ConsentingInRows) && refusal.Is(tables.OfRows)
		return (refusal.Kind != tables.Withdrawal || consented) && (!byName || !f.Is(tables.Guessed)) && speaksForPerson()
	}
	// Whoever had the address in Muster's data may have left it by then, so their opt-in elsewhere does not speak for its reader.
	if byName && refusal.Is(tables.Guessed) {
		return false
	}
	return (refusal.Is(tables.Guessed) || !f.Is(tables.Guessed)) && r.Reaches(f, person)
}
