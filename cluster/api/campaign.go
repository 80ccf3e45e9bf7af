package api

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/musterdb/muster/cluster/api/internal/describe"
	"github.com/musterdb/muster/cluster/api/internal/policy"
	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/campaign"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// This file runs the statements that define and stop campaigns. Each is one command of the catalog.

// sendingRoles are those of a statement that lets mails go out: its triggers export contacts and record events.
const sendingRoles = auth.Define | auth.Export | auth.Ingest

func ruleOfControlCampaign(s *ast.ControlCampaign) policy.Rule {
	action := ast.CampaignVerbs[s.Action] + " CAMPAIGN"
	if s.Action == ast.ResumeCampaign {
		return policy.Base(action, sendingRoles).AuditedFirst()
	}
	return policy.Base(action, auth.Define)
}

func (x *execution) campaignBase(sch *schema.Schema) campaign.Base {
	return campaign.Base{Node: x.node, Schema: sch, Options: x.bindOptions(sch), Bind: x.plan}
}

// storedCampaign is a campaign as a statement has found it.
type storedCampaign struct {
	*catalog.Campaign // nil if there is none
	base              campaign.Base
	triggers          []*catalog.Trigger
}

// onCampaign calls run with the campaign of a name, and again if it has lost against another change of that campaign.
func (x *execution) onCampaign(ctx context.Context, stmt ast.Stmt, name ast.Ident, mustExist bool, run func(storedCampaign) error) error {
	if err := cmp.Or(x.node.NeedVersion(catalog.VersionOfCampaigns), bind.CheckParameters(stmt, x.req.Params)); err != nil {
		return err
	}
	for {
		sch, err := x.schema()
		if err != nil {
			return err
		}
		c, triggers := x.node.Catalog().Campaign(sch.Base, name.Name)
		if c == nil && mustExist {
			return describe.NoCampaign(x.node.Catalog(), sch, name)
		}
		// The campaign's version must not be that of a newer schema.
		if x.schemaChanged(sch) {
			continue
		}
		err = run(storedCampaign{Campaign: c, base: x.campaignBase(sch), triggers: triggers})
		if known, ok := errors.AsType[*diag.Error](err); !ok || known.Code != diag.Conflict && known.Code != diag.Exists {
			return err
		}
		x.node.TrySyncCatalog(ctx)
		if now, _ := x.node.Catalog().Campaign(sch.Base, name.Name); now == c {
			return err
		}
	}
}

func (x *execution) campaignUnchanged(c storedCampaign, is string) error {
	return x.confirm(nil, "nothing changed: campaign %s %s", c.Name, is)
}

func campaignConflict(c storedCampaign, is, hint string) error {
	return diag.New(diag.Conflict, diag.Span{}, "the campaign %s %s", phrase.Name(c.Name), is).WithHint("%s", hint)
}

// checkCampaignVersion compares the option if_version.
func checkCampaignVersion(c storedCampaign, o *campaign.Options) error {
	version := o.Whole(ast.OptionIfVersion, 1, math.MaxInt64)
	switch {
	case o.Err != nil || version == 0:
		return o.Err
	case c.Campaign == nil:
		return diag.New(diag.Conflict, diag.Span{}, "the campaign of version %d was dropped", version).WithHint("leave if_version out to create it again")
	case c.Version != uint64(version):
		return campaignConflict(c, fmt.Sprintf("has version %d, not %d: it was changed, or something that it uses", c.Version, version), "review it again")
	}
	return nil
}

func (x *execution) definedCampaign(stmt *ast.CreateCampaign, sch *schema.Schema, opt bind.Options) (catalog.CampaignDefinition, error) {
	d, err := campaign.Base{Schema: sch, Options: opt}.Define(stmt)
	return d, cmp.Or(x.policy(sch).Mask.CheckCampaign(&d), err)
}

func (x *execution) createCampaign(ctx context.Context, stmt *ast.CreateCampaign) error {
	return x.onCampaign(ctx, stmt, stmt.Name, false, func(c storedCampaign) error {
		if c.Campaign != nil && stmt.IfNotExists {
			return x.campaignUnchanged(c, "exists")
		}
		sch, options := c.base.Schema, campaign.ReadOptions(stmt.Options, x.req.Params)
		d, err := x.definedCampaign(stmt, sch, c.base.Options)
		switch {
		case err != nil:
			return err
		case c.Campaign == nil:
		case stmt.Replace && c.State == catalog.CampaignDraft, campaign.Compare(&d, &c.CampaignDefinition) == campaign.Same:
			return x.redefineCampaign(ctx, c, d, options)
		case stmt.Replace:
			return campaignConflict(c, "is no longer a draft", "ALTER CAMPAIGN can change its time; for anything else cancel it and create another")
		default:
			return diag.New(diag.Exists, stmt.Name.At, "there is a campaign %s already", phrase.Name(c.Name)).WithHint("choose another name, or change it with ALTER CAMPAIGN")
		}
		if err := checkCampaignVersion(c, options); err != nil {
			return err
		}
		draft := &catalog.Campaign{Base: sch.Base, Name: stmt.Name.Name, CampaignDefinition: d, Version: 1, State: catalog.CampaignDraft, CreatedAt: x.clock}
		return x.confirm(x.node.ChangeCampaign(ctx, sch, campaign.ChangeOf(draft)), "campaign %s created as a draft", draft.Name)
	})
}

func (x *execution) alterCampaign(ctx context.Context, stmt *ast.AlterCampaign) error {
	return x.onCampaign(ctx, stmt, stmt.Name, true, func(c storedCampaign) error {
		mask := x.policy(c.base.Schema).Mask
		// A refusal comes before an error, which may quote the stored definition.
		d, err := c.base.Alter(c.Campaign, stmt)
		if err := cmp.Or(mask.CheckCampaign(&c.CampaignDefinition), mask.CheckCampaign(&d), err); err != nil {
			return err
		}
		return x.redefineCampaign(ctx, c, d, campaign.ReadOptions(slices.Concat(stmt.Set, stmt.Options), x.req.Params))
	})
}

func (x *execution) redefineCampaign(ctx context.Context, c storedCampaign, d catalog.CampaignDefinition, options *campaign.Options) error {
	sch := c.base.Schema
	// This precedes the version, so that a statement whose answer was lost can be repeated.
	difference := campaign.Compare(&c.CampaignDefinition, &d)
	if difference == campaign.Same {
		return x.campaignUnchanged(c, "is defined so already")
	}
	if err := cmp.Or(x.policy(sch).Mask.CheckCampaign(&c.CampaignDefinition), checkCampaignVersion(c, options)); err != nil {
		return err
	}
	ch := campaign.ChangeOf(c.Campaign)
	ch.Next.CampaignDefinition = d
	ch.Next.Version++
	switch {
	case c.State == catalog.CampaignDraft, difference == campaign.OtherDescription:
		return x.confirm(x.node.ChangeCampaign(ctx, sch, ch), "campaign %s changed; its version is %d", c.Name, ch.Next.Version)
	case c.Ended():
		return campaignConflict(c, "is "+string(c.State), "create another")
	case difference == campaign.OtherMails:
		return campaignConflict(c, "was sent, so only its time and its description can change", "cancel it, and create another")
	case c.State == catalog.CampaignPlanning:
		return campaignConflict(c, "is being planned", "pause it, and change it when SHOW CAMPAIGNS has its recipients")
	case !x.policy(sch).Roles.Has(sendingRoles):
		return diag.New(diag.Forbidden, diag.Span{}, "a change of the time sends the campaign again, which needs the roles define, export and ingest").
			WithHint("ask an administrator for them")
	}
	return x.planCampaign(ctx, c, ch, options)
}

func (x *execution) controlCampaign(ctx context.Context, stmt *ast.ControlCampaign) error {
	return x.onCampaign(ctx, stmt, stmt.Name, !stmt.IfExists, func(c storedCampaign) error {
		switch {
		case c.Campaign == nil:
			return x.confirm(nil, "nothing changed: there is no campaign %s", stmt.Name.Name)
		case stmt.Action == ast.DropCampaign:
			return x.dropCampaign(ctx, c)
		case stmt.Action == ast.CancelCampaign:
			return x.stopCampaign(ctx, c, true)
		case c.State == catalog.CampaignDraft:
			return campaignConflict(c, "is a draft", "nothing goes out before SEND CAMPAIGN")
		case stmt.Action == ast.PauseCampaign:
			return x.stopCampaign(ctx, c, false)
		}
		return x.resumeCampaign(ctx, c)
	})
}

// stopCampaign pauses or cancels. It answers when no request can begin any more, even if an earlier run has made the change.
func (x *execution) stopCampaign(ctx context.Context, c storedCampaign, cancel bool) (err error) {
	ch := campaign.ChangeOf(c.Campaign)
	ch.Control = catalog.OpPauseTrigger
	maySend := slices.ContainsFunc(c.triggers, func(t *catalog.Trigger) bool { return !t.IsStopped() })
	message := "campaign %s paused"
	switch {
	case c.State == catalog.CampaignCancelled, c.Ended() && len(c.triggers) == 0:
		message = "nothing changed: campaign %s is " + string(c.State)
	case cancel:
		message = "campaign %s cancelled"
		ch.Next.State = catalog.CampaignCancelled
		ch.Next.EndedAt = x.clock
		err = x.node.ChangeCampaign(ctx, c.base.Schema, ch)
	case maySend:
		err = x.node.ChangeCampaign(ctx, c.base.Schema, ch)
	default:
		message = "nothing changed: campaign %s is paused"
	}
	if err != nil {
		return err
	}
	return x.confirm(x.node.AwaitSenders(ctx, c.Campaign), message, c.Name)
}

func (x *execution) resumeCampaign(ctx context.Context, c storedCampaign) error {
	if c.State == catalog.CampaignCancelled {
		return campaignConflict(c, "is cancelled", "create another")
	}
	mask := x.policy(c.base.Schema).Mask
	for _, t := range c.triggers {
		if err := cmp.Or(mask.CheckCampaign(&c.CampaignDefinition), mask.CheckTrigger(&t.TriggerDefinition)); err != nil {
			return err
		}
	}
	if !slices.ContainsFunc(c.triggers, func(t *catalog.Trigger) bool { return t.Paused || len(t.Parked) > 0 }) {
		return x.campaignUnchanged(c, "is not paused")
	}
	ch := campaign.ChangeOf(c.Campaign)
	ch.Control = catalog.OpResumeTrigger
	return x.confirm(x.node.ChangeCampaign(ctx, c.base.Schema, ch), "campaign %s resumed", c.Name)
}

func (x *execution) dropCampaign(ctx context.Context, c storedCampaign) error {
	sch := c.base.Schema
	if err := x.policy(sch).Mask.CheckCampaign(&c.CampaignDefinition); err != nil {
		return err
	}
	if c.State != catalog.CampaignDraft && !c.Ended() {
		return campaignConflict(c, "is under way", "CANCEL CAMPAIGN stops it")
	}
	err := x.node.ChangeCampaign(ctx, sch, &catalog.CampaignChange{Name: c.Name, Expected: c.Revision})
	if len(c.triggers) > 0 {
		campaignHost{x.Service}.AfterTriggers(ctx, sch)
	}
	return x.confirm(err, "campaign %s dropped", c.Name)
}
