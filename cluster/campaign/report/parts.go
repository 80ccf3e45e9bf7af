package report

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/musterdb/muster/cluster/campaign"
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

// partsOf cuts a mailing as BY says. One that cannot be cut so is its only part.
func (r *reporter) partsOf(ctx context.Context, m mailing, segments []segment) (parts []mailing, err error) {
	switch by := r.stmt.By; {
	case segments != nil:
		parts, err = r.bySegments(ctx, m, segments)
	case by == ast.ByStep && m.kind == kindFlow:
		parts, err = r.bySteps(ctx, m)
	case by == ast.ByVariant, by == ast.ByChannel:
		parts, err = r.byProperty(ctx, m, strings.ToLower(ast.ReportSplits[by]))
	}
	if parts == nil {
		parts = []mailing{m}
	}
	return parts, err
}

// byProperty cuts a mailing by a property of its plan, or else of its mails.
func (r *reporter) byProperty(ctx context.Context, m mailing, property string) (parts []mailing, _ error) {
	events := slices.Concat(m.mails, m.heldOut)
	if m.plan != nil {
		events = []campaign.Events{*m.plan}
	}
	byValue := map[string][]campaign.Events{}
	for _, e := range events {
		if !e.Has(property, schema.KindText) {
			continue
		}
		rows, err := r.Rows(ctx, fmt.Sprintf("SELECT %s %s GROUP BY 1 LIMIT %d", property, from(e), campaign.MaxVariants+1))
		if err != nil {
			return nil, err
		}
		for _, row := range rows {
			value := row[0].S
			byValue[value] = append(byValue[value], e.Where("coalesce("+property+", '') = "+campaign.Text(value)))
		}
	}
	if len(byValue) > campaign.MaxVariants {
		return nil, campaign.ErrManyVariants
	}
	for _, value := range slices.Sorted(maps.Keys(byValue)) {
		m.part = value
		m.among = did(byValue[value], "")
		if m.hasGroups {
			m.among += " AND coalesce(" + ofEntry(*m.plan, property) + ", '') = " + campaign.Text(value)
		}
		parts = append(parts, m)
	}
	if m.kind == kindFlow { // a contact may have mails in several parts
		for i := range parts {
			ofPart := campaign.Roles(byValue[parts[i].part])
			parts[i].mails = united(ofPart.With(schema.RoleSent))
			parts[i].heldOut = united(ofPart.With(schema.RoleHeldOut))
		}
		shareReactions(parts)
	}
	return parts, nil
}

// shareReactions has the parts of a flow compete for each reaction. At one instant the later part wins.
func shareReactions(parts []mailing) {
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
func (r *reporter) bySteps(ctx context.Context, m mailing) (parts []mailing, _ error) {
	byStep := map[int64][]campaign.Events{}
	for _, mails := range m.mails {
		step := "CAST(NULL AS INT)"
		if mails.Has("step", schema.KindInt) {
			step = "step"
		}
		rows, err := r.Rows(ctx, fmt.Sprintf("SELECT trigger, %s AS number %s GROUP BY 1, 2 LIMIT %d", step, from(mails), maxMailings))
		if err != nil {
			return nil, err
		}
		for _, row := range rows {
			trigger, number := row[0].S, row[1].I
			ofStep := fmt.Sprintf("%s = %d", step, number)
			if row[1].Null() {
				ofStep, number = step+" IS NULL", 1
				r.warnOfUnknownSteps(trigger)
			}
			if r.copiesStep(trigger) {
				number = 1
			}
			own := mails.Where("trigger = "+campaign.Text(trigger), ofStep)
			_, _ = fmt.Sscanf(laterStep.FindString(trigger), " (step %d)", &number) // most names have none
			byStep[number] = append(byStep[number], own)
		}
	}
	m.heldOut = nil
	for _, number := range slices.Sorted(maps.Keys(byStep)) {
		m.part = strconv.FormatInt(number, 10)
		m.mails = united(byStep[number])
		parts = append(parts, m)
	}
	shareReactions(parts)
	return parts, nil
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
func (r *reporter) bySegments(ctx context.Context, m mailing, segments []segment) (parts []mailing, _ error) {
	entries := slices.Concat(m.mails, m.heldOut)
	if m.plan != nil {
		entries = []campaign.Events{*m.plan}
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
		m.part = s.label
		m.among = campaign.AnyOf(members...)
		m.byAddress, err = r.placeAddresses(ctx, m)
		if err != nil {
			return nil, err
		}
		parts = append(parts, m)
	}
	return parts, nil
}
