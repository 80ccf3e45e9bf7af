package report

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/marketing/campaign"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/schema"
)

// The option conditions writes the rule of credit.go as conditions on contacts, which segments and campaigns can store. These cannot look
// back from a reaction, so they know no keys, and miss a reaction at the very instant of a rival mail. No figure depends on them.

// maxListedAddresses keeps a condition short enough to be stored and linked to.
const maxListedAddresses = 1000

func (r *reporter) writeConditions(t *tally) {
	m := t.mailing
	mailed := campaign.AllOf(did(m.mails, ""), r.isInPart(m, t.Part))
	t.Conditions = map[schema.Role]string{schema.RoleSent: mailed}
	for _, role := range Reactions {
		if len(r.roles.With(role)) > 0 {
			t.Conditions[role] = campaign.AllOf(mailed, r.reactedAtAddress(t, role))
		}
	}
}

// isInPart returns the condition for the contacts of a mailing's row, or nothing.
func (r *reporter) isInPart(m *mailing, part string) string {
	property := r.splitProperty()
	hasValue := "coalesce(" + property + ", '') = " + campaign.Text(part)
	switch {
	case m.variants == nil:
		return cmp.Or(m.among, m.inPartOfFlow)
	case m.hasGroups:
		return did([]campaign.Events{m.planEvents().Where(hasValue)}, "") + " AND coalesce(" + ofEntry(m.planEvents(), property) + ", '') = " + campaign.Text(part)
	case m.plan != nil:
		return did([]campaign.Events{m.planEvents().Where(hasValue)}, "")
	}
	return did(r.selectorsWithValue(m, r.sendersByValue(m)[part], part), "")
}

// reactedAtAddress returns the condition for the recipients who have reacted themselves or through a duplicate. A condition cannot read
// another contact, so it lists the addresses whose duplicates have reacted by now.
func (r *reporter) reactedAtAddress(t *tally, role schema.Role) string {
	own := r.reacted(t.mailing, role)
	addresses := slices.Sorted(maps.Keys(t.sharersWho(role).throughDuplicates))
	if len(addresses) > maxListedAddresses {
		r.warn(fmt.Sprintf("the list of those who %s lacks recipients for whom only another contact of their address did, "+
			"since a condition holds at most %d shared addresses; merge such contacts before you follow up", role, maxListedAddresses))
		return own
	}
	if addresses == nil {
		return own
	}
	entries := r.sharedEntries(isAmong("campaign", t.mailing.shared))
	return campaign.AnyOf(own, "DID "+entries.Where(unless(isDuplicate(entries)), isOneOf(campaign.AddressGroup, addresses)).String())
}

// reacted returns the condition for who has reacted in some way.
func (r *reporter) reacted(m *mailing, role schema.Role) string {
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
func (r *reporter) reactedToCopies(m *mailing, e campaign.Events) (ways []string) {
	if m.kind != kindFlow || len(r.copied) == 0 {
		return nil
	}
	named := campaignOf(e, "")
	for _, mails := range m.mails {
		if mails.CampaignBy.Name != "" {
			copied := campaignOf(mails, "this_mail.")
			ways = append(ways, r.sequences([]campaign.Events{mails}, r.rivalsOf(m).naming(copied), e.Where(isAmong(named, keysOf(r.copied)), named+" = "+copied)))
		}
	}
	return ways
}

func (r *reporter) reactedInTime(m *mailing, e campaign.Events) string {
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

// contest is the mails that compete with those of a row. In the zero contest there are none.
type contest struct {
	all   []campaign.Events // with the row's own
	above []campaign.Events // those that win at the same instant
}

func (c contest) naming(name string) contest {
	return contest{naming(c.all, name), naming(c.above, name)}
}

func (r *reporter) window() string { return " WITHIN " + calendar.FormatDuration(r.within) }

// earliestReaction returns the time before which a campaign's name means an earlier one.
func (m *mailing) earliestReaction() string {
	if at, isKnown := m.sentAt(); isKnown {
		return campaign.Instant(at)
	}
	return firstTime(m.mails) + " - 1s"
}

// namedBy returns the mails of a flow's row that the name of one of its triggers may mean, and their rivals.
func (m *mailing) namedBy(trigger string) ([]campaign.Events, contest) {
	if trigger == m.name {
		return m.mails, m.siblings
	}
	named := "trigger = " + campaign.Text(trigger)
	return allWhere(m.mails, named), contest{allWhere(m.siblings.all, named), allWhere(m.siblings.above, named)}
}

// rivalsOf returns the mails that compete for a reaction that names nothing. Those of other mailings do so in any period, so that the
// reports of two months add up.
func (r *reporter) rivalsOf(m *mailing) contest {
	switch {
	case !r.lastMailOnly:
		return m.siblings
	case m.kind == kindTotal:
		return contest{all: r.allMails()}
	}
	return contest{r.allMails(), united(slices.Concat(m.siblings.above, r.mailsAbove(m)))}
}

// hasArrived returns the condition that the last message of a mailing before an instant has not bounced. It is empty without bounces.
func (r *reporter) hasArrived(m *mailing, at string) string {
	own := m.messages()
	if r.bounces == nil || own == nil {
		return ""
	}
	before := r.window() + " BEFORE " + at
	sentAt := r.lastBefore(own, at)
	var ways []string
	for _, bounces := range r.bounces {
		// A campaign's name means one mail. Any other bounce is placed by its time.
		byTime := isAmong("coalesce("+campaignOf(bounces, "")+", '')", r.namesOfNoCampaign())
		ways = append(ways, sentAt+" = "+r.lastBefore(r.allMails(), endOfSecond("last("+bounces.Where(byTime).String()+").time")))
		for _, mails := range own {
			if bounces.CampaignBy.Name == "" || mails.CampaignBy.Name == "" {
				continue
			}
			named := fmt.Sprintf("values(%s.%s)", bounces.Where(unless(byTime)), campaign.Name(bounces.CampaignBy.Name))
			last := "last(" + mails.String() + before + ")."
			ways = append(ways, fmt.Sprintf("(%stime = %s AND %s HAS %s)", last, sentAt, named, campaignOf(mails, last)))
		}
	}
	hasBounced := campaign.AllOf(did(r.bounces, ""), did(own, before), campaign.AnyOf(ways...))
	if m.kind == kindTotal && !r.lastMailOnly { // an earlier mail has the purchase too
		hasBounced += " AND " + strings.Join(each(own, "count(", before+")"), " + ") + " = 1"
	}
	return "NOT coalesce(" + hasBounced + ", FALSE)"
}

// buysAfterArrival is hasArrived for a condition on contacts, which can name only their first purchase after a mailing.
func (r *reporter) buysAfterArrival(m *mailing, purchases campaign.Events) string {
	return r.hasArrived(m, fmt.Sprintf("(first(%s%s AFTER %s).time)", purchases, r.window(), firstTime(m.mails)))
}

const never = "CAST('1970-01-01T00:00:00Z' AS TIMESTAMP)"

// lastBefore returns the time of the last of some mails in the window before an instant, or never.
func (r *reporter) lastBefore(mails []campaign.Events, at string) string {
	var times []string
	for _, e := range mails {
		last := fmt.Sprintf("last(%s%s BEFORE %s).time", e, r.window(), at)
		times = append(times, "coalesce("+last+", "+never+")")
	}
	list := strings.Join(times, ", ")
	if len(times) > 1 {
		return "greatest(" + list + ")"
	}
	return cmp.Or(list, never)
}
