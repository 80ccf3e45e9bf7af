package campaign

import (
	"reflect"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/guardrules"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// WithMailProperties returns a schema whose event types can say what the mails of a trigger were, sch itself if it is one.
func WithMailProperties(sch *schema.Schema, rules *guardrules.Rules) (next *schema.Schema, err error) {
	text := schema.Type{Kind: schema.KindText}
	props := []schema.Property{{Name: names.MailTrigger, Type: text}}
	if len(rules.Steps) > 0 {
		props = append(props, schema.Property{Name: names.MailStep, Type: schema.Type{Kind: schema.KindInt}})
	}
	if slices.ContainsFunc(sch.Channels, func(ch schema.Segment) bool { return ch.Name == rules.Channel }) {
		props = append(props, schema.Property{Name: names.MailChannel, Type: text})
	}
	next = sch
	for _, event := range []string{rules.Record, rules.RecordHoldout} {
		if _, exists := sch.Event(event); exists && err == nil {
			next, err = write.AddEvent(next, event, props)
		}
	}
	if err != nil || reflect.DeepEqual(next.Events, sch.Events) {
		return sch, err
	}
	next.Version = sch.Version + 1
	return next, nil
}

// PassiveWarning says which definitions take passive events for activity, or is empty. It is about one definition or one event type, and
// the other name is empty.
func (b Base) PassiveWarning(definition, event string) string {
	var readers, passive []string
	for seg := range b.Schema.Definitions() {
		if (definition == "" || seg.Name == definition) && !seg.Static() && catalog.ReadsAnyEvent(seg) {
			readers = append(readers, seg.Name)
		}
	}
	if readers == nil {
		return ""
	}
	for _, e := range b.Roles() {
		if (event == "" || e.Type.Name == event) && e.Passive && !names.IsOfCampaigns(e.Type, b.Schema) {
			passive = append(passive, e.Type.Name)
		}
	}
	if passive == nil {
		return ""
	}
	return "ANY EVENT in " + phrase.List(readers) + " also counts the passive events " + phrase.List(slices.Compact(passive)) +
		", which are not the contact's own doing; name the types that show activity, as in DID (visit, purchase)"
}
