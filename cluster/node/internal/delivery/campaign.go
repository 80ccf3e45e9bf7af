package delivery

import (
	"context"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live/eventref"
	"github.com/musterdb/muster/cluster/live/fields"
	"github.com/musterdb/muster/cluster/live/guard"
	"github.com/musterdb/muster/cluster/live/trigger"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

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
	all, err := e.compute(ctx, candidates, e.dueAndPlannedFor)
	if err != nil {
		return nil, err
	}
	// This is read after the events, so that it has every mail which they showed as recorded.
	unanswered, err := e.recordedUnanswered(ctx)
	for k, v := range all {
		due := &dues[places[k]]
		if !v.Values[0].Null() || v.Errors != nil {
			*due = dueOf(v)
		}
		if len(v.Values) == 1 {
			continue
		}
		due.PlannedFor = v.Values[1].S
		if len(unanswered) > 0 && unanswered[trigger.LedgerKeyOfEvent(e.trigger, &guard.Transition{Contact: candidates[k].Contact}, *due)] {
			due.Foreign = false
			due.At = v.Values[2].I
		}
	}
	return dues, err
}

func (e triggerEvents) recordedUnanswered(ctx context.Context) (map[guard.Key]bool, error) {
	c, _ := e.d.cat.Campaign(e.trigger.Base, e.trigger.Campaign.Name)
	if c == nil || e.trigger.Campaign.FollowsUp() {
		return nil, nil
	}
	keys, err := e.d.RecordedUnanswered(ctx, c)
	set := make(map[guard.Key]bool, len(keys))
	for _, key := range keys {
		set[key] = true
	}
	return set, err
}

// dueAndPlannedFor binds when an event is due. If it is of a plan with catalog.PlannedFor, that and the planned time follow.
func (e triggerEvents) dueAndPlannedFor(sch *schema.Schema, opt bind.Options) (*plan.Query, error) {
	q, err := e.trigger.OnEvent.Due(sch, opt)
	if err != nil || e.trigger.Campaign.FollowsUp() {
		return q, err
	}
	plans, _ := sch.EventByID(q.From)
	if prop, exists := plans.Prop(catalog.PlannedFor); exists {
		due, _ := plans.Prop("due")
		q.Items = append(q.Items, fields.Property(plans, prop.ID), fields.Property(plans, due.ID))
	}
	return q, nil
}
