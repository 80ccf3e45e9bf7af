package catalog

import (
	"slices"

	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/storage/schema"
)

// SelectList is the fields of a trigger of which some are more than an attribute.
type SelectList struct {
	Text string `json:"text"` // canonical
	// The rest is what Text names, which cannot be dropped under it. It goes by names, which a change of type keeps.
	Attrs    []string    `json:"attrs,omitempty"`  // and named values
	Events   []string    `json:"events,omitempty"` // and objects
	Props    [][2]string `json:"props,omitempty"`  // an event and its property
	Segments []string    `json:"segments,omitempty"`
	Lookups  []string    `json:"lookups,omitempty"`
	Lists    []string    `json:"lists,omitempty"`
	Channels []string    `json:"channels,omitempty"`

	AnyKeys bool `json:"any_keys,omitempty"` // see schema.Segment
}

// NewSelectList returns a list that was bound under a schema.
func NewSelectList(text string, needs *names.Needs, s *schema.Schema) *SelectList {
	l := &SelectList{Text: text, AnyKeys: needs.AnyKeys}
	for _, a := range s.Attrs {
		if slices.Contains(needs.Attrs, a.ID) {
			l.Attrs = append(l.Attrs, a.Name)
		}
	}
	for i := range s.Events {
		l.noteEvent(&s.Events[i], needs)
	}
	for _, id := range needs.Uses {
		if used, _ := s.Definition(id); used.Value {
			l.Attrs = append(l.Attrs, used.Name)
		} else if used.IsChannel() {
			l.Channels = append(l.Channels, used.Name)
		} else {
			l.Segments = append(l.Segments, used.Name)
		}
	}
	for _, id := range needs.Tables {
		if t := &s.Tables[tableAt(s, id)]; t.List() {
			l.Lists = append(l.Lists, t.Name)
		} else {
			l.Lookups = append(l.Lookups, t.Name)
		}
	}
	return l
}

func (l *SelectList) noteEvent(ev *schema.EventType, needs *names.Needs) {
	if slices.Contains(needs.Events, ev.ID) {
		l.Events = append(l.Events, ev.Name)
	}
	for _, p := range ev.Props {
		if slices.Contains(needs.Props, p.ID) {
			l.Props = append(l.Props, [2]string{ev.Name, p.Name})
		}
	}
}

// missing returns the kind and the name of something that the list names and a schema lacks, or "". The list may be nil.
func (l *SelectList) missing(s *schema.Schema) string {
	if l == nil {
		return ""
	}
	for _, of := range []struct {
		kind  string
		names []string
		has   func(string) bool
	}{
		{"attribute", l.Attrs, s.Readable},
		{"event or object", l.Events, func(name string) bool { _, ok := s.Event(name); return ok }},
		{"segment", l.Segments, func(name string) bool { _, ok := s.Segment(name); return ok }},
		{"channel", l.Channels, func(name string) bool { _, ok := s.Channel(name); return ok }},
		{"look-up", l.Lookups, func(name string) bool { _, ok := s.Table(name, false); return ok }},
		{"list", l.Lists, func(name string) bool { _, ok := s.Table(name, true); return ok }},
	} {
		if i := slices.IndexFunc(of.names, func(name string) bool { return !of.has(name) }); i >= 0 {
			return of.kind + " " + of.names[i]
		}
	}
	for _, p := range l.Props {
		ev, ok := s.Event(p[0])
		if ok {
			_, ok = ev.Prop(p[1])
		}
		if !ok {
			return "property " + p[0] + "." + p[1]
		}
	}
	return ""
}

// TriggerFields returns the select lists of the base's triggers by their names (bind.TriggerFields).
func (t Tables) TriggerFields() map[string]string {
	if t.catalog == nil {
		return nil
	}
	texts := map[string]string{}
	for _, trigger := range t.catalog.Triggers(t.sch.Base) {
		for name, condition := range trigger.namedStepConditions {
			texts[name] = "(" + condition + ")"
		}
		if trigger.Select != nil {
			texts[trigger.Name] = trigger.Select.Text
		} else if trigger.OnEvent != nil {
			texts[trigger.Name] = ""
		}
	}
	return texts
}
