package consent

import (
	"cmp"
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/catalog/tables"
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
	return r.edit(ctx, definition.Name, func(e *edit) error {
		for key, choices := range r.table(commonTable).AllChoices() {
			if key != upgradedKey {
				e.add(key, choices.All...)
			}
		}
		return r.linkAll(ctx, e, definition, nil)
	})
}

// AfterDefinition records what was written while a definition was stored, and lifts the withdrawals that were only those of another
// consent.
func (r Record) AfterDefinition(ctx context.Context, definition *schema.Segment) error {
	if !r.hasPersons() {
		return nil
	}
	topic := consentTopic(definition)
	return r.edit(ctx, definition.Name, func(e *edit) error {
		return r.linkAll(ctx, e, definition, func(c contact) {
			isOutdated := slices.ContainsFunc(e.choices(c.Person).Standing(c.Address.Medium), func(old tables.Choice) bool {
				return old.Kind == tables.Withdrawal && old.Person == c.Person && old.Topic != topic
			})
			if isOutdated && c.answer != no {
				e.consentAs(c.Person, c.Person, "")
			}
			e.readdress(c.Recipient)
		})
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
			e.link(c.Recipient)
		}
		if also != nil {
			also(c)
		}
	})
	if err != nil || !r.hasPersons() {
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
