package schema

import "slices"

// Conversion is a change of the type of an attribute or a property. An id has one type for ever, so the values are
// written anew under another id, and the name goes over to it once every shard has them there.
type Conversion struct {
	Event EventID `json:",omitempty"` // of a property; 0 of an attribute
	From  uint32  // the AttrID or PropID of the old type
	To    uint32  // that of the new one
	Type  Type    // of To
	// Lossy makes of a value that does not fit what TRY_CAST makes of it: a number is rounded, the rest becomes null.
	Lossy bool `json:",omitempty"`
	// Declares says that the type is declared from now on: it does not widen by itself. Shards are not told.
	Declares bool `json:",omitempty"`
	// Spells says that the old type is remembered as Form.Was. Shards are not told.
	Spells bool `json:",omitempty"`
	// Words are the texts that TRUE and FALSE become.
	Words Words `json:",omitzero"`
	// Pending means that the shards have the values under both ids, while nobody reads those of To and nobody writes.
	// Afterwards From is gone, and what a change that was made before says of From is converted on arrival.
	Pending bool `json:",omitempty"`
}

// MaxConversions is how many conversions a schema remembers; the oldest are forgotten first. Each may be needed as long
// as a change that was made before it is on its way.
const MaxConversions = 10_000

// Conversion returns the change of type that took the values of an id away, of an event type's property or, with event
// 0, of an attribute.
func (s *Schema) Conversion(event EventID, from uint32) (Conversion, bool) {
	for _, c := range s.Conversions {
		if c.Event == event && c.From == from {
			return c, true
		}
	}
	return Conversion{}, false
}

// StoredAttributes returns the attributes that a shard stores: those declared and, without names, those of the members of
// static segments and those that conversions under way make.
func (s *Schema) StoredAttributes() []Attribute {
	all := slices.Clone(s.Attrs)
	for _, attr := range s.MemberSets() {
		all = append(all, Attribute{ID: attr, Type: MemberType})
	}
	for _, c := range s.Conversions {
		if c.Pending && c.Event == 0 {
			all = append(all, Attribute{ID: AttrID(c.To), Type: c.Type})
		}
	}
	return all
}

// StoredProperties returns the properties of an event type that a shard stores, likewise.
func (s *Schema) StoredProperties(e *EventType) []Property {
	all := e.Props[:len(e.Props):len(e.Props)]
	for _, c := range s.Conversions {
		if c.Pending && c.Event == e.ID {
			all = append(all, Property{ID: PropID(c.To), Type: c.Type})
		}
	}
	return all
}

// Convert begins a change of the type of an event type's property or, with event 0, of an attribute, in a schema that is
// being edited.
func (s *Schema) Convert(c Conversion) {
	if c.Event == 0 {
		c.To = uint32(s.NextAttr)
		s.NextAttr++
	} else {
		c.To = uint32(s.NextProp)
		s.NextProp++
	}
	c.Pending = true
	s.Conversions = append(s.Conversions, c)
	if n := len(s.Conversions) - MaxConversions; n > 0 {
		s.Conversions = slices.Delete(s.Conversions, 0, n)
	}
	if c.Event == 0 {
		s.convertHistory(c)
	}
}

// Converting says whether a change of type is under way.
func (s *Schema) Converting() bool {
	return slices.ContainsFunc(s.Conversions, func(c Conversion) bool { return c.Pending })
}

// FinishConversions makes names stand for the new ids, in a schema that is being edited.
func (s *Schema) FinishConversions() {
	for i := range s.Conversions {
		c := &s.Conversions[i]
		if !c.Pending {
			continue
		}
		c.Pending = false
		for k := range s.Attrs {
			if a := &s.Attrs[k]; c.Event == 0 && uint32(a.ID) == c.From {
				a.Form = a.Form.after(c, a.Type)
				a.ID, a.Type, a.Inferred = AttrID(c.To), c.Type, a.Inferred && !c.Declares
			}
		}
		for k := range s.Events {
			if s.Events[k].ID == c.Event {
				s.Events[k].finish(c)
			}
		}
	}
}

func (e *EventType) finish(c *Conversion) {
	for i := range e.Props {
		if p := &e.Props[i]; uint32(p.ID) == c.From {
			p.Form = p.Form.after(c, p.Type)
			p.ID, p.Type, p.Inferred = PropID(c.To), c.Type, p.Inferred && !c.Declares
		}
	}
	if uint32(e.IDProp) == c.From {
		e.IDProp = PropID(c.To)
	}
}

// UndoConversions gives up the changes of types that are under way, in a schema that is being edited.
func (s *Schema) UndoConversions() {
	s.Conversions = slices.DeleteFunc(s.Conversions, func(c Conversion) bool { return c.Pending })
}
