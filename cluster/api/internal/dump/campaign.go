package dump

import (
	"github.com/musterdb/muster/cluster/marketing/campaign"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/storage/schema"
)

// campaigns writes each campaign as a draft, so that a copy of the base sends nothing.
func (s *script) campaigns() {
	for _, c := range s.Campaigns {
		if what := c.Missing(s.Schema); what != "" {
			s.Warn("the campaign " + name(c.Name) + " is left out: it has ended, and its " + what + " is gone")
			continue
		}
		s.statement(campaign.Statement(c.Name, &c.CampaignDefinition))
	}
}

func (o *options) addMeaning(m schema.Meaning) {
	o.addText(ast.OptionRole, m.Role)
	o.addText(ast.OptionRoleBy, m.RoleBy)
	o.addText(ast.OptionCampaignBy, m.CampaignBy)
	o.addText(ast.OptionAmountBy, m.AmountBy)
	o.addText(ast.OptionIgnoreIf, m.IgnoreIf)
	if m.Passive {
		o.add(ast.OptionPassive, "true")
	}
}
