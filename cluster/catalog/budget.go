package catalog

import (
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/storage/schema"
)

// SchemaName names an attribute, an event type, or with both fields a property.
type SchemaName struct {
	Event string `json:"event,omitempty"`
	Field string `json:"field,omitempty"`
}

// NameIn returns the name of a field of the contacts or of an event type, or with no field that of the event type.
func NameIn(target, field string) SchemaName {
	if target == bind.ContactsTable {
		target = ""
	}
	return SchemaName{Event: target, Field: field}
}

// In says whether a schema has the name.
func (n SchemaName) In(sch *schema.Schema) bool {
	if n.Event == "" {
		_, ok := sch.Attr(n.Field)
		return ok
	}
	ev, ok := sch.Event(n.Event)
	if ok && n.Field != "" {
		_, ok = ev.Prop(n.Field)
	}
	return ok
}

// Budget is how many names a source may add to a schema. Without one, whoever has a key that a web page publishes could use up the
// limits of the base.
type Budget struct {
	Attributes int `json:"attributes"`
	Events     int `json:"events"`
	Properties int `json:"properties"` // of all event types together
	PerEvent   int `json:"per_event"`  // properties of one event type
}

// Grant returns those of the wanted names that are not yet claimed and that the budget has room for, in their order. The properties
// of an event type that it refuses are refused too.
func (b Budget) Grant(claimed, wanted []SchemaName) (granted []SchemaName) {
	has, ofEvent, refused := make(map[SchemaName]bool, len(claimed)), map[string]int{}, map[string]bool{}
	left := func(n SchemaName) *int {
		switch {
		case n.Event == "":
			return &b.Attributes
		case n.Field == "":
			return &b.Events
		}
		return &b.Properties
	}
	take := func(n SchemaName) {
		*left(n)--
		if has[n] = true; n.Event != "" && n.Field != "" {
			ofEvent[n.Event]++
		}
	}
	for _, n := range claimed {
		take(n)
	}
	for _, n := range wanted {
		switch {
		case has[n]:
		case *left(n) > 0 && (n.Event == "" || n.Field == "" || !refused[n.Event] && ofEvent[n.Event] < b.PerEvent):
			take(n)
			granted = append(granted, n)
		case n.Field == "":
			refused[n.Event] = true
		}
	}
	return granted
}
