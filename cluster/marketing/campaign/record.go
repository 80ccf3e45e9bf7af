package campaign

import (
	"reflect"
	"slices"

	"github.com/musterdb/muster/cluster/catalog/guardrules"
	"github.com/musterdb/muster/query/names"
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
	if slices.ContainsFunc(sch.Channels, func(ch schema.Segment) bool { return rules.SendsOn(ch.Name) }) {
		props = append(props, schema.Property{Name: names.MailChannel, Type: text})
	}
	next = sch
	for _, event := range []string{rules.Record, rules.RecordHoldout} {
		if _, exists := sch.Event(event); exists && err == nil {
			next, err = write.AddEvent(next, event, props)
		}
	}
	if _, exists := sch.Event(rules.Record); exists && err == nil && rules.MixesChannels() {
		next, err = write.AddEvent(next, rules.Record, []schema.Property{{Name: guardrules.CapChannelProperty, Type: text}})
	}
	if err != nil || reflect.DeepEqual(next.Events, sch.Events) {
		return sch, err
	}
	next.Version = sch.Version + 1
	return next, nil
}
