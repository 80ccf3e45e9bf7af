package consent

import (
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/engine/scalar"
)

// A write changes its contacts first and the record second, and a crash may come between the two. Its repetition then finds the new
// values, but not the old ones. So before the write, the row of the person gets an intent with what the repetition must know. An intent
// refuses and lifts nothing, and it does no harm if its write never happens. It is only stored where the record depends on the old value.

// The topics of intents.
const (
	toLeave   = "leave"   // the address that the intent has
	toLink    = "link"    // the choices up to its time, from before the person had an address
	toConsent = "consent" // after a withdrawal

	// These two are about a whole channel, and are in its row tables.UpgradedKey.
	toRedefine   = "redefine"
	hasRedefined = "redefined"
)

func (e *edit) noteIntent(person int64, c tables.Choice) {
	c.Kind = tables.Departure
	c.Person = person
	e.add(person, c)
}

func (e *edit) intendToLeave(person int64, address scalar.Address) {
	e.noteIntent(person, tables.Choice{Topic: toLeave, Address: address.Key, Medium: address.Medium})
}

// intendToMove notes the choices that link would complete, and the addresses from which depart would free a person's refusals.
func (e *edit) intendToMove(from scalar.Recipient) {
	for _, c := range e.choices(from.Person).All {
		if from.Address.Key == 0 && lacksAddress(c) {
			e.noteIntent(from.Person, tables.Choice{Topic: toLink, Time: c.Time})
		}
		if c.Stay != 0 && (from.Address.Key == 0 || c.Address == from.Address.Key) {
			e.intendToLeave(from.Person, addressOf(c))
		}
	}
}

// hasUnfinishedLink says whether a person has got an address, and the choices from before that still lack it.
func (e *edit) hasUnfinishedLink(r scalar.Recipient) bool {
	all := e.choices(r.Person).All
	i := slices.IndexFunc(all, func(c tables.Choice) bool { return c.IsIntent() && c.Topic == toLink })
	return i >= 0 && r.Address.Key != 0 && slices.ContainsFunc(all, func(c tables.Choice) bool {
		return lacksAddress(c) && c.Covers(r.Address.Medium) && c.Time <= all[i].Time
	})
}

// addressOf returns the address of a choice in the row of a person.
func addressOf(c tables.Choice) scalar.Address {
	return scalar.Address{Key: c.Address, Spelled: c.Address, Medium: c.Medium}
}

// formerAddresses returns those that a person has meant to leave, except for the present one.
func (e *edit) formerAddresses(person, present int64) (former []scalar.Address) {
	for _, c := range e.choices(person).All {
		if c.IsIntent() && c.Topic == toLeave && c.Address != present {
			former = append(former, addressOf(c))
		}
	}
	return former
}

// finishDepartures frees the former addresses that still have a refusal which the person had only brought there.
func (e *edit) finishDepartures(r scalar.Recipient) {
	for _, former := range e.formerAddresses(r.Person, r.Address.Key) {
		isLeftBehind := func(c tables.Choice) bool { return c.Stay != 0 && c.Person == r.Person }
		if slices.ContainsFunc(e.choices(former.Key).StandingAnywhere(), isLeftBehind) {
			e.depart(former, r)
		}
	}
}

func (e *edit) intendToConsent(person int64) {
	e.noteIntent(person, tables.Choice{Topic: toConsent, Time: e.asLatest(tables.Choice{Kind: tables.Consent}, scalar.Recipient{Person: person}).Time})
}

// hasIntendedToConsent says whether a load has begun to write a yes since the person's last withdrawal. Without that, a true consent
// beside a withdrawal is one that a restore has brought back.
func (e *edit) hasIntendedToConsent(person int64) bool {
	all := e.choices(person).All
	i := slices.IndexFunc(all, func(c tables.Choice) bool { return c.Kind == tables.Withdrawal || c.IsIntent() && c.Topic == toConsent })
	return i >= 0 && all[i].IsIntent()
}

// noteRedefinition stores toRedefine or hasRedefined as the later of the two.
func (r Record) noteRedefinition(ctx context.Context, channel, topic string) error {
	return r.edit(ctx, channel, func(e *edit) error {
		note := tables.Choice{Topic: topic}
		for _, c := range e.choices(tables.UpgradedKey).All {
			note.Time = max(note.Time, c.Time+1)
		}
		e.noteIntent(tables.UpgradedKey, note)
		return nil
	})
}

// hasIntentToRedefine is IsHalfRedefined for the old writer.
func (r Record) hasIntentToRedefine(channel string) bool {
	notes := r.table(channel).Choices(tables.UpgradedKey).All
	return len(notes) > 0 && notes[0].Topic == toRedefine
}
