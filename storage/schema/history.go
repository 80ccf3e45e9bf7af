package schema

import "slices"

// An attribute's history is an event type that Attribute.History names. Shards add an event to it for each change of the value. It needs
// version 15 of the cluster.

// The names of the two properties of a history, which have the attribute's type.
const (
	HistoryOld = "old"
	HistoryNew = "new"
)

// HistoryName returns the name of the event type that is the history of an attribute.
func HistoryName(attribute string) string { return attribute + "_changed" }

// HistoryReach says how far back the events of a history are complete, apart from KEEP. Shards are not told.
type HistoryReach struct {
	Recorded int64 // ms; the shards have written all events from here on, and nobody else has
	Known    int64 // ms; it is Recorded until a load fills in the past
}

// IsHistory says whether the type is the history of an attribute.
func (e *EventType) IsHistory() bool { return e.History.Recorded != 0 }

// HistoryOf returns the history of an attribute.
func (s *Schema) HistoryOf(a Attribute) (*EventType, bool) {
	if a.History == 0 {
		return nil, false
	}
	return s.EventByID(a.History)
}

// AttrOfHistory returns the attribute whose history an event type is.
func (s *Schema) AttrOfHistory(event EventID) (Attribute, bool) {
	if i := slices.IndexFunc(s.Attrs, func(a Attribute) bool { return a.History == event }); i >= 0 && event != 0 {
		return s.Attrs[i], true
	}
	return Attribute{}, false
}

// HasHistories says whether some attribute has a history.
func (s *Schema) HasHistories() bool {
	return slices.ContainsFunc(s.Attrs, func(a Attribute) bool { return a.History != 0 })
}

// BeginsHistory says whether a schema has a history that an earlier version lacks.
func (s *Schema) BeginsHistory(earlier *Schema) bool {
	return slices.ContainsFunc(s.Attrs, func(a Attribute) bool { return a.History != 0 && a.History >= earlier.NextEvent })
}

// PersonalProperties returns the properties that have values of PERSONAL attributes: those of their histories.
func (s *Schema) PersonalProperties() (found []PropID) {
	for _, a := range s.Attrs {
		if history, ok := s.HistoryOf(a); ok && a.Personal {
			for _, p := range history.Props {
				found = append(found, p.ID)
			}
		}
	}
	return found
}

// ForgetBefore notes that the events before an instant may have expired, so that a longer KEEP does not claim to have them.
func (r *HistoryReach) ForgetBefore(ms int64) {
	r.Recorded = max(r.Recorded, ms)
	r.Known = max(r.Known, ms)
}

// convertHistory begins the changes of types that must go with that of an attribute.
func (s *Schema) convertHistory(ofAttribute Conversion) {
	a, _ := s.AttrByID(AttrID(ofAttribute.From))
	history, ok := s.HistoryOf(a)
	if !ok {
		return
	}
	for _, p := range history.Props {
		c := ofAttribute
		c.Event, c.From = history.ID, uint32(p.ID)
		s.Convert(c)
	}
}
