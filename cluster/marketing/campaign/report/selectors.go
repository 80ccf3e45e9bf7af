package report

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/marketing/campaign"
	"github.com/musterdb/muster/storage/schema"
)

// A condition on contacts can join no table, so it has to spell out what owners.go has found, in lists of names. Only the option
// conditions and BY SEGMENT need such conditions, and other reports write none.

// selectors is the events of a mailing in the period, for conditions on contacts.
type selectors struct {
	mails, followUpMails, heldOut []campaign.Events
	siblings                      contest // among the parts of a flow
	inPartOfFlow                  string  // the condition for the contacts with a variant or channel of a flow, or empty
}

// messages returns all mails of a mailing, with those that its row does not count.
func (s *selectors) messages() []campaign.Events {
	return united(slices.Concat(s.mails, s.followUpMails))
}

// mailType has the events of one type with the role sent, by what tells their mailing.
type mailType struct {
	campaign.Events
	byTrigger, byName campaign.Events
}

// writeSelectors gives each of some mailings its own.
func (r *reporter) writeSelectors(mailings []*mailing) {
	for eventType, e := range r.roles.With(schema.RoleSent) {
		byTrigger := r.goesByTrigger(eventType)
		byName := e.Where(unless(byTrigger), campaignOf(e, "")+" != ''", unless(r.isEcho(eventType)))
		r.mailTypes = append(r.mailTypes, mailType{e, e.Where(byTrigger), byName})
	}
	for _, m := range mailings {
		if m.kind == kindFlow {
			r.writeSelectorsOfFlow(m)
		} else {
			r.writeSelectorsOfCampaign(m)
		}
	}
}

// goesByTrigger returns the condition for the mails of a type whose trigger tells their mailing.
func (r *reporter) goesByTrigger(eventType int) string {
	e := r.senderTypes[eventType]
	if !hasTrigger(e) {
		return "FALSE"
	}
	named := campaignOf(e, "")
	conditions := []string{"coalesce(trigger, '') != ''"}
	if relays := r.relays[eventType]; relays != nil {
		conditions = append(conditions, campaign.AnyOf("NOT "+isAmong("trigger", relays), "coalesce("+named+", '') = ''"))
	}
	if len(r.plannedByTrack) > 0 {
		ofCampaigns := r.triggersOf(func(o owner) bool { return o.kind == kindCampaign })
		conditions = append(conditions, campaign.AnyOf("NOT "+isAmong(named, keysOf(r.plannedByTrack)), isAmong("trigger", ofCampaigns)))
	}
	return "(" + campaign.AllOf(conditions...) + ")"
}

// isEcho returns the condition that a mail of another system reports a recorded one.
func (r *reporter) isEcho(eventType int) string {
	named := campaignOf(r.senderTypes[eventType], "")
	hasName := isAmong(named, keysOf(r.recorded))
	if !slices.ContainsFunc(keysOf(r.recorded), func(name string) bool { return r.owners[name].kind == kindFlow }) {
		return hasName
	}
	historyEnds := map[string]int64{}
	for _, s := range r.mailSenders {
		if s.eventType == eventType && !s.byTrigger && r.recorded[s.name] && s.until != beforeAllEvents {
			historyEnds[s.name] = s.until
		}
	}
	conditions := []string{hasName}
	for _, name := range keysOf(historyEnds) {
		conditions = append(conditions, campaign.AnyOf(named+" != "+campaign.Text(name), "time > "+campaign.Instant(historyEnds[name])))
	}
	return "(" + campaign.AllOf(conditions...) + ")"
}

func (r *reporter) writeSelectorsOfCampaign(m *mailing) {
	for _, t := range r.mailTypes {
		switch {
		case m.isCopied:
			ofFlows := t.byTrigger.Where(isAmong(triggerOf(t.Events), r.triggersOf(func(o owner) bool { return o.kind == kindFlow })))
			if hasTrigger(t.Events) {
				m.mails = append(m.mails, allWhere(naming(united([]campaign.Events{ofFlows}), campaign.Text(m.name)), r.period)...)
			}
		case !r.areAnyOfType(m.senders, t.Events):
		case r.isRecordedIn(m, t.Events):
			m.mails = append(m.mails, t.Where(campaign.FirstMails(m.name), r.period))
			m.followUpMails = append(m.followUpMails, t.Where(campaign.Among("trigger", r.triggers[m.owner]...), "NOT "+campaign.FirstMails(m.name), r.period))
		default:
			m.mails = append(m.mails, t.byName.Of(m.name).Where(r.period))
		}
	}
	for _, e := range r.roles.With(schema.RoleHeldOut) {
		if r.areAnyOfType(m.holdOuts, e) {
			m.heldOut = append(m.heldOut, e.Of(m.name).Where(r.period))
		}
	}
}

func (r *reporter) writeSelectorsOfFlow(m *mailing) {
	own := campaign.AllOf(campaign.Among("trigger", m.names...), r.period)
	for _, t := range r.mailTypes {
		switch {
		case !hasTrigger(t.Events):
		case r.stmt.Trigger != nil:
			m.mails = append(m.mails, t.Where(own))
		default:
			m.mails = append(m.mails, t.byTrigger.Where(own))
		}
	}
	for _, e := range r.roles.With(schema.RoleHeldOut) {
		if hasTrigger(e) {
			m.heldOut = append(m.heldOut, e.Where(own))
		}
	}
}

func (c *census) areAnyOfType(senders []*sender, e campaign.Events) bool {
	return slices.ContainsFunc(senders, func(s *sender) bool { return c.typeOf(s).Type == e.Type && c.typeOf(s).Role == e.Role })
}

// planEvents returns those of a mailing that has a plan.
func (m *mailing) planEvents() campaign.Events { return m.plan.events.Of(m.name) }

// allMails returns those that belong to a mailing.
func (r *reporter) allMails() (all []campaign.Events) {
	for _, t := range r.mailTypes {
		all = append(all, t.byTrigger, t.byName)
	}
	return united(all)
}

// mailsAbove returns those of the mailings that outrank one.
func (r *reporter) mailsAbove(m *mailing) (above []campaign.Events) {
	triggers := r.triggersOf(func(o owner) bool { return compareOwners(o, m.owner) > 0 })
	for _, t := range r.mailTypes {
		named := t.byName.Where(campaignOf(t.Events, "") + " > " + campaign.Text(m.name))
		if r.stmt.Trigger != nil { // which has the campaigns that it has sent too
			named = named.Where("NOT " + isAmong(triggerOf(t.Events), m.names))
		}
		recorded := t.byTrigger
		if m.isCopied {
			recorded = recorded.Where("NOT " + isAmong(campaignOf(t.Events, ""), m.names))
		}
		above = append(above, recorded.Where(isAmong(triggerOf(t.Events), triggers)), named)
	}
	return united(above)
}

// naming returns those of some events whose campaign equals an expression.
func naming(events []campaign.Events, name string) (all []campaign.Events) {
	for _, e := range events {
		if e.CampaignBy.Name != "" {
			all = append(all, e.Where(campaignOf(e, "")+" = "+name))
		}
	}
	return all
}

// isAmong is never unknown, and takes an empty list.
func isAmong(value string, texts []string) string {
	if len(texts) == 0 {
		return "FALSE"
	}
	return "(" + value + " IS NOT NULL AND " + campaign.Among(value, slices.Compact(slices.Sorted(slices.Values(texts)))...) + ")"
}

// unless negates a condition. It spares those that users get to read a NOT FALSE.
func unless(condition string) string {
	if condition == "FALSE" {
		return ""
	}
	return "NOT " + condition
}

func keysOf[T any](values map[string]T) []string { return slices.Sorted(maps.Keys(values)) }

// united returns one selector for each type.
func united(events []campaign.Events) (all []campaign.Events) {
	filters := map[schema.EventID][]string{}
	for _, e := range events {
		if e.Filter == "FALSE" || strings.HasSuffix(e.Filter, " AND FALSE") {
			continue
		}
		if filters[e.Type.ID] == nil {
			all = append(all, e)
		}
		filters[e.Type.ID] = append(filters[e.Type.ID], "("+cmp.Or(e.Filter, "TRUE")+")")
	}
	for i := range all {
		if several := filters[all[i].Type.ID]; len(several) > 1 {
			all[i].Filter = campaign.AnyOf(several...)
		}
	}
	return all
}

func allWhere(events []campaign.Events, condition string) (all []campaign.Events) {
	for _, e := range events {
		all = append(all, e.Where(condition))
	}
	return all
}

// each writes the selector of each of some events between two texts.
func each(events []campaign.Events, before, after string) []string {
	all := make([]string, len(events))
	for i, e := range events {
		all[i] = before + e.String() + after
	}
	return all
}

func did(events []campaign.Events, window string) string {
	return campaign.AnyOf(each(events, "DID ", window)...)
}

// firstTime returns the time of a contact's first event, of the first type of which it has one.
func firstTime(events []campaign.Events) string {
	if len(events) == 0 {
		return "now()"
	}
	times := each(events, "first(", ").time")
	if len(times) == 1 {
		return times[0]
	}
	return "coalesce(" + strings.Join(times, ", ") + ")"
}
