package campaign

import (
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/query/ast"
)

// An audience with the term DID NOT campaign_plan[campaign = 'test'] leaves out the addresses of that plan, and not only its contacts.
// While the claims of a test are kept, the senders see to that, however addresses change. Otherwise the census does, as it does for
// DID NOT sent[campaign = 'test'].

// excludedCampaigns returns those of all such terms about one event type that a condition joins by AND.
func excludedCampaigns(x ast.Expr, event string) []string {
	switch x := ast.Bare(x).(type) {
	case *ast.Binary:
		if x.Op == ast.OpAnd {
			return append(excludedCampaigns(x.X, event), excludedCampaigns(x.Y, event)...)
		}
	case *ast.Unary:
		if did, ok := ast.Bare(x.X).(*ast.Did); ok && x.Op == ast.OpNot && !did.Not && !did.Never {
			return wholeCampaign(did, event)
		}
	case *ast.Did:
		if x.Not || x.Never {
			return wholeCampaign(x, event)
		}
	}
	return nil
}

// wholeCampaign returns the campaign whose events of a type a DID is about, if it asks nothing else.
func wholeCampaign(did *ast.Did, event string) []string {
	sel := did.Sel
	if did.Freq != nil || did.Window != nil || did.Without != nil || sel.Per != nil || len(sel.Events) != 1 || sel.Events[0].Name != event {
		return nil
	}
	filter, ok := ast.Bare(sel.Filter).(*ast.Binary)
	if !ok || filter.Op != ast.OpEq {
		return nil
	}
	property, isName := filter.X.(*ast.Name)
	value, isLiteral := filter.Y.(*ast.Literal)
	if !isName || !isLiteral || value.Kind != ast.LitText || ast.Dotted(property.Parts) != "campaign" {
		return nil
	}
	return []string{value.Text}
}

// bucketsOfSplit is 0 without a split.
func (p *Plan) bucketsOfSplit() (buckets int64) {
	for _, share := range p.shares() {
		buckets += p.options.buckets("split", share.X)
	}
	return buckets
}

// leavesRest says whether the split is over a part of the audience.
func (p *Plan) leavesRest() bool {
	buckets := p.bucketsOfSplit()
	return buckets > 0 && buckets < allBuckets
}

// hasShare returns the condition for those who are not in the rest.
func (p *Plan) hasShare() string {
	if !p.leavesRest() {
		return "TRUE"
	}
	return fmt.Sprintf("%s < %d", p.draw("variants"), p.bucketsOfSplit())
}

// BeginClaims gives a campaign that is being sent its claims, and ties it to the tests of which it is the rest.
func (p *Plan) BeginClaims() {
	c := p.Campaign
	if c.Plan > 1 || !p.hasMailLife() || !p.hasReceiver() {
		return
	}
	c.Claims = catalog.NewClaims(rand.Uint64())
	c.IsTest = p.leavesRest()
	for _, name := range p.excluded {
		if test, _ := p.Node.Catalog().Campaign(c.Base, name); test != nil && test.AwaitsRest(c.PlanClock) {
			c.RestOf = append(c.RestOf, name)
		}
	}
}

// inExcludedPlans returns the condition for those whose addresses the census leaves out.
func (p *Plan) inExcludedPlans() string {
	var each []string
	for _, name := range p.excluded {
		if !slices.Contains(p.Campaign.RestOf, name) {
			each = append(each, fmt.Sprintf("DID %s[campaign = %s]", PlanEvent, Text(name)))
		} else if test, _ := p.Node.Catalog().Campaign(p.Campaign.Base, name); test != nil && test.Options["holdout"] != "" {
			each = append(each, fmt.Sprintf("DID %s[campaign = %s AND held]", PlanEvent, Text(name))) // who claim nothing
		}
	}
	for _, name := range p.excludedMails {
		each = append(each, fmt.Sprintf("DID %s[campaign = %s]", Name(p.Record()), Text(name)))
	}
	return AnyOf(each...)
}
