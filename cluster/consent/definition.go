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
	if err := cmp.Or(r.Upgrade(ctx), r.createTable(ctx, definition.Name)); err != nil {
		return err
	}
	if !r.hasPersons() {
		return r.completeTable(ctx, definition.Name, definition, true)
	}
	_, isDeclared := r.base.Channel(definition.Name)
	return r.edit(ctx, definition.Name, func(e *edit) error {
		for key, choices := range r.table(commonTable).AllChoices() {
			if key != tables.UpgradedKey && !isDeclared {
				e.add(key, choices.WithoutMergers().All...)
			}
		}
		return r.linkAll(ctx, e, definition, nil)
	})
}

// AfterDefinitions follows the channels that are new since the record's schema, or read otherwise, be it through a segment or a named
// value.
func (r Record) AfterDefinitions(ctx context.Context) error {
	channels, err := r.channels()
	for _, ch := range channels {
		var old *channel
		if definition, wasDeclared := r.base.Channel(ch.definition.Name); wasDeclared {
			old = &channel{Record: r, definition: definition}
			if err := old.bindTo(r.base); err != nil {
				return err
			}
			old.boundTo = ch.boundTo // the same attributes have the same ids there
		}
		if old == nil || old.consentTopic() != ch.consentTopic() || !old.hasAddressOf(ch) {
			err = cmp.Or(err, r.edit(ctx, ch.definition.Name, func(e *edit) error { return ch.succeed(ctx, e, old) }))
		}
	}
	return err
}

func (ch *channel) hasAddressOf(other *channel) bool {
	return plan.String(ch.address.Text) == plan.String(other.address.Text)
}

// succeed records what was written while the definition was stored, moves refusals to the new addresses, and lifts the withdrawals that
// were only those of another consent. old may be nil.
func (ch *channel) succeed(ctx context.Context, e *edit, old *channel) error {
	// An address that is computed from the same attributes is another spelling, and as dead as before.
	blocks := map[int64][]tables.Choice{}
	if old != nil && !old.hasAddressOf(ch) && slices.Equal(channelplan.Attributes(old.address.Text), channelplan.Attributes(ch.address.Text)) {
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
	return ch.linkAll(ctx, e, ch.definition, func(c contact) {
		isOutdated := slices.ContainsFunc(e.choices(c.Person).Standing(c.Address.Medium), func(old tables.Choice) bool {
			return old.Kind == tables.Withdrawal && old.Person == c.Person && old.Topic != ch.consentTopic()
		})
		if isOutdated && c.answer != no {
			e.consentAs(c.Person, c.Person, byLeaving)
		}
		e.readdress(c.Recipient)
		if some := blocks[c.Person]; some != nil {
			e.add(c.Address.Key, some...)
		}
	})
}

// linkAll records what would follow if all contacts were written now. also may be nil.
func (r Record) linkAll(ctx context.Context, e *edit, definition *schema.Segment, also func(contact)) error {
	ch := &channel{Record: r, definition: definition}
	if err := ch.bind(); err != nil {
		return err
	}
	var addresses []int64
	err := ch.scan(ctx, nil, func(_ string, c contact) {
		if c.Address.Key != 0 {
			addresses = append(addresses, c.Address.Key)
			e.link(c.Recipient, false)
		}
		if also != nil {
			also(c)
		}
	})
	if err != nil || !r.hasPersons() || !ch.consent.IsOneTerm {
		return err
	}
	slices.Sort(addresses)
	shared := map[int64]bool{}
	for i := 1; i < len(addresses); i++ {
		if addresses[i] == addresses[i-1] {
			shared[addresses[i]] = true
		}
	}
	if len(shared) == 0 {
		return nil
	}
	return ch.scan(ctx, nil, func(_ string, c contact) {
		if c.answer == no && shared[c.Address.Key] {
			ch.withdraw(e, c.Recipient, false)
		}
	})
}
