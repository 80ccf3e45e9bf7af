package reach

import (
	"slices"

	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/engine/scalar"
)

// Closing returns the refusals that close an address: those that were made there, and those of whoever has it. A deleted contact
// keeps its last address. The no of a holder is returned as a withdrawal with tables.ReasonDeclined.
func (r *Rules) Closing(address int64, holders []Holder) (standing []tables.Fact) {
	add := func(refusal *tables.Fact) {
		isKnown := slices.ContainsFunc(standing, func(other tables.Fact) bool { return other.IsOfSameReport(refusal) })
		if !isKnown && refusal.Reason != tables.ReasonUnconfirmed && !r.isReopened(refusal, address, holders, always) {
			standing = append(standing, *refusal)
		}
	}
	addAllAgainst := func(person int64, medium scalar.Medium) {
		for _, refusal := range r.Against(person, medium) {
			add(&refusal)
		}
	}
	for f := range r.Facts(address) {
		if f.Refuses() && r.standsAtAddress(f, holders, always) {
			standing = append(standing, *f)
		}
	}
	for f := range r.Facts(address) {
		if f.Kind == tables.Deletion && r.record.IsDeletedBy(f) {
			addAllAgainst(f.Person, f.Medium)
		}
	}
	for _, h := range holders {
		addAllAgainst(h.Person, h.Medium)
		// Their withdrawal says the same, and has its date.
		if slices.ContainsFunc(standing, func(f tables.Fact) bool {
			return f.Kind == tables.Withdrawal && f.Person == h.Person && !f.Is(tables.Dated)
		}) {
			continue
		}
		no := tables.Fact{Kind: tables.Withdrawal, Reason: tables.ReasonDeclined, Person: h.Person, Address: address, Serial: always}
		if h.SaysNo && h.AnsweredAt != 0 {
			no.Time, no.Traits = h.AnsweredAt, tables.Dated
			add(&no)
		}
		if !h.Declines {
			continue
		}
		no.Traits = 0
		// A no without a date is as old as the record's first note of it. Until there is one, nothing is known to be later.
		if since, isNoted := r.DeclinedSince(h.Person, address); isNoted {
			no.Time = since
			add(&no)
		} else if !slices.ContainsFunc(standing, func(other tables.Fact) bool { return other.Reason == tables.ReasonDeclined }) {
			standing = append(standing, no)
		}
	}
	return standing
}

// IsDeletedBy says whether a Deletion still holds, because its id has not been used again since.
func (rec Record) IsDeletedBy(deletion *tables.Fact) bool {
	since := rec.DeletedSince(deletion.Person)
	return since != 0 && since <= deletion.Serial
}

// DeclinedSince returns when a person last came to an address or said no there, if the record has noted that.
func (r *Rules) DeclinedSince(person, address int64) (time int64, isNoted bool) {
	for f := range r.Facts(person) {
		if f.Address == address && (f.Kind == tables.Arrival || f.Kind == tables.Withdrawal) {
			time, isNoted = max(time, f.Time), true
		}
	}
	return time, isNoted
}

// StandsAtAddress says whether a refusal closes the address at which it was made.
func (r *Rules) StandsAtAddress(refusal *tables.Fact, holders []Holder) bool {
	return r.standsAtAddress(refusal, holders, always)
}

// standsAtAddress goes by the choices up to some time. The person who has refused may return at any address.
func (r *Rules) standsAtAddress(refusal *tables.Fact, holders []Holder, until int64) bool {
	hasAuthor := refusal.Person != 0 && refusal.Kind != tables.Block && r.binds(refusal)
	if hasAuthor && r.isLiftedBy(refusal, refusal.Person, lifting{medium: refusal.Medium, until: until, byName: true}) {
		return false
	}
	return !r.isReopened(refusal, refusal.Address, holders, until)
}

// isReopened says whether a later choice for an address overrules a refusal there, whoever has made either.
func (r *Rules) isReopened(refusal *tables.Fact, address int64, holders []Holder, until int64) bool {
	if refusal.Is(tables.Dated) && slices.ContainsFunc(holders, func(h Holder) bool { return !h.SaysNo && h.AnsweredAt > refusal.Time }) {
		return true
	}
	for f := range r.Facts(address) {
		if f.Time <= until && (canLift(f, refusal) || r.succeeds(f, refusal)) {
			return true
		}
	}
	return r.isWaived(refusal, func(peer *Rules, before int64) bool {
		for f := range peer.Facts(address) {
			if f.Kind == tables.Subscribe && f.Serial < before && canLift(f, refusal) {
				return true
			}
		}
		return false
	})
}

// succeeds says whether a fact is the yes of a contact who has the address of a withdrawal now that its own contact is gone.
func (r *Rules) succeeds(f, refusal *tables.Fact) bool {
	if !answers(f, refusal) || refusal.Is(tables.Dated) && f.Time <= refusal.Time {
		return false
	}
	if refusal.Person == 0 { // the yes may be that of the merge's target, which is no answer to a dropped no
		return !refusal.Is(tables.Dropped)
	}
	return r.record.IsGone(refusal.Person, f.Serial)
}
