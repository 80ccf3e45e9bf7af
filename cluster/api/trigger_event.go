package api

import (
	"context"
	"fmt"
	"slices"

	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// bindEvents completes the definition of a trigger by what it says of events, and checks that. on is nil for a trigger on a segment.
func (x *execution) bindEvents(ch *catalog.TriggerChange, on *bind.StoredEventTrigger, sch *schema.Schema) error {
	d := ch.Definition
	if on != nil {
		d.OnEvent = &catalog.OnEvent{EventTrigger: on.EventTrigger, Needs: catalog.NewSelectList("", on.Needs, sch)}
	}
	if d.Rules().Record == "" {
		return nil
	}
	// The trigger writes on its creator's behalf.
	if !x.policy(sch).Roles.Has(auth.Ingest) {
		return diag.New(diag.Forbidden, diag.Span{}, "a trigger with the option record writes events, which needs the role ingest").
			Plainly("to record its messages, a trigger needs somebody with the role ingest to save it").
			WithHint("leave the option out, or ask an administrator for the role")
	}
	record, _ := sch.Event(d.Rules().Record)
	if err := catalog.CheckMailRecord(record); err != nil {
		return err
	}
	return x.node.Catalog().CheckLoop(sch, ch)
}

// beginEventFeed has all groups record the events that a trigger is on, and returns the schema that says so. It comes before the
// trigger's position is taken. It does nothing for a trigger on a segment.
func (x *execution) beginEventFeed(ctx context.Context, sch *schema.Schema, d *catalog.TriggerDefinition) (*schema.Schema, error) {
	if d.OnEvent == nil {
		return sch, nil
	}
	next, err := x.changeEventFeeds(ctx, sch, func(now *schema.Schema) *schema.Schema { return d.WithEventFeed(now, x.node.Clock(now)) })
	if err != nil {
		return sch, err
	}
	// An earlier statement may have changed the schema, and failed to reach a group.
	return next, x.node.CatchUpLive(ctx, next)
}

// endUnusedEventFeeds stops the recording of events that no trigger is on any more. If that fails, they are recorded in vain.
func (x *execution) endUnusedEventFeeds(ctx context.Context, sch *schema.Schema) {
	if sch.HasEventFeeds() {
		_, _ = x.changeEventFeeds(ctx, sch, x.node.Catalog().WithoutUnusedEventFeeds)
	}
}

func (x *execution) changeEventFeeds(ctx context.Context, sch *schema.Schema, edit func(*schema.Schema) *schema.Schema) (*schema.Schema, error) {
	return x.node.ChangeSchema(ctx, sch.Name, func(now *schema.Schema) (*schema.Schema, error) {
		if now.Base != sch.Base {
			return nil, diag.New(diag.Name, diag.Span{}, "the base was dropped while the statement ran")
		}
		return edit(now), nil
	})
}

// warnOfTwoDelays says that the option after does not take the place of AFTER, as somebody may think who sets it with ALTER TRIGGER.
func (x *execution) warnOfTwoDelays(d *catalog.TriggerDefinition) {
	if d.OnEvent != nil && d.OnEvent.After != "" && d.Rules().After > 0 {
		x.warnOf(fmt.Sprintf("an event waits for AFTER %s, and then for the option after = %s too; CREATE OR REPLACE TRIGGER changes the first",
			d.OnEvent.After, calendar.FormatDuration(d.Rules().After)))
	}
}

// warnOfUncountedMails says when a cap does not count the mails of a trigger or a campaign that it limits. sender names that in a sentence.
func (x *execution) warnOfUncountedMails(sender string, inEffect *catalog.TriggerDefinition) {
	r := inEffect.Rules()
	var types []string
	for _, atStep := range r.AtAllSteps() {
		types = append(types, atStep.CapOf, atStep.ChannelCapOf)
	}
	slices.Sort(types)
	for _, counted := range slices.Compact(types) {
		if counted != "" && counted != r.Record {
			x.warnOf(fmt.Sprintf("the cap counts the events %s, and %s's own mails are not among them unless the receiver writes them; record = %[1]s stores them",
				phrase.Name(counted), sender))
		}
	}
}
