package consent

import (
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/internal/channelplan"
	"github.com/musterdb/muster/engine/scalar"
)

// A no in the attributes of a consent. The consent itself keeps mail from that contact. The record needs the no only where that is not
// enough: if it was a yes, which a restore would bring back, if another contact has the address, and under a former id.

// The topics of the consents that lift a withdrawal though the attributes under its id have not said yes.
const (
	byTarget  = "target"  // the target of its merge has. Rows under the former id may go on saying no
	byLeaving = "leaving" // the no no longer applies: to another consent, or if it has only declined, to another address or answer
)

// recordedAnswer returns what the attributes under an id have last said, by the row of its person.
func (e *edit) recordedAnswer(person, id int64) answer {
	for _, c := range e.choices(person).All {
		switch {
		case c.Person != id:
		case c.Kind == tables.Withdrawal:
			return no
		case c.Kind == tables.Consent && c.Topic == byLeaving:
			return neverAsked
		case c.Kind == tables.Consent && c.Topic != byTarget:
			return yes
		}
	}
	return neverAsked
}

// withdraw records the no of a contact, unless that only repeats a choice. isNew says that the contact had consented until now.
func (ch *channel) withdraw(e *edit, r scalar.Recipient, isNew bool) {
	recorded := e.recordedAnswer(r.Person, r.Person)
	if recorded == no && !isNew {
		return
	}
	// A shop writes its opt-outs into the consent too, and they have better dates.
	known := e.choices(r.Person).All
	if isNew || recorded == yes {
		// One that an older release has inferred may be taken back, with the copies at later addresses.
		known = slices.DeleteFunc(e.choices(r.Person).Standing(r.Address.Medium), func(c tables.Choice) bool { return c.IsAdopted || c.Stay != 0 })
	}
	if slices.ContainsFunc(known, func(c tables.Choice) bool {
		return ch.isOptOutAtShop(c) && c.Covers(r.Address.Medium)
	}) {
		return
	}
	c := e.asLatest(tables.Choice{Kind: tables.Withdrawal, Reason: tables.ReasonWithdrawn, Topic: ch.topic, Person: r.Person}, r)
	if !isNew && recorded != yes {
		c.Reason = tables.ReasonDeclined
	}
	// The consent may have been false for years, and every subscription that the older release has honoured still counts.
	if e.isUpgrading && c.IsDeclined() {
		c.Postdated = 0
		c.Time = 0
	}
	e.record(c, r)
}

// subscribedWithdrawal returns the withdrawal that is a contact's last consent value, and the SUBSCRIBEs of addresses that have lifted
// it, the latest first. It returns none of these if anything else has lifted it too.
func (ch *channel) subscribedWithdrawal(e *edit, c contact) (withdrawal tables.Choice, subscriptions []tables.Choice) {
	withdrawal = e.lastConsentValue(c.Person)
	if !isWithdrawn(withdrawal) || withdrawal.IsUnconfirmed() || withdrawal.Topic != ch.topic {
		return withdrawal, nil
	}
	if ch.hasWithdrawn(e, c) || e.hasTakenBackNo(c.Person) {
		return withdrawal, nil
	}
	others := tables.Choices{OfPerson: true}
	for _, s := range e.choices(c.Person).All {
		switch {
		case s.Kind != tables.Subscribe || s.Person != 0:
			others.All = append(others.All, s)
		case s.Time > withdrawal.MadeAt():
			subscriptions = append(subscriptions, s)
		}
	}
	if _, isLifted := others.Lifter(withdrawal, c.Address.Medium); isLifted {
		return withdrawal, nil
	}
	return withdrawal, subscriptions
}

// noteUnconfirmed keeps a restore from mailing a person at the address that they have left. Nobody has said no at the new one.
func (ch *channel) noteUnconfirmed(e *edit, person int64) {
	c := tables.Choice{Kind: tables.Withdrawal, Reason: tables.ReasonUnconfirmed, Topic: ch.topic, Person: person}
	e.add(person, e.asLatest(c, scalar.Recipient{Person: person}))
}

// predatesWithdrawal says whether the message at hand was made before a person's consent was last withdrawn.
func (e *edit) predatesWithdrawal(person int64) bool {
	return e.messageTime != 0 && slices.ContainsFunc(e.choices(person).All, func(c tables.Choice) bool {
		return c.Kind == tables.Withdrawal && !c.IsDeclined() && c.Time > e.messageTime
	})
}

func (r Record) isOptOutAtShop(c tables.Choice) bool {
	return c.Kind == tables.Unsubscribe && r.isShop(c.Origin)
}

// withdrawAs records a no under a former id of a recipient.
func (e *edit) withdrawAs(formerID int64, r scalar.Recipient, reason string) tables.Choice {
	c := e.asLatest(tables.Choice{Kind: tables.Withdrawal, Reason: reason, Person: formerID}, r)
	e.record(c, r)
	return c
}

// consentAs records a yes under one id of a person, which lifts the withdrawals under that id.
func (e *edit) consentAs(id, person int64, topic string) {
	e.add(person, e.asLatest(tables.Choice{Kind: tables.Consent, Topic: topic, Person: id}, scalar.Recipient{Person: person}))
}

// noteEarlierConsent records that a contact consents, since some unknown time.
func (e *edit) noteEarlierConsent(person int64) {
	note := tables.Choice{Kind: tables.Consent, Person: person}
	for _, c := range e.choices(person).All {
		if c.IsConsentValue() {
			note.Time = max(note.Time, c.Time+1)
		}
	}
	e.add(person, note)
}

// consent records the yes of a contact, if that lifts anything. isNew says that it has not consented until now, and then the yes
// also replaces the noes under its former ids that its own consent has stood for.
func (e *edit) consent(r scalar.Recipient, isNew bool) {
	hadWithdrawn := e.recordedAnswer(r.Person, r.Person) == no
	if hadWithdrawn {
		e.consentAs(r.Person, r.Person, "")
	}
	// The withdrawal of a deleted contact ends with the next consent at its address. If a restore has brought that contact back, its
	// consent is true already, and is only written again.
	endsNow := func(c tables.Choice) bool {
		return c.Person == 0 && c.IsConsentValue() && !isNoInEvent(c) && (isNew || hadWithdrawn && e.choices(r.Person).Knows(c))
	}
	if slices.ContainsFunc(e.choices(r.Address.Key).Standing(r.Address.Medium), endsNow) {
		e.add(r.Address.Key, e.asLatest(tables.Choice{Kind: tables.Consent}, r))
	}
	if !isNew {
		return
	}
	for _, c := range e.choices(r.Person).Standing(r.Address.Medium) {
		if c.IsConsentValue() {
			e.consentAs(c.Person, r.Person, byTarget)
		}
	}
}

// noteFormerConsent records a yes under a former id of a person, where only that makes a later no under this id a withdrawal.
func (ch *channel) noteFormerConsent(e *edit, former contact, person int64) {
	if !ch.definition.ConsentOfContact || former.answer != yes || e.recordedAnswer(person, former.Person) != neverAsked {
		return
	}
	if channelplan.Attributes(ch.consent.No) != nil { // otherwise everybody says yes
		e.consentAs(former.Person, person, "")
	}
}

func (ch *channel) storeOldFormerRows(ctx context.Context, rows []writtenRow, reader *rowReader, current []string) error {
	targets, err := ch.read(ctx, current)
	if err != nil {
		return err
	}
	return ch.edit(ctx, ch.definition.Name, func(e *edit) error {
		for i, row := range rows {
			written := reader.read(row)
			target := targets[i]
			switch recorded := e.recordedAnswer(target.Person, written.Person); {
			case !target.exists(), target.Person == written.Person:
			case written.answer == no && recorded != no:
				reason := tables.ReasonWithdrawn
				if target.answer == yes {
					reason = tables.ReasonMerged
				}
				c := e.withdrawAs(written.Person, target.Recipient, reason)
				e.record(c, scalar.Recipient{Person: target.Person, Address: written.Address})
				if recorded == yes && ch.definition.ConsentOfContact {
					c.Topic = ch.topic
					e.record(c, target.Recipient)
				}
			default:
				ch.noteFormerConsent(e, written, target.Person)
			}
		}
		return nil
	})
}

func isWithdrawn(c tables.Choice) bool { return c.Kind == tables.Withdrawal && !c.IsDeclined() }

func (ch *channel) hasWithdrawn(e *edit, c contact) bool {
	return slices.ContainsFunc(e.choices(c.Person).InScopeOf(ch.definition).Standing(c.Address.Medium), isWithdrawn)
}

// hasTakenBackNo says whether the last that the record has seen of a person's consent is a withdrawal which was taken back.
func (e *edit) hasTakenBackNo(person int64) bool {
	row := e.choices(person)
	return slices.ContainsFunc(row.TakenBack, func(tombstone tables.Choice) bool {
		isLater := func(c tables.Choice) bool { return c.IsConsentValue() && c.Time > tombstone.Time }
		return isWithdrawn(tombstone) && !slices.ContainsFunc(row.All, isLater)
	})
}

// consentAndCount is edit.consent, and notes the person if that has lifted a withdrawal.
func (w *consentWrite) consentAndCount(e *edit, c contact, isNew bool) {
	before := e.standingWithdrawals(c)
	e.consent(c.Recipient, isNew)
	if before > 0 && e.standingWithdrawals(c) < before {
		w.lifted = append(w.lifted, c.Person)
	}
}

// standingWithdrawals counts the stored copies of the noes that have followed a yes.
func (e *edit) standingWithdrawals(c contact) int {
	return len(slices.DeleteFunc(e.standing(c.Recipient).Refusals(), func(c tables.Choice) bool {
		return c.Kind != tables.Withdrawal || c.IsDeclined() || c.IsUnconfirmed()
	}))
}

func (ch *channel) storeOldNoes(ctx context.Context, withoutCell []scalar.Recipient) error {
	return ch.edit(ctx, ch.definition.Name, func(e *edit) error {
		for _, r := range withoutCell {
			isRecorded := slices.ContainsFunc(e.choices(r.Address.Key).Standing(r.Address.Medium), func(c tables.Choice) bool {
				return c.Kind == tables.Withdrawal && !c.IsDeclined() && c.Person == r.Person
			})
			if !isRecorded {
				e.record(e.asLatest(tables.Choice{Kind: tables.Withdrawal, Reason: tables.ReasonWithdrawn, Topic: ch.topic, Person: r.Person}, r), r)
			}
		}
		return nil
	})
}
