package consent

import (
	"cmp"
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/internal/channelplan"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// What a new or changed definition of a channel means for its table.

// BeforeDefinition gives a channel its table and all refusals, before the definition lets any trigger send by them.
func (r Record) BeforeDefinition(ctx context.Context, definition *schema.Segment) error {
	if err := r.awaitUpgrade(ctx); err != nil {
		return err
	}
	if err := r.createTable(ctx, definition.Name); err != nil {
		return err
	}
	ch := &channel{Record: r, definition: definition}
	if err := ch.bind(); err != nil {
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

// predecessor returns the channel as the record's schema has it, or nil.
func (ch *channel) predecessor() (*channel, error) {
	definition, wasDeclared := ch.base.Channel(ch.definition.Name)
	if !wasDeclared {
		return nil, nil
	}
	old := &channel{Record: ch.Record, definition: definition}
	err := old.bindTo(ch.base)
	old.boundTo = ch.boundTo // the same attributes have the same ids there
	return old, err
}

// AfterDefinitions follows the channels that are new since the record's schema, or read otherwise, be it through a segment or a named
// value.
func (r Record) AfterDefinitions(ctx context.Context) error {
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
	isSame := old != nil && old.consentTopic() == ch.consentTopic() && old.hasAddressOf(ch) && old.hasDeclines() == ch.hasDeclines()
	isHalfRedefined := ch.IsHalfRedefined(ch.definition.Name)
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

func (ch *channel) hasAddressOf(other *channel) bool {
	return plan.String(ch.address.Text) == plan.String(other.address.Text)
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
			return old.Kind == tables.Withdrawal && old.Person == c.Person && old.Topic != ch.consentTopic()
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
func (ch *channel) sharedAddresses(ctx context.Context) (shared []int64, _ error) {
	if !ch.hasDeclines() {
		return nil, nil
	}
	// A key has 63 bits, which leaves the lowest for a no. Buckets by the highest byte grow and are sorted in small pieces.
	var buckets [256][]uint64
	err := ch.scan(ctx, nil, func(_ string, c contact) {
		if c.Address.Key == 0 {
			return
		}
		holder := uint64(c.Address.Key) << 1
		if c.answer == no {
			holder |= 1
		}
		buckets[holder>>56] = append(buckets[holder>>56], holder)
	})
	if err != nil {
		return nil, err
	}
	for _, holders := range buckets {
		slices.Sort(holders)
		for i := 1; i < len(holders); i++ {
			// The noes of an address come after its other holders.
			if holders[i] == holders[i-1]|1 {
				shared = append(shared, int64(holders[i]>>1))
			}
		}
	}
	return slices.Compact(shared), nil
}
