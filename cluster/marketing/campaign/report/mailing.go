package report

import (
	"cmp"
	"maps"
	"slices"
	"strconv"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/marketing/campaign"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// The kinds of mailings. In a campaign each contact counts from its first mail, and in the others from each.
const (
	kindCampaign = "campaign"
	kindFlow     = "flow"
	kindTotal    = "total"
)

// mailing is a campaign, a flow, or a part of one.
type mailing struct {
	owner
	part   string
	names  []string          // by which reactions name it
	stored *catalog.Campaign // nil if only events tell of it
	began  int64             // ms: the first recorded mail of a campaign, in any period

	isCopied bool // a campaign that only the mails of flows name

	senders   []*sender
	followUps []*sender // the second messages of a campaign
	holdOuts  []*sender
	plan      *campaignPlan // instead of holdOuts
	variants  []string      // the values by which BY cuts a campaign's contacts, each into a row; nil if it has one row

	shared    []string // the campaigns whose mails have reached further contacts through their addresses
	hasGroups bool     // the plan has duplicates, with their campaign.AddressGroup
	bounced   []int64  // shared addresses at which it has not arrived; see findBouncedAddresses

	among     string   // the condition for the contacts of a segment's part, or empty
	byAddress []string // of a segment's part: conditions that together select its shared addresses; see placeAddresses

	selectors
}

// messageSenders returns those of all mails of a mailing, with those that its row does not count.
func (m *mailing) messageSenders() []*sender { return slices.Concat(m.senders, m.followUps) }

// ownUntil returns the time up to which a sender's events count for a mailing that has it. REPORT TRIGGER counts all that name the trigger.
func (r *reporter) ownUntil(s *sender) int64 {
	if r.stmt.Trigger != nil {
		return r.Options.Clock
	}
	return s.until
}

// inPeriod returns those of a mailing's senders that have events for it in the period.
func (r *reporter) inPeriod(senders []*sender) []*sender {
	return slices.DeleteFunc(slices.Clone(senders), func(s *sender) bool { return !s.inPeriod.exists || s.inPeriod.first > r.ownUntil(s) })
}

// mailings returns those that the statement asks for.
func (r *reporter) mailings() (all []*mailing, _ error) {
	if name := r.stmt.Campaign; name != nil {
		m := r.campaign(name.Name)
		if m.stored == nil && m.plan == nil && m.senders == nil && !r.findCopies(m) {
			return nil, diag.New(diag.Name, name.At, "there is no campaign %s, and no event with the role sent names it", phrase.Name(name.Name)).
				WithHint("REPORT CAMPAIGNS lists those there are, and SHOW EVENT ROLES has the roles")
		}
		return []*mailing{m}, nil
	}
	if r.stmt.Trigger != nil {
		m, err := r.askedFlow()
		return []*mailing{m}, err
	}
	for _, o := range r.ownersOfPeriod() {
		if o.kind == kindFlow {
			all = append(all, r.flow(o.name, r.triggers[o]))
		} else {
			all = append(all, r.campaign(o.name))
		}
	}
	return all, nil
}

// ownersOfPeriod returns those that have mails in it, the newest first.
func (r *reporter) ownersOfPeriod() []owner {
	mails := map[owner]span{}
	for _, s := range r.mailSenders {
		if s.hasMailsInPeriod() {
			mails[s.owner] = mails[s.owner].with(s.inPeriod)
		}
	}
	return slices.SortedFunc(maps.Keys(mails), func(a, b owner) int {
		return cmp.Or(cmp.Compare(mails[b].first, mails[a].first), compareOwners(a, b))
	})
}

// campaign returns the mailing of a name, of which the base may know nothing.
func (r *reporter) campaign(name string) *mailing {
	m := &mailing{owner: owner{name, kindCampaign}, names: []string{name}, plan: r.plans[name]}
	m.stored, _ = r.Node.Catalog().Campaign(r.Schema.Base, name)
	r.findRecordedMails(m)
	for _, s := range r.sendersNaming(name) {
		switch e := r.typeOf(s); {
		case r.isHeldOut(s) && !e.IsPlan():
			m.holdOuts = append(m.holdOuts, s)
		case !r.isHeldOut(s) && !s.byTrigger && s.hasMails() && !r.isRecordedIn(m, e):
			m.senders = append(m.senders, s)
		}
	}
	m.hasGroups = m.plan != nil && m.plan.hasDuplicates && m.plan.events.Has(campaign.AddressGroup, schema.KindInt)
	if r.plansWithDuplicates[name].exists && m.began != 0 {
		m.shared = m.names
	}
	return m
}

// isRecordedIn says whether a campaign's mails of a type are those of its own triggers, and not those that have its name.
func (r *reporter) isRecordedIn(m *mailing, mails campaign.Events) bool {
	return r.triggers[m.owner] != nil && hasTrigger(mails)
}

// sendersNaming returns those with the name of a campaign, which an INT may have without its leading zeros.
func (r *reporter) sendersNaming(name string) []*sender {
	senders := r.byName[name]
	if n, err := strconv.ParseInt(name, 10, 64); err == nil && strconv.FormatInt(n, 10) != name {
		asNumber := slices.Clone(r.byName[strconv.FormatInt(n, 10)])
		senders = slices.Concat(senders, slices.DeleteFunc(asNumber, func(s *sender) bool { return r.typeOf(s).CampaignBy.Type.Kind != schema.KindInt }))
	}
	return senders
}

// findRecordedMails gives a campaign the mails of its own triggers. Follow-ups count only in a type that has first mails.
func (r *reporter) findRecordedMails(m *mailing) {
	firstMails := map[int]span{} // by event type
	for _, trigger := range r.triggers[m.owner] {
		for _, s := range r.byTrigger[trigger] {
			switch {
			case r.isHeldOut(s):
			case campaign.IsFollowUp(trigger):
				m.followUps = append(m.followUps, s)
			default:
				m.senders = append(m.senders, s)
				firstMails[s.eventType] = firstMails[s.eventType].with(s.ever)
			}
		}
	}
	m.followUps = slices.DeleteFunc(m.followUps, func(s *sender) bool { return !firstMails[s.eventType].exists })
	if len(firstMails) > 0 {
		lastType := slices.Max(slices.Collect(maps.Keys(firstMails)))
		m.began = firstMails[lastType].first
	}
}

// findCopies gives a campaign the mails of flows that name it, and says whether there are any.
func (r *reporter) findCopies(m *mailing) bool {
	for _, s := range r.byName[m.name] {
		if s.isOfFlow() {
			m.senders = append(m.senders, s)
			m.isCopied = true
		}
	}
	return m.isCopied
}

// askedFlow returns the mailing of REPORT TRIGGER.
func (r *reporter) askedFlow() (*mailing, error) {
	name := r.stmt.Trigger
	triggers := r.triggers[owner{name.Name, kindFlow}]
	_, hasMails := r.owners[name.Name]
	switch t := r.Node.Catalog().Trigger(r.Schema.Base, name.Name); {
	case hasMails, triggers != nil:
	case t == nil:
		return nil, diag.New(diag.Name, name.At, "there is no trigger %s, and no recorded mail names it", phrase.Name(name.Name)).WithHint("SHOW TRIGGERS lists those there are")
	case !slices.ContainsFunc(r.roles.With(schema.RoleSent), func(e campaign.Events) bool { return hasTrigger(e) && e.Type.Name == t.Rules().Record }):
		r.warn("the trigger's mails are not known: it needs the option record, with an event type that has a TEXT property trigger")
	}
	return r.flow(name.Name, append(slices.Clone(triggers), name.Name)), nil
}

func (r *reporter) flow(name string, triggers []string) *mailing {
	m := &mailing{owner: owner{name, kindFlow}, names: slices.Compact(slices.Sorted(slices.Values(triggers)))}
	for _, trigger := range m.names {
		for _, s := range r.byTrigger[trigger] {
			switch {
			case r.isHeldOut(s):
				m.holdOuts = append(m.holdOuts, s)
			case s.byTrigger, r.stmt.Trigger != nil: // in REPORT CAMPAIGNS, the campaigns that it has sent have their own rows
				m.senders = append(m.senders, s)
			}
		}
	}
	return m
}

// whole returns all mails of the period as one mailing, so that each contact and each purchase counts once.
func (r *reporter) whole(mailings []*mailing) *mailing {
	all := &mailing{owner: owner{kind: kindTotal}}
	for _, s := range r.mailSenders {
		if s.hasMailsInPeriod() {
			all.senders = append(all.senders, s)
		}
	}
	for _, m := range mailings {
		all.shared = append(all.shared, m.shared...)
		all.bounced = append(all.bounced, m.bounced...)
	}
	return all
}
