package report

import (
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"

	"github.com/musterdb/muster/cluster/campaign"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/storage/schema"
)

// Each mail belongs to at most one mailing. The trigger that has recorded it decides, since its property campaign may be a copy from the
// event that has caused it. Only mails of other systems, and of campaigns that were planned with TRACK, go by that property.

// maxSenders bounds the triggers that the mails of one type name, and the campaigns that were planned with TRACK.
const maxSenders = 100_000

// owner is a campaign or a flow.
type owner struct{ name, kind string }

// outranks decides between two mails that a contact has got at one instant.
func (o owner) outranks(other owner) bool {
	return o.name > other.name || o.name == other.name && o.kind > other.kind
}

// mailType has the events of one type with the role sent, by what tells their mailing.
type mailType struct {
	campaign.Events
	byTrigger, byName campaign.Events
}

// senders knows whose each mail is.
type senders struct {
	mailTypes []mailType
	owners    map[string]owner // by trigger
	copied    []string         // the campaigns that only the mails of flows name, which have them from the events that caused them
}

// laterStep matches the name of a trigger that goes on from another one.
var laterStep = regexp.MustCompile(` \(step \d+\)$`)

func flowOf(trigger string) string { return laterStep.ReplaceAllString(trigger, "") }

// campaignOf returns the campaign that some events name, as a TEXT. prefix is empty, or an alias with its dot.
func campaignOf(e campaign.Events, prefix string) string {
	switch e.CampaignBy.Type.Kind {
	case schema.KindText:
		return prefix + campaign.Name(e.CampaignBy.Name)
	case schema.KindInt:
		return "CAST(" + prefix + campaign.Name(e.CampaignBy.Name) + " AS TEXT)"
	}
	return "CAST(NULL AS TEXT)"
}

func triggerOf(e campaign.Events) string {
	if e.Has(names.MailTrigger, schema.KindText) {
		return names.MailTrigger
	}
	return "CAST(NULL AS TEXT)"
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

// groups returns a row for each value of a TEXT, with some aggregates.
func (r *reporter) groups(ctx context.Context, e campaign.Events, value, aggregates string) ([][]schema.Value, error) {
	rows, err := r.Rows(ctx, fmt.Sprintf("SELECT %s AS grouped, %s %s GROUP BY 1 LIMIT %d", value, aggregates, from(e.Where(value+" != ''")), maxSenders))
	if len(rows) == maxSenders {
		return nil, diag.New(diag.Limit, diag.Span{}, "the events %s have more than %d values of %s", campaign.Name(e.Type.Name), maxSenders, value).
			WithHint("keep only the names of campaigns and triggers there")
	}
	return rows, err
}

func (r *reporter) findSenders(ctx context.Context) error {
	planned, err := r.plannedByTrack(ctx)
	if err != nil {
		return err
	}
	r.owners = map[string]owner{}
	var recorded []string
	for _, e := range r.roles.With(schema.RoleSent) {
		deciding, others, err := r.findTriggers(ctx, e)
		if err != nil {
			return err
		}
		byTrigger := r.goesByTrigger(e, others, planned)
		r.mailTypes = append(r.mailTypes, mailType{e, e.Where(byTrigger), e.Where(unless(byTrigger), campaignOf(e, "")+" != ''")})
		for _, trigger := range deciding {
			if name := r.owners[trigger].name; !slices.Contains(planned, name) {
				recorded = append(recorded, name, trigger)
			}
		}
	}
	// A provider's reports of recorded mails are no further ones, and may have gone to another contact of the address.
	for i := range r.mailTypes {
		t := &r.mailTypes[i]
		isEcho, err := r.isEcho(ctx, t.byName, recorded)
		if err != nil {
			return err
		}
		t.byName = t.byName.Where(unless(isEcho))
	}
	return r.findCopied(ctx)
}

// isEcho returns the condition that a mail of another system reports a recorded one. What has a flow's name before its first mail is
// history, unless the contact's recorded mail follows at once: a mail is recorded only when the provider has answered.
func (r *reporter) isEcho(ctx context.Context, mails campaign.Events, recorded []string) (string, error) {
	named := campaignOf(mails, "")
	hasName := isAmong(named, recorded)
	flows := slices.DeleteFunc(slices.Clone(recorded), func(name string) bool { return r.owners[name].kind != kindFlow })
	if len(flows) == 0 {
		return hasName, nil
	}
	rows, err := r.groups(ctx, mails.Where(isAmong(named, flows)), named, "count(*)")
	if err != nil {
		return "", err
	}
	conditions := []string{hasName}
	for _, row := range rows {
		name := row[0].S
		own := r.recordedBy([]string{name})
		span, err := r.spanOf(ctx, own)
		if err != nil {
			return "", err
		}
		history := mails.Of(name).Where("time < "+campaign.Instant(span[0]), "NOT "+did(own, " WITHIN 60s AFTER "+reactionTime))
		end, err := r.Row(ctx, "SELECT max(time) "+from(history))
		if err != nil {
			return "", err
		}
		if !end[0].Null() {
			conditions = append(conditions, campaign.AnyOf(named+" != "+campaign.Text(name), "time > "+campaign.Instant(end[0].I)))
		}
	}
	return "(" + campaign.AllOf(conditions...) + ")", nil
}

// recordedBy returns the mails that go by some triggers.
func (s *senders) recordedBy(triggers []string) (mails []campaign.Events) {
	for _, t := range s.mailTypes {
		if t.Has(names.MailTrigger, schema.KindText) {
			mails = append(mails, t.byTrigger.Where(isAmong(names.MailTrigger, triggers)))
		}
	}
	return united(mails)
}

func (s *senders) mailsOfFlows() []campaign.Events {
	return s.recordedBy(s.triggersOf(func(o owner) bool { return o.kind == kindFlow }))
}

// findCopied notes the most frequent ones of the period. A name that a mailing has means that mailing.
func (r *reporter) findCopied(ctx context.Context) error {
	copied := map[string]bool{}
	for _, e := range r.mailsOfFlows() {
		named := campaignOf(e, "")
		rows, err := r.Rows(ctx, fmt.Sprintf("SELECT %s AS grouped, count(*) %s GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT %d", named, from(e.Where(r.period, named+" != ''")), maxMailings))
		if err != nil {
			return err
		}
		for _, row := range rows {
			copied[row[0].S] = true
		}
	}
	for trigger, o := range r.owners {
		delete(copied, trigger)
		delete(copied, o.name)
	}
	if len(copied) == 0 {
		return nil
	}
	for _, t := range r.mailTypes {
		named := campaignOf(t.Events, "")
		rows, err := r.groups(ctx, t.byName.Where(isAmong(named, slices.Collect(maps.Keys(copied)))), named, "count(*)")
		if err != nil {
			return err
		}
		for _, row := range rows {
			delete(copied, row[0].S)
		}
	}
	r.copied = slices.Collect(maps.Keys(copied))
	return nil
}

// goesByTrigger returns the condition for the mails whose trigger tells their mailing. others is from findTriggers.
func (s *senders) goesByTrigger(e campaign.Events, others, planned []string) string {
	if !e.Has(names.MailTrigger, schema.KindText) {
		return "FALSE"
	}
	named := campaignOf(e, "")
	conditions := []string{"coalesce(trigger, '') != ''"}
	if others != nil {
		conditions = append(conditions, campaign.AnyOf("NOT "+isAmong("trigger", others), "coalesce("+named+", '') = ''"))
	}
	if planned != nil {
		ofCampaigns := s.triggersOf(func(o owner) bool { return o.kind == kindCampaign })
		conditions = append(conditions, campaign.AnyOf("NOT "+isAmong(named, planned), isAmong("trigger", ofCampaigns)))
	}
	return "(" + campaign.AllOf(conditions...) + ")"
}

func (r *reporter) plannedByTrack(ctx context.Context) (planned []string, _ error) {
	ev, exists := r.Schema.Event(names.OwnPlanEvent)
	plans := campaign.Events{Type: ev}
	if !exists || ev.Object || !plans.Has("campaign", schema.KindText) {
		return nil, nil
	}
	rows, err := r.groups(ctx, plans, "campaign", "count(*)")
	for _, row := range rows {
		planned = append(planned, row[0].S)
	}
	return planned, err
}

// findTriggers notes the owners of the triggers that some mails name. The deciding ones count even if a mail names a campaign.
func (r *reporter) findTriggers(ctx context.Context, mails campaign.Events) (deciding, others []string, _ error) {
	if !mails.Has(names.MailTrigger, schema.KindText) {
		return nil, nil, nil
	}
	rows, err := r.groups(ctx, mails, "trigger", "min("+campaignOf(mails, "")+"), count(event_id)")
	for _, row := range rows {
		trigger, named := row[0].S, row[1].S
		name, mayBeOfCampaign := campaign.OfTrigger(trigger)
		stored, _ := r.Node.Catalog().Campaign(r.Schema.Base, name)
		if mayBeOfCampaign && (stored != nil || name == named) {
			r.owners[trigger] = owner{name, kindCampaign}
			deciding = append(deciding, trigger)
			continue
		}
		r.owners[trigger] = owner{flowOf(trigger), kindFlow}
		t := r.Node.Catalog().Trigger(r.Schema.Base, trigger)
		isOwn := t != nil || row[2].I > 0 // one that was dropped has left the keys of its mails as their ids
		sendsPlans := t != nil && t.OnEvent != nil && t.OnEvent.Event == names.OwnPlanEvent
		if named == "" || isOwn && !sendsPlans {
			deciding = append(deciding, trigger)
		} else {
			others = append(others, trigger)
		}
	}
	return deciding, others, err
}

// findDuplicates looks for contacts who share the address of a recipient. They have no recorded mail, so their plan stands for it.
func (r *reporter) findDuplicates(ctx context.Context) error {
	ev, exists := r.Schema.Event(campaign.PlanEvent)
	plans := campaign.Events{Type: ev}
	if !exists || !plans.IsPlan() || !plans.Has("due", schema.KindTimestamp) {
		return nil
	}
	duplicates := plans.Where(isDuplicate(plans), "NOT held")
	rows, err := r.groups(ctx, duplicates, "campaign", "count(*)")
	if err != nil {
		return err
	}
	hasMails := map[owner]bool{}
	for _, o := range r.owners {
		hasMails[o] = true
	}
	var sent, onTime []string
	for _, row := range rows {
		isBehind, err := r.isBehindPlan(ctx, plans, row[0].S)
		if err != nil {
			return err
		}
		if !isBehind {
			onTime = append(onTime, row[0].S)
		}
		if hasMails[owner{row[0].S, kindCampaign}] {
			sent = append(sent, row[0].S)
		}
	}
	isMailed := isAmong("campaign", onTime)
	if plans.Has(campaign.MailedAt, schema.KindTimestamp) {
		isMailed = campaign.AnyOf(isMailed, campaign.MailedAt+" IS NOT NULL")
	}
	if sent != nil {
		r.duplicates = []campaign.Events{duplicates.Where(isAmong("campaign", sent), isMailed)}
	}
	return nil
}

// isBehindPlan says whether a campaign is under way and has not sent on time all that is due. A duplicate's due time then says
// nothing of its mail.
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

func (s *senders) triggersOf(wanted func(owner) bool) (triggers []string) {
	for trigger, o := range s.owners {
		if wanted(o) {
			triggers = append(triggers, trigger)
		}
	}
	slices.Sort(triggers)
	return triggers
}

// allMails returns those that belong to a mailing.
func (s *senders) allMails() (all []campaign.Events) {
	for _, t := range s.mailTypes {
		all = append(all, t.byTrigger, t.byName)
	}
	return united(all)
}

// mailsAbove returns those of the mailings that outrank one.
func (s *senders) mailsAbove(m mailing) (above []campaign.Events) {
	triggers := s.triggersOf(func(o owner) bool { return o.outranks(m.owner) })
	for _, t := range s.mailTypes {
		named := t.byName.Where(campaignOf(t.Events, "") + " > " + campaign.Text(m.name))
		if m.kind == kindFlow { // REPORT TRIGGER has the campaigns that it has sent too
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
