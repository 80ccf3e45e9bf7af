package report

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/campaign"
	"github.com/musterdb/muster/cluster/catalog"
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

// maxMailings bounds the campaigns and flows of one report.
const maxMailings = 1000

// mailing is a campaign, a flow, or a part of one.
type mailing struct {
	owner
	part   string
	names  []string          // by which reactions name it
	stored *catalog.Campaign // nil if only events tell of it
	began  int64             // ms: the first mail of a stored campaign, in any period

	isCopied bool // a campaign that only the mails of flows name

	mails   []campaign.Events
	heldOut []campaign.Events
	plan    *campaign.Events // instead of heldOut
	among   string           // the condition for the contacts of a part, or empty

	followUps []campaign.Events // the second messages of a campaign
	shared    []string          // the campaigns whose mails have reached further contacts through their addresses
	span      [2]int64          // ms: its first and its last message; zero until they are known
	siblings  contest           // among the parts of a flow

	hasGroups  bool       // the plan has duplicates, with their campaign.AddressGroup
	byAddress  []string   // of a segment's part: conditions that together select its shared addresses; see placeAddresses
	bounced    []int64    // shared addresses at which it has not arrived; see bouncedAddresses
	recipients recipients // nil until they are known
}

// mailings returns those that the statement asks for.
func (r *reporter) mailings(ctx context.Context) ([]mailing, error) {
	if name := r.stmt.Campaign; name != nil {
		m, known, err := r.campaign(ctx, name.Name)
		if err == nil && !known {
			err = r.findCopies(ctx, &m)
		}
		if err == nil && !known && !m.isCopied {
			err = diag.New(diag.Name, name.At, "there is no campaign %s, and no event with the role sent names it", phrase.Name(name.Name)).
				WithHint("REPORT CAMPAIGNS lists those there are, and SHOW EVENT ROLES has the roles")
		}
		return []mailing{m}, err
	}
	if r.stmt.Trigger != nil {
		m, err := r.askedFlow()
		return []mailing{m}, err
	}
	found, err := r.discover(ctx)
	all := make([]mailing, len(found))
	for i := 0; i < len(found) && err == nil; i++ {
		if o := found[i]; o.kind == kindFlow {
			all[i] = r.flow(o.name, r.triggersOf(func(other owner) bool { return other == o }))
		} else {
			all[i], _, err = r.campaign(ctx, o.name)
		}
	}
	return all, err
}

// discover returns the mailings that have mails in the period, the newest first.
func (r *reporter) discover(ctx context.Context) ([]owner, error) {
	began := map[owner]int64{}
	find := func(mails campaign.Events, value string, ownerOf func(string) owner) error {
		rows, err := r.groups(ctx, mails.Where(r.period), value, "min(time)")
		for _, row := range rows {
			o := ownerOf(row[0].S)
			began[o] = min(cmp.Or(began[o], row[1].I), row[1].I)
		}
		return err
	}
	for _, t := range r.mailTypes {
		err := find(t.byTrigger, triggerOf(t.Events), func(trigger string) owner { return r.owners[trigger] })
		if err == nil {
			err = find(t.byName, campaignOf(t.Events, ""), func(name string) owner { return owner{name, kindCampaign} })
		}
		if err != nil {
			return nil, err
		}
	}
	delete(began, owner{}) // a trigger has recorded its first mail during the report
	if len(began) > maxMailings {
		return nil, diag.New(diag.Limit, diag.Span{}, "a report has at most %d campaigns and flows", maxMailings).WithHint("shorten the period: WITH (since = now() - 30d)")
	}
	return slices.SortedFunc(maps.Keys(began), func(a, b owner) int {
		return cmp.Or(cmp.Compare(began[b], began[a]), cmp.Compare(a.name, b.name), cmp.Compare(a.kind, b.kind))
	}), nil
}

func from(events campaign.Events) string {
	return "FROM " + campaign.Name(events.Type.Name) + " AS this_event WHERE " + cmp.Or(events.Filter, "TRUE")
}

// campaign returns the mailing of a campaign, and whether the base knows anything of it.
func (r *reporter) campaign(ctx context.Context, name string) (m mailing, known bool, _ error) {
	m = mailing{owner: owner{name, kindCampaign}, names: []string{name}}
	m.stored, _ = r.Node.Catalog().Campaign(r.Schema.Base, name)
	if err := r.findMails(ctx, &m); err != nil {
		return m, false, err
	}
	for _, e := range r.roles {
		if !e.IsPlan() && e.Role != schema.RoleHeldOut {
			continue
		}
		named := e.Of(name)
		found, err := r.totals(ctx, "DID "+named.String(), "count(*)", countOf("DID "+named.Where(isDuplicate(e)).String()))
		switch {
		case err != nil:
			return m, false, err
		case found[0].I == 0:
		case e.IsPlan():
			m.plan = &named
			m.hasGroups = found[1].I > 0 && e.Has(campaign.AddressGroup, schema.KindInt)
		default:
			m.heldOut = append(m.heldOut, named.Where(r.period))
		}
		if found[1].I > 0 && m.began != 0 {
			m.shared = m.names
		}
	}
	return m, m.stored != nil || m.plan != nil || m.mails != nil, nil
}

// findMails adds those of a campaign to its mailing.
func (r *reporter) findMails(ctx context.Context, m *mailing) error {
	triggers := r.triggersOf(func(o owner) bool { return o == m.owner })
	for _, t := range r.mailTypes {
		mails := t.byName.Of(m.name)
		isRecorded := triggers != nil && t.Has("trigger", schema.KindText)
		if isRecorded {
			mails = t.Where(campaign.FirstMails(m.name))
		}
		first, err := r.Row(ctx, "SELECT min(time) "+from(mails.Where("time <= now()")))
		if err != nil {
			return err
		}
		if first[0].Null() {
			continue
		}
		m.mails = append(m.mails, mails.Where(r.period))
		if isRecorded {
			m.began = first[0].I
			m.followUps = append(m.followUps, t.Where(campaign.Among("trigger", triggers...), "NOT "+campaign.FirstMails(m.name), r.period))
		}
	}
	return nil
}

// findCopies gives a campaign the mails of flows that name it.
func (r *reporter) findCopies(ctx context.Context, m *mailing) error {
	mails := naming(r.mailsOfFlows(), campaign.Text(m.name))
	span, err := r.spanOf(ctx, mails)
	m.mails = allWhere(mails, r.period)
	m.isCopied = span != [2]int64{}
	return err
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

// askedFlow returns the mailing of REPORT TRIGGER.
func (r *reporter) askedFlow() (mailing, error) {
	name := r.stmt.Trigger
	triggers := r.triggersOf(func(o owner) bool { return o == owner{name.Name, kindFlow} })
	_, hasMails := r.owners[name.Name]
	m := r.flow(name.Name, append(triggers, name.Name))
	switch t := r.Node.Catalog().Trigger(r.Schema.Base, name.Name); {
	case hasMails, triggers != nil:
	case t == nil:
		return m, diag.New(diag.Name, name.At, "there is no trigger %s, and no recorded mail names it", phrase.Name(name.Name)).WithHint("SHOW TRIGGERS lists those there are")
	case !slices.ContainsFunc(m.mails, func(e campaign.Events) bool { return e.Type.Name == t.Rules().Record }):
		r.warn("the trigger's mails are not known: it needs the option record, with an event type that has a TEXT property trigger")
	}
	return m, nil
}

func (r *reporter) flow(name string, triggers []string) mailing {
	m := mailing{owner: owner{name, kindFlow}, names: slices.Compact(slices.Sorted(slices.Values(triggers)))}
	own := campaign.AllOf(campaign.Among("trigger", m.names...), r.period)
	for _, t := range r.mailTypes {
		switch {
		case !t.Has("trigger", schema.KindText):
		case r.stmt.Trigger != nil:
			m.mails = append(m.mails, t.Where(own))
		default: // the campaigns that it has sent have their own rows
			m.mails = append(m.mails, t.byTrigger.Where(own))
		}
	}
	for _, e := range r.roles.With(schema.RoleHeldOut) {
		if e.Has("trigger", schema.KindText) {
			m.heldOut = append(m.heldOut, e.Where(own))
		}
	}
	return m
}

// isDuplicate returns the condition for the contacts of a plan who share the address of a recipient.
func isDuplicate(plans campaign.Events) string {
	if plans.Type.Name != campaign.PlanEvent || !plans.Has("duplicate", schema.KindBool) {
		return "FALSE"
	}
	return "coalesce(duplicate, FALSE)"
}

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
