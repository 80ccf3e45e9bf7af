package api

import (
	"github.com/musterdb/muster/cluster/api/internal/describe"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/marketing/campaign"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/storage/schema"
)

// shownTrigger returns the trigger that a statement shows or tests. A campaign has triggers only while it sends, so those of a draft and
// of one that has ended are made up.
func (x *execution) shownTrigger(stmt ast.Stmt, name ast.Ident, sch *schema.Schema) (*catalog.Trigger, error) {
	mask := x.policy(sch).Mask
	t, missing := describe.FindTrigger(x.node.Catalog(), sch, name)
	if missing == nil {
		return t, mask.CheckTrigger(&t.TriggerDefinition)
	}
	owner, _ := campaign.OfTrigger(name.Name)
	c, _ := x.node.Catalog().Campaign(sch.Base, owner)
	// What was renamed or dropped since the campaign ended may have been PERSONAL.
	if c == nil || mask != nil && c.Missing(sch) != "" {
		return nil, missing
	}
	if err := mask.CheckCampaign(&c.CampaignDefinition); err != nil {
		return nil, err
	}
	switch _, isTest := stmt.(*ast.TestTrigger); {
	case isTest && c.State == catalog.CampaignDraft:
		return x.campaignRunner().DraftTrigger(x.planning, sch, c, name)
	case !isTest && c.Ended():
		ended := &catalog.Trigger{ID: c.Ledgers[name.Name], Base: c.Base, Name: name.Name, Guarding: &catalog.Guarding{}}
		ended.OnEvent = &catalog.OnEvent{}
		return ended, mask.CheckCampaign(&catalog.CampaignDefinition{Needs: &catalog.SelectList{Channels: c.Channels}})
	}
	return nil, missing
}
