package consent

import (
	"context"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/cluster/internal/channelplan"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/protocol/consistency"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Reading the addresses and consents of contacts.

type answer = channelplan.Answer

const (
	neverAsked = channelplan.NeverAsked
	yes        = channelplan.Yes
	no         = channelplan.No
)

// contact is what a channel sees of one. That of an id which nobody has is zero.
type contact struct {
	scalar.Recipient
	answer answer
}

func (c contact) exists() bool { return c.Person != 0 }

// read returns the contact of each of some ids. A nil channel finds none.
func (ch *channel) read(ctx context.Context, ids []string) ([]contact, error) {
	contacts := make([]contact, len(ids))
	if ch == nil || len(ids) == 0 {
		return contacts, nil
	}
	found := make(map[int64]contact, len(ids))
	err := ch.search(ctx, node.ContactSearch{IDs: ids}, func(_ string, c contact) { found[c.Person] = c })
	for i, id := range ids {
		contacts[i] = found[personKey(id)]
	}
	return contacts, err
}

func amongIDs(ids []string) plan.Expr {
	among := &plan.In{X: idOfContact(), Values: make([]schema.Value, len(ids))}
	for i, id := range ids {
		among.Values[i] = schema.Value{Kind: schema.KindText, S: id}
	}
	return among
}

func idOfContact() plan.Expr { return &plan.Attr{ID: schema.AttrIDOf, T: plan.Of(schema.KindText)} }

func personKey(id string) int64 { return scalar.PersonKey([]byte(id)) }

// scan visits the contacts that meet a condition, or with nil all. The id is valid during the call.
func (ch *channel) scan(ctx context.Context, where plan.Expr, visit func(id string, c contact)) error {
	ctx = linearizable(ctx)
	for {
		sch := ch.boundTo
		begun, err := ch.scanOnce(ctx, ch.consent, where, visit)
		if begun || !node.IsOutdated(ctx, ch.node, sch, err) || ch.schema() == sch {
			return err
		}
		if err := ch.bind(); err != nil {
			return err
		}
	}
}

// scanOnce is scan by any consent that is bound to the channel's schema. It fails if that is outdated.
func (ch *channel) scanOnce(ctx context.Context, consent channelplan.Consent, where plan.Expr, visit func(id string, c contact)) (begun bool, _ error) {
	q, err := bind.Rows(bind.ContactsTable, nil, ch.boundTo, bind.Options{Clock: ch.address.Env.Clock})
	if err != nil {
		return false, err
	}
	q.Items = append(q.Items, plan.Item{X: ch.address.Text}, plan.Item{X: consent.Yes}, plan.Item{X: consent.No})
	q.Visible = len(q.Items)
	q.Where = where
	err = ch.node.Select(linearizable(ctx), q, ch.boundTo, func(rec arrow.Record) error {
		begun = true
		visitRows(rec, visit)
		return nil
	})
	return begun, err
}

func visitRows(rec arrow.Record, visit func(id string, c contact)) {
	ids, addresses := rec.Column(0).(*array.String), rec.Column(1).(*array.String)
	isYes, isNo := rec.Column(2).(*array.Boolean), rec.Column(3).(*array.Boolean)
	for i := range ids.Len() {
		id := ids.Value(i)
		visit(id, contact{scalar.RecipientOf(id, addresses.Value(i)), channelplan.AnswerOf(isYes.Value(i), isNo.Value(i))})
	}
}

// linearizable has reads see every acknowledged write, whatever the request allows.
func linearizable(ctx context.Context) context.Context {
	ctx, _ = consistency.With(ctx, consistency.Demand{})
	return ctx
}

// holders returns the ids of the contacts that have some addresses, by the keys of these.
func (ch *channel) holders(ctx context.Context, keys []int64) (map[int64][]string, error) {
	if len(keys) == 0 {
		return nil, nil
	}
	slices.Sort(keys)
	keys = slices.Compact(keys)
	found := map[int64][]string{}
	return found, ch.search(ctx, node.ContactSearch{Keys: keys, WithIDs: true}, func(id string, c contact) {
		if sortedKeys(keys).has(c.Address.Key) {
			found[c.Address.Key] = append(found[c.Address.Key], strings.Clone(id))
		}
	})
}

// search visits some contacts, and without an index may visit others too. The id is valid during the call.
func (ch *channel) search(ctx context.Context, search node.ContactSearch, visit func(id string, c contact)) error {
	switch {
	case ch.isIndexed():
	case search.IDs != nil:
		return ch.scan(ctx, amongIDs(search.IDs), visit)
	default:
		return ch.scan(ctx, nil, visit)
	}
	found, _, err := node.FindChannelContacts(linearizable(ctx), ch.node, ch.schema(), ch.definition, search)
	for _, c := range found {
		visit(c.ID, contact{c.Recipient, c.Answer})
	}
	return err
}
