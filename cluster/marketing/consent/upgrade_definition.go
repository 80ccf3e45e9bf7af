package consent

import (
	"cmp"
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/internal/channelplan"
	"github.com/musterdb/muster/storage/schema"
)

// What a new or changed definition of a channel means for its table.

// beforeOldDefinition gives a channel its table and all refusals, before the definition lets any trigger send by them.
func (r Record) beforeOldDefinition(ctx context.Context, definition *schema.Segment) error {
	if err := r.awaitUpgrade(ctx); err != nil {
		return err
	}
	if err := r.createTable(ctx, definition.Name); err != nil {
		return err
	}
	ch, err := r.bindChannel(definition, r.schema())
	if err != nil {
		return err
	}
	old, err := ch.predecessor()
	if err != nil {
		return err
	}
	if old == nil {
		if err := ch.inherit(ctx); err != nil {
			return err
		}
	}
	// Only an earlier definition can have left something to lift.
	if old != nil || r.base.Refusals(definition.Name) != 0 {
		if err := r.noteRedefinition(ctx, definition.Name, toRedefine); err != nil {
			return err
		}
	}
	// What blocks comes now. What lifts must wait, because the old definition still needs it.
	return ch.succeed(ctx, old, false)
}

// afterOldDefinitions follows the channels that are new since the record's schema, or read otherwise, be it through a segment or a named
// value.
func (r Record) afterOldDefinitions(ctx context.Context) error {
	channels, err := r.channels()
	for _, ch := range channels {
		err = cmp.Or(err, ch.followDefinition(ctx))
	}
	return err
}

func (ch *channel) followDefinition(ctx context.Context) error {
	old, err := ch.predecessor()
	if err != nil {
		return err
	}
	isSame := old != nil && old.topic == ch.topic && old.hasAddressOf(ch) && old.hasDeclines() == ch.hasDeclines()
	isHalfRedefined := ch.hasIntentToRedefine(ch.definition.Name)
	if isSame && isHalfRedefined && old.definition.Text == ch.definition.Text && old.definition.ConsentOfContact == ch.definition.ConsentOfContact {
		old, isSame = nil, false // the statement is repeated, and the definition that it has replaced is gone
	}
	if !isSame {
		err = ch.succeed(ctx, old, true)
	}
	if old == nil || !old.hasAddressOf(ch) {
		err = cmp.Or(err, ch.blockSuppressed(ctx))
	}
	if err := cmp.Or(err, ch.succeedInAnswers(ctx, old)); err != nil || !isHalfRedefined {
		return err
	}
	return ch.noteRedefinition(ctx, ch.definition.Name, hasRedefined)
}

// succeed moves refusals to the new addresses. Once the definition is stored, it also records what was written meanwhile, and lifts the
// withdrawals that were only those of another consent. old may be nil.
func (ch *channel) succeed(ctx context.Context, old *channel, isStored bool) error {
	// An address that is computed from the same attributes is another spelling, and as dead as before.
	blocks := map[int64][]tables.Choice{}
	if old != nil && !old.hasAddressOf(ch) && slices.Equal(channelplan.Attributes(old.address.Text), channelplan.Attributes(ch.address.Text)) {
		e := ch.newEdit(ch.definition.Name)
		err := old.scan(ctx, nil, func(_ string, c contact) {
			for _, refusal := range e.standing(c.Recipient).Refusals() {
				if refusal.IsOfAddress() {
					blocks[c.Person] = append(blocks[c.Person], refusal)
				}
			}
		})
		if err != nil {
			return err
		}
	}
	return ch.linkAll(ctx, func(e *edit, c contact) {
		if !e.mayHaveRow(c) && blocks[c.Person] == nil {
			return
		}
		e.linkStored(c)
		isOutdated := slices.ContainsFunc(e.choices(c.Person).Standing(c.Address.Medium), func(old tables.Choice) bool {
			return old.Kind == tables.Withdrawal && old.Person == c.Person && old.Topic != ch.topic
		})
		if isStored && isOutdated && c.answer != no {
			e.consentAs(c.Person, c.Person, byLeaving)
		}
		// The consent may have become true while no channel saw it. A restore must not renew the withdrawal from before that.
		if isStored && old == nil && c.answer == yes {
			if _, subscriptions := ch.subscribedWithdrawal(e, c); len(subscriptions) > 0 {
				e.consentAs(c.Person, c.Person, byLeaving)
			}
		}
		e.readdress(c.Recipient)
		if some := blocks[c.Person]; some != nil {
			e.add(c.Address.Key, some...)
		}
	})
}

// linkStored is link for a contact that has had its address for some time.
func (e *edit) linkStored(c contact) {
	if c.Address.Key != 0 {
		e.linkOldRefusals(c)
		e.link(c.Recipient)
	}
}

// linkAll records what would follow if all contacts were written now: what link adds for each, and its no if it shares its address.
func (ch *channel) linkAll(ctx context.Context, link func(*edit, contact)) error {
	shared, err := ch.sharedAddresses(ctx)
	if err != nil {
		return err
	}
	return ch.editContacts(ctx, func(e *edit, c contact) {
		link(e, c)
		if c.answer != no {
			return
		}
		if _, isShared := slices.BinarySearch(shared, c.Address.Key); isShared {
			ch.withdraw(e, c.Recipient, false)
		}
	})
}

// sharedAddresses returns the sorted keys of the addresses at which one contact's no would block another.
func (ch *channel) sharedAddresses(ctx context.Context) ([]int64, error) {
	if !ch.hasDeclines() {
		return nil, nil
	}
	var census addressCensus
	err := ch.scan(ctx, nil, func(_ string, c contact) { census.add(c.Address.Key, c.answer == no) })
	return census.sharedWithNoes(), err
}

// predecessor returns the channel as the record's schema has it, or nil.
func (ch *channel) predecessor() (*channel, error) {
	definition, wasDeclared := ch.base.Channel(ch.definition.Name)
	if !wasDeclared {
		return nil, nil
	}
	old, err := ch.bindChannel(definition, ch.base)
	old.boundTo = ch.boundTo // the same attributes have the same ids there
	return old, err
}

func (ch *channel) blockSuppressed(ctx context.Context) error {
	reports, err := ch.unblockedSuppressions(ctx)
	if err == nil {
		_, err = ch.storeOld(ctx, reports)
	}
	return err
}
