package report

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/musterdb/muster/cluster/marketing/campaign"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// maxFlowDays bounds the days on which a flow that is split by segment has had new contacts.
const maxFlowDays = 100

// segment is a segment or a part of a waterfall.
type segment struct{ label, reference string }

// segments returns those that BY names.
func (r *reporter) segments() (all []segment, _ error) {
	asked := slices.Clone(r.stmt.Segments)
	if name := r.stmt.Waterfall; name != nil {
		waterfall, err := write.SegmentOfKind(*name, ast.KindWaterfall, "BY", r.Schema)
		if err != nil {
			return nil, err
		}
		for _, part := range waterfall.Parts {
			asked = append(asked, ast.SegmentName{Name: *name, Part: &ast.Ident{Name: part.Name}})
		}
	}
	if len(asked) > campaign.MaxVariants {
		return nil, diag.New(diag.Limit, asked[0].Name.At, "a report is split by at most %d segments", campaign.MaxVariants).WithHint("leave some out")
	}
	for _, name := range asked {
		q, err := r.Bind(&ast.Count{Where: &ast.InSegment{Names: []ast.SegmentName{name}}}, r.Schema, r.WithoutParameters())
		if err != nil {
			return nil, err
		}
		plan.Visit(q, func(x plan.Expr) {
			if _, isAttribute := x.(*plan.Attr); isAttribute {
				r.warn(phrase.Name(name.Name.Name) + " reads attributes, which have today's values and not those of the send; a campaign's variant keeps those")
			}
		})
		s := segment{label: name.Name.Name, reference: campaign.Name(name.Name.Name)}
		if name.Part != nil {
			s.label += "." + name.Part.Name
			s.reference += "." + campaign.Name(name.Part.Name)
		}
		if r.stmt.Waterfall != nil {
			s.label = name.Part.Name
		}
		all = append(all, s)
	}
	return all, nil
}

// splitProperty returns the one that BY VARIANT or BY CHANNEL asks for, or nothing.
func (r *reporter) splitProperty() string {
	if by := r.stmt.By; by == ast.ByVariant || by == ast.ByChannel {
		return strings.ToLower(ast.ReportSplits[by])
	}
	return ""
}

// partsOf cuts a mailing by a property, if BY says so. One that cannot be cut so is its only part. So is a campaign, whose variants share
// its mails and differ in their contacts.
func (r *reporter) partsOf(m *mailing) (parts []*mailing, err error) {
	switch {
	case r.stmt.By == ast.ByStep && m.kind == kindFlow:
		parts = r.bySteps(m)
	case r.splitProperty() != "":
		parts, err = r.byProperty(m)
	}
	if parts == nil {
		parts = []*mailing{m}
	}
	return parts, err
}

func (m *mailing) partCalled(name string) *mailing {
	part := *m
	part.part = name
	return &part
}

// byProperty cuts a mailing by a property of its plan, or else of its mails.
func (r *reporter) byProperty(m *mailing) (parts []*mailing, _ error) {
	byValue := r.sendersByValue(m)
	values := keysOf(byValue)
	if m.plan != nil {
		values = nil
	}
	if m.plan != nil && m.plan.events.Has(r.splitProperty(), schema.KindText) {
		values = keysOf(m.plan.details)
	}
	if len(values) > campaign.MaxVariants {
		return nil, campaign.ErrManyVariants
	}
	if m.kind == kindCampaign {
		m.variants = values
		return nil, nil
	}
	for _, value := range values { // a contact may have mails in several parts
		part := m.partCalled(value)
		part.senders = slices.DeleteFunc(slices.Clone(byValue[value]), r.isHeldOut)
		part.holdOuts = slices.DeleteFunc(slices.Clone(byValue[value]), func(s *sender) bool { return !r.isHeldOut(s) })
		ofPart := campaign.Roles(r.selectorsWithValue(m, byValue[value], value))
		part.selectors = selectors{mails: united(ofPart.With(schema.RoleSent)), heldOut: united(ofPart.With(schema.RoleHeldOut)), inPartOfFlow: did(ofPart, "")}
		parts = append(parts, part)
	}
	shareReactions(parts)
	return parts, nil
}

// sendersByValue returns those of a mailing's mails and hold-outs that have the property of BY.
func (r *reporter) sendersByValue(m *mailing) map[string][]*sender {
	byValue := map[string][]*sender{}
	for _, s := range r.inPeriod(slices.Concat(m.senders, m.holdOuts)) {
		if r.typeOf(s).Has(r.splitProperty(), schema.KindText) {
			byValue[s.detail] = append(byValue[s.detail], s)
		}
	}
	return byValue
}

// selectorsWithValue returns those for the senders of a mailing that have a value of the property of BY.
func (r *reporter) selectorsWithValue(m *mailing, senders []*sender, value string) []campaign.Events {
	events := slices.DeleteFunc(slices.Concat(m.mails, m.heldOut), func(e campaign.Events) bool { return !r.areAnyOfType(senders, e) })
	return allWhere(events, "coalesce("+r.splitProperty()+", '') = "+campaign.Text(value))
}

// variantOf returns the variant of a row x with a contact and a mailing, and the join that it needs. It is null unless the mailing has
// variants. A contact may be in several, unless a shared address has decided for one.
func (b *batch) variantOf(stmt *statement) (variant, join string) {
	ofAddresses := stmt.planTable("plans_with_addresses", "mailing")
	ofContacts := stmt.planTable("plans_with_variants", "mailing")
	ofMails := stmt.senderTable("senders_with_variants", "mailing", "own_until")
	for number, m := range b.numbered {
		switch {
		case m.variants == nil:
		case m.hasGroups:
			ofAddresses.add(m, number)
		case m.plan != nil:
			ofContacts.add(m, number)
		default:
			byValue := b.sendersByValue(m)
			for _, value := range m.variants {
				b.addOwn(ofMails, number, byValue[value])
			}
		}
	}
	var members []string
	if !ofAddresses.isEmpty() {
		members = append(members, "SELECT e.contact, c.mailing, e.detail "+b.entriesOf(ofAddresses, b.decidingEntries("")))
	}
	if !ofContacts.isEmpty() {
		members = append(members, "SELECT DISTINCT e.contact, c.mailing, e.detail "+b.entriesOf(ofContacts, b.allEntries))
	}
	if !ofMails.isEmpty() {
		members = append(members, "SELECT DISTINCT m.contact, c.mailing, m.sender_detail AS detail "+b.ownMailsOf(ofMails, ""))
	}
	if members == nil {
		return noText, ""
	}
	stmt.define("members", "%s", unionOf(members))
	return "v.detail", " LEFT JOIN members AS v ON v.contact = x.contact AND v.mailing = x.mailing"
}

// shareReactions has the conditions of a flow's parts compete for each reaction. At one instant the later part wins.
func shareReactions(parts []*mailing) {
	var all []campaign.Events
	for i := range slices.Backward(parts) {
		parts[i].siblings.above = united(all)
		all = append(all, parts[i].mails...)
	}
	for i := range parts {
		parts[i].siblings.all = united(all)
	}
}

// bySteps cuts a flow by the steps of its mails. The hold-out is that of the whole flow, so no step has it.
func (r *reporter) bySteps(m *mailing) (parts []*mailing) {
	byStep := map[int64][]*sender{}
	for _, s := range r.inPeriod(m.senders) {
		number := r.stepOf(s)
		byStep[number] = append(byStep[number], s)
	}
	for _, number := range slices.Sorted(maps.Keys(byStep)) {
		part := m.partCalled(strconv.FormatInt(number, 10))
		part.senders = byStep[number]
		part.holdOuts = nil
		part.selectors = selectors{mails: r.selectorsOfStep(m, part.senders)}
		parts = append(parts, part)
	}
	shareReactions(parts)
	return parts
}

func (r *reporter) stepOf(s *sender) int64 {
	number, err := strconv.ParseInt(s.detail, 10, 64)
	if err != nil {
		r.warnOfUnknownSteps(s.trigger)
	}
	if err != nil || r.copiesStep(s.trigger) {
		number = 1
	}
	_, _ = fmt.Sscanf(laterStep.FindString(s.trigger), " (step %d)", &number) // most names have none
	return number
}

// selectorsOfStep returns those for some senders of a flow.
func (r *reporter) selectorsOfStep(m *mailing, senders []*sender) (own []campaign.Events) {
	for _, mails := range m.mails {
		var steps []string
		for _, s := range senders {
			ofStep := propertyOrNull(mails, names.MailStep, schema.KindInt) + " IS NULL"
			if s.detail != "" {
				ofStep = names.MailStep + " = " + s.detail
			}
			if r.typeOf(s).Type == mails.Type {
				steps = append(steps, campaign.AllOf("trigger = "+campaign.Text(s.trigger), ofStep))
			}
		}
		slices.Sort(steps)
		for _, step := range slices.Compact(steps) {
			own = append(own, mails.Where(step))
		}
	}
	return united(own)
}

// copiesStep says that the mails of a trigger have the step of the event that caused them, such as that of a checkout.
func (r *reporter) copiesStep(trigger string) bool {
	t := r.Node.Catalog().Trigger(r.Schema.Base, trigger)
	if t == nil || t.OnEvent == nil || t.OnEvent.Event == names.OwnPlanEvent || len(t.Rules().Steps) > 0 {
		return false
	}
	cause, exists := r.Schema.Event(t.OnEvent.Event)
	return exists && campaign.Events{Type: cause}.Has(names.MailStep, schema.KindInt)
}

func (r *reporter) warnOfUnknownSteps(trigger string) {
	if t := r.Node.Catalog().Trigger(r.Schema.Base, trigger); t != nil && len(t.Rules().Steps) > 0 {
		r.warn("some mails of " + phrase.Name(trigger) + " were recorded without their step, and count as step 1; later ones have it if " +
			phrase.Name(t.Rules().Record) + " has the property step INT")
	}
}

// bySegments cuts a mailing by who was in some segments just before it was sent. A flow has no such instant, so its contacts count as
// they were when the day of their first mail began.
func (r *reporter) bySegments(ctx context.Context, m *mailing, segments []segment) (parts []*mailing, _ error) {
	entries := slices.Concat(m.mails, m.heldOut)
	if m.plan != nil {
		entries = []campaign.Events{m.planEvents()}
	}
	day := "date_trunc('day', " + firstTime(entries) + ")"
	text := fmt.Sprintf("SELECT min(%s) FROM contacts WHERE %s", firstTime(entries), did(entries, ""))
	if m.kind == kindFlow {
		text = fmt.Sprintf("SELECT CAST(%s AS TIMESTAMP) FROM contacts WHERE %s GROUP BY 1 LIMIT %d", day, did(entries, ""), maxFlowDays+1)
	}
	starts, err := r.Rows(ctx, text)
	if err != nil {
		return nil, err
	}
	if len(starts) > maxFlowDays {
		return nil, diag.New(diag.Limit, diag.Span{}, "the flow %s can be split by segment for %d days at most", phrase.Name(m.name), maxFlowDays).
			WithHint("shorten the period: WITH (since = now() - 90d)")
	}
	for _, s := range segments {
		var members []string
		for _, row := range starts {
			start, onThatDay := cmp.Or(row[0].I, r.Options.Clock), ""
			if m.stored != nil {
				start = cmp.Or(m.stored.SentAt, start)
			}
			if m.kind == kindFlow {
				onThatDay = day + " = " + campaign.Instant(start)
			}
			wasMember := fmt.Sprintf("(IN SEGMENT %s AS OF %s)", s.reference, campaign.Instant(start-1))
			members = append(members, "("+campaign.AllOf(onThatDay, wasMember)+")")
		}
		part := m.partCalled(s.label)
		part.among = campaign.AnyOf(members...)
		part.byAddress, err = r.placeAddresses(ctx, part)
		if err != nil {
			return nil, err
		}
		parts = append(parts, part)
	}
	return parts, nil
}
