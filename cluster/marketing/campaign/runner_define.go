package campaign

import (
	"cmp"
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// This file runs the statements that define and stop campaigns. Each is one command of the catalog.

// Define binds a definition, and checks it against the caller's mask. It stores nothing.
func (r Runner) Define(stmt *ast.CreateCampaign, sch *schema.Schema, opt bind.Options) (catalog.CampaignDefinition, error) {
	d, err := Base{Schema: sch, Options: opt}.Define(stmt)
	return d, cmp.Or(r.Caller.Mask(sch).CheckCampaign(&d), err)
}

// Create runs CREATE CAMPAIGN.
func (r Runner) Create(ctx context.Context, stmt *ast.CreateCampaign) error {
	return r.onCampaign(ctx, stmt, stmt.Name, false, func(c Stored) error {
		if c.Campaign != nil && stmt.IfNotExists {
			return r.unchanged(c, "exists")
		}
		sch, options := c.View.Schema, ReadOptions(stmt.Options, r.Params)
		d, err := r.Define(stmt, sch, c.View.Options)
		switch {
		case err != nil:
			return err
		case c.Campaign == nil:
		case stmt.Replace && c.State == catalog.CampaignDraft, Compare(&d, &c.CampaignDefinition) == Same:
			return r.redefine(ctx, c, d, options)
		case stmt.Replace:
			return c.conflict("is no longer a draft", "ALTER CAMPAIGN can change its time and its requests; for other recipients cancel it and create another")
		default:
			return diag.New(diag.Exists, stmt.Name.At, "there is a campaign %s already", phrase.Name(c.Name)).WithHint("choose another name, or change it with ALTER CAMPAIGN")
		}
		if err := c.checkVersion(options); err != nil {
			return err
		}
		draft := &catalog.Campaign{Base: sch.Base, Name: stmt.Name.Name, CampaignDefinition: d, Version: 1, State: catalog.CampaignDraft, CreatedAt: c.View.Options.Clock}
		return r.confirm(r.Node.ChangeCampaign(ctx, sch, ChangeOf(draft)), "campaign %s created as a draft", draft.Name)
	})
}

// Alter runs ALTER CAMPAIGN.
func (r Runner) Alter(ctx context.Context, stmt *ast.AlterCampaign) error {
	return r.onCampaign(ctx, stmt, stmt.Name, true, func(c Stored) error {
		mask := r.Caller.Mask(c.View.Schema)
		// A refusal comes before an error, which may quote the stored definition.
		d, err := c.View.Alter(c.Campaign, stmt)
		if err := cmp.Or(mask.CheckCampaign(&c.CampaignDefinition), mask.CheckCampaign(&d), err); err != nil {
			return err
		}
		return r.redefine(ctx, c, d, ReadOptions(slices.Concat(stmt.Set, stmt.Options), r.Params))
	})
}

func (r Runner) redefine(ctx context.Context, c Stored, d catalog.CampaignDefinition, options *Options) error {
	sch := c.View.Schema
	// This precedes the version, so that a statement whose answer was lost can be repeated.
	difference := Compare(&c.CampaignDefinition, &d)
	if difference == Same {
		return r.unchanged(c, "is defined so already")
	}
	if err := cmp.Or(r.Caller.Mask(sch).CheckCampaign(&c.CampaignDefinition), c.checkVersion(options)); err != nil {
		return err
	}
	ch := ChangeOf(c.Campaign)
	ch.Next.CampaignDefinition = d
	ch.Next.Version++
	// A campaign that is done keeps its triggers while RESUME could still send something.
	correctsFailed := c.State == catalog.CampaignDone && len(c.Triggers) > 0 && difference == OtherDelivery
	switch {
	case c.State == catalog.CampaignDraft, difference == OtherDescription:
		return r.confirm(r.Node.ChangeCampaign(ctx, sch, ch), "campaign %s changed; its version is %d", c.Name, ch.Next.Version)
	case c.Ended() && !correctsFailed:
		return c.conflict("is "+string(c.State), "create another")
	case difference == OtherMails:
		return c.conflict("was sent, so its recipients, variants, channels and record cannot change", "cancel it, and create another")
	case c.State == catalog.CampaignPlanning:
		return c.conflict("is being planned", "pause it, and change it when SHOW CAMPAIGNS has its recipients")
	case !r.Caller.MaySend(sch):
		return diag.New(diag.Forbidden, diag.Span{}, "a change after SEND decides what goes out and when, which needs the roles define, export and ingest").
			WithHint("ask an administrator for them")
	}
	if err := r.reviseTriggers(c, ch); err != nil {
		return err
	}
	if difference == OtherDelivery {
		return r.confirm(r.Node.ChangeCampaign(ctx, sch, ch), "campaign %s changed for the messages that are still to go out; its version is %d", c.Name, ch.Next.Version)
	}
	return r.plan(ctx, c, ch, options)
}

// reviseTriggers adds to a change what other delivery options mean for the campaign's present triggers. A new plan needs that too, since
// it keeps the trigger of the follow-ups.
func (r Runner) reviseTriggers(c Stored, ch *catalog.CampaignChange) error {
	if !slices.ContainsFunc(deliveryOptions, func(option string) bool { return c.Options[option] != ch.Next.Options[option] }) {
		return nil
	}
	if err := r.checkReach(c.View.Schema, ch.Next); err != nil {
		return err
	}
	p, err := c.View.PlanOf(ch.Next)
	if err != nil {
		return err
	}
	p.revisesTriggers = true
	all, err := r.Caller.BindTriggers(p)
	for _, put := range all {
		if slices.ContainsFunc(c.Triggers, func(t *catalog.Trigger) bool { return t.Name == put.Name }) {
			put.Replace = true
			ch.Revised = append(ch.Revised, put)
		}
	}
	return err
}

// Control runs PAUSE, RESUME, CANCEL and DROP CAMPAIGN.
func (r Runner) Control(ctx context.Context, stmt *ast.ControlCampaign) error {
	return r.onCampaign(ctx, stmt, stmt.Name, !stmt.IfExists, func(c Stored) error {
		switch {
		case c.Campaign == nil:
			return r.confirm(nil, "nothing changed: there is no campaign %s", stmt.Name.Name)
		case stmt.Action == ast.DropCampaign:
			return r.drop(ctx, c)
		case stmt.Action == ast.CancelCampaign:
			return r.stop(ctx, c, true)
		case c.State == catalog.CampaignDraft:
			return c.conflict("is a draft", "nothing goes out before SEND CAMPAIGN")
		case stmt.Action == ast.PauseCampaign:
			return r.stop(ctx, c, false)
		}
		return r.resume(ctx, c)
	})
}

// stop pauses or cancels. It answers when no request can begin any more, even if an earlier run has made the change.
func (r Runner) stop(ctx context.Context, c Stored, cancel bool) (err error) {
	ch := ChangeOf(c.Campaign)
	ch.Control = catalog.OpPauseTrigger
	maySend := slices.ContainsFunc(c.Triggers, func(t *catalog.Trigger) bool { return !t.IsStopped() })
	message := "campaign %s paused"
	switch {
	case c.State == catalog.CampaignCancelled:
		message = "nothing changed: campaign %s is cancelled"
	case c.State == catalog.CampaignDone && len(c.Triggers) == 0:
		message = "nothing changed: campaign %s is done"
		if cancel && !c.CancelledWhenDone {
			ch.Next.CancelledWhenDone = true
			err = r.Node.ChangeCampaign(ctx, c.View.Schema, ch)
		}
	case cancel:
		message = "campaign %s cancelled"
		ch.Next.State = catalog.CampaignCancelled
		ch.Next.EndedAt = c.View.Options.Clock
		err = r.Node.ChangeCampaign(ctx, c.View.Schema, ch)
	case maySend:
		err = r.Node.ChangeCampaign(ctx, c.View.Schema, ch)
	default:
		message = "nothing changed: campaign %s is paused"
	}
	if err != nil {
		return err
	}
	return r.confirm(r.Node.AwaitSenders(ctx, c.Campaign), message, c.Name)
}

func (r Runner) resume(ctx context.Context, c Stored) error {
	if c.State == catalog.CampaignCancelled {
		return c.conflict("is cancelled", "create another")
	}
	mask := r.Caller.Mask(c.View.Schema)
	for _, t := range c.Triggers {
		if err := cmp.Or(mask.CheckCampaign(&c.CampaignDefinition), mask.CheckTrigger(&t.TriggerDefinition)); err != nil {
			return err
		}
	}
	if !slices.ContainsFunc(c.Triggers, func(t *catalog.Trigger) bool { return t.Paused || len(t.Parked) > 0 }) {
		return r.unchanged(c, "is not paused")
	}
	ch := ChangeOf(c.Campaign)
	ch.Control = catalog.OpResumeTrigger
	return r.confirm(r.Node.ChangeCampaign(ctx, c.View.Schema, ch), "campaign %s resumed", c.Name)
}

func (r Runner) drop(ctx context.Context, c Stored) error {
	sch := c.View.Schema
	if err := r.Caller.Mask(sch).CheckCampaign(&c.CampaignDefinition); err != nil {
		return err
	}
	if c.State != catalog.CampaignDraft && !c.Ended() {
		return c.conflict("is under way", "CANCEL CAMPAIGN stops it")
	}
	err := r.Node.ChangeCampaign(ctx, sch, &catalog.CampaignChange{Name: c.Name, Expected: c.Revision})
	if len(c.Triggers) > 0 {
		r.Keeper.Host.AfterTriggers(ctx, sch)
	}
	return r.confirm(err, "campaign %s dropped", c.Name)
}
