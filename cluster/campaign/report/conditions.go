package report

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/campaign"
	"github.com/musterdb/muster/storage/schema"
)

// The option conditions writes the rule of credit.go as conditions on contacts, which segments and campaigns can store. These cannot look
// back from a reaction, so they know no keys, and miss a reaction at the very instant of a rival mail.

// maxListedAddresses keeps a condition short enough to be stored and linked to.
const maxListedAddresses = 1000

// reactedAtAddress returns the condition for the recipients who have reacted themselves or through a duplicate. A condition cannot read
// another contact, so it lists the addresses whose duplicates have reacted by now.
func (r *reporter) reactedAtAddress(ctx context.Context, m mailing, role schema.Role) (string, error) {
	own := r.reacted(m, role)
	entries, exist := r.sharedEntries(m)
	if !exist || !r.hasConditions {
		return own, nil
	}
	var groups []int64
	for _, e := range r.credited(m, role) {
		ofDuplicates := e.Where("DID "+entries.String(), "NOT "+did(m.mails, ""))
		rows, err := r.Rows(ctx, fmt.Sprintf("SELECT %s AS shared %s GROUP BY 1 LIMIT %d", ofEntry(entries, campaign.AddressGroup), from(ofDuplicates), maxListedAddresses+1))
		if err != nil {
			return "", err
		}
		for _, row := range rows {
			groups = append(groups, row[0].I)
		}
	}
	slices.Sort(groups)
	groups = slices.Compact(groups)
	if len(groups) > maxListedAddresses {
		r.warn(fmt.Sprintf("the list of those who %s lacks recipients for whom only another contact of their address did, "+
			"since a condition holds at most %d shared addresses; merge such contacts before you follow up", role, maxListedAddresses))
		return own, nil
	}
	if groups == nil {
		return own, nil
	}
	return campaign.AnyOf(own, "DID "+entries.Where(unless(isDuplicate(entries)), isOneOf(campaign.AddressGroup, groups)).String()), nil
}

// reacted returns the condition for who has reacted in some way.
func (r *reporter) reacted(m mailing, role schema.Role) string {
	var ways []string
	for _, e := range r.roles.With(role) {
		if role == schema.RoleBought && r.bounces != nil {
			ways = append(ways, "("+campaign.AllOf(r.reactedInTime(m, e), r.buysAfterArrival(m, e))+")")
			continue
		}
		if role == schema.RoleBought || m.kind == kindTotal || e.CampaignBy.Name == "" {
			ways = append(ways, r.reactedInTime(m, e))
			continue
		}
		ways = append(ways, r.reactedInTime(m, e.Unattributed()))
		ways = append(ways, r.reactedToCopies(m, e)...)
		for _, name := range m.names {
			if m.kind == kindCampaign {
				ways = append(ways, "coalesce(last("+e.Of(name).String()+").time, "+never+") >= "+m.earliestReaction())
			} else {
				own, rivals := m.namedBy(name)
				ways = append(ways, r.sequences(own, rivals, e.Of(name)))
			}
		}
	}
	return campaign.AnyOf(ways...)
}

// reactedToCopies returns the conditions for reactions that name the campaign which a flow's mail has copied.
func (r *reporter) reactedToCopies(m mailing, e campaign.Events) (ways []string) {
	if m.kind != kindFlow || r.copied == nil {
		return nil
	}
	named := campaignOf(e, "")
	for _, mails := range m.mails {
		if mails.CampaignBy.Name != "" {
			copied := campaignOf(mails, "this_mail.")
			ways = append(ways, r.sequences([]campaign.Events{mails}, r.rivalsOf(m).naming(copied), e.Where(isAmong(named, r.copied), named+" = "+copied)))
		}
	}
	return ways
}

func (r *reporter) reactedInTime(m mailing, e campaign.Events) string {
	if m.kind == kindCampaign && !r.lastMailOnly {
		return "DID " + e.String() + r.window() + " AFTER " + firstTime(m.mails)
	}
	return r.sequences(m.messages(), r.rivalsOf(m), e)
}

// sequences returns the condition that a reaction has come in time after one of some mails, and before any rival.
func (r *reporter) sequences(own []campaign.Events, rivals contest, e campaign.Events) string {
	const later = "time > this_mail.time"
	between := strings.Join(each(united(slices.Concat(allWhere(rivals.all, later), rivals.above)), " THEN NOT ", ""), "")
	return campaign.AnyOf(each(own, "DID SEQUENCE (", " AS this_mail"+between+" THEN "+e.Where(later).String()+r.window()+")")...)
}
