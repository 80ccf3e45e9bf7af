package follow

import (
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/guardrules"
	"github.com/musterdb/muster/cluster/intake/source"
	"github.com/musterdb/muster/cluster/marketing/campaign"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// This file has the definitions outside the schema: triggers, campaigns and sources.

func (p *planner) triggers() error {
	for _, t := range p.Before.Triggers {
		old := &t.Written().TriggerDefinition
		e := editor{planner: p, owner: owner{kind: "trigger", name: t.Name, statement: "CREATE OR REPLACE TRIGGER"}}
		if t.Campaign != nil {
			e.owner = ownerOfCampaign(t.Campaign.Name)
		}
		e.isHidden = p.Mask.CheckTrigger(&t.TriggerDefinition) != nil
		if err := e.keepMailProperties(&t.TriggerDefinition); err != nil {
			return err
		}
		d := e.trigger(old)
		if e.err != nil {
			return e.err
		}
		if !reflect.DeepEqual(&d, old) {
			p.Rewrite.PutTrigger(t.Name, d)
			p.followers++
		}
	}
	return nil
}

func (e *editor) trigger(old *catalog.TriggerDefinition) catalog.TriggerDefinition {
	r, d := e.Renaming, *old
	d.Guards = old.Guards.Renamed(r.attribute, r.event)
	fieldsForm, conditionForm := fields, condition
	if old.OnEvent != nil {
		fieldsForm, conditionForm = fieldsOfEvent(old.OnEvent.EventTrigger), conditionOnEvent(old.OnEvent.EventTrigger)
		d.OnEvent = &catalog.OnEvent{EventTrigger: old.OnEvent.EventTrigger, Needs: r.needs(old.OnEvent.Needs)}
		d.OnEvent.Event = r.event(old.OnEvent.Event)
		d.OnEvent.Where = e.text(conditionForm, old.OnEvent.Where)
		d.OnEvent.After = e.text(e.formOfDelay(old.OnEvent.EventTrigger), old.OnEvent.After)
	}
	if listed := e.implicitFields(old); listed != nil {
		d.Select, d.Fields = listed, nil
	}
	d.Select = e.selectList(fieldsForm, d.Select)
	d.StepConditions = slices.Clone(old.StepConditions)
	for i, step := range d.StepConditions {
		d.StepConditions[i] = e.selectList(conditionForm, step)
	}
	if old.Campaign != nil {
		d.Campaign = new(*old.Campaign)
		d.Campaign.Mailed = e.text(condition, old.Campaign.Mailed)
		d.Campaign.Reacted = e.text(condition, old.Campaign.Reacted)
		d.Campaign.Needs = r.needs(old.Campaign.Needs)
	}
	// AFTER takes only some types.
	if on := old.OnEvent; on != nil && e.err == nil && on.Check("", e.before.sch, e.before.opt) == nil {
		if err := d.OnEvent.Check("", e.after.sch, e.after.opt); err != nil {
			e.err = e.invalid(err)
		}
	}
	return d
}

func (e *editor) selectList(f form, l *catalog.SelectList) *catalog.SelectList {
	l = e.Renaming.needs(l)
	if l != nil {
		l.Text = e.text(f, l.Text)
	}
	return l
}

// formOfDelay returns the form of AFTER. Months bind only where they are added to a time.
func (e *editor) formOfDelay(on bind.EventTrigger) form {
	alone := valueOfEvent(on, "")
	if _, err := e.bind(e.before, alone, on.After); err == nil {
		return alone
	}
	return valueOfEvent(on, "time + ")
}

// implicitFields returns the fields of a trigger as a select list in the old names, if it has none and one of them is renamed. Only a list
// can keep the name that the receiver knows.
func (e *editor) implicitFields(t *catalog.TriggerDefinition) *catalog.SelectList {
	r, l := e.Renaming, &catalog.SelectList{}
	var listed []string
	switch {
	case t.Select != nil:
		return nil
	case t.OnEvent != nil && r.isPropertyOf(t.OnEvent.Event):
		ev, _ := e.before.sch.Event(r.Table)
		for _, prop := range ev.Props {
			listed = append(listed, spelled(prop.Name, ast.Muster))
			l.Props = append(l.Props, [2]string{ev.Name, prop.Name})
		}
	case slices.ContainsFunc(t.Fields, func(name string) bool { return r.attribute(name) != name }):
		for _, name := range t.Fields {
			listed = append(listed, spelled(name, ast.Muster))
			if a, _ := e.before.sch.Attr(name); a.ID >= schema.FirstAttrID {
				l.Attrs = append(l.Attrs, name)
			}
		}
	default:
		return nil
	}
	if len(listed) > bind.MaxFields {
		e.err = diag.New(diag.Conflict, diag.Span{}, "%s sends all %d properties, and one of them would arrive under another name", e.owner, len(listed)).
			WithHint("list its fields first, with %s", e.statement)
	}
	l.Text = strings.Join(listed, ", ")
	return l
}

// mailProperties are those that the server writes or reads by their names, where events are mails.
var mailProperties = []string{"key", names.MailTrigger, names.MailStep, names.MailChannel, guardrules.CapChannelProperty}

// keepMailProperties refuses the rename of a property that a recorded mail gets by its name: from the server, or from the event that has
// caused it.
func (e *editor) keepMailProperties(t *catalog.TriggerDefinition) error {
	r, rules := e.Renaming, t.Rules()
	has := func(event, property string) bool {
		ev, exists := e.before.sch.Event(event)
		if exists {
			_, exists = ev.Prop(property)
		}
		return exists
	}
	for _, name := range []string{r.From, r.To} {
		matters := false
		for _, atStep := range rules.AtAllSteps() {
			matters = matters || name == guardrules.CapChannelProperty && (r.isPropertyOf(atStep.CapOf) || r.isPropertyOf(atStep.ChannelCapOf))
		}
		for _, record := range []string{rules.Record, rules.RecordHoldout} {
			matters = matters || r.isPropertyOf(record) && slices.Contains(mailProperties, name)
			if on := t.OnEvent; on != nil {
				matters = matters || r.isPropertyOf(record) && has(on.Event, name) || r.isPropertyOf(on.Event) && has(record, name)
			}
		}
		if matters {
			return diag.New(diag.Conflict, diag.Span{}, "%s records or counts its mails with the property %s, which it finds by that name", e.owner, phrase.Name(name)).
				WithHint("take its option record or its cap away first, or keep the name")
		}
	}
	return nil
}

func ownerOfCampaign(name string) owner {
	return owner{kind: "campaign", name: name, statement: "ALTER CAMPAIGN"}
}

func (p *planner) campaigns() error {
	for _, c := range p.Before.Campaigns {
		e := editor{planner: p, owner: ownerOfCampaign(c.Name)}
		e.isHidden = p.Mask.CheckCampaign(&c.CampaignDefinition) != nil
		d := e.campaign(&c.CampaignDefinition)
		switch {
		case e.err != nil && c.Ended(): // it keeps the words in which it was sent
		case e.err != nil:
			return e.err
		case reflect.DeepEqual(d, c.CampaignDefinition):
		case c.State == catalog.CampaignPlanning:
			return diag.New(diag.Conflict, diag.Span{}, "%s is being planned, and would have to follow", e.owner).
				WithHint("try again when SHOW CAMPAIGNS has its recipients")
		default:
			p.Rewrite.PutCampaign(c.Name, d)
			p.followers++
		}
	}
	return nil
}

func (e *editor) campaign(old *catalog.CampaignDefinition) catalog.CampaignDefinition {
	d := *old
	d.Audience = e.text(condition, old.Audience)
	d.Needs = e.Renaming.needs(old.Needs)
	d.Options = maps.Clone(old.Options)
	for _, option := range []string{"variant", "zone", "at"} {
		if text, given := d.Options[option]; given {
			d.Options[option] = e.text(value, text)
		}
	}
	if list, given := d.Options["fields"]; given {
		d.Options["fields"] = "(" + e.text(fields, list[1:len(list)-1]) + ")"
	}
	record, given := d.Options["record"]
	if !given {
		record = campaign.Name(names.MailEvent)
	}
	if r := e.Renaming; record == campaign.Name(r.From) && r.event(r.From) != r.From {
		d.Options = maps.Collect(maps.All(d.Options)) // it may be nil
		d.Options["record"] = campaign.Name(r.To)
	}
	return d
}

func (p *planner) sources() error {
	r := p.Renaming
	var old catalog.SchemaName
	switch {
	case r.Kind == ast.KindAttribute:
		old.Field = r.From
	case r.Kind != ast.KindEvent:
		return nil
	case r.Table != "":
		old.Event, old.Field = r.Table, r.From
	default:
		old.Event = r.From
	}
	if !old.In(p.before.sch) { // a named value, which no source writes
		return nil
	}
	p.oldName = r.From
	for _, src := range p.Before.Sources {
		d, byName, err := source.Renamed(src, old, r.To)
		if err != nil {
			return err
		}
		if byName {
			p.byName = append(p.byName, src.Name)
		}
		if d != nil {
			p.Rewrite.PutSource(src.Name, *d)
			p.followers++
		}
	}
	return nil
}
