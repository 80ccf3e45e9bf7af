package report

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/marketing/campaign"
	"github.com/musterdb/muster/storage/schema"
)

// campaignPlan is the entries of one campaign in a type of plans.
type campaignPlan struct {
	events        campaign.Events // of all campaigns
	stored        span            // the times of its events
	details       map[string]bool // the values of the property that BY asks for
	hasHeldOut    bool
	hasDuplicates bool
}

// duplicates is the contacts who share the address of a campaign's recipient. They have no recorded mail, so their plan stands for it.
type duplicates struct {
	stored   span // the times of their events
	mailed   span // the times of their mails
	firstDue int64
	// isOnTime says that the due time stands for a mail whose time is not noted yet.
	isOnTime bool
}

// isDuplicate returns the condition for the contacts of a plan who share the address of a recipient.
func isDuplicate(plans campaign.Events) string {
	if plans.Type.Name != campaign.PlanEvent || !plans.Has("duplicate", schema.KindBool) {
		return "FALSE"
	}
	return "coalesce(duplicate, FALSE)"
}

// mailTimeOf returns the time of a duplicate's mail. Until the campaign has noted it, the due time stands for it.
func mailTimeOf(plans campaign.Events) string {
	if !plans.Has(campaign.MailedAt, schema.KindTimestamp) {
		return "due"
	}
	return "coalesce(" + campaign.MailedAt + ", due)"
}

// propertyOrNull returns a property, or a null of its kind if the type lacks it.
func propertyOrNull(e campaign.Events, property string, kind schema.Kind) string {
	if e.Has(property, kind) {
		return property
	}
	return fmt.Sprintf("CAST(NULL AS %s)", schema.Type{Kind: kind})
}

// groupByCampaign returns a row for each campaign of some plans, with some aggregates.
func (r *reporter) groupByCampaign(ctx context.Context, plans campaign.Events, aggregates string) ([][]schema.Value, error) {
	rows, err := r.Rows(ctx, fmt.Sprintf("SELECT campaign, %s %s GROUP BY 1 LIMIT %d", aggregates, from(plans.Where("campaign != ''")), maxNames))
	if len(rows) == maxNames {
		return nil, errManyValues(plans, maxNames, "campaign")
	}
	return rows, err
}

// findPlans notes the plan of each campaign that the statement may ask for. Of a campaign in two types, the later type counts.
func (r *reporter) findPlans(ctx context.Context) error {
	r.plans = map[string]*campaignPlan{}
	for _, e := range r.roles {
		if !e.IsPlan() || r.stmt.Trigger != nil {
			continue
		}
		asked := e
		if r.stmt.Campaign != nil {
			asked = e.Of(r.stmt.Campaign.Name)
		}
		rows, err := r.Rows(ctx, fmt.Sprintf("SELECT %s AS plan_name, %s AS plan_detail, min(time), max(time), bool_or(held) AS any_held, bool_or(%s) AS any_duplicate %s "+
			"GROUP BY 1, 2 LIMIT %d", campaignOf(e, ""), r.detailOf(e), isDuplicate(e), from(asked), maxSenders))
		if len(rows) == maxSenders {
			err = errManyValues(e, maxSenders, campaignOf(e, ""))
		}
		if err != nil {
			return err
		}
		found := map[string]*campaignPlan{}
		for _, row := range rows {
			p := found[row[0].S]
			if p == nil {
				p = &campaignPlan{events: e, details: map[string]bool{}}
				found[row[0].S] = p
			}
			p.details[row[1].S] = true
			p.stored = p.stored.with(spanOf(row[2], row[3]))
			p.hasHeldOut = p.hasHeldOut || row[4].I != 0
			p.hasDuplicates = p.hasDuplicates || row[5].I != 0
		}
		for name, p := range found {
			if p.hasDuplicates {
				r.plansWithDuplicates[name] = p.stored
			}
		}
		maps.Copy(r.plans, found)
	}
	return nil
}

// findDuplicates notes those of the campaigns that have recorded mails.
func (r *reporter) findDuplicates(ctx context.Context) error {
	ev, exists := r.Schema.Event(campaign.PlanEvent)
	plans := campaign.Events{Type: ev}
	if !exists || !plans.IsPlan() || !plans.Has("due", schema.KindTimestamp) {
		return nil
	}
	r.duplicateEvents = plans.Where(isDuplicate(plans), "NOT held")
	rows, err := r.groupByCampaign(ctx, r.duplicateEvents,
		fmt.Sprintf("min(time), max(time), min(%s) AS first_mail, max(%[1]s) AS last_mail, min(due) AS first_due", mailTimeOf(plans)))
	if err != nil {
		return err
	}
	for _, row := range rows {
		name := row[0].S
		if r.triggers[owner{name, kindCampaign}] == nil {
			continue
		}
		isBehind, err := r.isBehindPlan(ctx, plans, name)
		if err != nil {
			return err
		}
		r.duplicates[name] = duplicates{stored: spanOf(row[1], row[2]), mailed: spanOf(row[3], row[4]), firstDue: row[5].I, isOnTime: !isBehind}
	}
	return nil
}

// isBehindPlan says whether a campaign is under way and has not sent on time all that is due. A duplicate's due time then says
// nothing of its mail. A campaign that has ended costs no query.
func (r *reporter) isBehindPlan(ctx context.Context, plans campaign.Events, name string) (bool, error) {
	stored, triggers := r.Node.Catalog().Campaign(r.Schema.Base, name)
	if stored == nil || stored.State == catalog.CampaignDone || len(triggers) == 0 {
		return false, nil
	}
	due := plans.Where("campaign = "+campaign.Text(name), "NOT held", "due <= now()", unless(isDuplicate(plans)))
	mailedAt := fmt.Sprintf("first(%s[%s]).time", campaign.Name(triggers[0].Rules().Record), campaign.FirstMails(name))
	row, err := r.Row(ctx, fmt.Sprintf("COUNT DID %s AND coalesce(%s > last(%[1]s).due + 60s, TRUE)", due, mailedAt))
	return err == nil && row[0].I > 0, err
}

// planTable has a row for each of some mailings with a plan.
type planTable struct {
	*table
	mailings []*mailing
}

func (s *statement) planTable(name string, columns ...string) *planTable {
	return &planTable{table: s.table(name, append([]string{"plan_type", "plan_name"}, columns...)...)}
}

func (t *planTable) add(m *mailing, values ...any) {
	t.mailings = append(t.mailings, m)
	t.table.add(append([]any{int(m.plan.events.Type.ID), m.name}, values...)...)
}

// entriesOf returns a FROM in which e is an event of a plan, and c the row of its mailing. scan makes the query for the events of one type.
func (r *reporter) entriesOf(t *planTable, scan func(campaign.Events) string) string {
	byType := map[schema.EventID][]*mailing{}
	for _, m := range t.mailings {
		byType[m.plan.events.Type.ID] = append(byType[m.plan.events.Type.ID], m)
	}
	var scans []string
	for _, id := range slices.Sorted(maps.Keys(byType)) {
		var stored span
		var campaigns []string
		for _, m := range byType[id] {
			stored = stored.with(m.plan.stored)
			campaigns = append(campaigns, m.name)
		}
		e := byType[id][0].plan.events
		scans = append(scans, scan(e.Where(stored.holds("time"), seek(campaignOf(e, ""), campaigns))))
	}
	isOfMailing := "e.plan_name = c.plan_name"
	if len(byType) > 1 {
		isOfMailing += " AND e.plan_type = c.plan_type"
	}
	return fmt.Sprintf("FROM (%s) AS e JOIN %s AS c ON %s", unionOf(scans), t.name, isOfMailing)
}

// allEntries is a scan for entriesOf.
func (r *reporter) allEntries(plans campaign.Events) string {
	return "SELECT " + strings.Join([]string{
		"contact", "time", "held",
		fmt.Sprint(plans.Type.ID) + " AS plan_type",
		campaignOf(plans, "") + " AS plan_name",
		orEmpty(r.detailOf(plans)) + " AS detail",
		isDuplicate(plans) + " AS is_duplicate",
		propertyOrNull(plans, "due", schema.KindTimestamp) + " AS due_at",
		propertyOrNull(plans, campaign.AddressGroup, schema.KindInt) + " AS address",
	}, ", ") + " " + from(plans)
}

// decidingEntries returns a scan for entriesOf that has one event for each campaign and each contact who meets a condition, as ofEntry
// chooses it. A merge may have brought a contact several. all_held says that all of them but a duplicate's hold the contact out.
func (r *reporter) decidingEntries(scope string) func(campaign.Events) string {
	const ofCampaign = "e.contact, e.plan_name"
	return func(plans campaign.Events) string {
		// Windows are slow, and most contacts in the report of one campaign need none.
		single := r.allEntries(plans.Where("count("+plans.String()+") = 1", scope))
		several := r.allEntries(plans.Where("count("+plans.String()+") > 1", scope))
		return fmt.Sprintf("SELECT e.*, e.held AS all_held FROM (%s) AS e UNION ALL "+
			"SELECT * FROM (SELECT e.*, bool_and(CASE WHEN NOT e.is_duplicate THEN e.held END) OVER (PARTITION BY %s) AS all_held FROM (%s) AS e QUALIFY %s) AS e",
			single, ofCampaign, several, isDecidingAmong(ofCampaign))
	}
}

// isDecidingAmong returns the condition for the last entry e of a partition that is no duplicate's, or else for its last one. It counts
// from the front, because only then do entries of one instant stay in the order of their arrival.
func isDecidingAmong(partition string) string {
	return fmt.Sprintf("row_number() OVER (PARTITION BY %s ORDER BY e.is_duplicate DESC, e.time) = count(*) OVER (PARTITION BY %[1]s)", partition)
}
