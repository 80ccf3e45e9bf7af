package api

import (
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/api/internal/describe"
	"github.com/musterdb/muster/cluster/api/internal/policy"
	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/marketing/campaign"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// cluster/marketing/campaign runs the statements on campaigns. This file has their access rules, and what that package needs of a session.

// sendingRoles are those of a statement that lets mails go out: its triggers export contacts and record events.
const sendingRoles = auth.Define | auth.Export | auth.Ingest

func ruleOfSendCampaign(s *ast.SendCampaign) policy.Rule {
	if s.DryRun() {
		return policy.Base("SEND CAMPAIGN", auth.Read)
	}
	return policy.Base("SEND CAMPAIGN", sendingRoles).AuditedFirst()
}

func ruleOfControlCampaign(s *ast.ControlCampaign) policy.Rule {
	action := ast.CampaignVerbs[s.Action] + " CAMPAIGN"
	if s.Action == ast.ResumeCampaign {
		return policy.Base(action, sendingRoles).AuditedFirst()
	}
	return policy.Base(action, auth.Define)
}

// onCampaign turns a method of campaign.Runner into the run of a handler.
func onCampaign[S ast.Stmt](run func(campaign.Runner, context.Context, S) error) runFunc[S] {
	return func(x *execution, ctx context.Context, stmt S) error { return run(x.campaignRunner(), ctx, stmt) }
}

func (x *execution) checkCampaign(stmt *ast.CreateCampaign, sch *schema.Schema, opt bind.Options) error {
	_, err := x.campaignRunner().Define(stmt, sch, opt)
	return err
}

func (x *execution) campaignRunner() campaign.Runner {
	return campaign.Runner{Node: x.node, Keeper: x.campaigns, Params: x.req.Params, Caller: campaignCaller{x}}
}

// campaignCaller implements campaign.Caller.
type campaignCaller struct{ *execution }

func (x campaignCaller) Find(name ast.Ident, mustExist bool) (campaign.Stored, error) {
	for {
		sch, err := x.schema()
		if err != nil {
			return campaign.Stored{}, err
		}
		c, triggers := x.node.Catalog().Campaign(sch.Base, name.Name)
		if c == nil && mustExist {
			return campaign.Stored{}, describe.NoCampaign(x.node.Catalog(), sch, name)
		}
		// The campaign's version must not be that of a newer schema.
		if !x.schemaChanged(sch) {
			return campaign.Stored{Campaign: c, View: x.Base(sch), Triggers: triggers}, nil
		}
	}
}

func (x campaignCaller) Base(sch *schema.Schema) campaign.Base {
	opt := x.bindOptions(sch)
	opt.ReadsPast = true // an audience is found once, and must be what COUNT has shown
	return campaign.Base{Node: x.node, Schema: sch, Options: opt, Bind: x.plan}
}

func (x campaignCaller) Mask(sch *schema.Schema) campaign.Mask { return x.policy(sch).Mask }

func (x campaignCaller) MaySend(sch *schema.Schema) bool {
	return x.policy(sch).Roles.Has(sendingRoles)
}

func (x campaignCaller) CheckSend(p *campaign.Plan) error {
	send, err := p.Send()
	if err != nil {
		return err
	}
	// The channel says only that the contact can be reached.
	send.RowProps = slices.DeleteFunc(send.RowProps, func(prop write.RowProp) bool { return prop.Prop.Name == "channel" })
	return x.checkPersonalProps(p.Schema, send)
}

func (x campaignCaller) BindTriggers(p *campaign.Plan) (all []*catalog.TriggerChange, _ error) {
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
		x.warnOfUncountedMails("this campaign", x.node.Catalog().Channels(p.Schema.Base).Govern(ch.Definition))
		all = append(all, ch)
	}
	return all, nil
}

func (x campaignCaller) OpenFeed(ctx context.Context, sch *schema.Schema, t *catalog.TriggerChange) (*schema.Schema, error) {
	sch, err := x.beginEventFeed(ctx, sch, t.Definition)
	if err == nil {
		t.Position, err = x.firstPosition(ctx, sch, t.Definition.Segment, node.SubscribeOptions{})
	}
	// Another campaign has ended just now, and its feed with it. The statement is run again.
	if err != nil && x.schemaChanged(sch) {
		return nil, catalog.ErrStale
	}
	return sch, err
}

func (x campaignCaller) MayReadChoices(sch *schema.Schema, channel string) bool {
	return x.policy(sch).PermitChoices([]string{channel}) == nil
}

func (x campaignCaller) Message(text string) error { return x.to.Message(text) }

func (x campaignCaller) Preview(groups []*campaign.Group, version uint64) error {
	return describe.CampaignPreview(x.to, groups, version)
}

func (x campaignCaller) Warn(text string) { x.warnOf(text) }

func (x campaignCaller) WarnWithHint(w diag.Warning) { x.addWarning(w) }
