package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/campaign"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/schema"
)

// A reaction belongs to the mail that it names by its key, or else to the last mail before it of the mailing that it names, or else to
// the last mail before it. Only in that last case can several mailings claim it, unless the option attribution has them compete.
// This file writes that rule as a condition on one reaction, which is called this_event.

const reactionTime = "this_event.time"

// contest is the mails that compete with those of a row. In the zero contest there are none.
type contest struct {
	all   []campaign.Events // with the row's own
	above []campaign.Events // those that win at the same instant
}

func (c contest) naming(name string) contest {
	return contest{naming(c.all, name), naming(c.above, name)}
}

func (r *reporter) window() string { return " WITHIN " + calendar.FormatDuration(r.within) }

// credits returns the condition that a reaction belongs to a mailing, whichever part its contact is in.
func (r *reporter) credits(m mailing, e campaign.Events) string {
	if e.Role == schema.RoleBought { // its campaign is that of a link or an advertisement
		return campaign.AllOf(r.follows(m, reactionTime, r.duplicates, m.hasArrivedAtAddress()), r.hasArrived(m, reactionTime))
	}
	duplicates := r.duplicates
	if e.Role == schema.RoleUnsubscribed { // the refusal of an address counts for its recipient
		duplicates = nil
	}
	at := reactionTime
	if e.Role == Bounced {
		at = endOfSecond(at)
	}
	credited := r.follows(m, at, duplicates, "")
	if m.kind == kindTotal && !r.lastMailOnly {
		return credited
	}
	if e.CampaignBy.Name != "" {
		named := campaignOf(e, "this_event.")
		ways := []string{"(" + e.NamesNoCampaign("this_event.") + " AND " + credited + ")", "(" + r.isNamed(m, named, at) + ")"}
		if shared := r.sharedBy(m, duplicates); shared != nil {
			earliest := mailTimeOf(shared[0])
			if m.stored != nil { // see earliestReaction
				earliest = "due"
			}
			ways = append(ways, did(allWhere(shared, "campaign = "+named+" AND "+earliest+" <= "+reactionTime+" + 1s"), ""))
		}
		credited = campaign.AnyOf(ways...)
	}
	if keyed := withKeyOf(e, r.allMails()); keyed != nil {
		credited = fmt.Sprintf("(%s OR (%s AND NOT %s))", did(withKeyOf(e, m.messages()), ""), credited, did(keyed, ""))
	}
	return credited
}

// messages returns all mails of a mailing, with those that its row does not count.
func (m mailing) messages() []campaign.Events { return united(slices.Concat(m.mails, m.followUps)) }

// withKeyOf returns those of some mails whose key a reaction has, in a property of the same name and type.
func withKeyOf(reaction campaign.Events, mails []campaign.Events) (keyed []campaign.Events) {
	for _, e := range mails {
		for _, p := range e.Type.Props {
			holdsKey := (p.ID == e.Type.IDProp || p.Name == "key") && (p.Type.Kind == schema.KindText || p.Type.Kind == schema.KindKey)
			if holdsKey && e.Type != reaction.Type && reaction.Has(p.Name, p.Type.Kind) {
				keyed = append(keyed, e.Where(fmt.Sprintf("%s = this_event.%[1]s", campaign.Name(p.Name))))
			}
		}
	}
	return keyed
}

// isNamed returns the condition for a reaction that has a name. That of a flow is also that of other periods, so the window applies.
func (r *reporter) isNamed(m mailing, named, at string) string {
	before := r.window() + " BEFORE " + at
	var ways []string
	switch m.kind {
	case kindCampaign:
		return campaign.AllOf(named+" = "+campaign.Text(m.name), did(m.mails, ""), reactionTime+" >= "+m.earliestReaction())
	case kindFlow:
		for _, name := range m.names {
			own, rivals := m.namedBy(name)
			ways = append(ways, "("+campaign.AllOf(named+" = "+campaign.Text(name), did(own, before), r.wins(own, rivals, at))+")")
		}
	default:
		ofFlows := r.triggersOf(func(o owner) bool { return o.kind == kindFlow })
		for _, t := range r.mailTypes {
			isOfFlow := isAmong(triggerOf(t.Events), ofFlows)
			ofCampaigns := united([]campaign.Events{t.byName, t.byTrigger.Where("NOT " + isOfFlow)})
			ofCampaigns = allWhere(ofCampaigns, campaign.AllOf(r.period, campaignOf(t.Events, "")+" = "+named))
			ways = append(ways, reactionTime+" >= "+mailing{mails: ofCampaigns}.earliestReaction(),
				"DID "+t.byTrigger.Where(r.period, isOfFlow, triggerOf(t.Events)+" = "+named).String()+before)
		}
	}
	if own := naming(m.mails, named); own != nil && r.copied != nil {
		rivals := r.rivalsOf(m).naming(named)
		ways = append(ways, "("+campaign.AllOf(isAmong(named, r.copied), did(own, before), r.wins(own, rivals, at))+")")
	}
	return campaign.AnyOf(ways...)
}

// earliestReaction returns the time before which a campaign's name means an earlier one. A mail is recorded when its last attempt is
// answered, and providers cut their times to seconds, so a reaction may seem to precede its mail.
func (m mailing) earliestReaction() string {
	const second = 1000
	if m.stored != nil && m.stored.SentAt != 0 && m.began != 0 {
		return campaign.Instant(m.stored.SentAt / second * second)
	}
	return firstTime(m.mails) + " - 1s"
}

// namedBy returns the mails of a flow's row that the name of one of its triggers may mean, and their rivals.
func (m mailing) namedBy(trigger string) ([]campaign.Events, contest) {
	if trigger == m.name {
		return m.mails, m.siblings
	}
	named := "trigger = " + campaign.Text(trigger)
	return allWhere(m.mails, named), contest{allWhere(m.siblings.all, named), allWhere(m.siblings.above, named)}
}

// follows returns the condition for a reaction that names nothing. duplicates is nil, or has the plans that count as mails. All of
// these compete, but only those that meet the condition mayWin get the reaction.
func (r *reporter) follows(m mailing, at string, duplicates []campaign.Events, mayWin string) string {
	own := m.messages()
	inWindow := did(own, r.window()+" BEFORE "+at)
	if m.kind == kindCampaign && !r.lastMailOnly {
		inWindow = fmt.Sprintf("(%s > %s AND %[1]s <= %[2]s + %s)", at, firstTime(m.mails), calendar.FormatDuration(r.within))
	}
	if m.span != [2]int64{} { // which spares most reactions a look at the mails
		inWindow = fmt.Sprintf("(%s > %s AND %[1]s <= %[3]s AND %s)", at, campaign.Instant(m.span[0]), campaign.Instant(m.span[1]+r.within), inWindow)
	}
	if shared := allWhere(r.sharedBy(m, duplicates), mayWin); shared != nil {
		own = append(own, shared...)
		inWindow = campaign.AnyOf(inWindow, r.lastBefore(shared, at)+" > "+never)
	}
	rivals := r.rivalsOf(m)
	if r.lastMailOnly {
		rivals.all = slices.Concat(rivals.all, duplicates)
	}
	if r.lastMailOnly && m.kind != kindTotal {
		rivals.above = slices.Concat(rivals.above, allWhere(duplicates, "campaign > "+campaign.Text(m.name)))
	}
	return campaign.AllOf(inWindow, r.wins(own, rivals, at))
}

// sharedBy returns those of some duplicates whom a mailing has reached, or nil.
func (r *reporter) sharedBy(m mailing, duplicates []campaign.Events) []campaign.Events {
	if m.shared == nil || duplicates == nil {
		return nil
	}
	return allWhere(duplicates, campaign.AllOf(isAmong("campaign", m.shared), r.periodOf(mailTimeOf(duplicates[0]))))
}

// rivalsOf returns the mails that compete for a reaction that names nothing. Those of other mailings do so in any period, so that the
// reports of two months add up.
func (r *reporter) rivalsOf(m mailing) contest {
	switch {
	case !r.lastMailOnly:
		return m.siblings
	case m.kind == kindTotal:
		return contest{all: r.allMails()}
	}
	return contest{r.allMails(), united(slices.Concat(m.siblings.above, r.mailsAbove(m)))}
}

// wins returns the condition that the last mail before an instant is one of some, or nothing if they have no rivals.
func (r *reporter) wins(own []campaign.Events, rivals contest, at string) string {
	var conditions []string
	if len(rivals.all) > 0 {
		conditions = append(conditions, r.lastBefore(own, at)+" >= "+r.lastBefore(rivals.all, at))
	}
	if len(rivals.above) > 0 {
		conditions = append(conditions, r.lastBefore(own, at)+" > "+r.lastBefore(rivals.above, at))
	}
	return campaign.AllOf(conditions...)
}

const never = "CAST('1970-01-01T00:00:00Z' AS TIMESTAMP)"

// lastBefore returns the time of the last of some mails in the window before an instant, or never.
func (r *reporter) lastBefore(mails []campaign.Events, at string) string {
	var times []string
	for _, e := range mails {
		last := fmt.Sprintf("last(%s%s BEFORE %s).time", e, r.window(), at)
		if e.Type.Name == campaign.PlanEvent {
			last = r.lastSharedBefore(e, at)
		}
		times = append(times, "coalesce("+last+", "+never+")")
	}
	list := strings.Join(times, ", ")
	if len(times) > 1 {
		return "greatest(" + list + ")"
	}
	return cmp.Or(list, never)
}

// mailTimeOf returns the time of a duplicate's mail. Until the campaign has noted it, the due time stands for it.
func mailTimeOf(duplicates campaign.Events) string {
	if !duplicates.Has(campaign.MailedAt, schema.KindTimestamp) {
		return "due"
	}
	return "coalesce(" + campaign.MailedAt + ", due)"
}

// lastSharedBefore returns the time of the last mail to a duplicate's address in the window before an instant.
func (r *reporter) lastSharedBefore(duplicates campaign.Events, at string) string {
	lastOf := func(e campaign.Events, time string) string {
		inWindow := e.Where(time+" < "+at, time+" >= "+at+" - "+calendar.FormatDuration(r.within))
		return fmt.Sprintf("coalesce(max(%s.%s), %s)", inWindow, time, never)
	}
	if !duplicates.Has(campaign.MailedAt, schema.KindTimestamp) {
		return lastOf(duplicates, "due")
	}
	return fmt.Sprintf("greatest(%s, %s)", lastOf(duplicates, campaign.MailedAt), lastOf(duplicates.Where(campaign.MailedAt+" IS NULL"), "due"))
}
