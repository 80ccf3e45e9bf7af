package report

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/api/internal/campaign"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/query/bind"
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
	name, kind, part string
	names            []string          // by which reactions name it
	stored           *catalog.Campaign // nil if only events tell of it
	began            int64             // ms: the first mail of a stored campaign, in any period

	mails   []campaign.Events
	heldOut []campaign.Events
	plan    *campaign.Events // instead of heldOut
	among   string           // the condition for the contacts of a part, or empty
}

// laterStep matches the name of a trigger that goes on from another one.
var laterStep = regexp.MustCompile(` \(step \d+\)$`)

func flowOf(trigger string) string { return laterStep.ReplaceAllString(trigger, "") }

// mailings returns those that the statement asks for.
func (r *reporter) mailings(ctx context.Context) ([]mailing, error) {
	if name := r.stmt.Campaign; name != nil {
		m, known, err := r.campaign(ctx, name.Name)
		if err == nil && !known {
			err = diag.New(diag.Name, name.At, "there is no campaign %s, and no event with the role sent names it", phrase.Name(name.Name)).
				WithHint("REPORT CAMPAIGNS lists those there are, and SHOW EVENT ROLES has the roles")
		}
		return []mailing{m}, err
	}
	if r.stmt.Trigger != nil {
		m, err := r.askedFlow(ctx)
		return []mailing{m}, err
	}
	found, err := r.discover(ctx)
	for i := 0; i < len(found) && err == nil; i++ {
		if m := found[i]; m.kind == kindFlow {
			found[i] = r.flow(m.name, m.names)
		} else {
			found[i], _, err = r.campaign(ctx, m.name)
		}
	}
	return found, err
}

// namesIn returns the values by which some mails name their campaign and their trigger.
func namesIn(mails campaign.Events) (campaignName, trigger string) {
	campaignName, trigger = "CAST(NULL AS TEXT)", "CAST(NULL AS TEXT)"
	if mails.CampaignBy.Name != "" {
		campaignName = campaign.Name(mails.CampaignBy.Name)
	}
	if mails.Has("trigger", schema.KindText) {
		trigger = "trigger"
	}
	return campaignName, trigger
}

// discover returns the names and kinds of the mailings that have mails in the period, the newest first.
func (r *reporter) discover(ctx context.Context) ([]mailing, error) {
	found := map[string]mailing{}
	began := map[string]int64{}
	for _, mails := range r.roles.With(schema.RoleSent) {
		campaignName, trigger := namesIn(mails)
		const most = 4 * maxMailings // each may have several triggers
		rows, err := r.Rows(ctx, fmt.Sprintf("SELECT %s AS named, %s AS sender, min(time) %s GROUP BY 1, 2 LIMIT %d", campaignName, trigger, from(mails.Where(r.period)), most))
		if err != nil {
			return nil, err
		}
		for _, row := range rows {
			name, isFlow := r.mailingOf(bind.ValueText(row[0]), row[1].S)
			m := found[name]
			m.name = name
			if isFlow {
				m.kind = kindFlow
				m.names = append(m.names, row[1].S)
			}
			found[name] = m
			began[name] = min(cmp.Or(began[name], row[2].I), row[2].I)
		}
		if len(rows) == most || len(found) > maxMailings {
			return nil, diag.New(diag.Limit, diag.Span{}, "a report has at most %d campaigns and flows", maxMailings).WithHint("shorten the period: WITH (since = now() - 30d)")
		}
	}
	delete(found, "")
	return slices.SortedFunc(maps.Values(found), func(a, b mailing) int {
		return cmp.Or(cmp.Compare(began[b.name], began[a.name]), cmp.Compare(a.name, b.name))
	}), nil
}

// mailingOf returns what a mail belongs to that names a campaign and a trigger, either of which may be empty.
func (r *reporter) mailingOf(campaignName, trigger string) (name string, isFlow bool) {
	if owner, owned := campaign.OfTrigger(trigger); owned && campaignName == "" {
		if stored, _ := r.Node.Catalog().Campaign(r.Schema.Base, owner); stored != nil {
			return owner, false
		}
	}
	return cmp.Or(campaignName, flowOf(trigger)), campaignName == ""
}

func from(events campaign.Events) string {
	return "FROM " + campaign.Name(events.Type.Name) + " AS this_event WHERE " + cmp.Or(events.Filter, "TRUE")
}

// campaign returns the mailing of a campaign, and whether the base knows anything of it.
func (r *reporter) campaign(ctx context.Context, name string) (m mailing, known bool, _ error) {
	m = mailing{name: name, kind: kindCampaign, names: []string{name}}
	m.stored, _ = r.Node.Catalog().Campaign(r.Schema.Base, name)
	var recorded []campaign.Events
	for _, e := range r.roles {
		if !e.IsPlan() && e.Role != schema.RoleSent && e.Role != schema.RoleHeldOut {
			continue
		}
		named, own := e.Of(name), e.Where("FALSE")
		if m.stored != nil && e.Has("trigger", schema.KindText) {
			own = e.Where(campaign.FirstMails(name))
		}
		found, err := r.totals(ctx, "TRUE", countOf("DID "+named.String()), "min(first("+own.String()+").time)")
		switch {
		case err != nil:
			return m, false, err
		case found[1].I > 0:
			m.began = found[1].I
			recorded = append(recorded, own.Where(r.period))
		case found[0].I == 0:
		case e.IsPlan():
			m.plan = &named
		case e.Role == schema.RoleSent:
			m.mails = append(m.mails, named.Where(r.period))
		default:
			m.heldOut = append(m.heldOut, named.Where(r.period))
		}
	}
	// A provider's reports of the same mails may have gone to another contact of the address.
	if recorded != nil {
		m.mails = recorded
	}
	return m, m.stored != nil || m.plan != nil || m.mails != nil, nil
}

// askedFlow returns the mailing of REPORT TRIGGER.
func (r *reporter) askedFlow(ctx context.Context) (mailing, error) {
	name := r.stmt.Trigger
	triggers := []string{name.Name}
	for _, mails := range r.roles.With(schema.RoleSent) {
		if !mails.Has("trigger", schema.KindText) {
			continue
		}
		similar := mails.Where("trigger STARTS WITH " + campaign.Text(name.Name))
		rows, err := r.Rows(ctx, fmt.Sprintf("SELECT trigger %s GROUP BY 1 LIMIT %d", from(similar), maxMailings))
		if err != nil {
			return mailing{}, err
		}
		for _, row := range rows {
			if row[0].S == name.Name || flowOf(row[0].S) == name.Name {
				triggers = append(triggers, row[0].S)
			}
		}
	}
	m := r.flow(name.Name, triggers)
	switch t := r.Node.Catalog().Trigger(r.Schema.Base, name.Name); {
	case len(triggers) > 1:
	case t == nil:
		return m, diag.New(diag.Name, name.At, "there is no trigger %s, and no recorded mail names it", phrase.Name(name.Name)).WithHint("SHOW TRIGGERS lists those there are")
	case !slices.ContainsFunc(m.mails, func(e campaign.Events) bool { return e.Type.Name == t.Rules().Record }):
		r.warn("the trigger's mails are not known: it needs the option record, with an event type that has a TEXT property trigger")
	}
	return m, nil
}

func (r *reporter) flow(name string, triggers []string) mailing {
	m := mailing{name: name, kind: kindFlow, names: slices.Compact(slices.Sorted(slices.Values(triggers)))}
	for _, e := range r.roles {
		own := e.Where(campaign.Among("trigger", m.names...), r.period)
		switch {
		case !e.Has("trigger", schema.KindText):
		case e.Role == schema.RoleSent:
			m.mails = append(m.mails, own)
		case e.Role == schema.RoleHeldOut:
			m.heldOut = append(m.heldOut, own)
		}
	}
	return m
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
