package api

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/api/internal/describe"
	"github.com/musterdb/muster/cluster/api/internal/policy"
	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/campaign"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/wait"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

func ruleOfSendCampaign(s *ast.SendCampaign) policy.Rule {
	if s.DryRun() {
		return policy.Base("SEND CAMPAIGN", auth.Read)
	}
	return policy.Base("SEND CAMPAIGN", sendingRoles).AuditedFirst()
}

func (x *execution) sendCampaign(ctx context.Context, stmt *ast.SendCampaign) error {
	return x.onCampaign(ctx, stmt, stmt.Name, true, func(c storedCampaign) error {
		options := campaign.ReadOptions(stmt.Options, x.req.Params)
		if err := cmp.Or(x.policy(c.base.Schema).Mask.CheckCampaign(&c.CampaignDefinition), checkCampaignVersion(c, options)); err != nil {
			return err
		}
		switch {
		case stmt.DryRun():
			return x.previewCampaign(ctx, c)
		case c.State == catalog.CampaignDraft:
			return x.planCampaign(ctx, c, campaign.ChangeOf(c.Campaign), options)
		case c.State == catalog.CampaignCancelled:
			return campaignConflict(c, "is cancelled", "create another")
		case c.State == catalog.CampaignPlanning:
			return x.awaitPlan(ctx, c.Campaign)
		}
		return x.campaignUnchanged(c, "was sent at "+calendar.FormatTimestamp(c.SentAt))
	})
}

// nextPlan makes a campaign's state that of its next plan, and returns the plan.
func (x *execution) nextPlan(ctx context.Context, sch *schema.Schema, next *catalog.Campaign) (*campaign.Plan, error) {
	// A plan shows who is reachable.
	read := &catalog.CampaignDefinition{Needs: &catalog.SelectList{Channels: next.Channels}}
	if err := x.policy(sch).Mask.CheckCampaign(read); err != nil {
		return nil, err
	}
	if err := x.node.SyncClock(ctx, sch); err != nil {
		return nil, err
	}
	b := x.campaignBase(sch)
	next.State = catalog.CampaignPlanning
	next.Plan++
	// A plan reads only what is before its clock, and a write may have been in this very millisecond.
	next.PlanClock = max(b.Options.Clock, next.PlanClock) + 1
	next.SentAt = cmp.Or(next.SentAt, next.PlanClock)
	p, err := b.PlanOf(next)
	if err == nil {
		p.BeginClaims()
	}
	return p, err
}

func (x *execution) previewCampaign(ctx context.Context, c storedCampaign) error {
	p, err := x.nextPlan(ctx, c.base.Schema, new(*c.Campaign))
	if err != nil {
		return err
	}
	groups, err := p.Preview(ctx)
	if err != nil {
		return err
	}
	for _, name := range c.Channels {
		if channel := x.node.Catalog().Channel(c.Base, name); channel != nil && channel.Rules().Cap.Given() {
			x.warnOf(fmt.Sprintf("the cap of the channel %s is applied when each message is due, so the recipients include those whom it will hold back", name))
		}
	}
	return describe.CampaignPreview(x.to, groups, c.Version)
}

// planCampaign commits a change together with the campaign's next plan, and waits until that is stored.
func (x *execution) planCampaign(ctx context.Context, c storedCampaign, ch *catalog.CampaignChange, options *campaign.Options) error {
	p, err := x.nextPlan(ctx, c.base.Schema, ch.Next)
	if err != nil {
		return err
	}
	// All is checked under a copy of the schema first, so that a refused statement changes nothing.
	trial := *p
	trial.Schema, err = p.WithEventTypes(p.Schema)
	if err == nil {
		_, err = x.campaignTriggers(&trial)
	}
	if err == nil && c.State == catalog.CampaignDraft {
		var census *campaign.Census
		census, err = checkReview(ctx, c, p, options)
		defer x.campaigns.Offer(census)()
	}
	if err == nil {
		err = x.commitPlan(ctx, p, ch)
	}
	if err != nil {
		return err
	}
	warnOfPassiveEvents(x, "", p.Record())
	if len(ch.Triggers) == 0 {
		x.warnOf(fmt.Sprintf("the channel %s has no receiver, so nothing is handed over; the events %s have the recipients", c.Channels[0], campaign.PlanEvent))
	}
	return x.awaitPlan(ctx, ch.Next)
}

// checkReview compares the option if_recipients, and returns the census that this has taken, or nil.
func checkReview(ctx context.Context, c storedCampaign, p *campaign.Plan, o *campaign.Options) (*campaign.Census, error) {
	reviewed := o.Whole("if_recipients", 0, 1e12)
	margin := reviewed * o.Buckets("tolerance") / 10_000
	if err := cmp.Or(o.Err, p.CheckUnsent(ctx)); err != nil || !o.Has("if_recipients") {
		return nil, err
	}
	census, err := p.Census(ctx)
	if err != nil {
		return nil, err
	}
	if n := census.Recipients; n < reviewed-margin || n > reviewed+margin {
		return nil, campaignConflict(c, fmt.Sprintf("has %s now, not %d", phrase.Counted(uint64(n), "recipient"), reviewed), "review it again, or allow a change of some percent with tolerance = 1")
	}
	// A large base gains a few contacts while the plan is stored.
	p.Campaign.MostRecipients = new(reviewed + margin + reviewed/100)
	return census, nil
}

// campaignTriggers binds the send and the triggers of a plan for the caller.
func (x *execution) campaignTriggers(p *campaign.Plan) (all []*catalog.TriggerChange, _ error) {
	send, err := p.Send()
	if err != nil {
		return nil, err
	}
	send.RowProps = slices.DeleteFunc(send.RowProps, func(prop write.RowProp) bool { return prop.Prop.Name == "channel" })
	x.warnOfPersonalProps(p.Schema, send)
	triggers, err := p.Triggers()
	if err != nil {
		return nil, err
	}
	generated := x.unregistered(x.planning, p.Schema)
	for _, t := range triggers {
		ch, _, err := generated.boundTriggerOf(&t.Of, t.Statement, p.Schema)
		if err != nil {
			return nil, campaign.Unplaced(err)
		}
		// A mask that hides the campaign must hide its triggers.
		ch.Definition.Campaign.Needs = p.Campaign.Needs
		all = append(all, ch)
	}
	return all, nil
}

// commitPlan makes the event types and feeds that a plan needs, and then commits the change with the plan's triggers.
func (x *execution) commitPlan(ctx context.Context, p *campaign.Plan, ch *catalog.CampaignChange) (err error) {
	p.Schema, err = x.node.ChangeSchema(ctx, p.Schema.Name, p.WithEventTypes)
	if err != nil {
		return err
	}
	ch.Triggers, err = x.campaignTriggers(p)
	if err != nil {
		return err
	}
	sch := p.Schema
	for _, t := range ch.Triggers {
		sch, err = x.beginEventFeed(ctx, sch, t.Definition)
		if err == nil {
			t.Position, err = x.firstPosition(ctx, sch, t.Definition.Segment, node.SubscribeOptions{})
		}
		// Another campaign has ended just now, and its feed with it. The statement is run again.
		if err != nil && x.schemaChanged(sch) {
			return catalog.ErrStale
		}
		if err != nil {
			return err
		}
	}
	return x.node.ChangeCampaign(ctx, sch, ch)
}

// awaitPlan answers when the keeper has stored a campaign's plan. That goes on if the statement is cut off.
func (x *execution) awaitPlan(ctx context.Context, sent *catalog.Campaign) error {
	const goesOn = "the server goes on planning the campaign, and then sends it; SHOW CAMPAIGNS has its state, and CANCEL CAMPAIGN stops it"
	for {
		c, triggers := x.node.Catalog().Campaign(sent.Base, sent.Name)
		switch {
		case c == nil || c.State == catalog.CampaignCancelled:
			return diag.New(diag.Conflict, diag.Span{}, "the campaign %s was cancelled meanwhile", phrase.Name(sent.Name))
		case c.State != catalog.CampaignPlanning:
			return x.to.Message(plannedText(c, triggers))
		case c.Error != "":
			return diag.New(diag.Unavailable, diag.Span{}, "the campaign %s is not planned yet: %s", phrase.Name(c.Name), c.Error).AfterChanges(goesOn)
		}
		if wait.For(ctx, 10*time.Millisecond) != nil {
			if known, ok := errors.AsType[*diag.Error](context.Cause(ctx)); ok {
				return new(*known).AfterChanges(goesOn)
			}
			return ctx.Err()
		}
	}
}

func plannedText(c *catalog.Campaign, triggers []*catalog.Trigger) string {
	text := fmt.Sprintf("campaign %s planned: %s", c.Name, phrase.Counted(uint64(c.Counts.Recipients), "recipient"))
	if c.Counts.HeldOut > 0 {
		text += fmt.Sprintf(", %d held out", c.Counts.HeldOut)
	}
	if campaign.IsPaused(triggers) {
		text += "; it is paused: " + cmp.Or(triggers[0].Reason, "RESUME CAMPAIGN sends it")
	}
	return text
}

// unregistered returns an execution for generated statements, which have no parameters and no answer.
func (s *Session) unregistered(ctx context.Context, sch *schema.Schema) *execution {
	x := &execution{Session: s, planning: ctx, req: Request{Base: sch.Name}, status: &runningStatement{}}
	x.to = checkedSink{noAnswer{}, x}
	return x
}

type noAnswer struct{}

func (noAnswer) Begin(*arrow.Schema) error { return nil }
func (noAnswer) Record(arrow.Record) error { return nil }
func (noAnswer) Message(string) error      { return nil }

// campaignHost implements campaign.Host.
type campaignHost struct{ service *Service }

func (h campaignHost) Base(ctx context.Context, sch *schema.Schema) campaign.Base {
	return h.service.Local().unregistered(ctx, sch).campaignBase(sch)
}

func (h campaignHost) Track(ctx context.Context, sch *schema.Schema, send *write.SendPlan, leftOut func([]byte) bool) error {
	_, err := h.service.Local().unregistered(ctx, sch).trackAudience(ctx, sch, send, leftOut)
	return err
}

func (h campaignHost) Exec(ctx context.Context, sch *schema.Schema, text string) error {
	_, err := h.service.Local().Query(ctx, Request{Base: sch.Name, Text: text}, noAnswer{})
	return err
}

func (h campaignHost) AfterTriggers(ctx context.Context, sch *schema.Schema) {
	_ = h.service.node.SweepGuards(ctx, sch) // if this fails, the catalog's leader sweeps later
	h.service.Local().unregistered(ctx, sch).endUnusedEventFeeds(ctx, sch)
}
