package campaign

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/wait"
	"github.com/musterdb/muster/cluster/marketing/consent"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// Send runs SEND CAMPAIGN.
func (r Runner) Send(ctx context.Context, stmt *ast.SendCampaign) error {
	return r.onCampaign(ctx, stmt, stmt.Name, true, func(c Stored) error {
		options := ReadOptions(stmt.Options, r.Params)
		if err := cmp.Or(r.Caller.Mask(c.View.Schema).CheckCampaign(&c.CampaignDefinition), c.checkVersion(options)); err != nil {
			return err
		}
		switch {
		case stmt.DryRun():
			return r.preview(ctx, c)
		case c.State == catalog.CampaignDraft:
			return r.plan(ctx, c, ChangeOf(c.Campaign), options)
		case c.State == catalog.CampaignCancelled:
			return c.conflict("is cancelled", "create another")
		case c.State == catalog.CampaignPlanning:
			return r.awaitPlan(ctx, c.Campaign)
		}
		return r.unchanged(c, "was sent at "+calendar.FormatTimestamp(c.SentAt))
	})
}

// checkReach refuses a caller who may not know whom a campaign's channels reach, which its plan and its requests show.
func (r Runner) checkReach(sch *schema.Schema, c *catalog.Campaign) error {
	return r.Caller.Mask(sch).CheckCampaign(&catalog.CampaignDefinition{Needs: &catalog.SelectList{Channels: c.Channels}})
}

// nextPlan makes a campaign's state that of its next plan, and returns the plan.
func (r Runner) nextPlan(ctx context.Context, sch *schema.Schema, next *catalog.Campaign) (*Plan, error) {
	if err := r.checkReach(sch, next); err != nil {
		return nil, err
	}
	if err := r.Node.SyncClock(ctx, sch); err != nil {
		return nil, err
	}
	b := r.Caller.Base(sch)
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

func (r Runner) preview(ctx context.Context, c Stored) error {
	p, err := r.nextPlan(ctx, c.View.Schema, new(*c.Campaign))
	if err != nil {
		return err
	}
	groups, err := p.Preview(ctx)
	if err == nil {
		err = r.checkSend(*p)
	}
	if err != nil {
		return err
	}
	for _, name := range c.Channels {
		r.Caller.WarnOfIgnoredConsent(p.Schema, name)
		if channel := r.Node.Catalog().Channel(c.Base, name); channel != nil && channel.Rules().Cap.Given() {
			r.Caller.Warn(fmt.Sprintf("the cap of the channel %s is applied when each message is due, so the recipients include those whom it will hold back", name))
		}
		heldBack, err := consent.Of(r.Node, p.Schema).HeldBack(ctx, name, p.audience(), p.beforePlan)
		if err != nil {
			return err
		}
		if heldBack != nil {
			r.Caller.WarnWithHint(*heldBack)
		}
		refused, err := consent.Of(r.Node, p.Schema).RefusedElsewhere(ctx, name, p.audience(), p.beforePlan, r.Caller.MayReadChoices)
		if err != nil {
			return err
		}
		for _, w := range refused {
			r.Caller.WarnWithHint(w)
		}
	}
	return r.Caller.Preview(groups, c.Version)
}

// plan commits a change together with the campaign's next plan, and waits until that is stored.
func (r Runner) plan(ctx context.Context, c Stored, ch *catalog.CampaignChange, options *Options) error {
	p, err := r.nextPlan(ctx, c.View.Schema, ch.Next)
	if err != nil {
		return err
	}
	// All is checked under a copy of the schema first, so that a refused statement changes nothing.
	trial := *p
	trial.Schema, err = p.WithEventTypes(p.Schema)
	if err == nil {
		err = r.Caller.CheckSend(&trial)
	}
	if err == nil {
		_, err = r.Caller.BindTriggers(&trial)
	}
	if err == nil && c.State == catalog.CampaignDraft {
		var census *Census
		census, err = checkReview(ctx, c, p, options)
		defer r.Keeper.Offer(census)()
	}
	if err == nil {
		err = r.commitPlan(ctx, p, ch)
	}
	if err != nil {
		return err
	}
	if len(ch.Triggers) == 0 {
		r.Caller.Warn(fmt.Sprintf("the channel %s has no receiver, so nothing is handed over; the events %s have the recipients", c.Channels[0], PlanEvent))
	}
	return r.awaitPlan(ctx, ch.Next)
}

// checkSend checks what a plan would store, under a copy of the schema.
func (r Runner) checkSend(p Plan) (err error) {
	p.Schema, err = p.WithEventTypes(p.Schema)
	if err != nil {
		return err
	}
	return r.Caller.CheckSend(&p)
}

// checkReview compares the option if_recipients, and returns the census that this has taken, or nil.
func checkReview(ctx context.Context, c Stored, p *Plan, o *Options) (*Census, error) {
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
		return nil, c.conflict(fmt.Sprintf("has %s now, not %d", phrase.Counted(uint64(n), "recipient"), reviewed), "review it again, or allow a change of some percent with tolerance = 1")
	}
	// A large base gains a few contacts while the plan is stored.
	p.Campaign.MostRecipients = new(reviewed + margin + reviewed/100)
	return census, nil
}

// commitPlan makes the event types and feeds that a plan needs, and then commits the change with the plan's triggers.
func (r Runner) commitPlan(ctx context.Context, p *Plan, ch *catalog.CampaignChange) (err error) {
	p.Schema, err = r.Node.ChangeSchema(ctx, p.Schema.Name, p.WithEventTypes)
	if err != nil {
		return err
	}
	ch.Triggers, err = r.Caller.BindTriggers(p)
	if err != nil {
		return err
	}
	sch := p.Schema
	for _, t := range ch.Triggers {
		sch, err = r.Caller.OpenFeed(ctx, sch, t)
		if err != nil {
			return err
		}
	}
	return r.Node.ChangeCampaign(ctx, sch, ch)
}

// awaitPlan answers when the keeper has stored a campaign's plan. That goes on if the statement is cut off.
func (r Runner) awaitPlan(ctx context.Context, sent *catalog.Campaign) error {
	const goesOn = "the server goes on planning the campaign, and then sends it; SHOW CAMPAIGNS has its state, and CANCEL CAMPAIGN stops it"
	for {
		c, triggers := r.Node.Catalog().Campaign(sent.Base, sent.Name)
		switch {
		case c == nil || c.State == catalog.CampaignCancelled:
			return diag.New(diag.Conflict, diag.Span{}, "the campaign %s was cancelled meanwhile", phrase.Name(sent.Name))
		case c.State != catalog.CampaignPlanning:
			return r.Caller.Message(plannedText(c, triggers))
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
	if IsPaused(triggers) {
		text += "; it is paused: " + cmp.Or(triggers[0].Reason, "RESUME CAMPAIGN sends it")
	}
	return text
}

// DraftTrigger returns a trigger that SEND would make, with its fields over contacts. It stores nothing.
func (r Runner) DraftTrigger(ctx context.Context, sch *schema.Schema, c *catalog.Campaign, name ast.Ident) (*catalog.Trigger, error) {
	p, err := r.nextPlan(ctx, sch, new(*c))
	if err == nil {
		p.Schema, err = p.WithEventTypes(sch)
	}
	if err != nil {
		return nil, err
	}
	all, err := r.Caller.BindTriggers(p)
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(all, func(t *catalog.TriggerChange) bool { return t.Name == name.Name })
	if i < 0 {
		return nil, diag.New(diag.Name, name.At, "the campaign %s would have no trigger %s", phrase.Name(c.Name), phrase.Name(name.Name)).
			WithHint("its channel needs a receiver, and the other triggers need the options fallback and fallback_after")
	}
	fields := all[i].Definition.Select
	fields.Text, err = p.FieldsOfDraft(fields.Text)
	if err != nil {
		return nil, err
	}
	return r.Node.Catalog().DraftTrigger(sch.Base, all[i])
}
