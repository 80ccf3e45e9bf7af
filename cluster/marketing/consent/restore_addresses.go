package consent

import (
	"cmp"
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/storage/schema"
)

// A restore moves contacts back to their old addresses without a write. The choices since the backup must follow as if there were one.

// FollowAddresses implements node.WriteObserver. With an error it returns the changes of the other channels nevertheless.
func (o Observer) FollowAddresses(ctx context.Context, restored *schema.Schema, inBackup func(name string) *tables.Table) (all []node.AddressChanges, _ error) {
	channels, err := Of(o.Node, restored).channels()
	for _, ch := range channels {
		changes, failure := ch.followAddresses(ctx, inBackup(ch.definition.Name))
		if failure == nil {
			all = append(all, changes)
		}
		err = cmp.Or(err, failure)
	}
	return all, err
}

func (ch *channel) followAddresses(ctx context.Context, inBackup *tables.Table) (changes node.AddressChanges, _ error) {
	e := ch.newEdit(ch.definition.Name)
	var movers, returned []scalar.Recipient
	hasOwner := map[int64]bool{} // of the addresses with choices
	err := ch.scan(ctx, nil, func(_ string, c contact) {
		changes.EndedStays += e.endLaterStays(c.Recipient, inBackup)
		if e.has(c.Address.Key) {
			hasOwner[c.Address.Key] = true
		}
		if slices.ContainsFunc(e.choices(c.Person).All, func(old tables.Choice) bool { return old.Stay != 0 }) {
			movers = append(movers, c.Recipient)
		}
		if c.answer == no { // otherwise the decline is all that is left of a no
			e.liftOutdatedDecline(c)
		}
		if c.answer == yes {
			ch.renewWithdrawal(e, c, inBackup)
		}
		if slices.ContainsFunc(e.choices(c.Person).All, func(old tables.Choice) bool { return old.Stay != 0 && old.Address == c.Address.Key }) {
			returned = append(returned, c.Recipient)
		}
	})
	// An address without a contact keeps what was left there, since that person may come back to it under another id.
	for _, r := range movers {
		for _, c := range e.choices(r.Person).All {
			if c.Stay != 0 && c.Address != r.Address.Key && hasOwner[c.Address] {
				e.reclaim(r.Person, c.Address, inBackup.Choices(c.Address))
			}
		}
	}
	// This comes last, because the target of an undone merge also ends the stays of its source.
	for _, r := range returned {
		e.bringRefusals(r, true)
	}
	err = cmp.Or(err, ch.restoreAnswers(ctx, e))
	changes.Refusals = catalog.ChangeOfRefusals(e.name, e.rows())
	return changes, err
}

// renewWithdrawal blocks a contact that has withdrawn its consent since a backup, if only the SUBSCRIBE of another address has lifted
// that. The false consent has then kept mail from the contact, and the restore has made it true. It says whether that is the case.
func (ch *channel) renewWithdrawal(e *edit, c contact, inBackup *tables.Table) bool {
	withdrawal, subscriptions := ch.subscribedWithdrawal(e, c)
	isHere := func(s tables.Choice) bool { return s.Address == c.Address.Key || s.Address == c.Address.Spelled }
	if len(subscriptions) == 0 || slices.ContainsFunc(subscriptions, isHere) || inBackup.Choices(c.Person).Knows(withdrawal) {
		return false
	}
	// A refusal wins at equal times, so this is the earliest time at which it stands. Any later opt-in lifts it.
	withdrawal.Time = subscriptions[0].Time
	withdrawal.Postdated = 0
	withdrawal.Address = subscriptions[0].Address
	withdrawal.Stay = 0
	e.add(c.Person, e.recordedAt(e.clock, withdrawal, []scalar.Recipient{c.Recipient}))
	// Nobody has refused at the restored address, which is free again once the contact has left.
	e.bringRefusals(c.Recipient, true)
	return true
}

// endLaterStays ends the refusals that a person has brought to other addresses since a backup, and counts these stays.
func (e *edit) endLaterStays(r scalar.Recipient, inBackup *tables.Table) (ended int) {
	for _, c := range e.choices(r.Person).All {
		if c.Stay == 0 || c.Address == r.Address.Key {
			continue
		}
		isOver := c.Stay < e.choices(c.Address).CurrentStay(c.Person)
		// After a deletion the stays are numbered anew, so one that had ended may have the same number.
		isOld := slices.ContainsFunc(inBackup.Choices(c.Address).StandingAnywhere(), func(old tables.Choice) bool {
			return old.Person == c.Person && old.Stay == c.Stay
		})
		if !isOver && !isOld {
			e.add(c.Address, tables.Choice{Kind: tables.Departure, Person: c.Person, Stay: c.Stay})
			ended++
		}
	}
	return ended
}
