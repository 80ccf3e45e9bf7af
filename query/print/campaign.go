package print

import (
	"strings"

	"github.com/musterdb/muster/query/ast"
)

// campaign writes the statements about campaigns; it tells whether the statement is one of them.
func (p *printer) campaign(s ast.Stmt) bool {
	switch s := s.(type) {
	case *ast.CreateCampaign:
		p.WriteString("CREATE ")
		p.flag(s.Replace, "OR REPLACE ")
		p.created("CAMPAIGN ", s.IfNotExists, s.Name)
		p.optional(" FOR ", s.Audience, levelOr)
		p.campaignOptions(" WITH (", s.Options)
	case *ast.AlterCampaign:
		p.named("ALTER CAMPAIGN ", s.Name)
		p.optional(" FOR ", s.Audience, levelOr)
		p.flag(len(s.Unset) > 0, " UNSET (")
		list(p, s.Unset, p.campaignOptionName)
		p.flag(len(s.Unset) > 0, ")")
		p.campaignOptions(" SET (", s.Set)
		p.campaignOptions(" WITH (", s.Options)
	case *ast.SendCampaign:
		p.named("SEND CAMPAIGN ", s.Name)
		p.campaignOptions(" WITH (", s.Options)
	case *ast.ControlCampaign:
		p.words(ast.CampaignVerbs[s.Action], " CAMPAIGN ")
		p.flag(s.IfExists, "IF EXISTS ")
		p.name(s.Name)
	case *ast.ShowCampaigns:
		p.flag(s.Name == nil, "SHOW CAMPAIGNS")
		p.namedIfGiven("SHOW CAMPAIGN ", s.Name)
	case *ast.ShowEventRoles:
		p.WriteString("SHOW EVENT ROLES")
	case *ast.Report:
		p.report(s)
	case *ast.ReportLift:
		p.WriteString("REPORT LIFT")
		p.campaignOptions(" WITH (", s.Options)
	default:
		return false
	}
	return true
}

func (p *printer) report(s *ast.Report) {
	p.WriteString("REPORT")
	p.namedIfGiven(" CAMPAIGN ", s.Campaign)
	p.namedIfGiven(" TRIGGER ", s.Trigger)
	p.flag(s.Campaign == nil && s.Trigger == nil, " CAMPAIGNS")
	p.flag(s.By != ast.NoSplit, " BY "+ast.ReportSplits[s.By])
	p.namedIfGiven(" BY WATERFALL ", s.Waterfall)
	p.flag(len(s.Segments) > 0, " BY SEGMENT ")
	list(p, s.Segments, p.segmentName)
	p.campaignOptions(" WITH (", s.Options)
}

func (p *printer) namedIfGiven(before string, n *ast.Ident) {
	if n != nil {
		p.named(before, *n)
	}
}

func (p *printer) campaignOptions(before string, options []ast.CampaignOption) {
	if len(options) == 0 {
		return
	}
	p.WriteString(before)
	list(p, options, func(o ast.CampaignOption) {
		p.campaignOptionName(o.Name)
		p.optional(" = ", o.X, levelSum)
		if o.Per != nil {
			p.WriteString(" PER ")
			p.literal(o.Per)
		}
		p.flag(len(o.Items) > 0, " = ("+Items(o.Items)+")")
		if len(o.Shares) > 0 {
			p.WriteString(" = ")
			p.assigns(o.Shares)
		}
	})
	p.WriteByte(')')
}

// campaignOptionName writes a word without quotes, even if it is a keyword.
func (p *printer) campaignOptionName(n ast.Ident) {
	if strings.Trim(n.Name, "abcdefghijklmnopqrstuvwxyz_") == "" {
		p.WriteString(n.Name)
		return
	}
	p.name(n)
}
