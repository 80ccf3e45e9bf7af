package consent

import (
	"context"
	"fmt"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// HeldBack warns of the contacts of an audience whom a channel would reach with consent_scope = 'contact', and only then. It returns nil
// if there are none. bindText binds a query to the record's schema, with the rights of whoever is told.
func (r Record) HeldBack(ctx context.Context, channel, audience string, bindText func(string) (*plan.Query, error)) (*diag.Warning, error) {
	ch, isDeclared := r.base.Channel(channel)
	table := r.table(channel)
	if !isDeclared || ch.ConsentOfContact || table.Len() == 0 {
		return nil, nil
	}
	name := phrase.WholeName(ch.Name)
	var heldBack uint64
	condition := fmt.Sprintf("(%s) AND (%s) AND NOT REACHABLE BY %s", audience, ch.Text, name)
	err := r.eachRecipient(ctx, ch, condition, bindText, func(recipient scalar.Recipient) {
		if recipient.Address.Key != 0 && !table.RefusesBy(schema.ContactRefusedColumn, recipient) && table.Refuses(recipient) {
			heldBack++
		}
	})
	if err != nil || heldBack == 0 {
		return nil, err
	}
	subscribers := phrase.Counted(heldBack, "subscriber")
	warning := diag.Warning{
		Msg:   fmt.Sprintf("the channel %s holds back %s because of another contact's false consent", name, subscribers),
		Plain: fmt.Sprintf("the channel “%s” holds back %s because another contact with the same address has said no", ch.Name, subscribers),
	}
	return new(warning.Advising("if a false consent concerns only its own contact", diag.Advice{
		Action:    "From now on, count a no only for its own contact",
		Statement: fmt.Sprintf("ALTER CHANNEL %s SET (consent_scope = 'contact')", name),
	})), nil
}

// eachRecipient visits the contacts that meet a condition, with their addresses on a channel.
func (r Record) eachRecipient(ctx context.Context, ch *schema.Segment, condition string, bindText func(string) (*plan.Query, error), visit func(scalar.Recipient)) error {
	q, err := bindText(fmt.Sprintf("SELECT id, concat(%s, '') AS address FROM contacts WHERE %s", phrase.WholeName(ch.Address), condition))
	if err != nil {
		return err
	}
	return r.node.Select(ctx, q, r.base, func(rec arrow.Record) error {
		ids, addresses := rec.Column(0).(*array.String), rec.Column(1).(*array.String)
		for i := range ids.Len() {
			visit(scalar.RecipientOf(ids.Value(i), addresses.Value(i)))
		}
		return nil
	})
}
