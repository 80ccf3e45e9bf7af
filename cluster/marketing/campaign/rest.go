package campaign

import (
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
)

// An audience with the term DID NOT campaign_plan[campaign = 'test'] leaves out the addresses of that plan, and not only its contacts.
// While the claims of a test are kept, the senders see to that, however addresses change. Otherwise the census does, as it does for
// DID NOT sent[campaign = 'test'].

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
	if c.Plan > 1 || !p.hasReceiver() {
		return
	}
	c.Claims = catalog.NewClaims(rand.Uint64())
	c.IsTest = p.leavesRest()
	plans, _ := p.exclusions()
	for _, name := range plans {
		if test, _ := p.Node.Catalog().Campaign(c.Base, name); test != nil && test.AwaitsRest(c.PlanClock) {
			c.RestOf = append(c.RestOf, name)
		}
	}
}

// inExcludedPlans returns the condition for those whose addresses the census leaves out.
func (p *Plan) inExcludedPlans() string {
	plans, each := p.exclusions()
	for _, name := range plans {
		if !slices.Contains(p.Campaign.RestOf, name) {
			each = append(each, fmt.Sprintf("DID %s[campaign = %s]", PlanEvent, Text(name)))
		} else if test, _ := p.Node.Catalog().Campaign(p.Campaign.Base, name); test != nil && test.Options["holdout"] != "" {
			each = append(each, fmt.Sprintf("DID %s[campaign = %s AND held]", PlanEvent, Text(name))) // who claim nothing
		}
	}
	return AnyOf(each...)
}
