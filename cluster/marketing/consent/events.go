package consent

import (
	"cmp"
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/marketing/preset"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Events that are choices: those with the role unsubscribed, and those of the types that mail providers write.

// choiceEvents reads the events of one type.
type choiceEvents struct {
	Record
	event     *schema.EventType
	providers []*catalog.Source  // those that write the type
	role      *schema.RoleValues // nil unless the type declares the role unsubscribed
	reading   eventReading
}

// eventReading says which events are read. It decides what those with a provider's kinds count for.
type eventReading uint8

const (
	loadedEvents eventReading = iota // of statements and files
	sentEvents                       // of other sources, whose keys may be public, so they lift nothing
)

// providerKind is the property that tells a mail provider's events apart.
const providerKind = "kind"

// choiceEventsOf returns nil for a type whose events are no choices.
func (r Record) choiceEventsOf(ev *schema.EventType, reading eventReading) *choiceEvents {
	c := choiceEvents{Record: r, event: ev, role: unsubscribedRole(ev), reading: reading}
	if _, isOfMails := ev.Prop("permanent"); isOfMails {
		for _, src := range r.node.Catalog().Sources(r.base.Base) {
			if p := presetOf(src); p != nil && !p.HasCustomers() && src.Target == ev.Name {
				c.providers = append(c.providers, src)
			}
		}
	}
	if c.providers == nil && c.role == nil {
		return nil
	}
	return new(c)
}

func (c *choiceEvents) campaignBy() string { return cmp.Or(c.event.Meaning.CampaignBy, "campaign") }

// appendReport appends the choice of one event, if it is one. property returns a value as a text, which is empty for null.
func (c *choiceEvents) appendReport(reports []Report, contact []byte, time int64, property func(name string) string) []Report {
	meaning := &c.event.Meaning
	hasRole := c.role != nil && (meaning.RoleBy == "" || slices.Contains(c.role.Values, property(meaning.RoleBy))) && property(meaning.IgnoreIf) != "true"
	var found []Report
	if c.providers != nil && slices.Contains(preset.KindsWithChoices, property(providerKind)) {
		found = c.reportsOfProviders(property, hasRole)
		hasRole = hasRole && found == nil
	}
	if hasRole {
		refusal := tables.Choice{Kind: tables.Unsubscribe, Reason: string(schema.RoleUnsubscribed)}
		found = []Report{{Choice: refusal, Channels: c.channelsNamed(property)}}
	}
	for _, report := range found {
		report.Contact = string(contact)
		report.Time = time
		reports = append(reports, report)
	}
	return reports
}

// choiceOfProvider reads an event of a mail provider. The reason is empty if that is no choice.
func choiceOfProvider(property func(name string) string) preset.Choice {
	reason := preset.ReasonOfMail(property(providerKind), property("reason"), property("permanent") == "true")
	return preset.Choice{Reason: reason, Topic: property("topic")}
}

// reportsOfProviders reads an event as a part of the providers' history, so that their later opt-ins lift its refusal.
func (c *choiceEvents) reportsOfProviders(property func(name string) string, hasRole bool) (reports []Report) {
	choice := choiceOfProvider(property)
	first := c.FromProvider(c.providers[0], choice)
	switch {
	case choice.Reason == "":
		return nil
	case first.IsOfAddress(): // the event does not say which address that was
		return nil
	case first.IsOptIn():
		if hasRole || c.reading != loadedEvents || len(c.providers) > 1 || presetOf(c.providers[0]).StaffResubscribe {
			return nil
		}
		first.Kind = tables.Return
		if named := c.channelsNamed(property); named != nil {
			first.Channels = named
		}
		return []Report{first}
	}
	if named := c.channelsNamed(property); named != nil || hasRole {
		report := c.FromProvider(c.providerOf(named), choice)
		report.Channels = named
		for _, medium := range []scalar.Medium{scalar.Email, scalar.Phone, scalar.OtherMedium} {
			report.Medium = medium
			reports = append(reports, report)
		}
		return reports
	}
	for _, src := range c.providers {
		report := c.FromProvider(src, choice)
		if !slices.ContainsFunc(reports, func(other Report) bool { return slices.Equal(other.Channels, report.Channels) }) {
			reports = append(reports, report)
		}
	}
	return reports
}

// providerOf returns the source that names one of some channels, or else the first.
func (c *choiceEvents) providerOf(channels []string) *catalog.Source {
	i := slices.IndexFunc(c.providers, func(src *catalog.Source) bool { return slices.Contains(channels, src.Options["channel"]) })
	return c.providers[max(i, 0)]
}

// channelsNamed returns the channels that an event names itself, or nil.
func (c *choiceEvents) channelsNamed(property func(name string) string) []string {
	return c.channelsOf(naming{channel: property("channel"), campaign: property(c.campaignBy()), trigger: property("trigger")})
}

// reportsOfEvents returns the choices among the events of a write.
func (r Record) reportsOfEvents(ctx context.Context, parts []change.Part) (all []Report, _ error) {
	for _, part := range parts {
		track, ok := part.(*change.Track)
		if !ok {
			continue
		}
		ev, exists := r.base.EventByID(track.Event)
		if !exists {
			continue
		}
		reading := loadedEvents
		if track.Messages.Any() {
			reading = sentEvents
		}
		events := r.choiceEventsOf(ev, reading)
		if events == nil {
			continue
		}
		var reports []eventReport
		for row := range track.Rows() {
			var id uint64
			if track.EventIDs != nil {
				id = track.EventIDs[row]
			}
			ofRow := events.appendReport(nil, track.Contact(row), track.Times[row], propertiesOf(ev, track, row))
			for _, report := range ofRow {
				reports = append(reports, eventReport{report, id})
			}
		}
		unstored, err := events.withoutStored(ctx, reports)
		if err != nil {
			return nil, err
		}
		all = append(all, unstored...)
	}
	return all, nil
}

// propertiesOf returns the argument property of appendReport for a row.
func propertiesOf(ev *schema.EventType, track *change.Track, row int) func(name string) string {
	return func(name string) string {
		p, exists := ev.Prop(name)
		i := slices.IndexFunc(track.Props, func(c change.Column) bool { return c.ID == uint32(p.ID) })
		if !exists || i < 0 {
			return ""
		}
		return textOf(track.Props[i].Stored(row))
	}
}

func textOf(v schema.Value) string {
	if v.Null() {
		return ""
	}
	return string(scalar.AppendText(nil, v))
}

// eventsOf returns the types that a definition reads, also through segments and named values.
func (r Record) eventsOf(definition *schema.Segment) (events []schema.EventID) {
	for queue, i := []*schema.Segment{definition}, 0; i < len(queue); i++ {
		events = append(events, queue[i].Events...)
		for _, id := range queue[i].Uses {
			if used, exists := r.base.Definition(id); exists && !used.Static() && !slices.Contains(queue, used) {
				queue = append(queue, used)
			}
		}
	}
	return events
}
