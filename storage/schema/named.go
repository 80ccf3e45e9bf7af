package schema

import "cmp"

// ZoneName returns the name of the base's time zone.
func (s *Schema) ZoneName() string { return cmp.Or(s.Options.TimeZone, "UTC") }

// TypeOf returns the type of a property if target is an event type or a type of objects, else that of an attribute.
func (s *Schema) TypeOf(target, name string) (Type, bool) {
	if ev, ok := s.Event(target); ok {
		p, ok := ev.Prop(name)
		return p.Type, ok
	}
	if t, ok := s.Table(target, false); ok && target != "contacts" {
		for _, c := range t.Columns {
			if c.Name == name {
				return c.Type, true
			}
		}
		return Type{}, false
	}
	a, ok := s.Attr(name)
	return a.Type, ok
}
