package consent

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/intake/source/preset"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Events that are choices: those with the role unsubscribed, and those of the types that mail providers write.

// choiceEvents reads the events of one type.
type choiceEvents struct {
	Record
	event    *schema.EventType
	provider *catalog.Source // nil if the type's role decides
	by       string          // the property that tells which events are choices; empty if all are
	values   []string
	// isUpgrade has a provider's opt-ins and bounces count too. Neither event says enough for that otherwise.
	isUpgrade bool
}

// choiceEventsOf returns nil for a type whose events are no choices.
func (r Record) choiceEventsOf(ev *schema.EventType) *choiceEvents {
	if _, isOfMails := ev.Prop("permanent"); isOfMails {
		for _, src := range r.node.Catalog().Sources(r.base.Base) {
			if p := preset.Named(src.Options["preset"]); p != nil && !p.HasCustomers() && src.Target == ev.Name {
				return &choiceEvents{Record: r, event: ev, provider: src, by: "kind", values: preset.KindsWithChoices}
			}
		}
	}
	for _, role := range ev.Meaning.ByRole() {
		if role.Role == schema.RoleUnsubscribed {
			return &choiceEvents{Record: r, event: ev, by: ev.Meaning.RoleBy, values: role.Values}
		}
	}
	return nil
}

// properties returns those that appendReport may ask for.
func (c *choiceEvents) properties() []string {
	all := []string{c.by, c.event.Meaning.IgnoreIf, c.campaignBy(), "trigger", "reason", "permanent", "topic"}
	return slices.DeleteFunc(all, func(name string) bool {
		_, exists := c.event.Prop(name)
		return !exists
	})
}

func (c *choiceEvents) campaignBy() string { return cmp.Or(c.event.Meaning.CampaignBy, "campaign") }

// appendReport appends the choice of one event, if it is one. property returns a value as a text, which is empty for null.
func (c *choiceEvents) appendReport(reports []Report, contact []byte, time int64, property func(name string) string) []Report {
	if c.by != "" && !slices.Contains(c.values, property(c.by)) {
		return reports
	}
	var report Report
	var counts bool
	if c.provider != nil {
		reason := preset.ReasonOfMail(property("kind"), property("reason"), property("permanent") == "true")
		report = FromProvider(c.provider, preset.Choice{Reason: reason, Topic: property("topic"), Time: time})
		counts = reason != "" && (c.isUpgrade || report.Refuses() && !report.IsOfAddress())
	} else {
		report.Choice = tables.Choice{Kind: tables.Unsubscribe, Reason: string(schema.RoleUnsubscribed), Time: time}
		report.Channels = c.channelsOfMail(cmp.Or(property(c.campaignBy()), property("trigger")))
		counts = property(c.event.Meaning.IgnoreIf) != "true"
	}
	if !counts {
		return reports
	}
	report.Contact = string(contact)
	return append(reports, report)
}

// channelsOfMail returns the declared channels of a campaign or a trigger, or nil if there is none of that name.
func (r Record) channelsOfMail(name string) []string {
	if campaign, _ := r.node.Catalog().Campaign(r.base.Base, name); campaign != nil {
		return campaign.Channels
	}
	if t := r.node.Catalog().Trigger(r.base.Base, name); t != nil && t.OnDeclaredChannel() {
		return []string{t.Rules().Channel}
	}
	return nil
}

// reportsOfEvents returns the choices among the events of a write.
func (r Record) reportsOfEvents(parts []change.Part) (reports []Report) {
	for _, part := range parts {
		track, ok := part.(*change.Track)
		if !ok {
			continue
		}
		ev, exists := r.base.EventByID(track.Event)
		if !exists {
			continue
		}
		events := r.choiceEventsOf(ev)
		for row := 0; events != nil && row < track.Rows(); row++ {
			reports = events.appendReport(reports, track.Contact(row), track.Times[row], func(name string) string {
				p, exists := ev.Prop(name)
				i := slices.IndexFunc(track.Props, func(c change.Column) bool { return c.ID == uint32(p.ID) })
				if !exists || i < 0 {
					return ""
				}
				return textOf(track.Props[i].Stored(row))
			})
		}
	}
	return reports
}

func textOf(v schema.Value) string {
	if v.Null() {
		return ""
	}
	return string(scalar.AppendText(nil, v))
}

// StoreEvents records the stored events of a type that has got the role unsubscribed.
func (r Record) StoreEvents(ctx context.Context, event string) (found bool, _ error) {
	ev, exists := r.schema().Event(event)
	if !exists {
		return false, nil
	}
	events := r.choiceEventsOf(ev)
	if events == nil || events.provider != nil {
		return false, nil
	}
	reports, err := events.appendStored(ctx, nil)
	if err == nil {
		_, err = r.Store(ctx, reports)
	}
	return len(reports) > 0, err
}

// appendStored appends the choices among the stored events.
func (c *choiceEvents) appendStored(ctx context.Context, reports []Report) ([]Report, error) {
	names := c.properties()
	columns := []string{"contact", "time"}
	for _, name := range names {
		columns = append(columns, lex.Quote(name, '"'))
	}
	text := "SELECT " + strings.Join(columns, ", ") + " FROM " + lex.Quote(c.event.Name, '"')
	if by, _ := c.event.Prop(c.by); by.Type.Kind == schema.KindText && len(c.values) > 0 {
		var values []string
		for _, value := range c.values {
			values = append(values, lex.Quote(value, '\''))
		}
		text += " WHERE " + lex.Quote(c.by, '"') + " IN (" + strings.Join(values, ", ") + ")"
	}
	stmt, err := parse.Statement(text)
	if err != nil {
		return nil, err
	}
	sch := c.schema()
	q, err := bind.Query(stmt, sch, bind.Options{Clock: c.node.Clock(sch), Tables: c.node.Tables(sch)})
	if err != nil {
		return nil, err
	}
	err = c.node.Select(linearizable(ctx), q, sch, func(rec arrow.Record) error {
		contacts, times := rec.Column(0).(*array.String), rec.Column(1).(*array.Timestamp)
		properties := rec.Columns()[2:]
		for row := range contacts.Len() {
			reports = c.appendReport(reports, []byte(contacts.Value(row)), int64(times.Value(row)), func(name string) string {
				i := slices.Index(names, name)
				if i < 0 || properties[i].IsNull(row) {
					return ""
				}
				return strings.Clone(properties[i].ValueStr(row))
			})
		}
		return nil
	})
	return reports, err
}
