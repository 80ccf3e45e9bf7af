package delivery

import (
	"context"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live/eventref"
	"github.com/musterdb/muster/cluster/live/trigger"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// awaitSendersCall needs catalog.VersionOfCampaigns.
const awaitSendersCall rpc.CatalogCall[campaignName, none] = "await-campaign-senders"

type campaignName struct {
	Base schema.BaseID
	Name string
}

// AwaitSenders returns when only senders that know a campaign's present state are left.
func (d *Manager) AwaitSenders(ctx context.Context, c *catalog.Campaign) error {
	_, err := awaitSendersCall.Call(ctx, d.router, campaignName{c.Base, c.Name})
	return err
}

func (d *Manager) awaitSendersHere(ctx context.Context, q campaignName) (none, error) {
	_, triggers := d.cat.Campaign(q.Base, q.Name)
	return none{}, d.senders.AwaitSenders(ctx, triggers)
}

// campaignDues is Dues for the trigger of a campaign. All campaigns share their event types, and the plans of others are known by
// their ids without being read.
func (e triggerEvents) campaignDues(ctx context.Context, events []eventref.Owned) ([]trigger.Due, error) {
	of := e.trigger.Campaign
	dues := make([]trigger.Due, len(events))
	var candidates []eventref.Owned
	var places []int
	for i, event := range events {
		if id, _ := event.Ref.UniqueID(); of.FollowsUp() || id == of.EventID {
			candidates = append(candidates, event)
			places = append(places, i)
		}
		dues[i].Foreign = true
	}
	if len(candidates) == 0 {
		return dues, nil
	}
	all, err := e.compute(ctx, candidates, e.trigger.OnEvent.Due)
	for k, v := range all {
		if !v.Values[0].Null() || v.Errors != nil {
			dues[places[k]] = dueOf(v)
		}
	}
	return dues, err
}

// MailedAddresses implements trigger.Host.
func (h senderHost) MailedAddresses(ctx context.Context, t *catalog.Trigger, use func(int64)) error {
	mailed, err := parse.Condition(t.Campaign.Mailed)
	if err != nil {
		return err
	}
	addresses := func(sch *schema.Schema) (*plan.Query, error) {
		ch, declared := sch.Channel(t.Guards.Channel)
		if !declared {
			return nil, catalog.ErrRevised
		}
		stmt := &ast.Select{Items: []ast.Item{{X: bind.ChannelAddress(ch)}}, From: ast.Ident{Name: bind.ContactsTable}, Where: mailed}
		q, err := bind.Query(stmt, sch, bind.Options{Clock: h.d.host.Clock(sch), Tables: h.d.cat.Tables(sch)})
		if err == nil {
			q.Items[0].X = plan.NamedAddressKey.Call(plan.Of(schema.KindInt), q.Items[0].X)
		}
		return q, err
	}
	return h.d.host.SelectFresh(ctx, t.Base, addresses, func(rec arrow.Record) error {
		keys := rec.Column(0).(*array.Int64)
		for i := range keys.Len() {
			if keys.IsValid(i) {
				use(keys.Value(i))
			}
		}
		return nil
	})
}
