package consent

import (
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/catalog/tables"
)

// A decline is a no that was never seen as a yes. It is recorded only at a shared address, and only while its contact has that address
// and that answer.
//
// No lock spans the contacts and the record. A write reads the record after it has changed its contacts, and whoever stores or lifts a
// decline reads its contact again afterwards. So one of the two sees the other.

// maxDeclineChecks ends the checks of contacts that keep changing. Those later writes check them too.
const maxDeclineChecks = 8

// hasOnlyDeclined says whether the no of a contact is recorded only because its address is shared.
func (e *edit) hasOnlyDeclined(person int64) bool { return e.lastConsentValue(person).IsDeclined() }

// lastConsentValue returns the latest one under a person's own id, or the zero Choice.
func (e *edit) lastConsentValue(person int64) tables.Choice {
	for _, c := range e.choices(person).All {
		if c.Person == person && c.IsConsentValue() {
			return c
		}
	}
	return tables.Choice{}
}

// liftOutdatedDecline ends the decline of a contact that has another address or answer by now.
func (e *edit) liftOutdatedDecline(c contact) {
	isOutdated := func(old tables.Choice) bool {
		return old.IsDeclined() && old.Person == c.Person && (c.answer != no || old.Address != c.Address.Key)
	}
	if e.hasOnlyDeclined(c.Person) && slices.ContainsFunc(e.choices(c.Person).Standing(c.Address.Medium), isOutdated) {
		e.consentAs(c.Person, c.Person, byLeaving)
	}
}

// changedDecliners returns those of some contacts whose declines the edit may have stored or lifted.
func (e *edit) changedDecliners(ids []string) (changed []string) {
	for _, id := range ids {
		if slices.ContainsFunc(e.changed[personKey(id)].All, tables.Choice.IsDeclined) {
			changed = append(changed, id)
		}
	}
	return changed
}

// withdrawAt records the noes of those who have some addresses, where these have at least so many holders. It returns the ids for
// checkDeclines.
func (ch *channel) withdrawAt(ctx context.Context, e *edit, keys []int64, fewest int) ([]string, error) {
	if !ch.hasDeclines() {
		return nil, nil
	}
	holders, ids, err := ch.readHolders(ctx, keys, fewest)
	for _, some := range holders {
		for _, c := range some {
			e.liftOutdatedDecline(c)
			if c.answer == no {
				ch.withdraw(e, c.Recipient, false)
			}
		}
	}
	return e.changedDecliners(ids), err
}

// checkDeclines corrects the declines that were just stored or lifted, if other writes have overtaken that.
func (ch *channel) checkDeclines(ctx context.Context, ids []string) error {
	for check := 0; check < maxDeclineChecks && len(ids) > 0; check++ {
		if err := ch.node.SyncCatalog(ctx); err != nil {
			return err
		}
		slices.Sort(ids)
		err := ch.edit(ctx, ch.definition.Name, func(e *edit) (err error) {
			ids, err = ch.correctDeclines(ctx, e, slices.Compact(ids))
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// correctDeclines is one check. It returns the ids for the next.
func (ch *channel) correctDeclines(ctx context.Context, e *edit, ids []string) ([]string, error) {
	contacts, err := ch.read(ctx, ids)
	if err != nil {
		return nil, err
	}
	var maybeShared []int64
	for _, c := range contacts {
		// A lift that has crossed the decline did not know its address.
		e.liftAtAddresses(c.Person, e.choices(c.Person), nil)
		e.liftOutdatedDecline(c)
		if c.answer == no {
			maybeShared = append(maybeShared, c.Address.Key)
		}
	}
	holders, err := ch.withdrawAt(ctx, e, maybeShared, 2)
	return append(holders, e.changedDecliners(ids)...), err
}
