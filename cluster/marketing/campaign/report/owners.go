package report

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/musterdb/muster/cluster/marketing/campaign"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/storage/schema"
)

// Each mail belongs to at most one mailing. The trigger that has recorded it decides, since its property campaign may be a copy from the
// event that has caused it. Only mails of other systems, and of campaigns that were planned with TRACK, go by that property.

// maxCopiedNames bounds the copied names of one type that count. The option conditions has to list them.
const maxCopiedNames = 1000

// owner is a campaign or a flow.
type owner struct{ name, kind string }

// compareOwners decides between two mails that a contact has got at one instant: the greater wins.
func compareOwners(a, b owner) int {
	return cmp.Or(cmp.Compare(a.name, b.name), cmp.Compare(a.kind, b.kind))
}

// ownership knows whose each mail is.
type ownership struct {
	owners   map[string]owner   // by trigger
	triggers map[owner][]string // sorted

	plannedByTrack map[string]bool
	relays         [][]string      // by event type: the triggers whose mails go by their name, if they have one
	recorded       map[string]bool // the triggers that record their mails, and their owners' names
	copied         map[string]bool // the campaigns that only the mails of flows name, which have them from the events that caused them
}

func flowOf(trigger string) string { return laterStep.ReplaceAllString(trigger, "") }

func (r *reporter) findOwners(ctx context.Context) error {
	r.ownership = ownership{owners: map[string]owner{}, triggers: map[owner][]string{}, recorded: map[string]bool{}}
	if err := r.findPlannedByTrack(ctx); err != nil {
		return err
	}
	for eventType := range r.roles.With(schema.RoleSent) {
		if err := r.assignOwners(eventType); err != nil {
			return err
		}
	}
	// The last type that names a trigger has decided whose it is.
	for _, s := range r.mailSenders {
		if s.byTrigger {
			s.owner = r.owners[s.trigger]
		}
	}
	for _, trigger := range slices.Sorted(maps.Keys(r.owners)) {
		o := r.owners[trigger]
		r.triggers[o] = append(r.triggers[o], trigger)
	}
	if err := r.findEchoes(ctx); err != nil {
		return err
	}
	r.findCopied()
	return nil
}

func (r *reporter) findPlannedByTrack(ctx context.Context) error {
	r.plannedByTrack = map[string]bool{}
	ev, exists := r.Schema.Event(names.OwnPlanEvent)
	plans := campaign.Events{Type: ev}
	if !exists || ev.Object || !plans.Has("campaign", schema.KindText) {
		return nil
	}
	rows, err := r.groupByCampaign(ctx, plans, "count(*)")
	for _, row := range rows {
		r.plannedByTrack[row[0].S] = true
	}
	return err
}

// assignOwners notes for the senders of one type what tells their owner.
func (r *reporter) assignOwners(eventType int) error {
	e := r.senderTypes[eventType]
	senders := slices.DeleteFunc(slices.Clone(r.mailSenders), func(s *sender) bool { return s.eventType != eventType })
	ofTrigger := map[string][]*sender{}
	for _, s := range senders {
		if s.trigger != "" {
			ofTrigger[s.trigger] = append(ofTrigger[s.trigger], s)
		}
	}
	if len(ofTrigger) >= maxNames {
		return errManyValues(e, maxNames, names.MailTrigger)
	}
	isRelay := map[string]bool{}
	for trigger, own := range ofTrigger {
		o, decides := r.ownerOf(trigger, own)
		r.owners[trigger] = o
		if !decides {
			isRelay[trigger] = true
		} else if !r.plannedByTrack[o.name] {
			r.recorded[o.name] = true
			r.recorded[trigger] = true
		}
	}
	r.relays = append(r.relays, slices.Collect(maps.Keys(isRelay)))
	campaigns := map[string]bool{}
	for _, s := range senders {
		isRelayed := isRelay[s.trigger] && s.name != ""
		isPlanned := r.plannedByTrack[s.name] && r.owners[s.trigger].kind != kindCampaign
		s.byTrigger = s.trigger != "" && !isRelayed && !isPlanned
		if s.byTrigger || s.name != "" {
			s.until = r.Options.Clock
		}
		if !s.byTrigger && s.name != "" {
			s.owner = owner{s.name, kindCampaign}
			campaigns[s.name] = true
		}
	}
	if len(campaigns) >= maxNames {
		return errManyValues(e, maxNames, campaignOf(e, ""))
	}
	return nil
}

// ownerOf returns that of a trigger, and whether the trigger decides even if a mail names a campaign. senders are ordered by their names.
func (r *reporter) ownerOf(trigger string, senders []*sender) (_ owner, decides bool) {
	var leastName string
	if i := slices.IndexFunc(senders, func(s *sender) bool { return s.hasName }); i >= 0 {
		leastName = senders[i].name
	}
	if name, mayBeOfCampaign := campaign.OfTrigger(trigger); mayBeOfCampaign {
		if stored, _ := r.Node.Catalog().Campaign(r.Schema.Base, name); stored != nil || name == leastName {
			return owner{name, kindCampaign}, true
		}
	}
	t := r.Node.Catalog().Trigger(r.Schema.Base, trigger)
	// One that was dropped has left the keys of its mails as their ids.
	isOwn := t != nil || slices.ContainsFunc(senders, func(s *sender) bool { return s.hasIDs })
	sendsPlans := t != nil && t.OnEvent != nil && t.OnEvent.Event == names.OwnPlanEvent
	return owner{flowOf(trigger), kindFlow}, leastName == "" || isOwn && !sendsPlans
}

// findEchoes leaves out a provider's reports of recorded mails. They are no further mails, and may have gone to another contact of the
// address. What has a flow's name before its first mail is history, unless the contact's recorded mail follows at once: a mail is
// recorded only when the provider has answered.
func (r *reporter) findEchoes(ctx context.Context) error {
	stmt := &statement{}
	earlier := stmt.senderTable("earlier_senders", "flow_began")
	recorders := stmt.senderTable("recorders")
	flowBegan := map[string]span{}
	for _, s := range r.mailSenders {
		if s.byTrigger && s.isOfFlow() {
			flowBegan[s.trigger] = flowBegan[s.trigger].with(s.ever)
		}
	}
	hasHistory := map[string]bool{}
	for _, s := range r.mailSenders {
		if s.byTrigger || !r.recorded[s.name] {
			continue
		}
		s.until = beforeAllEvents
		if flow := flowBegan[s.name]; flow.exists && s.ever.first < flow.first {
			earlier.add(s, instant(flow.first))
			hasHistory[s.name] = true
		}
	}
	if earlier.isEmpty() {
		return nil
	}
	for _, s := range r.mailSenders {
		if s.byTrigger && hasHistory[s.trigger] {
			recorders.add(s)
		}
	}
	stmt.define("earlier_mails", "SELECT m.* %s WHERE m.time < c.flow_began", r.mailsOf(earlier, ""))
	stmt.define("recorded_mails", "SELECT m.* %s", r.mailsOf(recorders, ""))
	const endsOfHistories = "SELECT e.event_type, e.sender_name, max(e.time) FROM earlier_mails AS e LEFT JOIN recorded_mails AS r " +
		"ON r.contact = e.contact AND r.sender_trigger = e.sender_name AND r.time > e.time AND r.time <= e.time + 60s WHERE r.contact IS NULL GROUP BY 1, 2"
	return r.run(ctx, stmt, endsOfHistories, func(row []schema.Value) {
		for _, s := range r.byName[row[1].S] {
			if !s.byTrigger && s.eventType == int(row[0].I) {
				s.until = row[2].I
			}
		}
	})
}

// findCopied notes the most frequent ones of the period. A name that a mailing has means that mailing.
func (r *reporter) findCopied() {
	r.copied = map[string]bool{}
	for eventType := range r.roles.With(schema.RoleSent) {
		mails := map[string]int64{}
		for _, s := range r.mailSenders {
			if s.eventType == eventType && s.isOfFlow() && s.name != "" && s.inPeriod.exists {
				mails[s.name] += s.mailsInPeriod
			}
		}
		frequentFirst := slices.SortedFunc(maps.Keys(mails), func(a, b string) int { return cmp.Or(cmp.Compare(mails[b], mails[a]), cmp.Compare(a, b)) })
		for _, name := range frequentFirst[:min(len(frequentFirst), maxCopiedNames)] {
			r.copied[name] = true
		}
	}
	for trigger, o := range r.owners {
		delete(r.copied, trigger)
		delete(r.copied, o.name)
	}
	for _, s := range r.mailSenders {
		if !s.byTrigger && s.hasMails() {
			delete(r.copied, s.name)
		}
	}
}

// triggersOf returns those whose owners are wanted, sorted.
func (o *ownership) triggersOf(wanted func(owner) bool) (triggers []string) {
	for trigger, itsOwner := range o.owners {
		if wanted(itsOwner) {
			triggers = append(triggers, trigger)
		}
	}
	slices.Sort(triggers)
	return triggers
}

// namesOfNoCampaign returns those that do not mean one mail to each contact, as a campaign's name does.
func (o *ownership) namesOfNoCampaign() []string {
	ofFlows := o.triggersOf(func(o owner) bool { return o.kind == kindFlow })
	return slices.Concat(ofFlows, slices.Sorted(maps.Keys(o.copied)), []string{""})
}
